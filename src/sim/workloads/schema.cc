#include "sim/workloads/schema.h"

#include <algorithm>

#include <fmt/format.h>

#include "graph/catalog/catalog_data.h"
#include "graph/pages/index_cursor.h"
#include "graph/pages/sorted_build.h"
#include "graph/read/proven_rules.h"
#include "graph/write/transaction.h"
#include "sim/graph_helpers.h"

namespace graft::sim {
namespace {

using graph::ConstraintDefinition;
using graph::ConstraintKind;
using graph::GraphView;
using graph::IndexDefinition;
using graph::IndexState;
using graph::NodeId;
using graph::Value;

constexpr int kSchemaClients = 8, kRepeatingClients = 2;
constexpr uint64_t kItemNames = 40;
constexpr uint64_t kFirstItems = 60;

struct SchemaRule {
  const char *name, *kind, *definition;
};
constexpr SchemaRule kRules[] = {
    {"by_name", "INDEX", "ON (i.name)"},
    {"code_unique_with_a_name_so_long_that_it_is_committed_in_parts", "CONSTRAINT", "REQUIRE i.code IS UNIQUE"},
    {"size_there", "CONSTRAINT", "REQUIRE i.size IS NOT NULL"}};

bool has_rule(const GraphView& view, const std::string& name) {
  for (const IndexDefinition& index : view.catalog().indexes())
    if (index.name == name) return true;
  for (const ConstraintDefinition& c : view.catalog().constraints())
    if (c.name == name) return true;
  return false;
}

// The items that clients change. The others only make the label too large for an index to be built at once.
std::vector<NodeId> active_items(const GraphView& view) {
  std::vector<NodeId> active = nodes_of(view, "Active");
  std::erase_if(active, [&](NodeId node) { return !property_of(view, node, "aside").is_null(); });
  return active;
}

std::vector<NodeId> found_by(const GraphView& view, graph::IndexId index, const Value& value) {
  const Value values[] = {value};
  std::vector<NodeId> found;
  auto cursor = view.index_seek(index, values);
  NodeId batch[16];
  while (size_t n = cursor->next(batch)) found.insert(found.end(), batch, batch + n);
  return found;
}

// Whether the node's entry is in the place that the state of the index's build prescribes.
bool has_index_entry(const GraphView& view, graph::IndexId index, const Value& value, NodeId node) {
  std::string key;
  graph::encode_index_key(value, &key);
  key.insert(0, graph::SortedBuild(view.reader(), view.meta(), index).prefix_for(key, node));
  graph::IndexCursor cursor(view.reader(), graph::index_table(view.meta().generation, index));
  for (bool more = cursor.seek(key); more && cursor.starts_with(key); more = cursor.next())
    if (cursor.id() == node) return true;
  return false;
}

}  // namespace

SchemaWorkload::SchemaWorkload(SimCluster& cluster, uint64_t seed) : Workload(cluster, seed, kSchemaClients) {
  if (seed % 3 != 0) graph::sorted_build_limits = {.min_entities = 0, .run_bytes = 50, .fan_in = 2};
}

SchemaWorkload::~SchemaWorkload() { graph::sorted_build_limits = {}; }

// Nodes with the same labels get neighbouring ids. So a build meets active items both early and late.
std::vector<std::string> SchemaWorkload::set_up() const {
  const auto create = [](uint64_t first, uint64_t count, std::string_view labels, std::string_view properties) {
    return fmt::format(
        "MERGE (s:SetUp {{step: {0}}}) WITH s WHERE s.done IS NULL SET s.done = true WITH s "
        "UNWIND range({0}, {1}) AS n CREATE (:{2} {{size: 1{3}}})",
        first, first + count - 1, labels, properties);
  };
  const std::string properties = fmt::format(", code: n, name: 'name ' + toString(n % {})", kItemNames);
  return {create(0, kFirstItems / 2, "Item:Active", properties),
          create(kFirstItems, graph::GraphTransaction::kBuiltAtOnce, "Item", ""),
          create(kFirstItems / 2, kFirstItems / 2, "Item:Active:Late", properties)};
}

void SchemaWorkload::operate(int client) {
  if (client == 0) return change_schema(client);
  const RuleState& newest = rules_[newest_rule_];
  const bool repeats = client <= kRepeatingClients && !newest.there && (newest.creations > 0 || newest.doubtful);
  repeats ? create_rule(client, newest_rule_) : change_data(client);
}

void SchemaWorkload::create_rule(int client, size_t number) {
  const SchemaRule& rule = kRules[number];
  RuleState& state = rules_[number];
  ++state.creations;
  Transaction transaction;
  transaction.queries = {
      {fmt::format("CREATE {} {} IF NOT EXISTS FOR (i:Item) {}", rule.kind, rule.name, rule.definition)}};
  transaction.is_explicit = client == kRepeatingClients;
  write(client, client == 0 ? "new rules" : "repeated rules", std::move(transaction),
        [this, &rule, &state](const Completion& completion) {
          --state.creations;
          // The build of a cancelled statement goes on if another statement waits for it.
          if (completion.outcome == Outcome::kUnknown || completion.message.find("goes on") != std::string::npos)
            state.doubtful = true;
          if (completion.outcome != Outcome::kCommitted) return;
          state.there = true;
          const std::optional<GraphView> view = leaders_view(completion.index);
          if (!view || state.may_be_dropped) return;
          report().count("rules checked after their creation");
          const ConstraintDefinition* constraint = view->catalog_data().constraint(rule.name);
          if (constraint != nullptr ? !graph::is_proven(view->catalog(), *constraint) : !has_rule(*view, rule.name))
            report().violation(fmt::format("{} was created, and is not in force", rule.name));
        });
}

void SchemaWorkload::change_schema(int client) {
  if (random().chance(0.15)) {  // only the log's order is right for these two, so their parts are replayed on the lane
    const std::string name(160, 'x');
    Transaction both{.queries = {{"CREATE INDEX " + name + " FOR (o:Other) ON (o.name)"}, {"DROP INDEX " + name}},
                     .is_explicit = true};
    return write(client, "passing indexes", std::move(both), [](const Completion&) {});
  }
  const size_t number = random().below(rules_.size());
  const SchemaRule& rule = kRules[number];
  RuleState& state = rules_[number];
  if (!state.there) return create_rule(client, newest_rule_ = number);
  if (state.creations > 0) return change_data(client);
  Transaction transaction;
  transaction.queries = {{fmt::format("DROP {} {} IF EXISTS", rule.kind, rule.name)}};
  write(client, "drops of rules", std::move(transaction), [&state](const Completion& completion) {
    if (completion.outcome == Outcome::kCommitted) state.there = false;
    if (completion.outcome == Outcome::kUnknown) state.doubtful = state.may_be_dropped = true;
  });
}

void SchemaWorkload::change_data(int client) {
  const std::string any = "MATCH (i:Item:Active) WITH i SKIP $skip LIMIT 1 ";
  const std::string texts[] = {"CREATE (:Item:Active {name: $name, code: $code, size: $size})",
                               "CREATE (:Item:Active:Late {name: $name, code: $code, size: $size})",
                               any + "DELETE i",
                               "MATCH (i:Item:Active) WHERE i.size IS NULL OR i.code = 7 DELETE i",
                               any + "SET i.name = $name",
                               any + "SET i += {name: $name, size: $size}",
                               any + "SET i.code = $code",
                               any + "REMOVE i:Item SET i.aside = true",
                               "MATCH (i:Active {aside: true}) WITH i LIMIT 1 SET i:Item REMOVE i.aside"};
  const Value name = name_value(random().below(kItemNames));
  Transaction transaction;
  transaction.queries = {{texts[random().below(std::size(texts))],
                          {{"skip", integer(random().below(kFirstItems))},
                           {"name", random().chance(0.1) ? Value() : name},
                           {"code", integer(random().chance(0.1) ? 7 : 100 + random().below(1'000'000))},
                           {"size", random().chance(0.1) ? Value() : integer(2)}}}};
  transaction.is_explicit = random().chance(0.3);
  write(client, "changes of items", std::move(transaction), [](const Completion&) {});
}

void SchemaWorkload::inspect(const GraphView& view, const std::string& where) {
  const std::vector<NodeId> items = active_items(view);
  for (const IndexDefinition& index : view.catalog().indexes()) {
    if (index.state == IndexState::kFailed)
      report().violation(fmt::format("{}: {} failed: {}", where, index.name, index.failure));
    const uint64_t progress = index.state == IndexState::kOnline ? graph::kNoId : view.index_progress(index.id);
    const graph::SortedBuild build(view.reader(), view.meta(), index.id);
    if (build.exists()) report().count(build.is_merging() ? "samples of merges" : "samples of runs");
    uint64_t entries = 0;
    for (NodeId node : items) {
      const Value value = view.node_property(node, index.keys[0]);
      if (value.is_null()) continue;
      const std::vector<NodeId> found = found_by(view, index.id, value);
      const bool in = build.exists() ? has_index_entry(view, index.id, value, node)
                                     : std::find(found.begin(), found.end(), node) != found.end();
      entries += in ? 1 : 0;
      if (!in && node < progress) report().violation(fmt::format("{}: {} lacks node {}", where, index.name, node));
      if (index.unique && index.state == IndexState::kOnline && found.size() != 1) {
        report().violation(fmt::format("{}: {} nodes have the code of node {}", where, found.size(), node));
      }
    }
    if (entries != view.index_entries(index.id)) {
      report().violation(fmt::format("{}: {} has {} entries, {} of them of nodes", where, index.name,
                                     view.index_entries(index.id), entries));
    }
  }
  for (const ConstraintDefinition& c : view.catalog().constraints()) {
    if (c.kind != ConstraintKind::kExists || c.validating) continue;
    for (NodeId node : items)
      if (view.node_property(node, c.keys[0]).is_null())
        report().violation(fmt::format("{}: node {} has no size", where, node));
  }
}

void SchemaWorkload::check_end(const GraphView& view) {
  for (size_t i = 0; i < rules_.size(); i++) {
    if (!rules_[i].doubtful && has_rule(view, kRules[i].name) != rules_[i].there)
      report().violation(fmt::format("{} is {}there", kRules[i].name, rules_[i].there ? "not " : ""));
  }
  if (graph::state_sums(view).to_string() != graph::recompute_state_sums(view).to_string()) {
    report().violation("the state sums are not those of the pages");
  }
}

}  // namespace graft::sim
