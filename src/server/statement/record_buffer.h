#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <string>
#include <string_view>

#include "base/checksum.h"
#include "cypher/query.h"
#include "server/bolt/value_codec.h"

namespace graft::server {

// An order-sensitive digest of the result rows sent to a client. Identical bytes give equal digests.
struct RowDigest {
  uint64_t count = 0, sum = 0;
  void add(std::string_view row) {
    ++count;
    sum = (sum ^ checksum64(row)) * 0x9E3779B97F4A7C15;
  }
  bool operator==(const RowDigest&) const = default;
};

// Limit on the bytes of rows that a write buffers until it commits.
inline constexpr size_t kMaxKeptBytes = size_t{256} << 20;
Error too_many_rows();

// Rows as RECORD messages, ready to send, in order. One thread at a time. Above kFreeBytes, they are charged to the
// memory pool shared by all statements.
class RecordBuffer {
 public:
  static constexpr size_t kFreeBytes = size_t{1} << 20;

  explicit RecordBuffer(cypher::MemoryPool* pool = nullptr) : share_(std::make_unique<cypher::MemoryShare>(pool)) {}
  // Encodes the rows; entities are read from `view` now. kOutOfMemory.
  Status append(const cypher::RowBatch& batch, const ValueFormat& format, const graph::GraphView& view);
  Status append_messages(std::string_view rows);  // as take() gives them
  // From now on even a few rows are charged: for a client that has many buffers. kOutOfMemory.
  Status charge_all();

  size_t rows() const { return ends_.size(); }
  size_t bytes() const { return bytes_.size() - begin_; }
  std::string_view messages() const { return std::string_view(bytes_).substr(begin_); }
  // Moves up to max_rows rows, and not much more than max_bytes, to *out (null: drops them); returns how many. digest:
  // updated with these rows; may be null.
  size_t take(size_t max_rows, size_t max_bytes, std::string* out, RowDigest* digest = nullptr);
  void clear();

 private:
  Status charge();

  size_t free_bytes_ = kFreeBytes;
  std::string bytes_;
  size_t begin_ = 0;         // earlier bytes have been consumed
  std::deque<size_t> ends_;  // of each row left, in bytes_
  std::unique_ptr<cypher::MemoryShare> share_;
};

}  // namespace graft::server
