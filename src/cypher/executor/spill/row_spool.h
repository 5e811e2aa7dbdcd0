#pragma once

// Rows that are kept to be read again in their order, by Eager and products: in memory, or all on disk.

#include <optional>
#include <vector>

#include "cypher/executor/row_buffer.h"
#include "cypher/executor/spill/spill_file.h"
#include "cypher/executor/spill/spill_gauge.h"

namespace graft::cypher {

class RowSpool {
 public:
  RowSpool(QueryContext& context, size_t slots, std::vector<Slot> kept)
      : context_(context), buffer_(context, slots, std::move(kept)), gauge_(context) {}

  void clear() {
    buffer_.clear();
    run_.reset();
    gauge_.reset();
  }
  void add(const Batch& batch) {
    if (run_) return run_->add(columns_of(batch, buffer_.kept()), batch.rows());
    buffer_.add(batch);
    if (!gauge_.is_full(batch.count())) return;
    const Batch held = buffer_.take_rows();
    SpillRun& run = run_.emplace(std::make_shared<SpillFile>(context_));
    SpillRows piece;
    for (uint32_t first = 0; first < held.size; first += kBatchRows) {
      piece.clear(0);
      piece.append_range(columns_of(held, buffer_.kept()), first, std::min(kBatchRows, held.size - first));
      run.add(piece.refs(), identity_rows(piece.size));
    }
  }
  void finish() {
    if (run_) run_->finish();
  }

  // After finish(), any number of threads may call the following methods.
  size_t batches() const { return run_ ? run_->blocks() : (buffer_.size() + kBatchRows - 1) / kBatchRows; }
  void read(size_t batch, Batch* out) const {
    if (run_) {
      SpillRows rows;
      run_->read(batch, &rows);
      return rows.move_to(buffer_.kept(), out);
    }
    const auto first = static_cast<uint32_t>(batch * kBatchRows);
    out->clear_all();
    out->size = std::min(kBatchRows, buffer_.size() - first);
    for (const Slot slot : buffer_.kept())
      out->column(slot).append_range(buffer_.rows().column(slot), first, out->size, 0);
  }

 private:
  QueryContext& context_;
  RowBuffer buffer_;
  SpillGauge gauge_;
  std::optional<SpillRun> run_;
};

}  // namespace graft::cypher
