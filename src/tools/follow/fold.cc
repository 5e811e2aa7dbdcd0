#include "tools/follow/fold.h"

#include <utility>

#include "base/check.h"

namespace graft::tools::follow {

std::pair<const std::string_view, Fold::Holders>& Fold::entry(std::string_view key) {
  GRAFT_CHECK(!key.empty());
  if (const auto found = keys_.find(key); found != keys_.end()) return *found;
  char* const copy = static_cast<char*>(memory_.allocate(key.size(), 1));
  return *keys_.try_emplace({copy, key.copy(copy, key.size())}).first;
}

uint32_t Fold::add_row(std::string_view old_key) {
  GRAFT_CHECK(rows_.size() < kNoRow);
  rows_.push_back({old_key});
  return static_cast<uint32_t>(rows_.size() - 1);
}

uint32_t Fold::vacate(std::string_view key) {
  auto& [stored, holders] = entry(key);
  return holders.live == kNoRow ? add_row(stored) : std::exchange(holders.live, kNoRow);
}

void Fold::insert(std::string_view key, uint64_t values, uint32_t transaction) {
  GRAFT_CHECK(transaction != 0);
  auto& [stored, holders] = entry(key);
  holders.live = std::exchange(holders.deleted_in, 0) == transaction ? holders.deleted : add_row({});
  rows_[holders.live].key = stored;
  rows_[holders.live].values = values;
}

void Fold::update(std::string_view old_key, std::string_view key, uint64_t values) {
  const uint32_t row = vacate(old_key);
  auto& [stored, holders] = entry(key);
  holders.live = row;
  rows_[row].key = stored;
  rows_[row].values = values;
}

void Fold::remove(std::string_view key, uint32_t transaction) {
  const uint32_t row = vacate(key);
  rows_[row].key = {};
  entry(key).second = {kNoRow, row, transaction};
}

void Fold::remove_all(uint32_t transaction) {
  for (const auto& [key, holders] : keys_)
    if (holders.live != kNoRow) remove(key, transaction);
}

void Fold::insert_moved(std::string_view old_key, std::string_view key, uint64_t values, uint32_t transaction) {
  GRAFT_CHECK(entry(old_key).second.deleted_in == transaction);
  if (entry(key).second.deleted_in == transaction) return insert(key, values, transaction);
  insert(old_key, values, transaction);
  update(old_key, key, values);
}

std::optional<uint64_t> Fold::last_values(std::string_view key) const {
  const auto found = keys_.find(key);
  if (found == keys_.end() || found->second.live == kNoRow) return std::nullopt;
  return rows_[found->second.live].values;
}

}  // namespace graft::tools::follow
