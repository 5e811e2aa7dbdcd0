#include "tools/follow/statements.h"

#include <absl/strings/str_join.h>
#include <fmt/core.h>

#include <utility>

#include "graph/value/cypher_text.h"

namespace graft::tools::follow {
namespace {

std::vector<std::string> row_terms(const Places& places) {
  std::vector<std::string> terms;
  terms.reserve(places.size());
  for (const size_t place : places) terms.push_back(fmt::format("r[{}]", place));
  return terms;
}

// "n:`Label` {`id`: r[0]}"
std::string entity_pattern(const char* variable, const FollowedTable& table, const Places& places = {},
                           std::vector<std::string> terms = {}) {
  for (size_t i = 0; i < places.size(); ++i)
    terms[i] = fmt::format("{}: {}", graph::quoted_name(table.columns[places[i]].property), terms[i]);
  return fmt::format("{}:{}{}", variable, graph::quoted_name(table.mapped.name),
                     terms.empty() ? "" : " {" + absl::StrJoin(terms, ", ") + "}");
}

std::string link_pattern(const std::string& child, const char* variable, const Link& link, const std::string& parent) {
  return fmt::format("({}){}-[{}:{}]-{}({})", child, link.reverse ? "<" : "", variable, graph::quoted_name(link.type),
                     link.reverse ? "" : ">", parent);
}

}  // namespace

Status BulkStatement::add(graph::List row) {
  constexpr size_t kRequestRows = 5000, kRequestBytes = 4 << 20;
  for (const graph::Value& value : row) bytes_ += sizeof value + value.heap_bytes();
  rows_.push_back(graph::Value::list(std::move(row)));
  return rows_.size() < kRequestRows && bytes_ < kRequestBytes ? Status() : send();
}

Status BulkStatement::flush() {
  if (!rows_.empty()) GRAFT_TRY(send());
  return receive_all_but(0);
}

Status BulkStatement::send() {
  bytes_ = 0;
  graph::Map parameters = parameters_;
  parameters.emplace_back("rows", graph::Value::list(std::exchange(rows_, {})));
  if (run_.transaction == nullptr) return run_(statement_, std::move(parameters), on_row_);
  GRAFT_TRY(receive_all_but(results_ == Results::kLong ? 0 : 2));
  ++unanswered_;
  return run_.transaction->send(statement_, std::move(parameters));
}

Status BulkStatement::receive_all_but(size_t requests) {
  for (; unanswered_ > requests; --unanswered_) GRAFT_TRY(run_.transaction->receive(on_row_));
  return {};
}

graph::Value changed_properties(const FollowedTable& table, const graph::List& values) {
  graph::Map properties;
  properties.reserve(values.size());
  for (size_t i = 0; i < values.size(); ++i)
    if (!table.columns[i].property.empty() && !is_unchanged(values[i]))
      properties.emplace_back(table.columns[i].property, values[i]);
  return graph::Value::map(std::move(properties));
}

std::vector<std::string> property_terms(const char* variable, const FollowedTable& table, const Places& places) {
  std::vector<std::string> terms;
  terms.reserve(places.size());
  for (const size_t place : places)
    terms.push_back(fmt::format("{}.{}", variable, graph::quoted_name(table.columns[place].property)));
  return terms;
}

Places stored_places(const FollowedTable& table) {
  Places places;
  for (size_t i = 0; i < table.columns.size(); ++i)
    if (!table.columns[i].property.empty()) places.push_back(i);
  return places;
}

std::string match_ends(const Model& model, const FollowedTable& join) {
  const auto end = [&](const char* variable, const Link& link) {
    return entity_pattern(variable, model.tables[link.parent], link.parent_columns, row_terms(link.columns));
  };
  return fmt::format("MATCH ({}) MATCH ({}) ", end("a", join.links[0]), end("b", join.links[1]));
}

graph::Map other_labels(const Model& model, const std::string& label) {
  graph::List others;
  for (const FollowedTable& table : model.tables)
    if (!table.is_join() && table.mapped.name != label) others.push_back(graph::Value::string(table.mapped.name));
  return {{"labels", graph::Value::list(std::move(others))}};
}

std::string match_row(const Model& model, const FollowedTable& table) {
  if (table.is_join())
    return fmt::format("{}MATCH (a)-[{}]->(b) ", match_ends(model, table), entity_pattern("n", table));
  return fmt::format("MATCH ({}) ", entity_pattern("n", table, table.identity, row_terms(table.identity)));
}

std::string create_row(const Model& model, const FollowedTable& table) {
  const Places places = stored_places(table);
  const std::string entity = entity_pattern("n", table, places, row_terms(places));
  return table.is_join() ? fmt::format("{}CREATE (a)-[{}]->(b) ", match_ends(model, table), entity)
                         : fmt::format("CREATE ({}) ", entity);
}

std::string table_pattern(const Model& model, const FollowedTable& table) {
  if (!table.is_join()) return fmt::format("({})", entity_pattern("n", table));
  return fmt::format("({})-[{}]->({})", entity_pattern("a", model.tables[table.links[0].parent]),
                     entity_pattern("n", table), entity_pattern("b", model.tables[table.links[1].parent]));
}

std::vector<std::string> identity_terms(const Model& model, const FollowedTable& table) {
  if (!table.is_join()) return property_terms("n", table, table.identity);
  std::vector<std::string> terms(table.identity.size());
  for (const Link& link : table.links) {
    const auto of_end =
        property_terms(&link == &table.links.front() ? "a" : "b", model.tables[link.parent], link.parent_columns);
    for (size_t i = 0; i < of_end.size(); ++i) {
      // A column that both ends share, such as a tenant, is null if the ends disagree.
      std::string& term = terms.at(link.columns[i]);
      term = term.empty() ? of_end[i] : fmt::format("CASE WHEN {0} = {1} THEN {1} END", term, of_end[i]);
    }
  }
  return terms;
}

std::string remove_stale_links(const Model& model, const FollowedTable& child, const Link& link, Side side) {
  const FollowedTable& parent = model.tables[link.parent];
  const bool at_parent = side == Side::kParent;
  std::vector<std::string> equalities = property_terms(at_parent ? "m" : "n", child, link.columns);
  const std::vector<std::string> keys = property_terms(at_parent ? "n" : "m", parent, link.parent_columns);
  for (size_t i = 0; i < keys.size(); ++i) equalities[i] += " = " + keys[i];
  return fmt::format("MATCH {} WHERE NOT coalesce({}, false) DELETE x",
                     at_parent ? link_pattern(entity_pattern("m", child), "x", link, "n")
                               : link_pattern("n", "x", link, entity_pattern("m", parent)),
                     absl::StrJoin(equalities, " AND "));
}

std::string remove_repeated_links(const Model& model, const Link& link) {
  return fmt::format("MATCH {} WITH n, collect(x) AS links UNWIND links[1..] AS x DELETE x",
                     link_pattern("n", "x", link, entity_pattern("", model.tables[link.parent])));
}

std::string add_missing_links(const Model& model, const FollowedTable& child, const Link& link, Side side) {
  const FollowedTable& parent = model.tables[link.parent];
  const auto unlinked = [&](const char* variable) {
    return fmt::format("WHERE NOT EXISTS {{ {} }} ", link_pattern(variable, "", link, entity_pattern("", parent)));
  };
  if (side == Side::kParent)
    return fmt::format("MATCH ({}) {}CREATE {}",
                       entity_pattern("m", child, link.columns, property_terms("n", parent, link.parent_columns)),
                       unlinked("m"), link_pattern("m", "", link, "n"));
  return fmt::format("{}MATCH ({}) CREATE {}", side == Side::kChild ? "WITH n " + unlinked("n") : "",
                     entity_pattern("m", parent, link.parent_columns, property_terms("n", child, link.columns)),
                     link_pattern("n", "", link, "m"));
}

}  // namespace graft::tools::follow
