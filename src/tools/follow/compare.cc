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
  TableComparison(const Model& model, const FollowedTable& table, const RunStatement& run)
      : model_(model),
        table_(table),
        run_(run),
        by_id_(table.is_join() ? "MATCH ()-[n]->() WHERE id(n) = r[0] " : "MATCH (n) WHERE id(n) = r[0] "),
        inserts_(run, create_row(model, table)),
        updates_(run, by_id_ + "SET n += r[1]") {}

  Status repair(env::SqlConnection& reader) {
    GRAFT_TRY(read_graph());
    GRAFT_TRY(read_source(reader));
    GRAFT_TRY(inserts_.flush());
    GRAFT_TRY(updates_.flush());
    BulkStatement deletes(run_, by_id_ + (table_.is_join() ? "DELETE n" : "DETACH DELETE n"));
    std::erase_if(entities_, [](const Entity& entity) { return entity.in_source; });
    for (const Entity& entity : entities_) GRAFT_TRY(deletes.add({Value::integer(entity.id)}));
    GRAFT_TRY(deletes.flush());
    if (inserted_ + updated_ + entities_.size() != 0)
      report(fmt::format("{}: {} added, {} changed and {} removed", table_.mapped.table, counted(inserted_, "row"),
                         count_text(updated_), count_text(entities_.size())));
    return {};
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
      GRAFT_TRY(run_("RETURN 1", {}, {}));  // a long table without differences must not leave the transaction idle
      last_request = progress.elapsed();
    }
    for (const std::string& warning : rows->column_warnings()) warn(warning);
    return {};
  }

  Status compare(const List& values) {
    const KeyHash key = hash_key(values);
    if (key == KeyHash()) return {};  // a join row with a null end
    const auto found = std::ranges::lower_bound(entities_, key, {}, &Entity::key);
    if (found == entities_.end() || found->key != key) {
      ++inserted_;
      return inserts_.add(values);
    }
    found->in_source = true;
    if (found->checksum == checksum64(encode_values(values))) return {};
    ++updated_;
    return updates_.add({Value::integer(found->id), changed_properties(table_, values)});
  }

  const Model& model_;
  const FollowedTable& table_;
  const RunStatement& run_;
  const std::string by_id_;
  BulkStatement inserts_, updates_;
  std::deque<Entity> entities_;
  uint64_t inserted_ = 0, updated_ = 0;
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

Status compare_and_repair(const Model& model, env::SqlConnection& reader, const RunStatement& run) {
  GRAFT_CHECK(std::ranges::is_sorted(model.tables, {}, &FollowedTable::is_join));
  for (const FollowedTable& table : model.tables) GRAFT_TRY(TableComparison(model, table, run).repair(reader));
  for (const FollowedTable& table : model.tables)
    if (!table.is_join() && !table.links.empty()) GRAFT_TRY(repair_links(model, table, run));
  return {};
}

}  // namespace graft::tools::follow
