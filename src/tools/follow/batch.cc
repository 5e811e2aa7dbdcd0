#include "tools/follow/batch.h"

#include "tools/follow/messages.h"
#include "tools/follow/statements.h"

namespace graft::tools::follow {
namespace {

// Turns each amount such as "$1,234.50" into a number. The C locale always shows two decimals, whereas the database's
// locale says how many there are.
std::string money_as_decimals(std::string_view text, size_t scale) {
  std::string decimals;
  for (size_t sign = text.find('$'); sign != std::string_view::npos; sign = text.find('$')) {
    const size_t end = std::min(text.size(), std::min(text.find('.', sign), text.size()) + 3);
    std::string digits;
    for (const char c : text.substr(sign, end - sign))
      if (c >= (digits.empty() ? '1' : '0') && c <= '9') digits += c;
    if (digits.size() <= scale) digits.insert(0, scale + 1 - digits.size(), '0');
    if (scale != 0) digits.insert(digits.size() - scale, ".");
    decimals.append(text.substr(0, sign)).append(digits);
    text.remove_prefix(end);
  }
  std::erase(decimals.append(text), '"');
  return decimals;
}

// A join row with a null end has no relationship, and gets the empty key.
std::string encode_identity(const FollowedTable& table, const graph::List& values) {
  const auto identity = std::span(values).first(table.identity.size());
  return std::ranges::any_of(identity, &graph::Value::is_null) ? "" : encode_values(identity);
}

Status fill_unchanged_values(const Fold& fold, std::string_view key, Spool& spool, graph::List* values) {
  if (std::ranges::none_of(*values, is_unchanged)) return {};
  const std::optional<uint64_t> handle = fold.last_values(key);
  if (!handle) return {};
  GRAFT_TRY_ASSIGN(const graph::List earlier, spool.read(*handle));
  for (size_t i = 0; i < earlier.size(); ++i)
    if (is_unchanged((*values)[i])) (*values)[i] = earlier[i];
  return {};
}

// Returns the rest of the key. If the whole key chooses the partition, returns the other columns, whose old values only
// REPLICA IDENTITY FULL sends.
Places trait_columns(const FollowedTable& table, const ColumnNames& partition_columns) {
  Places places;
  for (size_t i = 0; i < table.columns.size() && !partition_columns.empty(); ++i) {
    if (i == table.identity.size() && !places.empty()) break;
    if (!includes_columns(partition_columns, {table.columns[i].source.name})) places.push_back(i);
  }
  return places;
}

}  // namespace

RowDecoder::RowDecoder(const Model& model) : model_(model) {
  for (size_t i = 0; i < model.tables.size(); ++i)
    for (const Leaf& leaf : model.catalog.tables.at(model.tables[i].oid).leaves) layouts_[leaf.oid].push_back({i});
}

bool RowDecoder::describe(const StreamMessage& message) {
  if (!follows(message.relation)) return true;
  for (Layout& layout : layouts_.at(message.relation)) {
    const FollowedTable& table = model_.tables[layout.table];
    layout = {layout.table, message.columns.size()};
    layout.traits = trait_columns(table, model_.catalog.tables.at(table.oid).partition_columns);
    for (const FollowedColumn& column : table.columns) {
      const auto found = std::ranges::find(message.columns, column.source.name, &RelationColumn::name);
      if (found == message.columns.end() || (layout.cells.size() < table.identity.size() && !found->in_identity))
        return false;
      layout.cells.push_back(static_cast<size_t>(found - message.columns.begin()));
    }
  }
  return true;
}

graph::Value RowDecoder::convert(const FollowedTable& table, size_t column, const TupleCell& cell) {
  if (cell.kind != TupleCell::Kind::kText)
    return cell.kind == TupleCell::Kind::kNull ? graph::Value() : unchanged_value();
  const bool is_money = table.columns[column].source.money;
  const std::string decimals = is_money ? money_as_decimals(cell.text, model_.catalog.money_scale) : std::string();
  SqlLoss loss = SqlLoss::kNone;
  const SqlField& field = table.query.fields[column];
  graph::Value value = sql_value({.kind = env::SqlCell::Kind::kText, .text = is_money ? decimals : cell.text}, field,
                                 SqlDialect::kPostgres, &loss);
  if (loss != SqlLoss::kNone && !field.title.empty() && reported_losses_.insert(&field).second)
    warn(fmt::format("{}: values such as '{}' are {}.", field.title, excerpt(cell.text),
                     loss == SqlLoss::kRounded ? "rounded to a float" : "kept as text"));
  return value;
}

// The result is empty if the row has no value to be recognised by.
std::string RowDecoder::traits_of(const Layout& layout, const std::vector<TupleCell>& row) {
  graph::List values;
  for (const size_t place : layout.traits)
    values.push_back(convert(model_.tables[layout.table], place, row[layout.cells[place]]));
  return std::ranges::all_of(values, &graph::Value::is_null) ? "" : encode_values(values);
}

Status RowDecoder::add_change(const StreamMessage& message, Batch* batch) {
  if (const auto found = layouts_.find(message.relation); found != layouts_.end())
    for (const Layout& layout : found->second) GRAFT_TRY(add_change(message, layout, batch));
  return {};
}

Status RowDecoder::add_change(const StreamMessage& message, const Layout& layout, Batch* batch) {
  const FollowedTable& table = model_.tables[layout.table];
  const std::vector<TupleCell>&old_row = message.old_row, &new_row = message.new_row;
  for (const size_t width : {old_row.size(), new_row.size()})
    if (width != 0 && width != layout.width)
      return bad_input("{}: PostgreSQL sent a malformed row", table.mapped.table);
  graph::List old_values, values;
  values.reserve(new_row.size());
  for (size_t i = 0; i < layout.cells.size(); ++i) {
    const size_t at = layout.cells[i];
    if (!old_row.empty() && i < table.identity.size()) old_values.push_back(convert(table, i, old_row[at]));
    if (new_row.empty()) continue;
    const bool takes_old = new_row[at].kind == TupleCell::Kind::kUnchanged && !old_row.empty() &&
                           old_row[at].kind == TupleCell::Kind::kText;
    values.push_back(convert(table, i, takes_old ? old_row[at] : new_row[at]));
  }
  const std::string key = new_row.empty() ? "" : encode_identity(table, values);
  const std::string old_key = !old_row.empty()                               ? encode_identity(table, old_values)
                              : message.kind == StreamMessage::Kind::kUpdate ? key
                                                                             : "";
  Fold& fold = batch->tables[layout.table];
  ++batch->changes;
  const Departure last = layout.traits.empty() ? Departure() : std::exchange(batch->departures[layout.table], {});
  if (key.empty()) {
    if (old_key.empty()) return {};
    fold.remove(old_key, batch->transactions);
    if (std::string traits = traits_of(layout, old_row); !traits.empty())
      batch->departures[layout.table] = {batch->transactions, message.relation, old_key, std::move(traits)};
    return {};
  }
  GRAFT_TRY(fill_unchanged_values(fold, old_key, batch->values, &values));
  GRAFT_TRY_ASSIGN(const uint64_t handle, batch->values.add(values));
  if (!old_key.empty()) fold.update(old_key, key, handle);
  else if (last.transaction == batch->transactions && last.relation != message.relation &&
           last.traits == traits_of(layout, new_row))
    fold.insert_moved(last.key, key, handle, batch->transactions);
  else fold.insert(key, handle, batch->transactions);
  return {};
}

}  // namespace graft::tools::follow
