#include "server/config/config.h"

#include "base/edit_distance.h"
#include "base/user_text.h"
#include "base/utf8.h"
#include "env/host.h"
#include "env/input/downloader.h"
#include "env/subnet.h"
#include "replication/members/memory_budget.h"
#include "server/config/advertised.h"

#include <absl/strings/ascii.h>
#include <algorithm>
#include <charconv>
#include <optional>
#include <set>

#include <absl/strings/str_split.h>
#include <fmt/format.h>
#include <nlohmann/json.hpp>

namespace graft::server {
namespace {

using Json = nlohmann::json;

constexpr size_t kMinSecretBytes = 16;
constexpr int kDeepestConfig = 32;  // copying and printing a value recurse
constexpr size_t kLongestShown = 200;

// TuGraph keys that have no effect here. Source: TuGraph's documentation of its configuration.
constexpr std::string_view kTuGraphKeys[] = {"durable",
                                             "optimistic_txn",
                                             "enable_rpc",
                                             "rpc_port",
                                             "use_pthread",
                                             "thread_limit",
                                             "bolt_io_thread_num",
                                             "bolt_thread_num",
                                             "audit_log_expire",
                                             "enable_backup_log",
                                             "backup_log_dir",
                                             "backup_log_enable",
                                             "max_backup_log_file_size",
                                             "snapshot_dir",
                                             "snapshot_interval",
                                             "enable_plugin",
                                             "load_plugins",
                                             "idle_seconds",
                                             "subprocess_idle_seconds",
                                             "subprocess_max_idle_seconds",
                                             "unlimited_token",
                                             "reset_admin_password",
                                             "log_file_size",
                                             "max_n_log_files",
                                             "max_log_file_size_mb",
                                             "enable_realtime_count",
                                             "realtime vertex and edge count",
                                             "enable_fulltext_index",
                                             "fulltext_analyzer",
                                             "fulltext_commit_interval",
                                             "fulltext_refresh_interval",
                                             "is_cypher_v2",
                                             "browser",
                                             "browser.credential_timeout",
                                             "browser.retain_connection_credentials",
                                             "retain_connection_credentials",
                                             "credential_timeout",
                                             "bolt_raft_logstore_path",
                                             "bolt_raft_logstore_cache",
                                             "bolt_raft_logstore_threads",
                                             "bolt_raft_logstore_keep_logs",
                                             "bolt_raft_logstore_gc_interval",
                                             "license",
                                             "lic_file",
                                             "gpu",
                                             "vector_index_memory",
                                             "max_graphs",
                                             "max_open_graphs",
                                             "db_size"};

Error bad_value(const std::string& message) { return Error{ErrorCode::kInvalidArgument, escape_controls(message)}; }

const ConfigKey* find_key(std::string_view name) {
  for (const ConfigKey& key : config_keys()) {
    if (name == key.name) return &key;
  }
  return nullptr;
}

bool is_rpc_cluster_key(std::string_view name) { return name == "enable_ha" || name.starts_with("ha_"); }

// With "enable_ha": false, the keys of TuGraph's RPC cluster have no effect there either.
bool turns_rpc_cluster_off(const Json& file, const std::vector<std::pair<std::string, std::string>>& flags) {
  bool off = file.contains("enable_ha") && file.at("enable_ha") == false;
  for (const auto& [name, value] : flags)
    if (name == "enable_ha") off = value == "false" || value == "0";
  return off;
}

std::string_view nearest_key(std::string_view name) {
  std::string_view best;
  size_t least = SIZE_MAX;
  for (const ConfigKey& key : config_keys()) {
    const size_t distance = edit_distance<std::string_view>(name, key.name);
    if (distance < least) {
      least = distance;
      best = key.name;
    }
  }
  return best;
}

Error unknown_key(std::string_view name) {
  if (is_rpc_cluster_key(name)) {
    return bad_value(
        fmt::format("'{}' belongs to TuGraph's RPC cluster, which is not here: remove it and describe the cluster by "
                    "bolt_raft_node_id, bolt_raft_port and bolt_raft_init_peers.",
                    name));
  }
  return bad_value(fmt::format("'{}' is not a known key; the nearest known one is '{}'.", name, nearest_key(name)));
}

std::string shown(const Json& value) {
  return abbreviated(value.dump(-1, ' ', false, Json::error_handler_t::replace), kLongestShown);
}

std::optional<int64_t> integer_of(const Json& value) {
  if (value.is_number_unsigned() && value.get<uint64_t>() > INT64_MAX) return std::nullopt;
  return value.is_number_integer() ? std::optional<int64_t>(value.get<int64_t>()) : std::nullopt;
}

// A flag's value as JSON. One that does not fit the key stays text, which set_key refuses.
Json flag_value(const ConfigKey& key, const std::string& text) {
  if (key.type == KeyType::kInteger) {
    int64_t v = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), v);
    if (error == std::errc() && end == text.data() + text.size()) return v;
  }
  const bool takes_boolean = key.type == KeyType::kBoolean || key.type == KeyType::kSwitch;
  if (takes_boolean && (text == "true" || text == "1")) return true;
  if (takes_boolean && (text == "false" || text == "0")) return false;
  return text;
}

Error wrong_integer(std::string_view name, const Json& value, int64_t low, int64_t high) {
  return bad_value(high == INT64_MAX
                       ? fmt::format("'{}' is {}: give an integer of {} or more.", name, shown(value), low)
                       : fmt::format("'{}' is {}: give an integer from {} to {}.", name, shown(value), low, high));
}

// ---- bolt_raft_init_peers ----

Result<int64_t> peer_integer(const Json& peer, size_t at, const char* field, int64_t high) {
  const std::string name = fmt::format("bolt_raft_init_peers[{}].{}", at, field);
  const auto found = peer.find(field);
  if (found == peer.end())
    return bad_value(
        fmt::format("'{}' is missing: each member needs bolt_raft_node_id, ip, bolt_raft_port and bolt_port.", name));
  const std::optional<int64_t> v = integer_of(*found);
  if (!v || *v < 1 || *v > high) return wrong_integer(name, *found, 1, high);
  return *v;
}

Result<replication::Member> parse_peer(const Json& peer, size_t at) {
  const std::string name = fmt::format("bolt_raft_init_peers[{}]", at);
  if (!peer.is_object())
    return bad_value(fmt::format("'{}' is {}: give an object with bolt_raft_node_id, ip, bolt_raft_port and bolt_port.",
                                 name, shown(peer)));
  for (const auto& [field, value] : peer.items()) {
    if (field != "bolt_raft_node_id" && field != "ip" && field != "bolt_raft_port" && field != "bolt_port") {
      return bad_value(fmt::format(
          "'{}.{}' is not known: a member has bolt_raft_node_id, ip, bolt_raft_port and bolt_port.", name, field));
    }
  }
  replication::Member member;
  GRAFT_TRY_ASSIGN(const int64_t id, peer_integer(peer, at, "bolt_raft_node_id", INT64_MAX));
  GRAFT_TRY_ASSIGN(const int64_t raft_port, peer_integer(peer, at, "bolt_raft_port", 65535));
  GRAFT_TRY_ASSIGN(const int64_t bolt_port, peer_integer(peer, at, "bolt_port", 65535));
  const auto ip = peer.find("ip");
  if (ip == peer.end() || !ip->is_string() || ip->get_ref<const std::string&>().empty()) {
    return bad_value(fmt::format("'{}.ip' is {}: give the member's address, a name, IPv4 or IPv6.", name,
                                 ip == peer.end() ? "missing" : shown(*ip)));
  }
  if (const auto& text = ip->get_ref<const std::string&>(); !env::is_host(text)) {
    return bad_value(fmt::format("'{}.ip' is \"{}\", which is no address: give a name, IPv4 or IPv6.", name, text));
  }
  member.id = static_cast<uint64_t>(id);
  member.ip = ip->get<std::string>();
  member.bolt_raft_port = static_cast<uint16_t>(raft_port);
  member.bolt_port = static_cast<uint16_t>(bolt_port);
  return member;
}

// A list, or text that holds one (a flag, or a file in TuGraph's older form).
Status set_peers(const Json& value, Config* config) {
  Json list = value;
  const auto shallow = [](int depth, Json::parse_event_t, Json&) { return depth <= kDeepestConfig; };
  if (value.is_string()) list = Json::parse(value.get_ref<const std::string&>(), shallow, false);
  if (!list.is_array()) {
    return bad_value(
        fmt::format("'bolt_raft_init_peers' is {}: give a list of {{\"bolt_raft_node_id\", \"ip\", \"bolt_raft_port\", "
                    "\"bolt_port\"}}.",
                    shown(value)));
  }
  config->bolt_raft_init_peers.clear();
  for (size_t i = 0; i < list.size(); ++i) {
    GRAFT_TRY_ASSIGN(replication::Member member, parse_peer(list[i], i));
    config->bolt_raft_init_peers.push_back(std::move(member));
  }
  return {};
}

Status set_key(const ConfigKey& key, const Json& value, Config* config) {
  config->given.emplace_back(key.name);
  switch (key.type) {
    case KeyType::kText:
      if (!value.is_string()) return bad_value(fmt::format("'{}' is {}: give text in quotes.", key.name, shown(value)));
      config->*key.text = value.get<std::string>();
      return {};
    case KeyType::kBoolean:
      if (!value.is_boolean()) return bad_value(fmt::format("'{}' is {}: give true or false.", key.name, shown(value)));
      config->*key.boolean = value.get<bool>();
      return {};
    case KeyType::kSwitch:
      if (!value.is_boolean() && value != key.word)
        return bad_value(fmt::format("'{}' is {}: give true, false or \"{}\".", key.name, shown(value), key.word));
      config->*key.text = value.is_boolean() ? (value.get<bool>() ? "true" : "false") : key.word;
      return {};
    case KeyType::kPeers: return set_peers(value, config);
    case KeyType::kProviders: {  // a flag has the list as text
      GRAFT_TRY_ASSIGN(config->oidc, parse_oidc_providers(value.is_string() ? value.get<std::string>() : value.dump()));
      return {};
    }
    case KeyType::kInteger: break;
  }
  const std::optional<int64_t> v = integer_of(value);
  if (!v || *v < key.low || *v > key.high) return wrong_integer(key.name, value, key.low, key.high);
  if (key.small != nullptr) config->*key.small = static_cast<uint16_t>(*v);
  if (key.medium != nullptr) config->*key.medium = static_cast<uint32_t>(*v);
  if (key.large != nullptr) config->*key.large = static_cast<uint64_t>(*v);
  return {};
}

// ---- values that must agree ----

bool is_any_address(std::string_view host) { return host == "0.0.0.0" || host == "::" || host == "*"; }

Status check_ports(const Config& c) {
  const std::pair<const char*, uint16_t> ports[] = {
      {"port", c.port}, {"bolt_port", c.bolt_port}, {"bolt_raft_port", c.bolt_raft_port}};
  for (size_t i = 0; i < 3; ++i) {
    for (size_t k = i + 1; k < 3; ++k) {
      if (ports[i].second == ports[k].second) {
        return bad_value(fmt::format("'{}' and '{}' are both {}: give each its own port.", ports[i].first,
                                     ports[k].first, ports[i].second));
      }
    }
  }
  return {};
}

Status check_advertised(const char* key, const std::string& text) {
  if (parse_advertised(text)) return {};
  return bad_value(
      fmt::format("'{}' is \"{}\", which no client can connect to: give HOST:PORT, HOST or :PORT, without a scheme and "
                  "with IPv6 in brackets.",
                  key, text));
}

Status check_distinct_peers(const std::vector<replication::Member>& peers) {
  std::set<uint64_t> ids;
  std::set<std::pair<std::string, uint16_t>> addresses;
  for (size_t i = 0; i < peers.size(); ++i) {
    const replication::Member& m = peers[i];
    if (!ids.insert(m.id).second) {
      return bad_value(fmt::format(
          "'bolt_raft_init_peers' lists bolt_raft_node_id {} twice: give each member its own number.", m.id));
    }
    if (m.bolt_port == m.bolt_raft_port) {
      return bad_value(
          fmt::format("'bolt_raft_init_peers[{}]' has bolt_port and bolt_raft_port both {}: give each its own port.", i,
                      m.bolt_port));
    }
    for (const uint16_t port : {m.bolt_port, m.bolt_raft_port}) {
      if (!addresses.emplace(m.ip, port).second) {
        return bad_value(
            fmt::format("'bolt_raft_init_peers' lists the address {}:{} twice: give each member its own.", m.ip, port));
      }
    }
  }
  return {};
}

Status check_own_peer(const Config& c) {
  if (c.bolt_raft_init_peers.empty()) return {};
  const auto own = std::find_if(c.bolt_raft_init_peers.begin(), c.bolt_raft_init_peers.end(),
                                [&](const replication::Member& m) { return m.id == c.bolt_raft_node_id; });
  if (own == c.bolt_raft_init_peers.end()) {
    return bad_value(
        fmt::format("'bolt_raft_node_id' is {}, which is not in 'bolt_raft_init_peers': add this node to the list, or "
                    "correct its number.",
                    c.bolt_raft_node_id));
  }
  auto differs = [&](const char* key, const auto& mine, const char* field, const auto& listed) {
    return bad_value(
        fmt::format("'{}' is {}, but this node's entry in 'bolt_raft_init_peers' (bolt_raft_node_id {}) has {} {}: "
                    "make them equal.",
                    key, mine, c.bolt_raft_node_id, field, listed));
  };
  if (!is_any_address(c.host) && own->ip != c.host) return differs("host", c.host, "ip", own->ip);
  if (own->bolt_port != c.bolt_port) return differs("bolt_port", c.bolt_port, "bolt_port", own->bolt_port);
  if (own->bolt_raft_port != c.bolt_raft_port)
    return differs("bolt_raft_port", c.bolt_raft_port, "bolt_raft_port", own->bolt_raft_port);
  return {};
}

Status check_tls(const Config& c) {
  const bool offered = c.ssl_auth != "false";
  if (offered && (c.server_key.empty() || c.server_cert.empty())) {
    return bad_value(
        fmt::format("'ssl_auth' is {} but '{}' is empty: name PEM files in both server_cert and server_key.",
                    c.ssl_auth, c.server_cert.empty() ? "server_cert" : "server_key"));
  }
  if (!c.client_ca.empty() && !offered)
    return bad_value("'client_ca' is given but 'ssl_auth' is false: clients show a certificate by TLS only.");
  if (!c.client_ca.empty() && c.client_cert_required && c.ssl_auth != "required") {
    return bad_value(
        "'client_ca' is given but 'ssl_auth' is true: plain connections would need no certificate. Set ssl_auth to "
        "\"required\", or client_cert_required to false.");
  }
  return {};
}

constexpr uint32_t kLeastMemoryLimitMb = 64;

Status check_config(const Config& c) {
  if (c.directory.empty()) return bad_value("'directory' is empty: name the folder for this node's data.");
  if (c.host.empty()) return bad_value("'host' is empty: give an address to listen on, or 0.0.0.0 for all.");
  if (c.host != "*" && !env::is_host(c.host))
    return bad_value(fmt::format("'host' is \"{}\", which is no address: give a name, IPv4 or IPv6.", c.host));
  if (c.log_format != "text" && c.log_format != "json")
    return bad_value(fmt::format("'log_format' is \"{}\": give text or json.", c.log_format));
  if (c.dialect != "cypher" && c.dialect != "tugraph")
    return bad_value(fmt::format("'dialect' is {}: give cypher or tugraph.", shown(c.dialect)));
  GRAFT_TRY(check_ports(c));
  GRAFT_TRY(check_advertised("advertised_bolt_address", c.advertised_bolt_address));
  GRAFT_TRY(check_advertised("advertised_http_address", c.advertised_http_address));
  if (!c.cluster_secret.empty() && c.cluster_secret.size() < kMinSecretBytes) {
    return bad_value(
        fmt::format("'cluster_secret' has {} characters: give at least {}, for example what `openssl rand "
                    "-hex 32` prints.",
                    c.cluster_secret.size(), kMinSecretBytes));
  }
  constexpr size_t kMaxZoneBytes = 63;  // as for the value of a label in Kubernetes
  const auto fits_uri = [](char letter) {
    return absl::ascii_isalnum(letter) || letter == '-' || letter == '_' || letter == '.';
  };
  if (c.zone.size() > kMaxZoneBytes || !std::ranges::all_of(c.zone, fits_uri))
    return bad_value(
        "'zone' becomes part of URIs: give at most 63 letters, digits, '-', '_' and '.', such as eu-west-1a.");
  if (c.bolt_raft_election_tick < 3 * c.bolt_raft_heartbeat_tick) {
    return bad_value(fmt::format(
        "'bolt_raft_election_tick' is {}, less than 3 times 'bolt_raft_heartbeat_tick' ({}): give at least {}.",
        c.bolt_raft_election_tick, c.bolt_raft_heartbeat_tick, 3 * c.bolt_raft_heartbeat_tick));
  }
  if (c.memory_limit_mb != 0 && c.memory_limit_mb < kLeastMemoryLimitMb) {
    return bad_value(fmt::format("'memory_limit_mb' is {}: give at least {}, or 0 for a share of the machine's memory.",
                                 c.memory_limit_mb, kLeastMemoryLimitMb));
  }
  if (c.backup_archive && c.backup_to.empty())
    return bad_value("'backup_archive' is true, but 'backup_to' is empty: give a directory or s3://BUCKET/PREFIX.");
  if (const auto hosts = env::AllowedHosts::parse(c.import_hosts); !hosts.ok())
    return bad_value("'import_hosts': " + hosts.error().message);
  if (!c.backup_key_file.empty() && c.backup_to.empty())
    return bad_value("'backup_key_file' is set, but 'backup_to' is empty: give a directory or s3://BUCKET/PREFIX.");
  for (const auto proxy : absl::StrSplit(c.trusted_proxies, absl::ByAnyChar(", \t"), absl::SkipEmpty())) {
    if (!env::is_subnet({proxy.data(), proxy.size()}))
      return bad_value("'trusted_proxies' takes numeric addresses and subnets, such as \"10.0.0.9, 10.1.0.0/16\".");
  }
  if (!c.oidc.empty() && c.disable_auth)
    return bad_value("'oidc' is set, but 'disable_auth' lets everybody in without a token: remove one of them.");
  GRAFT_TRY(check_tls(c));
  GRAFT_TRY(check_distinct_peers(c.bolt_raft_init_peers));
  return check_own_peer(c);
}

// nlohmann's text without its own prefix ("[json.exception...] ", "parse error at line 1, column 2: ").
std::string plain_reason(const std::string& what) {
  const size_t column = what.find("column");
  if (column == std::string::npos) return what.substr(std::min(what.size(), what.find("] ") + 2));
  const size_t colon = what.find(": ", column);
  return colon == std::string::npos ? what : what.substr(colon + 2);
}

Result<Json> parse_file(std::string_view text, std::string_view file) {
  if (is_utf16(text)) return bad_value(fmt::format("{} is in UTF-16: save it as UTF-8.", file));
  std::vector<std::set<std::string>> seen;  // keys of each open object
  std::string repeated;
  bool too_deep = false;
  auto watch = [&](int depth, Json::parse_event_t event, Json& parsed) {
    too_deep = too_deep || depth > kDeepestConfig;
    if (too_deep) return false;
    if (event == Json::parse_event_t::object_start) seen.emplace_back();
    if (event == Json::parse_event_t::object_end && !seen.empty()) seen.pop_back();
    if (event == Json::parse_event_t::key && !seen.empty() && !seen.back().insert(parsed.get<std::string>()).second &&
        repeated.empty()) {
      repeated = parsed.get<std::string>();
    }
    return true;
  };
  Json json;
  try {
    json = Json::parse(text, watch, true, true);
  } catch (const Json::parse_error& error) {
    return bad_value(fmt::format("{}: not valid JSON at {}: {}", file, line_and_column(text, error.byte),
                                 abbreviated(plain_reason(error.what()), kLongestShown)));
  } catch (const Json::out_of_range& error) {  // 1e999
    return bad_value(fmt::format("{}: {}", file, plain_reason(error.what())));
  }
  if (too_deep) return bad_value(fmt::format("{}: a value is nested more than {} levels deep.", file, kDeepestConfig));
  if (!json.is_object())
    return bad_value(fmt::format("{}: the file must hold one JSON object, {{ \"key\": value, ... }}.", file));
  if (!repeated.empty()) return bad_value(fmt::format("{}: '{}' is given twice: remove one.", file, repeated));
  return json;
}

}  // namespace

Result<ParsedConfig> parse_config(std::string_view text, std::string_view file,
                                  const std::vector<std::pair<std::string, std::string>>& flags) {
  ParsedConfig parsed;
  parsed.config.file = file;
  GRAFT_TRY_ASSIGN(const Json json, parse_file(text, file));
  auto in_file = [&](Error error) { return bad_value(fmt::format("{}: {}", file, error.message)); };
  const auto ignore = [&, off = turns_rpc_cluster_off(json, flags)](const std::string& name) {
    if (!is_tugraph_key(name) && !(off && is_rpc_cluster_key(name))) return false;
    if (std::ranges::count(parsed.ignored, name) == 0) parsed.ignored.push_back(name);
    return true;
  };
  for (const auto& [name, value] : json.items()) {
    if (const ConfigKey* key = find_key(name)) {
      if (Status status = set_key(*key, value, &parsed.config); !status.ok()) return in_file(status.error());
    } else if (!ignore(name)) {
      return in_file(unknown_key(name));
    }
  }
  for (const auto& [name, value] : flags) {
    if (ignore(name)) continue;
    const ConfigKey* key = find_key(name);
    if (key == nullptr) return bad_value(fmt::format("--{}: {}", name, unknown_key(name).message));
    if (Status status = set_key(*key, flag_value(*key, value), &parsed.config); !status.ok())
      return bad_value(fmt::format("--{}: {}", name, status.error().message));
  }
  if (Status status = check_config(parsed.config); !status.ok()) return in_file(status.error());
  return parsed;
}

Status check_paths(const Config& c, env::FileSystem& files) {
  for (const ConfigKey& key : config_keys()) {
    for (const auto path :
         {&Config::directory, &Config::log_dir, &Config::audit_log_dir, &Config::server_key, &Config::server_cert,
          &Config::client_ca, &Config::web, &Config::import_directory, &Config::export_directory,
          &Config::temp_directory, &Config::backup_to, &Config::backup_key_file}) {
      if (key.text != path) continue;
      const std::string problem = unexpanded_path_problem(c.*path);
      if (problem.empty()) continue;
      GRAFT_TRY_ASSIGN(const bool in_use, files.exists((c.*path).substr(0, (c.*path).find('/'))));
      if (!in_use) return bad_value(fmt::format("'{}' is \"{}\", but {}.", key.name, c.*path, problem));
    }
  }
  return {};
}

bool is_tugraph_key(std::string_view name) {
  return std::find(std::begin(kTuGraphKeys), std::end(kTuGraphKeys), name) != std::end(kTuGraphKeys);
}

void fill_memory_limits(uint64_t memory_bytes, Config* config) {
  using replication::MemoryLimits;
  constexpr uint64_t kPercentOfMachine = 70;  // the rest caches the page file
  if (config->memory_limit_mb == 0) {
    config->memory_limit_mb = static_cast<uint32_t>(
        std::clamp<uint64_t>((memory_bytes >> 20) * kPercentOfMachine / 100, kLeastMemoryLimitMb, 1 << 24));
  }
  const auto share = [&](uint64_t percent) { return static_cast<uint32_t>(config->memory_limit_mb * percent / 100); };
  if (config->total_query_memory_mb == 0)
    config->total_query_memory_mb = std::max(share(MemoryLimits::kStatementsPercent), config->query_memory_mb);
  if (config->query_memory_mb == 0) config->query_memory_mb = std::max(config->total_query_memory_mb / 4, 1u);
  const bool given =
      std::find(config->given.begin(), config->given.end(), "vector_index_memory_mb") != config->given.end();
  if (!given) config->vector_index_memory_mb = std::min(share(MemoryLimits::kVectorIndexesPercent), 1u << 20);
}

std::string ignored_keys_warning(const std::vector<std::string>& ignored) {
  if (ignored.empty()) return {};
  return fmt::format("ignored, as they mean nothing here: {}", fmt::join(ignored, ", "));
}

replication::Member own_member(const Config& config) {
  for (const replication::Member& member : config.bolt_raft_init_peers) {
    if (member.id == config.bolt_raft_node_id) return member;
  }
  replication::Member member;
  member.id = config.bolt_raft_node_id;
  member.ip = is_any_address(config.host) ? "127.0.0.1" : config.host;
  member.bolt_port = config.bolt_port;
  member.bolt_raft_port = config.bolt_raft_port;
  return member;
}

}  // namespace graft::server
