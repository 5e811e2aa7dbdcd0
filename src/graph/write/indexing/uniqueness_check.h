#pragma once

#include <optional>

#include "graph/write/writer.h"

namespace graft::graph {

// Whether an equal value may have another encoding, since a byte array equals its list of numbers.
bool has_list_or_bytes(const IndexKey& key);

// Finds and describes duplicates in unique indexes, for writes and for builds.
class UniquenessCheck {
 public:
  // restricted: the user's view, if there is one. Errors quote no value that this view hides.
  UniquenessCheck(const GraphWriter& writer, const std::optional<GraphView>& restricted)
      : writer_(writer), restricted_(restricted) {}

  // Returns another entity whose indexed values equal those of `id`, or kNoId. A byte array equals its list of numbers.
  // `encoded` is the index key of `id`, whose property `key` counts as having `value`.
  uint64_t other_with_equal_key(const IndexDefinition& index, const IndexKey& encoded, uint64_t id,
                                PropertyKeyId key = kNoToken, const Value& value = {}) const;
  // Refuses a nested value in a unique index, since a null inside makes its equality unknown. Parameters as above.
  Status check_plain(const IndexDefinition& index, const IndexKey& encoded, uint64_t id, PropertyKeyId key = kNoToken,
                     const Value& value = {}) const;
  // The errors for two existing entities with equal values, and for a write that would make `id` equal to `other`.
  // `given` is the property whose value the write supplies, if any. Neither reveals a value that the user may not read.
  Error duplicate(const IndexDefinition& index, uint64_t other, uint64_t twin) const;
  Error duplicate_by_write(const IndexDefinition& index, uint64_t other, uint64_t id,
                           PropertyKeyId given = kNoToken) const;
  Status check_pair_unique(const IndexDefinition& index, RelationshipId id, const Value& value) const;

 private:
  bool has_hidden_key(const IndexDefinition& index, uint64_t id, PropertyKeyId except = kNoToken) const;
  Error describe(const IndexDefinition& index, uint64_t other, uint64_t twin, bool secret) const;

  const GraphWriter& writer_;
  const std::optional<GraphView>& restricted_;
};

}  // namespace graft::graph
