#include "tools/import/row_matcher.h"

#include <absl/strings/str_join.h>

#include <set>

#include "base/checksum.h"
#include "graph/value/cypher_text.h"
#include "tables/answer_parts.h"
#include "tables/bad_input.h"
#include "tables/names.h"
#include "tools/import/row_check.h"

namespace graft::tools {

using graph::EntityKind;
using graph::Value;

namespace {

constexpr int kSampledValues = 1000;

std::string pattern_of_stored(EntityKind entity, const std::string& name) {
  return entity == EntityKind::kNode ? fmt::format("(n:{})", graph::quoted_name(name))
                                     : fmt::format("(a)-[n:{}]->(b)", graph::quoted_name(name));
}

uint64_t checksum_of_ends(graph::NodeId start, graph::NodeId end) {
  return checksum64({reinterpret_cast<const char*>(&start), sizeof start}, end);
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

// 3.0 does not change a stored 3, and the key '7' does not change a stored 7.
bool is_stored_as(const Value& value, const Value& stored, const ImportBatch::Row& row) {
  return equivalent(value, stored) ||
         (!row.key.is_null() && identical(key_part(value), row.key) && identical(key_part(stored), row.key));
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
            table.nodes() ? "relationships" : "nodes");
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
  if (source.format == TableFormat::kDatabase || source.names.empty()) return {};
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

Result<RowMatcher::Entries*> RowMatcher::entries_of(const Identity& identity) {
  const auto [found, is_new] = entries_.try_emplace(identity);
  Entries& entries = found->second;
  if (!is_new) return &entries;
  const bool nodes = identity.entity == EntityKind::kNode;
  std::string statement = fmt::format("MATCH {} RETURN id(n){}", pattern_of_stored(identity.entity, identity.name),
                                      nodes ? "" : ", id(a), id(b)");
  for (size_t i = 0; i < identity.properties.size(); ++i)
    statement += fmt::format(", n.{} AS key{}", graph::quoted_name(identity.properties[i]), i);
  const auto add = [&](const graph::List& row) {
    const auto parts = std::span(row).subspan(nodes || identity.has_ends ? 1 : 3);
    const auto [entry, is_first] = entries.try_emplace(hash_of_key(parts));
    entry->second = {.id = static_cast<uint64_t>(row[0].as_integer()),
                     .ends = nodes ? 0 : checksum_of_ends(row[1].as_integer(), row[2].as_integer()),
                     .is_ambiguous = !is_first};
    return Status();
  };
  GRAFT_TRY(Client::repeat_until_done([&] {
    entries.clear();
    return database_.run(statement, {}, add);
  }));
  return &entries;
}

// Returns why the row is bad, or the empty string.
std::string RowMatcher::match_row(const Identity& identity, const ImportBatch& batch, Entries* entries,
                                  ImportBatch::Row* row) const {
  graph::List parts;
  if (identity.has_ends) parts = {value_of_id(row->start), value_of_id(row->end)};
  for (const std::string& property : identity.properties) {
    size_t at = row->first_value;
    while (at < row->first_value + row->value_count && (*batch.keys)[batch.value_keys[at]] != property) ++at;
    if (at == row->first_value + row->value_count) return fmt::format("the key '{}' is empty", property);
    parts.push_back(batch.values[at]);
  }
  Entry& entry = (*entries)[hash_of_key(parts)];
  const bool is_repeated = std::exchange(entry.pass, pass_) == pass_;
  if (is_repeated || entry.is_ambiguous) {
    const char* const other = is_repeated ? "another row has" : "several stored entities have";
    if (identity.properties.empty())
      return fmt::format("{} the same ends and type. To tell them apart, give --key {}.START,END,COLUMN", other,
                         identity.name);
    return fmt::format("{} the key {} in '{}'", other, excerpt(to_text(parts.back())),
                       absl::StrJoin(identity.properties, "', '"));
  }
  if (entry.id != graph::kNoId && identity.entity != EntityKind::kNode &&
      entry.ends != checksum_of_ends(row->start, row->end))
    return fmt::format("the stored relationship with this '{}' has other ends, which cannot change",
                       identity.properties.front());
  row->stored = entry.id;
  return "";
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
  for (ImportBatch::Row& row : batch->rows) {
    const std::string& name = entity == EntityKind::kNode ? source->names.front() : batch->names[row.names].front();
    if (entries == nullptr || name != identity.name) {
      identity.name = name;
      GRAFT_TRY_ASSIGN(entries, entries_of(identity));
    }
    if (std::string problem = match_row(identity, *batch, entries, &row); !problem.empty())
      batch->reject(row, std::move(problem));
  }
  if (!batch->bad.empty())
    std::erase_if(batch->rows, [&](const ImportBatch::Row& row) { return batch->bad.contains(row.place); });
  return {};
}

Status RowMatcher::find_former_links(const ImportBatch& links, bool reverse, const std::string& column,
                                     const IdSpace& parents) {
  const std::string& type = links.names.front().front();
  GRAFT_TRY_ASSIGN(const Entries* entries,
                   entries_of({.entity = EntityKind::kRelationship, .name = type, .has_ends = true}));
  graph::List owners;
  for (const ImportBatch::Row& row : links.rows) {
    const graph::NodeId own = reverse ? row.end : row.start;
    if (row.stored == graph::kNoId && own < RowCheck::kFirstProvisionalNode) owners.push_back(value_of_id(own));
  }
  if (owners.empty() || column.empty()) return {};
  const std::string statement = fmt::format(
      "UNWIND $ids AS id WITH DISTINCT id MATCH (own){}[r:{}]{}(old) WHERE id(own) = id AND keys(r) = [] "
      "RETURN id(r), id(own), id(old), own.{} AS key, id(startNode(r)), id(endNode(r))",
      reverse ? "<-" : "-", graph::quoted_name(type), reverse ? "-" : "->", graph::quoted_name(column));
  GRAFT_TRY_ASSIGN(const auto found, database_.rows_with_retries(statement, {{"ids", Value::list(std::move(owners))}}));
  for (const graph::List& link : found) {
    const auto names_old = [&](const Value& key) {
      return (key.type() == graph::ValueType::kInteger || key.type() == graph::ValueType::kString) &&
             parents.find(key) == static_cast<graph::NodeId>(link[2].as_integer());
    };
    if (!names_old(link[3]) && !names_old(key_part(link[3]))) continue;
    former_links_.emplace(static_cast<graph::NodeId>(link[1].as_integer()),
                          FormerLink{link[0].as_integer(), entries, hash_of_key(std::span(link).subspan(4))});
  }
  return {};
}

void RowMatcher::confirm_new_links(const ImportBatch& links, bool reverse) {
  for (const ImportBatch::Row& row : links.rows) {
    const auto [first, last] = former_links_.equal_range(reverse ? row.end : row.start);
    for (auto link = first; link != last; ++link) link->second.is_confirmed = true;
  }
}

Result<uint64_t> RowMatcher::delete_former_links(bool only_confirmed) {
  constexpr size_t kLinksPerCommit = 5000;
  std::set<int64_t> seen;  // two columns may have named one link
  graph::List ids;
  for (const auto& [owner, link] : std::exchange(former_links_, {})) {
    const auto entry = link.entries->find(link.key);
    if (entry != link.entries->end() && entry->second.pass == 0 && (link.is_confirmed || !only_confirmed) &&
        seen.insert(link.id).second)
      ids.push_back(Value::integer(link.id));
  }
  for (size_t first = 0; first < ids.size(); first += kLinksPerCommit) {
    const auto part = std::span(ids).subspan(first, std::min(kLinksPerCommit, ids.size() - first));
    const graph::Map parameters{{"ids", Value::list(graph::List(part.begin(), part.end()))}};
    GRAFT_TRY(Client::repeat_until_done(
        [&] { return database_.run("UNWIND $ids AS id MATCH ()-[r]->() WHERE id(r) = id DELETE r", parameters); }));
  }
  return ids.size();
}

Status RowMatcher::drop_unchanged(EntityKind entity, ImportBatch* batch) {
  const bool nodes = entity == EntityKind::kNode;
  // An entity was found by its first label, so only a further one needs a look.
  const bool compares_labels =
      nodes && std::ranges::any_of(batch->names, [](const auto& names) { return names.size() > 1; });
  std::map<uint64_t, const ImportBatch::Row*> compared;
  graph::List ids;
  for (const ImportBatch::Row& row : batch->rows) {
    if (row.stored == graph::kNoId || (row.value_count == 0 && !compares_labels)) continue;
    compared.emplace(row.stored, &row);
    ids.push_back(value_of_id(row.stored));
  }
  std::string statement = fmt::format("UNWIND $ids AS id MATCH {} WHERE id(n) = id RETURN id, {}",
                                      nodes ? "(n)" : "()-[n]->()", compares_labels ? "labels(n)" : "null");
  for (size_t i = 0; i < batch->keys->size(); ++i)
    statement += fmt::format(", n.{} AS value{}", graph::quoted_name((*batch->keys)[i]), i);
  const graph::Map parameters{{"ids", Value::list(std::move(ids))}};
  const auto compare = [&](const graph::List& stored) {
    const auto found = compared.find(static_cast<uint64_t>(stored[0].as_integer()));
    if (found == compared.end()) return Status();
    const ImportBatch::Row& row = *found->second;
    bool is_same = !compares_labels || std::ranges::all_of(batch->names[row.names], [&](const std::string& label) {
      return std::ranges::count(items_of(stored[1]), label, text_of) != 0;
    });
    for (size_t at = row.first_value; at < row.first_value + row.value_count; ++at) {
      const Value& old = stored[2 + batch->value_keys[at]];
      if (is_stored_as(batch->values[at], old, row)) batch->values[at] = old;
      else is_same = false;
    }
    if (is_same) compared.erase(found);
    return Status();
  };
  if (!compared.empty())
    GRAFT_TRY(Client::repeat_until_done([&] { return database_.run(statement, parameters, compare); }));
  std::erase_if(batch->rows, [&](const ImportBatch::Row& row) {
    return row.stored != graph::kNoId && !compared.contains(row.stored);
  });
  return {};
}

}  // namespace graft::tools
