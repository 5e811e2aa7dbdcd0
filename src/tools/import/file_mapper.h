#pragma once

#include "tools/import/known_nodes.h"

namespace graft::tools {

// Gives each single file its KeyMapping, from its header or by guessing. Tables keep the KeyMapping that they have from
// plan_mapping(). For one thread.
class FileMapper {
 public:
  FileMapper(env::FileSystem& files, SourceReader& reader, ImportSink& sink, KeyLinker& linker,
             std::vector<ImportSource>& all)
      : files_(files), reader_(reader), sink_(sink), linker_(linker), all_(all), known_(reader, sink, linker, all) {}

  // Call this first.
  Status begin() { return known_.read_stored_names(); }
  // Call this for the node files and then for the relationship files, before any node is added.
  Status propose(ImportSource& source);
  // Checks the proposed ends once all nodes have been added. The source's mapping is then final. Returns warnings.
  Result<std::vector<std::string>> confirm(ImportSource& source);

 private:
  using LabelAndKey = std::pair<std::string, std::string>;
  struct Space {
    std::set<LabelAndKey> stored_as;
    std::string rival;  // see RoleGuess::rival_id
  };

  std::string only_key_of_ends(const ImportSource& nodes) const;
  void note_related_sources(const ImportSource& relationships, RoleGuess* roles) const;
  Status prefer_referenced_id(ImportSource* nodes, RoleGuess* roles);
  Status plan_key(ImportSource& source, const RoleGuess& roles);
  Status plan_references(ImportSource& source);
  bool are_given_ends_used(const ImportSource& source) const;
  Status check_rival_ids(const ImportSource& source, const RoleGuess& roles) const;
  Result<EndNodes> describe(const std::string& where);  // LABEL, LABEL.PROPERTY or empty
  Result<IndexName> find(const ImportSource& source, const SourceColumn& end);
  Result<IndexName> find_outside_spaces(const ImportSource& source, const SourceColumn& end);
  Result<IndexName> by_property(const std::string& label, const std::string& key);
  Status make_unique(const std::string& label, const std::string& key);

  env::FileSystem& files_;
  SourceReader& reader_;
  ImportSink& sink_;
  KeyLinker& linker_;
  const std::vector<ImportSource>& all_;
  KnownNodes known_;
  std::map<const ImportSource*, RoleGuess> guesses_;
  std::map<std::string, Space> spaces_;
  std::set<LabelAndKey> by_property_;
};

}  // namespace graft::tools
