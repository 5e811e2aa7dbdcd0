// apoc.warmup.run reads the graph, so that the operating system loads its pages into memory.
#include <fmt/format.h>

#include <array>

#include "apoc/procedures/definition.h"

namespace graft::cypher::apoc {
namespace {

// The columns that describe Neo4j's record files have no counterpart in Graft, and stay null.
constexpr std::string_view kWarmupColumns =
    "pageSize totalTime transactionWasTerminated nodesPerPage nodesTotal nodePages nodesTime relsPerPage relsTotal "
    "relPages relsTime relGroupsPerPage relGroupsTotal relGroupPages relGroupsTime propertiesLoaded "
    "dynamicPropertiesLoaded propsPerPage propRecordsTotal propPages propsTime stringPropsPerPage "
    "stringPropRecordsTotal stringPropPages stringPropsTime arrayPropsPerPage arrayPropRecordsTotal arrayPropPages "
    "arrayPropsTime indexesLoaded indexPages indexTime";

void read_index_trees(QueryContext& context) {
  using enum graph::IndexKind;
  for (const graph::IndexDefinition& index : context.view().catalog().indexes()) {
    const bool has_tree = index.kind == kRange || index.kind == kText || index.kind == kPoint;
    if (!has_tree || index.state != graph::IndexState::kOnline) continue;
    const auto entries = context.view().index_range(index.id, nullptr, nullptr, false);
    for (std::array<uint64_t, 1024> ids{}; entries->next(ids) > 0;) context.check();
  }
}

Rows warm_up(const ProcedureCall& call) {
  QueryContext& context = call.query;
  const Row& a = call.arguments;
  Map result{{"transactionWasTerminated", Value::boolean(false)},
             {"propertiesLoaded", a[0]},
             {"dynamicPropertiesLoaded", a[1]},
             {"indexesLoaded", a[2]}};
  const auto timed = [&](const char* column, const std::function<void()>& work) {
    const env::Duration begun = context.monotonic();
    work();
    result.emplace_back(column, Value::integer((context.monotonic() - begun) / std::chrono::milliseconds(1)));
  };
  const auto count = [&](const char* column, const char* statement) {
    result.emplace_back(column, rows_of(context, statement)[0][0]);
  };
  // A plain count(*) would be answered from the statistics, without reading the entities.
  timed("totalTime", [&] {
    timed("nodesTime", [&] { count("nodesTotal", "MATCH (n) RETURN count(labels(n))"); });
    timed("relsTime", [&] {
      count("relsTotal", "MATCH ()-[r]->() RETURN count(type(r))");
      rows_of(context, "MATCH (n) RETURN max(size([(n)-[r]-() | r]))");  // the adjacency lists
    });
    timed("propsTime", [&] {
      if (!a[0].as_boolean() && !a[1].as_boolean()) return;
      rows_of(context, "MATCH (n) RETURN count(properties(n))");
      rows_of(context, "MATCH ()-[r]->() RETURN count(properties(r))");
    });
    timed("indexTime", [&] {
      if (a[2].as_boolean()) read_index_trees(context);
    });
  });
  const Value known = make_map(std::move(result));
  Row row;
  for (const std::string_view column : split_text(kWarmupColumns, " ")) row.push_back(option_of(known, column));
  return make_rows({row});
}

}  // namespace

void add_warmup_procedure(ProcedureRegistry& registry) {
  std::string columns;
  for (const std::string_view column : split_text(kWarmupColumns, " ")) {
    const bool is_flag = column.ends_with("Loaded") || column.ends_with("Terminated");
    columns += fmt::format("{}{} :: {}", columns.empty() ? "" : ", ", column, is_flag ? "BOOLEAN" : "INTEGER");
  }
  add_procedures(registry, {{fmt::format("warmup.run(loadProperties = false :: BOOLEAN, loadDynamicProperties = false "
                                         ":: BOOLEAN, loadIndexes = false :: BOOLEAN) :: ({})",
                                         columns),
                             warm_up, "Reads the graph, so that this member has it in memory.", kTakesLong}});
}

}  // namespace graft::cypher::apoc
