#include "graph/access/database_records.h"

#include <algorithm>
#include <charconv>

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include "base/codec.h"
#include "base/error_detail.h"
#include "base/utf8.h"
#include "graph/access/kept_graphs.h"

namespace graft::graph {
namespace {

constexpr std::string_view kDatabasePrefix = "database/", kNumberPrefix = "database-number/",
                           kAliasPrefix = "database-alias/";
// Each form adds fields at the end, and is written only if one of them is set.
constexpr uint8_t kDatabaseForm = 1, kDatabaseFormWithLimits = 2, kDatabaseFormWithExpiry = 3,
                  kDatabaseFormWithKeptGraphs = 4, kDatabaseFormWithLanguage = 5, kDatabaseFormWithNesting = 6,
                  kDatabaseFormWithComposite = 7, kDatabaseFormWithReads = 8;
constexpr size_t kLongestShownName = 80;  // bytes

std::string folded_name(std::string_view name) { return absl::AsciiStrToLower(std::string(name)); }

void write_optional(const std::optional<uint64_t>& number, ByteWriter* out) { out->varint(number ? *number + 1 : 0); }

std::optional<uint64_t> read_optional(ByteReader* in) {
  const uint64_t number = in->varint();
  return number == 0 ? std::nullopt : std::optional(number - 1);
}

// Does not resolve aliases.
std::optional<DatabaseRecord> database_named(const GraphView& view, std::string_view name) {
  const std::string record = view.system_record(database_key(name));
  if (record.empty() && folded_name(name) == kDefaultDatabase) return DatabaseRecord();
  return decode_database(record);
}

}  // namespace

bool is_system_database(std::string_view name) {
  return name.size() == kSystemDatabase.size() && folded_name(name) == kSystemDatabase;
}

std::optional<DatabaseRecord> find_database(const GraphView& view, std::string_view name) {
  if (std::optional<DatabaseRecord> database = database_named(view, name)) return database;
  const std::optional<std::string> target = alias_target(view, name);
  return target ? database_named(view, *target) : std::nullopt;
}

std::optional<DatabaseRecord> database_by_number(const GraphView& view, DatabaseNo number) {
  const auto named = [&](std::string_view name) {
    std::optional<DatabaseRecord> database = database_named(view, name);
    return database && database->number == number ? database : std::nullopt;
  };
  std::optional<DatabaseRecord> first = number == 0 ? named(kDefaultDatabase) : std::nullopt;
  return first ? first : named(view.system_record(database_number_key(number)));
}

std::optional<DatabaseRecord> database_of(const GraphView& view) {
  return database_by_number(view.unrecorded(), view.database());
}

std::vector<DatabaseRecord> all_databases(const GraphView& view) {
  std::vector<DatabaseRecord> all;
  if (view.system_record(database_key(kDefaultDatabase)).empty()) all.emplace_back();
  for (const auto& [key, record] : view.system_records(kDatabasePrefix)) {
    if (std::optional<DatabaseRecord> database = decode_database(record)) all.push_back(std::move(*database));
  }
  std::ranges::sort(all, {}, &DatabaseRecord::name);
  return all;
}

std::optional<std::string> alias_target(const GraphView& view, std::string_view alias) {
  std::string target = view.system_record(alias_key(alias));
  if (target.empty() && folded_name(alias) == kDefaultAlias) return std::string(kDefaultDatabase);
  if (target.empty() || target == kDroppedRecord) return std::nullopt;
  return target;
}

std::map<std::string, std::string> all_aliases(const GraphView& view) {
  std::map<std::string, std::string> all = {{std::string(kDefaultAlias), std::string(kDefaultDatabase)}};
  for (const auto& [key, target] : view.system_records(kAliasPrefix)) all[key.substr(kAliasPrefix.size())] = target;
  std::erase_if(all, [](const auto& alias) { return alias.second == kDroppedRecord; });
  return all;
}

Value alias_properties(const GraphView& view, std::string_view alias) {
  const std::string record = view.system_record(alias_properties_key(alias));
  std::string_view rest = record;
  Value properties;
  return decode_value(&rest, &properties) && properties.type() == ValueType::kMap ? properties : Value::map({});
}

std::optional<DatabaseRecord> composite_around(const GraphView& view, std::string_view name) {
  name = name.substr(0, kLongestShownName);  // longer than any database's name
  for (size_t dot = name.find('.'); dot != std::string_view::npos; dot = name.find('.', dot + 1)) {
    std::optional<DatabaseRecord> database = database_named(view, name.substr(0, dot));
    if (database && database->composite) return database;
  }
  return std::nullopt;
}

std::map<std::string, std::string> aliases_within(const GraphView& view, std::string_view name) {
  std::map<std::string, std::string> aliases;
  for (const auto& [key, target] : view.system_records(alias_key(name) + "."))
    aliases[key.substr(kAliasPrefix.size())] = target;
  return aliases;
}

DatabaseCounts database_counts(const GraphView& view) {
  const std::string record = view.system_record(kDatabaseCountsKey);
  if (record.empty()) return {};
  ByteReader in(record);
  return {in.u32(), in.varint()};
}

EntityCounts count_all_databases(const storage::VersionRef& version) {
  const GraphView records(version);
  EntityCounts counts;
  for (std::optional<DatabaseNo> database = 0; database; database = version.root_after(*database)) {
    if (is_kept(records, *database)) continue;
    const Meta meta = read_meta(version.reader_of(*database));
    counts.nodes += meta.node_count;
    counts.relationships += meta.relationship_count;
  }
  return counts;
}

Error no_such_database(std::string_view name) {
  // Clients compare the whole message with Neo4j's.
  return {ErrorCode::kDatabaseNotFound,
          fmt::format("Database does not exist. Database name: '{}'.", abbreviated(name, kLongestShownName))};
}

Error dropped_database() {
  return {ErrorCode::kDatabaseNotFound, "The database has been dropped.", ErrorDetail::kInterrupted};
}

Status check_online(const DatabaseRecord& database) {
  if (!database.stopped) return {};
  return Error{ErrorCode::kUnavailable,
               fmt::format("The database '{0}' is stopped: START DATABASE `{0}` brings it back.", database.name),
               ErrorDetail::kDatabaseStopped};
}

Status check_complete(const DatabaseRecord& database) {
  if (!database.copying) return {};
  return Error{ErrorCode::kUnavailable,
               fmt::format("The database '{}' is still being copied: try again when SHOW DATABASES lists it as online.",
                           database.name),
               ErrorDetail::kDatabaseIncomplete};
}

Status check_has_graph(const DatabaseRecord& database) {
  if (!database.composite) return {};
  return Error{ErrorCode::kSemantic,
               fmt::format("The composite database '{0}' has no graph of its own. Choose a constituent, as in "
                           "USE {0}.name; RETURN graph.names() lists them.",
                           database.name)};
}

Status check_writable(const DatabaseRecord& database) {
  GRAFT_TRY(check_online(database));
  GRAFT_TRY(check_has_graph(database));
  if (!database.read_only) return {};
  return Error{ErrorCode::kDatabaseReadOnly,
               fmt::format("No write operations are allowed: the database '{0}' is read-only. ALTER DATABASE `{0}` SET "
                           "ACCESS READ WRITE changes that.",
                           database.name)};
}

std::string database_key(std::string_view name) { return std::string(kDatabasePrefix) + folded_name(name); }
std::string database_number_key(DatabaseNo number) { return std::string(kNumberPrefix) + std::to_string(number); }
std::string alias_key(std::string_view alias) { return std::string(kAliasPrefix) + folded_name(alias); }
std::string alias_properties_key(std::string_view alias) { return "database-alias-properties/" + folded_name(alias); }

std::optional<DatabaseNo> number_in_database_key(std::string_view key) {
  if (!key.starts_with(kNumberPrefix)) return std::nullopt;
  DatabaseNo number = 0;
  const auto [end, error] = std::from_chars(key.data() + kNumberPrefix.size(), key.data() + key.size(), number);
  return error == std::errc() ? std::optional(number) : std::nullopt;
}

std::optional<DatabaseRecord> decode_database(std::string_view record) {
  ByteReader in(record);
  const uint8_t form = in.u8();
  DatabaseRecord database;
  database.name = in.bytes();
  database.number = in.u32();
  database.stopped = in.u8() != 0;
  database.read_only = in.u8() != 0;
  database.copying = in.u8() != 0;
  for (uint64_t* time : {&database.created_ms, &database.started_ms, &database.stopped_ms}) *time = in.varint();
  DatabaseOptions& options = database.options;
  for (auto* number :
       {&options.max_bytes, &options.query_memory_bytes, &options.history.seconds, &options.history.bytes})
    *number = read_optional(&in);
  const uint8_t enrichment = in.u8();
  if (enrichment != 0) options.enrichment = static_cast<Enrichment>(enrichment - 1);
  options.description = in.bytes();
  if (form < kDatabaseForm || form > kDatabaseFormWithReads) return std::nullopt;
  if (form >= kDatabaseFormWithLimits) {
    TenantLimits& limits = options.limits;
    for (auto* number : {&limits.memory_bytes, &limits.transactions, &limits.timeout_ms, &limits.threads})
      *number = read_optional(&in);
  }
  if (form >= kDatabaseFormWithExpiry) options.expiry = {read_optional(&in), in.u8() != 0};
  if (form >= kDatabaseFormWithKeptGraphs) {
    options.max_snapshots = read_optional(&in);
    database.undrops = in.varint();
  }
  if (form >= kDatabaseFormWithLanguage) options.cypher25 = in.u8() != 0;
  if (form >= kDatabaseFormWithNesting) options.nested_properties = in.u8() != 0;
  if (form >= kDatabaseFormWithComposite) database.composite = in.u8() != 0;
  if (form >= kDatabaseFormWithReads) options.linearizable_reads = in.u8() != 0;
  if (!in.ok() || !in.done() || enrichment > 3) return std::nullopt;
  return database;
}

std::string encode_database(const DatabaseRecord& database) {
  std::string record;
  ByteWriter out(&record);
  const TenantLimits& limits = database.options.limits;
  const uint8_t form = database.options.linearizable_reads                       ? kDatabaseFormWithReads
                       : database.composite                                      ? kDatabaseFormWithComposite
                       : database.options.nested_properties                      ? kDatabaseFormWithNesting
                       : database.options.cypher25                               ? kDatabaseFormWithLanguage
                       : database.options.max_snapshots || database.undrops != 0 ? kDatabaseFormWithKeptGraphs
                       : database.options.expiry != ExpiryOptions()              ? kDatabaseFormWithExpiry
                       : limits != TenantLimits()                                ? kDatabaseFormWithLimits
                                                                                 : kDatabaseForm;
  out.u8(form);
  out.bytes(database.name);
  out.u32(database.number);
  out.u8(database.stopped ? 1 : 0);
  out.u8(database.read_only ? 1 : 0);
  out.u8(database.copying ? 1 : 0);
  for (const uint64_t time : {database.created_ms, database.started_ms, database.stopped_ms}) out.varint(time);
  const DatabaseOptions& options = database.options;
  for (const auto& number :
       {options.max_bytes, options.query_memory_bytes, options.history.seconds, options.history.bytes})
    write_optional(number, &out);
  out.u8(static_cast<uint8_t>(options.enrichment ? static_cast<int>(*options.enrichment) + 1 : 0));
  out.bytes(options.description);
  if (form < kDatabaseFormWithLimits) return record;
  for (const auto& number : {limits.memory_bytes, limits.transactions, limits.timeout_ms, limits.threads})
    write_optional(number, &out);
  if (form < kDatabaseFormWithExpiry) return record;
  write_optional(options.expiry.idempotency_window_ms, &out);
  out.u8(options.expiry.paused ? 1 : 0);
  if (form < kDatabaseFormWithKeptGraphs) return record;
  write_optional(options.max_snapshots, &out);
  out.varint(database.undrops);
  if (form >= kDatabaseFormWithLanguage) out.u8(options.cypher25 ? 1 : 0);
  if (form >= kDatabaseFormWithNesting) out.u8(options.nested_properties ? 1 : 0);
  if (form >= kDatabaseFormWithComposite) out.u8(database.composite ? 1 : 0);
  if (form >= kDatabaseFormWithReads) out.u8(options.linearizable_reads ? 1 : 0);
  return record;
}

std::string encode_database_counts(const DatabaseCounts& counts) {
  std::string record;
  ByteWriter out(&record);
  out.u32(counts.last_number);
  out.varint(counts.databases);
  return record;
}

}  // namespace graft::graph
