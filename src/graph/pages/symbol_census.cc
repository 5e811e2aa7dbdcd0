#include "graph/pages/symbol_census.h"

#include <algorithm>
#include <cstring>

#include "graph/pages/column_format.h"
#include "graph/pages/sparse.h"
#include "graph/pages/symbol_table.h"
#include "storage/damage.h"

namespace graft::graph {
namespace {

constexpr uint64_t kColumnPagesInBlock = uint64_t{1} << (kSlotBits - kColumnSlotBits);

}  // namespace

SymbolCensus::SymbolCensus(storage::Fork& fork, const ColumnId& column) : fork_(fork), column_(column) {
  const storage::PageView page = fork.reader().page(column.symbol_tables(), symbol_table_page(column, 0));
  if (page.size() == sizeof(state_)) std::memcpy(static_cast<void*>(&state_), page.data(), sizeof(state_));
}

void SymbolCensus::store() {
  const storage::PageNo no = symbol_table_page(column_, 0);
  if (is_open()) std::memcpy(fork_.put(column_.symbol_tables(), no, sizeof(state_)), &state_, sizeof(state_));
  else fork_.erase(column_.symbol_tables(), no);
}

void SymbolCensus::begin() {
  state_ = {};
  for (uint32_t table = 1; table <= kMaxSymbolTables; ++table)
    if (find_symbol_table(fork_.reader(), column_, table) != nullptr) state_.unseen |= uint64_t{1} << table;
  if (is_open()) store();
}

void SymbolCensus::note_use(uint32_t table) {
  if (!is_unseen(table)) return;
  state_.unseen &= ~(uint64_t{1} << table);
  store();
}

// Row pages hold no compressed values.
uint64_t SymbolCensus::next_block_with_values() const {
  uint64_t next = kNoId;
  const auto look_in = [&](storage::TableId table, uint64_t pages_in_block) {
    fork_.reader().for_each_page(table, state_.next_block * pages_in_block, [&](storage::PageNo no, storage::PageView) {
      next = std::min(next, no / pages_in_block);
      return false;
    });
  };
  look_in(column_.pages(), kColumnPagesInBlock);
  look_in(sparse_table(column_.generation, column_.kind), 1);
  return next;
}

uint64_t SymbolCensus::tables_in_block(uint64_t block) const {
  uint64_t used = 0;
  ColumnReader values(fork_.reader(), column_.generation, column_.kind, column_.key);
  const auto visit = [&](uint64_t id) {
    if (const SymbolTable* const table = values.stored(id).symbols) used |= uint64_t{1} << table->number;
  };
  for (storage::PageNo no = block * kColumnPagesInBlock; no / kColumnPagesInBlock == block; ++no) {
    const ColumnHeader* const header = header_of(fork_.reader().page(column_.pages(), no));
    if (header == nullptr) continue;
    used |= uint64_t{1} << header->symbol_table();
    for_each_valid(header, [&](uint32_t slot) { visit(no << kColumnSlotBits | slot); });
  }
  const SparsePage sparse(fork_.reader().page(sparse_table(column_.generation, column_.kind), block));
  for (const SparseEntry& entry : sparse.entries())
    if (entry.key() == column_.key) visit(block << kSlotBits | entry.slot());
  return used;
}

void SymbolCensus::advance(uint64_t max_blocks, storage::PageNo end_page) {
  if (!is_open()) return;
  uint64_t block = next_block_with_values();
  for (; max_blocks > 0 && is_open() && block < end_page / kColumnPagesInBlock; --max_blocks) {
    state_.unseen &= ~tables_in_block(block);
    state_.next_block = block + 1;
    block = next_block_with_values();
  }
  if (storage::is_damaged(fork_.base_version())) {
    state_ = {};  // a damaged page reads as absent, and its values may need any table
  } else if (block == kNoId) {
    for (uint32_t table = 1; table <= kMaxSymbolTables; ++table)
      if (is_unseen(table)) fork_.erase(column_.symbol_tables(), symbol_table_page(column_, table));
    state_ = {};
  }
  store();
}

}  // namespace graft::graph
