#pragma once

#include "tables/end_key.h"
#include "tools/import/known_nodes.h"

namespace graft::tools {

// Settles the label and the key of a relationship file's ends, by the rules of tables/end_key.h. It needs the files'
// nodes to be loaded, and the source's references to hold the keys that are given or usual. Errors do not name the
// file.
class EndResolver {
 public:
  EndResolver(SourceReader& reader, KeyLinker& linker, KnownNodes& known, ImportSource& source, RoleGuess& roles)
      : reader_(reader), linker_(linker), known_(known), source_(source), roles_(roles) {}

  // Before the columns of a plain header are reviewed: tells the RoleGuess which keys the header points to, and whether
  // the file is the table of nodes that an earlier import has stored. Returns the index for the review of each end.
  Result<std::array<IndexName, 2>> add_evidence();
  // Once the columns are final: makes the references final. Returns warnings.
  Result<std::vector<std::string>> decide();

 private:
  struct End {
    size_t side = 0;
    std::string column, label;
    const std::vector<std::string>* sample = nullptr;  // null if the format has no header
    bool has_given_label = false;
    bool is_open = false;  // neither the command nor the header has given the key
  };

  End end_at(size_t side) const;
  KeyLinker::Index& index_of(const End& end) const { return linker_.index(source_.mapping.references[end.side].key); }
  bool finds_nodes(const End& end) const;
  bool lacks_key(const End& end) const;
  std::string option_with(const std::array<std::string, 2>& ends) const;
  std::string option_with_key(const End& end, const std::string& key) const;

  Result<bool> is_unique(const std::string& label, const std::string& key);
  Result<std::string> key_of_stored_table(const End& end);
  Result<std::string> key_suggested_by_header(const End& end);

  Result<std::string> other_label_of(const End& end);
  Status check_labels();
  Status use_key(const End& end, const std::string& key);
  Status add_candidate(const End& end, const std::string& key, bool is_named, KeyChoice* choice);
  Status count_ends(const End& end, KeyChoice* choice);
  Result<std::string> key_named_by(const End& end);
  Result<std::vector<std::string>> best_keys(const End& end, const std::vector<std::string>& proposed);
  Error describe_tie(const std::array<std::vector<std::string>, 2>& keys) const;
  Status choose_keys();
  Status check_key(const End& end);

  SourceReader& reader_;
  KeyLinker& linker_;
  KnownNodes& known_;
  ImportSource& source_;
  RoleGuess& roles_;
  std::vector<std::string> warnings_;
};

}  // namespace graft::tools
