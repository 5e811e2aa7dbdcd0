// Compares batched writes with the same writes flushed one by one.

#include <random>

#include "graph/write/test_model.h"

namespace graft::graph {
namespace {

// Runs a random sequence of operations determined by the seed, and records every result.
class BatchScript {
 public:
  BatchScript(uint64_t seed, bool row_by_row) : rng_(seed), row_by_row_(row_by_row), t_(graph.begin()) {
    label_ = t_->label("N");
    types_ = {t_->type("A"), t_->type("B")};
    keys_ = {t_->property_key("unique"), t_->property_key("shared"), t_->property_key("second")};
    EXPECT_TRUE(t_->create_constraint({.name = "u", .label_or_type = label_, .keys = {keys_[0]}}).ok());
    unique_ = t_->view().catalog().constraints().begin()->backing_index;
    pair_ = t_->create_index({.name = "pair", .labels_or_types = {label_}, .keys = {keys_[1], keys_[2]}}).value();
    for (int i = 0; i < 400; ++i) nodes_.push_back(t_->create_node({&label_, 1}, {}).value());
    if (seed % 2 == 0) {  // adjacency lists that contain this node need wide ids
      nodes_[7] = (uint64_t{1} << 32) + 5;
      EXPECT_TRUE(t_->restore_node(nodes_[7], {label_}, {}).ok());
    }
    commit();
  }

  void run_transaction(bool shrinks) {
    for (int statement = 0; statement < 3; ++statement) {
      const GraphTransaction::Savepoint savepoint = t_->savepoint();
      const uint64_t changes_for_a_read = 1 + below(2) * below(1000);
      for (uint64_t i = below(2500); i > 0; --i) {
        change(shrinks);
        if (row_by_row_) t_->view().write_pending();
        if (below(changes_for_a_read) == 0) read();
      }
      note(t_->check_constraints());
      if (below(4) == 0) t_->rollback_to(savepoint);
    }
    commit();
  }

  TestGraph graph, follower;
  std::vector<uint64_t> answers;

 private:
  uint64_t below(uint64_t n) { return rng_() % n; }
  NodeId any_node() { return nodes_[below(below(3) == 0 ? 3 : below(2) == 0 ? 40 : nodes_.size())]; }
  Value any_value(uint64_t distinct) { return Value::string(std::string(20, 'v') + std::to_string(below(distinct))); }
  void note(const Status& status) { answers.push_back(status.ok() ? 0 : 1 + static_cast<int>(status.error().code)); }
  void note(const std::vector<uint64_t>& ids) {
    answers.push_back(ids.size());
    answers.insert(answers.end(), ids.begin(), ids.end());
  }

  void commit() {
    ASSERT_TRUE(follower.apply(graph.commit(std::move(t_))).ok());
    t_ = graph.begin();
  }

  void change(bool shrinks) {
    const uint64_t kind = below(100);
    const NodeId node = any_node(), other = any_node();
    if (kind < (shrinks ? 5 : 55)) {
      const Result<RelationshipId> id = t_->create_relationship(types_[below(2)], node, other, {});
      if (id.ok()) relationships_.push_back(*id);
    } else if (kind < 65 && !relationships_.empty()) {
      std::swap(relationships_[below(relationships_.size())], relationships_.back());
      note(t_->delete_relationship(relationships_.back()));
      relationships_.pop_back();
    } else if (kind < 85) {
      const size_t key = below(3);
      note(t_->set_node_property(node, keys_[key], below(5) == 0 ? Value() : any_value(key == 0 ? 3000 : 5)));
    } else if (kind < 95) {
      const Result<NodeId> id = t_->create_node({&label_, 1}, {{keys_[0], any_value(3000)}});
      if (id.ok()) nodes_.push_back(*id);
    } else if (below(10) == 0) {
      note(below(3) != 0 ? t_->add_label(node, label_) : t_->remove_label(node, label_));
    } else if (below(20) == 0) {
      note(t_->detach_delete_node(nodes_[40 + below(nodes_.size() - 40)]));
    }
  }

  void read() {
    const GraphView& view = t_->view();
    const NodeId node = any_node(), other = any_node();
    const Value value = any_value(below(2) == 0 ? 3000 : 5);
    std::vector<uint64_t> ids;
    switch (below(7)) {
      case 0: view.relationships_between(node, other, Direction::kBoth, {}, &ids); break;
      case 1: ids = {view.degree(node, Direction::kIncoming, {&types_[0], 1})}; break;
      case 2:
        for (const auto& [type, neighbour, id] : neighbours(view, node, Direction::kBoth)) ids.push_back(id);
        break;
      case 3: ids = drain(*view.index_seek(unique_, {&value, 1})); break;
      case 4: ids = drain(*view.index_seek(pair_, {&value, 1})); break;
      case 5: ids = drain(*view.index_range(pair_, nullptr, nullptr, true)); break;
      default:
        ids = {view.index_entries(unique_), view.node_count(label_),
               view.relationship_count(label_, types_[1], Direction::kOutgoing)};
    }
    note(ids);
  }

  std::mt19937_64 rng_;
  const bool row_by_row_;
  std::unique_ptr<GraphTransaction> t_;
  LabelId label_;
  std::vector<TypeId> types_;
  std::vector<PropertyKeyId> keys_;
  IndexId unique_, pair_;
  std::vector<NodeId> nodes_;
  std::vector<RelationshipId> relationships_;
};

void expect_degrees_of_the_lists(const GraphView& view) {
  for (const NodeId node : drain(*view.scan_nodes())) {
    for (const Direction direction : {Direction::kOutgoing, Direction::kIncoming}) {
      const std::vector<AdjacencyEntry> list = neighbours(view, node, direction);
      ASSERT_TRUE(std::ranges::is_sorted(list));
      ASSERT_EQ(view.degree(node, direction, {}), list.size());
    }
  }
}

TEST(WriteBatch, GivesTheAnswersAndTheStateOfWritesRowByRow) {
  for (uint64_t seed = 1; seed <= 4; ++seed) {
    BatchScript batched(seed, false), row_by_row(seed, true);
    for (int round = 0; round < 8; ++round) {
      SCOPED_TRACE("seed " + std::to_string(seed) + " round " + std::to_string(round));
      batched.run_transaction(round >= 4);
      row_by_row.run_transaction(round >= 4);
      ASSERT_TRUE(batched.answers == row_by_row.answers);
      const std::string sums = recompute_state_sums(row_by_row.graph.view()).to_string();
      for (TestGraph* graph : {&batched.graph, &batched.follower, &row_by_row.graph}) {
        ASSERT_EQ(state_sums(graph->view()).to_string(), sums);
        ASSERT_EQ(recompute_state_sums(graph->view()).to_string(), sums);
        expect_degrees_of_the_lists(graph->view());
      }
    }
  }
}

TEST(WriteBatch, WhatIsRolledBackNeverReachesItsPages) {
  TestGraph graph;
  auto t = graph.begin();
  const TypeId type = t->type("R");
  std::vector<NodeId> nodes;
  nodes.reserve(3000);
  for (int i = 0; i < 3000; ++i) nodes.push_back(t->create_node({}, {}).value());
  for (const NodeId node : nodes) ASSERT_TRUE(t->create_relationship(type, node, node, {}).ok());
  graph.commit(std::move(t));

  t = graph.begin();
  const GraphTransaction::Savepoint savepoint = t->savepoint();
  for (const NodeId node : nodes) ASSERT_TRUE(t->create_relationship(type, node, nodes[0], {}).ok());
  t->rollback_to(savepoint);
  const GraphView before = graph.view();
  graph.commit(std::move(t));
  const storage::TableId lists = table_of(before.meta().generation, LocalTable::kOut);
  for (const NodeId node : nodes) {
    ASSERT_EQ(graph.view().reader().page(lists, adjacency_page(node)).data(),
              before.reader().page(lists, adjacency_page(node)).data());
  }
}

}  // namespace
}  // namespace graft::graph
