// A database's limits, on a running member: what counts towards maxSize, and the size of a commit's record.

#include "graph/read/stored_size.h"
#include "graph/write/databases/database_changes.h"
#include "replication/test_replica.h"

namespace graft::replication {
namespace {

class CommitAdmissionTest : public ReplicaTest {
 protected:
  using Transaction = graph::GraphTransaction;
  static constexpr graph::NodeId kItems = 3000;

  void SetUp() override {
    add(1, members(1));
    ASSERT_TRUE(node(0).start().ok());
    ASSERT_EQ(refusal([](Transaction& t) {
                const graph::LabelId label = t.label("Item");
                for (graph::NodeId i = 0; i < kItems; ++i) {
                  const auto text = graph::Value::string(std::to_string(i) + std::string(100, 'x') + std::to_string(i));
                  t.create_node({&label, 1}, {{t.property_key("k"), text}}).value();
                }
              }),
              "");
  }

  // Returns the error message, or "" if the write commits.
  std::string refusal(const std::function<void(Transaction&)>& body) {
    const auto outcome =
        leader().write(std::make_shared<TestWork>([body](Transaction& t, bool) -> Result<ClientWrite::Outcome> {
          body(t);
          return ClientWrite::Outcome::kDone;
        }));
    return outcome.ok() ? "" : outcome.error().message;
  }
  bool is_refused(const char* why, const std::function<void(Transaction&)>& body) {
    return refusal(body).find(why) != std::string::npos;
  }
  void set_options(const graph::DatabaseOptions& options) {
    ASSERT_EQ(refusal([&](Transaction& t) { graph::put_database(t, {.options = options}); }), "");
  }
  graph::GraphView view() { return graph::GraphView(node(0).replica().applied().version); }

  static void create_key(Transaction& t) {
    graph::ConstraintDefinition key;
    key.name = "key";
    key.kind = graph::ConstraintKind::kKey;
    key.label_or_type = 0;
    key.keys = {0};
    t.create_constraint(key).value();
  }
};

TEST_F(CommitAdmissionTest, AFullDatabaseAcceptsWhatOnlyRemoves) {
  set_options({.max_bytes = 1});
  EXPECT_TRUE(is_refused("is full", [](Transaction& t) { t.create_node({}, {}).value(); }));
  EXPECT_TRUE(is_refused("is full", [](Transaction& t) { t.property_key("new"); }));
  EXPECT_EQ(refusal([](Transaction& t) {
              t.set_node_property(1, 0, {}).value();
              t.remove_label(2, 0).value();  // its block's page grows
            }),
            "");
}

TEST_F(CommitAdmissionTest, NamesCountTowardsTheSize) {
  set_options({.max_bytes = 1 << 20});
  int names = 0;
  const auto add_name = [&](Transaction& t) { t.property_key(std::to_string(names) + std::string(16'000, 'x')); };
  while (names < 100 && !is_refused("is full", add_name)) ++names;
  EXPECT_GT(names, 20);
  EXPECT_LE(names, (1 << 20) / 16'000);
}

TEST_F(CommitAdmissionTest, ABuildFailsWhenTheDatabaseIsFull) {
  set_options({.max_bytes = graph::graph_size(view().reader()).data_bytes + 150'000});
  EXPECT_TRUE(is_refused("is full", create_key));
  EXPECT_TRUE(view().catalog().constraints().empty());
  ASSERT_EQ(refusal([](Transaction& t) {
              graph::IndexDefinition index;
              index.labels_or_types = index.keys = {0};
              t.create_index(index).value();
            }),
            "");
  ASSERT_TRUE(eventually([&] { return graph::schema_tasks(view().catalog()).empty(); }));
  const graph::GraphView now = view();
  const graph::IndexDefinition& index = *now.catalog().indexes().begin();
  EXPECT_EQ(index.state, graph::IndexState::kFailed);
  EXPECT_NE(index.failure.find("is full"), std::string::npos);
  EXPECT_EQ(graph::recompute_state_sums(now), graph::state_sums(now));
  EXPECT_EQ(refusal([](Transaction& t) { t.create_node({}, {}).value(); }), "");  // its pages are free again
}

TEST_F(CommitAdmissionTest, ARecordThatRepeatsKeysIsHeldToTheMemoryLimit) {
  ASSERT_EQ(refusal(create_key), "");
  set_options({.query_memory_bytes = 100'000, .enrichment = graph::Enrichment::kDiff});
  const auto link = [](int count) {
    return [count](Transaction& t) {
      for (int i = 0; i < count; ++i) t.create_relationship(t.type("T"), 0, 1, {}).value();
    };
  };
  EXPECT_TRUE(is_refused("queryMemory", link(1000)));
  std::unique_ptr<ForkTransaction> transaction = node(0).begin().value();
  link(1000)(transaction->graph());
  EXPECT_EQ(node(0).commit(std::move(transaction)).error().code, ErrorCode::kQueryMemory);
  EXPECT_EQ(refusal(link(100)), "");
  EXPECT_EQ(view().relationship_count(), 100u);
}

}  // namespace
}  // namespace graft::replication
