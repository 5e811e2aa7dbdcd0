// apoc.export.arrow.*: a graph or the result of a statement as a table with typed columns.
#include <fmt/format.h>

#include "apoc/files/arrow_writer.h"
#include "apoc/files/contents.h"
#include "apoc/files/export.h"
#include "apoc/functions/json_value.h"
#include "cypher/executor/spill/row_spool.h"
#include "cypher/functions/entities.h"

namespace graft::cypher::apoc {
namespace {

constexpr int64_t kArrowMillis = 1000, kArrowMicros = 1'000'000, kArrowNanos = 1'000'000'000;  // units in a second

// Counts the units since 1970 of a date or datetime. Returns null if the count is not whole or needs more than 64 bits.
Value arrow_time(const Value& value, int64_t units) {
  const auto count = [units](int64_t seconds, int64_t nanos) {
    const int64_t unit_nanos = kArrowNanos / units;
    const bool fits = std::abs(seconds) < INT64_MAX / units && nanos % unit_nanos == 0;
    return fits ? Value::integer(seconds * units + nanos / unit_nanos) : Value();
  };
  switch (value.type()) {
    case ValueType::kDate: return count(value.as_date().days * 86'400, 0);
    case ValueType::kLocalDateTime: return count(value.as_local_date_time().seconds, value.as_local_date_time().nanos);
    case ValueType::kDateTime: return count(value.as_date_time().seconds, value.as_date_time().nanos);
    default: return {};
  }
}

// Finds the type that holds all values of a column without loss. Mixed types give text.
struct CommonArrowType {
  void add(const Value& value) {
    if (value.is_null()) return;
    common = common == ValueType::kNull || common == value.type() ? value.type() : ValueType::kString;
    fits_millis = fits_millis && !arrow_time(value, kArrowMillis).is_null();
    fits_micros = fits_micros && !arrow_time(value, kArrowMicros).is_null();
    fits_nanos = fits_nanos && !arrow_time(value, kArrowNanos).is_null();
  }

  ArrowType type() const {
    switch (common) {
      case ValueType::kBoolean: return ArrowType::kBool;
      case ValueType::kInteger: return ArrowType::kInt64;
      case ValueType::kFloat: return ArrowType::kDouble;
      case ValueType::kList: return ArrowType::kList;
      case ValueType::kDate: return fits_millis ? ArrowType::kDateMillis : ArrowType::kUtf8;
      case ValueType::kDateTime:
      case ValueType::kLocalDateTime: return fits_micros || fits_nanos ? ArrowType::kTimestamp : ArrowType::kUtf8;
      default: return ArrowType::kUtf8;
    }
  }

  ValueType common = ValueType::kNull;
  bool fits_millis = true, fits_micros = true, fits_nanos = true;
};

// A property must not take a column of the format, nor the column to which such a property has moved.
std::string arrow_column_name(const std::string& key) {
  constexpr std::string_view kOwnColumns[] = {"<id>", "labels", "<source.id>", "<target.id>", "<type>"};
  const std::string_view stem = std::string_view(key).substr(0, key.find_last_not_of('_') + 1);
  return std::ranges::count(kOwnColumns, stem) > 0 ? key + "_" : key;
}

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
    each_batch([&](const Batch& batch) {
      ArrowWriter writer(context_, fields_, ArrowWriter::Format::kStream);
      write_batch(batch, writer);
      writer.finish();
      streams.push_back({Value::bytes(writer.take_bytes())});
    });
    return make_rows(std::move(streams));
  }

  Rows to_file(const Value& name) {
    ExportFile file(context_, name.as_string());
    ArrowWriter writer(context_, fields_, ArrowWriter::Format::kFile);
    size_t batches = 0;
    each_batch([&](const Batch& batch) {
      ++batches;
      write_batch(batch, writer);
      file.append(writer.take_bytes());
    });
    writer.finish();
    file.append(writer.take_bytes());
    file.finish();
    return make_rows(
        {{name, Value::string(source_), Value::string("arrow"), count_value(nodes_), count_value(relationships_),
          count_value(other_values_), Value::integer((context_.monotonic() - begun_) / std::chrono::milliseconds(1)),
          count_value(written_), Value::integer(batch_size_), count_value(batches), Value::boolean(true), Value()}});
  }

 private:
  using Batch = std::vector<Map>;

  void each_row(const std::function<void(Map)>& visit) const {
    cypher::Batch stored(1);
    for (size_t i = 0; i < rows_.batches(); ++i) {
      rows_.read(i, &stored);
      for (const uint32_t row : stored.rows()) visit(cells_of(stored.column(0).get(row)));
    }
    for (const EntitySequence* entities : {&graph_.nodes(), &graph_.relationships()})
      for (const Value& entity : *entities) visit(cells_of(entity));
  }

  void each_batch(const std::function<void(const Batch&)>& visit) const {
    Batch batch;
    each_row([&](Map cells) {
      batch.push_back(std::move(cells));
      if (std::ssize(batch) == batch_size_) visit(std::exchange(batch, {}));
    });
    if (!batch.empty()) visit(batch);
  }

  void read_statement(std::string_view text) {
    const auto statement = start_nested(context_, text, config_.map("params"), QueryType::kRead);
    for (const std::string& name : statement->columns()) column_of(name);
    cypher::Batch one_row(1);
    one_row.size = 1;
    for (Value row; statement->next_map(&row);) {
      one_row.column(0).set(0, row);
      rows_.add(one_row);
      for (const auto& [name, v] : row.as_map())
        ++(v.type() == ValueType::kNode ? nodes_ : is_entity(v) ? relationships_ : other_values_);
    }
    rows_.finish();
    source_ = fmt::format("statement: cols({})", fields_.size());
  }

  void read_graph(ArrowSource source, const Value& given) {
    if (source == ArrowSource::kDatabase) graph_.add_database();
    else if (given.type() == ValueType::kMap && !option_of(given, "nodes").is_null())
      graph_.add(make_list({option_of(given, "nodes"), option_of(given, "relationships")}));
    else throw_error(ErrorCode::kArgument, "The graph must be a map with `nodes`, and optionally `relationships`");
    nodes_ = graph_.nodes().size();
    relationships_ = graph_.relationships().size();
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
      const graph::RelationshipRecord r = relationship_record(context_, graph::entity_id(row));
      cells.emplace_back("<source.id>", Value::integer(signed_id(Value::node(r.start))));
      cells.emplace_back("<target.id>", Value::integer(signed_id(Value::node(r.end))));
      cells.emplace_back("<type>", names[0]);
    }
    const Value properties = any_properties(context_, row);
    for (const auto& [key, value] : properties.as_map()) cells.emplace_back(arrow_column_name(key), value);
    return cells;
  }

  size_t column_of(const std::string& name) {
    const auto [entry, is_new] = columns_.try_emplace(name, fields_.size());
    if (is_new) fields_.push_back({name});
    return entry->second;
  }

  void choose_types() {
    std::map<size_t, CommonArrowType> types, item_types;
    each_row([&](const Map& cells) {
      for (const auto& [name, value] : cells) {
        const size_t column = column_of(name);
        types[column].add(value);
        if (value.type() != ValueType::kList) continue;
        WorkMeter::steps(value.list_size());
        for (CommonArrowType& common = item_types[column]; const Value& item : value.items()) common.add(item);
      }
    });
    for (const auto& [column, common] : types) {
      ArrowField& field = fields_[column];
      field.type = common.type();
      const CommonArrowType& scalar = field.type == ArrowType::kList ? item_types[column] : common;
      if (scalar.type() != ArrowType::kList) field.item = scalar.type();
      field.in_utc = scalar.common == ValueType::kDateTime;
      field.in_nanoseconds = !scalar.fits_micros;
    }
  }

  Value as_cell(const Value& value, const ArrowField& field) const {
    if (value.is_null()) return value;
    if (field.type == ArrowType::kDateMillis) return arrow_time(value, kArrowMillis);
    if (field.type == ArrowType::kTimestamp)
      return arrow_time(value, field.in_nanoseconds ? kArrowNanos : kArrowMicros);
    if (field.type == ArrowType::kList) {
      List items;
      for (const Value& item : value.items()) push(context_, as_cell(item, field.item_field()), &items);
      return make_list(std::move(items));
    }
    if (field.type != ArrowType::kUtf8) return value;
    const bool has_entities = is_entity(value) || value.type() == ValueType::kPath;
    return Value::string(has_entities ? json_of_value(context_, value) : field_text(context_, value));
  }

  void write_batch(const Batch& batch, ArrowWriter& writer) {
    const size_t count = batch.size();
    written_ += count;
    room_for_many(context_, count, (fields_.size() + 1) * sizeof(Value));
    std::vector<List> columns(fields_.size(), List(count));
    for (size_t row = 0; row < count; ++row) {
      for (const auto& [name, value] : batch[row]) {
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
  ExportedGraph graph_{context_};
  // A map for each row of a statement. The schema depends on all rows, so a large result waits on disk.
  RowSpool rows_{context_, 1, {0}};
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
