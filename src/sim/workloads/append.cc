#include "sim/workloads/append.h"

#include <algorithm>
#include <span>

#include <fmt/format.h>

#include "sim/graph_helpers.h"

namespace graft::sim {
namespace {

using graph::GraphView;
using graph::NodeId;
using graph::Value;

constexpr int kAppendClients = 7;
constexpr int64_t kKeysAtOnce = 4;
constexpr int64_t kValuesPerKey = 50;  // then the next key comes into play

graph::IndexId register_index(const GraphView& view) {
  for (const graph::IndexDefinition& index : view.catalog().indexes()) {
    if (index.name == "registers") return index.id;
  }
  return graph::kNoToken;
}

NodeId find_register(const GraphView& view, int64_t key) {
  const Value value[] = {Value::integer(key)};
  auto cursor = view.index_seek(register_index(view), value);
  NodeId found[2];
  return cursor->next(found) == 0 ? graph::kNoId : found[0];
}

// One statement that does the operations in their order. It returns one row, with a column for each read.
Query list_query(std::span<const ListOperation> operations) {
  Query query;
  std::string lists;
  for (size_t i = 0; i < operations.size(); i++) {
    const ListOperation& o = operations[i];
    if (i > 0) query.text += fmt::format("WITH 0 AS step{} ", lists);
    query.parameters.emplace_back(fmt::format("key{}", i), integer(o.key));
    if (o.append) {
      query.parameters.emplace_back(fmt::format("value{}", i), integer(o.value));
      query.text +=
          fmt::format("MERGE (r:Register {{key: $key{0}}}) SET r.list = coalesce(r.list, []) + $value{0} ", i);
    } else {
      query.text += fmt::format("OPTIONAL MATCH (r:Register {{key: $key{0}}}) WITH r.list AS list{0}{1} ", i, lists);
      lists += fmt::format(", list{}", i);
    }
  }
  if (!lists.empty()) query.text += "RETURN" + lists.substr(1);
  return query;
}

}  // namespace

AppendWorkload::AppendWorkload(SimCluster& cluster, uint64_t seed) : Workload(cluster, seed, kAppendClients) {}

std::vector<std::string> AppendWorkload::set_up() const {
  return {"CREATE INDEX registers IF NOT EXISTS FOR (r:Register) ON (r.key)"};
}

int64_t AppendWorkload::pick_key() {
  const int64_t oldest = next_value_ / kValuesPerKey;
  return oldest + static_cast<int64_t>(random().below(kKeysAtOnce));
}

std::vector<ListOperation> AppendWorkload::plan(uint64_t most, bool reads_only) {
  std::vector<ListOperation> operations;
  const uint64_t n = random().between(1, most);
  for (uint64_t i = 0; i < n; i++) {
    ListOperation o;
    o.key = pick_key();
    o.append = !reads_only && random().chance(0.5);
    if (o.append) o.value = next_value_++;
    operations.push_back(std::move(o));
  }
  return operations;
}

void AppendWorkload::operate(int client) {
  const bool reads_only = random().chance(0.2);
  Transaction transaction;
  transaction.is_explicit = random().chance(0.5);
  transaction.read_only = reads_only && random().chance(0.5);
  transaction.sends_bookmark = random().chance(0.5);
  const size_t number = history_.size();
  ListTransaction& t = history_.emplace_back();
  t.operations = plan(transaction.is_explicit ? 4 : 3, reads_only);
  t.invoked = cluster().scheduler().now();
  t.real_time = !transaction.read_only;
  const size_t per_query = transaction.is_explicit ? 1 : t.operations.size();
  for (size_t i = 0; i < t.operations.size(); i += per_query)
    transaction.queries.push_back(list_query(std::span(t.operations).subspan(i, per_query)));
  Done done = [this, number, is_explicit = transaction.is_explicit](const Completion& completion) {
    note(number, is_explicit, completion);
  };
  if (reads_only) read(client, "list reads", std::move(transaction), std::move(done));
  else write(client, "list transactions", std::move(transaction), std::move(done));
}

void AppendWorkload::note(size_t number, bool is_explicit, const Completion& completion) {
  ListTransaction& t = history_[number];
  t.completed = cluster().scheduler().now();
  t.name = fmt::format("T{}{}@{}", number, is_explicit ? "x" : "a", completion.index);
  if (completion.outcome == Outcome::kFailed) t.outcome = ListTransaction::Outcome::kFailed;
  if (completion.outcome != Outcome::kCommitted) return;
  t.outcome = ListTransaction::Outcome::kCommitted;
  graph::List lists;
  for (const Rows& rows : completion.results) {
    for (const graph::List& row : rows) lists.insert(lists.end(), row.begin(), row.end());
  }
  if (std::ssize(lists) != std::ranges::count(t.operations, false, &ListOperation::append))
    return report().violation(fmt::format("transaction {} got {} lists, not one for each read", t.name, lists.size()));
  auto next = lists.begin();
  for (ListOperation& o : t.operations) {
    if (!o.append) o.result = integers_of(*next++);
  }
}

void AppendWorkload::inspect(const GraphView& view, const std::string& where) {
  const graph::IndexId index = register_index(view);
  if (index == graph::kNoToken) return;
  std::vector<int64_t> keys;
  for (NodeId node : nodes_of(view, "Register")) {
    const int64_t key = integer_property(view, node, "key");
    keys.push_back(key);
    if (find_register(view, key) == graph::kNoId) {
      report().violation(fmt::format("{}: register {} is missing in the index", where, key));
    }
  }
  std::sort(keys.begin(), keys.end());
  if (std::adjacent_find(keys.begin(), keys.end()) != keys.end()) {
    report().violation(fmt::format("{}: two registers of one key (a lost update of a missing key)", where));
  }
  if (view.index_entries(index) != keys.size()) {
    report().violation(
        fmt::format("{}: the index has {} entries for {} registers", where, view.index_entries(index), keys.size()));
  }
}

void AppendWorkload::check_end(const GraphView& view) {
  FinalLists lists;
  for (NodeId node : nodes_of(view, "Register"))
    lists[integer_property(view, node, "key")] = integers_of(property_of(view, node, "list"));
  for (std::string& problem : check_list_append(history_, lists)) report().violation(std::move(problem));
}

}  // namespace graft::sim
