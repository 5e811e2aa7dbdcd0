#include "tools/import/known_nodes.h"

#include <fmt/format.h>

#include "graph/value/cypher_text.h"
#include "tables/answer_parts.h"

namespace graft::tools {

using graph::quoted_name;
using graph::Value;

Result<std::vector<std::string>> KnownNodes::listed_names(const std::string& statement) {
  ImportJournal& journal = *sink_.journal();
  return journal.recall(statement, [&]() -> Result<std::vector<std::string>> {
    const auto rows = journal.client().rows_with_retries(statement, {});
    if (!rows.ok() && rows.error().code != ErrorCode::kForbidden) return rows.error();
    std::vector<std::string> names;
    if (rows.ok())
      for (const graph::List& row : *rows) names.emplace_back(text_of(row[0]));
    return names;
  });
}

Status KnownNodes::read_stored_names() {
  for (const ImportSource& source : sources_)
    if (source.nodes()) labels_.insert(source.names.begin(), source.names.end());
  if (!sink_.online()) return {};
  GRAFT_TRY_ASSIGN(const auto labels, listed_names("CALL db.labels()"));
  stored_labels_ = {labels.begin(), labels.end()};
  labels_.insert(labels.begin(), labels.end());
  GRAFT_TRY_ASSIGN(stored_keys_, listed_names("CALL db.propertyKeys()"));
  return {};
}

std::vector<const ImportSource*> KnownNodes::files_of(const std::string& label) const {
  std::vector<const ImportSource*> found;
  for (const ImportSource& source : sources_)
    if (source.nodes() && (label.empty() || std::ranges::count(source.names, label) != 0 ||
                           source.column(SourceColumn::Role::kLabel) != nullptr))
      found.push_back(&source);
  return found;
}

Result<std::vector<std::string>> KnownNodes::keys(const std::string& label, const NameTest& test) {
  std::vector<std::string> found;
  const auto is_wanted = [&](const std::string& key) { return test(key) && std::ranges::count(found, key) == 0; };
  for (const ImportSource* source : files_of(label))
    for (const std::string& key : source->stored_names())
      if (is_wanted(key)) found.push_back(key);
  for (const std::string& key : stored_keys_) {
    if (!is_stored(label) || !is_wanted(key)) continue;
    GRAFT_TRY_ASSIGN(const auto rows,
                     listed_names(fmt::format("MATCH (n:{}) WHERE n.{} IS NOT NULL RETURN 'yes' LIMIT 1",
                                              quoted_name(label), quoted_name(key))));
    if (!rows.empty()) found.push_back(key);
  }
  return found;
}

Result<bool> KnownNodes::has_key(const EndNodes& nodes) {
  GRAFT_TRY_ASSIGN(const auto found, keys(nodes.label, [&](const std::string& key) { return key == nodes.key; }));
  return !found.empty();
}

Status KnownNodes::scan_database(const EndNodes& nodes, const std::function<void(const Value&, graph::NodeId)>& use) {
  if (!sink_.online() || nodes.label.empty()) return {};
  const auto on_row = [&](const graph::List& row) {
    const auto node = static_cast<graph::NodeId>(row[1].as_integer());
    if (!sink_.journal()->is_node_of_earlier_run(node)) use(row[0], node);
    return Status();
  };
  const std::string statement =
      fmt::format("MATCH (n:{}) RETURN n.{}, id(n)", quoted_name(nodes.label), quoted_name(nodes.key));
  return Client::repeat_until_done([&] { return sink_.database()->run(statement, {}, on_row); });
}

Status KnownNodes::add_stored_ids(const EndNodes& nodes, KeyLinker::Index* index) {
  Status added;
  GRAFT_TRY(scan_database(nodes, [&](const Value& value, graph::NodeId node) {
    if (value.type() == graph::ValueType::kString) index->texts = index->had_texts = true;
    if (added.ok() && !value.is_null()) added = add_unique_key(nodes, id_key(value), node, &index->ids);
  }));
  return added;
}

}  // namespace graft::tools
