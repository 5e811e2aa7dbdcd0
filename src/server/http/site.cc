#include "server/http/site.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/version.h"
#include "server/admin/reports.h"
#include "server/config/advertised.h"
#include "server/http/accept.h"
#include "server/http/query_api.h"

namespace graft::server {
namespace {

using nlohmann::ordered_json;

HttpAnswer json_answer(int status, const ordered_json& document) {
  return {status, "application/json", document.dump(-1, ' ', false, ordered_json::error_handler_t::replace) + "\n",
          "Cache-Control: no-store\r\n"};
}

HttpAnswer health_answer(const std::string& quality, const Status& check) {
  if (check.ok()) return json_answer(200, {{"status", quality}});
  return json_answer(503, {{"status", "not " + quality}, {"reason", check.error().message}});
}

// A browser asks for HTML by name, whereas client libraries may state no preference.
bool wants_document(const env::HttpReader& request) {
  constexpr std::string_view kOffered[] = {"application/json", "text/html"};
  return negotiate(request.header("Accept"), kOffered) == "application/json";
}

// Without an advertised host, the client reaches Bolt at the same host as HTTP.
std::string bolt_address_for(const BaseUrl& base, const Config& config) {
  env::Address advertised = advertised_bolt(config);
  const std::string used = env::host_of_header(base.authority);  // empty if a proxy's header is malformed
  if (advertised.host.empty() && !used.empty()) return fmt::format("{}:{}", used, advertised.port);
  if (advertised.host.empty()) advertised.host = own_member(config).ip;
  return advertised.to_string();
}

// The Bolt addresses of all members, or of the founders while there is no cluster yet. This member comes first.
std::vector<std::string> member_addresses(const Site::Sources& sources) {
  const replication::ReplicaStatus status = sources.replica.status();
  std::vector<std::string> addresses;
  for (const replication::Member& member :
       status.members.empty() ? sources.config.bolt_raft_init_peers : status.members) {
    addresses.insert(member.id == status.raft.id ? addresses.begin() : addresses.end(),
                     advertised_address(member, status.advertised));
  }
  return addresses;
}

HttpAnswer file_answer(const env::HttpReader& request, const Page::File& file, std::string_view caching,
                       std::string_view policy) {
  const bool decompresses = file.compressed && !accepts_gzip(request.header("Accept-Encoding"));
  std::string tag = file.tag;
  if (decompresses) tag.insert(1, "plain-");  // each coding needs a tag of its own
  std::string headers = fmt::format(
      "ETag: {}\r\nCache-Control: {}\r\nContent-Security-Policy: {}\r\n"
      "Referrer-Policy: no-referrer\r\nVary: Accept, Accept-Encoding\r\n",
      tag, caching, policy);
  if (request.header("If-None-Match").find(tag) != std::string_view::npos)
    return {304, file.type, "", std::move(headers)};
  if (decompresses) {
    Result<std::string> plain = file.decompressed();
    if (!plain.ok()) return {500, "text/plain; charset=utf-8", "This file is damaged. Install Graft again.\n"};
    return {200, file.type, std::move(*plain), std::move(headers)};
  }
  if (file.compressed) headers += "Content-Encoding: gzip\r\n";
  return {200, file.type, file.content, std::move(headers)};
}

}  // namespace

HttpAnswer Site::answer(const env::HttpReader& request, const BaseUrl& base) const {
  const std::string_view path = request.path();
  const std::string bolt = bolt_address_for(base, sources_.config);
  if (path == "/health/live") return json_answer(200, {{"status", "live"}});
  if (path == "/health/ready") return health_answer("ready", check_ready(sources_.replica));
  if (path == "/health/current") return health_answer("current", check_current(sources_.replica));
  if (path == "/health/leader") return leader();
  if (path == "/metrics") {
    return {200, "text/plain; version=0.0.4; charset=utf-8", metrics_text(sources_.metrics),
            "Cache-Control: no-store\r\n"};
  }
  if (path == "/openapi.json") return {200, "application/json", std::string(kOpenApi), std::string(kCorsHeaders)};
  if (path == "/" && wants_document(request)) {
    HttpAnswer document = discovery(bolt, base.text());
    document.headers += kCorsHeaders;
    return document;
  }
  // The location is relative, because a proxy may serve this member under a path of its own.
  if (path == "/docs") return {.status = 301, .headers = "Location: docs/\r\n"};
  if (path.starts_with(kManualPath)) return manual_file(request, path.substr(kManualPath.size()));
  if (path.starts_with("/db/")) return {.status = 404};  // py2neo probes /db/data/, and reads any body as JSON
  return page_file(request, path.substr(path.starts_with('/') ? 1 : 0));
}

HttpAnswer Site::discovery(const std::string& bolt, const std::string& http) const {
  ordered_json document = {{"bolt_routing", "neo4j://" + bolt},
                           {"bolt_direct", "bolt://" + bolt},
                           {"bolt_members", member_addresses(sources_)},
                           {"query", http + "/db/{databaseName}/query/v2"},
                           {"transaction", http + "/db/{databaseName}/tx"},
                           {"neo4j_version", kNeo4jVersion},
                           {"neo4j_edition", "enterprise"}};
  if (sources_.config.disable_auth) document["auth_disabled"] = true;
  for (const OidcProvider& provider : sources_.config.oidc) {
    if (provider.client_id.empty()) continue;
    ordered_json& offered = document["auth_config"]["oidc_providers"];
    offered.push_back(
        {{"id", provider.name},
         {"name", provider.display_name},
         {"auth_flow", "pkce"},
         {"well_known_discovery_uri", provider.discovery_uri},
         {"params", {{"client_id", provider.client_id}, {"response_type", "code"}, {"scope", provider.scope}}},
         {"config", {{"token_type_authentication", provider.token_type}}}});
    for (const auto& [name, value] : provider.params) offered.back()["params"][name] = value;
    for (const auto& [name, value] : provider.token_params) offered.back()["token_params"][name] = value;
  }
  return json_answer(200, document);
}

HttpAnswer Site::page_file(const env::HttpReader& request, std::string_view name) const {
  const Page::File* file = page_.find(name);
  if (file == nullptr) {
    return {404, "text/plain; charset=utf-8",
            name.empty() ? "This program was built without Graft Browser, which needs Node.js 26.\n"
                         : "There is nothing here.\n"};
  }
  // File names under assets/ contain a content hash.
  return file_answer(request, *file, name.starts_with("assets/") ? "public, max-age=31536000, immutable" : "no-cache",
                     policy());
}

HttpAnswer Site::manual_file(const env::HttpReader& request, std::string_view name) const {
  // The theme has inline styles, and draws its icons from data: addresses.
  constexpr std::string_view kPolicy =
      "default-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self' data:; connect-src 'none'; "
      "object-src 'none'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'";
  if (const Page::File* file = manual_.find(name)) return file_answer(request, *file, "no-cache", kPolicy);
  return {404, "text/plain; charset=utf-8",
          manual_.empty() ? "This server has no manual: install the folder share/graft together with the program, or "
                            "run `make docs` in a source build. Then restart the server.\n"
                          : "The manual has no such page. Its index and its search are at /docs/.\n"};
}

// The page speaks Bolt over WebSocket to members that may join later, and to any address that its user enters. It also
// talks to the identity providers that it offers.
std::string Site::policy() const {
  std::string targets = "ws: wss:";
  for (const OidcProvider& provider : sources_.config.oidc) {
    for (const std::string& url : {provider.issuer, provider.discovery_uri, provider.token_endpoint}) {
      const std::string origin = secure_origin(url);
      if (!provider.client_id.empty() && !origin.empty()) targets += " " + origin;
    }
  }
  return "default-src 'self'; connect-src 'self' " + targets +
         "; object-src 'none'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";
}

HttpAnswer Site::leader() const {
  const replication::ReplicaStatus status = sources_.replica.status();
  const bool leads = status.state == replication::ReplicaState::kServing && status.leader == status.raft.id &&
                     status.leader != 0 && !status.fenced;
  ordered_json document = {{"status", leads ? "leader" : status.fenced ? "fenced" : "not the leader"}};
  for (const replication::Member& member : status.members) {
    if (member.id == status.leader) document["leader"] = advertised_address(member, status.advertised);
  }
  return json_answer(leads ? 200 : 503, document);
}

}  // namespace graft::server
