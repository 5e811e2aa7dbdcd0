#include "graph/catalog/stored_statement.h"

#include <algorithm>

#include "base/check.h"

namespace graft::graph {
namespace {

void encode_embedded_value(const Value& value, ByteWriter* out) {
  std::string bytes;
  encode_value(value, &bytes);
  out->bytes(bytes);
}

Value decode_embedded_value(ByteReader* in) {
  std::string_view bytes = in->bytes();
  Value value;
  if (!decode_value(&bytes, &value)) in->fail();
  return value;
}

void encode_signature_fields(const std::vector<StoredStatement::Field>& fields, ByteWriter* out) {
  out->varint(fields.size());
  for (const StoredStatement::Field& field : fields) {
    out->bytes(field.name);
    out->bytes(field.type);
    out->u8(field.default_value ? 1 : 0);
    if (field.default_value) encode_embedded_value(*field.default_value, out);
  }
}

std::vector<StoredStatement::Field> decode_signature_fields(ByteReader* in) {
  std::vector<StoredStatement::Field> fields;
  for (uint64_t left = in->varint(); left > 0 && in->ok(); --left) {
    StoredStatement::Field& field = fields.emplace_back();
    field.name = in->bytes();
    field.type = in->bytes();
    if (in->u8() != 0) field.default_value = decode_embedded_value(in);
  }
  return fields;
}

bool is_well_formed(const StoredStatement& statement) {
  using enum StoredStatement::Occasion;
  if (statement.name.empty() || statement.state > StoredStatement::State::kCrashed) return false;
  switch (statement.kind) {
    case StoredStatement::Kind::kTrigger:
      return statement.occasion == kBeforeCommit || statement.occasion == kAfterCommit;
    case StoredStatement::Kind::kJob: return statement.occasion >= kOnce && statement.occasion <= kOnSchedule;
    case StoredStatement::Kind::kProcedure: return statement.occasion == kCall;
    case StoredStatement::Kind::kFunction: return statement.occasion == kCall && statement.outputs.size() == 1;
  }
  return false;
}

}  // namespace

std::string StoredStatement::title() const {
  static constexpr std::string_view kKinds[] = {"trigger", "job", "procedure", "function"};
  return std::string(kKinds[static_cast<size_t>(kind)]) + " '" + name + "'";
}

JobOptions JobOptions::of(const StoredStatement& job) {
  const Value& stored = job.selector;
  const auto has = [&](size_t at, ValueType type) { return stored.list_item(at).type() == type; };
  if (stored.type() != ValueType::kList || stored.list_size() < 3 || !has(0, ValueType::kString) ||
      !has(1, ValueType::kInteger) || !has(2, ValueType::kBoolean))
    return {.name = job.name};
  JobOptions options{std::string(stored.list_item(0).as_string()), stored.list_item(1).as_integer(),
                     stored.list_item(2).as_boolean(),
                     stored.list_size() > 3 && has(3, ValueType::kBoolean) && stored.list_item(3).as_boolean()};
  if (stored.list_size() > 5 && has(4, ValueType::kString) && has(5, ValueType::kString))
    options.schedule = {std::string(stored.list_item(4).as_string()), std::string(stored.list_item(5).as_string())};
  return options;
}

Value JobOptions::encode() const {
  List items{Value::string(name), Value::integer(place), Value::boolean(commits_batches), Value::boolean(is_waiting)};
  if (schedule != Schedule())
    items.insert(items.end(), {Value::string(schedule.expression), Value::string(schedule.zone)});
  return Value::list(std::move(items));
}

void encode_stored_statement(const StoredStatement& statement, ByteWriter* out) {
  if (statement.slot.values) return out->raw(statement.slot.values->encoded);
  GRAFT_CHECK(is_well_formed(statement));
  out->u8(static_cast<uint8_t>(statement.kind));
  out->bytes(statement.name);
  out->bytes(statement.text);
  out->u8(static_cast<uint8_t>(statement.occasion));
  out->u8(static_cast<uint8_t>(statement.state));
  out->u64(statement.revision);
  out->bytes(statement.owner_identity);
  out->bytes(statement.owner_name);
  encode_embedded_value(Value::map(statement.parameters), out);
  encode_embedded_value(statement.selector, out);
  out->varint(statement.interval_seconds);
  encode_signature_fields(statement.inputs, out);
  encode_signature_fields(statement.outputs, out);
  out->bytes(statement.description);
  out->u8(statement.writes ? 1 : 0);
  out->u8(statement.returns_first_row ? 1 : 0);
}

StoredStatementPtr decode_stored_statement(ByteReader* in) {
  auto statement = std::make_shared<StoredStatement>();
  statement->kind = static_cast<StoredStatement::Kind>(in->u8());
  statement->name = in->bytes();
  statement->text = in->bytes();
  statement->occasion = static_cast<StoredStatement::Occasion>(in->u8());
  statement->state = static_cast<StoredStatement::State>(in->u8());
  statement->revision = in->u64();
  statement->owner_identity = in->bytes();
  statement->owner_name = in->bytes();
  const Value parameters = decode_embedded_value(in);
  if (parameters.type() == ValueType::kMap) statement->parameters = parameters.as_map();
  statement->selector = decode_embedded_value(in);
  statement->interval_seconds = in->varint();
  statement->inputs = decode_signature_fields(in);
  statement->outputs = decode_signature_fields(in);
  statement->description = in->bytes();
  statement->writes = in->u8() != 0;
  statement->returns_first_row = in->u8() != 0;
  if (!is_well_formed(*statement)) in->fail();
  if (!in->ok()) return statement;
  std::string encoded;
  ByteWriter out(&encoded);
  encode_stored_statement(*statement, &out);
  statement->slot.values = {std::move(encoded), statement->key_hash(), JobOptions::of(*statement)};
  return statement;
}

StoredStatementPtr find_stored_statement(const CatalogData& catalog, StoredStatement::Kind kind,
                                         std::string_view name) {
  const auto key = [](const StoredStatementPtr& each) { return std::pair(each->kind, std::string_view(each->name)); };
  const auto found = std::ranges::lower_bound(catalog.stored_statements(), std::pair(kind, name), {}, key);
  return found != catalog.stored_statements().end() && key(*found) == std::pair(kind, name) ? *found : nullptr;
}

}  // namespace graft::graph
