#pragma once

#include "tables/source_reader.h"
#include "tools/import/key_linker.h"

namespace graft::tools {

// The evidence about the nodes to which relationships may refer: those of the import's files, and those that a running
// database has already. The empty label stands for all nodes of the files. For one thread.
class KnownNodes {
 public:
  // Receives a node's value, which may be null. Returns whether more nodes are wanted. After a failover, the nodes come
  // again.
  using UseValue = std::function<bool(const graph::Value& value, graph::NodeId node)>;

  KnownNodes(SourceReader& reader, ImportSink& sink, KeyLinker& linker, std::vector<ImportSource>& sources)
      : reader_(reader), sink_(sink), linker_(linker), sources_(sources) {}

  // Call this first.
  Status read_stored_names();
  // From now on the linker has the files' nodes, which scan(), keys_holding() and index() include only then.
  void note_files_are_loaded() { files_are_loaded_ = true; }

  const std::set<std::string>& stored_labels() const { return stored_labels_; }
  bool has_nodes(const std::string& label) const;
  bool files_have(const std::string& label, const std::string& key) const;
  Result<bool> database_has(const std::string& label, const std::string& key);
  // Returns the label that all nodes of an id space have first, or the empty string.
  std::string label_of_space(const std::string& space) const;
  bool is_only_space(const std::string& space) const;
  // Returns the key that an end means unless it names another, or the empty string if the label's nodes have none.
  Result<std::string> id_of(const std::string& label);
  // Whether id_of() could only go by the names and constraints of the stored properties.
  bool is_id_guessed(const std::string& label) const;
  // If a later column of a file has become the id only by its name, returns the first column. Otherwise empty.
  std::string displaced_first_column(const std::string& label) const;
  // Returns the label's property that the column names, other than `ignored`, or the empty string.
  Result<std::string> key_named_by(const std::string& column, const std::string& label,
                                   const std::string& ignored = {});

  Status scan(const std::string& label, const std::string& key, const UseValue& use);
  // Returns the properties in which most of the values identify a node.
  Result<std::vector<std::string>> keys_holding(const std::string& label, const std::vector<std::string>& values);
  // Fails if two of the database's nodes have the same value.
  Status add_stored_ids(const std::string& label, const std::string& key, IdSpace* ids);
  // Gives the linker an index of the property, unless it has one.
  Result<IndexName> index(const std::string& label, const std::string& key);

 private:
  using UseRow = std::function<bool(const ImportBatch& batch, const ImportBatch::Row& row, graph::NodeId node)>;

  Result<std::string> stored_id_of(const std::string& label);
  Status scan_database(const std::string& label, const std::string& key, const UseValue& use);
  Status scan_files(const std::string& label, const UseRow& use);

  SourceReader& reader_;
  ImportSink& sink_;
  KeyLinker& linker_;
  std::vector<ImportSource>& sources_;
  bool files_are_loaded_ = false;
  std::set<std::string> stored_labels_;
  std::vector<std::string> stored_keys_;           // of all labels and types
  std::map<std::string, std::string> stored_ids_;  // by label
};

}  // namespace graft::tools
