#include "sim/workloads/texts.h"

#include <algorithm>

#include <fmt/format.h>

#include "graph/write/maintenance/repack.h"
#include "sim/graph_helpers.h"

namespace graft::sim {
namespace {

constexpr int kTextClients = 3;
constexpr uint64_t kTextNodes = 300, kMostTextsAtOnce = 8;

// Null for some draws. The alphabet changes now and then, which calls for another symbol table.
graph::Value text_of_draw(int64_t draw) {
  if (draw < 0 || draw % 8 == 0) return {};
  SimRandom random(static_cast<uint64_t>(draw), 1);
  std::string text(random.between(20, draw % 16 == 1 ? 1500 : 400), ' ');
  for (char& c : text) c = static_cast<char>("a0A"[draw / 500 % 3] + random.below(10));
  return graph::Value::string(text);
}

}  // namespace

TextsWorkload::TextsWorkload(SimCluster& cluster, uint64_t seed)
    : Workload(cluster, seed, kTextClients), acknowledged_draws_(kTextNodes) {}

std::vector<std::string> TextsWorkload::set_up() const {
  return {
      "CREATE CONSTRAINT IF NOT EXISTS FOR (t:Text) REQUIRE t.number IS UNIQUE",
      fmt::format("UNWIND range(0, {}) AS i MERGE (t:Text {{number: i}}) ON CREATE SET t.draw = 0", kTextNodes - 1)};
}

void TextsWorkload::operate(int client) {
  constexpr const char* kUpkeep[] = {"CALL db.repack.start()", "CALL db.repack.start()", "CALL db.repack.start()",
                                     "CALL db.repack.stop()"};
  const uint64_t dice = random().below(100);
  if (dice < std::size(kUpkeep))
    return execute(client, "upkeep", {.queries = {{kUpkeep[dice]}}}, [](const Completion&) {});
  if (dice < 50) return write_texts(client);
  const Query some{"MATCH (t:Text) WHERE $first <= t.number < $first + 5 RETURN t.draw, t.text",
                   {{"first", integer(random().below(kTextNodes))}}};
  read(client, "reads", {.queries = {some}}, [this](const Completion& ended) {
    if (ended.outcome != Outcome::kCommitted) return;
    for (const graph::List& row : ended.results[0]) {
      if (!identical(row[1], text_of_draw(row[0].as_integer())))
        report().violation(fmt::format("a client has read a wrong text for draw {}", row[0].as_integer()));
    }
  });
}

void TextsWorkload::write_texts(int client) {
  graph::List rows(1 + random().below(kMostTextsAtOnce));
  for (graph::Value& row : rows) {
    ++last_draw_;
    row = graph::Value::list({integer(random().below(kTextNodes)), integer(last_draw_), text_of_draw(last_draw_)});
  }
  const Query change{
      "UNWIND $rows AS row MATCH (t:Text {number: row[0]}) WHERE t.draw < row[1] SET t.draw = row[1], t.text = row[2]",
      {{"rows", graph::Value::list(rows)}}};
  write(client, "changes", {.queries = {change}, .is_explicit = random().chance(0.4)},
        [this, rows](const Completion& ended) {
          if (ended.outcome != Outcome::kCommitted) return;
          for (const graph::Value& row : rows) {
            int64_t& draw = acknowledged_draws_[static_cast<size_t>(row.items()[0].as_integer())];
            draw = std::max(draw, row.items()[1].as_integer());
          }
        });
}

void TextsWorkload::inspect(const graph::GraphView& view, const std::string& where) {
  for (const graph::NodeId node : nodes_of(view, "Text")) {
    if (!identical(property_of(view, node, "text"), text_of_draw(integer_property(view, node, "draw"))))
      return report().violation(fmt::format("{}: node {} has a wrong text", where, node));
  }
  const graph::ColumnId any{view.meta().generation, graph::EntityKind::kNode, 0};
  if (!view.reader().table(any.symbol_tables()).empty()) report().count(kCompressed, 1);
  if (!view.reader().table(any.parts()).empty()) report().count(kDivided, 1);
  const std::optional<graph::RepackStatus> repack = graph::repack_status(view);
  if (repack && repack->state == graph::RepackStatus::State::kFinished) report().count(kRepacked, 1);
}

void TextsWorkload::check_end(const graph::GraphView& view) {
  const std::vector<graph::NodeId> nodes = nodes_of(view, "Text");
  if (nodes.size() != kTextNodes) return report().violation(fmt::format("{} nodes are left", nodes.size()));
  for (const graph::NodeId node : nodes) {
    const int64_t draw = acknowledged_draws_.at(static_cast<size_t>(integer_property(view, node, "number")));
    if (integer_property(view, node, "draw") < draw) report().violation(fmt::format("draw {} is lost", draw));
  }
}

}  // namespace graft::sim
