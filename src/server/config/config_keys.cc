// The table of configuration keys, and the help and documentation generated from it.

#include <fmt/format.h>

#include "server/config/config.h"

namespace graft::server {

namespace {

// The keys under one heading of docs/reference/configuration.md.
struct KeyGroup {
  const char* title;
  std::vector<ConfigKey> keys;
};

const std::vector<KeyGroup>& key_groups() {
  static const std::vector<KeyGroup> groups = {
      {"Data and addresses",
       {
           {.name = "directory",
            .type = KeyType::kText,
            .fallback = "/var/lib/lgraph/data",
            .help = "The data directory of this node, which holds the graph, the Raft log, the node's identity and the "
                    "pid file. The server creates the directory if necessary. Each node needs its own directory.",
            .text = &Config::directory},
           {.name = "host",
            .type = KeyType::kText,
            .fallback = "0.0.0.0",
            .help = "The host name or the IPv4 or IPv6 address to listen on. With 0.0.0.0 or ::, the server listens on "
                    "all addresses.",
            .text = &Config::host},
           {.name = "port",
            .type = KeyType::kInteger,
            .low = 1,
            .high = 65535,
            .fallback = "7070",
            .help = "The HTTP port, which serves Graft Browser, the HTTP APIs, health checks and metrics.",
            .small = &Config::port},
           {.name = "bolt_port",
            .type = KeyType::kInteger,
            .low = 1,
            .high = 65535,
            .fallback = "7687",
            .help = "The port for drivers and the shell. The port serves Bolt, also over WebSocket.",
            .small = &Config::bolt_port},
           {.name = "advertised_bolt_address",
            .type = KeyType::kText,
            .fallback = "",
            .help = "The address at which clients reach bolt_port through a port mapping or a proxy: HOST:PORT, HOST "
                    "or :PORT. A part that you omit is taken from the node's own address. Routing tables, error "
                    "messages and Graft Browser use the advertised address.",
            .text = &Config::advertised_bolt_address},
           {.name = "advertised_http_address",
            .type = KeyType::kText,
            .fallback = "",
            .help = "The address at which clients reach the HTTP port, in the same forms. The discovery document uses "
                    "this address. A part that you omit is taken from the client's request.",
            .text = &Config::advertised_http_address},
           {.name = "web",
            .type = KeyType::kText,
            .fallback = "",
            .help = "A folder with another build of Graft Browser. If the folder holds no such build, the "
                    "server uses the built-in one.",
            .text = &Config::web},
       }},
      {"The cluster",
       {
           {.name = "bolt_raft_port",
            .type = KeyType::kInteger,
            .low = 1,
            .high = 65535,
            .fallback = "9093",
            .help = "The port for connections between the members of the cluster.",
            .small = &Config::bolt_raft_port},
           {.name = "bolt_raft_node_id",
            .type = KeyType::kInteger,
            .low = 1,
            .high = INT64_MAX,
            .fallback = "1",
            .help = "This node's id in the cluster. The id of a removed node cannot be used again.",
            .large = &Config::bolt_raft_node_id},
           {.name = "bolt_raft_init_peers",
            .type = KeyType::kPeers,
            .fallback = "[]",
            .help = "The founding members, as a list of {\"bolt_raft_node_id\", \"ip\", \"bolt_raft_port\", "
                    "\"bolt_port\"}. Give all founders the same list. A node that joins later lists the current "
                    "members and itself. With an empty list, the server is a cluster of one."},
           {.name = "cluster_secret",
            .type = KeyType::kText,
            .fallback = "",
            .help = "A long random text, which must be the same on all members. The secret keeps an attacker on the "
                    "network out of the cluster at the first start and when a node joins. Without a secret, members "
                    "trust the keys that they see at first contact.",
            .secret = true,
            .text = &Config::cluster_secret},
           {.name = "bolt_raft_tick_interval",
            .type = KeyType::kInteger,
            .low = 1,
            .high = 10000,
            .fallback = "20",
            .help = "The length of one Raft tick, in milliseconds.",
            .medium = &Config::bolt_raft_tick_interval},
           {.name = "bolt_raft_heartbeat_tick",
            .type = KeyType::kInteger,
            .low = 1,
            .high = 1000,
            .fallback = "2",
            .help = "The number of ticks between two heartbeats of the leader.",
            .medium = &Config::bolt_raft_heartbeat_tick},
           {.name = "bolt_raft_election_tick",
            .type = KeyType::kInteger,
            .low = 2,
            .high = 10000,
            .fallback = "10",
            .help = "The election timeout, in ticks. A follower starts an election when it has had no heartbeat for "
                    "one to two timeouts, plus an allowance for the measured latency of links and disks. The value "
                    "must be at least 3 times bolt_raft_heartbeat_tick.",
            .medium = &Config::bolt_raft_election_tick},
           {.name = "zone",
            .type = KeyType::kText,
            .fallback = "",
            .help = "The name of this member's availability zone or site. Clients that connect with ?zone=NAME read "
                    "from the members of that zone.",
            .text = &Config::zone},
           {.name = "leader_priority",
            .type = KeyType::kInteger,
            .low = 0,
            .high = 1000,
            .fallback = "1",
            .help = "The leader hands over to a healthy voter with a higher priority. Give a distant member 0, so that "
                    "the member leads only while no other voter can.",
            .medium = &Config::leader_priority},
           {.name = "server_side_routing",
            .type = KeyType::kBoolean,
            .fallback = "true",
            .help =
                "Whether a follower forwards writes to the leader for clients that do not route, such as those that "
                "connect with bolt:// or HTTP. If false, these clients get an error with the leader's address.",
            .boolean = &Config::server_side_routing},
       }},
      {"Logins",
       {
           {.name = "disable_auth",
            .type = KeyType::kBoolean,
            .fallback = "false",
            .help = "Lets every client in as an administrator, without a password.",
            .boolean = &Config::disable_auth},
           {.name = "oidc",
            .type = KeyType::kProviders,
            .fallback = "[]",
            .help = "The OpenID Connect providers for single sign-on, as a list of {\"name\", \"issuer\", "
                    "\"audience\", \"group_to_role_mapping\", ...}. Give all members the same list."},
           {.name = "require_password_change",
            .type = KeyType::kBoolean,
            .fallback = "false",
            .help = "If true, a client that logs in with the default password may only change that password.",
            .boolean = &Config::require_password_change},
           {.name = "enable_ip_check",
            .type = KeyType::kBoolean,
            .fallback = "false",
            .help = "Accepts logins only from 127.0.0.1, ::1 and the addresses given to dbms.security.addAllowedHosts. "
                    "While that list is empty, all addresses are allowed.",
            .boolean = &Config::enable_ip_check},
           {.name = "trusted_proxies",
            .type = KeyType::kText,
            .fallback = "",
            .help = "The addresses or subnets of HTTP proxies, separated by commas. For a request from there, or from "
                    "loopback, the header X-Forwarded-For gives the client's address.",
            .text = &Config::trusted_proxies},
       }},
      {"TLS",
       {
           {.name = "ssl_auth",
            .type = KeyType::kSwitch,
            .word = "required",
            .fallback = "false",
            .help = "With true, bolt_port and the HTTP port accept both TLS and plain connections. With \"required\", "
                    "both ports refuse plain connections. TLS needs server_key and server_cert. Clients connect with "
                    "bolt+s, bolt+ssc, neo4j+s, neo4j+ssc or https.",
            .text = &Config::ssl_auth},
           {.name = "server_key",
            .type = KeyType::kText,
            .fallback = "",
            .help = "The PEM file with the server's private key. If you replace the key and the certificate, new "
                    "connections use the new files within seconds.",
            .text = &Config::server_key},
           {.name = "server_cert",
            .type = KeyType::kText,
            .fallback = "",
            .help = "The PEM file with the server's certificate chain.",
            .text = &Config::server_cert},
           {.name = "client_ca",
            .type = KeyType::kText,
            .fallback = "",
            .help = "A PEM file with the authorities that sign client certificates. If client_ca is set, the server "
                    "asks clients for a certificate on bolt_port and the HTTP port.",
            .text = &Config::client_ca},
           {.name = "client_cert_required",
            .type = KeyType::kBoolean,
            .fallback = "true",
            .help = "Whether a server with client_ca refuses clients that have no certificate. Refusing them needs "
                    "ssl_auth \"required\".",
            .boolean = &Config::client_cert_required},
       }},
      {"Logs and statistics",
       {
           {.name = "verbose",
            .type = KeyType::kInteger,
            .low = 0,
            .high = 2,
            .fallback = "1",
            .help = "The log level: 0 logs warnings and errors, 1 adds events, and 2 adds details.",
            .medium = &Config::verbose},
           {.name = "log_dir",
            .type = KeyType::kText,
            .fallback = "",
            .help = "The folder for the server log, lgraph.log. The log is rotated at 64 MB, and five old files are "
                    "kept. If empty, the server logs only to the terminal.",
            .text = &Config::log_dir},
           {.name = "log_format",
            .type = KeyType::kText,
            .fallback = "text",
            .help = "The format of the server log: text or json. With json, each line is an object with time, level, "
                    "component and message.",
            .text = &Config::log_format},
           {.name = "slow_query_ms",
            .type = KeyType::kInteger,
            .low = 0,
            .high = UINT32_MAX,
            .fallback = "1000",
            .help = "The server logs each statement or commit that takes at least this many milliseconds, without the "
                    "statement's values. 0 turns the slow log off.",
            .medium = &Config::slow_query_ms},
           {.name = "statement_statistics",
            .type = KeyType::kBoolean,
            .fallback = "true",
            .help = "Collects the statistics for db.stats.statements, db.stats.indexAdvice and SHOW INDEXES.",
            .boolean = &Config::statement_statistics},
           {.name = "enable_audit_log",
            .type = KeyType::kBoolean,
            .fallback = "true",
            .help = "Records logins, refused logins, and changes of users, members and schema in audit.log. Each "
                    "record is a line of JSON with the time, user, client address, action and result.",
            .boolean = &Config::enable_audit_log},
           {.name = "audit_log_dir",
            .type = KeyType::kText,
            .fallback = "",
            .help =
                "The folder for the audit log. If empty, the server uses the subfolder audit of the data directory.",
            .text = &Config::audit_log_dir},
           {.name = "audit_log_statements",
            .type = KeyType::kBoolean,
            .fallback = "false",
            .help = "Records all other statements in the audit log too, without their parameters.",
            .boolean = &Config::audit_log_statements},
           {.name = "audit_log_file_mb",
            .type = KeyType::kInteger,
            .low = 1,
            .high = 1 << 20,
            .fallback = "20",
            .help = "The size in megabytes at which audit.log is rotated. Older files are named audit.1.log, "
                    "audit.2.log and so on.",
            .medium = &Config::audit_log_file_mb},
           {.name = "audit_log_files",
            .type = KeyType::kInteger,
            .low = 2,
            .high = 10000,
            .fallback = "10",
            .help = "The number of audit log files to keep, including the current file.",
            .medium = &Config::audit_log_files},
       }},
      {"Memory and threads",
       {
           {.name = "memory_limit_mb",
            .type = KeyType::kInteger,
            .low = 0,
            .high = 1 << 24,
            .fallback = "0",
            .help = "The memory budget of the whole process in MiB, at least 64. All other memory limits apply within "
                    "this budget, and the machine's remaining memory caches the page file. 0 means 70 % of the "
                    "machine's memory, or of the container's limit.",
            .medium = &Config::memory_limit_mb},
           {.name = "total_query_memory_mb",
            .type = KeyType::kInteger,
            .low = 0,
            .high = 1 << 24,
            .fallback = "0",
            .help = "The memory for all statements together, in MiB. A statement that needs more fails with an error "
                    "that drivers retry. Databases that use little memory may exceed the limit by an eighth. 0 means "
                    "36 % of memory_limit_mb.",
            .medium = &Config::total_query_memory_mb},
           {.name = "query_memory_mb",
            .type = KeyType::kInteger,
            .low = 0,
            .high = 1 << 24,
            .fallback = "0",
            .help = "The memory for one statement's sorting, grouping, joins, lists and results, in MiB. A statement "
                    "that needs more spills to temp_directory or fails. 0 means a quarter of total_query_memory_mb.",
            .medium = &Config::query_memory_mb},
           {.name = "vector_index_memory_mb",
            .type = KeyType::kInteger,
            .low = 0,
            .high = 1 << 20,
            .fallback = "",
            .help = "The memory for vector indexes, in MiB. Searches compare the vectors that do not fit one by one. "
                    "The default is 20 % of memory_limit_mb, and any value is capped at 75 % of memory_limit_mb.",
            .medium = &Config::vector_index_memory_mb},
           {.name = "temp_directory",
            .type = KeyType::kText,
            .fallback = "",
            .help =
                "The folder to which statements spill rows that do not fit into memory. Do not choose a file system in "
                "memory, such as tmpfs. If empty, the server uses the subfolder temp of the data directory.",
            .text = &Config::temp_directory},
           {.name = "temp_limit_mb",
            .type = KeyType::kInteger,
            .low = 0,
            .high = UINT32_MAX,
            .fallback = "102400",
            .help = "The disk space for all statements' files in temp_directory, in MiB. A statement that needs more "
                    "fails. 0 turns spilling off.",
            .medium = &Config::temp_limit_mb},
           {.name = "io_threads",
            .type = KeyType::kInteger,
            .low = 0,
            .high = 64,
            .fallback = "0",
            .help =
                "The number of threads that serve Bolt connections and run short reads. A new connection goes to the "
                "thread with the fewest connections. 0 means half of the processors, at least 1 and at most 16.",
            .medium = &Config::io_threads},
           {.name = "query_threads",
            .type = KeyType::kInteger,
            .low = 0,
            .high = 4096,
            .fallback = "0",
            .help = "The most threads that one read may use. The additional threads run only on idle processors. 0 "
                    "means the number of processors.",
            .medium = &Config::query_threads},
       }},
      {"Timeouts",
       {
           {.name = "transaction_timeout_ms",
            .type = KeyType::kInteger,
            .low = 0,
            .high = UINT32_MAX,
            .fallback = "0",
            .help = "The server rolls a transaction back after this many milliseconds, even if the client has set a "
                    "longer timeout. 0 means no limit.",
            .medium = &Config::transaction_timeout_ms},
           {.name = "idle_transaction_timeout_ms",
            .type = KeyType::kInteger,
            .low = 0,
            .high = UINT32_MAX,
            .fallback = "600000",
            .help = "The server rolls a transaction back, or discards an unread result, after this many milliseconds "
                    "without a request from the client. 0 means no limit.",
            .medium = &Config::idle_transaction_timeout_ms},
           {.name = "reservation_timeout_ms",
            .type = KeyType::kInteger,
            .low = 0,
            .high = UINT32_MAX,
            .fallback = "2000",
            .help = "Other writes stop waiting for an open transaction after its client has sent no request for this "
                    "many milliseconds. That transaction's commit may then fail. With 0, writes never wait for each "
                    "other, so a long write may never commit.",
            .medium = &Config::reservation_timeout_ms},
           {.name = "receive_timeout_s",
            .type = KeyType::kInteger,
            .low = 3,
            .high = 86'400,
            .fallback = "3",
            .help = "Drivers close a connection after this many seconds of silence, which lets them notice a vanished "
                    "machine. While a member works on a request, the member sends a keep-alive every second.",
            .medium = &Config::receive_timeout_s},
           {.name = "javascript_receive_timeout_s",
            .type = KeyType::kInteger,
            .low = 3,
            .high = 86'400,
            .fallback = "120",
            .help = "Replaces receive_timeout_s for the JavaScript driver, for clients that do not name their "
                    "driver, and for all drivers while the cluster has a single voter. Keep the value above the "
                    "longest time for which your application blocks its event loop. "
                    "Otherwise the driver may repeat a committed transaction.",
            .medium = &Config::javascript_receive_timeout_s},
       }},
      {"Backups",
       {
           {.name = "backup_to",
            .type = KeyType::kText,
            .fallback = "",
            .help = "The repository for scheduled backups: a directory or s3://BUCKET/PREFIX. The leader takes the "
                    "backups, so give all members the same value. If empty, no backups are scheduled.",
            .text = &Config::backup_to},
           {.name = "backup_key_file",
            .type = KeyType::kText,
            .fallback = "",
            .help =
                "The file with the repository's passphrase. Set backup_key_file if you have encrypted the repository "
                "with `lgraph_backup key add`.",
            .text = &Config::backup_key_file},
           {.name = "backup_interval_s",
            .type = KeyType::kInteger,
            .low = 1,
            .high = 31'536'000,
            .fallback = "3600",
            .help = "The number of seconds between scheduled backups.",
            .medium = &Config::backup_interval_s},
           {.name = "backup_keep",
            .type = KeyType::kInteger,
            .low = 0,
            .high = 1'000'000,
            .fallback = "24",
            .help = "The number of this cluster's backups to keep in the repository. 0 keeps all backups.",
            .medium = &Config::backup_keep},
           {.name = "backup_archive",
            .type = KeyType::kBoolean,
            .fallback = "false",
            .help = "Copies the Raft log to the repository every 5 seconds, so that you can restore any moment since "
                    "the oldest backup.",
            .boolean = &Config::backup_archive},
           {.name = "backup_log_keep_mb",
            .type = KeyType::kInteger,
            .low = 0,
            .high = 1 << 24,
            .fallback = "0",
            .help = "The amount of recent Raft log, in MiB, that this node keeps for archiving unless its disk is "
                    "nearly full. 0 means 256 with backup_archive, and otherwise none.",
            .medium = &Config::backup_log_keep_mb},
       }},
      {"Files and downloads in statements",
       {
           {.name = "import_directory",
            .type = KeyType::kText,
            .fallback = "",
            .help = "The folder from which LOAD CSV and APOC may read, on the member that runs the statement. The URL "
                    "file:///x.csv names x.csv in this folder. If empty, statements cannot read files.",
            .text = &Config::import_directory},
           {.name = "export_directory",
            .type = KeyType::kText,
            .fallback = "",
            .help = "The folder in which apoc.export may write files, on the member that runs the statement. If empty, "
                    "exports can only be returned to the client.",
            .text = &Config::export_directory},
           {.name = "import_hosts",
            .type = KeyType::kText,
            .fallback = "",
            .help = "The hosts from which LOAD CSV and apoc.load.json may download, separated by commas: example.com, "
                    "*.example.org, https://example.net, 10.0.0.5:8080. Redirects are checked too. A host without a "
                    "port allows port 80 for http and 443 for https. If empty, statements cannot download.",
            .text = &Config::import_hosts},
           {.name = "import_download_mb",
            .type = KeyType::kInteger,
            .low = 1,
            .high = 1'000'000,
            .fallback = "256",
            .help = "The size limit of a download in megabytes, after decompression. A download also counts towards "
                    "query_memory_mb.",
            .medium = &Config::import_download_mb},
           {.name = "import_download_timeout_s",
            .type = KeyType::kInteger,
            .low = 1,
            .high = 86'400,
            .fallback = "300",
            .help = "The time limit of a download in seconds, including redirects.",
            .medium = &Config::import_download_timeout_s},
       }},
      {"Compatibility and tests",
       {
           {.name = "dialect",
            .type = KeyType::kText,
            .fallback = "cypher",
            .help = "The meaning of statements where TuGraph differs from Cypher: cypher or tugraph. Give all members "
                    "the same value. Until the key is given, a statement on a typed label is refused if Cypher's "
                    "meaning would silently lose fields or rows.",
            .text = &Config::dialect},
           {.name = "test_procedures",
            .type = KeyType::kBoolean,
            .fallback = "false",
            .help =
                "Lets clients register procedures, as the openCypher TCK requires. Never enable this in production.",
            .boolean = &Config::test_procedures},
           {.name = "test_spill_rows",
            .type = KeyType::kInteger,
            .low = 0,
            .high = UINT32_MAX,
            .fallback = "0",
            .help = "For tests only: statements spill to disk after this many rows, even if they have enough memory. "
                    "With 0, statements spill when memory is short.",
            .medium = &Config::test_spill_rows},
       }},
  };
  return groups;
}

}  // namespace

const std::vector<ConfigKey>& config_keys() {
  static const std::vector<ConfigKey> keys = [] {
    std::vector<ConfigKey> all;
    for (const KeyGroup& group : key_groups()) all.insert(all.end(), group.keys.begin(), group.keys.end());
    return all;
  }();
  return keys;
}

std::string value_text(const ConfigKey& key, const Config& config) {
  if (key.secret) return "******";
  if (key.text != nullptr) return config.*key.text;
  if (key.boolean != nullptr) return config.*key.boolean ? "true" : "false";
  if (key.small != nullptr) return std::to_string(config.*key.small);
  if (key.medium != nullptr) return std::to_string(config.*key.medium);
  if (key.large != nullptr) return std::to_string(config.*key.large);
  if (key.type == KeyType::kProviders) {
    std::string names;
    for (const OidcProvider& provider : config.oidc) names += (names.empty() ? "" : ", ") + provider.name;
    return "[" + names + "]";
  }
  std::string peers;
  for (const replication::Member& m : config.bolt_raft_init_peers) {
    peers += fmt::format("{}{}@{}:{}:{}", peers.empty() ? "" : ", ", m.id, m.ip, m.bolt_raft_port, m.bolt_port);
  }
  return "[" + peers + "]";
}

std::string config_help() {
  std::string out;
  for (const ConfigKey& key : config_keys()) {
    out += fmt::format("  --{}\n      {} Default: {}\n", key.name, key.help,
                       *key.fallback == '\0' ? "(empty)" : key.fallback);
  }
  return out;
}

namespace {

std::string type_text(const ConfigKey& key) {
  switch (key.type) {
    case KeyType::kText: return "text";
    case KeyType::kBoolean: return "true or false";
    case KeyType::kInteger: return "integer";
    case KeyType::kSwitch: return "true, false or \"" + std::string(key.word) + "\"";
    default: return "list";
  }
}

constexpr const char* kMarkdownHead = R"(# Configuration

<!-- Made from src/server/config/config_keys.cc by `lgraph_server --help-markdown`; a test compares them. -->

The server reads its configuration from one JSON file. This example is the file of node 1 in a cluster of three. The
files of the other two nodes differ in `host` and in the top-level `bolt_raft_node_id`.

```json
{
  "directory": "/var/lib/lgraph/data",
  "log_dir": "/var/log/lgraph_log",
  "host": "192.168.0.1",
  "bolt_port": 7687,
  "bolt_raft_port": 7688,
  "bolt_raft_node_id": 1,
  "bolt_raft_init_peers": [
    {"bolt_raft_node_id": 1, "ip": "192.168.0.1", "bolt_raft_port": 7688, "bolt_port": 7687},
    {"bolt_raft_node_id": 2, "ip": "192.168.0.2", "bolt_raft_port": 7688, "bolt_port": 7687},
    {"bolt_raft_node_id": 3, "ip": "192.168.0.3", "bolt_raft_port": 7688, "bolt_port": 7687}
  ]
}
```

You can also give each key as a flag, which overrides the file. `--check` validates the configuration without starting
the server:

    lgraph_server -c lgraph.json --verbose 2 --check

The server refuses an unknown key, and suggests the most similar known key.
[TuGraph's other keys](../migrate/from-tugraph.md#configuration) are ignored with a warning. The server also refuses to start with
an invalid value, a port that is in use, an unreadable certificate or an unusable directory. The server then names the
key and the remedy, writes nothing, and exits with code 1 within a second.
)";

std::string markdown_row(const ConfigKey& key) {
  const std::string range =
      key.type == KeyType::kInteger
          ? fmt::format(", {} to {}", key.low, key.high == INT64_MAX ? "2^63-1" : std::to_string(key.high))
          : std::string();
  const std::string fallback = *key.fallback == '\0' ? "empty" : fmt::format("`{}`", key.fallback);
  return fmt::format("| `{}` | {}{} | {} | {} |\n", key.name, type_text(key), range, fallback, key.help);
}

}  // namespace

std::string config_markdown() {
  std::string out = kMarkdownHead;
  for (const KeyGroup& group : key_groups()) {
    out += fmt::format("\n## {}\n\n| key | type | default | meaning |\n|---|---|---|---|\n", group.title);
    for (const ConfigKey& key : group.keys) out += markdown_row(key);
  }
  return out;
}

}  // namespace graft::server
