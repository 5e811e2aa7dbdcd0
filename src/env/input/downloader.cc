#include "env/input/downloader.h"

#include <algorithm>
#include <charconv>

#include "env/host.h"

namespace graft::env {
namespace {

std::string ascii_lowered(std::string_view text) {
  std::string out(text);
  for (char& c : out) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return out;
}

// Removes ":port" from the end of *text. Returns the port, 0 if there is none, or -1 if the port is invalid.
int take_port(std::string* text) {
  const size_t colon = text->rfind(':');
  if (colon == std::string::npos || text->ends_with(']')) return 0;
  int port = 0;
  const char* const end = text->data() + text->size();
  const bool number = std::from_chars(text->data() + colon + 1, end, port).ptr == end;
  text->erase(colon);
  return number && port >= 1 && port <= 65535 ? port : -1;
}

bool is_url_host(std::string_view host) {
  if (host.starts_with('[') && host.ends_with(']')) return is_host(host.substr(1, host.size() - 2));
  return host.find_first_of(":/*@") == std::string_view::npos && is_host(host);
}

}  // namespace

Result<AllowedHosts> AllowedHosts::parse(std::string_view list) {
  AllowedHosts hosts;
  for (size_t at = 0, end = 0; at < list.size(); at = end + 1) {
    end = std::min(list.find_first_of(", ", at), list.size());
    if (end == at) continue;
    const std::string_view given = list.substr(at, end - at);
    Entry entry{"", ascii_lowered(given)};
    for (const std::string_view scheme : {"http", "https"}) {
      if (!entry.host.starts_with(std::string(scheme) + "://")) continue;
      entry.scheme = scheme;
      entry.host.erase(0, scheme.size() + 3);
    }
    if (entry.host.ends_with('/')) entry.host.pop_back();
    entry.port = take_port(&entry.host);
    const bool subdomains = entry.host.starts_with("*.");
    if (entry.port < 0 || !is_url_host(std::string_view(entry.host).substr(subdomains ? 2 : 0))) {
      return Error{ErrorCode::kInvalidArgument, "\"" + std::string(given) +
                                                    "\" is no host: write example.com, *.example.com, "
                                                    "https://example.com or example.com:8080, without a path."};
    }
    if (subdomains) entry.host.erase(0, 1);
    hosts.entries_.push_back(std::move(entry));
  }
  return hosts;
}

bool AllowedHosts::allows(std::string_view scheme, std::string_view host, int port) const {
  if (scheme != "http" && scheme != "https") return false;
  const std::string name = ascii_lowered(host);
  const int usual_port = scheme == "http" ? 80 : 443;
  return std::ranges::any_of(entries_, [&](const Entry& entry) {
    return (entry.scheme.empty() || entry.scheme == scheme) && port == (entry.port == 0 ? usual_port : entry.port) &&
           (entry.host.starts_with('.') ? name.ends_with(entry.host) : name == entry.host);
  });
}

}  // namespace graft::env
