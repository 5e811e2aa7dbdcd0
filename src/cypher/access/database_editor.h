#pragma once

// Changes databases and aliases in a statement's transaction, for commands and for TuGraph's procedures. Checks the
// user's privileges. Throws QueryError.

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "cypher/access/access_editor.h"
#include "graph/access/database_records.h"
#include "graph/write/databases/database_description.h"
#include "graph/write/databases/kept_changes.h"

namespace graft::cypher {

// Throws kUnsupported if the cluster's format is older than `format`. `what` names the feature in the message.
void require_format(const QueryContext& context, uint8_t format, std::string_view what);
graph::Dropping dropping_now(const QueryContext& context);  // describes a drop by the statement's user at this time

// Validate a new name and return its stored form. checked_database_name() follows Neo4j's rules and folds to lower
// case; checked_graph_name() follows TuGraph's and preserves case.
std::string checked_database_name(std::string_view name);
std::string checked_graph_name(std::string_view name);

// Existing databases may be named by an alias.
class DatabaseEditor {
 public:
  using IfThere = AccessEditor::IfThere;
  explicit DatabaseEditor(QueryContext& context) : context_(context) {}

  // `name` must come from checked_database_name() or checked_graph_name(). A replaced database keeps its aliases.
  void create(const std::string& name, graph::DatabaseOptions options, IfThere if_there = IfThere::kFail);
  void create_composite(const std::string& name, graph::DatabaseOptions options, IfThere if_there);
  // CREATE DATABASE ... AS COPY OF. Copies at once if the source's pages can be shared. Otherwise creates an unfinished
  // database for the server to fill (see DatabaseCopy). The server also completes a database FROM TEMPLATE.
  void create_copy(const std::string& name, const std::function<void(graph::DatabaseOptions*)>& set_options,
                   IfThere if_there, bool from_template);
  // An empty database that refuses clients (graph/write/databases/database_changes.h). The caller checks the rights.
  graph::DatabaseNo create_unfinished(const std::string& name, graph::DatabaseOptions options);
  void drop(const std::string& name, bool if_exists, bool with_aliases, bool destroy = false);
  void drop_composite(const std::string& name, bool if_exists, bool with_aliases);
  // Without `id`, restores the most recently dropped database called `name`. `new_name` must be validated, or empty to
  // keep the old name.
  void undrop(const std::string& name, const std::optional<std::string>& id, const std::string& new_name);
  void purge(const std::string& name, const std::optional<std::string>& id, bool if_exists);
  void set_stopped(const std::string& name, bool stopped);
  // A null `change_options` leaves the options unchanged.
  void alter(const std::string& name, bool if_exists, std::optional<bool> read_only,
             const std::function<void(graph::DatabaseOptions*)>& change_options);

  // `properties` is a map or null. alter_alias() leaves a missing target and null properties as they are.
  void create_alias(const std::string& alias, const std::string& target, const graph::Value& properties,
                    IfThere if_there);
  void alter_alias(const std::string& alias, const std::optional<std::string>& target, const graph::Value& properties,
                   bool if_exists);
  void drop_alias(const std::string& alias, bool if_exists);

 private:
  const graph::GraphView& view() const { return context_.view(); }
  std::optional<graph::DatabaseRecord> find(const std::string& name, bool if_exists) const;
  graph::DatabaseRecord known(const std::string& name) const;
  bool has_alias(const std::string& alias, bool if_exists) const;
  uint64_t now_ms() const;
  graph::GraphMutations& writer();
  bool may_create(const std::optional<graph::DatabaseRecord>& before, const std::string& name, IfThere if_there,
                  bool composite = false) const;
  void require_outside_composites(const std::string& name) const;
  void put_alias(const std::string& alias, const std::string& target);
  void put_alias_properties(const std::string& alias, const graph::Value& properties);
  graph::DatabaseNo add(graph::DatabaseRecord database);
  void erase(const graph::DatabaseRecord& database, bool destroy = false);
  void share_pages(const graph::GraphView& source, graph::DatabaseNo target);
  void copy_at_once(const graph::GraphView& source, graph::DatabaseNo target, const std::string& name,
                    const graph::DatabaseDescription& description);
  std::optional<graph::KeptGraph> find_dropped(const std::string& name, const std::optional<std::string>& id) const;

  QueryContext& context_;
};

}  // namespace graft::cypher
