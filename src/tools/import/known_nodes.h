#pragma once

#include "tools/import/key_linker.h"

namespace graft::tools {

// The nodes to which relationships may refer: those of the import's files, and those that a running database has
// already. The empty label stands for all nodes of the files. For one thread.
class KnownNodes {
 public:
  using NameTest = std::function<bool(const std::string& name)>;

  KnownNodes(ImportSink& sink, const std::vector<ImportSource>& sources) : sink_(sink), sources_(sources) {}

  Status read_stored_names();  // call this first
  const std::set<std::string>& labels() const { return labels_; }
  bool is_stored(const std::string& label) const { return stored_labels_.contains(label); }
  std::vector<const ImportSource*> files_of(const std::string& label) const;
  bool has_nodes(const std::string& label) const { return is_stored(label) || !files_of(label).empty(); }
  // Returns the label's properties whose names pass the test.
  Result<std::vector<std::string>> keys(const std::string& label, const NameTest& test);
  Result<bool> has_key(const EndNodes& nodes);

  // Returns the first column of a statement's answer, or nothing if the user lacks the right, which imports do not
  // need.
  Result<std::vector<std::string>> listed_names(const std::string& statement);
  // Passes the database's nodes of that label, each with a value that may be null. After a failover, they come again.
  Status scan_database(const EndNodes& nodes, const std::function<void(const graph::Value&, graph::NodeId)>& use);
  // Fails if two of the database's nodes have the same value.
  Status add_stored_ids(const EndNodes& nodes, KeyLinker::Index* index);

 private:
  ImportSink& sink_;
  const std::vector<ImportSource>& sources_;
  std::set<std::string> labels_, stored_labels_;
  std::vector<std::string> stored_keys_;  // of all labels and types
};

}  // namespace graft::tools
