#include "graph/write/maintenance/expiry.h"

#include <fmt/format.h>

#include "graph/catalog/catalog_data.h"
#include "graph/search/search_options.h"

namespace graft::graph {
namespace {

constexpr size_t kExpiredAtOnce = ExpirySlice::kUsualEntities;
constexpr size_t kExpiredBetweenQuestions = 16;
// A node with more relationships is detached over several commits, so that other writers are not blocked.
constexpr size_t kDetachedAtOnce = 1024;
// This delay lets expired receipts accumulate, so that they are deleted in batches.
constexpr int64_t kReceiptGraceMs = 1000;

// Returns nullopt if the database does not accept writes.
std::optional<ExpiryOptions> expiry_options(const GraphView& view) {
  const std::optional<DatabaseRecord> database = database_of(view);
  if (!database || !check_writable(*database).ok()) return std::nullopt;
  return database->options.expiry;
}

int64_t receipt_cutoff_ms(const ExpiryOptions& options, int64_t now_ms) {
  return now_ms - static_cast<int64_t>(options.idempotency_window_ms.value_or(ExpiryOptions::kUsualWindowMs));
}

std::optional<Receipt> oldest_receipt_before(const GraphView& view, int64_t cutoff_ms) {
  std::optional<Receipt> oldest = ReceiptReader(view.reader(), view.meta()).next();
  return oldest && std::cmp_less(oldest->time_ms, cutoff_ms) ? oldest : std::nullopt;
}

// Returns the rule's index, or null if the index is gone, is not online, or has a different expireAfter now.
const IndexDefinition* index_of_rule(const GraphView& view, const ExpiryRule& rule) {
  const IndexDefinition* index = view.catalog_data().index(rule.index);
  const bool usable =
      index != nullptr && index->state == IndexState::kOnline && expire_after_ms(*index) == rule.after_ms;
  return usable ? index : nullptr;
}

// Returns a limited number of entities whose indexed value is a timestamp or a datetime before the cutoff.
std::vector<uint64_t> expired_entities(const GraphView& view, const ExpiryRule& rule, int64_t now_ms, size_t most) {
  const int64_t cutoff_ms = now_ms - static_cast<int64_t>(rule.after_ms);
  const int64_t rest_ms = (cutoff_ms % 1000 + 1000) % 1000;
  const DateTime cutoff{(cutoff_ms - rest_ms) / 1000, static_cast<int32_t>(rest_ms * 1'000'000), 0, {}};
  most += rule.skipped.size();
  std::vector<uint64_t> ids(most);
  size_t found = 0;
  const auto add_range = [&](const IndexBound* lower, const IndexBound& upper) {
    const std::unique_ptr<NodeCursor> cursor = view.index_range(rule.index, lower, &upper, false);
    for (size_t more = 1; more != 0 && found < most; found += more) more = cursor->next(std::span(ids).subspan(found));
  };
  const IndexBound zero{{Value::integer(0)}}, earliest{{Value::integer(kEarliestTimestampMs)}};
  if (cutoff_ms > 0) add_range(&zero, zero);
  if (cutoff_ms > kEarliestTimestampMs) add_range(&earliest, {{Value::integer(cutoff_ms)}, false});
  add_range(nullptr, {{Value::date_time(cutoff)}, false});
  ids.resize(found);
  std::erase_if(ids, [&](uint64_t id) { return rule.skipped.contains(id); });
  return ids;
}

// Returns false if the node still exists, because its relationships did not all fit into this slice.
Result<bool> delete_expired_node(GraphTransaction& transaction, NodeId node, size_t most, size_t* left) {
  const uint64_t degree = transaction.view().degree(node, Direction::kBoth, {});
  if (degree <= kDetachedAtOnce && degree < most) {
    if (degree >= *left) return false;
    *left -= degree;
    GRAFT_TRY(transaction.detach_delete_node(node));
    return true;
  }
  std::vector<RelationshipId> relationships;
  NeighbourCursor cursor;
  transaction.view().expand(node, Direction::kBoth, {}, &cursor);
  for (NeighbourRun run; relationships.size() < kDetachedAtOnce && cursor.next(&run);) {
    for (uint32_t i = 0; i < run.count; ++i)
      if (run.direction == Direction::kOutgoing || run.neighbour(i) != node)
        relationships.push_back(run.relationship(i));
  }
  relationships.resize(std::min(relationships.size(), *left));
  for (const RelationshipId id : relationships) GRAFT_TRY(transaction.delete_relationship(id));
  return false;
}

// Returns whether more may be due.
Result<bool> apply_expiry_rule(GraphTransaction& transaction, const ExpiryRule& rule, int64_t now_ms,
                               absl::FunctionRef<bool()> go_on, ExpirySlice* slice, size_t* left) {
  const IndexDefinition* index = index_of_rule(transaction.view(), rule);
  if (index == nullptr) return false;
  const bool nodes = index->entity == EntityKind::kNode;
  const std::vector<uint64_t> ids = expired_entities(transaction.view(), rule, now_ms, *left);
  for (size_t i = 0; i < ids.size(); ++i) {
    slice->last_entity = ids[i];
    if (nodes) {
      GRAFT_TRY_ASSIGN(const bool whole, delete_expired_node(transaction, ids[i], slice->entities, left));
      if (!whole) return true;
    } else {
      GRAFT_TRY(transaction.delete_relationship(ids[i]));
    }
    if (--*left == 0 || !go_on()) return true;
  }
  return false;
}

bool drop_old_receipts(GraphTransaction& transaction, int64_t cutoff_ms, absl::FunctionRef<bool()> go_on) {
  for (size_t dropped = 1; dropped <= kExpiredAtOnce; ++dropped) {
    const std::optional<Receipt> oldest = oldest_receipt_before(transaction.view(), cutoff_ms);
    if (!oldest) return false;
    transaction.drop_receipt(oldest->id);
    if (dropped % kExpiredBetweenQuestions == 0 && !go_on()) break;
  }
  return true;
}

}  // namespace

std::optional<uint64_t> expire_after_ms(const IndexDefinition& index) {
  if (index.kind != IndexKind::kRange || index.options.empty()) return std::nullopt;
  const Value options = options_of(index);
  const Value* after = options.type() == ValueType::kMap ? options.find(kExpireAfterOption) : nullptr;
  if (after == nullptr || after->type() != ValueType::kDuration) return std::nullopt;
  const Duration duration = after->as_duration();
  return static_cast<uint64_t>(duration.seconds) * 1000 + static_cast<uint64_t>(duration.nanos) / 1'000'000;
}

Error mistaken_timestamp_error(const CatalogData& catalog, const IndexDefinition& index, std::string_view holder) {
  return {ErrorCode::kConstraintViolation,
          fmt::format("The number in the property `{}` of {} means a time before 1973, because the index `{}` with "
                      "expireAfter reads numbers as milliseconds since 1970. Multiply seconds by 1000, or store a "
                      "datetime().",
                      catalog.property_key_name(index.keys[0]), holder, index.name)};
}

std::vector<ExpiryRule> expiry_rules(const CatalogData& catalog) {
  std::vector<ExpiryRule> rules;
  for (const IndexDefinition& index : catalog.indexes()) {
    if (const std::optional<uint64_t> after_ms = expire_after_ms(index)) rules.push_back({index.id, *after_ms});
  }
  return rules;
}

CommitAuthor expiry_author() {
  CommitAuthor author;
  encode_value(Value::map({{"graft.expiry", Value::boolean(true)}}), &author.metadata);
  return author;
}

bool is_expiry_author(const CommitAuthor& author) {
  return author.user.empty() && author.client.empty() && author.metadata == expiry_author().metadata;
}

bool expiry_runs(const GraphView& view) {
  return !database_of(view).value_or(DatabaseRecord()).options.expiry.paused &&
         !expiry_rules(view.catalog_data()).empty();
}

bool pause_expiry(const GraphView& graph, DatabaseOptions* options) {
  if (expiry_rules(graph.catalog_data()).empty()) return false;
  options->expiry.paused = true;
  return true;
}

bool has_expired(const GraphView& view, const std::vector<ExpiryRule>& rules, int64_t now_ms) {
  const std::optional<ExpiryOptions> options = expiry_options(view);
  if (!options) return false;
  if (oldest_receipt_before(view, receipt_cutoff_ms(*options, now_ms) - kReceiptGraceMs)) return true;
  return !options->paused && std::ranges::any_of(rules, [&](const ExpiryRule& rule) {
    return index_of_rule(view, rule) != nullptr && !expired_entities(view, rule, now_ms, 1).empty();
  });
}

Result<bool> delete_expired(GraphTransaction& transaction, const std::vector<ExpiryRule>& rules, int64_t now_ms,
                            absl::FunctionRef<bool()> go_on, ExpirySlice* slice) {
  ExpirySlice usual;
  if (slice == nullptr) slice = &usual;
  const std::optional<ExpiryOptions> options = expiry_options(transaction.view());
  if (!options) return false;
  const bool more_receipts = drop_old_receipts(transaction, receipt_cutoff_ms(*options, now_ms), go_on);
  if (options->paused) return more_receipts;
  size_t left = slice->entities;
  for (size_t i = 0; i < rules.size(); ++i) {
    slice->last_rule = i;
    GRAFT_TRY_ASSIGN(const bool more, apply_expiry_rule(transaction, rules[i], now_ms, go_on, slice, &left));
    if (more) return true;
  }
  return more_receipts;
}

}  // namespace graft::graph
