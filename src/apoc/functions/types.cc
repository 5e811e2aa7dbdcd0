#include "apoc/functions/types.h"

#include "base/work_meter.h"

namespace graft::cypher {

using graph::Value;
using graph::ValueType;

std::string_view apoc_type_name(ValueType type) {
  switch (type) {
    case ValueType::kNull: return "NULL";
    case ValueType::kBoolean: return "BOOLEAN";
    case ValueType::kInteger: return "INTEGER";
    case ValueType::kFloat: return "FLOAT";
    case ValueType::kString: return "STRING";
    case ValueType::kBytes: return "BYTES";
    case ValueType::kList: return "LIST";
    case ValueType::kMap: return "MAP";
    case ValueType::kNode: return "NODE";
    case ValueType::kRelationship: return "RELATIONSHIP";
    case ValueType::kPath: return "PATH";
    case ValueType::kDate: return "DATE";
    case ValueType::kLocalTime: return "LOCAL_TIME";
    case ValueType::kTime: return "TIME";
    case ValueType::kLocalDateTime: return "LOCAL_DATE_TIME";
    case ValueType::kDateTime: return "DATE_TIME";
    case ValueType::kDuration: return "DURATION";
    case ValueType::kPoint: return "POINT";
    case ValueType::kVector: return "VECTOR";
    case ValueType::kUuid: return "UUID";
  }
  return "ANY";
}

std::string apoc_type_text(const Value& value) {
  if (value.type() != ValueType::kList) return std::string(apoc_type_name(value.type()));
  const graph::List& items = value.as_list();
  WorkMeter::steps(items.size());
  bool same = !items.empty();
  for (const Value& item : items) same &= item.type() == items[0].type();
  return "LIST OF " + std::string(same ? apoc_type_name(items[0].type()) : "ANY");
}

}  // namespace graft::cypher
