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
  BatchWriter(const Model& model, Batch& batch, const RunStatement& run)
      : model_(model), spool_(batch.values), run_(run) {
    for (const auto& [place, fold] : batch.tables)
      (model.tables[place].is_join() ? joins_ : nodes_)
          .push_back({model.tables[place], fold.rows(), std::vector(fold.rows().size(), kSameKeys)});
  }

  Status write() {
    for (const Changes& join : joins_) GRAFT_TRY(remove_join_rows(join));
    for (Changes& nodes : nodes_) GRAFT_TRY(find_rekeyed_nodes(&nodes));
    for (const Changes& nodes : nodes_) GRAFT_TRY(lift_join_rows_of(nodes));
    for (const Changes& nodes : nodes_) {
      GRAFT_TRY(send(nodes, kDeleted, match_row(model_, nodes.table) + "DETACH DELETE n", old_key_of));
      GRAFT_TRY(change_keys(nodes));
      GRAFT_TRY(write_rows(nodes));
    }
    GRAFT_TRY(link_foreign_keys());
    GRAFT_TRY(put_back_join_rows());
    for (const Changes& join : joins_) GRAFT_TRY(write_rows(join));
    return {};
  }

 private:
  // A node is rekeyed if its identity or one of its other keys changes. A moved row has a new identity.
  enum Kind : uint8_t { kInserted = 1, kDeleted = 2, kUpdated = 4, kMoved = 8, kRekeyed = 16 };
  static constexpr int64_t kSameKeys = -1;

  struct Changes {
    const FollowedTable& table;
    const std::deque<FoldedRow>& rows;
    std::vector<int64_t> rekeyed_nodes;  // for each row

    int kind(size_t i) const {
      const FoldedRow& row = rows[i];
      if (!row.is_updated()) return row.is_inserted() ? kInserted : row.is_deleted() ? kDeleted : 0;
      return rekeyed_nodes[i] != kSameKeys ? kRekeyed : row.key == row.old_key ? kUpdated : kMoved;
    }
  };
  using MakeRow = std::function<Result<List>(const FoldedRow& row, size_t place)>;

  static Result<List> old_key_of(const FoldedRow& row, size_t) { return decode_values(row.old_key); }
  static Result<List> key_of(const FoldedRow& row, size_t) { return decode_values(row.key); }
  static Result<List> old_key_and_place(const FoldedRow& row, size_t place) {
    List fields = decode_values(row.old_key);
    fields.push_back(Value::integer(static_cast<int64_t>(place)));
    return fields;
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
    for (size_t i = 0; i < changes.rows.size(); ++i) {
      if ((changes.kind(i) & kinds) == 0) continue;
      GRAFT_TRY_ASSIGN(List row, make(changes.rows[i], i));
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
    const std::string match = match_row(model_, join.table);
    GRAFT_TRY(send(join, kDeleted, match + "DELETE n", old_key_of));
    const auto keep = [&](const List& row) {
      List fields = decode_values(join.rows.at(static_cast<size_t>(row[0].as_integer())).key);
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
    const auto ask = [&](const FoldedRow& row, size_t place) {
      ++unanswered;
      return old_key_and_place(row, place);
    };
    const auto compare = [&](const List& found) -> Status {
      --unanswered;
      const auto place = static_cast<size_t>(found[0].as_integer());
      GRAFT_TRY_ASSIGN(const List values, spool_.read(nodes->rows.at(place).values));
      bool rekeyed = nodes->kind(place) == kMoved;
      for (size_t i = 0; i < others.size(); ++i)
        rekeyed = rekeyed || (!is_unchanged(values[others[i]]) && !identical(values[others[i]], found[2].list_item(i)));
      if (rekeyed) nodes->rekeyed_nodes[place] = found[1].as_integer();
      return {};
    };
    const std::string body = fmt::format("{}RETURN r[-1], id(n), [{}]", match_row(model_, nodes->table),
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
                        match_row(model_, nodes.table), &end == &join.links.front() ? "a" : "b",
                        join_pattern(model_, join), absl::StrJoin(join_identity_terms(model_, join), ", "));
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

  // Rows may have swapped their keys, so all changing keys are removed before any is set.
  Status change_keys(const Changes& nodes) {
    for (const bool removes : {true, false}) {
      const auto make = [&](const FoldedRow& row, size_t place) -> Result<List> {
        GRAFT_TRY_ASSIGN(List values, spool_.read(row.values));
        for (size_t i = 0; removes && i < values.size(); ++i)
          if (!is_unchanged(values[i])) values[i] = std::ranges::count(nodes.table.key, i) != 0 ? Value() : unchanged_;
        return List{Value::integer(nodes.rekeyed_nodes[place]), changed_properties(nodes.table, values)};
      };
      GRAFT_TRY(send(nodes, kRekeyed, "MATCH (n) WHERE id(n) = r[0] SET n += r[1]", make));
    }
    return {};
  }

  Status write_rows(const Changes& changes) {
    const auto key_and_properties = [&](const FoldedRow& row, size_t) -> Result<List> {
      GRAFT_TRY_ASSIGN(List values, spool_.read(row.values));
      List fields;
      for (const size_t place : changes.table.identity) fields.push_back(std::exchange(values[place], unchanged_));
      fields.push_back(changed_properties(changes.table, values));
      return fields;
    };
    GRAFT_TRY(send_to_all(changes, kUpdated | kMoved, match_row(model_, changes.table) + "SET n += r[-1] ",
                          key_and_properties));
    return send_to_all(changes, kInserted, create_row(model_, changes.table),
                       [&](const FoldedRow& row, size_t) { return spool_.read(row.values); });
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
          return send(*nodes, kinds, match_row(model_, nodes->table) + clauses(model_, child, link, side), key_of);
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
  const Value unchanged_ = unchanged_value();
  std::vector<Changes> nodes_, joins_;
  std::map<const FollowedTable*, std::vector<uint64_t>> lifted_;  // handles in the spool
};

}  // namespace

Status apply_batch(const Model& model, Batch& batch, const RunStatement& run) {
  return BatchWriter(model, batch, run).write();
}

}  // namespace graft::tools::follow
