// The functions that the parser puts in the place of PATH [...] and of the chronological comparisons.

#include <algorithm>
#include <limits>

#include "base/error_detail.h"
#include "cypher/functions/entities.h"
#include "cypher/functions/function_helpers.h"
#include "graph/value/made_entities.h"

namespace graft::cypher {
namespace {

using graph::Value;
using graph::ValueType;

bool denotes_instant(const Value& v) {
  return (type_mask(v.type()) & (kDateMask | kLocalTimeMask | kTimeMask | kLocalDateTimeMask | kDateTimeMask)) != 0;
}

// Zoned values are ordered by their instant, then by their offset, and then by the name of their zone. Returns the
// first or the last value that has the same instant, or null if there is no instant.
template <bool kLast>
Value bound_of_instant(QueryContext&, Arguments args) {
  constexpr int64_t kLargestOffset = int64_t{18} * 3600, kSecondsOfDay = int64_t{24} * 3600, kNanos = 1'000'000'000;
  const Value& v = args[0];
  if (v.type() == ValueType::kDateTime) {
    const graph::DateTime& t = v.as_date_time();
    return Value::date_time({t.seconds, t.nanos, kLast ? kLargestOffset : -kLargestOffset, kLast ? "UTC+18:00" : ""});
  }
  if (v.type() != ValueType::kTime) return denotes_instant(v) ? v : Value();
  const graph::Time t = v.as_time();
  const int64_t second = t.nanos / kNanos;  // the local time has to stay within the day
  const int64_t shift = kLast ? std::min(kLargestOffset - t.offset_seconds, kSecondsOfDay - 1 - second)
                              : -std::min(kLargestOffset + t.offset_seconds, second);
  return Value::time({t.nanos + shift * kNanos, static_cast<int32_t>(t.offset_seconds + shift)});
}

// NaN equals nothing.
Value instant_or_nan(QueryContext&, Arguments args) {
  return denotes_instant(args[0]) ? args[0] : Value::floating(std::numeric_limits<double>::quiet_NaN());
}

Value is_same_instant(QueryContext& context, Arguments args) {
  return Value::boolean(compare_equal(bound_of_instant<false>(context, args.first(1)),
                                      bound_of_instant<false>(context, args.last(1))) == 1);
}

[[noreturn]] void refuse_path(size_t at, const std::string& fault) {
  throw_error({ErrorCode::kArgument,
               "Malformed path: the element " + std::to_string(at + 1) + " of PATH [...] " + fault,
               ErrorDetail::kMalformedPath});
}

Value path_of_elements(QueryContext& context, Arguments args) {
  graph::Path path;
  for (size_t i = 0; i < args.size(); ++i) {
    const ValueType type = args[i].type();
    if (type == ValueType::kNull) refuse_path(i, "is null.");
    if (type != ValueType::kNode && type != ValueType::kRelationship) throw_type("Node or Relationship", args[i]);
    if (i % 2 == 0 && type != ValueType::kNode) refuse_path(i, "has to be a node.");
    if (i % 2 == 1 && type != ValueType::kRelationship) refuse_path(i, "has to be a relationship.");
    (i % 2 == 0 ? path.nodes : path.relationships).push_back(graph::entity_id(args[i]));
  }
  if (path.nodes.size() == path.relationships.size()) refuse_path(args.size(), "is missing.");
  for (size_t i = 0; i < path.relationships.size(); ++i) {
    context.tick();
    const graph::RelationshipRecord record = relationship_record(context, path.relationships[i]);
    if (std::minmax(record.start, record.end) != std::minmax(path.nodes[i], path.nodes[i + 1]))
      refuse_path(2 * i + 1, "does not connect the nodes beside it.");
  }
  return Value::path(std::move(path));
}

}  // namespace

const FunctionInfo* syntax_function(std::string_view name) {
  static const FunctionTable* const table = [] {
    auto* t = new FunctionTable(true);
    t->scalar("instant.first(input :: ANY) :: ANY", "Temporal", bound_of_instant<false>, "", kPure);
    t->scalar("instant.last(input :: ANY) :: ANY", "Temporal", bound_of_instant<true>, "", kPure);
    t->scalar("instant.orNaN(input :: ANY) :: ANY", "Temporal", instant_or_nan, "", kPure);
    t->scalar("instant.same(a :: ANY, b :: ANY) :: BOOLEAN", "Temporal", is_same_instant, "", kPure);
    t->scalar("path.of(first :: NODE, further :: NODE | RELATIONSHIP...) :: PATH", "Scalar", path_of_elements, "",
              kReadsIdentity, true);
    return t;
  }();
  return table->find(name);
}

}  // namespace graft::cypher
