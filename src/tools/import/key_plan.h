#pragma once

#include "tools/import/key_linker.h"

namespace graft::tools {

// Turns the ids and ends of files, whether declared or guessed, into the keys and references that plan_mapping() gives
// to mapped tables. Plan the node files, then the relationship files, and only then add nodes. For one thread.
class KeyPlanner {
 public:
  KeyPlanner(ImportSink& sink, KeyLinker& linker) : sink_(sink), linker_(linker) {}

  Status plan_key(ImportSource& source);  // `source` must outlive the planner
  // Call this again once the nodes are stored, and whenever other columns become the ends.
  Status plan_references(ImportSource& source, bool nodes_are_stored);
  // where: LABEL, LABEL.PROPERTY or empty.
  EndNodes describe(const std::string& where) const;

 private:
  using LabelAndKey = std::pair<std::string, std::string>;
  struct Space {
    std::set<LabelAndKey> stored_as;
    std::string rival;  // see ImportSource::rival_id
  };

  Result<IndexName> find(const ImportSource& source, const SourceColumn& end);
  Result<IndexName> find_outside_spaces(const ImportSource& source, const SourceColumn& end);
  IndexName by_property(const std::string& label, const std::string& key);
  bool files_have(const std::string& label, const std::string& key) const;
  Status make_unique(const std::string& label, const std::string& key);

  ImportSink& sink_;
  KeyLinker& linker_;
  std::vector<const ImportSource*> node_sources_;
  std::map<std::string, Space> spaces_;
  std::set<LabelAndKey> by_property_;
};

}  // namespace graft::tools
