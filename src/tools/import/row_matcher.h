#pragma once

#include <absl/container/flat_hash_map.h>

#include "tables/row_parser.h"
#include "tools/client/client.h"
#include "tools/import/known_nodes.h"

namespace graft::tools {

// For --merge: finds the stored node or relationship that each row stands for, and tells whether the row changes it.
// It reads the keys of a label or type once, and so needs no index. For one thread.
class RowMatcher {
 public:
  explicit RowMatcher(Client& database) : database_(database) {}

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
  // For the new links of a foreign key, before any row is stored: notes the relationships without properties that lead
  // to the one of `parents` that the stored value of `column` names.
  Status find_former_links(const ImportBatch& links, bool reverse, const std::string& column, const IdSpace& parents);
  // For links whose rows the database has accepted.
  void confirm_new_links(const ImportBatch& links, bool reverse);
  // Once all rows have been matched: deletes the former links that no row states, and returns their number.
  Result<uint64_t> delete_former_links(bool only_confirmed);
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
    uint64_t ends = 0;           // their checksum
    uint32_t pass = 0;           // the last one in which a row had the key
    bool is_ambiguous = false;
  };
  using Entries = absl::flat_hash_map<std::pair<uint64_t, uint64_t>, Entry>;  // by a hash of the key

  Status check_table(const ImportSource& table, const std::vector<ImportSource>& all,
                     const std::vector<std::string>& labels, const std::vector<std::string>& types) const;
  Result<Entries*> entries_of(const Identity& identity);
  std::string match_row(const Identity& identity, const ImportBatch& batch, Entries* entries,
                        ImportBatch::Row* row) const;

  Client& database_;
  std::map<Identity, Entries> entries_;
  struct FormerLink {
    int64_t id;
    const Entries* entries;
    Entries::key_type key;
    bool is_confirmed = false;
  };
  std::multimap<graph::NodeId, FormerLink> former_links_;  // by the node that has the foreign key
  uint32_t pass_ = 1;
};

}  // namespace graft::tools
