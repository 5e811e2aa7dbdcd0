#pragma once

// Nodes and relationships that an index with the option expireAfter deletes, and receipts that have had their time
// (docs/expiry.md). Times are milliseconds since 1970.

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

std::optional<uint64_t> expire_after_ms(const IndexDefinition& index);  // nullopt: it deletes nothing

struct ExpiryRule {
  IndexId index = kNoToken;
  uint64_t after_ms = 0;
  std::set<uint64_t> skipped;  // entities that could not be deleted
};
std::vector<ExpiryRule> expiry_rules(const CatalogData& catalog);

// For a copy or a restore, whose data is old and would be gone before anybody has looked at it. False: the graph has
// nothing that expires.
bool pause_expiry(const GraphView& graph, DatabaseOptions* options);

// Whether delete_expired would do anything. `rules` may be of an older catalog.
bool has_expired(const GraphView& view, const std::vector<ExpiryRule>& rules, int64_t now_ms);

struct ExpirySlice {
  static constexpr size_t kUsualEntities = 2048;
  size_t entities = kUsualEntities;  // the most to delete, counting the relationships of deleted nodes
  // Set by delete_expired: the last entity that it has worked on, and the position of its rule.
  uint64_t last_entity = kNoId;
  size_t last_rule = 0;
};
// Deletes some of what is due, oldest first. go_on: asked now and then; false ends the work. Returns whether more may
// be due.
Result<bool> delete_expired(GraphTransaction& transaction, const std::vector<ExpiryRule>& rules, int64_t now_ms,
                            absl::FunctionRef<bool()> go_on, ExpirySlice* slice = nullptr);

}  // namespace graft::graph
