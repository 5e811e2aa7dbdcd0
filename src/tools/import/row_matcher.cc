#include "tools/import/row_matcher.h"

#include <absl/strings/str_join.h>

#include <ranges>
#include <set>

#include "base/checksum.h"
#include "graph/catalog/shape_rules.h"
#include "graph/value/cypher_text.h"
#include "tables/answer_parts.h"
#include "tables/bad_input.h"
#include "tables/names.h"

namespace graft::tools {

using graph::EntityKind;
using graph::Value;

namespace {

constexpr int kSampledValues = 1000;
constexpr int kLinksPerStatement = 5000;
constexpr size_t kOverlappingLookups = 256;
constexpr size_t kFirstComparedField = 2;

std::string pattern_of_stored(EntityKind entity, const std::string& name) {
  return entity == EntityKind::kNode ? fmt::format("(n:{})", graph::quoted_name(name))
                                     : fmt::format("(a)-[n:{}]->(b)", graph::quoted_name(name));
}

// As for ids, 7, 7.0 and '7' are one key.
Value key_part(const Value& value) {
  if (value.type() == graph::ValueType::kFloat) return id_key(value);
  const auto integer = value.type() == graph::ValueType::kString ? canonical_integer(value.as_string()) : std::nullopt;
  return integer ? Value::integer(*integer) : value;
}

std::pair<uint64_t, uint64_t> hash_of_key(std::span<const Value> parts) {
  std::string bytes;
  for (const Value& part : parts) graph::encode_value(key_part(part), &bytes);
  const Sum128 hash = hash128(bytes);
  return {hash.low, hash.high};
}

Value value_of_id(uint64_t id) { return Value::integer(static_cast<int64_t>(id)); }
uint64_t id_of_value(const Value& id) { return static_cast<uint64_t>(id.as_integer()); }

bool names_key(const Value& foreign_key, const Value& key) {
  const auto is_key = [&](const Value& value) { return !value.is_null() && identical(key_part(value), key_part(key)); };
  return is_key(foreign_key) || std::ranges::any_of(items_of(foreign_key), is_key);
}

// 3.0 does not change a stored 3, and the key '7' does not change a stored 7.
bool is_stored_as(const Value& value, const Value& stored, const ImportBatch::Row& row) {
  return equivalent(value, stored) ||
         (!row.key.is_null() && identical(key_part(value), row.key) && identical(key_part(stored), row.key));
}

// Each of $rows has its place, the entity's id and a value for each of the batch's keys. The answer has the place, the
// labels and the stored values, but only for rows that may differ, because an answer costs more than a comparison.
std::string statement_for_differences(EntityKind entity, const ImportBatch& batch, bool compares_labels) {
  std::vector<std::string> conditions{compares_labels ? "false" : "true"};
  std::string values;
  for (size_t i = 0; i < batch.keys->size(); ++i) {
    const std::string stored = "n." + graph::quoted_name((*batch.keys)[i]);
    const std::string given = fmt::format("row[{}]", kFirstComparedField + i);
    conditions.push_back(fmt::format("coalesce({0} = {1}, {1} IS NULL{2})", stored, given,
                                     batch.has_true_nulls ? " AND " + stored + " IS NULL" : ""));
    values += fmt::format(", {} AS value{}", stored, i);
  }
  return fmt::format("UNWIND $rows AS row MATCH {} WHERE id(n) = row[1] AND false IN [{}] RETURN row[0], {}{}",
                     entity == EntityKind::kNode ? "(n)" : "()-[n]->()", absl::StrJoin(conditions, ", "),
                     compares_labels ? "labels(n)" : "null", values);
}

Status index_stored_nodes(const ImportSource& table, KnownNodes& known, KeyLinker* linker) {
  for (const SourceKey& key : table.mapping.keys) {
    if (key.columns.size() != 1 || table.key != std::vector{table.columns[key.columns[0]].name}) continue;
    IdSpace& ids = linker->index(key.name).ids;
    GRAFT_TRY(
        known.scan_database({table.names.front(), table.key.front()}, [&](const Value& stored, graph::NodeId node) {
          const Value value = table.format == TableFormat::kDatabase ? stored : key_part(stored);
          if (value.type() == graph::ValueType::kInteger || value.type() == graph::ValueType::kString)
            ids.set(value, node);
        }));
  }
  return {};
}

}  // namespace

Status RowMatcher::prepare_tables(const std::vector<ImportSource>& sources, KnownNodes& known, KeyLinker* linker) {
  if (sources.empty() || !sources.front().mapping.of_table) return {};
  GRAFT_TRY_ASSIGN(const auto labels, known.listed_names("CALL db.labels()"));
  GRAFT_TRY_ASSIGN(const auto types, known.listed_names("CALL db.relationshipTypes()"));
  std::set<std::string> indexed;  // a table may have several sources
  for (const ImportSource& table : sources) {
    GRAFT_TRY(check_table(table, sources, labels, types));
    if (table.nodes() && indexed.insert(table.names.front()).second)
      GRAFT_TRY(index_stored_nodes(table, known, linker));
  }
  return {};
}

Status RowMatcher::check_table(const ImportSource& table, const std::vector<ImportSource>& all,
                               const std::vector<std::string>& labels, const std::vector<std::string>& types) const {
  const std::string& name = table.names.front();
  // Whether a join table becomes nodes depends on its rows, and so can differ from the last import.
  const bool may_join = table.mapping.references.size() == 2;
  if (may_join && std::ranges::count(table.nodes() ? labels : types, name) == 0) {
    for (const std::string& other : table.nodes() ? types : labels)
      if (joined_name(other) == joined_name(name))
        return bad_input(
            "{}: these rows would become {}, but the database has them as '{}'. Write a mapping with --write-mapping, "
            "list the table among its \"{}\", and give it with --mapping",
            table.paths.front(), table.nodes() ? "nodes" : "relationships", other,
            table.nodes() ? "join_tables" : "nodes");
  }
  if (table.format == TableFormat::kDatabase) return {};
  for (const std::string& label : labels) {
    if (std::ranges::any_of(all, [&](const ImportSource& source) { return source.names.front() == label; })) continue;
    for (const std::string& column : table.stored_names())
      if (is_label_with_key(column, label) && !is_label_with_key(column, name))
        return bad_input(
            "{}: '{}' refers to the stored nodes '{}', but their table is missing. Add its file, of which the header "
            "is enough, or import this file with --nodes and --link",
            table.paths.front(), column, label);
  }
  return {};
}

Status RowMatcher::prepare(ImportSource& source) {
  const SourceColumn* id = source.column(SourceColumn::Role::kId);
  const std::vector<std::string> names = source.stored_names();
  if (source.key.empty() && source.nodes() && id != nullptr && id->stored()) source.key = {id->name};
  if (source.key.empty() && !source.nodes() && std::ranges::count(names, "id") != 0) source.key = {"id"};
  if (source.nodes() && (source.key.empty() || source.names.empty()))
    return bad_input(
        "{}: --merge finds nodes by their label and their key: give {}", source.paths.front(),
        source.names.empty() ? "--nodes LABEL=FILE" : fmt::format("--key {}.COLUMN", source.names.front()));
  if (source.names.empty()) return {};
  for (const std::string& property : source.key)
    if (std::ranges::contains(names, property)) GRAFT_TRY(check_key_is_stored(source, property));
  if (source.format == TableFormat::kDatabase) return {};
  for (SourceColumn& column : source.columns) {
    if (!column.stored() || column.type.declared()) continue;
    const std::string statement = fmt::format("MATCH {0} WHERE n.{1} IS NOT NULL RETURN n.{1} LIMIT {2}",
                                              pattern_of_stored(source.entity, source.names.front()),
                                              graph::quoted_name(column.name), kSampledValues);
    GRAFT_TRY_ASSIGN(const auto rows, database_.rows_with_retries(statement, {}));
    graph::List values;
    for (const graph::List& row : rows) values.push_back(row[0]);
    column.stored_type = type_of_stored(values);
    if (column.stored_type != ColumnType{graph::ValueType::kString}) continue;
    source.decimals.columns[column.name] = DecimalForm::kText;
    source.decimals.unchosen.erase(column.name);
    column.type = column.stored_type;
  }
  return {};
}

// Otherwise no row would find its entity, and all would be stored a second time.
Status RowMatcher::check_key_is_stored(const ImportSource& source, const std::string& property) {
  const std::string statement =
      fmt::format("RETURN EXISTS {{ MATCH {0} }} AND NOT EXISTS {{ MATCH {0} WHERE n.{1} IS NOT NULL }}",
                  pattern_of_stored(source.entity, source.names.front()), graph::quoted_name(property));
  GRAFT_TRY_ASSIGN(const auto lacks_key, database_.rows_with_retries(statement, {}));
  if (!lacks_key.at(0)[0].as_boolean()) return {};
  return bad_input(
      "{}: --merge finds the stored {} by '{}', but none of them has that property, or you may not read it. Give the "
      "column the name of the stored key, or choose another with --key. If all rows are new, leave out --merge",
      source.paths.front(), source.names.front(), property);
}

Result<RowMatcher::Entries*> RowMatcher::entries_of(const Identity& identity) {
  const auto [found, is_new] = entries_.try_emplace(identity);
  Entries& entries = found->second;
  if (!is_new) return &entries;
  const bool nodes = identity.entity == EntityKind::kNode;
  const std::string match = "MATCH " + pattern_of_stored(identity.entity, identity.name);
  std::string statement = match + (nodes ? " RETURN id(n)" : " RETURN id(n), id(a), id(b)");
  for (size_t i = 0; i < identity.properties.size(); ++i)
    statement += fmt::format(", n.{} AS key{}", graph::quoted_name(identity.properties[i]), i);
  // The lookups have a loop of their own, so that their cache misses overlap.
  std::vector<std::pair<Entries::key_type, Entry>> pending;
  const auto flush = [&] {
    for (const auto& [key, entry] : pending) entries.prefetch(key);
    for (const auto& [key, entry] : pending)
      if (const auto [place, is_first] = entries.try_emplace(key, entry); !is_first) place->second.is_ambiguous = true;
    pending.clear();
  };
  const auto add = [&](const graph::List& row) {
    pending.emplace_back(hash_of_key(std::span(row).subspan(nodes || identity.has_ends ? 1 : 3)),
                         Entry{.id = id_of_value(row[0]),
                               .start = nodes ? graph::kNoId : id_of_value(row[1]),
                               .end = nodes ? graph::kNoId : id_of_value(row[2])});
    if (pending.size() == kOverlappingLookups) flush();
    return Status();
  };
  GRAFT_TRY_ASSIGN(const auto count, database_.rows_with_retries(match + " RETURN count(n)", {}));
  GRAFT_TRY(Client::repeat_until_done([&] {
    pending.clear();
    entries.clear();
    entries.reserve(id_of_value(count.at(0)[0]));
    return database_.run(statement, {}, add);
  }));
  flush();
  return &entries;
}

// Returns why the row is bad, or the empty string.
std::string RowMatcher::match_row(const Identity& identity, const ImportBatch& batch, Entry* entry,
                                  ImportBatch::Row* row) const {
  const bool is_repeated = std::exchange(entry->pass, pass_) == pass_;
  if (is_repeated || entry->is_ambiguous) {
    const char* const other = is_repeated ? "another row has" : "several stored entities have";
    if (identity.properties.empty())
      return fmt::format("{} the same ends and type. To tell them apart, give --key {}.START,END,COLUMN", other,
                         batch.names[row->names].front());
    return fmt::format("{} the key {} in '{}'", other,
                       excerpt(to_text(batch.property(*row, identity.properties.back()))),
                       absl::StrJoin(identity.properties, "', '"));
  }
  if (entry->id != graph::kNoId && (entry->start != row->start || entry->end != row->end))
    return fmt::format("the stored relationship with this '{}' has other ends, which cannot change",
                       identity.properties.front());
  row->stored = entry->id;
  return "";
}

// Labels may number their nodes separately, so nothing tells whether a node of a further label is the row's node.
Status RowMatcher::check_other_labels(const Identity& identity, ImportBatch* batch) {
  for (const ImportBatch::Row& row : batch->rows) {
    if (row.stored != graph::kNoId || batch->bad.contains(row.place)) continue;
    for (const std::string& label : batch->names[row.names]) {
      if (label == identity.name) continue;
      GRAFT_TRY_ASSIGN(const Entries* entries, entries_of({EntityKind::kNode, label, identity.properties}));
      graph::List parts;
      for (const std::string& property : identity.properties) parts.push_back(batch->property(row, property));
      if (const auto entry = entries->find(hash_of_key(parts));
          entry != entries->end() && entry->second.id != graph::kNoId)
        batch->reject(row, fmt::format("a stored {0} has the key {2}, but is no {1}. If it is the same node, name the "
                                       "label {0} first. Otherwise merge the rows once without the label {0}",
                                       label, identity.name, excerpt(to_text(parts.back()))));
    }
  }
  return {};
}

Status RowMatcher::match(EntityKind entity, const ImportSource* source, ImportBatch* batch) {
  Identity identity{.entity = entity};
  if (source != nullptr) {
    const std::vector<std::string> names = source->stored_names();
    std::ranges::copy_if(source->key, std::back_inserter(identity.properties),
                         [&](const auto& name) { return std::ranges::count(names, name) != 0; });
  }
  // The key of relationships may name their ends, which are no properties.
  identity.has_ends =
      entity != EntityKind::kNode && (identity.properties.empty() || identity.properties.size() < source->key.size());
  Entries* entries = nullptr;
  graph::List parts;
  std::vector<std::tuple<ImportBatch::Row*, Entries*, Entries::key_type>> lookups;
  for (ImportBatch::Row& row : batch->rows) {
    const std::string& name = entity == EntityKind::kNode ? source->names.front() : batch->names[row.names].front();
    if (entries == nullptr || name != identity.name) {
      identity.name = name;
      GRAFT_TRY_ASSIGN(entries, entries_of(identity));
    }
    parts.clear();
    if (identity.has_ends) parts = {value_of_id(row.start), value_of_id(row.end)};
    for (const std::string& property : identity.properties)
      if (parts.emplace_back(batch->property(row, property)).is_null())
        batch->reject(row, fmt::format("the key '{}' is empty", property));
    if (std::ranges::none_of(parts, &Value::is_null)) lookups.emplace_back(&row, entries, hash_of_key(parts));
  }
  for (const auto part : lookups | std::views::chunk(kOverlappingLookups)) {
    for (const auto& [row, own, key] : part) own->prefetch(key);
    for (const auto& [row, own, key] : part)
      if (std::string problem = match_row(identity, *batch, &(*own)[key], row); !problem.empty())
        batch->reject(*row, std::move(problem));
  }
  if (entity == EntityKind::kNode) GRAFT_TRY(check_other_labels(identity, batch));
  if (!batch->bad.empty())
    std::erase_if(batch->rows, [&](const ImportBatch::Row& row) { return batch->bad.contains(row.place); });
  return {};
}

void RowMatcher::note_foreign_keys(const ImportSource& source, const ImportBatch& batch) {
  for (const SourceReference& reference : source.mapping.references) {
    StatedKey& key = stated_keys_[&reference];
    key.properties.clear();
    for (const size_t column : reference.columns) key.properties.push_back(source.columns[column].name);
    for (const ImportBatch::Row& row : batch.rows) {
      if (row.stored == graph::kNoId || row.node == graph::kNoId) continue;
      graph::List values;
      for (const std::string& name : key.properties) values.push_back(batch.property(row, name));
      if (batch.has_true_nulls || std::ranges::none_of(values, &Value::is_null))
        key.owners.try_emplace(row.stored, std::move(values));
    }
  }
}

Status RowMatcher::find_former_links() {
  for (auto& [reference, key] : stated_keys_) {
    if (!key.owners.empty() && !std::ranges::contains(key.properties, ""))
      GRAFT_TRY(find_former_links(*reference, &key));
    key.owners.clear();
  }
  return {};
}

Status RowMatcher::find_former_links(const SourceReference& reference, StatedKey* key) {
  GRAFT_TRY_ASSIGN(const Entries* entries,
                   entries_of({.entity = EntityKind::kRelationship, .name = reference.type, .has_ends = true}));
  std::set<graph::NodeId> owners;
  for (const auto& [hash, link] : *entries)
    if (const graph::NodeId own = reference.reverse ? link.end : link.start;
        link.pass == 0 && key->owners.contains(own))
      owners.insert(own);
  std::string statement = fmt::format(
      "UNWIND $ids AS id MATCH (own){}[r:{}]{}(old:{}) WHERE id(own) = id AND keys(r) = [] "
      "RETURN id(startNode(r)), id(endNode(r)), id(r), id",
      reference.reverse ? "<-" : "-", graph::quoted_name(reference.type), reference.reverse ? "-" : "->",
      graph::quoted_name(reference.parent_label));
  for (size_t i = 0; i < key->properties.size(); ++i)
    statement += fmt::format(", own.{1} AS own{0}, old.{2} AS old{0}", i, graph::quoted_name(key->properties[i]),
                             graph::quoted_name(reference.parent_properties[i]));
  for (const auto part : owners | std::views::transform(value_of_id) | std::views::chunk(kLinksPerStatement)) {
    const graph::Map parameters{{"ids", Value::list(std::ranges::to<graph::List>(part))}};
    GRAFT_TRY_ASSIGN(const auto found, database_.rows_with_retries(statement, parameters));
    for (const graph::List& link : found) {
      const auto entry = entries->find(hash_of_key(std::span(link).first(2)));
      bool is_former = entry != entries->end() && entry->second.pass == 0;
      const graph::NodeId owner = id_of_value(link[3]);
      bool is_still_named = key->dangling.contains(owner);
      for (const auto& [i, given] : std::views::enumerate(key->owners.at(owner))) {
        const Value &stored = link[4 + 2 * i], &of_parent = link[5 + 2 * i];
        is_former = is_former && names_key(stored, of_parent);
        is_still_named = is_still_named && names_key(given, of_parent);
      }
      if (is_former && !is_still_named) key->former_links[owner].push_back(link[2].as_integer());
    }
  }
  return {};
}

bool RowMatcher::has_former_links() const {
  return std::ranges::any_of(stated_keys_, [](const auto& entry) { return !entry.second.former_links.empty(); });
}

Status RowMatcher::check_no_minimum_on_former_links(const graph::CatalogData& catalog) const {
  for (const auto& [reference, key] : stated_keys_) {
    const std::optional<graph::TypeId> type = catalog.type(reference->type);
    if (key.former_links.empty() || !type) continue;
    for (const graph::ConstraintDefinition& rule : catalog.constraints())
      if (graph::is_minimum(rule) && std::ranges::contains(rule.shape.tokens, *type))
        return bad_input(
            "{} has changed, but the importer deletes a former link before it creates the new one, which the "
            "constraint {} may refuse halfway. Drop that constraint for the import. Nothing was imported.",
            reference->title, rule.name);
  }
  return {};
}

Result<uint64_t> RowMatcher::delete_former_links(bool only_noted) {
  std::set<int64_t> ids;  // two columns may have named one link
  for (auto& [reference, key] : stated_keys_) {
    if (!only_noted)
      for (const auto& [owner, links] : key.former_links) ids.insert_range(links);
    for (const auto& [owner, values] : std::exchange(key.owners, {}))
      if (const auto links = key.former_links.find(owner); links != key.former_links.end())
        ids.insert_range(links->second);
  }
  for (const auto part : ids | std::views::transform(&Value::integer) | std::views::chunk(kLinksPerStatement)) {
    const graph::Map parameters{{"ids", Value::list(std::ranges::to<graph::List>(part))}};
    // The journal has to know of the deletion, or a later error would say that nothing has changed.
    GRAFT_TRY(journal_.commit({}, [&](ImportJournal::Step*) {
      return database_.run("UNWIND $ids AS id MATCH ()-[r]->() WHERE id(r) = id DELETE r", parameters);
    }));
  }
  return ids.size();
}

Status RowMatcher::drop_unchanged(EntityKind entity, ImportBatch* batch) {
  // An entity was found by its first label, so only a further one needs a look.
  const bool compares_labels = entity == EntityKind::kNode &&
                               std::ranges::any_of(batch->names, [](const auto& names) { return names.size() > 1; });
  graph::List rows;
  for (const auto& [place, row] : std::views::enumerate(batch->rows)) {
    if (row.stored == graph::kNoId || (batch->keys->empty() && !compares_labels)) continue;
    graph::List fields(kFirstComparedField + batch->keys->size());
    fields[0] = Value::integer(place);
    fields[1] = value_of_id(row.stored);
    for (size_t at = row.first_value; at < row.first_value + row.value_count; ++at)
      fields[kFirstComparedField + batch->value_keys[at]] = batch->values[at];
    rows.push_back(Value::list(std::move(fields)));
  }
  std::vector<bool> is_changed(batch->rows.size());
  const auto compare = [&](const graph::List& stored) {
    const ImportBatch::Row& row = batch->rows.at(id_of_value(stored[0]));
    const auto olds = std::span(stored).subspan(kFirstComparedField);
    bool is_same = !compares_labels || std::ranges::all_of(batch->names[row.names], [&](const std::string& label) {
      return std::ranges::contains(items_of(stored[1]), label, text_of);
    });
    if (batch->has_true_nulls && std::ranges::count(olds, false, &Value::is_null) != row.value_count) is_same = false;
    for (size_t at = row.first_value; at < row.first_value + row.value_count; ++at) {
      const Value& old = olds[batch->value_keys[at]];
      if (is_stored_as(batch->values[at], old, row)) batch->values[at] = old;
      else is_same = false;
    }
    is_changed[id_of_value(stored[0])] = !is_same;
    return Status();
  };
  if (!rows.empty()) {
    const std::string statement = statement_for_differences(entity, *batch, compares_labels);
    const graph::Map parameters{{"rows", Value::list(std::move(rows))}};
    GRAFT_TRY(Client::repeat_until_done([&] { return database_.run(statement, parameters, compare); }));
  }
  std::vector<ImportBatch::Row> written;
  for (auto&& [row, has_changed] : std::views::zip(batch->rows, is_changed))
    if (row.stored == graph::kNoId || has_changed) written.push_back(std::move(row));
  batch->rows = std::move(written);
  return {};
}

}  // namespace graft::tools
