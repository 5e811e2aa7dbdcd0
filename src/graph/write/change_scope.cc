#include "graph/write/change_scope.h"

#include <algorithm>
#include <compare>
#include <set>

#include "graph/write/transaction_state.h"

namespace graft::graph {
namespace {

struct ChangedKind {
  EntityKind entity;
  uint32_t label_set_or_type;
  PropertyKeyId key = kNoToken;
  LabelSetId start = 0, end = 0;
  auto operator<=>(const ChangedKind&) const = default;
};

// An entity that is gone is left out, and so is a relationship of such a node: the record of the deletion stands for
// them.
class ChangedKinds {
 public:
  explicit ChangedKinds(const GraphWriter& writer) : writer_(writer) {}

  // Returns false if the record is of a change that concerns more than entities and their names.
  bool add(const UndoRecord& record) {
    using enum UndoRecord::Kind;
    switch (record.kind) {
      case kLabels: add_node(record.id, kNoToken); [[fallthrough]];
      case kDeletedNode: found.insert({EntityKind::kNode, record.token}); return true;
      case kCreatedNode: add_node(record.id, kNoToken); return true;
      case kCreatedRelationship:
      case kDeletedRelationship: add_relationship({record.token, record.start, record.end}, kNoToken); return true;
      case kProperty:
        if (record.entity == EntityKind::kNode) add_node(record.id, record.token);
        else if (writer_.relationship_exists(record.id))
          add_relationship(writer_.relationship(record.id), record.token);
        return true;
      case kLabelToken:
      case kTypeToken:
      case kKeyToken:
      case kAddedReceipt: return true;
      default: return false;
    }
  }

  std::set<ChangedKind> found;

 private:
  void add_node(NodeId id, PropertyKeyId key) {
    if (writer_.node_exists(id)) found.insert({EntityKind::kNode, writer_.label_set_of(id), key});
  }
  void add_relationship(const RelationshipRecord& record, PropertyKeyId key) {
    if (!writer_.node_exists(record.start) || !writer_.node_exists(record.end)) return;
    found.insert({EntityKind::kRelationship, record.type, key, writer_.label_set_of(record.start),
                  writer_.label_set_of(record.end)});
  }

  const GraphWriter& writer_;
};

}  // namespace

ChangeScope::ChangeScope(const GraphWriter& writer, const UndoLog& log, UndoLog::Position since) {
  ChangedKinds kinds(writer);
  for (UndoRecord record; !has_other_changes_ && log.next(&since, &record);) has_other_changes_ = !kinds.add(record);
  if (has_other_changes_) return;  // after such a change, the numbers may no longer have names
  const CatalogData& catalog = writer.catalog();
  const auto labels_in = [&](LabelSetId set) {
    Names names;
    for (const LabelId label : writer.label_sets().set(set)) names.push_back(catalog.label_name(label));
    return names;
  };
  for (const ChangedKind& kind : kinds.found) {
    Item& item = items_.emplace_back(Item{.kind = kind.entity});
    if (kind.key != kNoToken) item.key = catalog.property_key_name(kind.key);
    if (kind.entity == EntityKind::kNode) {
      item.labels_or_type = labels_in(kind.label_set_or_type);
    } else {
      item.labels_or_type = {catalog.type_name(kind.label_set_or_type)};
      item.ends = {labels_in(kind.start), labels_in(kind.end)};
    }
  }
}

bool ChangeScope::is_hidden_from(const ReadAccess& access) const {
  const auto sees_node = [&](const Names& labels) { return access.shows(EntityKind::kNode, labels, ""); };
  return !has_other_changes_ && std::ranges::none_of(items_, [&](const Item& item) {
    return access.shows(item.kind, item.labels_or_type, item.key) && std::ranges::all_of(item.ends, sees_node);
  });
}

std::shared_ptr<const ChangeScope> GraphTransaction::scope_of_changes(size_t since) const {
  if (is_huge()) return nullptr;
  return std::make_shared<const ChangeScope>(state_->writer, state_->undo, since);
}

}  // namespace graft::graph
