#include "graph/write/maintenance/repack.h"

#include <algorithm>

#include "graph/pages/column_parts.h"
#include "graph/pages/index_cursor.h"
#include "graph/pages/property_writer.h"
#include "graph/pages/symbol_census.h"
#include "graph/pages/text_packing.h"
#include "graph/read/stored_format.h"
#include "graph/write/transaction.h"
#include "graph/write/writer.h"

namespace graft::graph {
namespace {

using change::RepackSlice;

constexpr std::string_view kRepackPrefix = "cluster/repack/";
constexpr auto kFirstColumnTable = static_cast<uint32_t>(LocalTable::kFixedEnd);
constexpr uint32_t kAfterAllTables = 1u << kGenerationShift;
// Either amount takes about 2 ms. A slice has at least one column page with all its values.
constexpr uint64_t kRepackedBytesPerSlice = 128 << 10, kRepackedEntriesPerSlice = 4096;

std::string repack_key(DatabaseNo database) { return std::string(kRepackPrefix) + std::to_string(database); }

// The time at which the running repacking was ordered, which also identifies it. 0 if none is running.
uint64_t running_repack(const GraphView& view) {
  const std::string record = view.system_record(repack_key(view.database()));
  return ByteReader(record).u64();
}

// The progress is stored as the beginning of the next slice.
RepackSlice stored_repack_progress(const GraphView& view) {
  ByteReader in(view.reader().page(table_of(view.meta().generation, LocalTable::kRepackProgress), 0));
  return {in.varint(), static_cast<uint32_t>(in.varint()), in.varint(), in.varint(), in.bytes()};
}

RepackSlice repack_progress(const GraphView& view, uint64_t started_ms) {
  const RepackSlice stored = stored_repack_progress(view);
  return stored.started_ms == started_ms ? stored : RepackSlice{started_ms, 0, 0, 0, {}};
}

// The inverse of column_table().
std::optional<ColumnId> column_in_table(uint32_t generation, uint32_t table) {
  if (table < kFirstColumnTable || table >= kFirstIndexTable || table % 4 >= 2) return std::nullopt;
  return ColumnId{generation, static_cast<EntityKind>(table % 4), (table - kFirstColumnTable) / 4};
}

const IndexDefinition* tree_index_in_table(const CatalogData& catalog, uint32_t table) {
  const IndexDefinition* const index = table >= kFirstIndexTable ? catalog.index(table - kFirstIndexTable) : nullptr;
  return index != nullptr && has_tree(*index) ? index : nullptr;
}

std::vector<uint32_t> repackable_tables(const GraphView& view) {
  const uint32_t generation = view.meta().generation;
  std::vector<uint32_t> tables;
  for (const storage::TableId id : view.reader().tables()) {
    const uint32_t table = id % kAfterAllTables;
    if (id >> kGenerationShift != generation) continue;
    if (column_in_table(generation, table) || tree_index_in_table(view.catalog_data(), table) != nullptr)
      tables.push_back(table);
  }
  return tables;
}

// Calls visit(table, page number, bytes) for the parts and long values that packing a column page reads.
template <class F>
void for_each_page_of_values(const storage::PageReader& reader, const ColumnId& column, storage::PageNo no, F visit) {
  const ColumnHeader* const header = header_of(reader.page(column.pages(), no));
  if (header == nullptr || header->variable == 0) return;
  const storage::TableReader long_values = reader.table(column.long_values());
  for (uint64_t id = no << kColumnSlotBits; column_page(id) == no; ++id) {
    if (header->is_divided() && part_of(header, id).first_id == id)
      visit(column.parts(), part_page(column, id), kMaxPartBytes);
    if (const uint64_t bytes = packable_long_bytes(long_values, id); bytes != 0) visit(column.long_values(), id, bytes);
  }
}

uint64_t end_of_column_slice(const storage::PageReader& reader, const ColumnId& column, uint64_t first) {
  constexpr uint64_t kLeastBytesOfPage = 1024;  // even the smallest page has 256 slots to look at
  uint64_t end = kNoId, bytes = 0;
  reader.for_each_page(column.pages(), first, [&](storage::PageNo no, storage::PageView page) {
    if (bytes >= kRepackedBytesPerSlice) {
      end = no;
      return false;
    }
    bytes += std::max<uint64_t>(page.size(), kLeastBytesOfPage);
    for_each_page_of_values(reader, column, no, [&](storage::TableId, storage::PageNo, uint64_t n) { bytes += n; });
    return true;
  });
  return end;
}

std::vector<storage::PageNo> pages_of_slice(const storage::PageReader& reader, const ColumnId& column,
                                            const RepackSlice& slice) {
  std::vector<storage::PageNo> pages;
  reader.for_each_page(column.pages(), slice.first, [&](storage::PageNo no, storage::PageView) {
    if (no < slice.end) pages.push_back(no);
    return no + 1 < slice.end;
  });
  return pages;
}

double repacked_share_of_table(const GraphView& view, const RepackSlice& progress) {
  uint64_t total = 0;
  if (const std::optional<ColumnId> column = column_in_table(view.meta().generation, progress.table))
    total = column_page(view.id_limit(column->kind));
  else if (const IndexDefinition* const index = tree_index_in_table(view.catalog_data(), progress.table))
    total = read_tree_header(view.reader(), index_table(view.meta().generation, index->id)).entries;
  return static_cast<double>(std::min(progress.first, total)) / static_cast<double>(total + 1);
}

}  // namespace

void start_repack(GraphMutations& transaction, uint64_t now_ms) {
  const GraphView& view = transaction.view().everything();
  if (running_repack(view) != 0) return;
  std::string record;
  ByteWriter out(&record);
  out.u64(std::max(now_ms, stored_repack_progress(view).started_ms + 1));
  out.u32(view.database());
  transaction.set_system_record(repack_key(view.database()), record);
}

void stop_repack(GraphMutations& transaction, DatabaseNo database) {
  transaction.set_system_record(repack_key(database), {});
}

std::optional<RepackStatus> repack_status(const GraphView& view) {
  using enum RepackStatus::State;
  const uint64_t running = running_repack(view);
  const RepackSlice progress = running != 0 ? repack_progress(view, running) : stored_repack_progress(view);
  if (progress.started_ms == 0) return std::nullopt;
  if (running == 0 && progress.table == kAfterAllTables) return RepackStatus{kFinished, progress.started_ms, 100};
  const std::vector<uint32_t> tables = repackable_tables(view);
  const double done = static_cast<double>(std::ranges::lower_bound(tables, progress.table) - tables.begin()) +
                      repacked_share_of_table(view, progress);
  return RepackStatus{running != 0 ? kRunning : kStopped, progress.started_ms,
                      100 * done / static_cast<double>(std::max<size_t>(tables.size(), 1))};
}

std::vector<DatabaseNo> databases_being_repacked(const GraphView& records) {
  std::vector<DatabaseNo> databases;
  for (const auto& [key, record] : records.system_records(kRepackPrefix)) {
    ByteReader in(record);
    in.u64();
    databases.push_back(in.u32());
  }
  return databases;
}

std::optional<RepackSlice> next_repack_slice(const GraphView& view) {
  const uint64_t started_ms = running_repack(view);
  if (started_ms == 0) return std::nullopt;
  RepackSlice slice = repack_progress(view, started_ms);
  const std::vector<uint32_t> tables = repackable_tables(view);
  const auto table = std::ranges::lower_bound(tables, slice.table);
  if (table == tables.end()) return RepackSlice{started_ms, kAfterAllTables, 0, 0, {}};
  if (*table != slice.table) slice = {started_ms, *table, 0, 0, {}};
  const std::optional<ColumnId> column = column_in_table(view.meta().generation, slice.table);
  slice.end =
      column ? end_of_column_slice(view.reader(), *column, slice.first) : slice.first + kRepackedEntriesPerSlice;
  return slice;
}

Result<bool> repack_next_slice(GraphTransaction& transaction) {
  const std::optional<RepackSlice> slice = next_repack_slice(transaction.view());
  if (!slice) return false;
  std::string change_set{static_cast<char>(kChangeSetFormat), static_cast<char>(ChangeKind::kRepackSlice)};
  ByteWriter out(&change_set);
  encode_repack_slice(*slice, out);
  GRAFT_TRY(transaction.replay(change_set, true));
  if (ends_repack(*slice)) stop_repack(transaction, transaction.view().database());
  return !ends_repack(*slice);
}

bool ends_repack(const RepackSlice& slice) { return slice.table == kAfterAllTables; }

void prefetch_repack_slice(const GraphView& view, const RepackSlice& slice, storage::PageBatch& batch) {
  if (const std::optional<ColumnId> column = column_in_table(view.meta().generation, slice.table)) {
    const auto add = [&](storage::TableId table, storage::PageNo no, uint64_t) { batch.add(table, no); };
    for (const storage::PageNo no : pages_of_slice(view.reader(), *column, slice))
      for_each_page_of_values(view.reader(), *column, no, add);
    batch.fetch();
  } else if (const IndexDefinition* const index = tree_index_in_table(view.catalog_data(), slice.table)) {
    IndexCursor cursor(view.reader(), index_table(view.meta().generation, index->id));
    bool more = cursor.seek(slice.key);
    for (uint64_t entry = slice.first; more && entry < slice.end; ++entry) more = cursor.next();
  }
}

void apply_repack_slice(GraphWriter& writer, const RepackSlice& slice) {
  const uint32_t generation = writer.meta().generation;
  std::string next_key;
  bool table_goes_on = false;
  if (const std::optional<ColumnId> column = column_in_table(generation, slice.table)) {
    PackingBudget budget{.trainings = 2, .long_value_bytes = UINT64_MAX, .reads_stored_long_values = true};
    if (writer.may_write(kFormatWithSymbolCensus)) {
      budget.census = PackingBudget::Census::kRepacking;
      if (slice.first == 0) SymbolCensus(writer.fork(), *column).begin();
    }
    for (const storage::PageNo no : pages_of_slice(writer.reader(), *column, slice)) {
      pack_texts(writer.fork(), *column, no, &budget);
      PropertyWriter(writer.fork(), generation, column->kind, column->key, nullptr).pack(no, false);
    }
    constexpr uint64_t kMostBlocksVisited = 256;  // more than a slice has column pages
    SymbolCensus(writer.fork(), *column).advance(kMostBlocksVisited, slice.end);
    table_goes_on = slice.end != kNoId;
  } else if (const IndexDefinition* const index = tree_index_in_table(writer.catalog(), slice.table)) {
    next_key = writer.repack_index(index->id, slice.key, slice.end - slice.first);
    table_goes_on = !next_key.empty();
  }
  const uint32_t next_table = table_goes_on ? slice.table : std::min(slice.table + 1, kAfterAllTables);
  std::string progress;
  ByteWriter out(&progress);
  encode_repack_slice({slice.started_ms, next_table, table_goes_on ? slice.end : 0, 0, next_key}, out);
  writer.fork().put(table_of(generation, LocalTable::kRepackProgress), 0, progress);
}

void encode_repack_slice(const RepackSlice& slice, ByteWriter& out) {
  for (const uint64_t number : {slice.started_ms, uint64_t{slice.table}, slice.first, slice.end}) out.varint(number);
  out.bytes(slice.key);
}

}  // namespace graft::graph
