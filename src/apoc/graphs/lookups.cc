// Procedures that find or count entities, most of them with a Cypher statement: apoc.search, stats, lock and others.
#include <fmt/format.h>

#include <map>
#include <set>

#include "apoc/functions/json_value.h"
#include "apoc/procedures/definition.h"
#include "apoc/procedures/path_filters.h"
#include "cypher/functions/unicode.h"
#include "cypher/procedures/entity_changes.h"
#include "graph/access/access_rights.h"
#include "graph/value/cypher_text.h"

namespace graft::cypher::apoc {
namespace {

std::string search_operator(std::string_view given) {
  std::string name = to_lower(trim(given, TrimSide::kBoth));
  constexpr std::string_view kKnown = "exact, starts with, ends with, contains, <, >, =, <>, <=, >=, =~";
  if (std::ranges::count(split_text(kKnown, ", "), name) == 0)
    throw_error(ErrorCode::kArgument, fmt::format("The operator must be one of these: {}", kKnown));
  return name == "exact" ? "=" : name;
}

// Each label and property has its own statement, so that it can use its index. `ending` gets all hits as n, label, key.
ProcedureFunction searching(const char* ending) {
  return [ending](const ProcedureCall& call) {
    const Value wanted = map_of(call.query, parsed_if_text(call.query, call.arguments[0]));
    const std::string comparison = search_operator(call.arguments[1].as_string());
    List hits;
    for (const auto& [label, keys] : wanted.as_map()) {
      for (const Value& key : one_or_many(keys)) {
        const std::string statement =
            fmt::format("MATCH (n:{}) WHERE n.{} {} $0 RETURN [n, $1, $2]", graph::quoted_name(label),
                        graph::quoted_name(string_argument(key)), comparison);
        const Row arguments = {call.arguments[2], Value::string(label), key};
        for (const Row& row : rows_of(call.query, statement, arguments)) push(call.query, row[0], &hits);
      }
    }
    return make_rows(
        rows_of(call.query, fmt::format("UNWIND $0 AS hit WITH hit[0] AS n, hit[1] AS label, hit[2] AS key {}", ending),
                {Value::list(hits)}));
  };
}

// As in APOC, only indexed properties are counted. An empty label or key stands for all.
Rows distinct_counts(const ProcedureCall& call) {
  const graph::Catalog& catalog = call.query.view().catalog();
  const auto wanted = [&](size_t i, std::string_view name) {
    return call.arguments[i].as_string().empty() || call.arguments[i].as_string() == name;
  };
  std::set<std::pair<std::string, std::string>> indexed;
  for (const graph::IndexDefinition& index : catalog.indexes()) {
    if (index.entity != graph::EntityKind::kNode) continue;
    for (const uint32_t label : index.labels_or_types)
      for (const uint32_t key : index.keys) indexed.emplace(catalog.label_name(label), catalog.property_key_name(key));
  }
  std::vector<Row> rows;
  for (const auto& [label, key] : indexed) {
    if (!wanted(0, label) || !wanted(1, key)) continue;
    const std::string statement =
        fmt::format("MATCH (n:{0}) WHERE n.{1} IS NOT NULL RETURN $0, $1, n.{1} AS v, count(*) ORDER BY v",
                    graph::quoted_name(label), graph::quoted_name(key));
    std::ranges::move(rows_of(call.query, statement, {Value::string(label), Value::string(key)}),
                      std::back_inserter(rows));
  }
  return make_rows(std::move(rows));
}

Row degree_statistics(QueryContext& context, std::string_view type, bool incoming, bool outgoing) {
  const std::string link = type.empty() ? "" : ":" + graph::quoted_name(type);
  // All columns are aggregates, so an empty graph gives a row too.
  std::string statement = fmt::format("MATCH (n) WITH COUNT {{ (n){}-[{}]-{}() }} AS d RETURN ", incoming ? "<" : "",
                                      link, outgoing ? ">" : "");
  for (const double share : {0.5, 0.75, 0.9, 0.95, 0.99, 0.999})
    statement += fmt::format("coalesce(percentileDisc(d, {}), 0), ", share);
  Row row = rows_of(context, statement + "coalesce(max(d), 0), coalesce(min(d), 0), coalesce(avg(d), 0.0)")[0];
  const Value total = rows_of(context, fmt::format("MATCH ()-[{}]->() RETURN count(*)", link))[0][0];
  const char* const direction = incoming ? "INCOMING" : outgoing ? "OUTGOING" : "BOTH";
  row.insert(row.begin(), {type.empty() ? Value() : Value::string(type), Value::string(direction), total});
  return row;
}

Rows degrees(const ProcedureCall& call) {
  std::vector<Row> rows;
  for (const std::string_view part : filter_parts(call.arguments[0].as_string(), '|')) {
    if (part != "*") {
      const auto has = [&](char arrow) { return part.starts_with(arrow) || part.ends_with(arrow); };
      rows.push_back(degree_statistics(call.query, trim(part, "<>:` ", TrimSide::kBoth), has('<'), has('>')));
      continue;
    }
    for (const Row& type : names_in_use(call, graph::EntityKind::kRelationship))
      for (const bool incoming : {false, true})
        rows.push_back(degree_statistics(call.query, type[0].as_string(), incoming, !incoming));
  }
  return make_rows(std::move(rows));
}

constexpr const char* kRegression = R"(
  MATCH (n:$($0)) WITH n[$2] * 1.0 AS x, n[$1] * 1.0 AS y WHERE x + y IS NOT NULL
  WITH collect([x, y]) AS points, coalesce(avg(x), 0.0 / 0) AS x, coalesce(avg(y), 0.0 / 0) AS y
  WITH x, y, reduce(s = 0.0, p IN points | s + (p[0] - x) ^ 2) AS xx, reduce(s = 0.0, p IN points | s + (p[1] - y) ^ 2) AS yy,
    reduce(s = 0.0, p IN points | s + (p[0] - x) * (p[1] - y)) AS xy
  RETURN xy * xy / (xx * yy), x, y, xy / xx)";

// Each argument is a list of nodes or of relationships. The statement waits for its locks after its run.
template <bool kExclusive>
Rows lock_entities(const ProcedureCall& call) {
  const graph::AccessRights* const rights = call.query.options().procedure_context.rights;
  if (rights != nullptr && !rights->may_write_anything()) return make_rows({});  // a mere reader may hold up nobody
  const graph::GraphView& view = call.query.view().everything();
  for (const Value& list : call.arguments) {
    if (list.is_null()) continue;
    for (const Value& entity : list.items()) {
      QueryContext::tick();
      if (entity.type() == graph::ValueType::kNode)
        view.record_lock(graph::EntityKind::kNode, entity.as_node(), kExclusive);
      else if (entity.type() == graph::ValueType::kRelationship)
        view.record_lock(graph::EntityKind::kRelationship, entity.as_relationship(), kExclusive);
    }
  }
  return make_rows({});
}

Rows get_nodes(const ProcedureCall& call) {
  return row_for_each(call.query, node_list(nodes_in(call, call.arguments[0])));
}

Rows get_relationships(const ProcedureCall& call) {
  return row_for_each(call.query, relationship_list(relationships_in(call, call.arguments[0])));
}

}  // namespace

void add_lookup_procedures(ProcedureRegistry& registry) {
  const std::string search = "(labelPropertyMap :: ANY, operator :: STRING, value :: ",
                    nodes = search + "STRING?) :: (node :: NODE)",
                    reduced = ") :: (id :: INTEGER, labels :: LIST<STRING>, values :: MAP)",
                    exclusive = "Makes writers and other locks of these entities wait until the transaction ends.",
                    shared = "Makes writers of these entities wait until the transaction ends.";
  const ProcedureFunction merged_hits =
      searching("RETURN apoc.node.id(n), collect(DISTINCT label), apoc.map.fromPairs(collect([key, n[key]]))");
  add_procedures(
      registry,
      {{"search.node" + nodes, searching("RETURN DISTINCT n"), "The nodes in which one of several properties matches."},
       {"search.nodeAll" + nodes, searching("RETURN n"), "A node for each of its properties that matches."},
       {"search.nodeReduced" + search + "STRING?" + reduced, merged_hits,
        "The matching labels and properties of each node."},
       {"search.multiSearchReduced" + search + "STRING?" + reduced, merged_hits,
        "The same as apoc.search.nodeReduced."},
       {"search.nodeAllReduced" + search + "ANY" + reduced,
        searching("RETURN apoc.node.id(n), [label], apoc.map.fromValues([key, n[key]])"),
        "A row for each matching label and property of each node."},
       {"schema.properties.distinctCount(label = '' :: STRING, key = '' :: STRING) :: (label :: STRING, key :: STRING, "
        "value :: ANY, count :: INTEGER)",
        distinct_counts, "How many nodes have each value of an indexed property."},
       {"stats.degrees(relTypes = '' :: STRING) :: (type :: STRING, direction :: STRING, total :: INTEGER, p50 :: "
        "INTEGER, p75 :: INTEGER, p90 :: INTEGER, p95 :: INTEGER, p99 :: INTEGER, p999 :: INTEGER, max :: INTEGER, min "
        ":: INTEGER, mean :: FLOAT)",
        degrees, "The distribution of the nodes' degrees."},
       {"math.regr(label :: STRING, propertyY :: STRING, propertyX :: STRING) :: (r2 :: FLOAT, avgX :: FLOAT, avgY :: "
        "FLOAT, slope :: FLOAT)",
        [](const ProcedureCall& call) { return make_rows(rows_of(call.query, kRegression, call.arguments)); },
        "The linear regression of one property on another."},
       {"nodes.get(nodes :: ANY) :: (node :: NODE)", get_nodes, "The nodes with these ids or element ids."},
       {"nodes.rels(rels :: ANY) :: (rel :: RELATIONSHIP)", get_relationships,
        "The relationships with these ids or element ids."},
       {"lock.all(nodes :: LIST<NODE>, rels :: LIST<RELATIONSHIP>)", lock_entities<true>, exclusive, kWrites},
       {"lock.nodes(nodes :: LIST<NODE>)", lock_entities<true>, exclusive, kWrites},
       {"lock.rels(rels :: LIST<RELATIONSHIP>)", lock_entities<true>, exclusive, kWrites},
       {"lock.read.nodes(nodes :: LIST<NODE>)", lock_entities<false>, shared},
       {"lock.read.rels(rels :: LIST<RELATIONSHIP>)", lock_entities<false>, shared}});
}

}  // namespace graft::cypher::apoc
