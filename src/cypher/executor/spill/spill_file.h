#pragma once

// Rows on disk. A file holds blocks of rows, and a run is a sequence of blocks; the runs of one operator share a file,
// which is deleted with the last run. Everything here throws QueryError.

#include <memory>
#include <span>
#include <vector>

#include "cypher/expression/batch.h"
#include "cypher/runtime/query_context.h"
#include "cypher/runtime/spill_space.h"

namespace graft::cypher {

using ColumnRefs = std::vector<const Column*>;
ColumnRefs columns_of(const Batch& batch, std::span<const Slot> slots);

// Rows whose columns are known by their places, not by slots. Each column is unset, or has `size` rows.
struct SpillRows {
  std::vector<Column> columns;
  uint32_t size = 0;

  ColumnRefs refs() const;
  void clear(size_t column_count);
  void append(const ColumnRefs& from, std::span<const uint32_t> rows);
  void append_range(const ColumnRefs& from, uint32_t first, uint32_t count);
  void add_positions(uint64_t* next);  // a further column, which numbers the rows
  // Replaces the contents of *out with these rows. Column i goes to slots[i].
  void move_to(std::span<const Slot> slots, Batch* out);
};

// Columns of words are written as they are, also strings whose text outlives the run. The long values of the file's
// first row stay in memory, because all rows may share them; other shared values are written once in each block.
class SpillFile {
 public:
  struct Block {
    uint64_t offset = 0, bytes = 0, checksum = 0;
    uint32_t rows = 0;
  };
  explicit SpillFile(QueryContext& context);

  // The target size of a block, in rows and in bytes of memory. A block may be up to twice as large.
  uint32_t block_rows() const { return block_rows_; }
  size_t block_bytes() const { return block_bytes_; }

  // Writes as many rows from `first` on as fit into a block, and sets *memory to their approximate size once read back.
  // On a thread that must not block, the statement instead fails as at its time limit, and is repeated on a worker.
  Block write(const SpillRows& rows, uint32_t first, size_t* memory);
  void read(const Block& block, SpillRows* rows) const;  // thread-safe after the last write()

 private:
  QueryContext& context_;
  const uint32_t block_rows_;
  const size_t block_bytes_;
  SpillSpace::File file_;
  std::vector<graph::Value> kept_;
};

class SpillRun {
 public:
  explicit SpillRun(std::shared_ptr<SpillFile> file) : file_(std::move(file)) {}

  // Every call must pass the same number of columns.
  void add(const ColumnRefs& columns, std::span<const uint32_t> rows);
  void finish();  // after the last add()

  uint64_t rows() const { return rows_; }
  size_t blocks() const { return blocks_.size(); }
  size_t largest_block() const { return largest_block_; }  // bytes of memory
  void read(size_t block, SpillRows* rows) const { file_->read(blocks_[block], rows); }

 private:
  void flush();

  std::shared_ptr<SpillFile> file_;
  std::vector<SpillFile::Block> blocks_;
  SpillRows pending_;
  size_t pending_bytes_ = 0, largest_block_ = 0;
  uint64_t rows_ = 0;
};

}  // namespace graft::cypher
