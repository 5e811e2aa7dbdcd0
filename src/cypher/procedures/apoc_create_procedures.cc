// apoc.create.addLabels.
#include "cypher/procedures/builtin.h"
#include "cypher/procedures/entity_changes.h"
#include "cypher/runtime/query_context.h"

namespace graft::cypher {
namespace {

using graph::Value;

std::unique_ptr<ProcedureRows> add_labels(const ProcedureCall& call) {
  const std::vector<graph::LabelId> labels = make_labels(call, call.arguments[1]);
  std::vector<Row> rows;
  for (graph::NodeId id : nodes_in(call, call.arguments[0])) {
    call.query.tick();
    set_labels(call, id, labels);
    rows.push_back({Value::node(id)});
  }
  return make_rows(std::move(rows));
}

}  // namespace

void add_apoc_create_procedures(ProcedureRegistry& r) {
  ProcedureInfo p;
  p.name = "apoc.create.addLabels";
  p.inputs = {{"nodes", "ANY", {}}, {"labels", "LIST<STRING>", {}}};
  p.outputs = {{"node", "NODE"}};
  p.mode = ProcedureMode::kWrite;
  p.description = "Adds labels to a node or to each node in a list.";
  p.call = add_labels;
  r.add(std::move(p));
}

}  // namespace graft::cypher
