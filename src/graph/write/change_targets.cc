#include "graph/write/change_targets.h"

#include <algorithm>

#include <absl/algorithm/container.h>
#include <absl/container/inlined_vector.h>

#include "graph/write/transaction_state.h"

namespace graft::graph {
namespace {

enum class What : uint64_t { kNodeProperty, kRelationshipProperty, kLabel, kEnd };

uint64_t which(What what, uint64_t token) {
  return token * static_cast<uint64_t>(What::kEnd) + static_cast<uint64_t>(what);
}

void skip_properties(ByteReader* in) {
  for (uint64_t n = in->varint(); n > 0 && in->ok(); --n) {
    in->varint();
    in->bytes();
  }
}

bool is_label(ChangeKind kind) { return kind == ChangeKind::kAddLabel || kind == ChangeKind::kRemoveLabel; }
bool is_deletion(ChangeKind kind) { return kind == ChangeKind::kDeleteNode || kind == ChangeKind::kDeleteRelationship; }

}  // namespace

struct ChangeTargets::Change {
  ChangeKind kind{};
  uint64_t id = 0, token = 0;
  absl::InlinedVector<uint64_t, 4> labels_or_type;  // of a new entity

  // Returns false if malformed, or if the kind of change depends on its place in the log.
  bool read(ByteReader* in);

  bool of_relationship() const {
    return kind == ChangeKind::kCreateRelationship || kind == ChangeKind::kSetRelationshipProperty ||
           kind == ChangeKind::kDeleteRelationship;
  }
  // The property or label that it overwrites, if any.
  std::optional<Target> target() const {
    if (is_label(kind)) return Target{id, which(What::kLabel, token)};
    if (kind == ChangeKind::kSetNodeProperty) return Target{id, which(What::kNodeProperty, token)};
    if (kind == ChangeKind::kSetRelationshipProperty) return Target{id, which(What::kRelationshipProperty, token)};
    return std::nullopt;
  }
  bool may_change(const IndexDefinition& index) const {
    if (of_relationship() != (index.entity == EntityKind::kRelationship)) return false;
    if (target()) return absl::c_linear_search(is_label(kind) ? index.labels_or_types : index.keys, token);
    return absl::c_find_first_of(labels_or_type, index.labels_or_types) != labels_or_type.end();
  }
};

bool ChangeTargets::Change::read(ByteReader* in) {
  kind = static_cast<ChangeKind>(in->u8());
  id = in->varint();
  switch (kind) {
    case ChangeKind::kLabelToken:
    case ChangeKind::kTypeToken:
    case ChangeKind::kKeyToken: in->bytes(); break;
    case ChangeKind::kCreateNode:
      for (uint64_t n = in->varint(); n > 0 && in->ok(); --n) labels_or_type.push_back(in->varint());
      skip_properties(in);
      break;
    case ChangeKind::kCreateRelationship:
      labels_or_type.push_back(in->varint());
      for (int end = 0; end < 2; ++end) in->varint();
      skip_properties(in);
      break;
    case ChangeKind::kDeleteNode:
    case ChangeKind::kDeleteRelationship: break;
    case ChangeKind::kSetNodeProperty:
    case ChangeKind::kSetRelationshipProperty:
      if (in->varint() != 1) return false;
      token = in->varint();
      in->bytes();
      break;
    case ChangeKind::kAddLabel:
    case ChangeKind::kRemoveLabel: token = in->varint(); break;
    case ChangeKind::kStagePart:
      in->varint();
      in->bytes();
      break;
    case ChangeKind::kDropStaged: in->varint(); break;
    case ChangeKind::kApplyStaged:
      in->varint();
      in->varint();
      break;
    default: return false;
  }
  return in->ok();
}

// Returns false if the change depends on its place in the log.
bool ChangeTargets::add_next(ByteReader* in) {
  ByteReader body = *in;
  switch (static_cast<ChangeKind>(body.u8())) {
    case ChangeKind::kCreateIndex:
      if (IndexDefinition index = decode_index(&body); index.unique) unique_indexes_.push_back(std::move(index));
      adds_rules_ = true;
      break;
    case ChangeKind::kCreateConstraint:
      decode_constraint(&body);
      adds_rules_ = true;
      break;
    // Earlier changes cannot be checked against a new rule that is gone again.
    case ChangeKind::kDropIndex:
      if (adds_rules_) return false;
      body.varint();
      break;
    case ChangeKind::kDropConstraint:
      if (adds_rules_) return false;
      body.bytes();
      break;
    default: {
      Change change;
      if (!change.read(in)) return false;
      if (auto target = change.target()) targets_.push_back(*target);
      return true;
    }
  }
  *in = body;
  return in->ok();
}

ChangeTargets::ChangeTargets(std::string_view change_set) {
  ByteReader in(change_set);
  any_order_ = in.u8() == kChangeSetFormat;
  while (any_order_ && !in.done()) any_order_ = add_next(&in);
  std::sort(targets_.begin(), targets_.end());
  targets_.erase(std::unique(targets_.begin(), targets_.end()), targets_.end());
}

bool ChangeTargets::contains(const Target& target) const {
  return std::binary_search(targets_.begin(), targets_.end(), target);
}

bool ChangeTargets::contains_entity(uint64_t id, bool relationship) const {
  for (auto it = std::lower_bound(targets_.begin(), targets_.end(), Target{id, 0});
       it != targets_.end() && it->first == id; ++it) {
    bool of_relationship =
        it->second % static_cast<uint64_t>(What::kEnd) == static_cast<uint64_t>(What::kRelationshipProperty);
    if (of_relationship == relationship) return true;
  }
  return false;
}

bool ChangeTargets::depends_on_order(const Change& earlier) const {
  // The changes in its parts are not visible here.
  if (earlier.kind == ChangeKind::kApplyStaged) return !targets_.empty() || adds_rules_;
  if (is_deletion(earlier.kind)) return contains_entity(earlier.id, earlier.of_relationship());
  // In the log's order a new rule meets the data halfway through this change set. That can fail, even though the final
  // state obeys the rule.
  if (adds_rules_ && earlier.target() && contains_entity(earlier.id, earlier.of_relationship())) return true;
  return absl::c_any_of(unique_indexes_, [&](const IndexDefinition& index) { return earlier.may_change(index); });
}

std::optional<std::string> ChangeTargets::without_overwritten(std::string_view earlier) const {
  ByteReader in(earlier);
  if (!any_order_ || in.u8() != kChangeSetFormat) return std::nullopt;
  std::string left(1, static_cast<char>(kChangeSetFormat));
  while (!in.done()) {
    size_t begin = earlier.size() - in.remaining();
    // Only its writer changes a system record, and large transactions have none.
    if (static_cast<ChangeKind>(earlier[begin]) == ChangeKind::kSystemRecord) {
      in.u8();
      in.bytes();
      in.bytes();
      if (!in.ok()) return std::nullopt;
    } else {
      Change change;
      if (!change.read(&in) || depends_on_order(change)) return std::nullopt;
      if (auto target = change.target(); target && contains(*target)) continue;
    }
    left.append(earlier.substr(begin, earlier.size() - in.remaining() - begin));
  }
  return left;
}

}  // namespace graft::graph
