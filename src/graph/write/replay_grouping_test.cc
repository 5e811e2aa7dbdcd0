// A member's state depends on the log alone, and not on which entries it replays in one fork.

#include <random>

#include "graph/search/search_options.h"
#include "graph/write/databases/database_changes.h"
#include "graph/write/staged_changes.h"
#include "graph/write/test_model.h"
#include "graph/write/writer.h"

namespace graft::graph {
namespace {

// Generates random changes, favouring those for which the writer defers work until the end of the fork.
class DeferredChanges {
 public:
  explicit DeferredChanges(uint64_t seed) : random_(seed) {}
  uint64_t below(uint64_t n) { return random_() % n; }

  Status make(GraphTransaction& t) {
    const std::vector<NodeId> nodes = drain(*t.view().scan_nodes());
    const auto node = [&] { return nodes[below(nodes.size())]; };
    switch (nodes.empty() ? 11 : below(12)) {
      case 0: return drop(t);
      case 1:
      case 2: return change_kept_graph(t);
      case 3:
      case 4: return change_index(t);
      case 5: return t.detach_delete_node(node());
      case 6: return t.set_node_property(node(), t.property_key(name()), below(2) == 0 ? Value() : text());
      case 7: return t.add_label(node(), t.label(name()));
      case 8: GRAFT_TRY(t.create_relationship(t.type(name()), node(), node(), {})); return {};
      case 9: return t.replay(below(2) == 0 ? stage_part(++serial_, 0, "part") : drop_staged(0, serial_), true);
      default:
        for (uint64_t n = below(20) == 0 ? 300 : 3; n > 0; --n)
          GRAFT_TRY(t.create_node(std::vector{t.label(name())}, {{t.property_key(name()), text()}}));
        return {};
    }
  }

 private:
  std::string name() { return below(4) == 0 ? "a" : "b"; }
  Value text() { return Value::string("word " + std::to_string(below(9))); }

  Status drop(GraphTransaction& t) {
    const Dropping dropping{"user", ++serial_};
    GRAFT_TRY(below(2) == 0 ? t.drop_all(&dropping) : t.drop_entities(&dropping));
    for (uint64_t more = below(3) * (kMaxGeneration / 3); more > 1; --more) GRAFT_TRY(t.drop_entities());
    return {};
  }

  Status change_index(GraphTransaction& t) {
    IndexDefinition index;
    index.name = name();
    if (const IndexDefinition* found = t.view().catalog().index(index.name)) {
      if (found->state != IndexState::kPopulating) return t.drop_index(index.name);
      GRAFT_TRY(t.index_build_slice(found->id, 5));
      return {};
    }
    index.labels_or_types = {t.label(name())};
    index.keys = {t.property_key(index.name)};
    if (below(2) == 0) index.state = IndexState::kPopulating;
    if (below(2) == 0) {
      index.kind = IndexKind::kFulltext;
      set_options(complete_options(index.kind, Value()).value(), &index);
    }
    GRAFT_TRY(t.create_index(index));
    return {};
  }

  Status change_kept_graph(GraphTransaction& t) {
    KeptChanges changes(t);
    const std::string chosen = name();
    if (const std::optional<KeptGraph> snapshot = find_snapshot(t.view(), 0, chosen)) {
      if (!t.has_changed_graph()) return restore_snapshot(t, *snapshot, {"user", ++serial_});
      changes.purge(*snapshot);
      return {};
    }
    GRAFT_TRY_ASSIGN(const DatabaseNo number, changes.new_number());
    changes.put({.kind = KeptGraph::Kind::kSnapshot, .number = number, .name = chosen});
    return t.copy_graph(0, number);
  }

  std::mt19937_64 random_;
  uint64_t serial_ = 1;
};

// Recomputes the sums from the pages, because the incrementally maintained sums would not reveal a lost table.
std::string state_of_all_roots(const storage::VersionRef& version) {
  std::string state;
  for (std::optional<DatabaseNo> root = 0; root; root = version.root_after(*root)) {
    const GraphView view(version.in(*root));
    const std::string sums = recompute_state_sums(view).to_string();
    EXPECT_EQ(sums, state_sums(view).to_string());
    state += "\n" + std::to_string(*root) + ": " + sums;
    view.reader().for_each_page(kStagedTable, 0, [&](storage::PageNo part, storage::PageView) {
      state += " part " + std::to_string(part);
      return true;
    });
    for (const storage::TableId table : view.reader().tables())
      EXPECT_TRUE(table >> kGenerationShift == 0 || table >> kGenerationShift == view.meta().generation);
  }
  return state;
}

TEST(ReplayGrouping, EveryGroupingGivesTheLeadersState) {
  constexpr size_t kCommits = 60;
  for (uint64_t seed = 1; seed <= 12 && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    DeferredChanges random(seed);
    TestGraph leader;
    std::vector<ChangeSetBytes> log;
    std::map<size_t, std::string> states;  // by the length of the log
    while (log.size() < kCommits) {
      auto t = leader.begin();
      do {
        const auto savepoint = t->savepoint();
        for (uint64_t n = 1 + random.below(3); n > 0; --n) {
          const Status made = random.make(*t);
          ASSERT_TRUE(made.ok()) << made.error().message;
        }
        if (random.below(5) == 0) t->rollback_to(savepoint);
        const CommitHeader header{log.size() + 1, {static_cast<Enrichment>(seed % 3), 3600, 1 << 20}};
        log.push_back(t->take_change_set(&header));
      } while (random.below(3) != 0);
      leader.publish(std::move(t));
      states[log.size()] = state_of_all_roots(leader.store().applied());
    }
    for (const uint64_t mean_group : {1, 3, 15, 1'000'000}) {
      TestGraph follower;
      for (size_t next = 0; next < log.size();) {
        auto t = follower.begin();
        do {
          const Status replayed = t->replay(log[next++], false);
          ASSERT_TRUE(replayed.ok()) << replayed.error().message;
        } while (next < log.size() && random.below(mean_group) != 0);
        follower.publish(std::move(t));
        const std::string state = state_of_all_roots(follower.store().applied());
        ASSERT_EQ(state, states.try_emplace(next, state).first->second) << "after entry " << next;
      }
    }
  }
}

}  // namespace
}  // namespace graft::graph
