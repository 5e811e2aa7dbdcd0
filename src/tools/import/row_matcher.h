#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/container/flat_hash_set.h>

#include "tables/row_parser.h"
#include "tools/client/client.h"
#include "tools/import/import_journal.h"
#include "tools/import/known_nodes.h"

namespace graft::tools {

// For --merge: finds the stored node or relationship that each row stands for, and tells whether the row changes it.
// It reads the keys of a label or type once, and so needs no index. For one thread.
class RowMatcher {
 public:
  explicit RowMatcher(ImportJournal& journal) : journal_(journal), database_(journal.client()) {}

  // Call this before any source of a folder or a database is read. Lets its foreign keys find the stored nodes. Fails
  // if the tables have changed in a way that would leave rows unlinked, or store them twice.
  Status prepare_tables(const std::vector<ImportSource>& sources, KnownNodes& known, KeyLinker* linker);
  // Call this before the source's types are inferred. Settles its key, and gives its columns their stored types.
  Status prepare(ImportSource& source);
  // Sets Row::stored. Rejects and removes the rows whose key is missing, repeated or ambiguous. `source` is null for
  // the relationships of a foreign key.
  Status match(graph::EntityKind entity, const ImportSource* source, ImportBatch* batch);
  // Removes the rows that would change nothing. A value that equals the stored one takes the stored form.
  Status drop_unchanged(graph::EntityKind entity, ImportBatch* batch);
  // For the rows of nodes that the sink has accepted: notes the stored nodes whose foreign keys they state.
  void note_foreign_keys(const ImportSource& source, const ImportBatch& batch);
  void note_dangling(const SourceReference& reference, graph::NodeId node) {
    stated_keys_[&reference].dangling.insert(node);
  }
  // Once all rows have been matched, and before any is stored: finds the former links of the noted nodes. Such a link
  // has no properties, leads to the parent that the stored foreign key names, and is stated by no row. A dangling
  // key states the link that it names, since the files may leave out a stored parent.
  Status find_former_links();
  bool has_former_links() const;
  // Fails if a minimum counts relationships of a former link's type.
  Status check_no_minimum_on_former_links(const graph::CatalogData& catalog) const;
  // Deletes the former links, and returns their number. With `only_noted`, those of the nodes that have been noted
  // again since the last call.
  Result<uint64_t> delete_former_links(bool only_noted);
  void start_over() { ++pass_; }  // the rows will come again

 private:
  // What identifies the entities of one label or type.
  struct Identity {
    graph::EntityKind entity;
    std::string name;
    std::vector<std::string> properties;
    bool has_ends = false;
    auto operator<=>(const Identity&) const = default;
  };
  struct Entry {
    uint64_t id = graph::kNoId;  // of the stored entity
    graph::NodeId start = graph::kNoId, end = graph::kNoId;
    uint32_t pass = 0;  // the last one in which a row had the key
    bool is_ambiguous = false;
  };
  using Entries = absl::flat_hash_map<std::pair<uint64_t, uint64_t>, Entry>;  // by a hash of the key
  // A foreign key for which rows have values.
  struct StatedKey {
    std::vector<std::string> properties;
    absl::flat_hash_map<graph::NodeId, graph::List> owners;  // the stored nodes of those rows, with the rows' values
    absl::flat_hash_set<graph::NodeId> dangling;
    absl::flat_hash_map<graph::NodeId, std::vector<int64_t>> former_links;  // by their owners
  };

  Status find_former_links(const SourceReference& reference, StatedKey* key);
  Status check_key_is_stored(const ImportSource& source, const std::string& property);
  Status check_other_labels(const Identity& identity, ImportBatch* batch);
  Status check_table(const ImportSource& table, const std::vector<ImportSource>& all,
                     const std::vector<std::string>& labels, const std::vector<std::string>& types) const;
  Result<Entries*> entries_of(const Identity& identity);
  std::string match_row(const Identity& identity, const ImportBatch& batch, Entry* entry, ImportBatch::Row* row) const;

  ImportJournal& journal_;
  Client& database_;
  std::map<Identity, Entries> entries_;
  std::map<const SourceReference*, StatedKey> stated_keys_;
  uint32_t pass_ = 1;
};

}  // namespace graft::tools
