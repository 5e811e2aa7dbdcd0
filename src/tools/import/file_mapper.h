#pragma once

#include "tables/source_reader.h"
#include "tools/import/end_proposals.h"
#include "tools/relational/link_option.h"

namespace graft::tools {

// Gives each single file its KeyMapping, from the declarations and the conventions of tables/conventions.h. Tables keep
// the KeyMapping that they have from plan_mapping(). For one thread.
class FileMapper {
 public:
  // With `merges`, the files may repeat the ids of stored nodes.
  FileMapper(env::FileSystem& files, SourceReader& reader, ImportSink& sink, KeyLinker& linker, KnownNodes& known,
             ImportPlan& plan, bool merges)
      : files_(files), reader_(reader), sink_(sink), linker_(linker), known_(known), plan_(plan), merges_(merges) {}

  // Call this before any node is added. If a link is open, the error has the options that would declare it.
  Status map_all();
  // Once all nodes have been added: fails if the file's first rows refuse what a convention has chosen.
  Status confirm(ImportSource& source);

 private:
  struct Ends {
    std::array<KnownEnd, 2> known;  // a key is set only if it is declared
    bool by_position = false;
    std::string problem;  // why the link is open
  };

  Status read_header(ImportSource& source);
  Status apply_key_options();
  Status read_link_options();
  std::set<std::string> keys_wanted_of(const std::string& label) const;
  Status plan_key(ImportSource& source, bool is_referred_to);
  Status make_unique(const EndNodes& nodes);
  Status plan_link(ImportSource& source, const LinkOption& link);

  std::array<KnownEnd, 2> known_ends(const ImportSource& source) const;
  bool is_table_of(const ImportSource& nodes, const ImportSource& relationships) const;
  Status plan_ends(ImportSource& source, Ends* ends);
  Status check_labels(const ImportSource& source, const Ends& ends);
  Result<std::string> settle_key(ImportSource& source, const Ends& ends, size_t side);
  Status keep_only_keys(ImportSource& source, const Ends& ends);
  Result<IndexName> find_index(const ImportSource& source, const EndNodes& nodes);
  Status check_ends_are_used() const;
  Status refuse_open_links();

  env::FileSystem& files_;
  SourceReader& reader_;
  ImportSink& sink_;
  KeyLinker& linker_;
  KnownNodes& known_;
  ImportPlan& plan_;
  const bool merges_;
  std::vector<std::pair<ImportSource*, LinkOption>> links_;
  std::map<const ImportSource*, Ends> ends_;
  std::map<std::string, std::set<std::pair<std::string, std::string>>>
      spaces_;  // the labels and properties of their ids
};

}  // namespace graft::tools
