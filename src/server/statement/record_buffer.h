#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <string>
#include <string_view>

#include <absl/container/inlined_vector.h>

#include "base/checksum.h"
#include "cypher/query.h"
#include "cypher/runtime/spill_space.h"
#include "server/bolt/value_codec.h"

namespace graft::server {

// An order-sensitive digest of encoded rows. Identical bytes give equal digests.
struct RowDigest {
  uint64_t count = 0, sum = 0;
  void add(std::string_view row) {
    ++count;
    sum = (sum ^ checksum64(row)) * 0x9E3779B97F4A7C15;
  }
  bool operator==(const RowDigest&) const = default;
};

struct StatementSetting;

// Rows as RECORD messages, ready to send, in order. One thread at a time.
class RecordBuffer {
 public:
  explicit RecordBuffer(cypher::MemoryShare share = cypher::MemoryShare(nullptr)) : share_(std::move(share)) {}

  // Encodes the rows; entities are read from `view` now. Call charge() or charge_or_spill() afterwards.
  // Begins with row `first`, stops once `max_bytes` are added, and returns the number of the next row.
  size_t append(const cypher::RowBatch& batch, const ValueFormat& format, const graph::GraphView& view,
                RowDigest* digest = nullptr, size_t first = 0, size_t max_bytes = SIZE_MAX);
  Status append_messages(std::string_view rows);  // as take() gives them
  Status charge();                                // kOutOfMemory

  // For the rows of a statement that has to run to its end before they are read, such as a write. They go to a
  // temporary file beyond a quarter of the statement's limit, or when a pool refuses. last: no rows will follow.
  bool try_charge(const StatementSetting& setting);
  Status charge_or_spill(const StatementSetting& setting, uint64_t transaction, bool last);
  bool has_spilled_rows() const { return spilled_ != nullptr; }
  Status load_spilled_rows();  // the next few

  // These concern only the rows in memory.
  size_t rows() const { return ends_.size() - first_row_; }
  size_t bytes() const { return bytes_.size() - begin_; }
  std::string_view messages() const { return std::string_view(bytes_).substr(begin_); }
  // Moves up to max_rows rows, and not much more than max_bytes, to *out (null: drops them); returns how many.
  size_t take(size_t max_rows, size_t max_bytes, std::string* out);
  void clear();

 private:
  struct Spilled {
    Spilled(cypher::SpillSpace& space, cypher::SpillSpace::Owner owner) : file(space, std::move(owner)) {}
    cypher::SpillSpace::File file;
    std::deque<size_t> blocks;  // their sizes; a block is a series of rows, each after its length
    uint64_t read = 0;
  };
  void clear_memory();

  std::unique_ptr<Spilled> spilled_;
  std::string bytes_;
  size_t begin_ = 0;                     // earlier bytes have been consumed
  absl::InlinedVector<size_t, 2> ends_;  // of each row in bytes_
  size_t first_row_ = 0;                 // in ends_: earlier rows have been consumed
  cypher::MemoryShare share_;
};

}  // namespace graft::server
