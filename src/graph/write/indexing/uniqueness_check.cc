#include "graph/write/indexing/uniqueness_check.h"

#include <algorithm>

#include "base/error_detail.h"
#include "graph/access/database_records.h"
#include "graph/read/equal_seek.h"
#include "graph/read/pair_unique.h"
#include "graph/read/restricted_reads.h"
#include "graph/read/stored_format.h"
#include "graph/value/nested_value.h"
#include "graph/value/value_order.h"

namespace graft::graph {
namespace {

// Members replay the check of a constraint, so they may tighten it only when all of them know the rule. A database that
// is being restored takes the entities of its backup, which may predate the rule.
bool compares_bytes_with_lists(const GraphView& view) {
  if (!may_write_format(view, kFormatWithBytesAsLists)) return false;
  const std::optional<DatabaseRecord> database = database_of(view);
  return !database || !database->copying;
}

}  // namespace

bool has_list_or_bytes(const IndexKey& key) {
  size_t begin = 0;
  return std::ranges::any_of(key.lengths, [&](size_t end) {
    const int tag = static_cast<uint8_t>(key.bytes[std::exchange(begin, end)]);
    return tag == order_rank(ValueType::kList) || tag == order_rank(ValueType::kBytes);
  });
}

uint64_t UniquenessCheck::other_with_equal_key(const IndexDefinition& index, const IndexKey& encoded, uint64_t id,
                                               PropertyKeyId key, const Value& value) const {
  const GraphView all(writer_.graph(), nullptr);  // no read set is needed, since a commit checks again
  if (!has_list_or_bytes(encoded) || !compares_bytes_with_lists(all))
    return writer_.other_with_key(index, encoded.bytes, id);
  std::vector<Value> values;
  values.reserve(index.keys.size());
  for (const PropertyKeyId k : index.keys) values.push_back(k == key ? value : writer_.property(index.entity, id, k));
  const std::unique_ptr<NodeCursor> equal = seek_equal(all, index.id, values, EmptyForms::kDifferent);
  for (uint64_t other = kNoId; equal->next({&other, 1}) > 0;)
    if (other != id) return other;
  return kNoId;
}

Status UniquenessCheck::check_plain(const IndexDefinition& index, const IndexKey& encoded, uint64_t id,
                                    PropertyKeyId key, const Value& value) const {
  if (!index.unique && !is_pair_unique(index)) return {};
  for (size_t i = 0; i < encoded.lengths.size(); ++i) {
    const int tag = static_cast<uint8_t>(encoded.bytes[i == 0 ? 0 : encoded.lengths[i - 1]]);
    if (tag != order_rank(ValueType::kList) && tag != order_rank(ValueType::kMap)) continue;
    if (!is_nested(index.keys[i] == key ? value : writer_.property(index.entity, id, index.keys[i]))) continue;
    return Error{ErrorCode::kConstraintViolation,
                 "Property `" + writer_.catalog().property_key_name(index.keys[i]) +
                     "` cannot hold a map or a nested list, because `" + index.name +
                     "` makes its values unique. Copy the identifying value into a property of its own.",
                 ErrorDetail::kPropertyType};
  }
  return {};
}

bool UniquenessCheck::has_hidden_key(const IndexDefinition& index, uint64_t id, PropertyKeyId except) const {
  const RestrictedReads* reads = restricted_ ? restricted_->restriction() : nullptr;
  return reads != nullptr && std::ranges::any_of(index.keys, [&](PropertyKeyId key) {
           return key != except && !reads->sees_property(index.entity, id, key);
         });
}

Error UniquenessCheck::duplicate(const IndexDefinition& index, uint64_t other, uint64_t twin) const {
  return describe(index, other, twin, has_hidden_key(index, other) || has_hidden_key(index, twin));
}

Error UniquenessCheck::duplicate_by_write(const IndexDefinition& index, uint64_t other, uint64_t id,
                                          PropertyKeyId given) const {
  return describe(index, other, kNoId, has_hidden_key(index, other) || has_hidden_key(index, id, given));
}

// twin: the other entity with the same values, when both exist.
Error UniquenessCheck::describe(const IndexDefinition& index, uint64_t other, uint64_t twin, bool secret) const {
  const CatalogData& catalog = writer_.catalog();
  const bool node = index.entity == EntityKind::kNode;
  std::string text = node ? "Node(" : "Relationship(";
  if (secret) {
    text = std::string(node ? "A node" : "A relationship") + " that you may not see in full already exists with the ";
  } else if (twin == kNoId) {
    text += std::to_string(other) + ") already exists with ";
  } else {
    text = "Both " + text + std::to_string(std::min(other, twin)) + (node ? ") and Node(" : ") and Relationship(") +
           std::to_string(std::max(other, twin)) + ") have the ";
  }
  text += node ? "label `" + catalog.label_name(index.labels_or_types[0])
               : "type `" + catalog.type_name(index.labels_or_types[0]);
  text += index.keys.size() == 1 ? "` and property " : "` and properties ";
  for (size_t i = 0; i < index.keys.size(); ++i) {
    if (i > 0) text += ", ";
    text += "`" + catalog.property_key_name(index.keys[i]) + "`";
    if (!secret) text += " = " + to_text(writer_.property(index.entity, other, index.keys[i]));
  }
  return {ErrorCode::kConstraintViolation, text, ErrorDetail::kDuplicateValue};
}

// Not recorded in the read set: a commit checks again.
Status UniquenessCheck::check_pair_unique(const IndexDefinition& index, RelationshipId id, const Value& value) const {
  if (!is_pair_unique(index)) return {};
  const RelationshipRecord ends = writer_.relationship(id);
  const RelationshipId other =
      find_in_pair(GraphView(writer_.graph(), nullptr), index, ends.start, ends.end, value, id);
  if (other == kNoId) return {};
  Error error = duplicate_by_write(index, other, id, index.keys[0]);
  error.message += " between the same two nodes";
  return error;
}

}  // namespace graft::graph
