#include "tools/follow/compare.h"

#include <absl/strings/str_join.h>

#include <deque>

#include "base/checksum.h"
#include "graph/value/cypher_text.h"
#include "tables/progress.h"
#include "tools/follow/messages.h"
#include "tools/follow/spool.h"

namespace graft::tools::follow {
namespace {

using graph::List;
using graph::Value;

class TableComparison {
 public:
  TableComparison(const Model& model, const FollowedTable& table, const RunStatement& run, Spool& spool)
      : model_(model), table_(table), run_(run), spool_(spool) {}

  Result<TableDifference> find_difference(env::SqlConnection& reader) {
    GRAFT_TRY(read_graph());
    GRAFT_TRY(read_source(reader));
    for (const Entity& entity : entities_)
      if (!entity.in_source) GRAFT_TRY(keep({Value::integer(entity.id)}, &difference_.deletes));
    const auto& [inserts, updates, deletes] = difference_;
    if (inserts.size() + updates.size() + deletes.size() != 0)
      report(fmt::format("{}: {} to add, {} to change and {} to remove", table_.mapped.table,
                         counted(inserts.size(), "row"), count_text(updates.size()), count_text(deletes.size())));
    return std::move(difference_);
  }

 private:
  using KeyHash = std::pair<uint64_t, uint64_t>;
  struct Entity {
    KeyHash key;
    uint64_t checksum;
    int64_t id;
    bool in_source = false;
  };

  // Index keys make 1 and 1.0 the same key, as the uniqueness constraint does.
  KeyHash hash_key(std::span<const Value> values) const {
    std::string bytes;
    for (const size_t place : table_.key) {
      if (values[place].is_null()) return {};
      graph::encode_index_key(values[place], &bytes);
    }
    const Sum128 hash = hash128(bytes);
    return {hash.low, hash.high};
  }

  Status keep(const List& row, std::deque<uint64_t>* handles) {
    GRAFT_TRY_ASSIGN(handles->emplace_back(), spool_.add(row));
    return {};
  }

  Status read_graph() {
    std::vector<std::string> terms =
        table_.is_join() ? join_identity_terms(model_, table_) : std::vector<std::string>();
    std::ranges::move(property_terms("n", table_, stored_places(table_)), std::back_inserter(terms));
    GRAFT_CHECK(terms.size() == table_.columns.size());
    const std::string pattern =
        table_.is_join() ? join_pattern(model_, table_) : fmt::format("(n:{})", graph::quoted_name(table_.mapped.name));
    const auto add = [&](const List& row) {
      entities_.push_back({hash_key(row[1].items()), checksum64(encode_values(row[1].items())), row[0].as_integer()});
      return Status();
    };
    GRAFT_TRY(run_(fmt::format("MATCH {} RETURN id(n), [{}]", pattern, absl::StrJoin(terms, ", ")), {}, add));
    std::ranges::sort(entities_, {}, &Entity::key);
    return {};
  }

  Status read_source(env::SqlConnection& reader) {
    GRAFT_TRY_ASSIGN(const auto rows, read_sql_rows(reader, table_.query));
    Progress progress(table_.mapped.table, Progress::Unit::kRows, entities_.size());
    env::Duration last_request{0};
    for (uint64_t before = 0;; before = rows->position()) {
      GRAFT_TRY_ASSIGN(const auto block, rows->next());
      if (block == nullptr) break;
      for (TableRow row; block->next(&row);) GRAFT_TRY(compare(row.values));
      progress.advance(rows->position() - before);
      if (progress.elapsed() - last_request < std::chrono::seconds(1)) continue;
      GRAFT_TRY(run_("RETURN 1", {}, {}));  // a long table must not leave the transaction idle
      last_request = progress.elapsed();
    }
    for (const std::string& warning : rows->column_warnings()) warn(warning);
    return {};
  }

  Status compare(const List& values) {
    const KeyHash key = hash_key(values);
    if (key == KeyHash()) return {};  // a join row with a null end
    const auto found = std::ranges::lower_bound(entities_, key, {}, &Entity::key);
    if (found == entities_.end() || found->key != key) return keep(values, &difference_.inserts);
    found->in_source = true;
    if (found->checksum == checksum64(encode_values(values))) return {};
    return keep({Value::integer(found->id), changed_properties(table_, values)}, &difference_.updates);
  }

  const Model& model_;
  const FollowedTable& table_;
  const RunStatement& run_;
  Spool& spool_;
  std::deque<Entity> entities_;
  TableDifference difference_;
};

Status repair_links(const Model& model, const FollowedTable& child, const RunStatement& run) {
  std::deque<int64_t> nodes;
  const auto add = [&](const List& row) {
    nodes.push_back(row[0].as_integer());
    return Status();
  };
  GRAFT_TRY(run(fmt::format("MATCH (n:{}) RETURN id(n)", graph::quoted_name(child.mapped.name)), {}, add));
  for (const Link& link : child.links)
    for (const std::string& clauses :
         {remove_stale_links(model, child, link, Side::kChild), remove_repeated_links(model, link),
          add_missing_links(model, child, link, Side::kChild)}) {
      BulkStatement statement(run, "MATCH (n) WHERE id(n) = r[0] " + clauses);
      for (const int64_t node : nodes) GRAFT_TRY(statement.add({Value::integer(node)}));
      GRAFT_TRY(statement.flush());
    }
  return {};
}

}  // namespace

Status Comparison::write(const FollowedTable& table, const TableDifference& difference, const RunStatement& run) {
  const auto send = [&](const std::deque<uint64_t>& handles, const std::string& body) -> Status {
    BulkStatement statement(run, body);
    for (const uint64_t handle : handles) {
      GRAFT_TRY_ASSIGN(List row, spool_->read(handle));
      GRAFT_TRY(statement.add(std::move(row)));
    }
    return statement.flush();
  };
  const std::string by_id = fmt::format("MATCH {} WHERE id(n) = r[0] ", table.is_join() ? "()-[n]->()" : "(n)");
  GRAFT_TRY(send(difference.deletes, by_id + (table.is_join() ? "DELETE n" : "DETACH DELETE n")));
  GRAFT_TRY(send(difference.updates, by_id + "SET n += r[1]"));
  return send(difference.inserts, create_row(model_, table));
}

Status Comparison::repair(const RunStatement& run) {
  GRAFT_CHECK(std::ranges::is_sorted(model_.tables, {}, &FollowedTable::is_join));
  for (const FollowedTable& table : model_.tables) {
    if (differences_.empty()) spool_ = std::make_unique<Spool>(scratch_);
    if (!differences_.contains(&table)) {
      GRAFT_TRY_ASSIGN(differences_[&table], TableComparison(model_, table, run, *spool_).find_difference(reader_));
    }
    GRAFT_TRY(write(table, differences_.at(&table), run));
    if (run.transaction == nullptr) differences_.clear();  // these are committed
  }
  for (const FollowedTable& table : model_.tables)
    if (!table.is_join() && !table.links.empty()) GRAFT_TRY(repair_links(model_, table, run));
  return {};
}

}  // namespace graft::tools::follow
