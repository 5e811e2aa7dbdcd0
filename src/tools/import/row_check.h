#pragma once

#include "tools/import/key_linker.h"

namespace graft::tools {

// Stands in for a running database while an import checks its rows. It stores nothing, numbers the nodes provisionally,
// and rejects the rows that the database's constraints would refuse. For one thread.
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
    std::optional<bool> is_covered;  // the linker's index has the stored values too, and refuses a repeated one
    std::map<std::string, const ImportBatch::Row*> unasked;  // the batch's keys, by their text
    graph::List first_parts;                                 // of those keys
  };
  struct Rules {
    std::vector<std::string> required;
    std::vector<std::pair<std::string, std::string>> types;  // by property
    const graph::LabelSchema* schema = nullptr;
    std::map<std::vector<std::string>, UniqueValues> unique;  // by the properties
    std::optional<bool> has_stored_entities;
  };

  Result<bool> has_stored_entities(const Owner& owner, Rules* rules);
  Status check_unique(const Owner& owner, Rules* rules, const ImportBatch& batch, const ImportBatch::Row& row);
  Status check_row(graph::EntityKind entity, const ImportBatch& batch, const ImportBatch::Row& row);
  Status reject_stored_keys(const Owner& owner, Rules* rules, ImportBatch* batch);

  Client& database_;
  const KeyLinker& linker_;
  std::shared_ptr<const graph::CatalogData> catalog_;
  std::map<Owner, Rules> rules_;
  graph::NodeId next_node_ = kFirstProvisionalNode;
};

}  // namespace graft::tools
