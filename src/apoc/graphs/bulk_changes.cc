// The procedures that change much of the graph in batches, through apoc.periodic.iterate.
#include <fmt/format.h>

#include "apoc/procedures/definition.h"
#include "cypher/procedures/entity_changes.h"
#include "cypher/procedures/schema_text.h"
#include "graph/catalog/shape_rules.h"
#include "graph/read/proven_rules.h"
#include "graph/value/cypher_text.h"

namespace graft::cypher::apoc {
namespace {

using graph::EntityKind;

// Columns of apoc.periodic.iterate. Those before kWasTerminated are also the first columns of a renaming.
enum IterateColumn : uint8_t { kTotal = 1, kErrorMessages = 7, kWasTerminated = 10 };

// Both statements get `given` as $0.
Row iterate(const ProcedureCall& call, std::string_view source, std::string_view action, int64_t batch_size,
            const Value& given = {}) {
  const Value config = make_map({{"batchSize", Value::integer(batch_size)}, {"params", make_map({{"0", given}})}});
  Row row;
  delegate(call, "apoc.periodic.iterate", {Value::string(source), Value::string(action), config})->next(&row);
  return row;
}

// For the procedures that have no column for errors.
Value total_or_failure(const Row& iterated) {
  const Map& errors = iterated[kErrorMessages].as_map();
  if (!errors.empty()) throw_error(ErrorCode::kArgument, errors[0].first);
  return iterated[kTotal];
}

std::string name_at(const ProcedureCall& call, size_t i) { return graph::quoted_name(call.arguments[i].as_string()); }

struct Renaming {
  EntityKind kind;
  bool of_property;
  // In these parts of statements, e is the entity, {0} the old name and {1} the new name.
  std::string_view condition, action;

  Rows operator()(const ProcedureCall& call) const {
    const auto filled = [&](std::string_view text) {
      return fmt::format(fmt::runtime(text), name_at(call, 0), name_at(call, 1));
    };
    const char* const all = kind == EntityKind::kNode ? "MATCH (e)" : "MATCH ()-[e]->()";
    const Value& chosen = call.arguments[2];
    const std::string source = fmt::format(
        "{} WHERE {} RETURN e", chosen.list_size() > 0 ? "UNWIND $0 AS e WITH DISTINCT e" : all, filled(condition));
    if (call.query.view().restriction() != nullptr) {
      const Row arguments = {chosen};
      for (const Row& row : rows_of(call.query, source, arguments)) require_nothing_lost(call, row[0]);
    }
    const int64_t batch_size = ApocConfig(value_at(call.arguments, 3)).integer("batchSize", 100'000);
    Row row = iterate(call, source, filled(action), batch_size, chosen);
    row.resize(kWasTerminated);
    add_schema_with_old_name(call.query.view().catalog(), call.arguments[0].as_string(), &row);
    return make_rows({row});
  }

  void require_nothing_lost(const ProcedureCall& call, const Value& entity) const {
    const graph::GraphView& view = call.query.view();
    const uint64_t id = kind == EntityKind::kNode ? nodes_in(call, entity)[0] : relationships_in(call, entity)[0];
    const auto key = view.everything().catalog().property_key(call.arguments[1].as_string());
    if (of_property && key) require_visible_property(view, kind, id, *key);
    if (!of_property && kind == EntityKind::kRelationship) require_wholly_visible(view, kind, id);
  }

  void add_schema_with_old_name(const graph::Catalog& catalog, std::string_view name, Row* row) const {
    const auto token = of_property                 ? catalog.property_key(name)
                       : kind == EntityKind::kNode ? catalog.label(name)
                                                   : catalog.type(name);
    const auto has_name = [&](const auto& rule, const std::vector<uint32_t>& labels) {
      return token && rule.entity == kind && std::ranges::count(of_property ? rule.keys : labels, *token) > 0;
    };
    List constraints, indexes;
    for (const graph::ConstraintDefinition& c : graph::proven_constraints(catalog))
      if (has_name(c, {c.label_or_type})) constraints.push_back(Value::string(constraint_text(catalog, c)));
    for (const graph::IndexDefinition& index : catalog.indexes())
      if (has_name(index, index.labels_or_types)) indexes.push_back(Value::string(index_text(catalog, index)));
    row->insert(row->end(), {Value::list(constraints), Value::list(indexes)});
  }
};

Rows categorize(const ProcedureCall& call) {
  const Row& a = call.arguments;
  require_unrestricted(call.query.view());
  const std::string source = name_at(call, 0), label = name_at(call, 3), target = name_at(call, 4);
  if (!call_function(call.query, "apoc.schema.node.constraintExists", {a[3], Value::list({a[4]})}).as_boolean()) {
    throw_error(
        ErrorCode::kArgument,
        fmt::format(
            "The categories need a constraint. Run this first: CREATE CONSTRAINT FOR (n:{}) REQUIRE n.{} IS UNIQUE",
            label, target));
  }
  std::string action = fmt::format("MERGE (c:{} {{{}: n.{}}}) MERGE (n){}-[:{}]-{}(c)", label, target, source,
                                   a[2].as_boolean() ? "" : "<", name_at(call, 1), a[2].as_boolean() ? ">" : "");
  for (const Value& key : a[5].items()) {
    if (equivalent(key, a[4])) continue;
    append(call.query,
           fmt::format(" SET c.{0} = coalesce(c.{0}, n.{0}) SET n.{0} = nullIf(n.{0}, c.{0})",
                       graph::quoted_name(string_argument(key))),
           &action);
  }
  total_or_failure(iterate(call, fmt::format("MATCH (n) WHERE n.{} IS NOT NULL RETURN n", source),
                           fmt::format("CALL (n) {{ {} REMOVE n.{} }}", action, source), a[6].as_integer()));
  return make_rows({});
}

Rows delete_nodes(const ProcedureCall& call) {
  const std::vector<graph::NodeId> nodes = nodes_in(call, call.arguments[0]);
  for (const graph::NodeId node : nodes) require_wholly_visible(call.query.view(), EntityKind::kNode, node);
  return make_rows({{total_or_failure(iterate(call, "UNWIND $0 AS n RETURN DISTINCT n", "DETACH DELETE n",
                                              call.arguments[1].as_integer(), node_list(nodes)))}});
}

void drop_schema(QueryContext& context) {
  if (std::ranges::any_of(context.view().catalog().constraints(), &graph::ConstraintDefinition::dependent))
    rows_of(context, "CYPHER 25 ALTER CURRENT GRAPH TYPE SET {}", {}, QueryType::kSchema);
  for (const char* kind : {"CONSTRAINT", "INDEX"}) {
    for (const Row& row : rows_of(context, fmt::format("SHOW ALL {} YIELD name, type WHERE type <> 'LOOKUP'", kind)))
      rows_of(context, fmt::format("DROP {} {}", kind, graph::quoted_name(row[0].as_string())), {}, QueryType::kSchema);
  }
}

// The schema goes after the data, so that data which stays keeps its rules. Only the minimums go first, because a batch
// would leave nodes without their relationships. A trial lets a refusal come before any change.
void prepare_to_drop_schema(const ProcedureCall& call) {
  bool is_allowed = !call.batches->commits();  // otherwise an error rolls the whole statement back
  if (!is_allowed) {
    const Status trial = call.batches->run([&] {
      drop_schema(call.query);
      is_allowed = true;
      throw_error(ErrorCode::kProcedureCallFailed, "This error rolls the trial back.");
    });
    if (!is_allowed) unwrap(trial);
  }
  unwrap(call.batches->run([&] {
    for (const graph::ConstraintDefinition& rule : graph::proven_constraints(call.query.view().catalog())) {
      if (graph::is_minimum(rule))
        rows_of(call.query, "DROP CONSTRAINT " + graph::quoted_name(rule.name), {}, QueryType::kSchema);
    }
  }));
}

Rows truncate_graph(const ProcedureCall& call) {
  require_unrestricted(call.query.view());
  const ApocConfig config(call.arguments[0]);
  const int64_t batch_size = config.integer("batchSize", 10'000);
  const bool drops_schema = config.flag("dropSchema", false);
  if (drops_schema) prepare_to_drop_schema(call);
  total_or_failure(iterate(call, "MATCH ()-[r]->() RETURN r", "DELETE r", batch_size));
  total_or_failure(iterate(call, "MATCH (n) RETURN n", "DETACH DELETE n", batch_size));
  if (drops_schema) unwrap(call.batches->run([&] { drop_schema(call.query); }));
  return make_rows({});
}

}  // namespace

void add_bulk_procedures(ProcedureRegistry& registry) {
  const std::string
      totals =
          " :: (batches :: INTEGER, total :: INTEGER, timeTaken :: INTEGER, committedOperations :: INTEGER, "
          "failedOperations :: INTEGER, failedBatches :: INTEGER, retries :: INTEGER, errorMessages :: MAP, batch :: "
          "MAP, operations :: MAP, constraints :: LIST<STRING>, indexes :: LIST<STRING>)",
      of_nodes = "nodes = [] :: LIST<NODE>, config = {} :: MAP)" + totals,
      of_links = "rels = [] :: LIST<RELATIONSHIP>, config = {} :: MAP)" + totals;
  // TuGraph's dialect gives startNode() and endNode() another meaning.
  constexpr std::string_view kHas = "e.{0} IS NOT NULL",
                             kMove = "WITH e, e.{0} AS value REMOVE e.{0} SET e.{1} = value",
                             kRetype =
                                 "WITH e, apoc.rel.startNode(e) AS a, apoc.rel.endNode(e) AS b, apoc.any.properties(e) "
                                 "AS p DELETE e CREATE (a)-[r:{1}]->(b) SET r = p";
  add_procedures(
      registry,
      {{"refactor.rename.label(oldLabel :: STRING, newLabel :: STRING, nodes = [] :: LIST<NODE>)" + totals,
        Renaming{EntityKind::kNode, false, "e:{0}", "REMOVE e:{0} SET e:{1}"},
        "Renames a label of the given nodes, or of all.", kRunsBatches},
       {"refactor.rename.type(oldType :: STRING, newType :: STRING, " + of_links,
        Renaming{EntityKind::kRelationship, false, "e:{0}", kRetype},
        "Renames the type of the given relationships, or of all.", kRunsBatches},
       {"refactor.rename.nodeProperty(oldName :: STRING, newName :: STRING, " + of_nodes,
        Renaming{EntityKind::kNode, true, kHas, kMove}, "Renames a property of the given nodes, or of all.",
        kRunsBatches},
       {"refactor.rename.typeProperty(oldName :: STRING, newName :: STRING, " + of_links,
        Renaming{EntityKind::kRelationship, true, kHas, kMove},
        "Renames a property of the given relationships, or of all.", kRunsBatches},
       {"refactor.categorize(sourceKey :: STRING, type :: STRING, outgoing :: BOOLEAN, label :: STRING, targetKey :: "
        "STRING, copiedKeys :: LIST<STRING>, batchSize :: INTEGER)",
        categorize, "Replaces a property by a relationship to a node that stands for its value.", kRunsBatches},
       {"nodes.delete(nodes :: ANY, batchSize :: INTEGER) :: (value :: INTEGER)", delete_nodes,
        "Deletes nodes with their relationships, in batches.", kRunsBatches},
       {"periodic.truncate(config = {} :: MAP)", truncate_graph,
        "Deletes the whole graph in batches, and with dropSchema also its indexes and constraints.",
        kRunsBatches | kChangesSchema}});
}

}  // namespace graft::cypher::apoc
