#pragma once

#include <map>
#include <set>
#include <string>

#include "tools/import/sink.h"

namespace graft::tools {

// Finds the nodes that relationships refer to: by the ids of the node files, or by a label and a property. Declare the
// node files, then the relationship files, and only then add nodes. One thread.
class NodeIds {
 public:
  struct Index {
    IdSpace ids;
    EndNodes nodes;      // describes the nodes that are created for unknown ids
    bool texts = false;  // the ids are stored as strings
  };

  explicit NodeIds(ImportSink& sink) : sink_(sink) {}

  Status declare_nodes(const ImportSource& source);  // `source` must outlive the last call of of_end()
  Status declare_ends(const ImportSource& source);
  // where: LABEL, LABEL.PROPERTY or empty.
  EndNodes describe(const std::string& where) const;

  Index& of_space(const std::string& name) { return spaces_[name].index; }
  Result<Index*> of_end(const ImportSource& source, SourceColumn::Role role);

  // Passes the nodes to the sink, and indexes the nodes that relationships look up by a property.
  Status add_nodes(ImportBatch* batch, bool continue_on_error);
  void clear();

 private:
  using LabelAndKey = std::pair<std::string, std::string>;
  struct Space {
    Index index;
    std::set<LabelAndKey> stored_as;
    std::string rival;  // see ImportSource::rival_id
  };
  struct PropertyIndex {
    Index index;
    bool current = false;  // false: the database's existing nodes have yet to be read into the index
  };

  Result<Index*> find(const ImportSource& source, const SourceColumn& end);
  Result<Index*> find_outside_spaces(const ImportSource& source, const SourceColumn& end);
  Index* by_property(const std::string& label, const std::string& key);
  bool files_have(const std::string& label, const std::string& key) const;
  Status make_unique(const std::string& label, const std::string& key);

  ImportSink& sink_;
  std::vector<const ImportSource*> node_sources_;
  std::map<std::string, Space> spaces_;
  std::map<LabelAndKey, PropertyIndex> by_property_;
};

}  // namespace graft::tools
