#pragma once

// The union of the footprints that one transaction has kept. Not thread-safe.

#include <memory>
#include <utility>

#include <absl/container/inlined_vector.h>

#include "base/check.h"
#include "replication/commit/contention/holder_index.h"

namespace graft::replication {

// A footprint conflicts with the union if it conflicts with one part, so the first footprints are shared instead of
// being copied. The others are merged, which bounds the time of a comparison, and holds repeated reads only once.
class KeptData {
 public:
  static constexpr size_t kMaxShared = 12;

  void add(std::shared_ptr<const Footprint> data) {
    if (data == nullptr) return;
    GRAFT_CHECK(data->width == Footprint::Width::kExact && !data->is_commit);
    if (shared_.empty() || (shared_.size() < kMaxShared && HolderIndex::is_small(*data)))
      return shared_.push_back(std::move(data));
    if (merged_ == nullptr) merged_ = std::make_unique<Footprint>();
    merged_->read.add(data->read);
    merged_->written.add(data->written);
    merged_->incremented.add(data->incremented);
  }

  bool empty() const { return shared_.empty(); }

  template <class Predicate>
  bool any_part(const Predicate& holds) const {
    for (const std::shared_ptr<const Footprint>& part : shared_)
      if (holds(*part)) return true;
    return merged_ != nullptr && holds(*merged_);
  }

 private:
  absl::InlinedVector<std::shared_ptr<const Footprint>, 4> shared_;
  std::unique_ptr<Footprint> merged_;
};

}  // namespace graft::replication
