#include "tools/follow/apply.h"

#include <absl/strings/str_join.h>

#include "graph/value/cypher_text.h"
#include "tools/follow/messages.h"

namespace graft::tools::follow {
namespace {

using graph::List;
using graph::Value;

class BatchWriter {
 public:
  BatchWriter(const Model& model, Batch& batch, const RunStatement& run, const ApplyOptions& options)
      : model_(model), spool_(batch.values), run_(run), options_(options) {
    const auto add = [&](Changes changes) {
      (changes.table.is_join() ? joins_ : nodes_).push_back(std::move(changes));
    };
    for (const auto& [place, fold] : batch.tables)
      add({model.tables[place], match_row(model, model.tables[place]), &fold.rows(), nullptr,
           std::vector(fold.rows().size(), kSameKeys)});
    for (const auto& [place, rows] : batch.compared)
      add({model.tables[place], match_id(model.tables[place].is_join()), nullptr, &rows,
           std::vector(rows.size(), kSameKeys)});
  }

  Status write() {
    for (const Changes& join : joins_) GRAFT_TRY(remove_join_rows(join));
    if (options_.reshape) GRAFT_TRY(options_.reshape());
    for (Changes& nodes : nodes_) GRAFT_TRY(find_rekeyed_nodes(&nodes));
    for (const Changes& nodes : nodes_)
      if (options_.links) GRAFT_TRY(lift_join_rows_of(nodes));
    for (const Changes& nodes : nodes_) {
      GRAFT_TRY(send(nodes, kDeleted, nodes.match_old + "DETACH DELETE n", old_key_of));
      GRAFT_TRY(write_rows(nodes));
    }
    if (options_.links) GRAFT_TRY(link_foreign_keys());
    GRAFT_TRY(put_back_join_rows());
    for (const Changes& join : joins_) GRAFT_TRY(write_rows(join));
    return {};
  }

 private:
  static constexpr int64_t kSameKeys = -1;

  // The rows stem either from the stream or from a comparison.
  struct Changes {
    const FollowedTable& table;
    std::string match_old;  // finds a row by old_key_of()
    const std::deque<FoldedRow>* folded;
    const std::deque<Difference>* compared;
    std::vector<int64_t> rekeyed_nodes;  // for each row

    int kind(size_t i) const {
      if (rekeyed_nodes.at(i) != kSameKeys) return kRekeyed;
      if (compared != nullptr) return (*compared)[i].kind;
      const FoldedRow& row = (*folded)[i];
      if (!row.is_updated()) return row.is_inserted() ? kInserted : row.is_deleted() ? kDeleted : 0;
      return row.key == row.old_key ? kUpdated : kMoved;
    }
  };
  using MakeRow = std::function<Result<List>(const Changes& changes, size_t row)>;

  static List old_key_of(const Changes& changes, size_t row) {
    if (changes.folded != nullptr) return decode_values((*changes.folded)[row].old_key);
    return {Value::integer((*changes.compared)[row].id)};
  }
  static List old_key_and_place(const Changes& changes, size_t row) {
    List fields = old_key_of(changes, row);
    fields.push_back(Value::integer(static_cast<int64_t>(row)));
    return fields;
  }
  Result<List> values_of(const Changes& changes, size_t row) {
    return spool_.read(changes.folded != nullptr ? changes.folded->at(row).values : changes.compared->at(row).values);
  }
  Result<List> key_of(const Changes& changes, size_t row) {
    if (changes.folded != nullptr) return decode_values(changes.folded->at(row).key);
    GRAFT_TRY_ASSIGN(List values, values_of(changes, row));
    values.resize(changes.table.identity.size());
    return values;
  }
  static Error missing_row(const FollowedTable& table) {
    return gap(fmt::format("a change of {} needs a node or a relationship that the graph does not have exactly once",
                           table.mapped.table));
  }

  Status send(const Changes& changes, int kinds, const std::string& body, const MakeRow& make, RowHandler on_row = {}) {
    const auto results = on_row ? BulkStatement::Results::kLong : BulkStatement::Results::kShort;
    return send(changes, kinds, BulkStatement(run_, body, std::move(on_row), results), make);
  }

  Status send(const Changes& changes, int kinds, BulkStatement statement, const MakeRow& make) {
    for (size_t i = 0; i < changes.rekeyed_nodes.size(); ++i) {
      if ((changes.kind(i) & kinds) == 0) continue;
      GRAFT_TRY_ASSIGN(List row, make(changes, i));
      GRAFT_TRY(statement.add(std::move(row)));
    }
    return statement.flush();
  }

  Status send_to_all(const Changes& changes, int kinds, const std::string& body, const MakeRow& make) {
    return send(changes, kinds, matching_all(changes.table, body), make);
  }

  // Makes a statement that fails unless each of its rows has found a match.
  BulkStatement matching_all(const FollowedTable& table, const std::string& body) const {
    return {run_, body + "RETURN count(*) = size($rows)",
            [&table](const List& row) { return row[0].as_boolean() ? Status() : missing_row(table); }};
  }

  // A relationship cannot change its ends. It is lifted out of the graph with all its properties, which include the
  // users' and the unchanged long ones, and is put back once the nodes have their new keys.
  Status lift(const FollowedTable& join, const List& identity_and_properties) {
    GRAFT_TRY_ASSIGN(const uint64_t handle, spool_.add(identity_and_properties));
    lifted_[&join].push_back(handle);
    return {};
  }

  Status remove_join_rows(const Changes& join) {
    const std::string& match = join.match_old;
    GRAFT_TRY(send(join, kDeleted, match + "DELETE n", old_key_of));
    const auto keep = [&](const List& row) -> Status {
      GRAFT_TRY_ASSIGN(List fields, key_of(join, static_cast<size_t>(row[0].as_integer())));
      fields.push_back(row[1]);
      return lift(join.table, fields);
    };
    return send(join, kMoved, match + "WITH r, n, properties(n) AS kept DELETE n RETURN r[-1], kept", old_key_and_place,
                keep);
  }

  // The stream has old values only for the identity, so the graph tells whether another key has changed.
  Status find_rekeyed_nodes(Changes* nodes) {
    const Places& others = nodes->table.other_keys;
    size_t unanswered = 0;
    const auto ask = [&](const Changes& changes, size_t place) {
      ++unanswered;
      return old_key_and_place(changes, place);
    };
    const auto compare = [&](const List& found) -> Status {
      --unanswered;
      const auto place = static_cast<size_t>(found[0].as_integer());
      GRAFT_TRY_ASSIGN(const List values, values_of(*nodes, place));
      bool rekeyed = nodes->kind(place) == kMoved;
      for (size_t i = 0; i < others.size(); ++i)
        rekeyed = rekeyed || (!is_unchanged(values[others[i]]) && !identical(values[others[i]], found[2].list_item(i)));
      if (rekeyed) nodes->rekeyed_nodes[place] = found[1].as_integer();
      return {};
    };
    const std::string body = fmt::format("{}RETURN r[-1], id(n), [{}]", nodes->match_old,
                                         absl::StrJoin(property_terms("n", nodes->table, others), ", "));
    GRAFT_TRY(send(*nodes, others.empty() ? kMoved : kMoved | kUpdated, body, ask, compare));
    return unanswered == 0 ? Status() : missing_row(nodes->table);
  }

  // If another row takes over a key, the join rows with that key belong to the other row, although they send nothing.
  Status lift_join_rows_of(const Changes& nodes) {
    for (const FollowedTable& join : model_.tables)
      for (const Link& end : join.links) {
        if (!join.is_join() || &model_.tables[end.parent] != &nodes.table) continue;
        const std::string body =
            fmt::format("{}WITH n AS {} MATCH {} WITH n, [{}, properties(n)] AS kept DELETE n RETURN kept",
                        nodes.match_old, &end == &join.links.front() ? "a" : "b", table_pattern(model_, join),
                        absl::StrJoin(identity_terms(model_, join), ", "));
        GRAFT_TRY(send(nodes, kDeleted | kRekeyed, body, old_key_of,
                       [&](const List& row) { return lift(join, row[0].as_list()); }));
      }
    return {};
  }

  Status put_back_join_rows() {
    for (const auto& [join, handles] : lifted_) {
      BulkStatement statement =
          matching_all(*join, fmt::format("{}CREATE (a)-[n:{}]->(b) SET n = r[-1] ", match_ends(model_, *join),
                                          graph::quoted_name(join->mapped.name)));
      for (const uint64_t handle : handles) {
        GRAFT_TRY_ASSIGN(List row, spool_.read(handle));
        GRAFT_TRY(statement.add(std::move(row)));
      }
      GRAFT_TRY(statement.flush());
    }
    return {};
  }

  // Rows may have swapped unique values, so a first pass removes all such values before the second sets any.
  Status write_rows(const Changes& changes) {
    const FollowedTable& table = changes.table;
    for (const bool removes : {true, false}) {
      const auto make = [&](const Changes&, size_t row) -> Result<List> {
        GRAFT_TRY_ASSIGN(List values, values_of(changes, row));
        List fields;
        if (changes.kind(row) == kRekeyed) fields.push_back(Value::integer(changes.rekeyed_nodes[row]));
        else
          for (const size_t place : table.identity) fields.push_back(std::exchange(values[place], unchanged_));
        for (size_t i = 0; removes && i < values.size(); ++i) {
          const bool is_unique =
              std::ranges::count(table.key, i) != 0 || options_.unique_properties.contains(table.columns[i].property);
          values[i] = is_unique && !is_unchanged(values[i]) ? Value() : unchanged_;
        }
        fields.push_back(changed_properties(table, values));
        return fields;
      };
      GRAFT_TRY(send(changes, kRekeyed, match_id(false) + "SET n += r[1]", make));
      if (removes && options_.unique_properties.empty()) continue;
      GRAFT_TRY(send_to_all(changes, kUpdated | kMoved, match_row(model_, table) + "SET n += r[-1] ", make));
    }
    return send_to_all(changes, kInserted, create_row(model_, table), std::bind_front(&BatchWriter::values_of, this));
  }

  const Changes* changed_nodes(const FollowedTable& table) const {
    const auto found = std::ranges::find_if(nodes_, [&](const Changes& nodes) { return &nodes.table == &table; });
    return found == nodes_.end() ? nullptr : &*found;
  }

  // Links from both sides, because a parent can arrive after its children, or take over another parent's key.
  Status link_foreign_keys() {
    for (const FollowedTable& child : model_.tables) {
      if (child.is_join()) continue;
      for (const Link& link : child.links) {
        const auto step = [&](auto clauses, Side side, int kinds) {
          const Changes* nodes = changed_nodes(side == Side::kParent ? model_.tables[link.parent] : child);
          if (nodes == nullptr) return Status();
          return send(*nodes, kinds, match_row(model_, nodes->table) + clauses(model_, child, link, side),
                      std::bind_front(&BatchWriter::key_of, this));
        };
        GRAFT_TRY(step(remove_stale_links, Side::kChild, kUpdated | kRekeyed));
        GRAFT_TRY(step(remove_stale_links, Side::kParent, kRekeyed));
        GRAFT_TRY(step(add_missing_links, Side::kNewChild, kInserted));
        GRAFT_TRY(step(add_missing_links, Side::kChild, kUpdated | kRekeyed));
        GRAFT_TRY(step(add_missing_links, Side::kParent, kInserted | kRekeyed));
      }
    }
    return {};
  }

  const Model& model_;
  Spool& spool_;
  const RunStatement& run_;
  const ApplyOptions& options_;
  const Value unchanged_ = unchanged_value();
  std::vector<Changes> nodes_, joins_;
  std::map<const FollowedTable*, std::vector<uint64_t>> lifted_;  // handles in the spool
};

}  // namespace

Status apply_batch(const Model& model, Batch& batch, const RunStatement& run, const ApplyOptions& options) {
  return BatchWriter(model, batch, run, options).write();
}

Status commit_despite_swaps(Client& graph, const std::function<Status(const ApplyOptions&)>& commit) {
  ApplyOptions options;
  Status done = commit(options);
  if (done.ok() || done.error().code != ErrorCode::kConstraintViolation) return done;
  GRAFT_TRY_ASSIGN(const auto rows,
                   graph.rows("SHOW CONSTRAINTS YIELD properties, type WHERE type =~ '.*(UNIQUENESS|KEY)'"));
  for (const List& row : rows)
    for (const Value& property : row[0].as_list()) options.unique_properties.emplace(property.as_string());
  done = commit(options);
  if (done.ok() || done.error().code != ErrorCode::kConstraintViolation) return done;
  const std::string& cause = done.error().message;
  return gap(fmt::format("the graph refuses a row: {}{} If a user has added that constraint, drop it and start again",
                         cause, cause.ends_with('.') ? "" : "."));
}

}  // namespace graft::tools::follow
