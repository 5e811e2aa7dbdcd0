// Writes the results of an operation to the database, in batches.

#include <fmt/format.h>

#include "gds/operation.h"

namespace graft::cypher::gds {
namespace {

struct Written {
  uint64_t relationships = 0, properties = 0, labels = 0;
};

struct WriteTarget {
  std::string type, label;  // empty: none
  Names keys;
  bool only_changes = false;
};

// Nodes that were deleted since the projection was made are skipped.
Written write_changes(QueryContext& query, const WriteTarget& target, const std::vector<Row>& rows) {
  const std::string& type = target.type;
  graph::GraphMutations& writer = query.writer();
  const size_t ends = type.empty() ? 1 : 2;
  const graph::TypeId type_id = type.empty() ? graph::kNoToken : writer.type(type);
  const graph::LabelId label = target.label.empty() ? graph::kNoToken : writer.label(target.label);
  std::vector<graph::PropertyKeyId> keys;
  for (const std::string& name : target.keys) keys.push_back(writer.property_key(name));
  Written written;
  graph::PropertyList properties;
  for (const Row& row : rows) {
    query.tick();
    const auto start = static_cast<graph::NodeId>(row[0].as_integer());
    const auto end = static_cast<graph::NodeId>(row[ends - 1].as_integer());
    if (!writer.view().node_exists(start) || (end != start && !writer.view().node_exists(end))) continue;
    properties.clear();
    for (size_t k = 0; k < keys.size(); ++k) {
      if (target.only_changes && graph::identical(writer.view().node_property(start, keys[k]), row[ends + k])) continue;
      if (!row[ends + k].is_null()) properties.emplace_back(keys[k], row[ends + k]);
    }
    if (label != graph::kNoToken) {
      unwrap(writer.add_label(start, label));
      ++written.labels;
    }
    if (type.empty()) {
      for (const auto& [key, value] : properties) unwrap(writer.set_node_property(start, key, value));
    } else {
      unwrap(writer.create_relationship(type_id, start, end, properties));
      ++written.relationships;
    }
    written.properties += properties.size();
  }
  query.check();
  return written;
}

// The rows may come from another member.
void require_well_formed(bool well_formed) {
  if (!well_formed) throw_error(ErrorCode::kProcedureCallFailed, "The results to be written are malformed.");
}

std::vector<Row> next_batch(const RowSource& changes, size_t ends, size_t keys) {
  constexpr size_t kBatchRows = 10'000, kBatchBytes = size_t{2} << 20;
  std::vector<Row> batch;
  Row row;
  for (size_t bytes = 0; batch.size() < kBatchRows && bytes < kBatchBytes && changes(&row);) {
    QueryContext::tick();
    require_well_formed(row.size() == ends + keys && row[0].type() == ValueType::kInteger &&
                        row[ends - 1].type() == ValueType::kInteger);
    for (const Value& value : row) bytes += value.heap_bytes();
    batch.push_back(row);
  }
  return batch;
}

RowSource write_in_batches(const ProcedureCall& call, const ProcedureInfo& procedure, const RowSource& changes) {
  Row header;
  require_well_formed(changes(&header) && header.size() == 3 && header[0].type() == ValueType::kMap &&
                      header[1].type() == ValueType::kString);
  const Value* label = header[0].find(kLabelToWrite);
  require_well_formed(label == nullptr || label->type() == ValueType::kString);
  const WriteTarget target{std::string(header[1].as_string()), std::string(label == nullptr ? "" : label->as_string()),
                           names_in(header[2], "keys"), header[0].find(kOnlyChanges) != nullptr};
  Stopwatch watch(call.query);
  Written all;
  while (true) {
    const std::vector<Row> batch = next_batch(changes, target.type.empty() ? 1 : 2, target.keys.size());
    if (batch.empty()) break;
    Written written;
    const Status status = call.batches->run([&] { written = write_changes(call.query, target, batch); });
    if (!status.ok()) {
      const bool partly = call.batches->commits() && all.properties + all.relationships + all.labels > 0;
      throw_error(status.error().code, status.error().message + (partly ? " (Earlier batches stay written.)" : ""));
    }
    all.relationships += written.relationships;
    all.labels += written.labels;
    all.properties += written.properties;
  }
  graph::Map summary = header[0].as_map();
  summary.insert(summary.end(), {{"writeMillis", watch.lap()},
                                 {"relationshipsWritten", count_value(all.relationships)},
                                 {"nodeLabelsWritten", count_value(all.labels)},
                                 {"nodePropertiesWritten", count_value(all.properties)},
                                 {"propertiesWritten", count_value(all.properties)}});
  return rows_from({row_by_name(summary, procedure.outputs)});
}

}  // namespace

RowSource changes_to_write(graph::Map summary, const std::string& type, const Names& keys, RowSource changes) {
  Row header{Value::map(std::move(summary)), Value::string(type), list_of(keys)};
  return [header = std::move(header), changes = std::move(changes)](Row* row) mutable {
    if (header.empty()) return changes(row);
    *row = std::exchange(header, {});
    return true;
  };
}

void make_writing(Operation* operation) {
  operation->info.mode = ProcedureMode::kWrite;
  operation->info.runs_batches = true;
  operation->finish = write_in_batches;
}

}  // namespace graft::cypher::gds
