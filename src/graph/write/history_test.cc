// The history against recorded states: equal tables on leader and follower, the past, a mirror, undo, and retention.

#include <map>
#include <random>

#include "graph/catalog/catalog_data.h"
#include "graph/history/change_stream.h"
#include "graph/history/difference.h"
#include "graph/history/event_values.h"
#include "graph/history/history_writer.h"
#include "graph/history/moment.h"
#include "graph/history/time_limit.h"
#include "graph/read/read_set.h"
#include "graph/read/stored_format.h"
#include "graph/write/change_targets.h"
#include "graph/write/databases/graph_copy.h"
#include "graph/write/selection_undo.h"
#include "storage/private_version.h"
#include "storage/rebase.h"
#include "testing/test_graph.h"

namespace graft::graph {
namespace {

constexpr uint64_t kOneSecond = 1'000'000;
constexpr HistoryOptions kKeepAll{Enrichment::kOff, 1'000'000, uint64_t{1} << 30};

// The state sums of nodes, relationships and index entries.
std::string data_sums(const GraphView& view) {
  StateSums sums = state_sums(view);
  sums.history = sums.catalog = {};
  return sums.to_string();
}

struct Members {
  TestGraph leader, follower;
  HistoryOptions options = kKeepAll;
  uint64_t now_us = 1000 * kOneSecond;
  CommitAuthor author{"ann", "", "client:1", "server:2", 0};

  CommitHeader header() { return {now_us += kOneSecond, options, 7, &author}; }
  HistoryState state() { return read_history_state(leader.view().reader()); }
  void follow(const ChangeSetBytes& bytes) {
    const Status applied = follower.apply(bytes);
    ASSERT_TRUE(applied.ok()) << applied.error().message;
    ASSERT_EQ(state_sums(leader.view()).to_string(), state_sums(follower.view()).to_string());
  }
  template <class F>
  ChangeSetBytes commit(F work) {
    auto t = leader.begin();
    work(*t);
    EXPECT_TRUE(t->check_constraints().ok());
    const CommitHeader made = header();
    ChangeSetBytes bytes = t->take_change_set(&made);
    leader.publish(std::move(t));
    follow(bytes);
    return bytes;
  }
  NodeId create(const Value& value = Value::integer(0)) {
    NodeId id = 0;
    commit([&](GraphTransaction& t) { id = t.create_node({}, {{t.property_key("v"), value}}).value(); });
    return id;
  }
  void set(NodeId id, const char* key, int64_t value) {
    commit([&](GraphTransaction& t) { t.set_node_property(id, t.property_key(key), Value::integer(value)).value(); });
  }
  // Returns the error message, or "" if the undo succeeds.
  // is_marked: as from format 10 on, when an undo also protects the history.
  std::string undo(TxId tx, bool is_marked = true) {
    std::string refusal;
    commit([&](GraphTransaction& t) {
      const Result<SelectedCommits> selected = select_commits(t.view().reader(), readable_history(t.view(), now_us),
                                                              {.tx_ids = std::vector{tx}, .repeats_undos = true});
      if (!selected.ok()) refusal = selected.error().message;
      if (!selected.ok() || selected->pending.empty()) return;
      SelectionUndo undo(t.view(), *selected, SelectionUndo::Purpose::kPreview, OnConflict::kFail, 1 << 20);
      undo.next_commit();
      const UndoStep step = *undo.plan(t.view()).value();
      if (step.verdict.conflict) {
        refusal = step.verdict.conflict->message;
        return;
      }
      const size_t position = t.change_position();
      step.plan.apply(step.verdict, t, 0).value();
      if (is_marked) t.mark_as_undo(position, {tx});
    });
    return refusal;
  }
  GraphView past(TxId tx) {
    GraphTransaction t(storage::PrivateVersion::fork(follower.store().applied()), follower.ids(), nullptr);
    const Status rewound = t.rewind(follower.view(), tx, [](uint64_t) { return Status(); });
    EXPECT_TRUE(rewound.ok()) << rewound.error().message;
    return GraphView(storage::PrivateVersion::seal(t.release_fork()));
  }
};

// Uses few nodes, labels and values, so that changes overlap. Rejected changes have no effect.
class RandomWriter {
 public:
  explicit RandomWriter(unsigned seed) : random_(seed) {}
  unsigned below(size_t n) { return static_cast<unsigned>(random_() % n); }

  static void define(GraphTransaction& t) {
    for (const char* name : {"a", "b", "c"}) {
      t.label(name);
      t.type(name);
      t.property_key(name);
    }
    ConstraintDefinition key;
    key.kind = ConstraintKind::kKey;
    key.label_or_type = 0;
    key.keys = {0};
    t.create_constraint(key).value();
    IndexDefinition index;
    index.labels_or_types = index.keys = {1};
    t.create_index(index).value();
  }

  void write(GraphTransaction& t, unsigned count) {
    while (count-- > 0) {
      const GraphTransaction::Savepoint before = t.savepoint();
      if (!change(t).ok() || !t.check_constraints().ok() || below(10) == 0) t.rollback_to(before);
    }
  }

 private:
  Value value() {
    const unsigned kind = below(20);
    if (kind == 0) return Value::string(std::string(below(3) * size_t{3000}, 'x'));
    return kind < 4 ? Value() : Value::integer(below(6));
  }
  uint64_t any(const std::vector<uint64_t>& ids) {
    return ids.empty() ? 0 : ids[ids.size() - 1 - below(std::min<size_t>(ids.size(), 10))];
  }

  Status change(GraphTransaction& t) {
    const uint32_t token = below(3), key = below(3);
    const NodeId node = any(nodes_), other = any(nodes_);
    const Value v = value();
    switch (below(14)) {
      case 0:
      case 1: {
        GRAFT_TRY_ASSIGN(const NodeId id, t.create_node({&token, 1}, {{key, v}, {0, value()}}));
        nodes_.push_back(id);
        return {};
      }
      case 2:
      case 3: {
        GRAFT_TRY_ASSIGN(const RelationshipId id, t.create_relationship(token, node, other, {{key, v}}));
        relationships_.push_back(id);
        return {};
      }
      case 4: return t.detach_delete_node(node);
      case 5: return t.delete_relationship(any(relationships_));
      case 6: return t.add_label(node, token);
      case 7: return t.remove_label(node, token);
      case 8:
      case 9: return t.set_relationship_property(any(relationships_), key, v);
      default: return t.set_node_property(node, key, v);
    }
  }

  std::mt19937 random_;
  std::vector<uint64_t> nodes_, relationships_;
};

// The copy of the graph that a consumer builds from the rows of db.cdc.query.
class Mirror {
 public:
  using Facts = std::map<std::string, std::string>;  // properties and labels
  std::map<std::string, Facts> entities;

  static Facts facts_of(const Value& state) {
    Facts facts;
    if (state.is_null()) return facts;
    for (const auto& [key, value] : state.find("properties")->as_map()) facts[key] = to_text(value);
    if (const Value* labels = state.find("labels"))
      for (const Value& label : labels->items()) facts[":" + std::string(label.as_string())];
    return facts;
  }

  static std::map<std::string, Facts> of(const GraphView& view) {
    std::map<std::string, Facts> all;
    const auto add = [&](EntityRef entity) {
      const std::vector<LabelId> labels = entity.is_node() ? view.labels(entity.id()) : std::vector<LabelId>();
      all[element_id_of(view, entity)] =
          facts_of(Value::map({{"properties", properties_value(view.catalog(), properties_of(view, entity))},
                               {"labels", labels_value(view.catalog(), labels)}}));
    };
    NodeId node = 0;
    for (auto nodes = view.scan_nodes(); nodes->next({&node, 1}) != 0;) add(EntityRef::node(node));
    RelationshipCursor::Item item{};
    for (auto items = view.scan_relationships(); items->next({&item, 1}) != 0;) add(EntityRef::relationship(item.id));
    return all;
  }

  void apply(const Value& event, Enrichment mode) {
    const std::string id(event.find("elementId")->as_string());
    const std::string_view operation = event.find("operation")->as_string();
    ASSERT_EQ(entities.contains(id), operation != "c") << to_text(event);
    if (const Value* start = event.find("start")) {
      ASSERT_TRUE(entities.contains(std::string(start->find("elementId")->as_string()))) << to_text(event);
    }
    Facts& facts = entities[id];
    const Facts before = facts_of(*event.find("state")->find("before"));
    if (mode == Enrichment::kFull || operation == "d") {
      ASSERT_EQ(before, facts);
    }
    for (const auto& [name, value] : before) {
      ASSERT_EQ(facts.at(name), value);
      facts.erase(name);
    }
    for (const auto& [name, value] : facts_of(*event.find("state")->find("after")))
      ASSERT_TRUE(facts.emplace(name, value).second);
    if (operation == "d") entities.erase(id);
  }

  // Takes a few events at a time, so that it resumes within commits.
  void catch_up(const GraphView& view, std::string* cursor) {
    for (bool more = true; more;) {
      ChangeStream stream(view, parse_cursor(*cursor, view, 0).value(), {});
      for (int i = 0; i < 5; ++i) {
        more = stream.next().value();
        if (!more) break;
        apply(event_value(view, stream.event(), stream.mode()), stream.mode());
        ASSERT_LT(*cursor, stream.cursor().text());
        *cursor = stream.cursor().text();
      }
    }
  }
};

TEST(History, RandomCommitsAgreeWithTheStatesRecordedThen) {
  for (unsigned seed = 0; seed < 6; ++seed) {
    SCOPED_TRACE(seed);
    Members m;
    m.options.capture = static_cast<Enrichment>(seed % 3);
    RandomWriter random(seed);
    m.commit(RandomWriter::define);
    std::map<TxId, std::string> states{{m.state().last_tx, data_sums(m.leader.view())}};
    Mirror mirror;
    std::string cursor = current_cursor(m.leader.view()).text();
    for (int round = 0; round < 50; ++round) {
      const TxId before = m.state().last_tx;
      m.commit([&](GraphTransaction& t) { random.write(t, 1 + random.below(round % 10 == 0 ? 150 : 10)); });
      states[m.state().last_tx] = data_sums(m.leader.view());
      if (m.state().last_tx != before && random.below(3) == 0) {
        ASSERT_EQ(m.undo(before + 1), "");
        ASSERT_EQ(data_sums(m.leader.view()), states[before]);
        states[m.state().last_tx] = states[before];
      }
      if (m.options.capture == Enrichment::kOff) continue;
      mirror.catch_up((round % 2 == 0 ? m.leader : m.follower).view(), &cursor);
      ASSERT_EQ(mirror.entities, Mirror::of(m.leader.view()));
    }
    ASSERT_GT(states.size(), 40u);
    for (const auto& [tx, sums] : states) ASSERT_EQ(data_sums(m.past(tx)), sums) << tx;
    ASSERT_EQ(recompute_state_sums(m.follower.view()), state_sums(m.follower.view()));
    // Each undo clears the way for the next.
    for (TxId tx = m.state().last_tx; tx > states.size() - 15; --tx) {
      ASSERT_EQ(m.undo(tx), "");
      ASSERT_EQ(data_sums(m.leader.view()), states[tx - 1]);
    }
  }
}

using MirroredGraph = std::map<std::string, Mirror::Facts>;

void apply_difference(const GraphView& view, const EntityDifference& row, MirroredGraph* graph) {
  const std::string id = element_id_of(view, row.entity);
  ASSERT_EQ(graph->contains(id), !row.before.is_null()) << id;
  ASSERT_EQ((*graph)[id], Mirror::facts_of(row.before)) << id;
  ASSERT_TRUE(row.before.is_null() != row.after.is_null() || (*graph)[id] != Mirror::facts_of(row.after)) << id;
  if (row.after.is_null()) graph->erase(id);
  else (*graph)[id] = Mirror::facts_of(row.after);
}

// A pinned version stands for a snapshot, since it shares its pages with the present in the same way.
TEST(History, TheDifferenceOfTwoStatesTurnsTheFirstIntoTheSecond) {
  for (unsigned seed = 0; seed < 10; ++seed) {
    SCOPED_TRACE(seed);
    Members m;
    m.options.keep_seconds = 20;  // the first versions outlive their commits
    RandomWriter random(seed);
    m.commit(RandomWriter::define);
    std::vector<GraphView> versions;
    for (int round = 0; round < 40; ++round) {
      m.commit([&](GraphTransaction& t) { random.write(t, 1 + random.below(round % 10 == 0 ? 300 : 10)); });
      if (random.below(4) == 0) m.undo(m.state().last_tx - random.below(2));
      versions.push_back(m.leader.view());
    }
    const GraphView present = m.leader.view();
    const auto as_state = [&](const GraphView& version) {
      const TxId tx = read_history_state(version.reader()).last_tx;
      return tx < m.state().base_tx || random.below(4) == 0 ? DatabaseState{version} : DatabaseState{std::nullopt, tx};
    };
    for (int pair = 0; pair < 40; ++pair) {
      const GraphView &from = versions[random.below(versions.size())], &to = versions[random.below(versions.size())];
      const auto difference = Difference::make(present, as_state(from), as_state(to), random.below(20'000)).value();
      MirroredGraph graph = Mirror::of(from);
      for (EntityDifference row; difference->next(&row).value();) apply_difference(present, row, &graph);
      ASSERT_EQ(graph, Mirror::of(to)) << pair;
    }
  }
}

TEST(History, AHeldCommitGetsTheRecordOfTheLogsOrder) {
  unsigned taken = 0;
  for (unsigned seed = 0; seed < 6; ++seed) {
    Members m;
    RandomWriter random(seed);
    m.options.keep_seconds = 12;  // so that concurrent commits also drop history pages
    m.commit(RandomWriter::define);
    for (int round = 0; round < 60; ++round) {
      SCOPED_TRACE(std::to_string(seed) + " " + std::to_string(round));
      m.options.capture = static_cast<Enrichment>(random.below(3));
      m.commit([&](GraphTransaction& t) { random.write(t, 10); });
      const auto reads = std::make_shared<ReadSet>();
      auto ours = m.leader.begin(reads);
      random.write(*ours, 6);
      const ChangeSetBytes our_changes = ours->change_set();
      if (our_changes.empty()) continue;
      const ReadSet read = *reads;
      const ChangeTargets targets(our_changes);
      ours->hold_commit(m.options.capture);
      bool fits = true;
      for (unsigned n = 1 + random.below(3); n > 0 && fits; --n) {
        const ChangeSetBytes earlier = m.commit([&](GraphTransaction& t) {
          random.write(t, 2);
          fits = !conflicts(read, t.write_set());
        });
        fits = fits && (earlier.empty() || ours->add_earlier(earlier, targets));
      }
      if (!fits) continue;
      ++taken;
      if (random.below(3) == 0) random.write(*ours, 3);
      if (random.below(8) == 0) m.options.capture = Enrichment::kFull;
      const CommitHeader header = m.header();
      const ChangeSetBytes bytes = ours->take_held_commit(our_changes, m.leader.view(), &header);
      std::unique_ptr<storage::Fork> fork = ours->release_fork();
      storage::rebase(*fork, m.leader.store().head());
      m.leader.store().append_head(std::move(fork));
      m.leader.store().advance_applied();
      m.follow(bytes);
      ASSERT_EQ(recompute_state_sums(m.leader.view()), state_sums(m.leader.view()));
      if (HasFatalFailure()) return;
    }
  }
  EXPECT_GT(taken, 100u);
}

TEST(History, UndoNamesTheCommitThatIsInTheWay) {
  Members m;
  const NodeId a = m.create(), b = m.create();
  m.set(a, "v", 1);
  m.set(a, "w", 1);
  m.set(a, "v", 2);
  EXPECT_NE(m.undo(3).find("commit 5 has changed the property `v` of node 4:graft:0"), std::string::npos);
  EXPECT_EQ(m.undo(4), "");  // another property
  m.commit([&](GraphTransaction& t) { t.create_relationship(t.type("T"), a, b, {}).value(); });
  EXPECT_NE(m.undo(2).find("commit 7 has attached relationship"), std::string::npos);
  m.commit([&](GraphTransaction& t) { t.detach_delete_node(a).value(); });
  EXPECT_NE(m.undo(5).find("commit 8 has deleted node"), std::string::npos);
  m.commit([&](GraphTransaction& t) { t.delete_node(b).value(); });
  EXPECT_NE(m.undo(8).find("commit 9 has deleted node 4:graft:1, an end of"), std::string::npos);
  EXPECT_EQ(m.undo(9), "");
  EXPECT_EQ(m.undo(8), "");
  EXPECT_NE(m.undo(8).find("commit 11 has restored"), std::string::npos);
  EXPECT_EQ(m.undo(5), "");
  EXPECT_EQ(to_text(m.leader.view().node_property(a, 0)), "1");
  EXPECT_NE(m.undo(99).find("There is no commit 99"), std::string::npos);
}

TEST(History, TheWindowFollowsTimeAndSize) {
  Members m;
  m.options.keep_seconds = 100;
  const Value text = Value::string(std::string(500, 'x'));
  const NodeId node = m.create(text);
  for (int i = 0; i < 400; ++i) m.set(node, "v", i);
  EXPECT_EQ(m.state().last_tx - m.state().base_tx, 100u);
  const auto at = [&](const Value& moment) { return commit_at(m.leader.view(), moment, m.now_us); };
  EXPECT_EQ(at(Value::duration({0, 0, -100, 0})).value(), m.state().base_tx);
  EXPECT_EQ(at(time_value(m.now_us - 1)).value(), m.state().last_tx - 1);
  EXPECT_NE(at(Value::duration({0, 0, -101, 0})).error().message.find("AT 301"), std::string::npos);
  EXPECT_FALSE(at(Value::duration({0, 0, 1, 0})).ok());
  EXPECT_FALSE(at(Value::integer(300)).ok());
  EXPECT_EQ(to_text(m.past(301).node_property(node, 0)), "299");

  // Recent commits may exceed the size, and the last one always stays.
  m.options = {Enrichment::kOff, 1'000'000, 1000};
  m.set(node, "v", -1);
  EXPECT_GT(m.state().bytes, 3000u);
  EXPECT_LE(m.state().bytes, 4004u);
  m.now_us += 1000 * kOneSecond;
  const NodeId large = m.create(Value::string(std::string(50'000, 'x')));
  EXPECT_LE(m.state().bytes, 1000u);
  m.set(large, "v", 0);
  EXPECT_GT(m.state().bytes, 50'000u);
  EXPECT_EQ(recompute_state_sums(m.follower.view()), state_sums(m.follower.view()));

  EXPECT_TRUE(history_needs_trimming(m.leader.view().reader(), {}, m.now_us));
  m.commit([](GraphTransaction& t) { t.trim_history(true); });
  EXPECT_EQ(m.state().bytes, 0u);
  EXPECT_EQ(m.state().base_tx, m.state().last_tx);
  for (const storage::TableId table : m.follower.view().reader().tables())
    EXPECT_TRUE(table < kFirstHistoryTable || table >= kFirstHistoryTable + kHistoryTables);
}

TEST(History, AHugeDeletionOutlivesTheNextCommitsFromFormat4On) {
  for (const char format : {'\3', '\4'}) {
    Members m;
    m.options.keep_bytes = 1000;
    m.commit([&](GraphTransaction& t) { t.set_system_record(kClusterFormatKey, {&format, 1}); });
    const NodeId large = m.create(Value::string(std::string(50'000, 'x')));
    m.commit([&](GraphTransaction& t) { t.delete_node(large).value(); });
    const TxId deletion = m.state().last_tx;
    for (int i = 0; i < 20; ++i) m.create();
    EXPECT_EQ(recompute_state_sums(m.follower.view()), state_sums(m.follower.view()));
    if (format == 3) {
      EXPECT_EQ(m.leader.view().reader().page(kMetaTable, kHistoryStatePage).size(), 112u);
      EXPECT_NE(m.undo(deletion).find("has left"), std::string::npos);
      continue;
    }
    EXPECT_EQ(m.undo(deletion, false), "");
    EXPECT_EQ(m.leader.view().node_property(large, 0).as_string().size(), 50'000u);
    // The oversized record is dropped when later commits fill the history by themselves, or after ten minutes.
    for (int i = 0; i < 200; ++i) m.create();
    EXPECT_LE(m.state().bytes, 4004u);
    m.set(large, "v", 0);
    m.now_us += 600 * kOneSecond;
    m.create();
    EXPECT_LE(m.state().bytes, 1000u);
  }
}

// Members of different releases compare these sums, so they can never change.
TEST(History, RecordsAreThoseOfEarlierReleases) {
  Members m;
  RandomWriter random(7);
  m.commit(RandomWriter::define);
  std::string change_sets;
  for (int round = 0; round < 30; ++round) {
    m.options.capture = static_cast<Enrichment>(round % 3);
    change_sets += m.commit([&](GraphTransaction& t) { random.write(t, 100); });
  }
  EXPECT_EQ(checksum64(change_sets), 15721508178261179575u);
  EXPECT_EQ(state_sums(m.leader.view()).history.low, 6578645289394927270u);
}

TEST(History, ALongUndoLogIsRolledBackToAnyPlace) {
  Members m;
  const NodeId node = m.create();
  m.commit([&](GraphTransaction& t) {
    std::vector<std::pair<GraphTransaction::Savepoint, std::string>> places;
    for (size_t i = 0; i < 400; ++i) {
      places.emplace_back(t.savepoint(), data_sums(t.view()));
      t.set_node_property(node, 0, Value::string(std::string(i % 50 == 0 ? 100'000 : 7 * i, 'x'))).value();
    }
    for (size_t i = places.size() - 1; i > 100; i -= 1 + i % 40) {
      t.rollback_to(places[i].first);
      ASSERT_EQ(data_sums(t.view()), places[i].second) << i;
    }
  });
  EXPECT_EQ(m.undo(2), "");
  EXPECT_EQ(to_text(m.leader.view().node_property(node, 0)), "0");
}

TEST(History, ADraftedRecordHasALimitAndFollowsLaterChanges) {
  Members m;
  m.options.capture = Enrichment::kDiff;
  m.commit(RandomWriter::define);
  m.commit([](GraphTransaction& t) {
    const LabelId keyed = 0;
    const NodeId node = t.create_node({&keyed, 1}, {{0, Value::string(std::string(4000, 'x'))}}).value();
    const GraphTransaction::Savepoint before = t.savepoint();
    for (int i = 0; i < 100; ++i) t.create_relationship(0, node, node, {}).value();
    EXPECT_FALSE(t.draft_record(Enrichment::kDiff, 800'000));
    EXPECT_TRUE(t.draft_record(Enrichment::kDiff, 900'000));
    t.rollback_to(before);
    EXPECT_TRUE(t.draft_record(Enrichment::kDiff, 10'000));
    t.create_node({}, {}).value();
  });
  m.commit([](GraphTransaction& t) {
    t.detach_delete_node(0).value();
    t.drop_entities().value();
    EXPECT_TRUE(t.draft_record(Enrichment::kDiff, 0));  // a commit that drops all entities has no record
  });
}

TEST(History, CursorsFailLoudlyWhenChangesHaveNoEvents) {
  Members m;
  m.options.capture = Enrichment::kDiff;
  const auto refusal = [&](const std::string& cursor) {
    const Result<StreamCursor> parsed = parse_cursor(cursor, m.follower.view(), m.now_us);
    return parsed.ok() ? std::string() : parsed.error().message;
  };
  const auto ends_stream = [&](auto what) {
    m.create();
    const std::string cursor = current_cursor(m.leader.view()).text();
    what();
    m.options.capture = Enrichment::kDiff;
    m.create();
    EXPECT_EQ(refusal(earliest_cursor(m.leader.view(), m.now_us).text()), "");
    return refusal(cursor).find("is outdated") != std::string::npos;
  };
  EXPECT_FALSE(ends_stream([&] { m.commit([](GraphTransaction& t) { t.trim_history(true); }); }));
  EXPECT_TRUE(ends_stream([&] { m.commit([](GraphTransaction& t) { t.drop_entities().value(); }); }));
  EXPECT_TRUE(ends_stream([&] {
    auto t = m.leader.begin();
    t->create_node({}, {}).value();
    m.follow(m.leader.commit(std::move(t)));  // without a header
  }));
  EXPECT_TRUE(ends_stream([&] {
    m.options.capture = Enrichment::kOff;
    m.commit([](GraphTransaction& t) { t.trim_history(false); });
  }));
  StreamCursor cursor = current_cursor(m.leader.view());
  ++cursor.time_us;
  EXPECT_NE(refusal(cursor.text()).find("restored"), std::string::npos);
  ++cursor.tx;
  EXPECT_NE(refusal(cursor.text()).find("future"), std::string::npos);
  ++cursor.database;
  EXPECT_NE(refusal(cursor.text()).find("another database"), std::string::npos);
  EXPECT_NE(refusal(cursor.text() + "0").find("malformed"), std::string::npos);
}

TEST(History, NothingIsStoredWithoutAHeader) {
  TestGraph graph;
  auto t = graph.begin();
  t->create_node({}, {}).value();
  t->trim_history(true);
  graph.commit(std::move(t));
  EXPECT_FALSE(has_history(graph.view().reader()));
  EXPECT_EQ(state_sums(graph.view()).to_string().find("history"), std::string::npos);
}

TEST(History, ThePastHasItsOwnSchemaAndCanBeCopied) {
  Members m;
  RandomWriter random(1);
  m.commit(RandomWriter::define);
  m.commit([&](GraphTransaction& t) {
    random.write(t, 200);
    for (int i = 0; i < 2500; ++i) t.create_node({}, {}).value();
  });
  const StateSums then = state_sums(m.leader.view());
  m.commit([&](GraphTransaction& t) {
    t.drop_constraint(std::string(t.view().catalog().constraints().begin()->name)).value();
    random.write(t, 100);
    IndexDefinition index;
    index.labels_or_types = index.keys = {2};
    t.create_index(index).value();
  });
  const auto past = m.past(2);
  EXPECT_EQ(state_sums(past).catalog, then.catalog);
  EXPECT_EQ(state_sums(past).indexes, then.indexes);

  TestGraph copy;
  for (CopyPosition at; at.phase != CopyPosition::Phase::kDone;) {
    auto t = copy.begin();
    at = copy_step(past, at, *t).value();
    copy.commit(std::move(t));
  }
  EXPECT_EQ(Mirror::of(copy.view()), Mirror::of(past));
  EXPECT_EQ(state_sums(copy.view()).relationships, then.relationships);
  EXPECT_EQ(copy.view().catalog().indexes().size(), 2u);
  auto t = copy.begin();
  const LabelId label = t->label("new");
  EXPECT_EQ(label, 3u);
  EXPECT_TRUE(t->create_node({&label, 1}, {}).ok());
}

}  // namespace
}  // namespace graft::graph
