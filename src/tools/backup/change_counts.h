#pragma once

// Counts the changes of a commit from its change set alone (docs/internals/file-formats.md).

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "graph/write/staged_changes.h"

namespace graft::tools {

struct ChangeCounts {
  std::string database;  // the database that the commit changed, created or dropped; may be empty
  uint64_t nodes_created = 0, nodes_deleted = 0, relationships_created = 0, relationships_deleted = 0;
  uint64_t properties_set = 0;  // includes removed properties, but not the properties of new entities
  uint64_t labels_added = 0, labels_removed = 0;
  uint64_t schema_changes = 0;  // indexes, constraints and the schemas of labels
  uint64_t access_changes = 0;  // users and roles
  uint64_t databases_created = 0, databases_dropped = 0;
  uint64_t database_changes = 0;  // options, state and aliases
  uint64_t cluster_changes = 0;   // members, format and the like
  uint64_t graph_drops = 0;
  uint64_t dropped_entities = 0;  // the nodes and relationships that the dropped graphs and databases had
  uint64_t unread_bytes = 0;      // of changes that could not be counted: the first parts of the commit are missing

  // A measure for ordering commits by size. Returns 0 for a commit that only prepares or completes another commit, such
  // as a slice of an index build or a step of a restore.
  uint64_t size() const;
  std::string text() const;  // "3 nodes deleted, 2 relationships deleted"
  std::string json() const;  // the members of an object, without its braces
};

// Pass the change sets in log order, because the counter keeps the parts of a large commit until the commit takes
// effect.
class ChangeCounter {
 public:
  struct Database {
    std::string name;
    int64_t entities = 0;  // nodes and relationships, because the log does not say how much a drop removes
    bool is_unfinished = false;
  };
  using Databases = std::map<uint64_t, Database>;  // by number

  explicit ChangeCounter(Databases databases = {}) : databases_(std::move(databases)) {}

  ChangeCounts count(std::string_view change_set, graph::DatabaseNo database);  // safe on any bytes
  size_t databases() const;                                                     // includes dropped databases
  const std::string& name_of(graph::DatabaseNo database) { return databases_[database].name; }  // empty: unknown

 private:
  void add(std::string_view change_set, Database& database, bool in_parts, ChangeCounts* counts);
  void add_record(std::string_view key, std::string_view value, ChangeCounts* counts);

  Databases databases_;
  graph::DatabaseNo subject_ = 0;  // the database that the current commit has changed, created or dropped last
  std::map<graph::StagedId, std::string> parts_;  // the concatenated parts of each unfinished large commit
};

}  // namespace graft::tools
