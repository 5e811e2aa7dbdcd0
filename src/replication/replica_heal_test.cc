// Members that lost, or can no longer trust, their log or their store, and get well by themselves.

#include <cstring>
#include <set>

#include <gmock/gmock.h>

#include "base/checksum.h"
#include "graph/pages/layout.h"
#include "raft/log_file.h"
#include "replication/consensus/vote_file.h"
#include "replication/recovery/healing_advice.h"
#include "replication/test_replica.h"

namespace graft::replication {
namespace {

std::string content_of(const std::string& path) { return TestEnvironment::current().files().read_file(path).value(); }

// Writes in place, so that the file keeps its identity and is not taken for a copy.
void write_content(const std::string& path, const std::string& bytes) {
  const auto file = TestEnvironment::current().files().open(path, env::OpenMode::kCreate).value();
  EXPECT_TRUE(file->truncate(0).ok() && file->write_at(0, bytes).ok()) << path;
}

// Offsets of the contents of all whole extents of a page file but root records, of tables from one on:
// docs/internals/file-formats.md.
std::vector<size_t> extents_of(const std::string& bytes, storage::TableId first = 0) {
  std::vector<size_t> found;
  for (size_t at = 1 << 20; at + 32 < bytes.size(); at += 256) {
    uint64_t checksum = 0;
    uint32_t length = 0;
    uint32_t table = 0;
    std::memcpy(&checksum, &bytes[at], 8);
    std::memcpy(&length, &bytes[at + 16], 4);
    std::memcpy(&table, &bytes[at + 20], 4);
    if (length == 0 || at + 32 + length > bytes.size() || table == ~uint32_t{0}) continue;
    if (table < first) continue;
    if (checksum64(std::string_view(bytes).substr(at + 8, 24 + length), at + 32) == checksum) found.push_back(at + 32);
  }
  return found;
}

class HealTest : public ReplicaTest {
 protected:
  void start_three() {
    for (raft::MemberId id = 1; id <= 3; ++id) {
      TestNode& n = add(id, members(3));
      n.state_sums_interval = std::chrono::milliseconds(100);
      n.log_segment_bytes = 16 << 10;
      Status started = n.start();
      ASSERT_TRUE(started.ok()) << started.error().message;
    }
    write(100);
    ASSERT_TRUE(all_equal());
  }
  void write(int count) {
    for (int i = 0; i < count && !HasFailure(); ++i) write_somewhere(written_++);
  }
  bool all_equal() {
    return eventually([&] {
      std::string sums;
      for (auto& n : nodes_) {
        ReadVersion read = n->replica().applied();
        if (n->replica().status().state != ReplicaState::kServing || !read.version ||
            n->nodes() != static_cast<uint64_t>(written_))
          return false;
        if (sums.empty()) sums = n->sums();
        if (n->sums() != sums) return false;
        // From the pages themselves: this is also what meets damage.
        if (graph::recompute_state_sums(graph::GraphView(read.version)).to_string() != sums) return false;
      }
      return true;
    });
  }
  // A follower, stopped: it made a checkpoint then, and the others keep the log after it.
  TestNode& stopped_follower() {
    raft::MemberId lead = leader().id();
    for (auto& n : nodes_) {
      if (n->id() == lead) continue;
      n->stop();
      return *n;
    }
    std::abort();
  }
  void heals(TestNode& n) {
    write(50);
    Status started = n.start();
    ASSERT_TRUE(started.ok()) << started.error().message;
    EXPECT_TRUE(all_equal()) << describe_all();
    EXPECT_FALSE(exists(path(n, "healing")));
    EXPECT_TRUE(exists(path(n, "damaged-1")));
    // It is a member as before, also after the next start.
    n.kill();
    write(5);
    ASSERT_TRUE(n.start().ok());
    write(5);
    EXPECT_TRUE(all_equal()) << describe_all();
    EXPECT_FALSE(exists(path(n, "damaged-2")));
  }
  std::string describe_all() {
    std::string text;
    for (auto& n : nodes_) {
      ReplicaStatus s = n->replica().status();
      text += std::to_string(n->id()) + ": state " + std::to_string(static_cast<int>(s.state)) + " " + s.reason +
              " commit " + std::to_string(s.raft.commit) + "\n";
    }
    return text;
  }
  // Of a member that was stopped: a well formed store with something else in it.
  static void alter_state(const TestNode& n) {
    storage::StoreOptions options;
    options.map_reserve_bytes = uint64_t{1} << 30;
    auto store = storage::Store::open(files(), store_directory(n), options);
    ASSERT_TRUE(store.ok());
    storage::CheckpointMeta meta = (*store)->durable_meta();
    graph::IdAllocator ids{graph::GraphView((*store)->applied())};
    graph::GraphTransaction transaction((*store)->fork((*store)->applied()), ids, nullptr);
    transaction.set_system_record("foreign", "yes");
    (*store)->append_head(transaction.release_fork());
    (*store)->advance_applied();
    auto checkpoint = (*store)->begin_checkpoint((*store)->applied(), meta);
    ASSERT_TRUE(checkpoint.ok());
    while (!*(*checkpoint)->step(1 << 20)) {
    }
  }
  // Columns are not read at start.
  static void damage_columns(const TestNode& n) {
    std::string bytes = content_of(page_file(n));
    std::vector<size_t> extents = extents_of(bytes, static_cast<storage::TableId>(graph::LocalTable::kFixedEnd));
    ASSERT_FALSE(extents.empty());
    for (size_t at : extents) bytes[at] = static_cast<char>(bytes[at] ^ 1);
    write_content(page_file(n), bytes);
  }
  static std::unique_ptr<raft::LogFile> log_of(const TestNode& n) {
    return raft::LogFile::open(files(), path(n, "log")).value();
  }
  // As after checkpoints: the log of a stopped member begins after its last entry.
  static void drop_entries(const TestNode& n) {
    const std::unique_ptr<raft::LogFile> log = log_of(n);
    raft::HardState hard_state = log->hard_state();
    hard_state.commit = log->last_index();
    EXPECT_TRUE(log->reset(hard_state.commit, log->term(hard_state.commit).value(), hard_state).ok());
  }
  std::vector<TestNode*> others_than(const TestNode& n) {
    std::vector<TestNode*> others;
    for (auto& other : nodes_) {
      if (other.get() != &n) others.push_back(other.get());
    }
    return others;
  }
  void start_all() {
    for (auto& n : nodes_) ASSERT_TRUE(n->running() || n->start().ok());
  }
  static bool says(TestNode& n, const std::string& text) {
    return eventually([&] { return n.replica().status().reason.find(text) != std::string::npos; });
  }
  static std::string path(const TestNode& n, const std::string& name) { return n.directory() + "/" + name; }
  static std::string store_directory(const TestNode& n) {
    return path(n, "store/" + content_of(path(n, "store/CURRENT")));
  }
  static std::string page_file(const TestNode& n) { return store_directory(n) + "/pages.graft"; }
  static std::string first_segment(const TestNode& n) {
    return path(n, "log/" + files().list(path(n, "log")).value().front());
  }

  int64_t written_ = 0;
};

using RealHealTest = WithRealDoors<HealTest>;

TEST_F(HealTest, StoreThatCannotBeOpened) {
  start_three();
  TestNode& n = stopped_follower();
  std::string bytes = content_of(page_file(n));
  for (size_t at = 0; at < 8192; ++at) bytes[at] = static_cast<char>(bytes[at] ^ 0x55);  // both superblocks
  write_content(page_file(n), bytes);
  heals(n);
}

TEST_F(HealTest, DamagedPages) {
  start_three();
  TestNode& n = stopped_follower();
  std::string bytes = content_of(page_file(n));
  std::vector<size_t> extents = extents_of(bytes);
  ASSERT_FALSE(extents.empty());
  for (size_t at : extents) bytes[at] = static_cast<char>(bytes[at] ^ 1);
  write_content(page_file(n), bytes);
  heals(n);
}

TEST_F(RealHealTest, DamagedPagesAreMetWhileItServes) {
  start_three();
  TestNode& n = stopped_follower();
  damage_columns(n);
  ASSERT_TRUE(n.start().ok());
  ASSERT_TRUE(eventually([&] { return n.replica().status().state == ReplicaState::kServing; })) << describe_all();
  ReadVersion held = n.replica().applied();  // a reader of before keeps it, and is told that it means nothing any more
  EXPECT_FALSE(held.version.cancelled());
  graph::recompute_state_sums(graph::GraphView(held.version));
  EXPECT_TRUE(held.version.cancelled());
  ASSERT_TRUE(all_equal()) << describe_all();
  EXPECT_TRUE(exists(path(n, "damaged-1")));
  graph::recompute_state_sums(graph::GraphView(held.version));
  held = {};
  write(5);
  EXPECT_TRUE(all_equal()) << describe_all();
}

TEST_F(HealTest, DeletedLog) {
  start_three();
  TestNode& n = stopped_follower();
  remove_tree(path(n, "log"));
  heals(n);
}

TEST_F(HealTest, DeletedStore) {
  start_three();
  TestNode& n = stopped_follower();
  remove_tree(path(n, "store"));
  heals(n);
}

TEST_F(HealTest, DeletedLogAndStore) {
  start_three();
  TestNode& n = stopped_follower();
  remove_tree(path(n, "log"));
  remove_tree(path(n, "store"));
  heals(n);
}

TEST_F(HealTest, FileThatNamesTheStoreIsDamaged) {
  start_three();
  TestNode& n = stopped_follower();
  write_content(path(n, "store/CURRENT"), "nonsense");
  heals(n);
}

TEST_F(HealTest, DamageInTheMiddleOfTheLog) {
  start_three();
  TestNode& n = stopped_follower();
  std::string bytes = content_of(first_segment(n));
  bytes[100] = static_cast<char>(bytes[100] ^ 1);  // the first record: later ones tell that it had been synced
  write_content(first_segment(n), bytes);
  heals(n);
}

TEST_F(HealTest, NothingIsKnownOfWhatItPromised) {
  start_three();
  TestNode& n = stopped_follower();
  remove_tree(path(n, "log"));
  remove_tree(path(n, "vote"));
  Status started = n.start();
  ASSERT_FALSE(started.ok());
  EXPECT_EQ(started.error().code, ErrorCode::kCorruption);
  EXPECT_NE(started.error().message.find("removeRaftNode"), std::string::npos) << started.error().message;
}

TEST_F(HealTest, DirectoryOfAnEarlierVersionGetsAVoteFile) {
  start_three();
  TestNode& n = stopped_follower();
  VoteFile::Vote before = *decode_vote(content_of(path(n, "vote")));
  remove_tree(path(n, "vote"));
  ASSERT_TRUE(n.start().ok());
  EXPECT_TRUE(all_equal());
  n.kill();
  EXPECT_GE(decode_vote(content_of(path(n, "vote")))->term, before.term);
  ASSERT_TRUE(n.start().ok());
}

TEST_F(HealTest, LoneServerRefusesAndSaysWhatToDo) {
  TestNode& n = add(1, members(1));
  ASSERT_TRUE(n.start().ok());
  write(10);
  n.stop();
  remove_tree(path(n, "log"));
  Status started = n.start();
  ASSERT_FALSE(started.ok());
  EXPECT_NE(started.error().message.find("restore a backup"), std::string::npos) << started.error().message;
  EXPECT_TRUE(exists(page_file(n)));  // nothing was moved
}

TEST_F(HealTest, StateThatDiffers) {
  start_three();
  TestNode& n = stopped_follower();
  alter_state(n);
  heals(n);
}

// Two of three agree on another state than the third. Whoever leads: they do not heal at once, and agree in the end.
// (On which state depends on the old entries that each of them still has to apply.)
TEST_F(HealTest, StatesThatDifferOnMost) {
  start_three();
  for (auto& n : nodes_) n->stop();
  alter_state(node(0));
  alter_state(node(1));
  for (auto& n : nodes_) ASSERT_TRUE(n->start().ok());
  const auto agree = [&] {
    std::set<std::string> sums;
    for (auto& n : nodes_) {
      ReadVersion read = n->replica().applied();
      if (n->replica().status().state != ReplicaState::kServing || !read.version || read.doubtful) return false;
      sums.insert(graph::state_sums(graph::GraphView(read.version)).to_string());
    }
    return sums.size() == 1;
  };
  EXPECT_TRUE(eventually(agree, std::chrono::seconds(60))) << describe_all();
  write(5);
  EXPECT_TRUE(all_equal()) << describe_all();
}

// Two followers have the same altered state, and doubt the leader's sums. After 10 s the leader gives way to one of
// them, whose sums end both doubts. The former leader is then outvoted, and is the only member that has to heal.
class OutvotedLeaderTest : public HealTest {
 protected:
  void SetUp() override {
    start_three();
    outvoted_ = &leader();
    pass(std::chrono::milliseconds(300));  // the last sums are applied everywhere
    const std::vector<TestNode*> altered = others_than(*outvoted_);
    for (TestNode* n : altered) n->stop();
    outvoted_->kill();
    for (TestNode* n : altered) {
      alter_state(*n);
      n->election_ticks = 200;
    }
    start_all();
    for (TestNode* n : altered) ASSERT_TRUE(says(*n, "differs from the leader's")) << describe_all();
    const auto leads = [](TestNode* n) { return n->replica().applied().leading; };
    ASSERT_TRUE(eventually([&] { return std::ranges::any_of(altered, leads); }, kTestTimeout)) << describe_all();
    successor_ = altered[leads(altered[0]) ? 0 : 1];
    follower_ = altered[leads(altered[0]) ? 1 : 0];
  }
  void pass(env::Duration time) {
    for (const env::Duration end = environment_->now() + time; environment_->now() < end;) environment_->advance();
  }
  static ReleaseFlag new_flag() { return std::make_shared<std::atomic<bool>>(false); }
  void expect_only_the_outvoted_heals() {
    EXPECT_TRUE(eventually([&] { return exists(path(*outvoted_, "damaged-1")); }, std::chrono::seconds(3)))
        << describe_all();
    EXPECT_TRUE(all_equal()) << describe_all();
    for (TestNode* n : {successor_, follower_}) EXPECT_FALSE(exists(path(*n, "damaged-1"))) << "node " << n->id();
  }
  // The others report that they are past the first sums before `slow` has compared the second sums.
  void apply_late(TestNode& slow) {
    const ReleaseFlag applies = new_flag();
    slow.hang_apply(applies);
    pass(std::chrono::seconds(1));
    EXPECT_TRUE(slow.replica().applied().doubtful);
    EXPECT_TRUE(outvoted_->replica().applied().doubtful);
    *applies = true;
  }

  TestNode *outvoted_ = nullptr, *successor_ = nullptr, *follower_ = nullptr;
};

TEST_F(OutvotedLeaderTest, TheNewLeaderDoesNotHealOnAnOutdatedDoubt) {
  apply_late(*successor_);
  expect_only_the_outvoted_heals();
}

TEST_F(OutvotedLeaderTest, AFollowerDoesNotHealOnAnOutdatedDoubt) {
  apply_late(*follower_);
  expect_only_the_outvoted_heals();
}

// The follower's raft role learns the last applied index while the doubt still caps the report, and no entry follows.
TEST_F(OutvotedLeaderTest, AnIdleClusterHealsWhenADoubtEndsAfterTheLastReport) {
  constexpr auto kSeveralTicks = std::chrono::milliseconds(100);
  const ReleaseFlag applies = new_flag(), ticks = new_flag(), reports = new_flag();
  follower_->hang_apply(applies);
  pass(3 * kSeveralTicks);
  follower_->hang_raft(ticks);
  pass(kSeveralTicks);
  // The waiting timer posts the tick, and the tick posts the report. The inner task runs between those two.
  follower_->post_to_raft([&] {
    follower_->post_to_raft([&] {
      follower_->hang_raft(reports);
      *applies = true;
    });
  });
  *ticks = true;
  pass(2 * kSeveralTicks);
  EXPECT_TRUE(follower_->replica().applied().doubtful);
  EXPECT_EQ(follower_->replica().applied().position.index, successor_->replica().status().log_last);
  *reports = true;
  expect_only_the_outvoted_heals();
}

// The parameter is the number of later writes, which make the new leader's log shorter or longer than the former one's.
class LostWritesTest : public HealTest, public ::testing::WithParamInterface<int> {};

TEST_P(LostWritesTest, AMemberWithOtherCommittedEntriesSaysSoAndKeepsThem) {
  start_three();
  TestNode &behind = stopped_follower(), &former = leader();
  TestNode& forgetful = node(6 - behind.id() - former.id() - 1);
  const auto segments = [&] { return files().list(path(forgetful, "log")).value(); };
  std::map<std::string, std::string> saved;
  for (const std::string& name : segments()) saved[name] = content_of(path(forgetful, "log/" + name));
  for (int i = 0; i < 30; ++i) write_somewhere(i);
  for (auto& n : nodes_) n->kill();
  for (const std::string& name : segments()) {
    if (saved.contains(name)) write_content(path(forgetful, "log/" + name), saved[name]);
    else ASSERT_TRUE(files().remove(path(forgetful, "log/" + name)).ok());
  }
  const raft::LogIndex kept = std::max(log_of(behind)->last_index(), log_of(forgetful)->last_index());
  for (auto& n : nodes_) n->state_sums_interval = std::chrono::hours(1);
  ASSERT_TRUE(behind.start().ok() && forgetful.start().ok());
  write(GetParam());
  ASSERT_TRUE(former.start().ok());
  EXPECT_TRUE(eventually([&] { return exists(path(former, "diverged")); })) << describe_all();
  EXPECT_EQ(former.replica().status().state, ReplicaState::kFailed);
  EXPECT_FALSE(exists(path(former, "damaged-1")));
  const auto names_them = [&](const Problem& p) {
    return p.cause.find(std::to_string(kept + 1) + " to ") != p.cause.npos;
  };
  EXPECT_TRUE(eventually([&] { return std::ranges::any_of(behind.replica().problems().list, names_them); }));
}

INSTANTIATE_TEST_SUITE_P(LaterWrites, LostWritesTest, testing::Values(1, 100));

TEST_F(HealTest, WaitsForALeaderAndSaysSo) {
  start_three();
  TestNode& n = stopped_follower();
  remove_tree(path(n, "log"));
  for (auto& other : nodes_) other->kill();
  ASSERT_TRUE(n.start().ok());
  ASSERT_TRUE(eventually([&] { return n.replica().status().reason.find("waits for a leader") != std::string::npos; }))
      << n.replica().status().reason;
  EXPECT_EQ(n.replica().status().state, ReplicaState::kHealing);
  EXPECT_FALSE(n.read(false).ok());
  for (auto& other : nodes_) {
    if (other.get() == &n) continue;
    ASSERT_TRUE(other->start().ok());
  }
  write(5);
  EXPECT_TRUE(all_equal()) << describe_all();
}

TEST_F(HealTest, BeginsAnewAfterACrashOnTheWay) {
  start_three();
  TestNode& n = stopped_follower();
  remove_tree(path(n, "log"));
  for (int i = 0; i < 5; ++i) {  // at whatever point it is then
    ASSERT_TRUE(n.start().ok());
    write(1 + i * 3);
    n.kill();
  }
  write(5);
  ASSERT_TRUE(n.start().ok());
  EXPECT_TRUE(all_equal()) << describe_all();
}

// One of them finds its damage only when it is asked for its pages, or when they are read.
TEST_F(HealTest, PagesOfTwoWhileTheThirdIsBehind) {
  start_three();
  const std::vector<TestNode*> damaged = others_than(stopped_follower());
  write(30);
  for (TestNode* n : damaged) n->stop();
  remove_tree(path(*damaged[0], "store"));
  damage_columns(*damaged[1]);
  start_all();
  EXPECT_TRUE(all_equal()) << describe_all();
  write(5);
  EXPECT_TRUE(all_equal()) << describe_all();
  for (TestNode* n : damaged) {
    EXPECT_TRUE(exists(path(*n, "damaged-1/store")));
    EXPECT_FALSE(exists(path(*n, "damaged-1/log")));
    EXPECT_FALSE(exists(path(*n, "healing")));
  }
}

// The whole member has the entries that the others have dropped, but has not heard that they are committed, and its log
// is too short for it to be elected.
TEST_F(HealTest, PagesOfTwoWhileTheThirdDoesNotKnowWhatIsCommitted) {
  start_three();
  TestNode& whole = stopped_follower();
  const std::vector<TestNode*> damaged = others_than(whole);
  write(30);
  for (TestNode* n : damaged) n->stop();
  {
    const std::unique_ptr<raft::LogFile> behind = log_of(whole);
    const raft::LogIndex first = behind->last_index() + 1, last = first + 10;
    for (TestNode* n : damaged) {
      const std::unique_ptr<raft::LogFile> log = log_of(*n);
      raft::HardState hard_state = log->hard_state();
      if (behind->last_index() < last) {
        const raft::HardState uninformed{hard_state.term, 0, behind->hard_state().commit};
        ASSERT_TRUE(behind->append(log->entries(first, last + 1, SIZE_MAX).value(), &uninformed).ok());
        ASSERT_TRUE(behind->sync().ok());
      }
      const std::vector<raft::LogEntry> rest = log->entries(last + 1, log->last_index() + 1, SIZE_MAX).value();
      ASSERT_TRUE(log->reset(last, log->term(last).value(), {hard_state.term, hard_state.vote, last}).ok());
      ASSERT_TRUE(log->append(rest, &hard_state).ok());
      ASSERT_TRUE(log->sync().ok());
      remove_tree(path(*n, "store"));
    }
  }
  start_all();
  EXPECT_TRUE(all_equal()) << describe_all();
}

// It takes entries, but no snapshot.
class CrampedDisk final : public env::DiskMeter {
 public:
  Result<env::DiskSpace> space(const std::string&) override { return env::DiskSpace{1000, 2000}; }
  Result<std::string> file_identity(const std::string& path) override {
    return SimulatedEnvironment::current().files().file_identity(path);
  }
};

TEST_F(HealTest, VotesAndAppendsWithoutPages) {
  start_three();
  TestNode& n = stopped_follower();
  const std::vector<TestNode*> whole = others_than(n);
  for (TestNode* other : whole) other->stop();
  remove_tree(path(n, "store"));
  static CrampedDisk disk;
  n.disk = &disk;
  ASSERT_TRUE(n.start().ok());
  ASSERT_TRUE(whole[0]->start().ok());
  write(50);  // only with its vote and its acknowledgements
  EXPECT_EQ(n.replica().status().state, ReplicaState::kHealing);
  EXPECT_FALSE(n.read(false).ok());
  EXPECT_TRUE(says(n, "needs disk space")) << n.replica().status().reason;
  n.kill();
  n.disk = nullptr;
  start_all();
  EXPECT_TRUE(all_equal()) << describe_all();
}

TEST_F(HealTest, PagesOfOneAndLogOfAnother) {
  start_three();
  for (auto& n : nodes_) n->stop();
  remove_tree(path(node(0), "store"));
  remove_tree(path(node(1), "log"));
  start_all();
  EXPECT_TRUE(all_equal()) << describe_all();
}

TEST_F(HealTest, PagesOfAllAndItSaysSo) {
  start_three();
  for (auto& n : nodes_) n->stop();
  for (auto& n : nodes_) remove_tree(path(*n, "store"));
  start_all();
  for (auto& n : nodes_) EXPECT_TRUE(says(*n, "no member has whole pages: restore a backup")) << describe_all();
}

TEST_F(HealTest, PagesThatNoLogContinuesAreNotTaken) {
  start_three();
  TestNode& whole = stopped_follower();
  const std::vector<TestNode*> damaged = others_than(whole);
  write(30);
  for (TestNode* n : damaged) n->stop();
  for (TestNode* n : damaged) {
    drop_entries(*n);
    remove_tree(path(*n, "store"));
  }
  start_all();
  for (TestNode* n : damaged)
    EXPECT_TRUE(says(*n, "lgraph_backup recover on node " + std::to_string(whole.id()))) << describe_all();
  EXPECT_NE(whole.replica().status().raft.role, raft::Role::kLeader);
}

// An earlier version was started while the pages healed: it has set the log aside, and begun an empty one.
TEST_F(HealTest, LogThatWasSetAsideIsNotTakenForKept) {
  start_three();
  TestNode& n = stopped_follower();
  for (auto& other : nodes_) other->kill();
  write_content(path(n, "healing"), encode_healing_note({"a reason", "damaged-1", {}, true}));
  ASSERT_TRUE(files().create_directories(path(n, "damaged-1")).ok());
  ASSERT_TRUE(files().rename(path(n, "log"), path(n, "damaged-1/log")).ok());
  log_of(n);
  ASSERT_TRUE(n.start().ok());
  EXPECT_TRUE(says(n, "waits for a leader")) << n.replica().status().reason;
}

TEST(HealingAdvice, NamesWhatTheOperatorHasToDo) {
  using Lack = HealAnswer::Lack;
  const std::vector<Member> three{{.id = 1}, {.id = 2}, {.id = 3}};
  const auto advice = [&](const HealRequest& request, Lack second, std::optional<Lack> third) {
    HealAnswers answers;
    answers.emplace(2, HealAnswer{.lack = second});
    if (third) answers.emplace(3, HealAnswer{.lack = *third});
    return healing_advice(1, request, three, answers);
  };
  using ::testing::HasSubstr;
  const HealRequest pages{raft::LogEnd{1, 1}}, log;
  EXPECT_EQ(advice(pages, Lack::kPages, Lack::kNone), "");
  EXPECT_THAT(advice(pages, Lack::kPages, std::nullopt), HasSubstr("needs node 3"));
  EXPECT_THAT(advice(pages, Lack::kPages, Lack::kLog), HasSubstr("no member has whole pages"));
  EXPECT_THAT(advice(pages, Lack::kEntries, Lack::kPages), HasSubstr("recover on node 2"));
  EXPECT_EQ(advice(log, Lack::kPages, Lack::kNone), "");
  EXPECT_THAT(advice(log, Lack::kNone, std::nullopt), HasSubstr("needs node 3"));
  EXPECT_THAT(advice(log, Lack::kLog, Lack::kNone), HasSubstr("2 of 3 voters have lost their logs"));
  EXPECT_THAT(advice(log, Lack::kLog, Lack::kNone), HasSubstr("recover on node 3"));
}

TEST(HealingMessages, RoundTrip) {
  Member one{.id = 1, .ip = "10.0.0.1", .bolt_port = 1, .bolt_raft_port = 2, .incarnation = "ab"};
  HealingNote note{"a reason", "damaged-3", {one, one}, true};
  auto decoded = decode_healing_note(encode_healing_note(note));
  ASSERT_TRUE(decoded.ok());
  EXPECT_EQ(*decoded, note);
  std::string bytes = encode_healing_note(note);
  bytes[20] ^= 1;
  EXPECT_FALSE(decode_healing_note(bytes).ok());
  HealAnswer answer;
  answer.kind = HealAnswer::Kind::kOffer;
  answer.self = one;
  answer.members = {one};
  answer.index = 7;
  answer.data = "x";
  std::string encoded = encode_heal_answer(answer);
  ASSERT_TRUE(decode_heal_answer(encoded).ok());
  EXPECT_EQ(decode_heal_answer(encoded)->index, 7u);
  for (size_t n = 0; n < encoded.size(); ++n) EXPECT_FALSE(decode_heal_answer(encoded.substr(0, n)).ok()) << n;
  answer.lack = HealAnswer::Lack::kEntries;
  EXPECT_EQ(decode_heal_answer(encode_heal_answer(answer))->lack, answer.lack);
  EXPECT_TRUE(encode_heal_answer(answer).starts_with(encoded));  // earlier versions read no further
  EXPECT_EQ(encode_heal_request({}), "");                        // as they ask
  EXPECT_EQ(decode_heal_request(encode_heal_request({raft::LogEnd{3, 700}}))->before_log, (raft::LogEnd{3, 700}));
  EXPECT_FALSE(decode_vote("graft vote 1\n").ok());
}

}  // namespace
}  // namespace graft::replication
