#pragma once

#include "tools/import/key_linker.h"

namespace graft::tools {

// Stands in for a running database while an import checks its rows. It stores nothing, numbers the nodes provisionally,
// and rejects the rows that the database would refuse, by the rules of graph/write/rules/entity_rules.h. For one
// thread.
class RowCheck {
 public:
  static constexpr graph::NodeId kFirstProvisionalNode = graph::kNoId / 2;

  RowCheck(Client& database, const KeyLinker& linker) : database_(database), linker_(linker) {}

  // Without these, no row is rejected.
  void enforce(std::shared_ptr<const graph::CatalogData> catalog);
  void enforce(const PlannedKey& key);

  // Sets Row::node. Of the rows that break a rule, at least the first is rejected.
  Status add(graph::EntityKind entity, ImportBatch* batch);

 private:
  using Owner = std::pair<graph::EntityKind, std::string>;  // a label or a type
  struct UniqueValues {
    IdSpace seen;
    bool is_per_pair = false;        // only the relationships between the same two nodes must differ
    std::optional<bool> is_covered;  // the linker's index has the stored values too, and refuses a repeated one
    std::map<std::string, const ImportBatch::Row*> unasked;  // the batch's keys, by their text
    graph::List first_parts;                                 // of those keys
  };
  struct Rules {
    bool restricts_properties = false;
    const graph::LabelSchema* schema_of_ends = nullptr;       // null unless the type lists the labels that it may join
    std::map<std::vector<std::string>, UniqueValues> unique;  // by the properties
    std::optional<bool> has_stored_entities;
  };

  Result<bool> has_stored_entities(const Owner& owner, Rules* rules);
  Status check_unique(const Owner& owner, Rules* rules, const ImportBatch& batch, const ImportBatch::Row& row);
  Status check_properties(graph::EntityKind entity, const ImportBatch& batch, const ImportBatch::Row& row) const;
  Status check_shape(const graph::ConstraintDefinition& rule, std::span<const uint32_t> tokens,
                     const ImportBatch& batch, const ImportBatch::Row& row) const;
  const std::vector<std::string>* shared_labels(const std::vector<std::string>& labels);
  bool has_label(graph::NodeId node, const std::string& label) const;
  Status read_labels_of_ends(const ImportBatch& batch);
  Status check_nesting_allowed();
  Status check_row(graph::EntityKind entity, const ImportBatch& batch, const ImportBatch::Row& row);
  Status reject_stored_keys(const Owner& owner, Rules* rules, ImportBatch* batch);

  Client& database_;
  const KeyLinker& linker_;
  std::shared_ptr<const graph::CatalogData> catalog_;
  std::map<Owner, Rules> rules_;
  graph::NodeId next_node_ = kFirstProvisionalNode;
  bool has_checked_nesting_ = false;
  // The labels of nodes are kept only if a type restricts its ends.
  bool needs_labels_ = false;
  std::set<std::vector<std::string>> label_sets_;
  std::map<graph::NodeId, const std::vector<std::string>*> provisional_labels_;        // of the nodes from that id on
  absl::flat_hash_map<graph::NodeId, const std::vector<std::string>*> stored_labels_;  // null: deleted meanwhile
};

}  // namespace graft::tools
