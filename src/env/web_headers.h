#pragma once

#include <string>

namespace graft::env {

// The headers of the HTTP request through which a client has come. Each is empty if absent.
struct WebHeaders {
  std::string origin, host;
  std::string forwarded_for, forwarded, real_ip;  // X-Forwarded-For, Forwarded and X-Real-IP

  // `fields` is a message of Boost.Beast. A proxy may add a line of its own behind a line that the client has forged,
  // so all lines of a name are joined by commas (RFC 9110, section 5.3).
  template <class Fields>
  static WebHeaders of(const Fields& fields) {
    const auto whole = [&](const char* name) {
      std::string joined;
      for (auto [line, end] = fields.equal_range(name); line != end; ++line)
        joined.append(joined.empty() ? "" : ", ").append(line->value());
      return joined;
    };
    return {std::string(fields["Origin"]), std::string(fields["Host"]), whole("X-Forwarded-For"), whole("Forwarded"),
            whole("X-Real-IP")};
  }
};

}  // namespace graft::env
