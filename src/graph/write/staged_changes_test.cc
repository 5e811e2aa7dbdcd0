// Large change sets in parts, and reordering of two transactions.

#include "graph/write/staged_changes.h"

#include <random>

#include <gtest/gtest.h>

#include "graph/write/change_targets.h"
#include "storage/rebase.h"
#include "testing/test_graph.h"

namespace graft::graph {
namespace {

// Nodes with a text each, and one relationship.
ChangeSetBytes some_changes(TestGraph& graph, int nodes) {
  auto t = graph.begin();
  LabelId label = t->label("L");
  TypeId type = t->type("T");
  PropertyKeyId key = t->property_key("text");
  NodeId first = 0, last = 0;
  for (int i = 0; i < nodes; ++i) {
    last = t->create_node(std::vector<LabelId>{label}, {{key, Value::string(std::string(50, 'x') + std::to_string(i))}})
               .value();
    if (i == 0) first = last;
  }
  EXPECT_TRUE(t->create_relationship(type, first, last, {}).ok());
  return t->take_change_set();
}

TEST(StagedChanges, PartsTakeEffectTogether) {
  for (size_t part_bytes : {1, 7, 100, 100'000}) {
    TestGraph whole, parts;
    ChangeSetBytes bytes = some_changes(whole, 20);
    ASSERT_TRUE(whole.apply(bytes).ok());
    StagedChanges staged{5, (bytes.size() + part_bytes - 1) / part_bytes, bytes.size()};
    for (uint64_t part = 0; part < staged.parts; ++part) {
      ASSERT_EQ(parts.view().node_count(), 0u);
      std::string change_set =
          stage_part(staged.id, part, std::string_view(bytes).substr(part * part_bytes, part_bytes));
      EXPECT_TRUE(is_part_of(5, change_set));
      EXPECT_FALSE(is_part_of(6, change_set));
      ASSERT_TRUE(parts.apply(change_set).ok());
    }
    EXPECT_TRUE(has_staged(parts.view().reader(), 6));
    EXPECT_FALSE(has_staged(parts.view().reader(), 5));
    ASSERT_TRUE(parts.apply(apply_staged(staged)).ok());
    EXPECT_EQ(state_sums(parts.view()), state_sums(whole.view()));
    EXPECT_FALSE(has_staged(parts.view().reader(), kMaxStagedId));
  }
}

TEST(StagedChanges, WhatIsMissingIsAnErrorAndChangesNothing) {
  TestGraph source, graph;
  ChangeSetBytes bytes = some_changes(source, 3);
  ASSERT_TRUE(graph.apply(stage_part(1, 0, std::string_view(bytes).substr(0, 50))).ok());
  StateSums before = state_sums(graph.view());
  for (StagedChanges wrong : {StagedChanges{1, 1, bytes.size()}, StagedChanges{1, 2, bytes.size()},
                              StagedChanges{2, 1, 50}, StagedChanges{1, 0, 0}}) {
    auto t = graph.begin();
    EXPECT_FALSE(t->replay(apply_staged(wrong), true).ok());
    EXPECT_FALSE(t->has_changes());
    EXPECT_FALSE(graph.apply(apply_staged(wrong)).ok());
  }
  EXPECT_EQ(state_sums(graph.view()), before);
  EXPECT_TRUE(has_staged(graph.view().reader(), 2));
  ASSERT_TRUE(graph.apply(drop_staged(0, 2)).ok());
  EXPECT_FALSE(has_staged(graph.view().reader(), 2));
}

// On the lane parts are undone like any other change; the log gets one small change.
TEST(StagedChanges, AreRecordedAndUndone) {
  TestGraph source, graph, other;
  ChangeSetBytes bytes = some_changes(source, 10);
  StagedChanges staged{1, 1, bytes.size()};
  for (TestGraph* g : {&graph, &other}) ASSERT_TRUE(g->apply(stage_part(1, 0, bytes)).ok());
  auto t = graph.begin();
  GraphTransaction::Savepoint savepoint = t->savepoint();
  ASSERT_TRUE(t->replay(apply_staged(staged), true).ok());
  EXPECT_EQ(t->view().node_count(), 10u);
  t->rollback_to(savepoint);
  EXPECT_EQ(t->view().node_count(), 0u);
  EXPECT_FALSE(t->has_changes());
  ASSERT_TRUE(t->replay(apply_staged(staged), true).ok());
  ChangeSetBytes recorded = graph.commit(std::move(t));
  EXPECT_EQ(recorded, apply_staged(staged));
  ASSERT_TRUE(other.apply(recorded).ok());
  EXPECT_EQ(state_sums(graph.view()), state_sums(other.view()));
}

struct Pair {
  TestGraph graph;
  std::vector<NodeId> nodes;
  PropertyKeyId a, b;
  LabelId label;

  Pair() {
    auto t = graph.begin();
    label = t->label("L");
    a = t->property_key("a");
    b = t->property_key("b");
    for (int i = 0; i < 50; ++i) nodes.push_back(t->create_node({}, {{a, Value::integer(i)}}).value());
    graph.commit(std::move(t));
  }
  template <class F>
  ChangeSetBytes earlier(F work) {
    auto t = graph.begin();
    work(*t);
    return graph.commit(std::move(t));
  }
};

// A fork with our changes, to which others' earlier ones are added, ends up as the log's order gives.
TEST(ChangeTargets, ForkWithEarlierChangesAddedIsTheLogsResult) {
  Pair p, replica;
  auto ours = p.graph.begin();
  for (NodeId id : p.nodes) ASSERT_TRUE(ours->set_node_property(id, p.a, Value::string("ours")).ok());
  for (int i = 0; i < 2000; ++i)
    ASSERT_TRUE(ours->create_node(std::vector<LabelId>{p.label}, {{p.b, Value::integer(i)}}).ok());
  ChangeSetBytes our_changes = ours->take_change_set();
  ChangeTargets targets(our_changes);
  ASSERT_TRUE(targets.any_order());

  std::vector<ChangeSetBytes> log;
  for (int i = 0; i < 20; ++i) {
    log.push_back(p.earlier([&](GraphTransaction& t) {
      NodeId made = t.create_node(std::vector<LabelId>{p.label}, {{p.a, Value::integer(i)}}).value();
      ASSERT_TRUE(t.set_node_property(p.nodes[i], p.a, Value::string("theirs")).ok());  // without having read it
      ASSERT_TRUE(t.set_node_property(p.nodes[i], p.b, Value::string("theirs")).ok());
      ASSERT_TRUE(t.create_relationship(t.type("T"), made, p.nodes[i], {}).ok());
      t.set_system_record("record", std::to_string(i));
    }));
    std::optional<std::string> left = targets.without_overwritten(log.back());
    ASSERT_TRUE(left.has_value());
    EXPECT_LT(left->size(), log.back().size());
    ASSERT_TRUE(ours->replay(*left, true).ok());
    (void)ours->take_change_set();
  }
  std::unique_ptr<storage::Fork> fork = ours->release_fork();
  storage::rebase(*fork, p.graph.store().head());
  p.graph.store().append_head(std::move(fork));
  p.graph.store().advance_applied();

  log.push_back(our_changes);
  for (const ChangeSetBytes& change_set : log) ASSERT_TRUE(replica.graph.apply(change_set).ok());
  EXPECT_EQ(state_sums(p.graph.view()), state_sums(replica.graph.view()));
  EXPECT_EQ(recompute_state_sums(p.graph.view()), state_sums(p.graph.view()));
}

// Changes of few nodes, values and rules, so that they collide. Those that are refused leave no trace.
class RandomChanges {
 public:
  explicit RandomChanges(unsigned seed) : random_(seed) {}

  void make(GraphTransaction& t, int count, bool with_rules) {
    while (count-- > 0) {
      const GraphTransaction::Savepoint before = t.savepoint();
      const Status made = with_rules && below(3) == 0 ? change_rule(t) : change_node(t);
      if (!made.ok() || !t.check_constraints().ok()) t.rollback_to(before);
    }
  }

 private:
  unsigned below(size_t n) { return static_cast<unsigned>(random_() % n); }
  const char* name() { return below(4) == 0 ? "a" : "b"; }

  Status change_node(GraphTransaction& t) {
    const LabelId label = t.label(name());
    const PropertyKeyId key = t.property_key(name());
    const Value value = below(5) == 0 ? Value::string(std::string(20'000, 'x')) : Value::integer(below(3));
    if (nodes_.empty() || below(4) == 0) {
      GRAFT_TRY_ASSIGN(const NodeId made, t.create_node({&label, 1}, {{key, value}}));
      nodes_.push_back(made);
      return {};
    }
    const NodeId node = nodes_[below(nodes_.size())];
    switch (below(6)) {
      case 0: return t.delete_node(node);
      case 1: return t.add_label(node, label);
      case 2: return t.remove_label(node, label);
      case 3: return t.set_node_property(node, key, Value());
      default: return t.set_node_property(node, key, value);
    }
  }

  Status change_rule(GraphTransaction& t) {
    if (below(4) == 0) return below(2) == 0 ? t.drop_index(name()) : t.drop_constraint(name());
    if (below(2) == 0) {
      IndexDefinition index;
      index.name = name();
      index.labels_or_types = {t.label(name())};
      index.keys = {t.property_key(name())};
      if (below(4) == 0) index.state = IndexState::kPopulating;
      GRAFT_TRY(t.create_index(index));
      return {};
    }
    ConstraintDefinition constraint;
    constraint.name = name();
    constraint.kind = static_cast<ConstraintKind>(below(3));  // unique, key, existence
    constraint.label_or_type = t.label(name());
    constraint.keys = {t.property_key(name())};
    return t.create_constraint(constraint);
  }

  std::mt19937 random_;
  std::vector<NodeId> nodes_;
};

TEST(ChangeTargets, WheneverTheForkTakesAnEarlierChangeFollowersGetTheSameState) {
  constexpr unsigned kSeeds = 20'000;
  TestGraph graph;
  unsigned taken = 0;
  for (unsigned seed = 0; seed < kSeeds; ++seed) {
    SCOPED_TRACE(seed);
    RandomChanges changes(seed);
    IdAllocator ids(graph.view());
    storage::Store& store = graph.store();
    GraphTransaction theirs(store.fork(store.head()), ids, nullptr), ours(store.fork(store.head()), ids, nullptr);
    changes.make(theirs, 5, true);
    ASSERT_TRUE(ours.replay(theirs.take_change_set(), false).ok());
    changes.make(ours, 5, true);
    changes.make(theirs, 2, false);
    const ChangeSetBytes our_changes = ours.take_change_set();
    const std::optional<std::string> left = ChangeTargets(our_changes).without_overwritten(theirs.take_change_set());
    if (!left || !ours.replay(*left, true).ok()) continue;
    ++taken;
    ASSERT_TRUE(theirs.replay(our_changes, false).ok());
    ASSERT_EQ(state_sums(ours.view()), state_sums(theirs.view()));
  }
  EXPECT_GT(taken, kSeeds / 4);
}

// The final state has no duplicate, but a follower would meet one when it builds the index.
TEST(ChangeTargets, AnEarlierEntryOfANewUniqueIndexNeedsTheLogsOrder) {
  Pair p;
  const PropertyList zero{{p.a, Value::integer(0)}};
  auto ours = p.graph.begin();
  ConstraintDefinition unique;
  unique.kind = ConstraintKind::kUnique;
  unique.label_or_type = p.label;
  unique.keys = {p.a};
  const NodeId node = ours->create_node({&p.label, 1}, zero).value();
  ASSERT_TRUE(ours->create_constraint(unique).ok());
  ASSERT_TRUE(ours->delete_node(node).ok());
  const ChangeSetBytes our_changes = ours->take_change_set();
  const ChangeTargets targets(our_changes);
  auto taken = [&](auto change) {
    return targets.without_overwritten(p.earlier([&](GraphTransaction& t) { ASSERT_TRUE(change(t).ok()); }))
        .has_value();
  };
  EXPECT_TRUE(taken([&](auto& t) { return t.create_node({}, zero); }));
  EXPECT_TRUE(taken([&](auto& t) { return t.set_node_property(p.nodes[1], p.b, Value::integer(0)); }));
  EXPECT_FALSE(taken([&](auto& t) { return t.add_label(p.nodes[1], p.label); }));
  EXPECT_FALSE(taken([&](auto& t) { return t.set_node_property(p.nodes[1], p.a, Value::integer(2)); }));
  EXPECT_FALSE(taken([&](auto& t) { return t.create_node({&p.label, 1}, zero); }));
  EXPECT_FALSE(p.graph.apply(our_changes).ok());
}

TEST(ChangeTargets, AnEarlierLargeTransactionThatCopiesTheGraphNeedsTheLogsOrder) {
  for (const bool copies : {false, true}) {
    Pair p;
    const auto theirs = p.graph.begin(), ours = p.graph.begin();
    ASSERT_TRUE(!copies || theirs->copy_graph(0, 1).ok());
    ASSERT_TRUE(theirs->create_node({}, {}).ok() && ours->create_node({}, {}).ok());
    const ChangeSetBytes their_changes = theirs->take_change_set();
    const ChangeTargets targets(ours->change_set());
    ours->hold_commit({});
    ASSERT_TRUE(ours->add_earlier(stage_part(1, 0, their_changes), targets));
    EXPECT_EQ(ours->add_earlier(apply_staged({1, 1, their_changes.size()}), targets), !copies);
  }
}

TEST(ChangeTargets, SomeThingsOnlyTheLogsOrderGets) {
  Pair p;
  auto ours = p.graph.begin();
  ASSERT_TRUE(ours->set_node_property(p.nodes[0], p.a, Value::string("ours")).ok());
  ChangeTargets targets(ours->take_change_set());
  ours.reset();
  EXPECT_FALSE(targets.without_overwritten(
      p.earlier([&](GraphTransaction& t) { ASSERT_TRUE(t.delete_node(p.nodes[0]).ok()); })));
  EXPECT_TRUE(targets.without_overwritten(
      p.earlier([&](GraphTransaction& t) { ASSERT_TRUE(t.delete_node(p.nodes[1]).ok()); })));
  ChangeSetBytes schema = p.earlier([&](GraphTransaction& t) {
    IndexDefinition index;
    index.labels_or_types = {p.label};
    index.keys = {p.a};
    ASSERT_TRUE(t.create_index(index).ok());
  });
  EXPECT_FALSE(targets.without_overwritten(schema));
  EXPECT_TRUE(ChangeTargets(schema).any_order());
  EXPECT_FALSE(ChangeTargets(p.earlier([](GraphTransaction& t) { ASSERT_TRUE(t.drop_all().ok()); })).any_order());
  EXPECT_FALSE(targets.without_overwritten("malformed"));
}

}  // namespace
}  // namespace graft::graph
