// Entries that members cannot apply.

#include "raft/log_file.h"
#include "replication/commit/envelope.h"
#include "replication/recovery/data_directory.h"
#include "replication/test_replica.h"

namespace graft::replication {
namespace {

class DoubtTest : public ReplicaTest {
 protected:
  // Programs of the previous release, and a graph of five nodes.
  void start_three() {
    for (raft::MemberId id = 1; id <= 3; ++id) {
      add(id, members(3)).newest_format = kPreviousFormat;
      ASSERT_TRUE(nodes_.back()->start().ok());
    }
    for (int i = 0; i < 5; ++i) write_somewhere(i);
    ASSERT_TRUE(eventually([&] { return everybody_has(5); }));
  }
  bool everybody_has(uint64_t nodes) {
    for (auto& n : nodes_) {
      if (!n->replica().applied().version || n->nodes() != nodes) return false;
    }
    return true;
  }
  // All are down: each log gets the same entry, as if it had been replicated just before.
  raft::LogIndex append_everywhere(const std::string& bytes) {
    raft::LogIndex last = 0;
    raft::Term term = 0;
    std::vector<std::unique_ptr<raft::LogFile>> logs;
    for (auto& n : nodes_) {
      logs.push_back(raft::LogFile::open(files(), n->directory() + "/log").value());
      last = std::max(last, logs.back()->last_index());
      term = std::max(term, logs.back()->term(logs.back()->last_index()).value());
    }
    std::vector<raft::LogEntry> missing;
    for (auto& log : logs) {
      if (log->last_index() == last) missing = log->entries(log->first_index(), last + 1, SIZE_MAX).value();
    }
    missing.push_back(raft::LogEntry{last + 1, term, raft::EntryKind::kNormal, bytes, ""});
    for (auto& log : logs) {
      std::vector<raft::LogEntry> tail;
      for (const raft::LogEntry& entry : missing) {
        if (entry.index > log->last_index()) tail.push_back(entry);
      }
      EXPECT_TRUE(log->append(tail, nullptr).ok());
      EXPECT_TRUE(log->sync().ok());
    }
    return last + 1;
  }
  bool names(TestNode& n, const std::string& text) {
    return n.replica().status().reason.find(text) != std::string::npos;
  }
};

TEST_F(DoubtTest, AnEntryOfANewerProgramWaitsForOne) {
  start_three();
  for (auto& n : nodes_) n->kill();
  Envelope newer;
  newer.format = kNewestFormat;  // changes nothing: it is on top of nothing
  const raft::LogIndex index = append_everywhere(encode_envelope(newer));
  for (auto& n : nodes_) ASSERT_TRUE(n->start().ok());
  for (auto& n : nodes_) {
    ASSERT_TRUE(eventually([&] { return names(*n, "log entry " + std::to_string(index) + " cannot be applied"); }))
        << n->replica().status().reason;
    EXPECT_EQ(n->replica().status().state, ReplicaState::kServing);
    EXPECT_EQ(n->nodes(), 5u);
    EXPECT_TRUE(n->read(false).ok());
    EXPECT_FALSE(n->read(true).ok());
  }
  auto refused = leader().write(create_node("person", 9));  // it votes: there is a leader
  ASSERT_FALSE(refused.ok());
  EXPECT_NE(refused.error().message.find("cannot be applied"), std::string::npos) << refused.error().message;

  // One after another gets a program that can. Nobody was emptied.
  for (auto& n : nodes_) {
    n->kill();
    n->newest_format = kNewestFormat;
    ASSERT_TRUE(n->start().ok());
    ASSERT_TRUE(eventually([&] { return n->replica().applied().position.index >= index; }))
        << n->replica().status().reason;
    EXPECT_FALSE(exists(n->directory() + "/damaged-1"));
  }
  write_somewhere(5);
  EXPECT_TRUE(eventually([&] { return everybody_has(6); }));
}

TEST_F(DoubtTest, AnEntryThatNobodyCanApplyEmptiesNobody) {
  start_three();
  for (auto& n : nodes_) n->kill();
  append_everywhere(std::string("\x01\x63", 2));  // no such kind
  for (auto& n : nodes_) ASSERT_TRUE(n->start().ok());
  for (auto& n : nodes_) {
    ASSERT_TRUE(eventually([&] { return names(*n, "cannot be applied"); })) << n->replica().status().reason;
    EXPECT_TRUE(n->read(false).ok());
    EXPECT_EQ(n->nodes(), 5u);
    EXPECT_EQ(n->replica().status().state, ReplicaState::kServing);
    EXPECT_FALSE(exists(n->directory() + "/damaged-1"));
  }
}

}  // namespace
}  // namespace graft::replication
