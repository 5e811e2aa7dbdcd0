#pragma once

// lgraph.json and its flags. config_keys.cc holds the one table of keys: parsing, flags, --help and
// docs/reference/configuration.md are made from it.

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "env/file.h"
#include "replication/members/member.h"
#include "server/config/oidc_config.h"

namespace graft::server {

struct Config {
  std::string directory = "/var/lib/lgraph/data";
  std::string host = "0.0.0.0";
  uint16_t port = 7070;
  uint16_t bolt_port = 7687;
  std::string advertised_bolt_address;
  std::string advertised_http_address;
  uint16_t bolt_raft_port = 9093;
  uint64_t bolt_raft_node_id = 1;
  std::vector<replication::Member> bolt_raft_init_peers;
  std::string cluster_secret;
  uint32_t bolt_raft_tick_interval = 20;  // ms
  uint32_t bolt_raft_heartbeat_tick = 2;
  uint32_t bolt_raft_election_tick = 10;
  std::string zone;
  uint32_t leader_priority = 1;
  uint32_t verbose = 1;
  std::string log_dir;
  std::string log_format = "text";
  bool enable_audit_log = true;
  std::string audit_log_dir;
  bool audit_log_statements = false;
  uint32_t audit_log_file_mb = 20;
  uint32_t audit_log_files = 10;
  bool server_side_routing = true;
  bool disable_auth = false;
  bool require_password_change = false;
  bool enable_ip_check = false;
  std::string trusted_proxies;
  bool is_temporary = false;        // no key, but the flag --temporary
  bool needs_own_password = false;  // no key, but the variable GRAFT_REQUIRE_PASSWORD
  std::vector<OidcProvider> oidc;
  std::string dialect = "cypher";
  std::string ssl_auth = "false";
  std::string server_key;
  std::string server_cert;
  std::string client_ca;
  bool client_cert_required = true;
  std::string web;
  uint32_t vector_index_memory_mb = 1024;
  bool test_procedures = false;
  uint32_t test_spill_rows = 0;
  uint32_t io_threads = 0;
  uint32_t query_threads = 0;
  uint32_t memory_limit_mb = 0;
  uint32_t query_memory_mb = 0;
  uint32_t total_query_memory_mb = 0;
  std::string temp_directory;
  uint32_t temp_limit_mb = 102'400;
  uint32_t slow_query_ms = 1000;
  bool statement_statistics = true;
  uint32_t transaction_timeout_ms = 0;
  uint32_t idle_transaction_timeout_ms = 600'000;
  uint32_t reservation_timeout_ms = 2000;
  uint32_t receive_timeout_s = 3;
  uint32_t javascript_receive_timeout_s = 120;
  std::string import_directory;
  std::string export_directory;
  std::string import_hosts;
  uint32_t import_download_mb = 256;
  uint32_t import_download_timeout_s = 300;
  std::string backup_to;
  std::string backup_key_file;
  uint32_t backup_interval_s = 3600;
  uint32_t backup_keep = 24;
  bool backup_archive = false;
  uint32_t backup_log_keep_mb = 0;
  std::vector<std::string> given;  // keys set by the file or a flag
  std::string file;                // the configuration's own file, as given to parse_config
};

enum class KeyType : uint8_t {
  kText,
  kBoolean,
  kInteger,
  kSwitch /* true, false or another word */,
  kPeers,
  kProviders
};

// A key of the table.
struct ConfigKey {
  const char* name;
  KeyType type;
  int64_t low = 0, high = 0;  // kInteger
  const char* word = "";      // kSwitch: the third value
  const char* fallback;       // the default, as shown by --help
  const char* help;
  bool secret = false;                   // the value is never displayed
  std::string Config::* text = nullptr;  // kSwitch: "true", "false" or the word
  bool Config::* boolean = nullptr;
  uint16_t Config::* small = nullptr;
  uint32_t Config::* medium = nullptr;
  uint64_t Config::* large = nullptr;
};
const std::vector<ConfigKey>& config_keys();

struct ParsedConfig {
  Config config;
  std::vector<std::string> ignored;  // TuGraph keys with no effect here, in order of appearance
};

// text: the file's content; file: its name, for messages; flags: (key, value as written) pairs that override the file.
// Checks each value and their consistency; touches no file, port or directory. kInvalidArgument: one line that names
// key, value and remedy, or the line and column of a JSON error.
Result<ParsedConfig> parse_config(std::string_view text, std::string_view file,
                                  const std::vector<std::pair<std::string, std::string>>& flags);

// Refuses a path that begins with ~ or $HOME, unless a folder of that very name exists: it may hold the data.
Status check_paths(const Config& config, env::FileSystem& files);

bool is_tugraph_key(std::string_view name);  // one that has no effect here

// Sets the memory limits that were not configured. memory_bytes: of the machine or the control group.
void fill_memory_limits(uint64_t memory_bytes, Config* config);

// The one warning about ignored keys; empty when there are none.
std::string ignored_keys_warning(const std::vector<std::string>& ignored);

// This node as a member: from bolt_raft_init_peers, or from the node's own keys.
replication::Member own_member(const Config& config);

// A key's value in human-readable form.
std::string value_text(const ConfigKey& key, const Config& config);

std::string config_help();      // the keys' part of --help
std::string config_markdown();  // docs/reference/configuration.md

}  // namespace graft::server
