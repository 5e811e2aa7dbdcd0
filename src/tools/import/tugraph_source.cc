// TuGraph's Bolt encoder rounds a FLOAT to five decimals, and fails on blobs and shapes (FieldData::ToBolt). Two
// expressions avoid that: a product is a DOUBLE, and a list is sent as text, with a blob in Base64 and a shape in EWKB.

#include "tools/import/tugraph_source.h"

#include "graph/catalog/schema_check.h"
#include "server/bolt/value_codec.h"
#include "tables/answer_parts.h"
#include "tables/bad_input.h"
#include "tables/column_type.h"
#include "tables/progress.h"
#include "tools/export/graph_reader.h"

namespace graft::tools {

using graph::EntityKind;
using graph::Value;
using graph::ValueType;

namespace {

bool is_sent_in_list(const graph::SchemaField& field) {
  return field.type == "BLOB" || field.type == "POINT" || field.type == "SPATIAL" || graph::is_shape_type(field.type);
}

// Names are not quoted, because TuGraph takes backticks for a part of the name.
std::string exact_expression(const graph::SchemaField& field) {
  if (is_sent_in_list(field)) return fmt::format("[e.{}]", field.name);
  return fmt::format("e.{}{}", field.name, field.type == "FLOAT" ? " * 1.0" : "");
}

// TuGraph sends a time before 1970 with negative nanoseconds, which Bolt does not allow.
Result<Value> decode_tugraph_value(server::PackReader* in) {
  constexpr int64_t kNanos = 1'000'000'000;
  server::PackReader ahead = *in;
  if (const server::PackItem head = ahead.next(); head.type == server::PackType::kStructure && head.tag == 'd') {
    const int64_t seconds = ahead.next().integer, nanos = ahead.next().integer;
    if (nanos < 0 && nanos > -kNanos && seconds != INT64_MIN) {
      *in = ahead;
      return Value::local_date_time({seconds - 1, static_cast<int32_t>(nanos + kNanos)});
    }
  }
  server::DecodeLimits limits;
  return server::decode_value(in, &limits);
}

// Returns the value that Graft stores in such a field.
Result<Value> read_tugraph_field(const graph::SchemaField& field, server::PackReader* in) {
  GRAFT_TRY_ASSIGN(Value value, decode_tugraph_value(in));
  if (value.is_null()) return value;
  if (is_sent_in_list(field)) {
    const std::string list(text_of(value));
    if (!list.starts_with('[') || !list.ends_with(']')) return malformed_answer();
    if (list == "[__null__]" || list == "[NUL]") return Value();
    if (list == "[]" && field.type == "BLOB") return Value::bytes("");
    const ColumnType type{field.type == "BLOB" ? ValueType::kBytes : ValueType::kString};
    GRAFT_TRY_ASSIGN(value, parse_field(list.substr(1, list.size() - 2), type, kArrayDelimiter));
  } else if (field.type == "FLOAT" && value.type() == ValueType::kFloat) {
    // The application wrote 7.3 and will search for 7.3, not for 7.300000190734863. Both have the same 32 bits.
    const std::string shortest = fmt::format("{}", static_cast<float>(value.as_float()));
    GRAFT_TRY_ASSIGN(value, parse_field(shortest, {ValueType::kFloat}, kArrayDelimiter));
  }
  if (field.type != "SPATIAL") GRAFT_TRY(graph::fit_field(field, &value));
  return value;
}

Status skip_tugraph_value(server::PackReader* in) {
  using enum server::PackType;
  for (uint64_t left = 1; left > 0; --left) {
    const server::PackItem item = in->next();
    if (item.type == kInvalid || item.type == kMap) return malformed_answer();
    if (item.type == kList || item.type == kStructure) left += item.size;
  }
  return {};
}

// Reads a node or a relationship, and calls `read_field` when the value of a wanted field is next.
Status read_entity_fields(const std::vector<graph::SchemaField>& wanted, server::PackReader* in,
                          const std::function<Status(const graph::SchemaField&)>& read_field) {
  if (in->next().type != server::PackType::kStructure) return malformed_answer();
  while (server::PackReader(*in).next().type != server::PackType::kMap) GRAFT_TRY(skip_tugraph_value(in));
  for (uint64_t left = in->next().size; left > 0; --left) {
    const auto field = std::ranges::find(wanted, in->next().text, &graph::SchemaField::name);
    GRAFT_TRY(field != wanted.end() ? read_field(*field) : skip_tugraph_value(in));
  }
  return {};
}

Result<std::vector<std::string>> read_tugraph_definitions(Client& client) {
  GRAFT_TRY_ASSIGN(const auto labels, read_tugraph_labels(client));
  GRAFT_TRY_ASSIGN(const auto rules, read_tugraph_rules(client, labels));
  std::vector<std::string> definitions;
  definitions.reserve(rules.size());
  for (const SchemaRule& rule : rules) definitions.push_back(rule.statement);
  return definitions;
}

}  // namespace

Result<std::vector<SchemaRule>> TuGraphSource::read_schema(std::vector<std::string>* losses) {
  GRAFT_TRY_ASSIGN(definitions_, read_tugraph_definitions(client_));
  GRAFT_TRY_ASSIGN(auto labels, read_tugraph_labels(client_));
  for (TuGraphLabel& label : labels) GRAFT_TRY(plan_scan(&label, losses));
  return read_tugraph_rules(client_, labels);
}

// Tries each field by itself, so that a field that TuGraph refuses to send is named before the copy begins.
Status TuGraphSource::plan_scan(TuGraphLabel* label, std::vector<std::string>* losses) {
  const bool nodes = label->schema.entity == EntityKind::kNode;
  Scan& scan = scans_.emplace_back(Scan{label->schema.entity, label->name});
  scan.match = nodes ? fmt::format("MATCH (e:{}) RETURN ", label->name)
                     : fmt::format("MATCH (a)-[e:{}]->(b) RETURN ", label->name);
  scan.columns = nodes ? "id(e)" : "id(a), id(b)";
  const auto probe = [&](const std::string& columns) { return client_.run(scan.match + columns + " LIMIT 1"); };
  // TuGraph's schemas allow names that its parser takes for keywords, such as CALL and start.
  if (const std::string name = to_text(Value::string(label->name)); !probe(scan.columns).ok())
    scan.match = nodes ? fmt::format("MATCH (e) WHERE label(e) = {} RETURN ", name)
                       : fmt::format("MATCH (a)-[e]->(b) WHERE type(e) = {} RETURN ", name);
  if (const Status read = probe(scan.columns); !read.ok())
    return bad_input(
        "TuGraph does not send the label {} ({}): use its export, as docs/migrate/from-tugraph.md describes",
        label->name, read.error().message);
  const bool sends_entities = std::ranges::none_of(label->schema.fields, is_sent_in_list);
  for (graph::SchemaField& field : label->schema.fields) {
    const std::string title = fmt::format("{}.{} ({})", label->name, field.name, field.type);
    const Status exact = probe(exact_expression(field));
    if (!exact.ok() && exact.error().code == ErrorCode::kUnavailable) return exact.error();
    const bool rounded = !exact.ok() && field.type == "FLOAT" && probe("e." + field.name).ok();
    const bool in_entity = !exact.ok() && !rounded && sends_entities && probe("e").ok();
    if (rounded || (in_entity && field.type == "FLOAT"))
      losses->push_back(fmt::format("the decimals of {} after the fifth: TuGraph rounds them", title));
    if (exact.ok() || rounded) {
      scan.columns += ", " + (rounded ? "e." + field.name : exact_expression(field));
      scan.fields.push_back(field);
    } else if (in_entity) {
      scan.entity_fields.push_back(field);
    } else {
      losses->push_back(fmt::format("the values of {}: TuGraph answers '{}'", title, excerpt(exact.error().message)));
      field.optional = true;
    }
    if (field.type != "SPATIAL") continue;
    losses->push_back(fmt::format("the type of {}: Graft keeps its values as STRING, in hexadecimal EWKB", title));
    field.type = "STRING";
  }
  if (!scan.entity_fields.empty()) scan.columns += ", e";
  return {};
}

Result<uint64_t> TuGraphSource::count(EntityKind entity) {
  uint64_t total = 0;
  for (const Scan& scan : scans_) {
    if (scan.entity != entity) continue;
    GRAFT_TRY(client_.run(scan.match + "count(e)", {}, [&](const graph::List& row) -> Status {
      if (row.size() != 1 || row[0].type() != ValueType::kInteger) return malformed_answer();
      total += static_cast<uint64_t>(row[0].as_integer());
      return {};
    }));
  }
  return total;
}

Status TuGraphSource::translate(const Scan& scan, std::string_view record, std::string* translated) {
  const size_t ids = scan.entity == EntityKind::kNode ? 1 : 2;
  server::PackReader in(record);
  server::PackWriter out(translated);
  out.structure_header(1, in.next().tag);
  if (in.next().size != ids + scan.fields.size() + (scan.entity_fields.empty() ? 0 : 1)) return malformed_answer();
  out.list_header(ids + 2);
  server::PackItem id;
  for (size_t i = 0; i < ids; ++i) {
    id = in.next();
    if (id.type != server::PackType::kInteger) return malformed_answer();
    out.integer(id.integer);
  }
  if (ids == 1) out.list_header(1);
  out.string(scan.label);
  std::string entries;
  server::PackWriter properties(&entries);
  uint64_t count = 0;
  const auto copy_field = [&](const graph::SchemaField& field) -> Status {
    // decode_entities() checks strings, and can leave out one that is not UTF-8 if its field is optional.
    if (field.type == "STRING" && field.optional && server::PackReader(in).next().type == server::PackType::kString) {
      properties.entry(field.name, in.next().text);
    } else {
      const Result<Value> value = read_tugraph_field(field, &in);
      if (!value.ok())
        return bad_input("correct {}.{} of {} vertex with id() {} in TuGraph: {}", scan.label, field.name,
                         ids == 1 ? "the" : "an edge to the", id.integer, value.error().message);
      if (value->is_null()) return {};
      properties.string(field.name);
      server::encode_value(*value, {}, nullptr, &properties);
    }
    ++count;
    return {};
  };
  for (const graph::SchemaField& field : scan.fields) GRAFT_TRY(copy_field(field));
  if (!scan.entity_fields.empty()) GRAFT_TRY(read_entity_fields(scan.entity_fields, &in, copy_field));
  out.map_header(count);
  *translated += entries;
  return {};
}

Status TuGraphSource::read(EntityKind entity, const RecordHandler& on_record) {
  std::string translated;
  for (Scan& scan : scans_) {
    if (scan.entity != entity) continue;
    GRAFT_TRY(client_.records(scan.match + scan.columns, [&](std::string_view record) -> Status {
      scan.received += hash128(record);
      translated.clear();
      GRAFT_TRY(translate(scan, record, &translated));
      return on_record(translated);
    }));
  }
  return {};
}

Status TuGraphSource::check_unchanged() {
  Progress progress("reading again", Progress::Unit::kRows, 0);
  for (const Scan& scan : scans_) {
    Sum128 received;
    GRAFT_TRY(client_.records(scan.match + scan.columns, [&](std::string_view record) {
      received += hash128(record);
      progress.advance(1);
      return Status();
    }));
    if (received != scan.received) return source_changed();
  }
  GRAFT_TRY_ASSIGN(const auto definitions, read_tugraph_definitions(client_));
  return definitions == definitions_ ? Status() : source_changed();
}

}  // namespace graft::tools
