#include "tools/follow/lineage.h"

#include <absl/strings/str_join.h>
#include <fmt/core.h>

#include <ranges>

#include "base/checksum.h"
#include "graph/value/cypher_text.h"

namespace graft::tools::follow {
namespace {

constexpr int kImpossible = 100000;

uint64_t hash_of_text(const graph::Value& value) { return value.is_null() ? 1 : checksum64(field_text(value)) | 2; }

// Returns 0 if a part of the key is null or unknown.
uint64_t hash_of_key(const Places& key, const auto& hash_of_column) {
  uint64_t sum = 0;
  for (const size_t column : key) {
    const uint64_t hash = hash_of_column(column);
    if (hash < 2) return 0;
    sum += checksum64({reinterpret_cast<const char*>(&hash), sizeof hash}, column);
  }
  return sum;
}

}  // namespace

// The columns of one table correspond by their numbers, and those of two tables by their names.
Lineage::Lineage(const Model& model, const OwnedPart& old, const OwnedPart& part, const FollowedTable& table)
    : model_(model), old_(old), part_(part), table_(table), columns_so_far_(old.version.columns.size()) {
  for (const ColumnVersion& column : old.version.columns)
    columns_.push_back({.old_name = column.name, .generated = !column.generated.empty()});
  for (const auto& [variable, numbers] :
       {std::pair{"n.", &old.properties}, {"a.", &old.end_keys[0]}, {"b.", &old.end_keys[1]}})
    for (const auto& [property, number] : *numbers) {
      columns_.at(column_place(number)).term = variable + graph::quoted_name(property);
      if (numbers != &old.properties || includes_columns(old.key, {property})) old_key_.push_back(column_place(number));
    }
  for (Column& column : columns_) column.gone = column.old_name.empty() && column.term.empty();
  for (size_t i = 0; i < part.version.columns.size(); ++i) {
    const ColumnVersion& now = part.version.columns[i];
    const auto namesake =
        static_cast<size_t>(std::ranges::find(columns_, now.name, &Column::old_name) - columns_.begin());
    const size_t at = old.oid == part.oid ? i : namesake;
    Column& column = at < columns_.size() ? columns_[at] : columns_.emplace_back();
    column.name = now.name;
    column.generated = column.generated || !now.generated.empty();
    column.rewritten = old.oid == part.oid && !old.version.stamp.empty() && !now.name.empty() &&
                       part.version.may_have_rewritten(old.version, i);
    for (size_t place = 0; place < table.columns.size(); ++place)
      if (table.columns[place].source.name == now.name) column.place = place;
    if (old.version.stamp.empty() && old.pattern() == part.pattern() && column.term.empty() &&
        column.place < table.identity.size())
      column.term = identity_terms(model, table)[column.place];
  }
  key_ = columns_at(table.key);
  if (!table.oid.empty()) traits_ = columns_at(trait_columns(model, table));
}

Places Lineage::columns_at(const Places& places) const {
  Places found;
  for (size_t i = 0; i < columns_.size(); ++i)
    if (std::ranges::count(places, columns_[i].place) != 0) found.push_back(i);
  return found;
}

// Ranks the explanations for a column's name: no change, a rename that the catalog or a replaced column confirms, a new
// column, and any other rename.
int Lineage::naming_cost(size_t at, const std::string& name, bool is_reused) const {
  const Column& column = columns_[at];
  if (column.gone && column.name.empty()) return kImpossible;
  if (name == column.old_name) return 0;
  if (column.generated && name != column.name) return kImpossible;
  if (at >= columns_so_far_) return name == column.name ? 2 : 3;
  return name == column.name || is_reused || column.old_name.empty() ? 1 : 4;
}

// The stream has the names that the columns had at that time, and no numbers. But the columns are in the order of their
// numbers, and only dropped and generated ones can be missing in between. Finds the cheapest such alignment, as for an
// edit distance, or returns nothing.
Places Lineage::align(const ColumnNames& names) {
  const size_t count = part_.version.columns.size();
  std::vector<bool> reused;
  for (const std::string& name : names) reused.push_back(std::ranges::count(columns_, name, &Column::old_name) != 0);
  std::vector cost(count + 1, std::vector(names.size() + 1, kImpossible));  // from a column and a name to the end
  const auto taking = [&](size_t i, size_t j) { return naming_cost(i, names[j], reused[j]) + cost[i + 1][j + 1]; };
  cost[count].back() = 0;
  for (size_t i = count; i-- > 0;) {
    const bool lasts = !columns_[i].name.empty() && !columns_[i].generated;
    cost[i].back() = cost[i + 1].back() + (lasts && i < columns_so_far_ ? 2 : 0);
    for (size_t j = 0; j < names.size(); ++j) cost[i][j] = std::min(taking(i, j), lasts ? kImpossible : cost[i + 1][j]);
  }
  Places found;
  for (size_t i = 0; cost[0][0] < kImpossible && found.size() < names.size(); ++i) {
    const bool is_present = cost[i][found.size()] == taking(i, found.size());
    columns_[i].gone = !is_present && !columns_[i].generated;
    if (!is_present) continue;
    columns_[i].old_name = names[found.size()];
    columns_so_far_ = std::max(columns_so_far_, i + 1);
    found.push_back(i);
  }
  return found;
}

Lineage::Layout Lineage::lay_out(const Relation& relation) {
  const ColumnNames& names = relation.columns;
  const auto find_name = [&](const std::string& name) {
    for (size_t i = 0; i < columns_.size(); ++i)
      if ((columns_[i].old_name == name && !columns_[i].gone) || columns_[i].name == name) return i;
    return kNone;
  };
  bool is_ordered = false;  // an attached partition can have another order than its table
  if (old_.oid == part_.oid) {
    ColumnNames order;
    for (const ColumnVersion& column : part_.version.columns)
      if (!column.name.empty() && column.generated.empty()) order.push_back(column.name);
    for (const Leaf& leaf : model_.catalog.tables.at(part_.oid).leaves)
      if (leaf.oid == relation.oid) is_ordered = leaf.columns == order;
  }
  Layout layout{is_ordered ? align(names) : Places()};
  while (layout.columns.size() < names.size()) {
    const std::string& name = names[layout.columns.size()];
    if (find_name(name) == kNone) columns_.push_back({.old_name = name});
    layout.columns.push_back(find_name(name));
  }
  for (const size_t cell : relation.key) layout.key.push_back(layout.columns[cell]);
  return layout;
}

void Lineage::choose_keys(bool verifies) {
  const auto add = [&](Places key) {
    std::ranges::sort(key);
    if (!key.empty() && std::ranges::count(keys_, key) == 0) keys_.push_back(key);
    for (const size_t column : key) columns_[column].traced = true;
  };
  const auto is_rewritten = [&](size_t column) { return columns_[column].rewritten && !columns_[column].term.empty(); };
  has_rewritten_key_ = std::ranges::any_of(old_key_, is_rewritten) || std::ranges::any_of(key_, is_rewritten);
  verifies = verifies || has_rewritten_key_;
  add(old_key_);
  add(key_);
  if (!table_.oid.empty() && (has_rewritten_key_ || keys_.size() > 1))
    for (const UniqueKey& unique : model_.catalog.schema.table(part_.table)->unique_keys) {
      Places key;
      for (size_t i = 0; i < columns_.size(); ++i)
        if (includes_columns(unique.columns, {columns_[i].name})) key.push_back(i);
      if (std::ranges::none_of(key, is_rewritten)) add(key);
    }
  bool has_whole_rows = false;
  for (const auto& [relation, layout] : layouts_) {
    add(layout.key);
    has_whole_rows = has_whole_rows || layout.key.empty();
  }
  whole_keys_ = keys_.size();
  for (const auto& [relation, layout] : layouts_) {
    Places known = layout.key;
    std::erase_if(known, [&](size_t column) { return columns_[column].term.empty(); });
    add(known);
  }
  for (size_t i = 0; i < columns_.size(); ++i) {
    if (verifies || has_whole_rows) columns_[i].traced = true;
    if (std::ranges::count(key_, i) != 0 ? !is_rewritten(i) : verifies && !columns_[i].rewritten)
      verified_.push_back(i);
  }
}

Status Lineage::read_graph(Client& graph) {
  std::vector<std::string> terms = table_.is_join() ? identity_terms(model_, table_) : std::vector<std::string>();
  std::ranges::move(property_terms("n", table_, stored_places(table_)), std::back_inserter(terms));
  GRAFT_CHECK(terms.size() == table_.columns.size());
  std::map<size_t, size_t> fields;  // of the traced columns
  for (size_t i = 0; i < columns_.size(); ++i) {
    if (!columns_[i].traced || columns_[i].term.empty()) continue;
    fields[i] = static_cast<size_t>(std::ranges::find(terms, columns_[i].term) - terms.begin());
    if (fields[i] == terms.size()) terms.push_back(columns_[i].term);
  }
  Hashes hashes(columns_.size());
  const auto add = [&](const graph::List& row) {
    const std::span<const graph::Value> values = row[1].items();
    for (const auto& [column, field] : fields) hashes[column] = hash_of_text(values[field]);
    const size_t added = add_row({.id = row[0].as_integer(),
                                  .identity = checksum64(encode_values(values.first(table_.identity.size()))),
                                  .checksum = checksum64(encode_values(values.first(table_.columns.size()))),
                                  .has_other_table = row[2].as_boolean()});
    // A table that is new in the graph must not take over the node of another table.
    if (&old_ != &part_ || !rows_[added].has_other_table) update(added, hashes);
    return Status();
  };
  return graph.run(fmt::format("MATCH {} RETURN id(n), [{}], {}", old_.pattern("a", "b"), absl::StrJoin(terms, ", "),
                               old_.is_nodes() ? kHasOtherTable : "false"),
                   other_labels(model_, old_.name), add);
}

Status Lineage::trace(Client& graph, const Footprint& before, Batch& batch, bool trusts_keys) {
  // The changes of new partitions count too, unless they were changes of another table.
  auto leaves = shares_rows(old_, part_) ? part_.version.leaves : decltype(part_.version.leaves)();
  for (const OwnedPart& other : before)
    for (const auto& leaf : other.version.leaves) leaves.erase(leaf.first);
  leaves.insert(old_.version.leaves.begin(), old_.version.leaves.end());
  const auto has_more_leaves = [](const OwnedPart& one, const OwnedPart& other) {
    return !std::ranges::includes(std::views::keys(other.version.leaves), std::views::keys(one.version.leaves));
  };
  // Rows that have bypassed the log may have the keys of a replaced table, or of a truncated partition.
  bool verifies = !trusts_keys && has_more_leaves(old_, part_) && has_more_leaves(part_, old_);
  std::map<const RawChange*, size_t> truncated;
  auto vanished = old_.version.leaves;  // without a truncation
  std::erase_if(vanished, [&](const auto& leaf) { return part_.version.leaves.contains(leaf.first); });
  for (const RawChange& change : batch.raw_changes) {
    if (const Relation* relation = change.relation.get()) {
      if (leaves.contains(relation->oid) && !layouts_.contains(relation)) layouts_[relation] = lay_out(*relation);
      continue;
    }
    GRAFT_TRY_ASSIGN(const graph::List oids, batch.values.read(change.values));
    for (const graph::Value& oid : oids) {
      if (leaves.contains(static_cast<uint32_t>(oid.as_integer()))) ++truncated[&change];
      vanished.erase(static_cast<uint32_t>(oid.as_integer()));
    }
    verifies = verifies || (truncated.contains(&change) && truncated[&change] < leaves.size());
  }
  choose_keys(verifies);
  GRAFT_TRY(read_graph(graph));
  for (const RawChange& change : batch.raw_changes) {
    ++changes_;
    for (; !dying_.empty() && rows_[dying_.back()].deleted_in != change.transaction; dying_.pop_back())
      if (rows_[dying_.back()].deleted_in != 0) set_indexed(dying_.back(), false);
    if (const auto layout = layouts_.find(change.relation.get()); layout != layouts_.end()) {
      GRAFT_TRY_ASSIGN(const graph::List cells, batch.values.read(change.values));
      replay(change, layout->second, cells);
    } else if (truncated.contains(&change)) {
      departed_from_ = 0;
      if (truncated_at_ == 0) reloading_ = change.transaction;
      if (truncated[&change] < leaves.size()) truncated_at_ = changes_;
      else
        for (size_t row = 0; row < rows_.size(); ++row) remove(row, change.transaction);
    }
  }
  if (!vanished.empty()) truncated_at_ = 0;  // a missing row may have been in either partition
  return {};
}

Lineage::Hashes Lineage::hash_cells(const Layout& layout, std::span<const graph::Value> cells, bool only_key) const {
  Hashes hashes(columns_.size());
  for (size_t i = 0; i < cells.size(); ++i) {
    const size_t at = layout.columns[i], place = columns_[at].place;
    if (!columns_[at].traced || is_unchanged(cells[i]) || (only_key && std::ranges::count(layout.key, at) == 0))
      continue;
    SqlLoss loss = SqlLoss::kNone;
    hashes[at] = hash_of_text(place == kNone || cells[i].is_null()
                                  ? cells[i]
                                  : stream_value(model_, table_, place, cells[i].as_string(), &loss));
  }
  return hashes;
}

// As in a Fold, a row lives on if one transaction deletes it and inserts its key again, or moves it to another
// partition.
void Lineage::replay(const RawChange& change, const Layout& layout, std::span<const graph::Value> cells) {
  using enum StreamMessage::Kind;
  const size_t width = layout.columns.size();
  const bool has_old_row = change.kind == kDelete || cells.size() > width;
  const Hashes first = hash_cells(layout, cells.first(width), has_old_row && !layout.key.empty());
  const uint32_t departed_from = std::exchange(departed_from_, 0);
  size_t row = change.kind == kInsert
                   ? find(first, layout.key, layout.key.empty() ? key_ : layout.key, change.transaction)
                   : find(first, layout.key, layout.key, 0, true);
  // A truncated partition's rows still count as present, because the graph does not know a row's partition.
  if (row == kNone && change.transaction == reloading_) row = find(first, key_, key_, 0);
  if (row == kNone && change.kind == kInsert && departed_from != 0 && departed_from != change.relation->oid &&
      !dying_.empty()) {
    const auto agrees = [&](size_t column) {
      return first[column] == kUnknown || first[column] == columns_[column].hashes[dying_.back()];
    };
    if (std::ranges::all_of(traits_, agrees) &&
        std::ranges::any_of(traits_, [&](size_t column) { return first[column] > kNull; }))
      row = dying_.back();
  }
  if (row == kNone) row = add_row({});
  rows_[row].deleted_in = 0;
  if (change.kind != kInsert) rows_[row].has_other_table = false;  // the change proves that this table has the row
  update(row, cells.size() > width ? hash_cells(layout, cells.last(width), false) : first);
  if (change.kind != kDelete) return;
  remove(row, change.transaction);
  departed_from_ = change.relation->oid;
}

void Lineage::remove(size_t row, uint32_t transaction) {
  if (rows_[row].deleted_in != 0) return;
  rows_[row].deleted_in = transaction;
  dying_.push_back(row);
}

size_t Lineage::add_row(const Row& row) {
  for (Column& column : columns_)
    if (column.traced) column.hashes.push_back(kUnknown);
  rows_.push_back(row);
  return rows_.size() - 1;
}

void Lineage::set_indexed(size_t row, bool indexed) {
  for (const Places& key : keys_) {
    const uint64_t hash = hash_of_key(key, [&](size_t column) { return columns_[column].hashes[row]; });
    if (hash != 0 && indexed) index_.insert({hash, row});
    else if (hash != 0) index_.erase({hash, row});
  }
}

void Lineage::update(size_t row, const Hashes& hashes) {
  set_indexed(row, false);
  for (size_t i = 0; i < hashes.size(); ++i)
    if (hashes[i] != kUnknown) columns_[i].hashes[row] = hashes[i];
  rows_[row].changed_at = changes_;
  set_indexed(row, true);
}

// Tries `key` and then the other keys, because a row may predate the columns of `key`. The row must not differ in a
// binding column. Among several rows the latest wins, or without a key the most similar one. If the row must exist,
// a part of its key is enough, provided that no second row fits.
size_t Lineage::find(const Hashes& wanted, const Places& key, const Places& binding, uint32_t deleted_in,
                     bool must_exist) const {
  size_t best = kNone;
  std::pair<int, uint32_t> best_rank;
  for (size_t i = 0; i <= (must_exist ? keys_.size() : whole_keys_) && best == kNone; ++i) {
    const uint64_t hash = hash_of_key(i == 0 ? key : keys_[i - 1], [&](size_t column) { return wanted[column]; });
    for (auto entry = index_.lower_bound({hash, 0}); entry != index_.end() && entry->first == hash; ++entry) {
      const size_t row = entry->second;
      const auto differs = [&](size_t column) {
        const uint64_t known = wanted[column] == kUnknown ? kUnknown : columns_[column].hashes[row];
        return known != kUnknown && known != wanted[column] && (known != kNull || std::ranges::count(key, column) == 0);
      };
      if (rows_[row].deleted_in != deleted_in || std::ranges::any_of(binding, differs)) continue;
      if (i > whole_keys_ && best != kNone) return kNone;
      std::pair rank{0, rows_[row].changed_at};
      for (size_t column = 0; key.empty() && column < wanted.size(); ++column) rank.first -= differs(column) ? 1 : 0;
      if (best == kNone || rank > best_rank) std::tie(best, best_rank) = std::tie(row, rank);
    }
  }
  return best;
}

const Lineage::Row* Lineage::claim(const graph::List& values) {
  if (rows_.empty()) return nullptr;
  Hashes hashes(columns_.size());
  for (size_t i = 0; i < columns_.size(); ++i)
    if (columns_[i].traced && columns_[i].place != kNone) hashes[i] = hash_of_text(values[columns_[i].place]);
  const size_t row = find(hashes, key_, verified_, 0);
  return row != kNone && ++rows_[row].claims == 1 && rows_[row].id != kNotInGraph ? &rows_[row] : nullptr;
}

bool Lineage::is_renumbered() const {
  return has_rewritten_key_ && std::ranges::any_of(rows_, [&](const Row& row) { return is_lost(row); });
}

}  // namespace graft::tools::follow
