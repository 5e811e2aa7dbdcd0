#pragma once

// Changes databases and aliases in a statement's transaction, for commands and for TuGraph's procedures. Checks that
// the caller may do it. Throws QueryError.

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "cypher/access/access_editor.h"
#include "graph/access/database_records.h"
#include "graph/read/stored_format.h"
#include "graph/write/kept_changes.h"

namespace graft::cypher {

// kUnsupported, with the remedy, while the cluster's format is older.
void require_format(const QueryContext& context, uint8_t format, std::string_view what);
void require_format_for(const QueryContext& context, const graph::DatabaseOptions& options);  // likewise
graph::Dropping dropping_now(const QueryContext& context);                                    // by the statement's user

// A new name as it is stored: by Neo4j's rules, which fold it to lower case, or by TuGraph's, which do not.
std::string checked_database_name(std::string_view name);
std::string checked_graph_name(std::string_view name);

// Existing databases may be named by an alias.
class DatabaseEditor {
 public:
  using IfThere = AccessEditor::IfThere;
  explicit DatabaseEditor(QueryContext& context) : context_(context) {}

  // name: a checked one. A database that is replaced keeps its aliases.
  void create(const std::string& name, graph::DatabaseOptions options, IfThere if_there = IfThere::kFail);
  // An unfinished database for the server to fill, and to put in the place of one that it replaces: see DatabaseCopy.
  void create_copy(const std::string& name, const std::function<void(graph::DatabaseOptions*)>& set_options,
                   IfThere if_there);
  // An empty database that refuses clients (graph/write/database_changes.h). The caller checks the rights.
  graph::DatabaseNo create_unfinished(const std::string& name, graph::DatabaseOptions options);
  void drop(const std::string& name, bool if_exists, bool with_aliases, bool destroy = false);
  // id: nullopt for the newest of that name. new_name: a checked one; empty for the old one.
  void undrop(const std::string& name, const std::optional<std::string>& id, const std::string& new_name);
  void purge(const std::string& name, const std::optional<std::string>& id, bool if_exists);
  void set_stopped(const std::string& name, bool stopped);
  // change_options: null if they stay.
  void alter(const std::string& name, bool if_exists, std::optional<bool> read_only,
             const std::function<void(graph::DatabaseOptions*)>& change_options);

  void create_alias(const std::string& alias, const std::string& target, IfThere if_there);
  void alter_alias(const std::string& alias, const std::string& target, bool if_exists);
  void drop_alias(const std::string& alias, bool if_exists);

 private:
  const graph::GraphView& view() const { return context_.view(); }
  std::optional<graph::DatabaseRecord> find(const std::string& name, bool if_exists) const;
  graph::DatabaseRecord known(const std::string& name) const;
  bool has_alias(const std::string& alias, bool if_exists) const;
  uint64_t now_ms() const;
  graph::GraphMutations& writer();
  bool may_create(const std::optional<graph::DatabaseRecord>& before, const std::string& name, IfThere if_there) const;
  graph::DatabaseNo add(graph::DatabaseRecord database);
  void erase(const graph::DatabaseRecord& database, bool destroy = false);
  void copy_at_once(graph::DatabaseNo source, graph::DatabaseRecord copy, bool replaces);
  std::optional<graph::KeptGraph> find_dropped(const std::string& name, const std::optional<std::string>& id) const;

  QueryContext& context_;
};

}  // namespace graft::cypher
