#pragma once

#include <string>

#include "env/http_reader.h"
#include "env/transport.h"

namespace graft::server {

struct BaseUrl {
  std::string scheme, authority;
  std::string text() const { return scheme + "://" + authority; }
};

struct HttpAddresses {
  env::Address own;         // for a request that names no host
  env::Address advertised;  // the port is 0 unless advertised_http_address is set, and the host may be empty
};

// The URL at which the request's client reaches this server. Clients follow the links in a response, so the links must
// lead through the same proxy as the request.
BaseUrl base_url(const env::HttpReader& request, bool is_tls, const HttpAddresses& addresses);

}  // namespace graft::server
