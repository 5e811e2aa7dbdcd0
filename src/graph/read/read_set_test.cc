// Serializability: a transaction's reads against others' writes.

#include "graph/read/read_set.h"
#include "graph/write/test_model.h"

namespace graft::graph {
namespace {

void drain_relationships_of(const GraphView& view, TypeId type) {
  RelationshipCursor::Item items[16];
  auto cursor = view.scan_relationships(type);
  while (cursor->next(items) != 0) {
  }
}

class ReadSetTest : public ::testing::Test {
 protected:
  ReadSetTest() {
    auto t = graph_.begin();
    person_ = t->label("Person");
    city_ = t->label("City");
    knows_ = t->type("KNOWS");
    likes_ = t->type("LIKES");
    x_ = t->property_key("x");
    y_ = t->property_key("y");
    IndexDefinition index;
    index.name = "by_x";
    index.labels_or_types = {person_};
    index.keys = {x_};
    index_ = t->create_index(index).value();
    for (int i = 0; i < 4; ++i)
      nodes_.push_back(
          t->create_node(std::vector<LabelId>{person_}, {{x_, Value::integer(i)}, {y_, Value::integer(0)}}).value());
    EXPECT_TRUE(t->create_relationship(knows_, nodes_[0], nodes_[1], {}).ok());
    graph_.commit(std::move(t));
  }
  // Runs `read` in an explicit transaction and `write` on the lane meanwhile.
  template <class R, class W>
  bool conflict(R&& read, W&& write) {
    auto read_set = std::make_shared<ReadSet>();
    auto reader = graph_.begin(read_set);
    read(*reader);
    auto writer = graph_.begin();
    write(*writer);
    WriteSet terms = writer->take_write_set();
    return conflicts(*read_set, terms);
  }

  TestGraph graph_;
  LabelId person_, city_;
  TypeId knows_, likes_;
  PropertyKeyId x_, y_;
  IndexId index_;
  std::vector<NodeId> nodes_;
};

TEST_F(ReadSetTest, WriteSkew) {
  auto read_y_of_0 = [&](GraphTransaction& t) {
    t.view().node_property(nodes_[0], y_);
    ASSERT_TRUE(t.set_node_property(nodes_[1], y_, Value::integer(1)).ok());
  };
  EXPECT_TRUE(
      conflict(read_y_of_0, [&](GraphTransaction& t) { (void)t.set_node_property(nodes_[0], y_, Value::integer(5)); }));
  EXPECT_FALSE(
      conflict(read_y_of_0, [&](GraphTransaction& t) { (void)t.set_node_property(nodes_[0], x_, Value::integer(9)); }));
  EXPECT_FALSE(
      conflict(read_y_of_0, [&](GraphTransaction& t) { (void)t.set_node_property(nodes_[2], y_, Value::integer(5)); }));
  EXPECT_TRUE(conflict([&](GraphTransaction& t) { t.view().node_properties(nodes_[0]); },
                       [&](GraphTransaction& t) { (void)t.set_node_property(nodes_[0], x_, Value::integer(5)); }));
}

TEST_F(ReadSetTest, OnlyAStoreIntoAnEntityThatOthersCanSeeTakesALock) {
  const auto reads = std::make_shared<ReadSet>();
  reads->make_interactive();
  auto t = graph_.begin(reads);
  const NodeId created = t->create_node({}, {}).value(), last = t->create_node({}, {}).value();
  for (const NodeId node : {created, last}) ASSERT_TRUE(t->set_node_property(node, y_, Value::integer(1)).ok());
  EXPECT_TRUE(reads->exclusive_locks().empty());
  ASSERT_TRUE(t->set_node_property(nodes_[0], y_, Value::integer(1)).ok());
  EXPECT_EQ(reads->exclusive_locks().size(), 1u);
}

TEST_F(ReadSetTest, PhantomsOfLabelScans) {
  auto scan = [&](GraphTransaction& t) { drain(*t.view().scan_nodes(person_)); };
  auto create = [&](LabelId label) {
    return [this, label](GraphTransaction& t) { (void)t.create_node(std::vector<LabelId>{label}, {}); };
  };
  EXPECT_TRUE(conflict(scan, create(person_)));
  EXPECT_FALSE(conflict(scan, create(city_)));
  EXPECT_TRUE(conflict(scan, [&](GraphTransaction& t) { (void)t.remove_label(nodes_[0], person_); }));
  EXPECT_TRUE(conflict(scan, [&](GraphTransaction& t) { (void)t.detach_delete_node(nodes_[3]); }));
  EXPECT_FALSE(
      conflict(scan, [&](GraphTransaction& t) { (void)t.set_node_property(nodes_[0], y_, Value::integer(2)); }));
  auto scan_all = [&](GraphTransaction& t) { drain(*t.view().scan_nodes()); };
  EXPECT_TRUE(conflict(scan_all, create(city_)));
  EXPECT_TRUE(conflict([&](GraphTransaction& t) { t.view().record_label_read(person_); }, create(person_)));
}

TEST_F(ReadSetTest, IndexMissesAndRanges) {
  std::vector<Value> seven = {Value::integer(7)};
  auto miss = [&](GraphTransaction& t) { EXPECT_TRUE(drain(*t.view().index_seek(index_, seven)).empty()); };
  auto create = [&](int64_t x) {
    return [this, x](GraphTransaction& t) {
      (void)t.create_node(std::vector<LabelId>{person_}, {{x_, Value::integer(x)}});
    };
  };
  EXPECT_TRUE(conflict(miss, create(7)));
  EXPECT_FALSE(conflict(miss, create(8)));
  EXPECT_TRUE(
      conflict(miss, [&](GraphTransaction& t) { (void)t.set_node_property(nodes_[0], x_, Value::integer(7)); }));
  std::vector<Value> zero = {Value::integer(0)};
  EXPECT_TRUE(conflict([&](GraphTransaction& t) { drain(*t.view().index_seek(index_, zero)); },
                       [&](GraphTransaction& t) { (void)t.set_node_property(nodes_[0], x_, Value::integer(7)); }));
  IndexBound low{{Value::integer(10)}, true}, high{{Value::integer(20)}, false};
  auto range = [&](GraphTransaction& t) { drain(*t.view().index_range(index_, &low, &high, false)); };
  EXPECT_TRUE(conflict(range, create(15)));
  EXPECT_TRUE(conflict(range, create(10)));
  EXPECT_FALSE(conflict(range, create(20)));
  EXPECT_FALSE(conflict(range, create(9)));
}

TEST_F(ReadSetTest, Adjacency) {
  auto expand = [&](GraphTransaction& t) { neighbours(t.view(), nodes_[2], Direction::kOutgoing, {knows_}); };
  auto create = [&](NodeId a, NodeId b, TypeId type) {
    return [a, b, type](GraphTransaction& t) { (void)t.create_relationship(type, a, b, {}); };
  };
  EXPECT_TRUE(conflict(expand, create(nodes_[2], nodes_[3], knows_)));
  EXPECT_FALSE(conflict(expand, create(nodes_[2], nodes_[3], likes_)));
  EXPECT_FALSE(conflict(expand, create(nodes_[3], nodes_[2], knows_)));
  EXPECT_TRUE(conflict([&](GraphTransaction& t) { t.view().degree(nodes_[2], Direction::kBoth, {}); },
                       create(nodes_[3], nodes_[2], likes_)));
  EXPECT_TRUE(conflict([&](GraphTransaction& t) { drain_relationships_of(t.view(), knows_); },
                       create(nodes_[0], nodes_[3], knows_)));
  // Deleting a node while another gives it a relationship.
  EXPECT_TRUE(
      conflict([&](GraphTransaction& t) { (void)t.delete_node(nodes_[3]); }, create(nodes_[2], nodes_[3], knows_)));
  EXPECT_TRUE(
      conflict(create(nodes_[2], nodes_[3], knows_), [&](GraphTransaction& t) { (void)t.delete_node(nodes_[3]); }));
  // Blind additions to the same node commute.
  EXPECT_FALSE(conflict(create(nodes_[2], nodes_[3], knows_), create(nodes_[2], nodes_[1], knows_)));
}

TEST_F(ReadSetTest, UniqueRace) {
  {
    auto t = graph_.begin();
    ConstraintDefinition unique;
    unique.name = "unique_y";
    unique.label_or_type = city_;
    unique.keys = {y_};
    ASSERT_TRUE(t->create_constraint(unique).ok());
    graph_.commit(std::move(t));
  }
  auto create = [&](GraphTransaction& t) {
    ASSERT_TRUE(t.create_node(std::vector<LabelId>{city_}, {{y_, Value::string("Oslo")}}).ok());
  };
  EXPECT_TRUE(conflict(create, create));
  // Even without validation, the commit's replay refuses the second one.
  auto first = graph_.begin(), second = graph_.begin(std::make_shared<ReadSet>());
  create(*second);
  ChangeSetBytes bytes = second->take_change_set();
  second.reset();
  create(*first);
  graph_.commit(std::move(first));
  auto lane = graph_.begin();
  StateSums before = state_sums(lane->view());
  EXPECT_EQ(lane->replay(bytes, true).error().code, ErrorCode::kConstraintViolation);
  EXPECT_EQ(state_sums(lane->view()), before);
  EXPECT_FALSE(lane->has_changes());
}

TEST_F(ReadSetTest, LargeReadSetsAreExact) {
  std::vector<NodeId> many;
  auto t = graph_.begin();
  for (int i = 0; i < 20000; ++i) many.push_back(t->create_node(std::vector<LabelId>{city_}, {}).value());
  graph_.commit(std::move(t));
  auto read_many = [&](GraphTransaction& r) {
    for (size_t i = 0; i < 10000; ++i) r.view().node_property(many[i], x_);
  };
  auto set = [&](NodeId id) {
    return [this, id](GraphTransaction& w) { (void)w.set_node_property(id, x_, Value::integer(1)); };
  };
  EXPECT_TRUE(conflict(read_many, set(many[9999])));
  EXPECT_FALSE(conflict(read_many, set(many[10000])));
}

TEST_F(ReadSetTest, ManyIndexValuesDoNotMeetOthers) {
  auto seek_many = [&](GraphTransaction& t) {
    for (int i = 100; i < 20'000; ++i) drain(*t.view().index_seek(index_, std::vector<Value>{Value::integer(i)}));
  };
  auto create = [&](int from, int to) {
    return [this, from, to](GraphTransaction& t) {
      for (int i = from; i < to; ++i) (void)t.create_node(std::vector<LabelId>{person_}, {{x_, Value::integer(i)}});
    };
  };
  EXPECT_TRUE(conflict(seek_many, create(19'999, 20'000)));
  EXPECT_FALSE(conflict(seek_many, create(20'000, 20'001)));
  EXPECT_FALSE(conflict(seek_many, create(20'000, 50'000)));
}

// A reader and a writer of the same items, after `others` terms of other items each.
struct SameItems {
  SameItems(size_t others_read, size_t others_written) {
    for (uint64_t i = 1; i <= others_read; ++i) read.read_entity(i << TermSet::kWordBits, false);
    for (uint64_t i = 1; i <= others_written; ++i) written.write_entity(i << TermSet::kWordBits, true);
  }
  ReadSet read;
  WriteSet written;
};

TEST(ReadProperties, RecordsExactlyItsEntities) {
  std::vector<uint64_t> ids = {700, kNoId, 3, 5, 3};
  for (uint64_t id = 60; id < 300; id += id % 7 == 0 ? 2 : 1) ids.push_back(id);
  ReadSet read;
  read.read_properties(ids, false, 4);
  for (uint64_t id = 0; id < 800; ++id) {
    WriteSet same_key, other_key;
    same_key.write_property(id, false, 4);
    other_key.write_property(id, false, 5);
    EXPECT_EQ(conflicts(read, same_key), std::ranges::count(ids, id) > 0) << id;
    EXPECT_FALSE(conflicts(read, other_key)) << id;
  }
}

TEST(CrowdedTerms, MissNoConflict) {
  for (const size_t others_read : {size_t{0}, TermSet::kCrowdedWords}) {
    for (const size_t others_written : {size_t{0}, TermSet::kCrowdedWords}) {
      const SameItems before(others_read, others_written);
      SameItems value = before, range = before, pair = before, apart = before;
      for (SameItems* each : {&value, &range, &apart}) each->written.write_index_key(1, "k", std::array{size_t{1}});
      for (SameItems* each : {&pair, &apart}) each->written.write_relationship(0, 1, 2);
      value.read.read_index_value(1, "k");
      range.read.read_index_range(1, "a", "z");
      pair.read.read_between(1, 2, 0);
      apart.read.read_index_value(2, "k");
      apart.read.read_between(3, 2, 0);
      for (const SameItems* each : {&value, &range, &pair, &apart})
        EXPECT_EQ(conflicts(each->read, each->written), each != &apart) << others_read << ", " << others_written;
    }
  }
}

TEST(CrowdedTerms, BeyondTheLimitMeetEverything) {
  const SameItems sets(TermSet::kMaxWords + 1, 1);
  EXPECT_TRUE(conflicts(sets.read, sets.written));
  EXPECT_FALSE(conflicts(sets.read, WriteSet()));
}

TEST_F(ReadSetTest, RelationshipsBetweenTwoNodes) {
  auto merge = [&](NodeId b) {
    return [this, b](GraphTransaction& t) {
      const TypeId types[] = {knows_};
      std::vector<RelationshipId> found;
      t.view().relationships_between(nodes_[2], b, Direction::kOutgoing, types, &found);
      EXPECT_TRUE(found.empty());
      (void)t.create_relationship(knows_, nodes_[2], b, {});
    };
  };
  EXPECT_TRUE(conflict(merge(nodes_[3]), merge(nodes_[3])));
  EXPECT_FALSE(conflict(merge(nodes_[3]), merge(nodes_[1])));
  auto reverse = [&](GraphTransaction& t) {
    const TypeId types[] = {knows_};
    std::vector<RelationshipId> found;
    t.view().relationships_between(nodes_[3], nodes_[2], Direction::kIncoming, types, &found);
  };
  EXPECT_TRUE(conflict(reverse, merge(nodes_[3])));
  EXPECT_FALSE(
      conflict(reverse, [&](GraphTransaction& t) { (void)t.create_relationship(likes_, nodes_[2], nodes_[3], {}); }));
}

TEST_F(ReadSetTest, NewNamesMeetOnlyWhoLookedForThem) {
  auto create = [&](const char* label, const char* key) {
    return [label, key](GraphTransaction& t) {
      const std::vector<LabelId> labels{t.label(label)};
      ASSERT_TRUE(t.create_node(labels, {{t.property_key(key), Value::integer(1)}}).ok());
    };
  };
  EXPECT_FALSE(conflict(create("New", "a"), create("New", "a")));
  EXPECT_FALSE(conflict(create("New", "a"), create("Other", "b")));
  auto look = [](GraphTransaction& t) { (void)t.view().catalog().label("Nobody"); };
  EXPECT_TRUE(conflict(look, create("Nobody", "a")));
  EXPECT_FALSE(conflict(look, create("New", "Nobody")));
  EXPECT_FALSE(conflict([](GraphTransaction& t) { (void)t.view().catalog().label("Person"); }, create("New", "a")));
  EXPECT_TRUE(conflict([](GraphTransaction& t) { (void)t.view().catalog().property_keys(); }, create("New", "a")));
  EXPECT_FALSE(conflict([](GraphTransaction& t) { (void)t.view().planning_catalog().labels(); }, create("New", "a")));
}

TEST_F(ReadSetTest, IndexesMeetOnlyWhoReadThem) {
  auto create = [&](GraphTransaction& t) {
    IndexDefinition index;
    index.name = "by_y";
    index.labels_or_types = {person_};
    index.keys = {y_};
    ASSERT_TRUE(t.create_index(index).ok());
  };
  auto drop = [](GraphTransaction& t) { ASSERT_TRUE(t.drop_index("by_x").ok()); };
  auto change = [&](GraphTransaction& t) { (void)t.set_node_property(nodes_[0], x_, Value::integer(9)); };
  const std::vector<Value> seven = {Value::integer(7)};
  auto seek = [&](GraphTransaction& t) { drain(*t.view().index_seek(index_, seven)); };
  EXPECT_FALSE(conflict(change, create));
  EXPECT_FALSE(conflict(change, drop));
  EXPECT_FALSE(conflict(seek, create));
  EXPECT_TRUE(conflict(seek, drop)) << "what is written from now on is not seen through it";
  EXPECT_TRUE(conflict(create, drop));
  EXPECT_TRUE(conflict(change, [&](GraphTransaction& t) {
    ConstraintDefinition exists;
    exists.name = "has_x";
    exists.kind = ConstraintKind::kExists;
    exists.label_or_type = person_;
    exists.keys = {x_};
    ASSERT_TRUE(t.create_constraint(exists).ok());
  }));
}

TEST_F(ReadSetTest, ARepetitionMakesTheSameIds) {
  const std::vector<LabelId> person{person_}, city{city_};
  auto make = [&](GraphTransaction& t) {
    NodeId a = t.create_node(person, {}).value(), b = t.create_node(city, {}).value();
    return std::tuple(a, b, t.create_relationship(knows_, a, b, {}).value());
  };
  auto first = graph_.begin(std::make_shared<ReadSet>());
  const auto ids = make(*first);
  auto again = graph_.begin();
  EXPECT_NE(make(*again), ids);
  again = graph_.begin();
  again->repeat_ids(first->given_ids());
  EXPECT_EQ(make(*again), ids);
  again->repeat_ids(nullptr);
  EXPECT_NE(make(*again), ids);
}

TEST_F(ReadSetTest, CatalogAndDropAll) {
  auto scan = [&](GraphTransaction& t) { (void)t.view().catalog().label("Nobody"); };
  EXPECT_TRUE(conflict(scan, [](GraphTransaction& t) { t.label("Nobody"); }));
  auto touch = [&](GraphTransaction& t) { t.view().node_property(nodes_[0], x_); };
  EXPECT_TRUE(conflict(touch, [](GraphTransaction& t) { EXPECT_TRUE(t.drop_all().ok()); }));
  EXPECT_FALSE(conflict([](GraphTransaction&) {}, [](GraphTransaction& t) { EXPECT_TRUE(t.drop_all().ok()); }));
}

}  // namespace
}  // namespace graft::graph
