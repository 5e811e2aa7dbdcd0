#include "tools/import/known_nodes.h"

#include "graph/value/cypher_text.h"
#include "tables/answer_parts.h"
#include "tables/bad_input.h"
#include "tables/end_key.h"
#include "tables/key_words.h"
#include "tools/import/row_check.h"

namespace graft::tools {

using graph::quoted_name;
using graph::Value;

namespace {

// A user may import without the right to list names.
Result<std::vector<std::string>> listed_names(ImportJournal& journal, const std::string& statement) {
  return journal.recall(statement, [&]() -> Result<std::vector<std::string>> {
    const auto rows = journal.client().rows_with_retries(statement, {});
    if (!rows.ok() && rows.error().code != ErrorCode::kForbidden) return rows.error();
    std::vector<std::string> names;
    if (rows.ok())
      for (const graph::List& row : *rows) names.emplace_back(text_of(row[0]));
    return names;
  });
}

bool may_have_label(const ImportSource& source, const std::string& label) {
  return source.nodes() && (label.empty() || std::ranges::count(source.names, label) != 0 ||
                            source.column(SourceColumn::Role::kLabel) != nullptr);
}

}  // namespace

Status KnownNodes::read_stored_names() {
  if (!sink_.online()) return {};
  GRAFT_TRY_ASSIGN(const auto labels, listed_names(*sink_.journal(), "CALL db.labels()"));
  stored_labels_ = {labels.begin(), labels.end()};
  GRAFT_TRY_ASSIGN(stored_keys_, listed_names(*sink_.journal(), "CALL db.propertyKeys()"));
  return {};
}

bool KnownNodes::has_nodes(const std::string& label) const {
  return stored_labels_.contains(label) || std::ranges::any_of(sources_, [&](const ImportSource& source) {
           return source.nodes() && std::ranges::count(source.names, label) != 0;
         });
}

bool KnownNodes::files_have(const std::string& label, const std::string& key) const {
  return std::ranges::any_of(sources_, [&](const ImportSource& source) {
    const auto is_key = [&](const SourceColumn& column) { return column.stored() && column.name == key; };
    return may_have_label(source, label) && std::ranges::any_of(source.columns, is_key);
  });
}

Result<bool> KnownNodes::database_has(const std::string& label, const std::string& key) {
  if (!stored_labels_.contains(label) || std::ranges::count(stored_keys_, key) == 0) return false;
  GRAFT_TRY_ASSIGN(const auto rows, listed_names(*sink_.journal(),
                                                 fmt::format("MATCH (n:{}) WHERE n.{} IS NOT NULL RETURN 'yes' LIMIT 1",
                                                             quoted_name(label), quoted_name(key))));
  return !rows.empty();
}

std::string KnownNodes::label_of_space(const std::string& space) const {
  std::set<std::string> labels;
  for (const ImportSource& source : sources_)
    if (const SourceColumn* id = source.column(SourceColumn::Role::kId); source.nodes() && id && id->space == space)
      labels.insert(source.names.empty() ? "" : source.names.front());
  return labels.size() == 1 ? *labels.begin() : "";
}

bool KnownNodes::is_only_space(const std::string& space) const {
  return std::ranges::all_of(sources_, [&](const ImportSource& source) {
    const SourceColumn* id = source.column(SourceColumn::Role::kId);
    return !source.nodes() || id == nullptr || id->space == space;
  });
}

Result<std::string> KnownNodes::id_of(const std::string& label) {
  if (files_have(label, "id")) return std::string("id");
  for (const ImportSource& source : sources_)
    if (const SourceColumn* id = source.column(SourceColumn::Role::kId);
        source.nodes() && id != nullptr && id->stored() && std::ranges::count(source.names, label) != 0)
      return id->name;
  if (!stored_labels_.contains(label)) return std::string("id");
  if (!stored_ids_.contains(label)) {
    GRAFT_TRY_ASSIGN(stored_ids_[label], stored_id_of(label));
  }
  return stored_ids_.at(label);
}

bool KnownNodes::is_id_guessed(const std::string& label) const {
  const auto found = stored_ids_.find(label);
  return found != stored_ids_.end() && found->second != "id";
}

std::string KnownNodes::displaced_first_column(const std::string& label) const {
  for (const ImportSource& source : sources_) {
    const SourceColumn* id = source.column(SourceColumn::Role::kId);
    if (!source.plain || id == nullptr || !may_have_label(source, label) || words_of_name(id->name) == NameWords{"id"})
      continue;
    const SourceColumn& first = *std::ranges::find_if(source.columns, &SourceColumn::stored);
    if (&first != id && (!first.type.declared() || first.type == id->type)) return first.name;
  }
  return "";
}

Result<std::string> KnownNodes::stored_id_of(const std::string& label) {
  GRAFT_TRY_ASSIGN(const bool has_id, database_has(label, "id"));
  if (has_id) return std::string("id");
  GRAFT_TRY_ASSIGN(const auto properties,
                   listed_names(*sink_.journal(), fmt::format("MATCH (n:{}) UNWIND keys(n) AS key RETURN DISTINCT key",
                                                              quoted_name(label))));
  if (std::string id = id_among(properties, label); !id.empty()) return id;
  const auto catalog = sink_.catalog();
  if (!catalog.ok()) return std::string();  // the user may import without the right to see the schema
  std::vector<std::string> unique;
  for (const graph::IndexDefinition* index : graph::indexes_on(**catalog, graph::EntityKind::kNode, {label}))
    if (index->unique && index->keys.size() == 1) unique.push_back((*catalog)->property_key_name(index->keys.front()));
  return unique.size() == 1 ? unique.front() : std::string();
}

Result<std::string> KnownNodes::key_named_by(const std::string& column, const std::string& label,
                                             const std::string& ignored) {
  std::vector<std::string> properties = stored_keys_;
  for (const ImportSource& source : sources_)
    for (const SourceColumn& own : source.columns)
      if (own.stored() && source.nodes()) properties.push_back(own.name);
  for (const std::string& key : keys_named_by(column, properties)) {
    if (key == ignored) continue;
    if (files_have(label, key)) return key;
    GRAFT_TRY_ASSIGN(const bool is_stored, database_has(label, key));
    if (is_stored) return key;
  }
  return std::string();
}

Status KnownNodes::scan_database(const std::string& label, const std::string& key, const UseValue& use) {
  if (!sink_.online() || label.empty()) return {};
  bool wants_more = true;  // ending the statement early would cost the connection
  const auto on_row = [&](const graph::List& row) {
    const auto node = static_cast<graph::NodeId>(row[1].as_integer());
    if (wants_more && !sink_.journal()->is_node_of_earlier_run(node)) wants_more = use(row[0], node);
    return Status();
  };
  const std::string statement = fmt::format("MATCH (n:{}) RETURN n.{}, id(n)", quoted_name(label), quoted_name(key));
  return Client::repeat_until_done([&] { return sink_.database()->run(statement, {}, on_row); });
}

// Reads the files again, because the sink does not give its nodes back. A row finds its node by its id.
Status KnownNodes::scan_files(const std::string& label, const UseRow& use) {
  std::map<std::string, IdSpace> seen;  // a row that repeats an id has been skipped
  bool wants_more = files_are_loaded_;
  for (ImportSource& source : sources_) {
    const SourceColumn* id = source.column(SourceColumn::Role::kId);
    if (id == nullptr || !may_have_label(source, label)) continue;
    const IdSpace& ids = linker_.index({.owner = id->space}).ids;
    const auto use_batch = [&](ImportBatch batch) -> Status {
      reject_duplicate_ids(*id, &seen[id->space], &batch);
      for (const ImportBatch::Row& row : batch.rows) {
        const graph::NodeId node = ids.find(row.key);
        if (sink_.online() && node < RowCheck::kFirstProvisionalNode) continue;  // the row repeats a stored node's id
        if (node == graph::kNoId || (!label.empty() && std::ranges::count(batch.names[row.names], label) == 0))
          continue;
        wants_more = use(batch, row, node);
        if (!wants_more) return bad_input("no more rows are wanted");
      }
      return {};
    };
    for (const std::string& path : source.paths) {
      if (!wants_more) return {};
      const RowParser parser(source, path);
      const auto parse = [&](std::unique_ptr<TableBlock> block) { return parser.parse(std::move(block)); };
      if (Status read = reader_.read(source, path, "keys of " + path, parse, use_batch); !read.ok() && wants_more)
        return read;
    }
  }
  return {};
}

Status KnownNodes::scan(const std::string& label, const std::string& key, const UseValue& use) {
  GRAFT_TRY(scan_database(label, key, use));
  return scan_files(label, [&](const ImportBatch& batch, const ImportBatch::Row& row, graph::NodeId node) {
    for (size_t at = row.first_value; at < row.first_value + row.value_count; ++at)
      if ((*batch.keys)[batch.value_keys[at]] == key) return use(batch.values[at], node);
    return use(Value(), node);
  });
}

Result<std::vector<std::string>> KnownNodes::keys_holding(const std::string& label,
                                                          const std::vector<std::string>& values) {
  IdSpace wanted;  // numbers the distinct values
  size_t distinct = 0;
  graph::List spellings;
  for (const std::string& text : values) {
    const auto whole = integer_with_point(text);
    const Value key = whole ? Value::integer(*whole) : id_key(Value::string(text));
    if (wanted.find(key) != graph::kNoId) continue;
    wanted.set(key, distinct++);
    spellings.insert(spellings.end(), {key, Value::string(text)});
  }
  std::map<std::string, std::map<uint64_t, uint64_t>> holders;  // for each property and value, the number of nodes
  const auto see = [&](std::string_view key, const Value& value) {
    if (const uint64_t number = wanted.find(id_key(value)); number != graph::kNoId) ++holders[std::string(key)][number];
  };
  if (stored_labels_.contains(label)) {
    const std::string statement = fmt::format(
        "MATCH (n:{}) UNWIND keys(n) AS key WITH n, key, n[key] AS value WHERE value IN $values RETURN key, value, "
        "id(n)",
        quoted_name(label));
    const graph::Map parameters{{"values", Value::list(std::move(spellings))}};
    GRAFT_TRY(Client::repeat_until_done([&] {
      holders.clear();
      return sink_.database()->run(statement, parameters, [&](const graph::List& row) {
        if (!sink_.journal()->is_node_of_earlier_run(static_cast<graph::NodeId>(row[2].as_integer())))
          see(text_of(row[0]), row[1]);
        return Status();
      });
    }));
  }
  GRAFT_TRY(scan_files(label, [&](const ImportBatch& batch, const ImportBatch::Row& row, graph::NodeId) {
    for (size_t at = row.first_value; at < row.first_value + row.value_count; ++at)
      see((*batch.keys)[batch.value_keys[at]], batch.values[at]);
    return true;
  }));
  std::vector<std::string> keys;
  for (const auto& [key, counts] : holders)
    if (2 * counts.size() > distinct &&
        std::ranges::all_of(counts, [](const auto& entry) { return entry.second == 1; }))
      keys.push_back(key);
  return keys;
}

Status KnownNodes::add_stored_ids(const std::string& label, const std::string& key, IdSpace* ids) {
  Status added;
  GRAFT_TRY(scan_database(label, key, [&](const Value& value, graph::NodeId node) {
    if (!value.is_null()) added = add_unique_key({label, key}, id_key(value), node, ids);
    return added.ok();
  }));
  return added;
}

Result<IndexName> KnownNodes::index(const std::string& label, const std::string& key) {
  const IndexName name{IndexName::Kind::kProperty, label, {key}};
  if (linker_.has_index(name)) return name;
  KeyLinker::Index& index = linker_.index(name);
  index.nodes = {label, key};
  Status added;
  GRAFT_TRY(scan(label, key, [&](const Value& value, graph::NodeId node) {
    if (value.is_null()) return true;
    if (value.type() == graph::ValueType::kString) index.texts = true;
    if (added.ok()) added = add_unique_key(index.nodes, id_key(value), node, &index.ids);
    return added.ok();
  }));
  GRAFT_TRY(added);
  index.had_texts = index.texts;
  return name;
}

}  // namespace graft::tools
