#include "server/config/advertised.h"

#include <charconv>

#include "env/host.h"

namespace graft::server {
namespace {

env::Address with_default_port(std::string_view text, uint16_t port) {
  env::Address address = parse_advertised(text).value_or(env::Address());
  if (address.port == 0) address.port = port;
  return address;
}

}  // namespace

std::optional<env::Address> parse_advertised(std::string_view text) {
  env::Address address;
  if (const size_t colon = text.rfind(':'); colon != std::string_view::npos && !text.ends_with(']')) {
    const char* const end = text.data() + text.size();
    const auto [stop, failure] = std::from_chars(text.data() + colon + 1, end, address.port);
    if (failure != std::errc() || stop != end || address.port == 0) return std::nullopt;
    text = text.substr(0, colon);
  }
  if (text.empty()) return address;
  const bool bracketed = text.starts_with('[') && text.ends_with(']');
  if (bracketed) text = text.substr(1, text.size() - 2);
  const bool v6 = text.find(':') != std::string_view::npos;
  const bool scoped = text.find('%') != std::string_view::npos;  // an IPv6 zone id is meaningless on other machines
  if (v6 != bracketed || scoped || !env::is_host(text) || env::is_wildcard_address(text)) return std::nullopt;
  address.host = text;
  return address;
}

env::Address advertised_bolt(const Config& config) {
  return with_default_port(config.advertised_bolt_address, config.bolt_port);
}

env::Address advertised_http(const Config& config) {
  return with_default_port(config.advertised_http_address, config.port);
}

std::string manual_url(const Config& config, const std::string& host) {
  env::Address address = advertised_http(config);
  if (address.host.empty()) address.host = host;
  return (config.ssl_auth == "required" ? "https://" : "http://") + address.to_string() + std::string(kManualPath);
}

std::string advertised_to_members(const Config& config) {
  if (config.advertised_bolt_address.empty()) return {};
  env::Address address = advertised_bolt(config);
  if (address.host.empty()) address.host = own_member(config).ip;
  return address.to_string();
}

bool routes_to_client_address(const Config& config) {
  return config.bolt_raft_init_peers.empty() && advertised_bolt(config).host.empty();
}

}  // namespace graft::server
