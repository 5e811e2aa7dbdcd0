#include "graph/pages/text_packing.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include <absl/container/flat_hash_set.h>

#include "graph/pages/column_parts.h"
#include "graph/pages/symbol_census.h"
#include "graph/pages/symbol_table.h"

namespace graft::graph {
namespace {

// Decoding slows a scan, which pays only for texts of some length that shrink by a fifth.
constexpr size_t kMinAverageTextBytes = 24;
constexpr uint32_t kMaxUsefulPermille = 800;
// The library reads no more than 16 KiB of a sample. A table takes nearly as much space as the smallest sample.
constexpr size_t kMinSampleBytes = 3 << 10, kMaxSampleBytes = 16 << 10;

// Whether texts that a table compresses to this ratio resemble the table's own sample, so that training anew would
// gain little. That also holds for random texts, which no table compresses.
bool resembles_sample(const SymbolTable& table, size_t permille) {
  return permille <= table.sample_permille + std::min(table.sample_permille / 5 + 20, 120u);
}

// Texts that drift along a column, as those with a date do, keep all their tables in use. So that the numbers last for
// the whole column, each table beyond the first 16 in use has to be trained twice as far from the others.
bool is_far_enough(std::span<const SymbolTable* const> in_use, storage::PageNo no) {
  constexpr size_t kFreeTables = 16;
  return in_use.size() < kFreeTables || std::ranges::all_of(
                                            in_use,
                                            [&](const SymbolTable* table) {
                                              const uint64_t distance =
                                                  std::max(no, table->trained_at) - std::min(no, table->trained_at);
                                              return distance >= uint64_t{32} << (in_use.size() - kFreeTables);
                                            });
}

class TextPacker {
 public:
  TextPacker(storage::Fork& fork, const ColumnId& column, storage::PageNo no, PackingBudget* budget)
      : fork_(fork), column_(column), no_(no), budget_(budget), census_(fork, column) {}

  void pack(storage::PageView page) {
    const ColumnHeader header = *header_of(page);
    read_cells(page);
    const SymbolTable* table = find_symbol_table(fork_.reader(), column_, header.symbol_table());
    const Texts texts = measure_texts();
    if (texts.count >= kFewValues && !texts.deserve_compression()) table = nullptr;
    else if (texts.plain_bytes >= kMinSampleBytes &&
             (table == nullptr || !texts.suit(*table) || predates_repacking(table)))
      table = choose_table();

    const uint32_t number = table != nullptr ? table->number : 0;
    const bool is_changed = recode(table) || number != header.symbol_table();
    if (is_changed || header.is_divided() || page.size() > kMaxUndividedBytes) write_cells(number);
    census_.note_use(number);
    constexpr uint64_t kBlocksVisitedPerPage = 4;  // about as much work as recoding the page
    if (budget_->census == PackingBudget::Census::kAlongside) census_.advance(kBlocksVisitedPerPage);
  }

 private:
  struct Cell {
    uint64_t id;
    bool is_long;
    StoredValue value;    // empty for a long value that has not been read
    std::string recoded;  // empty if the value stays as it is

    std::string plain() const {
      return value.symbols != nullptr ? CompressedValue(value.encoded).plain_encoding(*value.symbols)
                                      : std::string(value.encoded);
    }
  };

  struct Texts {
    size_t count = 0;
    size_t distinct = 0, plain_bytes = 0, stored_bytes = 0;  // of the distinct texts

    // A few texts that repeat take little space anyway, because equal values share a cell.
    bool deserve_compression() const {
      return plain_bytes >= kMinAverageTextBytes * distinct && (count < 4 * distinct || plain_bytes > kMaxPartBytes);
    }
    bool suit(const SymbolTable& table) const {
      const size_t permille = 1000 * stored_bytes / plain_bytes;
      return permille <= kMaxUsefulPermille && resembles_sample(table, permille);
    }
  };

  bool try_charge_long_value(const storage::TableReader& long_values, uint64_t id) {
    const uint64_t bytes = packable_long_bytes(long_values, id);
    if (bytes == 0 || bytes > budget_->long_value_bytes) return false;
    if (!budget_->reads_stored_long_values && storage::slot_in_file(*long_values.entry(id))) return false;
    budget_->long_value_bytes -= bytes;
    return true;
  }

  void read_cells(storage::PageView page) {
    const ColumnHeader* const header = header_of(page);
    ColumnReader reader(fork_.reader(), column_.generation, column_.kind, column_.key);
    const storage::TableReader long_values = fork_.reader().table(column_.long_values());
    cells_.reserve(header->valid_count);
    for_each_valid(header, [&](uint32_t slot) {
      const uint64_t id = no_ << kColumnSlotBits | slot;
      const bool is_long =
          header->is_divided() ? reader.cell_in_part(header, id).empty() : cell_offset(header, slot) == kLongCell;
      const bool reads = !is_long || try_charge_long_value(long_values, id);
      cells_.push_back({id, is_long, reads ? reader.stored(id) : StoredValue(), {}});
    });
  }

  Texts measure_texts() {
    Texts texts;
    absl::flat_hash_set<std::string_view> seen(cells_.size());
    for (const Cell& cell : cells_) {
      const std::string_view encoded = cell.value.encoded;
      const bool is_compressed = cell.value.symbols != nullptr;
      const size_t bytes = is_compressed ? CompressedValue(encoded).plain_size() : compressible_bytes(encoded).size();
      if (bytes == 0) continue;
      ++texts.count;
      if (encoded.size() <= kMaxInlineBytes && !seen.insert(encoded).second) continue;
      distinct_texts_.push_back(&cell);
      texts.plain_bytes += bytes;
      texts.stored_bytes += is_compressed ? encoded.size() - 2 : bytes;  // without the tag and the size
    }
    texts.distinct = distinct_texts_.size();
    return texts;
  }

  // An equal share of each text, from varying places, since the beginnings of long texts are not typical.
  std::vector<std::string> take_sample() const {
    const size_t share = std::max<size_t>(kMaxSampleBytes / distinct_texts_.size(), 128);
    std::vector<std::string> sample;
    for (const Cell* const cell : distinct_texts_) {
      const std::string plain = cell->plain();
      const std::string_view text = compressible_bytes(plain);
      const size_t pieces = (text.size() + share - 1) / share;
      sample.emplace_back(text.substr(sample.size() % pieces * share, share));
    }
    return sample;
  }

  bool predates_repacking(const SymbolTable* table) const {
    return budget_->census == PackingBudget::Census::kRepacking && census_.is_unseen(table->number);
  }

  // Returns null if the texts should stay plain.
  const SymbolTable* choose_table() {
    const std::vector<std::string> pieces = take_sample();
    const std::vector<std::string_view> sample(pieces.begin(), pieces.end());
    std::vector<std::string_view> probe;
    for (size_t i = 0; i < sample.size(); i += 1 + sample.size() / 48) probe.push_back(sample[i]);

    std::vector<const SymbolTable*> in_use;
    const SymbolTable* best = nullptr;
    uint32_t best_permille = UINT32_MAX, free_number = 0;
    for (uint32_t number = kMaxSymbolTables; number > 0; --number) {
      const SymbolTable* const table = find_symbol_table(fork_.reader(), column_, number);
      if (table == nullptr) {
        free_number = number;
        continue;
      }
      if (!predates_repacking(table)) in_use.push_back(table);
      const uint32_t permille = ValueCompressor(*table).permille(probe);
      if (permille <= best_permille) std::tie(best, best_permille) = std::pair(table, permille);
    }
    const bool fits = best != nullptr && resembles_sample(*best, best_permille);
    if (!fits && budget_->census == PackingBudget::Census::kAlongside && !census_.is_open()) census_.begin();
    if ((!fits || predates_repacking(best)) && free_number != 0 && budget_->trainings > 0 &&
        is_far_enough(in_use, no_)) {
      const SymbolTable trained = train(sample, free_number);
      const uint32_t permille = ValueCompressor(trained).permille(probe);
      // A useless table is stored too, so that similar texts cause no further training. A table that fits is replaced
      // only for a real gain, because recoded pages are no longer shared with snapshots and backups.
      if (!fits || permille + permille / 16 < best_permille) {
        const SymbolTable* const stored =
            new (fork_.put(column_.symbol_tables(), symbol_table_page(column_, free_number), sizeof(trained)))
                SymbolTable(trained);
        if (permille < best_permille) std::tie(best, best_permille) = std::pair(stored, permille);
      }
    }
    if (fits) census_.note_use(best->number);
    return best_permille <= kMaxUsefulPermille ? best : nullptr;
  }

  SymbolTable train(std::span<const std::string_view> sample, uint32_t number) {
    --budget_->trainings;
    SymbolTable table = train_symbol_table(sample);
    table.trained_at = no_;
    table.number = number;
    table.sample_permille = ValueCompressor(table).permille(sample);
    return table;
  }

  // Returns whether any cell changes. Without a table, long values keep their compression.
  bool recode(const SymbolTable* table) {
    std::optional<ValueCompressor> compressor;
    if (table != nullptr) compressor.emplace(*table);
    for (Cell& cell : cells_) {
      const bool keeps_form = cell.value.symbols == table || (cell.is_long && table == nullptr);
      if (!keeps_form) cell.recoded = cell.plain();
      if (!keeps_form && compressor) compressor->try_compress(&cell.recoded);
      if (cell.recoded == cell.value.encoded) cell.recoded.clear();
      if (cell.is_long && cell.recoded.empty() && cell.value.encoded.size() <= kMaxInlineBytes)
        cell.recoded = cell.value.encoded;
    }
    return std::ranges::any_of(cells_, [](const Cell& cell) { return !cell.recoded.empty(); });
  }

  void write_cells(uint32_t symbol_table) {
    std::vector<EncodedCell> encoded;
    encoded.reserve(cells_.size());
    for (Cell& cell : cells_) {
      if (cell.is_long && !cell.recoded.empty()) fork_.erase(column_.long_values(), cell.id);
      if (!cell.is_long && cell.recoded.empty()) cell.recoded = cell.value.encoded;
      encoded.push_back({column_slot(cell.id), std::move(cell.recoded)});
    }
    put_variable_column(fork_, column_, no_, symbol_table, encoded);
  }

  storage::Fork& fork_;
  const ColumnId column_;
  const storage::PageNo no_;
  PackingBudget* const budget_;
  SymbolCensus census_;
  std::vector<Cell> cells_;
  std::vector<const Cell*> distinct_texts_;
};

bool has_only_short_plain_cells(storage::PageView page) {
  const ColumnHeader* const header = header_of(page);
  if (header->is_divided() || header->symbol_table() != 0) return false;
  bool has_long = false;
  for_each_valid(header, [&](uint32_t slot) { has_long |= cell_offset(header, slot) == kLongCell; });
  return !has_long && page.size() < std::max(kMinSampleBytes, kMinAverageTextBytes * header->valid_count);
}

}  // namespace

uint64_t packable_long_bytes(const storage::TableReader& long_values, uint64_t id) {
  const uint64_t* const entry = long_values.entry(id);
  const uint64_t bytes = entry != nullptr ? storage::slot_length_field(*entry) : 0;
  return bytes <= kMaxCompressibleBytes ? bytes : 0;
}

void pack_texts(storage::Fork& fork, const ColumnId& column, storage::PageNo no, PackingBudget* budget) {
  const storage::PageView page = fork.reader().page(column.pages(), no);
  if (page.data() == nullptr || header_of(page)->variable == 0 || has_only_short_plain_cells(page)) return;
  TextPacker(fork, column, no, budget).pack(page);
}

}  // namespace graft::graph
