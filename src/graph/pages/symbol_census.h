#pragma once

// Frees the symbol tables of a column that no value uses, by an incremental mark and sweep (ADR 0035). A census begins
// with all tables as unseen, visits the column block by block, and in the end erases the tables that are still unseen.
//
// Writes may go on between the steps. A value never leaves its block, and is compressed only with the table that its
// page names. A page gets that table from its predecessor, which is visited no later, or from pack_texts(), which calls
// note_use(). So no unseen table is in use among the visited blocks.

#include <cstdint>

#include "graph/pages/layout.h"
#include "storage/store.h"

namespace graft::graph {

class SymbolCensus {
 public:
  SymbolCensus(storage::Fork& fork, const ColumnId& column);

  bool is_open() const { return state_.unseen != 0; }
  bool is_unseen(uint32_t table) const { return (state_.unseen >> table & 1) != 0; }
  void begin();  // needs kFormatWithSymbolCensus, since an older program does not call note_use()
  void note_use(uint32_t table);
  // Visits up to max_blocks of the blocks that lie wholly before this column page. Does nothing unless is_open().
  void advance(uint64_t max_blocks, storage::PageNo end_page = kNoId);

 private:
  struct State {  // stored in the place of table 0 while the census is open
    uint64_t next_block = 0;
    uint64_t unseen = 0;  // one bit for each table
  };

  uint64_t next_block_with_values() const;  // kNoId if there is none
  uint64_t tables_in_block(uint64_t block) const;
  void store();

  storage::Fork& fork_;
  const ColumnId column_;
  State state_;
};

}  // namespace graft::graph
