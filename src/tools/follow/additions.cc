#include "tools/follow/additions.h"

#include <absl/strings/str_join.h>

#include "graph/value/cypher_text.h"
#include "tools/follow/messages.h"

namespace graft::tools::follow {
namespace {

using graph::quoted_name;
using graph::Value;

constexpr const char* kHasOwnProperty = "any(key IN keys(n) WHERE NOT key IN $mapped)";

Value mapped_properties(const OwnedPart& part) {
  graph::List names;
  for (const auto& [property, column] : part.properties) names.push_back(Value::string(property));
  return Value::list(std::move(names));
}

// A foreign key is recognised by its columns or by its type, since a migration may rename or replace the columns.
graph::Map foreign_key_names(const OwnedPart& part) {
  return {{"names", Value::list({Value::string(part.oid), Value::string(part.name)})}};
}

}  // namespace

Additions::Additions(const Footprint& before, const Model& model, std::string scratch)
    : before_(before), model_(model), after_(footprint_of(model)), scratch_(std::move(scratch)) {
  for (const OwnedPart& old : before) {
    // A mapping can use one table several times, and then no form is the successor of another.
    if (old.is_foreign_key() || find_part(after_, old) != nullptr ||
        std::ranges::count(before, old.oid, &OwnedPart::oid) != 1 ||
        std::ranges::count(model.tables, old.oid, &FollowedTable::oid) != 1)
      continue;
    const FollowedTable& table = *std::ranges::find(model.tables, old.oid, &FollowedTable::oid);
    if (!old.is_nodes() || table.is_join()) conversions_.push_back(plan_conversion(old, table));
  }
}

Additions::Conversion Additions::plan_conversion(const OwnedPart& old, const FollowedTable& table) {
  std::map<std::string, std::string> terms;  // by the columns' numbers
  for (const size_t side : {0U, 1U})
    for (const auto& [property, column] : old.end_keys[side])
      terms[column] = (side == 0 ? "a." : "b.") + quoted_name(property);
  if (table.is_join())
    for (const auto& [property, column] : old.properties) terms[column] = "n." + quoted_name(property);
  Conversion conversion{&old, &table};
  for (const size_t place : table.is_join() ? table.identity : stored_places(table)) {
    const auto term = terms.find(table.columns[place].source.number);
    if (term == terms.end()) continue;
    conversion.columns.push_back(place);
    conversion.old_terms.push_back(term->second);
  }
  if (conversion.columns.size() != (table.is_join() ? table.identity.size() : terms.size())) return {&old, &table};
  return conversion;
}

Status Additions::check(Client& graph) const {
  for (const Conversion& conversion : conversions_) {
    const OwnedPart& old = *conversion.old;
    std::map<std::string, Value> links;  // the mapped properties of each mapped type at these nodes
    for (const OwnedPart& part : before_)
      if (part.start == old.name || part.end == old.name) links[part.name] = mapped_properties(part);
    std::string loses = kHasOwnProperty;
    if (!conversion.columns.empty())
      loses += fmt::format(" AND ({} IS NULL)", absl::StrJoin(conversion.old_terms, " IS NULL OR "));
    if (old.is_nodes())
      loses +=
          " OR size(labels(n)) > 1 OR EXISTS { MATCH (n)-[r]-() WHERE $links[type(r)] IS NULL OR any(key IN keys(r) "
          "WHERE NOT key IN $links[type(r)]) }";
    GRAFT_TRY_ASSIGN(const auto rows,
                     graph.rows(fmt::format("MATCH {} WHERE {} RETURN 1 LIMIT 1", old.pattern("a", "b"), loses),
                                {{"mapped", mapped_properties(old)},
                                 {"links", Value::map(graph::Map(links.begin(), links.end()))}}));
    if (!rows.empty())
      return gap(
          fmt::format("the rows of {} become {} that cannot take over all that users have added to {}. To keep those "
                      "additions, move them elsewhere and start again{}",
                      old.table, conversion.table->is_join() ? "relationships" : "nodes", old.pattern(),
                      old.is_nodes() ? ", or list the table among the \"nodes\" of a mapping" : ""));
  }
  return {};
}

Status Additions::save_rows(Conversion& conversion, const RunStatement& run) {
  const OwnedPart& old = *conversion.old;
  conversion.saved.clear();
  const auto keep = [&](graph::List row) -> Status {
    graph::Map own;
    for (const auto& [key, value] : row.back().as_map())
      if (!old.properties.contains(key) &&
          std::ranges::count(conversion.table->columns, key, &FollowedColumn::property) == 0)
        own.emplace_back(key, value);
    row.back() = Value::map(std::move(own));
    GRAFT_TRY_ASSIGN(conversion.saved.emplace_back(), spool_->add(row));
    return {};
  };
  return run(fmt::format("MATCH {} WHERE {} RETURN {}, properties(n)", old.pattern("a", "b"), kHasOwnProperty,
                         absl::StrJoin(conversion.old_terms, ", ")),
             {{"mapped", mapped_properties(old)}}, keep);
}

Status Additions::save(const RunStatement& run) {
  spool_ = std::make_unique<Spool>(scratch_);
  for (Conversion& conversion : conversions_)
    if (!conversion.columns.empty()) GRAFT_TRY(save_rows(conversion, run));
  for (const OwnedPart& old : before_)
    if (old.is_foreign_key() && find_part(after_, old) == nullptr)
      GRAFT_TRY(run(fmt::format("MATCH {} WHERE size(keys(n)) > 0 CREATE (a)-[k:_GraftKept]->(b) SET k = properties(n) "
                                "SET k._graft_key = $names",
                                old.pattern("a", "b")),
                    foreign_key_names(old), {}));
  return {};
}

Status Additions::restore(const RunStatement& run) {
  for (const Conversion& conversion : conversions_) {
    const FollowedTable& table = *conversion.table;
    BulkStatement statement(
        run, (table.is_join() ? match_row(model_, table) : match_nodes(table, conversion.columns)) + "SET n += r[-1]");
    for (const uint64_t handle : conversion.saved) {
      GRAFT_TRY_ASSIGN(graph::List row, spool_->read(handle));
      GRAFT_TRY(statement.add(std::move(row)));
    }
    GRAFT_TRY(statement.flush());
  }
  for (const OwnedPart& part : after_)
    if (part.is_foreign_key() && find_part(before_, part) == nullptr)
      GRAFT_TRY(
          run(fmt::format("MATCH (a:{})-[k:_GraftKept]->(b:{}) WHERE any(name IN k._graft_key WHERE name IN $names) "
                          "OPTIONAL MATCH (a)-[n:{}]->(b) SET n += properties(k) REMOVE n._graft_key DELETE k",
                          quoted_name(part.start), quoted_name(part.end), quoted_name(part.name)),
              foreign_key_names(part), {}));
  return {};
}

}  // namespace graft::tools::follow
