#pragma once

#include <cstdint>
#include <deque>
#include <memory_resource>
#include <optional>
#include <string_view>
#include <unordered_map>

namespace graft::tools::follow {

// The net change of one row. Both keys are empty if the row was inserted and deleted again.
struct FoldedRow {
  std::string_view old_key;  // before the first change; empty if the row is new
  std::string_view key;      // after the last change; empty if the row is deleted
  uint64_t values = 0;       // the caller's handle of the last values

  bool is_inserted() const { return old_key.empty() && !key.empty(); }
  bool is_updated() const { return !old_key.empty() && !key.empty(); }
  bool is_deleted() const { return !old_key.empty() && key.empty(); }
};

// Reduces the changes of one table to a net change for each row. Keys are not empty, and are unique after each change.
// Transactions are numbered from 1.
class Fold {
 public:
  // If the same transaction has deleted a row with this key, that row lives on.
  void insert(std::string_view key, uint64_t values, uint32_t transaction);
  void update(std::string_view old_key, std::string_view key, uint64_t values);
  void remove(std::string_view key, uint32_t transaction);
  // Turns this transaction's deletion of `old_key` into a change of the key, unless insert() would revive another row.
  void insert_moved(std::string_view old_key, std::string_view key, uint64_t values, uint32_t transaction);
  void remove_all(uint32_t transaction);  // of the rows that have changed so far

  bool has_seen(std::string_view key) const { return keys_.contains(key); }
  std::optional<uint64_t> last_values(std::string_view key) const;
  const std::deque<FoldedRow>& rows() const { return rows_; }

 private:
  static constexpr uint32_t kNoRow = UINT32_MAX;
  struct Holders {
    uint32_t live = kNoRow, deleted = kNoRow;  // places in rows_
    uint32_t deleted_in = 0;
  };

  std::pair<const std::string_view, Holders>& entry(std::string_view key);
  uint32_t add_row(std::string_view old_key);
  // Frees the key, and returns the row that had the key.
  uint32_t vacate(std::string_view key);

  std::pmr::monotonic_buffer_resource memory_;
  std::pmr::unordered_map<std::string_view, Holders> keys_{&memory_};
  std::deque<FoldedRow> rows_;
};

}  // namespace graft::tools::follow
