// Functions on lists and paths.
#include <algorithm>

#include "base/error_detail.h"
#include "cypher/functions/function_helpers.h"
#include "cypher/functions/string_kernels.h"
#include "cypher/functions/unicode.h"
#include "cypher/functions/vector_kernel.h"

namespace graft::cypher {
namespace {

using graph::List;
using graph::Value;
using graph::ValueType;

size_t size_of_list(const Value& v) {
  if (v.type() != ValueType::kList) throw_type("List", v);
  return v.list_size();
}

Value head(QueryContext&, Arguments args) {
  return args[0].is_null() || size_of_list(args[0]) == 0 ? Value() : args[0].list_item(0);
}

Value last(QueryContext&, Arguments args) {
  return args[0].is_null() || size_of_list(args[0]) == 0 ? Value() : args[0].list_item(args[0].list_size() - 1);
}

Value tail(QueryContext&, Arguments args) {
  return args[0].is_null() || size_of_list(args[0]) == 0 ? args[0] : args[0].slice(1, args[0].list_size());
}

Value size(QueryContext& context, Arguments args) {
  if (args[0].is_null()) return Value();
  if (args[0].type() == ValueType::kString)
    return Value::integer(static_cast<int64_t>(context.text_positions().length(args[0])));
  if (args[0].type() == ValueType::kVector)
    return Value::integer(static_cast<int64_t>(args[0].as_vector().dimension()));
  if (args[0].type() != ValueType::kList) throw_type("String or List", args[0]);
  if (args[0].list_size() > INT64_MAX)
    throw_error({ErrorCode::kArithmetic, "integer overflow: the size of the range does not fit in 64 bits",
                 ErrorDetail::kNumberOutOfRange});
  return Value::integer(static_cast<int64_t>(args[0].list_size()));
}

Value is_empty(QueryContext&, Arguments args) {
  switch (args[0].type()) {
    case ValueType::kNull: return Value();
    case ValueType::kString: return Value::boolean(args[0].as_string().empty());
    case ValueType::kList: return Value::boolean(args[0].list_size() == 0);
    case ValueType::kMap: return Value::boolean(args[0].as_map().empty());
    default: throw_type("String, List or Map", args[0]);
  }
}

Value reverse(QueryContext& context, Arguments args) {
  if (args[0].is_null()) return Value();
  if (args[0].type() == ValueType::kString) {
    context.room_for(args[0].heap_bytes());
    const std::string_view original = args[0].as_string();
    if (is_ascii(original)) return Value::string(std::string(original.rbegin(), original.rend()));
    context.room_for(original.size() * 6);  // held as code points meanwhile
    std::vector<uint32_t> characters = decode_utf8(args[0].as_string());
    std::string text;
    for (auto c = characters.rbegin(); c != characters.rend(); ++c) append_utf8(*c, &text);
    return Value::string(text);
  }
  if (args[0].type() != ValueType::kList) throw_type("String or List", args[0]);
  if (const graph::IntegerRange* r = args[0].as_range(); r != nullptr && r->step != INT64_MIN)
    return Value::range({r->at(r->count - 1), -r->step, r->count});
  List out;
  append_items(context, &out, args[0].items().rbegin(), args[0].items().rend());
  return Value::list(std::move(out));
}

Value range(QueryContext& context, Arguments args) {
  int64_t start = integer_argument(args[0]), end = integer_argument(args[1]);
  int64_t step = args.size() > 2 ? integer_argument(args[2]) : 1;
  if (step == 0) throw_error(ErrorCode::kArgument, "The step of range() must not be 0");
  __int128 span = static_cast<__int128>(end) - start;
  __int128 count = (span < 0) != (step < 0) && span != 0 ? 0 : span / step + 1;
  if (count > UINT64_MAX) throw_error(ErrorCode::kArgument, "range() cannot hold all 2^64 integers: narrow its bounds");
  Value list = Value::range({start, step, static_cast<uint64_t>(count)});
  context.note_long(list);  // it may yet be built
  return list;
}

const graph::Path& path_argument(const Value& v) {
  if (v.type() != ValueType::kPath) throw_type("Path", v);
  return v.as_path();
}

Value nodes(QueryContext& context, Arguments args) {
  if (args[0].is_null()) return Value();
  context.room_for(args[0].heap_bytes());
  List list;
  for (graph::NodeId id : path_argument(args[0]).nodes) list.push_back(Value::node(id));
  return Value::list(std::move(list));
}

Value relationships(QueryContext& context, Arguments args) {
  if (args[0].is_null()) return Value();
  context.room_for(args[0].heap_bytes());
  List list;
  for (graph::RelationshipId id : path_argument(args[0]).relationships) list.push_back(Value::relationship(id));
  return Value::list(std::move(list));
}

}  // namespace

void add_list_functions(FunctionTable& t) {
  t.scalar("head(list :: LIST<ANY>) :: ANY", "Scalar", head, "The first element of a list.");
  t.scalar("last(list :: LIST<ANY>) :: ANY", "Scalar", last, "The last element of a list.");
  t.scalar("tail(input :: LIST<ANY>) :: LIST<ANY>", "List", tail, "A list without its first element.").returns_view =
      true;
  FunctionInfo& size_info = t.scalar("size(input :: STRING | LIST<ANY> | VECTOR) :: INTEGER", "Scalar", size,
                                     "Elements of a list or vector, or characters of a string.");
  size_info.kernel = length_kernel;
  size_info.vector_kernel = dimension_kernel;
  t.scalar("isEmpty(input :: STRING | LIST<ANY> | MAP) :: BOOLEAN", "Predicate", is_empty,
           "True if there are no elements.");
  t.scalar("reverse(input :: STRING | LIST<ANY>) :: STRING | LIST<ANY>", "List", reverse,
           "The elements or characters in reverse order.");
  t.scalar("range(start :: INTEGER, end :: INTEGER, step = 1 :: INTEGER) :: LIST<INTEGER>", "List", range,
           "All integers from start to end, both included, by step.", kPure, true)
      .returns_view = true;
  t.scalar("nodes(input :: PATH) :: LIST<NODE>", "List", nodes, "The nodes of a path.");
  t.scalar("relationships(input :: PATH) :: LIST<RELATIONSHIP>", "List", relationships, "The relationships of a path.");
}

}  // namespace graft::cypher
