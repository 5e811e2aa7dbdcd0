#include "cypher/functions/graph_names.h"

#include <fmt/format.h>

#include "base/utf8.h"
#include "cypher/functions/function_helpers.h"
#include "cypher/functions/moment_text.h"
#include "graph/access/access_rights.h"
#include "graph/value/element_id.h"

namespace graft::cypher {
namespace {

// The records of databases belong to no graph, so these functions also work in a session that has none.
const graph::GraphView& records_of(const QueryContext& context) {
  const graph::GraphView* const view = context.options().procedure_context.view;
  if (view == nullptr) throw_error(ErrorCode::kSemantic, "This expression lists databases and cannot be used here");
  return *view;
}

bool has_access_to(const QueryContext& context, std::string_view database) {
  const graph::AccessRights* rights = context.options().procedure_context.rights;
  return rights == nullptr || rights->allows_in(database, graph::PrivilegeAction::kAccess);
}

// A missing graph and a forbidden one get the same error, so that the error does not reveal which names exist.
[[noreturn]] void refuse_unknown_graph(std::string_view text) {
  constexpr size_t kShown = 80;  // bytes
  throw_error(ErrorCode::kDatabaseNotFound,
              fmt::format("Graph not found: '{}' belongs to no database that this user may access. RETURN "
                          "graph.names() lists the graphs.",
                          abbreviated(text, kShown)));
}

graph::Value names_of_graphs(QueryContext& context, Arguments) {
  return accessible_graphs(context, context.options().composite);
}

graph::Value properties_of_graph(QueryContext& context, Arguments args) {
  const std::string_view name = string_argument(args[0]);
  const std::optional<graph::DatabaseRecord> database = graph::find_database(records_of(context), name);
  const std::optional<graph::DatabaseRecord> composite = graph::composite_around(records_of(context), name);
  if (!database || !has_access_to(context, database->name) || (composite && !has_access_to(context, composite->name)))
    refuse_unknown_graph(name);
  return graph::alias_properties(records_of(context), name);
}

// Clients get the element id of an entity from a part in the past with "@moment" at its end.
graph::Value database_of_element(QueryContext& context, Arguments args) {
  const std::string_view text = string_argument(args[0]), id = split_moment(text).name;
  const std::optional<graph::DatabaseNo> number = graph::database_in_element_id(id);
  if (!number) throw_error(ErrorCode::kArgument, "db.nameFromElementId() takes a result of elementId().");
  const std::optional<graph::DatabaseRecord> database = graph::database_by_number(records_of(context), *number);
  if (!database || !has_access_to(context, database->name)) refuse_unknown_graph(text);
  return graph::Value::string(database->name + std::string(text.substr(id.size())));
}

}  // namespace

graph::Value accessible_graphs(QueryContext& context, std::string_view composite) {
  context.refuse_briefly();  // there may be many
  graph::List names;
  const auto add = [&](const std::string& name, const std::string& database) {
    context.tick();
    if (has_access_to(context, database)) names.push_back(graph::Value::string(name));
  };
  if (composite.empty()) {
    for (const graph::DatabaseRecord& database : graph::all_databases(records_of(context))) {
      if (!database.composite && !database.copying) add(database.name, database.name);
    }
  } else {
    for (const auto& [alias, target] : graph::aliases_within(records_of(context), composite)) add(alias, target);
  }
  return graph::Value::list(std::move(names));
}

void add_graph_name_functions(FunctionTable& t) {
  constexpr FunctionEffects kReadsNames{GraphReach::kNothing, Stability::kStatement, false};
  t.scalar("graph.names() :: LIST<STRING>", "Graph", names_of_graphs,
           "The constituents of a composite database, or else all standard databases, as far as the user may access "
           "them.",
           kReadsNames);
  t.scalar("graph.propertiesByName(graphName :: STRING) :: MAP", "Graph", properties_of_graph,
           "The properties of an alias.", kReadsNames);
  t.scalar("db.nameFromElementId(elementId :: STRING) :: STRING", "Database", database_of_element,
           "The name of the database to which an element id belongs.", kReadsNames);
}

}  // namespace graft::cypher
