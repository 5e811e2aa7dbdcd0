#pragma once

#include "tables/source_reader.h"
#include "tools/import/key_linker.h"

namespace graft::tools {

// Gives each single file its KeyMapping, from its header or by guessing. Tables keep the KeyMapping that they have from
// plan_mapping(). For one thread.
class FileMapper {
 public:
  FileMapper(env::FileSystem& files, SourceReader& reader, ImportSink& sink, KeyLinker& linker,
             const std::vector<ImportSource>& all)
      : files_(files), reader_(reader), sink_(sink), linker_(linker), all_(all) {}

  // Call this for the node files and then for the relationship files, before any node is added.
  Status propose(ImportSource& source);
  // Checks the proposed ends against the stored nodes. The source's mapping is then final.
  Status confirm(ImportSource& source);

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
  Status plan_references(ImportSource& source, bool nodes_are_stored);
  EndNodes describe(const std::string& where) const;  // LABEL, LABEL.PROPERTY or empty
  Result<IndexName> find(const ImportSource& source, const SourceColumn& end);
  Result<IndexName> find_outside_spaces(const ImportSource& source, const SourceColumn& end);
  IndexName by_property(const std::string& label, const std::string& key);
  bool files_have(const std::string& label, const std::string& key) const;
  Status make_unique(const std::string& label, const std::string& key);

  env::FileSystem& files_;
  SourceReader& reader_;
  ImportSink& sink_;
  KeyLinker& linker_;
  const std::vector<ImportSource>& all_;
  std::map<const ImportSource*, RoleGuess> guesses_;
  std::map<std::string, Space> spaces_;
  std::set<LabelAndKey> by_property_;
};

}  // namespace graft::tools
