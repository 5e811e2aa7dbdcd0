#include "tools/follow/batch.h"

#include <absl/strings/str_join.h>

#include "graph/value/cypher_text.h"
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

}  // namespace

// Returns the rest of the key. If the whole key chooses the partition, returns the other columns, whose old values only
// REPLICA IDENTITY FULL sends.
Places trait_columns(const Model& model, const FollowedTable& table) {
  const ColumnNames& partition_columns = model.catalog.tables.at(table.oid).partition_columns;
  Places places;
  for (size_t i = 0; i < table.columns.size() && !partition_columns.empty(); ++i) {
    if (i == table.identity.size() && !places.empty()) break;
    if (!includes_columns(partition_columns, {table.columns[i].source.name})) places.push_back(i);
  }
  return places;
}

graph::Value stream_value(const Model& model, const FollowedTable& table, size_t column, std::string_view text,
                          SqlLoss* loss) {
  const bool is_money = table.columns[column].source.money;
  const std::string decimals = is_money ? money_as_decimals(text, model.catalog.money_scale) : std::string();
  return sql_value({.kind = env::SqlCell::Kind::kText, .text = is_money ? decimals : text}, table.query.fields[column],
                   SqlDialect::kPostgres, loss);
}

RowDecoder::RowDecoder(const Model& model, Client& graph) : model_(model), graph_(graph) {
  for (size_t i = 0; i < model.tables.size(); ++i)
    for (const Leaf& leaf : model.catalog.tables.at(model.tables[i].oid).leaves) layouts_[leaf.oid].push_back({i});
}

void RowDecoder::describe(const Relation& relation) {
  relations_[relation.oid] = std::make_shared<Relation>(relation);
  for (Layout& layout : layouts_[relation.oid]) layout.cells.clear();
}

// The model may be newer than the row. The row fits if columns have only been appended since.
bool RowDecoder::lay_out(const Relation& relation, Layout* layout) const {
  const FollowedTable& table = model_.tables[layout->table];
  const Leaf& leaf = *std::ranges::find(model_.catalog.tables.at(table.oid).leaves, relation.oid, &Leaf::oid);
  size_t known = 0;
  for (const std::string& name : relation.columns) {
    const RelationalColumn* column = model_.catalog.schema.table(table.mapped.table)->column(name);
    if (column != nullptr && column->generated) continue;
    if (known == leaf.columns.size() || leaf.columns[known++] != name) return false;
  }
  Places cells;
  for (const FollowedColumn& column : table.columns) {
    const auto at =
        static_cast<size_t>(std::ranges::find(relation.columns, column.source.name) - relation.columns.begin());
    const bool is_missing = at == relation.columns.size();
    if (cells.size() < table.identity.size() &&
        (is_missing || (!relation.key.empty() && std::ranges::count(relation.key, at) == 0)))
      return false;
    if (is_missing) break;
    cells.push_back(at);
  }
  *layout = {layout->table, cells, trait_columns(model_, table)};
  std::erase_if(layout->traits, [&](size_t place) { return place >= cells.size(); });
  return true;
}

const FollowedTable* RowDecoder::find_misfit(const StreamMessage& change, const Batch& batch) {
  if (change.kind == StreamMessage::Kind::kTruncate) return nullptr;
  for (Layout& layout : layouts_[change.relation])
    if (layout.cells.empty() && !batch.compared.contains(layout.table) && relations_.contains(change.relation) &&
        !lay_out(*relations_.at(change.relation), &layout))
      return &model_.tables[layout.table];
  return nullptr;
}

graph::Value RowDecoder::convert(const FollowedTable& table, size_t column, const TupleCell& cell) {
  if (cell.kind != TupleCell::Kind::kText)
    return cell.kind == TupleCell::Kind::kNull ? graph::Value() : unchanged_value();
  SqlLoss loss = SqlLoss::kNone;
  const SqlField& field = table.query.fields[column];
  graph::Value value = stream_value(model_, table, column, cell.text, &loss);
  if (loss != SqlLoss::kNone && !field.title.empty() && reported_losses_.insert(field.title).second)
    warn(fmt::format("{}: values such as '{}' are kept as text.{}", field.title, excerpt(cell.text),
                     loss == SqlLoss::kLongDecimal
                         ? " To choose one type for the column, give --decimals and start once with --resync."
                         : ""));
  return value;
}

// The result is empty if the row has no value to be recognised by.
std::string RowDecoder::traits_of(const Layout& layout, const std::vector<TupleCell>& row) {
  graph::List values;
  for (const size_t place : layout.traits)
    values.push_back(convert(model_.tables[layout.table], place, row[layout.cells[place]]));
  return std::ranges::all_of(values, &graph::Value::is_null) ? "" : encode_values(values);
}

Result<const FollowedTable*> RowDecoder::add(const StreamMessage& change, Batch* batch) {
  if (change.kind == StreamMessage::Kind::kTruncate) {
    graph::List leaves;
    for (const uint32_t leaf : change.truncated) {
      if (batch->raw_leaves.contains(leaf)) leaves.push_back(graph::Value::integer(leaf));
      for (const Layout& layout : layouts_[leaf]) {
        if (batch->compared.contains(layout.table)) continue;
        GRAFT_TRY_ASSIGN(const bool done, truncate(layout.table, batch));
        if (!done) return &model_.tables[layout.table];
      }
    }
    GRAFT_TRY_ASSIGN(const uint64_t handle, batch->values.add(leaves));
    batch->raw_changes.push_back({nullptr, change.kind, batch->transactions, handle});
    return {nullptr};
  }
  const auto relation = relations_.find(change.relation);
  for (const size_t width : {change.old_row.size(), change.new_row.size()})
    if (relation == relations_.end() || (width != 0 && width != relation->second->columns.size()))
      return bad_input("PostgreSQL sent a malformed row");
  if (batch->raw_leaves.contains(change.relation)) GRAFT_TRY(add_raw(change, batch));
  for (const Layout& layout : layouts_[change.relation])
    if (!batch->compared.contains(layout.table)) GRAFT_TRY(add_change(change, layout, batch));
  return {nullptr};
}

Status RowDecoder::add_raw(const StreamMessage& change, Batch* batch) {
  graph::List cells;
  for (const auto* row : {&change.old_row, &change.new_row})
    for (const auto& [kind, text] : *row)
      cells.push_back(kind == TupleCell::Kind::kText   ? graph::Value::string(std::string(text))
                      : kind == TupleCell::Kind::kNull ? graph::Value()
                                                       : unchanged_value());
  GRAFT_TRY_ASSIGN(const uint64_t handle, batch->values.add(cells));
  batch->raw_changes.push_back({relations_.at(change.relation), change.kind, batch->transactions, handle});
  return {};
}

// A truncation is a deletion of each row. Returns false if the graph cannot tell which nodes those rows are.
Result<bool> RowDecoder::truncate(size_t place, Batch* batch) {
  const FollowedTable& table = model_.tables[place];
  if (model_.catalog.tables.at(table.oid).leaves.size() > 1) return false;
  Fold& fold = batch->tables[place];
  fold.remove_all(batch->transactions);
  ++batch->changes;
  if (table.is_join()) {  // the server knows this count, whereas a search would visit all nodes at one end
    GRAFT_TRY_ASSIGN(const auto count, graph_.rows(fmt::format("MATCH ()-[n:{}]->() RETURN count(n)",
                                                               graph::quoted_name(table.mapped.name))));
    if (count.at(0)[0].as_integer() == 0) return true;
  }
  bool is_clear = true;
  const auto remove = [&](const graph::List& row) {
    const std::string key = encode_identity(table, row[0].as_list());
    if (key.empty() || row[1].as_boolean()) is_clear = false;
    else if (!fold.has_seen(key)) fold.remove(key, batch->transactions);
    return Status();
  };
  GRAFT_TRY(graph_.run(
      fmt::format("MATCH {} RETURN [{}], {}", table_pattern(model_, table),
                  absl::StrJoin(identity_terms(model_, table), ", "), table.is_join() ? "false" : kHasOtherTable),
      other_labels(model_, table.mapped.name), remove));
  return is_clear;
}

Status RowDecoder::add_change(const StreamMessage& message, const Layout& layout, Batch* batch) {
  const FollowedTable& table = model_.tables[layout.table];
  const std::vector<TupleCell>&old_row = message.old_row, &new_row = message.new_row;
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
  values.resize(table.columns.size());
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
