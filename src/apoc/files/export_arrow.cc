// apoc.export.arrow.*: a graph or the result of a statement as a table with typed columns.
#include <fmt/format.h>

#include "apoc/files/arrow_writer.h"
#include "apoc/files/contents.h"
#include "apoc/files/export.h"
#include "apoc/functions/json_value.h"
#include "cypher/functions/entities.h"

namespace graft::cypher::apoc {
namespace {

// Returns milliseconds since 1970, or null if the value has no date or is out of range. Local times count as UTC.
Value arrow_millis(const Value& value) {
  const auto millis = [](int64_t seconds, int64_t nanos) {
    return std::abs(seconds) < INT64_MAX / 1000 ? Value::integer(seconds * 1000 + nanos / 1'000'000) : Value();
  };
  switch (value.type()) {
    case ValueType::kDate: return millis(value.as_date().days * 86'400, 0);
    case ValueType::kLocalDateTime: return millis(value.as_local_date_time().seconds, value.as_local_date_time().nanos);
    case ValueType::kDateTime: return millis(value.as_date_time().seconds, value.as_date_time().nanos);
    default: return {};
  }
}

// Finds the type that fits all values of a column. Mixed types give text.
struct CommonArrowType {
  void add(const Value& value) {
    switch (value.type()) {
      case ValueType::kNull: return;
      case ValueType::kBoolean: return add(ArrowType::kBool);
      case ValueType::kInteger: return add(ArrowType::kInt64);
      case ValueType::kFloat: return add(ArrowType::kDouble);
      case ValueType::kList: return add(ArrowType::kList);
      default: return add(arrow_millis(value).is_null() ? ArrowType::kUtf8 : ArrowType::kDateMillis);
    }
  }
  void add(ArrowType other) { type = std::exchange(seen, true) && type != other ? ArrowType::kUtf8 : other; }

  ArrowType type = ArrowType::kUtf8;
  bool seen = false;
};

enum class ArrowSource : uint8_t { kDatabase, kGraph, kStatement };

class ArrowExport {
 public:
  // The call's last argument has the options. The graph or statement, if any, comes just before the options.
  ArrowExport(const ProcedureCall& call, ArrowSource source) : context_(call.query), config_(call.arguments.back()) {
    if (batch_size_ < 1) throw_error(ErrorCode::kArgument, "batchSize must be positive");
    const Value given = source == ArrowSource::kDatabase ? Value() : call.arguments[call.arguments.size() - 2];
    if (source == ArrowSource::kStatement) read_statement(given.as_string());
    else read_graph(source, given);
    choose_types();
  }

  // As in APOC, each batch is a complete stream with its own schema.
  Rows to_streams() {
    std::vector<Row> streams;
    while (written_ < rows_.size()) {
      ArrowWriter writer(context_, fields_, ArrowWriter::Format::kStream);
      write_next_batch(writer);
      writer.finish();
      streams.push_back({Value::bytes(writer.take_bytes())});
    }
    return make_rows(std::move(streams));
  }

  Rows to_file(const Value& name) {
    ExportFile file(context_, name.as_string());
    ArrowWriter writer(context_, fields_, ArrowWriter::Format::kFile);
    size_t batches = 0;
    for (; written_ < rows_.size(); ++batches) {
      write_next_batch(writer);
      file.append(writer.take_bytes());
    }
    writer.finish();
    file.append(writer.take_bytes());
    file.finish();
    return make_rows(
        {{name, Value::string(source_), Value::string("arrow"), count_value(nodes_), count_value(relationships_),
          count_value(other_values_), Value::integer((context_.monotonic() - begun_) / std::chrono::milliseconds(1)),
          count_value(written_), Value::integer(batch_size_), count_value(batches), Value::boolean(true), Value()}});
  }

 private:
  void read_statement(std::string_view text) {
    const auto statement = start_nested(context_, text, config_.map("params"), QueryType::kRead);
    for (const std::string& name : statement->columns()) column_of(name);
    for (Value row; statement->next_map(&row); push(context_, row, &rows_)) {
      for (const auto& [name, v] : row.as_map())
        ++(v.type() == ValueType::kNode ? nodes_ : is_entity(v) ? relationships_ : other_values_);
    }
    source_ = fmt::format("statement: cols({})", fields_.size());
  }

  void read_graph(ArrowSource source, const Value& given) {
    Subgraph part(context_);
    if (source == ArrowSource::kDatabase) part.add_database();
    else if (given.type() == ValueType::kMap && !option_of(given, "nodes").is_null())
      part.add(make_list({option_of(given, "nodes"), option_of(given, "relationships")}));
    else throw_error(ErrorCode::kArgument, "The graph must be a map with `nodes`, and optionally `relationships`");
    rows_ = part.nodes();
    rows_.insert(rows_.end(), part.relationships().begin(), part.relationships().end());
    nodes_ = part.nodes().size();
    relationships_ = part.relationships().size();
    source_ = fmt::format("graph: nodes({}), rels({})", nodes_, relationships_);
  }

  Map cells_of(const Value& row) const {
    context_.tick();
    if (!is_entity(row)) return row.as_map();
    const List names = sorted_labels_or_type(context_, row);
    Map cells{{"<id>", Value::integer(signed_id(row))}};
    if (row.type() == ValueType::kNode) {
      cells.emplace_back("labels", Value::list(names));
    } else {
      const graph::RelationshipRecord r = relationship_record(context_, row.as_relationship());
      cells.emplace_back("<source.id>", Value::integer(signed_id(Value::node(r.start))));
      cells.emplace_back("<target.id>", Value::integer(signed_id(Value::node(r.end))));
      cells.emplace_back("<type>", names[0]);
    }
    const Value properties = any_properties(context_, row);
    cells.insert(cells.end(), properties.as_map().begin(), properties.as_map().end());
    return cells;
  }

  size_t column_of(const std::string& name) {
    const auto [entry, is_new] = columns_.try_emplace(name, fields_.size());
    if (is_new) fields_.push_back({name});
    return entry->second;
  }

  void choose_types() {
    std::map<size_t, CommonArrowType> types, item_types;
    for (const Value& row : rows_) {
      for (const auto& [name, value] : cells_of(row)) {
        const size_t column = column_of(name);
        types[column].add(value);
        if (value.type() != ValueType::kList) continue;
        WorkMeter::steps(value.list_size());
        for (CommonArrowType& common = item_types[column]; const Value& item : value.items()) common.add(item);
      }
    }
    for (const auto& [column, common] : types) fields_[column].type = common.type;
    for (const auto& [column, common] : item_types)
      if (common.type != ArrowType::kList) fields_[column].item = common.type;
  }

  Value as_cell(const Value& value, const ArrowField& field) const {
    if (value.is_null()) return value;
    if (field.type == ArrowType::kDateMillis) return arrow_millis(value);
    if (field.type == ArrowType::kList) {
      List items;
      for (const Value& item : value.items()) push(context_, as_cell(item, {"", field.item}), &items);
      return make_list(std::move(items));
    }
    if (field.type != ArrowType::kUtf8) return value;
    const bool has_entities = is_entity(value) || value.type() == ValueType::kPath;
    return Value::string(has_entities ? json_of_value(context_, value) : field_text(context_, value));
  }

  void write_next_batch(ArrowWriter& writer) {
    const size_t count = std::min(rows_.size() - written_, static_cast<size_t>(batch_size_));
    room_for_many(context_, count, (fields_.size() + 1) * sizeof(Value));
    std::vector<List> columns(fields_.size(), List(count));
    for (size_t row = 0; row < count; ++row) {
      for (const auto& [name, value] : cells_of(rows_[written_++])) {
        const size_t column = columns_.at(name);
        columns[column][row] = as_cell(value, fields_[column]);
      }
    }
    writer.write_batch(columns, count);
  }

  QueryContext& context_;
  const ApocConfig config_;
  const int64_t batch_size_ = config_.integer("batchSize", 2000);
  const env::Duration begun_ = context_.monotonic();
  List rows_;  // entities, or a map for each row of a statement
  std::vector<ArrowField> fields_;
  std::map<std::string, size_t> columns_;  // positions in fields_
  std::string source_;
  size_t written_ = 0, nodes_ = 0, relationships_ = 0, other_values_ = 0;
};

}  // namespace

void add_arrow_procedures(ProcedureRegistry& registry) {
  const auto add = [&](const char* name, const char* input, ArrowSource source, const char* subject) {
    add_procedures(
        registry,
        {{fmt::format("export.arrow.{}(file :: STRING, {}config = {{}} :: MAP){}", name, input, kProgressColumns),
          [source](const ProcedureCall& call) { return ArrowExport(call, source).to_file(call.arguments[0]); },
          fmt::format("Exports {} as an Arrow file.", subject), kTakesLong},
         {fmt::format("export.arrow.stream.{}({}config = {{}} :: MAP) :: (value :: BYTEARRAY)", name, input),
          [source](const ProcedureCall& call) { return ArrowExport(call, source).to_streams(); },
          fmt::format("Returns {} as Arrow streams, one for each batch.", subject), kTakesLong}});
  };
  add("all", "", ArrowSource::kDatabase, "the whole graph");
  add("graph", "graph :: ANY, ", ArrowSource::kGraph, "a result of apoc.graph.*");
  add("query", "query :: STRING, ", ArrowSource::kStatement, "the result of a statement");
}

}  // namespace graft::cypher::apoc
