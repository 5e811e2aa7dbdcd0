#pragma once

// Databases and their aliases in the replicated state (ADR 0021). The system records:
//
//   database/NAME      a DatabaseRecord; NAME is in lower case
//   database-number/N  the name of database N
//   database-alias/A   the name of the database for which A stands
//   database-alias-properties/A  a map, if A has properties
//   database-counts    DatabaseCounts
//   database-linearizable/N  exists while database N has linearizable reads
//
// A composite database has a record and an empty graph. Its name is a namespace: all names that begin with that name
// and a dot are aliases, its constituents.
//
// kept_graphs.h describes the records of dropped databases, snapshots and shadows.
//
// Database 0, `default`, and its alias `neo4j` exist without records. Dropping either stores the tombstone
// kDroppedRecord under its key.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "graph/read/view.h"

namespace graft::graph {

inline constexpr std::string_view kDefaultDatabase = "default", kDefaultAlias = "neo4j";
// The `system` database has no graph, and runs only statements about the server.
inline constexpr std::string_view kSystemDatabase = "system";

inline constexpr uint8_t kFormatWithLinearizableReads = 11;

// The level of detail in change stream events (the option txLogEnrichment).
enum class Enrichment : uint8_t { kOff, kDiff, kFull };

// The retention limits of a database's history; the limit reached first applies. nullopt: the server's default.
struct HistoryWindow {
  std::optional<uint64_t> seconds, bytes;
  bool operator==(const HistoryWindow&) const = default;
};

// A database's resource limits on each member; nullopt means not set. The comments give the options' names in Cypher.
struct TenantLimits {
  std::optional<uint64_t> memory_bytes;  // totalQueryMemory
  std::optional<uint64_t> transactions;  // maxConcurrentTransactions
  std::optional<uint64_t> timeout_ms;    // transactionTimeout
  std::optional<uint64_t> threads;       // queryThreads
  bool operator==(const TenantLimits&) const = default;
};

// Options for the automatic deletion of expired data and receipts.
struct ExpiryOptions {
  static constexpr uint64_t kUsualWindowMs = 3'600'000;
  std::optional<uint64_t> idempotency_window_ms;  // idempotencyWindow
  bool paused = false;  // the option `expiry`; pauses the expiry of nodes and relationships, but not of receipts
  bool operator==(const ExpiryOptions&) const = default;
};

// The options of CREATE and ALTER DATABASE; nullopt means not set. The comments give the options' names in Cypher.
struct DatabaseOptions {
  std::optional<uint64_t> max_bytes;           // maxSize
  std::optional<uint64_t> query_memory_bytes;  // queryMemory
  std::string description;
  std::optional<Enrichment> enrichment;  // txLogEnrichment
  HistoryWindow history;
  TenantLimits limits;
  ExpiryOptions expiry;
  std::optional<uint64_t> max_snapshots;  // maxSnapshots
  bool cypher25 = false;                  // defaultLanguage
  bool nested_properties = false;         // nestedProperties
  bool linearizable_reads = false;        // reads
  bool operator==(const DatabaseOptions&) const = default;
};

struct DatabaseRecord {
  std::string name = std::string(kDefaultDatabase);  // the spelling used in output and in privileges
  DatabaseNo number = 0;
  bool stopped = false, read_only = false;
  bool copying = false;                                     // CREATE DATABASE ... AS COPY OF has not finished
  uint64_t created_ms = 0, started_ms = 0, stopped_ms = 0;  // since 1970; 0: never, or not known
  DatabaseOptions options;
  bool composite = false;  // then also read_only
  uint64_t undrops = 0;    // lets an open transaction detect a drop and undrop, which leave `number` unchanged
  bool operator==(const DatabaseRecord&) const = default;
};

struct DatabaseCounts {
  DatabaseNo last_number = 0;
  uint64_t databases = 1;
};

// ---- reading. Names are compared without regard to ASCII case.

bool is_system_database(std::string_view name);
// Finds a database by name or alias. Returns nullopt for `system`, which has no record.
std::optional<DatabaseRecord> find_database(const GraphView& view, std::string_view name);
// Returns nullopt if the database has been dropped.
std::optional<DatabaseRecord> database_by_number(const GraphView& view, DatabaseNo number);
// The record of the database that the view reads. Not noted in the read set.
std::optional<DatabaseRecord> database_of(const GraphView& view);
std::vector<DatabaseRecord> all_databases(const GraphView& view);  // sorted by name
std::optional<std::string> alias_target(const GraphView& view, std::string_view alias);
std::map<std::string, std::string> all_aliases(const GraphView& view);  // maps each alias to its target
Value alias_properties(const GraphView& view, std::string_view alias);  // a map
// The composite database in whose namespace a name lies. The name itself need not exist.
std::optional<DatabaseRecord> composite_around(const GraphView& view, std::string_view name);
// The aliases that begin with this name and a dot, with their targets.
std::map<std::string, std::string> aliases_within(const GraphView& view, std::string_view name);
DatabaseCounts database_counts(const GraphView& view);

struct EntityCounts {
  uint64_t nodes = 0, relationships = 0;
};
EntityCounts count_all_databases(const storage::VersionRef& version);

Error no_such_database(std::string_view name);
Error dropped_database();
Status check_online(const DatabaseRecord& database);
Status check_complete(const DatabaseRecord& database);
Status check_has_graph(const DatabaseRecord& database);  // fails for a composite database
Status check_writable(const DatabaseRecord& database);   // includes check_online()

// ---- encoding of keys and values

inline constexpr std::string_view kDatabaseRecordPrefix = "database";  // the common prefix of all keys in this file
inline constexpr std::string_view kDatabaseCountsKey = "database-counts";
inline constexpr std::string_view kLinearizableReadsPrefix = "database-linearizable/";
inline constexpr std::string_view kDroppedRecord = "-";
std::string database_key(std::string_view name);
std::string database_number_key(DatabaseNo number);
// The inverse of database_number_key(). Returns nullopt for any other key.
std::optional<DatabaseNo> number_in_database_key(std::string_view key);
std::optional<DatabaseRecord> decode_database(std::string_view record);
std::string alias_key(std::string_view alias);
std::string alias_properties_key(std::string_view alias);
std::string encode_database(const DatabaseRecord& database);
std::string encode_database_counts(const DatabaseCounts& counts);

}  // namespace graft::graph
