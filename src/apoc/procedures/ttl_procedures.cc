// apoc.ttl.expire and expireIn. As in APOC they set the label TTL and the property ttl; an index does the deleting.

#include "apoc/functions/helpers.h"
#include "apoc/procedures/support.h"
#include "base/error_detail.h"
#include "cypher/runtime/query_context.h"
#include "graph/write/maintenance/expiry.h"

namespace graft::cypher {
namespace {

void require_ttl_index(const graph::GraphView& view) {
  const graph::Catalog& catalog = view.everything().catalog();
  const std::optional<graph::PropertyKeyId> key = catalog.property_key("ttl");
  const auto indexes = graph::indexes_on(catalog, graph::EntityKind::kNode, {"TTL"});
  for (const graph::IndexDefinition* index : indexes) {
    if (graph::expire_after_ms(*index) && index->keys[0] == key) return;
  }
  throw_error(ErrorCode::kProcedureCallFailed,
              "apoc.ttl needs an index that deletes the nodes. Run this once: CREATE INDEX ttl FOR (n:TTL) ON (n.ttl) "
              "OPTIONS {expireAfter: 0}");
}

std::unique_ptr<ProcedureRows> set_ttl(const ProcedureCall& call, int64_t from_ms) {
  require_ttl_index(call.query.view());
  if (std::ranges::any_of(call.arguments, &graph::Value::is_null))
    throw_error(ErrorCode::kArgument, "The node, the time and the unit of apoc.ttl must not be null.");
  int64_t at_ms = 0;
  if (__builtin_mul_overflow(call.arguments[1].as_integer(), apoc::unit_millis(call.arguments[2].as_string()),
                             &at_ms) ||
      __builtin_add_overflow(at_ms, from_ms, &at_ms))
    throw_error({ErrorCode::kArithmetic, "integer overflow: the time does not fit in 64 bits as milliseconds",
                 ErrorDetail::kNumberOutOfRange});
  graph::GraphMutations& writer = call.query.writer();
  const graph::NodeId node = call.arguments[0].as_node();
  unwrap(writer.set_node_property(node, writer.property_key("ttl"), graph::Value::integer(at_ms)));
  unwrap(writer.add_label(node, writer.label("TTL")));
  return make_rows({});
}

}  // namespace

void add_apoc_ttl_procedures(ProcedureRegistry& r) {
  r.add({.name = "apoc.ttl.expire",
         .inputs = {{"node", "NODE", {}}, {"time", "INTEGER", {}}, {"timeUnit", "STRING", {}}},
         .mode = ProcedureMode::kWrite,
         .description = "Lets the node expire at this time since 1970.",
         .call = [](const ProcedureCall& call) { return set_ttl(call, 0); }});
  r.add({.name = "apoc.ttl.expireIn",
         .inputs = {{"node", "NODE", {}}, {"timeDelta", "INTEGER", {}}, {"timeUnit", "STRING", {}}},
         .mode = ProcedureMode::kWrite,
         .description = "Lets the node expire after this time.",
         .call = [](const ProcedureCall& call) {
           return set_ttl(call, call.query.statement_time() / std::chrono::milliseconds(1));
         }});
}

}  // namespace graft::cypher
