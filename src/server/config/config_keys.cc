// The table of configuration keys, and the help and documentation generated from it.

#include <fmt/format.h>

#include "server/config/config.h"

namespace graft::server {

const std::vector<ConfigKey>& config_keys() {
  static const std::vector<ConfigKey> keys = {
      {.name = "directory",
       .type = KeyType::kText,
       .fallback = "/var/lib/lgraph/data",
       .help = "Where this node keeps its data: graph, Raft log, identity and pid file. Made if it does not exist; no "
               "other node may use it.",
       .text = &Config::directory},
      {.name = "host",
       .type = KeyType::kText,
       .fallback = "0.0.0.0",
       .help = "The address to listen on: a name, IPv4 or IPv6. With 0.0.0.0 or :: on all addresses.",
       .text = &Config::host},
      {.name = "port",
       .type = KeyType::kInteger,
       .low = 1,
       .high = 65535,
       .fallback = "7070",
       .help = "The HTTP port: the browser page, health and metrics. With ssl_auth also by TLS (https).",
       .small = &Config::port},
      {.name = "bolt_port",
       .type = KeyType::kInteger,
       .low = 1,
       .high = 65535,
       .fallback = "7687",
       .help = "The port for clients: Bolt, also over WebSocket, plain or TLS.",
       .small = &Config::bolt_port},
      {.name = "advertised_bolt_address",
       .type = KeyType::kText,
       .fallback = "",
       .help = "Where clients reach bolt_port, if it is mapped or behind a proxy: HOST:PORT, HOST or :PORT. Routing "
               "tables, errors and the browser page of all members name it. What is left out is the node's own.",
       .text = &Config::advertised_bolt_address},
      {.name = "advertised_http_address",
       .type = KeyType::kText,
       .fallback = "",
       .help = "The same for port, in the discovery document. What is left out is taken from the request.",
       .text = &Config::advertised_http_address},
      {.name = "bolt_raft_port",
       .type = KeyType::kInteger,
       .low = 1,
       .high = 65535,
       .fallback = "9093",
       .help = "The port on which the members of the cluster talk to one another.",
       .small = &Config::bolt_raft_port},
      {.name = "bolt_raft_node_id",
       .type = KeyType::kInteger,
       .low = 1,
       .high = INT64_MAX,
       .fallback = "1",
       .help = "This node's number in the cluster. Never used again for another node.",
       .large = &Config::bolt_raft_node_id},
      {.name = "bolt_raft_init_peers",
       .type = KeyType::kPeers,
       .fallback = "[]",
       .help = "The members that the cluster starts with, or, for a node that is to join, the members and itself: a "
               "list of "
               "{\"bolt_raft_node_id\", \"ip\", \"bolt_raft_port\", \"bolt_port\"}, the same on all of them. Empty: a "
               "standalone server, a cluster of one."},
      {.name = "cluster_secret",
       .type = KeyType::kText,
       .fallback = "",
       .help =
           "A long random text, the same on all members. With it, whoever controls the network at the cluster's first "
           "start, or when a node joins, cannot take part. Empty: the first contact is trusted.",
       .secret = true,
       .text = &Config::cluster_secret},
      {.name = "bolt_raft_tick_interval",
       .type = KeyType::kInteger,
       .low = 1,
       .high = 10000,
       .fallback = "20",
       .help = "Milliseconds of one Raft tick.",
       .medium = &Config::bolt_raft_tick_interval},
      {.name = "bolt_raft_heartbeat_tick",
       .type = KeyType::kInteger,
       .low = 1,
       .high = 1000,
       .fallback = "2",
       .help = "Ticks between two heartbeats of the leader.",
       .medium = &Config::bolt_raft_heartbeat_tick},
      {.name = "bolt_raft_election_tick",
       .type = KeyType::kInteger,
       .low = 2,
       .high = 10000,
       .fallback = "10",
       .help = "Ticks without a heartbeat after which a new leader is elected (after 1 to 2 times as many). At least 3 "
               "times bolt_raft_heartbeat_tick. Members add the time that their measured links and disks need.",
       .medium = &Config::bolt_raft_election_tick},
      {.name = "zone",
       .type = KeyType::kText,
       .fallback = "",
       .help = "The name of this member's availability zone or site. Clients that connect with ?zone=NAME read from "
               "the members of that zone.",
       .text = &Config::zone},
      {.name = "leader_priority",
       .type = KeyType::kInteger,
       .low = 0,
       .high = 1000,
       .fallback = "1",
       .help = "A leader hands over to a healthy voter with a higher priority. Give a far member 0, so that it leads "
               "only while no other voter can.",
       .medium = &Config::leader_priority},
      {.name = "verbose",
       .type = KeyType::kInteger,
       .low = 0,
       .high = 2,
       .fallback = "1",
       .help = "How much is logged: 0 warnings and errors, 1 what happens, 2 details.",
       .medium = &Config::verbose},
      {.name = "log_dir",
       .type = KeyType::kText,
       .fallback = "",
       .help = "Where log files go (lgraph.log, rotated at 64 MB, 5 kept). Empty: to the terminal only.",
       .text = &Config::log_dir},
      {.name = "log_format",
       .type = KeyType::kText,
       .fallback = "text",
       .help = "text, or json: one object a line, with time, level, component and message.",
       .text = &Config::log_format},
      {.name = "enable_audit_log",
       .type = KeyType::kBoolean,
       .fallback = "true",
       .help =
           "Records logins, refused logins, and changes of users, members and schema: who, from where, what, when and "
           "the result, as JSON lines in audit.log.",
       .boolean = &Config::enable_audit_log},
      {.name = "audit_log_dir",
       .type = KeyType::kText,
       .fallback = "",
       .help = "Where the audit log goes. Empty: to the folder audit in directory.",
       .text = &Config::audit_log_dir},
      {.name = "audit_log_statements",
       .type = KeyType::kBoolean,
       .fallback = "false",
       .help = "Records all other statements too, without their parameters.",
       .boolean = &Config::audit_log_statements},
      {.name = "audit_log_file_mb",
       .type = KeyType::kInteger,
       .low = 1,
       .high = 1 << 20,
       .fallback = "20",
       .help = "Megabytes after which audit.log becomes audit.1.log, that one audit.2.log, and so on.",
       .medium = &Config::audit_log_file_mb},
      {.name = "audit_log_files",
       .type = KeyType::kInteger,
       .low = 2,
       .high = 10000,
       .fallback = "10",
       .help = "How many files of the audit log are kept, with the present one.",
       .medium = &Config::audit_log_files},
      {.name = "server_side_routing",
       .type = KeyType::kBoolean,
       .fallback = "true",
       .help = "Whether members carry writes on to the leader for clients that do not find it themselves: those that "
               "connect with bolt:// or HTTP. Otherwise they get the leader's address in an error.",
       .boolean = &Config::server_side_routing},
      {.name = "disable_auth",
       .type = KeyType::kBoolean,
       .fallback = "false",
       .help = "Lets everybody in as administrator, without a password.",
       .boolean = &Config::disable_auth},
      {.name = "oidc",
       .type = KeyType::kProviders,
       .fallback = "[]",
       .help = "The OpenID Connect providers whose tokens log users in: a list of {\"name\", \"issuer\", \"audience\", "
               "\"group_to_role_mapping\", ...}, the same on all members."},
      {.name = "require_password_change",
       .type = KeyType::kBoolean,
       .fallback = "false",
       .help = "Whoever logs in with the default password may do nothing but change it.",
       .boolean = &Config::require_password_change},
      {.name = "enable_ip_check",
       .type = KeyType::kBoolean,
       .fallback = "false",
       .help = "Refuses logins from addresses that dbms.security.addAllowedHosts has not listed, unless the list is "
               "empty. 127.0.0.1 and ::1 are always allowed.",
       .boolean = &Config::enable_ip_check},
      {.name = "dialect",
       .type = KeyType::kText,
       .fallback = "cypher",
       .help = "cypher, or tugraph: where TuGraph contradicts Cypher, statements mean what they mean in TuGraph. Give "
               "all members the same.",
       .text = &Config::dialect},
      {.name = "ssl_auth",
       .type = KeyType::kSwitch,
       .word = "required",
       .fallback = "false",
       .help = "Offers TLS on bolt_port (bolt+s, bolt+ssc, neo4j+s, neo4j+ssc) and port (https) beside plain "
               "connections; \"required\" refuses plain ones. Needs server_key and server_cert.",
       .text = &Config::ssl_auth},
      {.name = "server_key",
       .type = KeyType::kText,
       .fallback = "",
       .help = "The TLS private key, a PEM file. New connections get a changed key and certificate within seconds.",
       .text = &Config::server_key},
      {.name = "server_cert",
       .type = KeyType::kText,
       .fallback = "",
       .help = "The TLS certificate chain, a PEM file.",
       .text = &Config::server_cert},
      {.name = "client_ca",
       .type = KeyType::kText,
       .fallback = "",
       .help =
           "A PEM file with the authorities that sign clients' certificates: clients are asked for one, on bolt_port "
           "and port. Empty: they are not.",
       .text = &Config::client_ca},
      {.name = "client_cert_required",
       .type = KeyType::kBoolean,
       .fallback = "true",
       .help = "With client_ca: refuses clients without a certificate. Needs ssl_auth \"required\".",
       .boolean = &Config::client_cert_required},
      {.name = "web",
       .type = KeyType::kText,
       .fallback = "",
       .help = "A folder with another build of the browser page. Without one of Graft's in it, the page in the program "
               "is served.",
       .text = &Config::web},
      {.name = "vector_index_memory_mb",
       .type = KeyType::kInteger,
       .low = 0,
       .high = 1 << 20,
       .fallback = "",
       .help = "MiB that vector search may use for its indexes in memory; vectors beyond are compared one by one. "
               "Unless given, 20 % of memory_limit_mb; at most 75 % of it are used.",
       .medium = &Config::vector_index_memory_mb},
      {.name = "test_procedures",
       .type = KeyType::kBoolean,
       .fallback = "false",
       .help = "For the openCypher TCK only, never in a server that people use: lets clients register procedures.",
       .boolean = &Config::test_procedures},
      {.name = "test_spill_rows",
       .type = KeyType::kInteger,
       .low = 0,
       .high = UINT32_MAX,
       .fallback = "0",
       .help = "For tests only: statements spill to disk after this many rows, whatever memory they have. 0: when it "
               "is short.",
       .medium = &Config::test_spill_rows},
      {.name = "import_directory",
       .type = KeyType::kText,
       .fallback = "",
       .help = "The folder from which LOAD CSV and APOC may read (file:///x.csv is x.csv in it, on the "
               "member that runs the statement). Empty: they read no files.",
       .text = &Config::import_directory},
      {.name = "export_directory",
       .type = KeyType::kText,
       .fallback = "",
       .help = "The folder in which apoc.export may write files, on the member that runs the statement. Empty: exports "
               "can only be returned to the client.",
       .text = &Config::export_directory},
      {.name = "import_hosts",
       .type = KeyType::kText,
       .fallback = "",
       .help =
           "The hosts from which LOAD CSV and apoc.load.json may download over http(s), also after a redirect, "
           "separated by commas: example.com, *.example.org, https://example.net, 10.0.0.5:8080. Without a port: 80 "
           "for http, 443 for https. Empty: nothing is downloaded.",
       .text = &Config::import_hosts},
      {.name = "import_download_mb",
       .type = KeyType::kInteger,
       .low = 1,
       .high = 1'000'000,
       .fallback = "256",
       .help = "The largest download from import_hosts, after decompression. It counts towards query_memory_mb.",
       .medium = &Config::import_download_mb},
      {.name = "import_download_timeout_s",
       .type = KeyType::kInteger,
       .low = 1,
       .high = 86'400,
       .fallback = "300",
       .help = "How long a download from import_hosts may take, with its redirects.",
       .medium = &Config::import_download_timeout_s},
      {.name = "backup_to",
       .type = KeyType::kText,
       .fallback = "",
       .help = "Where the leader writes scheduled backups: a directory or s3://BUCKET/PREFIX. Give all members the "
               "same. Empty: there is no schedule.",
       .text = &Config::backup_to},
      {.name = "backup_key_file",
       .type = KeyType::kText,
       .fallback = "",
       .help = "The file with a passphrase of backup_to, if `lgraph_backup key add` has made that an encrypted "
               "repository.",
       .text = &Config::backup_key_file},
      {.name = "backup_interval_s",
       .type = KeyType::kInteger,
       .low = 1,
       .high = 31'536'000,
       .fallback = "3600",
       .help = "Seconds between scheduled backups.",
       .medium = &Config::backup_interval_s},
      {.name = "backup_keep",
       .type = KeyType::kInteger,
       .low = 0,
       .high = 1'000'000,
       .fallback = "24",
       .help = "How many backups of this cluster are kept in backup_to. 0: all.",
       .medium = &Config::backup_keep},
      {.name = "backup_archive",
       .type = KeyType::kBoolean,
       .fallback = "false",
       .help = "Also copies the log to backup_to, every 5 seconds, so that any moment since the oldest backup can be "
               "restored.",
       .boolean = &Config::backup_archive},
      {.name = "backup_log_keep_mb",
       .type = KeyType::kInteger,
       .low = 0,
       .high = 1 << 24,
       .fallback = "0",
       .help = "MiB of the newest log that stay on this node for archiving, unless its disk is nearly full. 0: 256 "
               "with backup_archive, otherwise none.",
       .medium = &Config::backup_log_keep_mb},
      {.name = "io_threads",
       .type = KeyType::kInteger,
       .low = 0,
       .high = 64,
       .fallback = "0",
       .help = "Threads that serve Bolt connections and run their short reads. A new connection goes to the one that "
               "has the fewest. 0: half of the processors, at least 1 and at most 16.",
       .medium = &Config::io_threads},
      {.name = "query_threads",
       .type = KeyType::kInteger,
       .low = 0,
       .high = 4096,
       .fallback = "0",
       .help = "Threads that one reading statement may use while their processors have no other statement to run. 0: "
               "as many as there are processors.",
       .medium = &Config::query_threads},
      {.name = "memory_limit_mb",
       .type = KeyType::kInteger,
       .low = 0,
       .high = 1 << 24,
       .fallback = "0",
       .help = "MiB for the whole process, at least 64; the other limits on memory hold within it. What is left caches "
               "the page file. 0: 70 % of the memory of the machine, or of its control group (a container's limit).",
       .medium = &Config::memory_limit_mb},
      {.name = "query_memory_mb",
       .type = KeyType::kInteger,
       .low = 0,
       .high = 1 << 24,
       .fallback = "0",
       .help = "MiB that one statement may hold for sorting, grouping, joining, lists and answers; beyond, it spills "
               "to temp_directory or ends with an error. 0: a quarter of total_query_memory_mb.",
       .medium = &Config::query_memory_mb},
      {.name = "total_query_memory_mb",
       .type = KeyType::kInteger,
       .low = 0,
       .high = 1 << 24,
       .fallback = "0",
       .help = "MiB that all statements together may hold; the one that asks for more ends with an error that drivers "
               "retry. Databases that hold little may take an eighth more. 0: 36 % of memory_limit_mb.",
       .medium = &Config::total_query_memory_mb},
      {.name = "temp_directory",
       .type = KeyType::kText,
       .fallback = "",
       .help = "Where statements keep the rows that do not fit into query_memory_mb; not a file system in memory. "
               "Empty: the folder temp in directory.",
       .text = &Config::temp_directory},
      {.name = "temp_limit_mb",
       .type = KeyType::kInteger,
       .low = 0,
       .high = UINT32_MAX,
       .fallback = "102400",
       .help = "MiB that the files of all statements in temp_directory may take; the one that needs more ends with an "
               "error. 0: no statement spills to disk.",
       .medium = &Config::temp_limit_mb},
      {.name = "slow_query_ms",
       .type = KeyType::kInteger,
       .low = 0,
       .high = UINT32_MAX,
       .fallback = "1000",
       .help = "A statement or commit that takes this many milliseconds is logged, without its values. 0: none is.",
       .medium = &Config::slow_query_ms},
      {.name = "statement_statistics",
       .type = KeyType::kBoolean,
       .fallback = "true",
       .help = "Counts what statements cost, for db.stats.statements, db.stats.indexAdvice and SHOW INDEXES.",
       .boolean = &Config::statement_statistics},
      {.name = "transaction_timeout_ms",
       .type = KeyType::kInteger,
       .low = 0,
       .high = UINT32_MAX,
       .fallback = "0",
       .help =
           "Milliseconds after which a transaction is rolled back, whatever longer timeout its client gave. 0: none.",
       .medium = &Config::transaction_timeout_ms},
      {.name = "idle_transaction_timeout_ms",
       .type = KeyType::kInteger,
       .low = 0,
       .high = UINT32_MAX,
       .fallback = "600000",
       .help = "Milliseconds without a request after which a transaction, or a result that is not read to its end, is "
               "given up. 0: never.",
       .medium = &Config::idle_transaction_timeout_ms},
      {.name = "reservation_timeout_ms",
       .type = KeyType::kInteger,
       .low = 0,
       .high = UINT32_MAX,
       .fallback = "2000",
       .help = "Milliseconds without a request after which other writes no longer wait for an open transaction, whose "
               "commit may then fail. 0: no write waits for another, and a long one may never commit.",
       .medium = &Config::reservation_timeout_ms},
      {.name = "receive_timeout_s",
       .type = KeyType::kInteger,
       .low = 3,
       .high = 86'400,
       .fallback = "3",
       .help = "Seconds of silence after which drivers give up a connection, and so notice that a machine has "
               "vanished. A member that works for a client sends it a keep-alive every second.",
       .medium = &Config::receive_timeout_s},
      {.name = "javascript_receive_timeout_s",
       .type = KeyType::kInteger,
       .low = 3,
       .high = 86'400,
       .fallback = "120",
       .help = "The same for the JavaScript driver, and for clients that do not name their driver. Keep it above the "
               "longest time that an application blocks its event loop: that driver then repeats a transaction that "
               "has been committed.",
       .medium = &Config::javascript_receive_timeout_s},
  };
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

`lgraph_server -c FILE` reads one JSON file. Every key may also be given as a flag (`--bolt_port 7688`); flags win.

| key | type | default | meaning |
|---|---|---|---|
)";

constexpr const char* kMarkdownTail = R"(
[TuGraph's other keys](from-tugraph.md#configuration) are named in one warning at the start and ignored. Any other key
is refused by name, with the nearest known one.

A bad value, a port in use, an unreadable certificate or a directory that cannot be used ends the program within a
second with a message that names key, value and remedy, exit code 1, and nothing written.

A cluster of three, node 1's file (the others differ in `host` and `bolt_raft_node_id`):

```json
{
  "directory": "/var/lib/lgraph/data",
  "log_dir": "/var/log/lgraph_log",
  "host": "192.168.0.1",
  "bolt_port": 7687,
  "bolt_raft_port": 9093,
  "bolt_raft_node_id": 1,
  "bolt_raft_init_peers": [
    {"bolt_raft_node_id": 1, "ip": "192.168.0.1", "bolt_raft_port": 9093, "bolt_port": 7687},
    {"bolt_raft_node_id": 2, "ip": "192.168.0.2", "bolt_raft_port": 9093, "bolt_port": 7687},
    {"bolt_raft_node_id": 3, "ip": "192.168.0.3", "bolt_raft_port": 9093, "bolt_port": 7687}
  ]
}
```
)";

}  // namespace

std::string config_markdown() {
  std::string out = kMarkdownHead;
  for (const ConfigKey& key : config_keys()) {
    const std::string range =
        key.type == KeyType::kInteger
            ? fmt::format(", {} to {}", key.low, key.high == INT64_MAX ? "2^63-1" : std::to_string(key.high))
            : std::string();
    const std::string fallback = *key.fallback == '\0' ? "empty" : fmt::format("`{}`", key.fallback);
    out += fmt::format("| `{}` | {}{} | {} | {} |\n", key.name, type_text(key), range, fallback, key.help);
  }
  return out + kMarkdownTail;
}

}  // namespace graft::server
