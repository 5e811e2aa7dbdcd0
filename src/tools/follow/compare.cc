#include "tools/follow/compare.h"

#include <absl/strings/str_join.h>

#include "base/checksum.h"
#include "graph/value/cypher_text.h"
#include "tables/progress.h"
#include "tools/follow/indexes.h"
#include "tools/follow/messages.h"

namespace graft::tools::follow {
namespace {

using graph::List;
using graph::quoted_name;
using graph::Value;

// Each of $parts has the type, the two labels and the properties of mapped relationships.
constexpr const char* kHasOwnProperty = "any(key IN keys(n) WHERE NOT key IN $mapped)";
constexpr const char* kOrOtherAddition = R"( OR size(labels(n)) > 1 OR EXISTS { MATCH (n)-[x]-() WHERE none(p IN $parts
    WHERE p[0] = type(x) AND p[1] IN labels(startNode(x)) AND p[2] IN labels(endNode(x))
      AND all(key IN keys(x) WHERE key IN p[3])) })";

Value mapped_properties(const OwnedPart& part) {
  List names;
  for (const auto& [property, column] : part.properties) names.push_back(Value::string(property));
  return Value::list(std::move(names));
}

// A foreign key is recognised by its columns or by its type, since a migration may rename or replace the columns.
graph::Map foreign_key_names(const OwnedPart& part) {
  return {{"names", Value::list({Value::string(part.oid), Value::string(part.name)})}};
}

// Deletes the relationships of a foreign key. The users' properties wait for the key's return on relationships of the
// type _GraftKept, which vanish with their nodes.
std::string set_aside(const OwnedPart& key) {
  return fmt::format(
      "MATCH {} WITH a, b, n, properties(n) AS own DELETE n WITH a, b, own WHERE size(keys(own)) > 0 CREATE "
      "(a)-[k:_GraftKept]->(b) SET k = own SET k._graft_key = $names",
      key.pattern("a", "b"));
}

Status run_for_ids(const RunStatement& run, const auto& ids, const std::string& body, const graph::Map& parameters = {},
                   const RowHandler& on_row = {}) {
  BulkStatement statement(run, body, on_row, BulkStatement::Results::kShort, parameters);
  for (const int64_t id : ids) GRAFT_TRY(statement.add({Value::integer(id)}));
  return statement.flush();
}

RunStatement committing_each_statement(PositionStore& store) {
  return {[&](const std::string& statement, const graph::Map& parameters, const RowHandler& on_row) -> Status {
    std::vector<List> rows;  // of the attempt that commits
    GRAFT_TRY(store.advance({}, [&](const RunStatement& run) -> Status {
      GRAFT_TRY_ASSIGN(rows, run.transaction->rows(statement, parameters));
      return {};
    }));
    for (const List& row : rows) GRAFT_TRY(on_row(row));
    return {};
  }};
}

}  // namespace

Comparison::Comparison(Session& session, const Footprint& before, const Footprint& after, const Places& tables,
                       bool resync)
    : session_(session), before_(before), after_(after), resync_(resync) {
  for (const size_t place : tables) {
    batch_.compared[place];
    for (const OwnedPart* old : origins_of(after[place], before, after)) ++fates_[old].heirs;
    for (const auto& leaf : after[place].version.leaves) batch_.raw_leaves.insert(leaf.first);
  }
  for (const OwnedPart& old : before) {
    const OwnedPart* heir = find_part(after, old);
    if (!old.is_foreign_key() && (heir == nullptr || heir->is_foreign_key())) fates_[&old];
    for (const auto& leaf : old.version.leaves)
      if (fates_.contains(&old)) batch_.raw_leaves.insert(leaf.first);
  }
}

Status Comparison::find_differences(env::SqlConnection& reader) {
  Places places;
  for (const auto& entry : batch_.compared) places.push_back(entry.first);
  // If a row has been copied, the node stays with the table that has its label.
  std::ranges::stable_sort(
      places, {}, [&](size_t i) { return std::pair(!after_[i].is_nodes(), find_part(before_, after_[i]) == nullptr); });
  for (const size_t place : places) {
    report(fmt::format("Comparing {} with the graph.", after_[place].table));
    GRAFT_TRY(compare_table(place, reader));
  }
  const OwnedPart no_part;
  const FollowedTable no_table{};
  for (const auto& [old, fates] : fates_) {
    if (fates.heirs != 0) continue;
    Lineage lineage(model_, *old, no_part, no_table);
    GRAFT_TRY(lineage.trace(session_.graph, before_, batch_, resync_));
    note_fates(lineage);
  }
  add_deletions();
  return {};
}

Status Comparison::compare_table(size_t place, env::SqlConnection& reader) {
  const FollowedTable& table = model_.tables[place];
  const OwnedPart& part = after_[place];
  std::deque<Lineage> origins;
  for (const OwnedPart* old : origins_of(part, before_, after_)) origins.emplace_back(model_, *old, part, table);
  if (origins.empty() || origins.front().origin().pattern() != part.pattern()) {
    origins.emplace_back(model_, part, part, table);  // adopts the rows that the graph may have by other means
    ++fates_[&part].heirs;
  }
  for (Lineage& lineage : origins) GRAFT_TRY(lineage.trace(session_.graph, before_, batch_, resync_));
  GRAFT_TRY_ASSIGN(const auto rows, read_sql_rows(reader, table.query));
  Progress progress(part.table, Progress::Unit::kRows, origins.front().rows().size());
  for (uint64_t before = 0;; before = rows->position()) {
    GRAFT_TRY_ASSIGN(const auto block, rows->next());
    if (block == nullptr) break;
    for (TableRow row; block->next(&row);) GRAFT_TRY(compare_row(place, row.values, origins));
    progress.advance(rows->position() - before);
  }
  for (const std::string& warning : rows->column_warnings()) warn(warning);
  for (const Lineage& lineage : origins) note_fates(lineage);
  return {};
}

Status Comparison::compare_row(size_t place, const List& values, std::deque<Lineage>& origins) {
  const OwnedPart& part = after_[place];
  const auto identity = std::span(values).first(model_.tables[place].identity.size());
  if (std::ranges::any_of(identity, &Value::is_null)) return {};  // a join row with a null end
  Difference difference{kInserted};
  for (Lineage& lineage : origins) {
    const OwnedPart& old = lineage.origin();
    Fates& fates = fates_.at(&old);
    const Lineage::Row* row = lineage.claim(values);
    if (row == nullptr || (fates.heirs > 1 && !fates.claimed.insert(row->id).second)) continue;
    const bool stays = old.name == part.name && old.start == part.start && old.end == part.end &&
                       !changed_labels_.contains(old.start) && !changed_labels_.contains(old.end);
    if (stays && row->checksum == checksum64(encode_values(values))) return {};
    difference = {stays && row->identity == checksum64(encode_values(identity)) ? kUpdated : kMoved, row->id};
    if (!stays && part.is_nodes()) {
      fates.relabelled[part.name].insert(row->id);
      changed_labels_.insert({old.name, part.name});
    }
    break;
  }
  GRAFT_TRY_ASSIGN(difference.values, batch_.values.add(values));
  batch_.compared[place].push_back(difference);
  return {};
}

void Comparison::note_fates(const Lineage& lineage) {
  Fates& fates = fates_.at(&lineage.origin());
  const bool is_renumbered = lineage.is_renumbered();
  for (const Lineage::Row& row : lineage.rows()) {
    if (row.id == Lineage::kNotInGraph) continue;
    if (is_renumbered || row.claims > 1) fates.uncertain.insert(row.id);
    if (row.claims != 0) continue;
    (row.has_other_table ? fates.of_two_tables : fates.unclaimed).insert(row.id);
    if (row.has_other_table) changed_labels_.insert(lineage.origin().name);
    if (lineage.is_lost(row)) fates.lost.insert(row.id);
  }
}

void Comparison::add_deletions() {
  for (auto& [old, fates] : fates_) {
    for (const int64_t id : fates.claimed)
      for (Ids* ids : {&fates.unclaimed, &fates.lost, &fates.of_two_tables}) ids->erase(id);
    if (const OwnedPart* heir = find_part(after_, *old); heir != nullptr && !heir->is_foreign_key())
      for (const int64_t id : fates.unclaimed)
        batch_.compared[static_cast<size_t>(heir - after_.data())].push_back({kDeleted, id});
  }
  for (const auto& [place, rows] : batch_.compared) {
    const auto added = static_cast<size_t>(std::ranges::count(rows, kInserted, &Difference::kind));
    const auto removed = static_cast<size_t>(std::ranges::count(rows, kDeleted, &Difference::kind));
    if (!rows.empty())
      report(fmt::format("{}: {} to add, {} to change and {} to remove", after_[place].table, counted(added, "row"),
                         count_text(rows.size() - added - removed), count_text(removed)));
  }
}

Status Comparison::check_additions(const RunStatement& run) const {
  if (resync_) return {};
  for (const auto& entry : fates_) {
    const OwnedPart& old = *entry.first;
    List parts;
    for (const OwnedPart& part : before_)
      if (part.start == old.name || part.end == old.name)
        parts.push_back(Value::list(
            {Value::string(part.name), Value::string(part.start), Value::string(part.end), mapped_properties(part)}));
    const auto check = [&](const Ids& ids, const char* problem) {
      return run_for_ids(run, ids,
                         fmt::format("{}WITH n WHERE {}{} RETURN id(n) LIMIT 1", match_id(!old.is_nodes()),
                                     kHasOwnProperty, old.is_nodes() ? kOrOtherAddition : ""),
                         {{"mapped", mapped_properties(old)}, {"parts", Value::list(parts)}},
                         [&](const List& row) -> Status {
                           return gap(
                               fmt::format("{}: {} and start again. An example is: MATCH {} WHERE id(n) = {} RETURN n. "
                                           "Nothing has been changed, because the additions could be lost",
                                           old.table, problem, old.pattern(), row[0].as_integer()));
                         });
    };
    GRAFT_TRY(check(entry.second.of_two_tables,
                    "nodes without a row in this table also have the label of another table. Remove the label that "
                    "users have added"));
    GRAFT_TRY(check(entry.second.uncertain,
                    "a migration has changed the keys of rows with users' additions, and the stream does not tell how. "
                    "Set the new keys in the graph, or move the additions elsewhere,"));
    GRAFT_TRY(check(entry.second.lost,
                    "rows with users' additions are gone or cannot be recognised, although the stream has not deleted "
                    "them. Move or remove those additions"));
  }
  return {};
}

Status Comparison::prepare_indexes() {
  GRAFT_TRY(drop_old_constraints(session_.graph, before_, after_));
  return update_indexes(session_.graph, model_, false);
}

// The nodes lose all that the old table gave them. The batch then writes their new rows.
Status Comparison::relabel(const OwnedPart& old, const std::string& label, const Ids& nodes, const RunStatement& run) {
  for (const OwnedPart& key : before_)
    for (const auto& [variable, end] : {std::pair{"a", &key.start}, {"b", &key.end}})
      if (key.is_foreign_key() && *end == old.name)
        GRAFT_TRY(run_for_ids(run, nodes, fmt::format("{}WITH n AS {} {}", match_id(false), variable, set_aside(key)),
                              foreign_key_names(key)));
  std::string removed = "n:" + quoted_name(old.name);
  for (const auto& [property, column] : old.properties) removed += ", n." + quoted_name(property);
  return run_for_ids(run, nodes, fmt::format("{}REMOVE {} SET n:{}", match_id(false), removed, quoted_name(label)));
}

Status Comparison::remove_old_parts(const RunStatement& run) {
  const auto remove = [&](bool nodes) -> Status {
    for (const OwnedPart& old : before_) {
      if (old.is_nodes() != nodes || find_part(after_, old) != nullptr) continue;
      report(fmt::format("Removing {}, which the mapping no longer has.", old.pattern()));
      GRAFT_TRY(run(old.is_foreign_key() ? set_aside(old) : fmt::format("MATCH {} DETACH DELETE n", old.pattern()),
                    foreign_key_names(old), {}));
    }
    return {};
  };
  GRAFT_TRY(remove(false));
  for (const auto& [old, fates] : fates_) {
    for (const auto& [label, nodes] : fates.relabelled) GRAFT_TRY(relabel(*old, label, nodes, run));
    GRAFT_TRY(run_for_ids(
        run, fates.of_two_tables,
        fmt::format("{}REMOVE n:{} WITH n WHERE none(label IN labels(n) WHERE label IN $labels) DETACH DELETE n",
                    match_id(false), quoted_name(old->name)),
        other_labels(model_, old->name)));
  }
  return remove(true);
}

Status Comparison::remove_old_properties(const RunStatement& run) {
  for (const OwnedPart& part : after_)
    for (const OwnedPart* old : origins_of(part, before_, after_))
      for (const auto& [property, column] : old->properties)
        if (!part.properties.contains(property) && (!part.is_nodes() || part.name == old->name))
          GRAFT_TRY(run(fmt::format("MATCH {} REMOVE n.{}", part.pattern(), quoted_name(property)), {}, {}));
  return {};
}

// The batch links only the rows that it changes, which is not enough for a new or changed foreign key.
Status Comparison::repair_links(const RunStatement& run) {
  size_t next_key = model_.tables.size();
  for (const FollowedTable& child : model_.tables) {
    if (child.is_join()) continue;
    std::deque<int64_t> nodes;
    const auto add = [&](const List& row) {
      nodes.push_back(row[0].as_integer());
      return Status();
    };
    for (const Link& link : child.links) {
      const OwnedPart &key = after_.at(next_key++), *old = find_part(before_, key);
      GRAFT_CHECK(key.name == link.type);
      if (!resync_ && old != nullptr && old->version.stamp == key.version.stamp &&
          !changed_labels_.contains(key.start) && !changed_labels_.contains(key.end))
        continue;
      if (nodes.empty())
        GRAFT_TRY(session_.graph.run(fmt::format("MATCH {} RETURN id(n)", table_pattern(model_, child)), {}, add));
      for (const std::string& clauses :
           {remove_stale_links(model_, child, link, Side::kChild), remove_repeated_links(model_, link),
            add_missing_links(model_, child, link, Side::kChild)})
        GRAFT_TRY(run_for_ids(run, nodes, match_id(false) + clauses));
      GRAFT_TRY(
          run(fmt::format("MATCH (a:{})-[k:_GraftKept]->(b:{}) WHERE any(name IN k._graft_key WHERE name IN $names) "
                          "OPTIONAL MATCH (a)-[n:{}]->(b) SET n += properties(k) REMOVE n._graft_key DELETE k",
                          quoted_name(key.start), quoted_name(key.end), quoted_name(key.name)),
              foreign_key_names(key), {}));
    }
  }
  return {};
}

Status Comparison::commit(const Position& next) {
  GRAFT_TRY(check_additions({std::bind_front(&Client::run, &session_.graph)}));
  GRAFT_TRY(prepare_indexes());
  return commit_despite_swaps(session_.graph, [&](ApplyOptions options) {
    return session_.store.replace(next, [&](const RunStatement& run) -> Status {
      GRAFT_TRY(check_additions(run));  // users may have added more since the first check
      options.reshape = [&] { return remove_old_parts(run); };
      GRAFT_TRY(apply_batch(model_, batch_, run, options));
      GRAFT_TRY(remove_old_properties(run));
      return repair_links(run);
    });
  });
}

Status Comparison::load(env::SqlConnection& reader, const Position& next) {
  GRAFT_CHECK(resync_ && next.slot.empty() && std::ranges::is_sorted(model_.tables, {}, &FollowedTable::is_join));
  GRAFT_TRY(prepare_indexes());
  report("Loading the tables.");
  GRAFT_TRY(session_.store.replace(next, [&](const RunStatement& run) -> Status {
    GRAFT_TRY(remove_old_parts(run));
    return remove_old_properties(run);
  }));
  const RunStatement run = committing_each_statement(session_.store);
  for (size_t place = 0; place < model_.tables.size(); ++place) {
    const Footprint loaded{after_[place]};
    Comparison table(session_, loaded, after_, {place}, true);
    GRAFT_TRY(table.compare_table(place, reader));
    table.add_deletions();
    GRAFT_TRY(table.remove_old_parts(run));
    GRAFT_TRY(apply_batch(model_, table.batch_, run, {.links = false}));
  }
  GRAFT_TRY(reader.execute("COMMIT"));
  return repair_links(run);
}

}  // namespace graft::tools::follow
