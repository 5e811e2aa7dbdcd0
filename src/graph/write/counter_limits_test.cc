// Each stored counter starts just below its end, and is either reused or refused.

#include "graph/write/counter_limits.h"

#include "graph/history/history_table.h"
#include "graph/pages/degrees.h"
#include "graph/read/dense_ids.h"
#include "graph/search/segment_merge.h"
#include "graph/write/databases/kept_changes.h"
#include "graph/write/lost_ids.h"
#include "graph/write/staged_changes.h"
#include "graph/write/test_model.h"
#include "graph/write/writer.h"

namespace graft::graph {
namespace {

class CounterLimits : public testing::Test {
 protected:
  void edit_pages(const std::function<void(storage::Fork&)>& edit) {
    for (TestGraph* graph : {&leader_, &follower_}) {
      auto fork = graph->store().fork(graph->store().head());
      edit(*fork);
      graph->store().append_head(std::move(fork));
      graph->store().advance_applied();
      graph->ids().advance_past(graph->view());
    }
  }
  std::unique_ptr<GraphTransaction> begin_at(const Meta& meta) {
    edit_pages([&](storage::Fork& fork) { put_meta(fork, meta); });
    return leader_.begin();
  }
  void commit(std::unique_ptr<GraphTransaction> t, const CommitHeader* header = nullptr) {
    ASSERT_TRUE(follower_.apply(t->take_change_set(header)).ok());
    leader_.publish(std::move(t));
  }
  void expect_whole(size_t nodes) {
    for (TestGraph* graph : {&leader_, &follower_}) {
      EXPECT_EQ(drain(*graph->view().scan_nodes()).size(), nodes);
      EXPECT_EQ(recompute_state_sums(graph->view()).to_string(), state_sums(leader_.view()).to_string());
    }
  }
  static Result<NodeId> add(GraphTransaction& t, const char* label = "A", const char* key = "k",
                            const Value& value = Value::integer(1)) {
    return t.create_node(std::vector{t.label(label)}, {{t.property_key(key), value}});
  }
  static void expect_refused(const auto& result, const std::string& words) {
    ASSERT_FALSE(result.ok()) << words;
    EXPECT_NE(result.error().message.find(words), std::string::npos) << result.error().message;
  }

  TestGraph leader_, follower_;
};

TEST_F(CounterLimits, GenerationsWrapAroundAGraphThatMayStillComeBack) {
  for (const uint32_t drops : {kMaxGeneration - 1, kMaxGeneration, kMaxGeneration + 1}) {
    for (const bool rolls_back : {false, true}) {
      auto t = leader_.begin();
      const auto savepoint = t->savepoint();
      for (uint32_t i = 0; i < drops; ++i) ASSERT_TRUE((i % 2 == 0 ? t->drop_all() : t->drop_entities()).ok());
      ASSERT_TRUE(add(*t).ok());
      if (rolls_back) t->rollback_to(savepoint);
      commit(std::move(t));
      expect_whole(1);
    }
  }
}

TEST_F(CounterLimits, ATransactionCanRunOutOfGenerationsButALogEntryCannot) {
  auto t = leader_.begin();
  for (uint32_t i = 1; i < kMaxGeneration; ++i) ASSERT_TRUE(t->create_node({}, {}).ok() && t->drop_all().ok());
  ASSERT_TRUE(add(*t).ok());
  expect_refused(t->drop_all(), "at most 4094 times");
  const ChangeSetBytes first = t->take_change_set();
  ASSERT_TRUE(t->drop_all().ok() && add(*t).ok());
  // Earlier releases accepted both change sets as one commit, so replay must too.
  ASSERT_TRUE(follower_.apply(first + leader_.commit(std::move(t)).substr(1)).ok());
  expect_whole(1);
}

TEST_F(CounterLimits, EntityIds) {
  auto t = begin_at({.next_node_block = kMaxBlocks - 1, .next_relationship_block = kMaxBlocks - 1});
  NodeId node = 0;
  for (uint32_t i = 0; i < kSlotsPerBlock; ++i) {
    node = add(*t).value();
    ASSERT_TRUE(t->create_relationship(t->type("T"), node, node, {}).ok());
  }
  expect_refused(add(*t), "4398046511104 node numbers");
  expect_refused(t->create_relationship(t->type("T"), node, node, {}), "relationship numbers");
  EXPECT_EQ(drain(*t->view().scan_nodes(t->label("A"))).size(), kSlotsPerBlock);
  commit(std::move(t));
  expect_whole(kSlotsPerBlock);
}

TEST_F(CounterLimits, SkippedIdsStopAtTheEnd) {
  auto t = begin_at({.next_node_block = kMaxBlocks - 5});
  ASSERT_TRUE(add(*t).ok());
  t->set_system_record(kDatabaseCountsKey, encode_database_counts({.last_number = UINT32_MAX - 5}));
  skip_lost_database_numbers(*t);
  commit(std::move(t));
  edit_pages(skip_lost_entity_ids);
  EXPECT_EQ(leader_.view().meta().next_node_block, kMaxBlocks);
  expect_whole(1);
  t = leader_.begin();
  expect_refused(add(*t), "node numbers");
  expect_refused(KeptChanges(*t).new_number(), "used up its numbers");
}

TEST_F(CounterLimits, SkippedIdsTakeNoPositions) {
  std::vector<NodeId> nodes;
  for (const uint32_t blocks : {2U, 1U, 0U, 3U}) {
    auto t = leader_.begin();
    for (uint32_t i = 0; i < blocks * kSlotsPerBlock; ++i) nodes.push_back(add(*t).value());
    commit(std::move(t));
    edit_pages(skip_lost_entity_ids);
  }
  EXPECT_EQ(nodes.back(), 3 * kIdGap + nodes.size() - 1);
  const DenseIds ids(leader_.view(), EntityKind::kNode);
  ASSERT_EQ(ids.size(), nodes.size());
  for (uint64_t position = 0; position < nodes.size(); ++position) {
    ASSERT_EQ(ids.id_at(position), nodes[position]);
    ASSERT_EQ(ids.position_of(nodes[position]), position);
    ASSERT_EQ(ids.positions_below(nodes[position]), position);
  }
  for (const uint64_t unused : {kIdGap, nodes.back() + 1, kNoId}) EXPECT_EQ(ids.position_of(unused), kNoId);
  EXPECT_GT(leader_.view().sample(EntityKind::kNode, kNoToken, 100).size(), 50U);
  expect_whole(nodes.size());
}

TEST_F(CounterLimits, NamesAndIndexes) {
  auto t = begin_at({.generation = kMaxGeneration,
                     .next_label = kMaxTokens - 1,
                     .next_type = kMaxTokens - 1,
                     .next_key = kMaxPropertyKeys - 1,
                     .next_index = kMaxIndexes - 2});
  const NodeId node = add(*t).value();
  const PropertyList long_value{{t->property_key("k"), Value::string(std::string(5000, 'x'))}};
  ASSERT_TRUE(t->create_relationship(t->type("T"), node, node, long_value).ok());
  expect_refused(add(*t, "B"), "1048576");
  expect_refused(add(*t, "A", "other"), "131064");
  expect_refused(t->create_relationship(t->type("U"), node, node, {}), "1048576");
  IndexDefinition index;
  index.labels_or_types = {t->label("A")};
  index.keys = {t->property_key("k")};
  const IndexId last = t->create_index(index).value();
  index.kind = IndexKind::kText;
  expect_refused(t->create_index(index), "524287 index numbers");
  commit(std::move(t));
  expect_whole(1);
  EXPECT_EQ(follower_.view().index_entries(last), 1u);
}

TEST_F(CounterLimits, DatabaseNumbers) {
  auto t = leader_.begin();
  t->set_system_record(kDatabaseCountsKey, encode_database_counts({.last_number = UINT32_MAX - 2}));
  const Dropping dropping{"user", 1};
  ASSERT_TRUE(add(*t).ok() && t->drop_all(&dropping).ok() && add(*t).ok());
  expect_refused(t->drop_all(&dropping), "used up its numbers");
  commit(std::move(t));
  expect_whole(1);
  EXPECT_EQ(drain(*GraphView(follower_.store().applied().in(UINT32_MAX - 1)).scan_nodes()).size(), 1u);
}

TEST_F(CounterLimits, PartsOfLargeTransactions) {
  auto t = leader_.begin();
  ASSERT_TRUE(t->replay(stage_part(kMaxStagedId - 1, kMaxStagedParts - 1, "x"), true).ok());
  EXPECT_FALSE(t->replay(stage_part(kMaxStagedId, 0, "x"), true).ok());
  EXPECT_FALSE(t->replay(stage_part(1, kMaxStagedParts, "x"), true).ok());
  commit(std::move(t));
  EXPECT_TRUE(has_staged(follower_.view().reader(), kMaxStagedId));
  EXPECT_FALSE(has_staged(follower_.view().reader(), kMaxStagedId - 1));
}

TEST_F(CounterLimits, Degrees) {
  edit_pages([](storage::Fork& fork) {
    DegreesWriter(fork, table_of(1, LocalTable::kDegreesIn), false).add(0, static_cast<int32_t>(kMaxDegree - 1));
  });
  auto t = begin_at({.relationship_count = kMaxDegree - 1});
  const NodeId hub = add(*t).value(), other = add(*t).value();
  ASSERT_TRUE(t->create_relationship(t->type("T"), other, hub, {}).ok());
  t->view().write_pending();
  expect_refused(t->create_relationship(t->type("T"), other, hub, {}), "in one direction");
  EXPECT_TRUE(t->create_relationship(t->type("T"), hub, other, {}).ok());
}

// The long pages are never touched, and so take no memory.
TEST_F(CounterLimits, PageLengths) {
  for (const storage::PageNo page : {kCatalogPage, kLabelSetsPage}) {
    auto fork = leader_.store().fork(leader_.store().head());
    fork->put(kMetaTable, page, kMaxGrowingPageBytes - 8);
    GraphTransaction t(std::move(fork), leader_.ids(), nullptr);
    ASSERT_TRUE(add(t).ok() && t.check_constraints().ok());
    const Result<NodeId> added = add(t, "B");
    expect_refused(added.ok() ? t.check_constraints() : Status(added.error()), "limit of 2 GiB");
  }
  const Value texts = Value::list(List(5000, Value::string(std::string(1 << 20, 'x'))));
  expect_refused(add(*leader_.begin(), "A", "k", texts), "more than 2 GiB");
}

TEST_F(CounterLimits, TheHistoryDropsItsOldestRecordsBeforeItReusesTheirTable) {
  constexpr uint64_t kSegment = 1 << kHistorySegmentBits, kRing = kHistoryTables * kSegment;
  const auto move_tail = [&](uint64_t page) {
    edit_pages([&](storage::Fork& fork) {
      HistoryState state = read_history_state(fork.reader());
      state.tail_page = page;
      if (state.bytes == 0) state.first_page = page;
      fork.put(kMetaTable, kHistoryStatePage, {reinterpret_cast<const char*>(&state), kShortHistoryStateBytes});
    });
  };
  const auto record_pages = [&](int pages) {
    const CommitHeader header{1, {Enrichment::kFull, 3600, UINT64_MAX}};
    for (int i = 0; i < pages; ++i) {
      auto t = leader_.begin();
      ASSERT_TRUE(add(*t, "A", "k", Value::string(std::string(kHistoryPageBytes, 'x'))).ok());
      commit(std::move(t), &header);
    }
  };
  move_tail(kRing - 2);
  record_pages(4);
  expect_whole(4);
  move_tail(2 * kRing - kSegment - 3);  // as if the pages in between had been filled
  record_pages(1);
  EXPECT_EQ(read_history_state(follower_.view().reader()).base_tx, 0u);
  record_pages(3);
  const HistoryState state = read_history_state(follower_.view().reader());
  EXPECT_EQ(state.base_tx, 2u);
  EXPECT_EQ(state.first_page, kRing);
  EXPECT_FALSE(history_page(follower_.view().reader(), state, state.tail_page - 1).empty());
}

TEST_F(CounterLimits, FullTextSegmentsAreNotMergedBeyondTheirPageNumbers) {
  const auto fork = leader_.store().fork(leader_.store().head());
  TextManifest manifest;
  for (uint32_t i = 0; i < 8; ++i) {
    manifest.segments.push_back({.first_serial = i,
                                 .end_serial = i + 1,
                                 .size = 1,
                                 .slot = i,
                                 .pages = 1 << (FieldPages::kSegmentPageBits - 3)});
  }
  merge_segments(*fork, {fork->reader(), index_table(1, 0)}, 1, &manifest);
  EXPECT_EQ(manifest.segments.size(), 8u);
}

}  // namespace
}  // namespace graft::graph
