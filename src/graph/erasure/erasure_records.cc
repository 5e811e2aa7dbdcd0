#include "graph/erasure/erasure_records.h"

#include <algorithm>
#include <string>

#include "graph/access/kept_graphs.h"

namespace graft::graph {
namespace {

constexpr std::string_view kErasurePrefix = "cluster/erasure/";

std::string erasure_key(DatabaseNo database) { return std::string(kErasurePrefix) + std::to_string(database); }
std::string erasure_scope_key(DatabaseNo database) { return "cluster/erasure-scope/" + std::to_string(database); }
std::string erasure_open_key(DatabaseNo database) { return "cluster/erasure-open/" + std::to_string(database); }

std::pair<DatabaseNo, Erasure> decode_erasure(const GraphView& records, std::string_view record) {
  ByteReader in(record);
  const DatabaseNo database = in.u32();
  Erasure erasure;
  erasure.time_ms = erasure.begun_ms = erasure.required_ms = in.u64();
  while (in.ok() && !in.done()) erasure.holders.insert(in.u32());

  const std::string open_record = records.system_record(erasure_open_key(database));
  if (ByteReader open(open_record); open.u64() == erasure.time_ms && open.ok()) {
    erasure.kept_parameters = open.u8() != 0;
    while (open.ok() && !open.done()) erasure.unconfirmed_ms.insert(open.varint());
  }

  const std::string scope_record = records.system_record(erasure_scope_key(database));
  ByteReader scope(scope_record);
  // A leader with an older program leaves the scope of an earlier erasure in place.
  if (scope.u64() != erasure.time_ms || !scope.ok()) return {database, erasure};
  erasure.lineage = Lineage::read(&scope);
  erasure.begun_ms = scope.varint();
  erasure.required_ms = scope.varint();
  erasure.tx = scope.varint();
  while (scope.ok() && !scope.done()) erasure.current_cursors_us.push_back(scope.varint());
  return {database, erasure};
}

// Excludes an unused `default`, which has no record of origin.
bool has_never_had_values(const GraphView& records, DatabaseNo root) {
  const std::optional<DatabaseRecord> database = database_by_number(records, root);
  return database && !database->copying && records.system_record(origin_key(root)).empty() &&
         read_meta(records.version().reader_of(root)).next_key == 0;
}

}  // namespace

std::optional<Erasure> last_erasure(const GraphView& records, DatabaseNo database) {
  const std::string record = records.system_record(erasure_key(database));
  return record.empty() ? std::nullopt : std::optional(decode_erasure(records, record).second);
}

std::map<DatabaseNo, Erasure> last_erasures(const GraphView& records) {
  std::map<DatabaseNo, Erasure> erasures;
  for (const auto& [key, record] : records.system_records(kErasurePrefix))
    erasures.insert(decode_erasure(records, record));
  return erasures;
}

uint64_t newest_erasure(const GraphView& records) {
  uint64_t newest = 0;
  for (const auto& [key, record] : records.system_records(kErasurePrefix)) {
    ByteReader in(record);
    in.u32();
    newest = std::max(newest, in.u64());
  }
  return newest;
}

void put_erasure(DatabaseNo database, const Erasure& erasure,
                 absl::FunctionRef<void(std::string_view key, std::string_view value)> set) {
  std::string record;
  ByteWriter out(&record);
  out.u32(database);
  out.u64(erasure.time_ms);
  for (const DatabaseNo holder : erasure.holders) out.u32(holder);
  set(erasure_key(database), record);

  std::string open_record;
  ByteWriter open(&open_record);
  open.u64(erasure.time_ms);
  open.u8(erasure.kept_parameters ? 1 : 0);
  for (const uint64_t begun_ms : erasure.unconfirmed_ms) open.varint(begun_ms);
  set(erasure_open_key(database), open_record);
  if (!erasure.tx) return;

  std::string scope_record;
  ByteWriter scope(&scope_record);
  scope.u64(erasure.time_ms);
  erasure.lineage.write(&scope);
  for (const uint64_t number : {erasure.begun_ms, erasure.required_ms, *erasure.tx}) scope.varint(number);
  for (const uint64_t time_us : erasure.current_cursors_us) scope.varint(time_us);
  set(erasure_scope_key(database), scope_record);
}

std::set<DatabaseNo> possible_holders(const GraphView& records, const Erasure& erasure) {
  std::set<DatabaseNo> roots;
  for (const DatabaseRecord& database : all_databases(records)) roots.insert(database.number);
  for (const KeptGraph::Kind kind : {KeptGraph::Kind::kDropped, KeptGraph::Kind::kSnapshot}) {
    for (const KeptGraph& kept : all_kept(records, kind)) roots.insert(kept.number);
  }
  std::erase_if(roots, [&](DatabaseNo root) {
    return !erasure.concerns(origin_of(records, root)) || has_never_had_values(records, root);
  });
  return roots;
}

bool root_exists(const GraphView& records, DatabaseNo root) {
  return is_kept(records, root) || database_by_number(records, root);
}

bool has_freed_holder(const GraphView& records, const Erasure& erasure) {
  return !std::ranges::all_of(erasure.holders, [&](DatabaseNo root) { return root_exists(records, root); });
}

}  // namespace graft::graph
