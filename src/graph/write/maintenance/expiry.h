#pragma once

// Time-to-live: deletes the nodes and relationships that have expired according to an index's expireAfter option, and
// receipts older than the idempotency window (docs/develop/expiry.md). Times are milliseconds since 1970.

#include <cstdint>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include <absl/functional/function_ref.h>

#include "graph/access/database_records.h"
#include "graph/write/transaction.h"

namespace graft::graph {

inline constexpr std::string_view kExpireAfterOption = "expireAfter";  // a duration of seconds and nanoseconds

std::optional<uint64_t> expire_after_ms(const IndexDefinition& index);  // nullopt if the index has no expireAfter

// The start of 1973. A smaller number is most likely seconds, and would expire at once. Only 0 means that on purpose.
inline constexpr int64_t kEarliestTimestampMs = 94'694'400'000;
inline bool is_mistaken_timestamp(const Value& value) {
  return value.is_number() && value.as_number() < kEarliestTimestampMs && value.as_number() != 0;
}
// `holder` names the entity. The message quotes no value, since the user may not be allowed to read it.
Error mistaken_timestamp_error(const CatalogData& catalog, const IndexDefinition& index, std::string_view holder);

struct ExpiryRule {
  IndexId index = kNoToken;
  uint64_t after_ms = 0;
  std::set<uint64_t> skipped;  // entities that could not be deleted
};
std::vector<ExpiryRule> expiry_rules(const CatalogData& catalog);

// The metadata of this author lets readers of the history tell expiry from deletions by users.
CommitAuthor expiry_author();
bool is_expiry_author(const CommitAuthor& author);
bool expiry_runs(const GraphView& view);  // the graph has a rule, and is not paused

// Pauses expiry in *options, so that the old data of a copy or restore is not deleted before a user can inspect it.
// Returns false, and changes nothing, if the graph has no expiry rule.
bool pause_expiry(const GraphView& graph, DatabaseOptions* options);

// Whether delete_expired() has work to do. `rules` may come from an older catalog.
bool has_expired(const GraphView& view, const std::vector<ExpiryRule>& rules, int64_t now_ms);

struct ExpirySlice {
  static constexpr size_t kUsualEntities = 2048;
  size_t entities = kUsualEntities;  // the most to delete, counting the relationships of deleted nodes
  // Outputs of delete_expired(): the last entity processed, and the index of that entity's rule in `rules`.
  uint64_t last_entity = kNoId;
  size_t last_rule = 0;
};
// Deletes one slice of expired data, oldest first. `go_on` is polled periodically, and stops the work by returning
// false. Returns whether more expired data may remain.
Result<bool> delete_expired(GraphTransaction& transaction, const std::vector<ExpiryRule>& rules, int64_t now_ms,
                            absl::FunctionRef<bool()> go_on, ExpirySlice* slice = nullptr);

}  // namespace graft::graph
