#pragma once

// Whole replicas in one process, each with a directory of its own. test_environment.h provides their doors.

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "replication/replica.h"
#include "replication/test_environment.h"

namespace graft::replication {

constexpr auto kTestTimeout = std::chrono::seconds(30);

inline bool eventually(const std::function<bool()>& condition, std::chrono::seconds limit = std::chrono::seconds(15)) {
  TestEnvironment& environment = TestEnvironment::current();
  const env::Duration end = environment.now() + limit;
  while (!condition()) {
    if (environment.now() > end) return false;
    environment.advance();
  }
  return true;
}

// Waits for a callback's value; a test fails rather than hangs.
template <class T>
class Awaited {
 public:
  std::function<void(T)> callback() {
    return [state = state_](T value) {
      std::lock_guard lock(state->mutex);
      state->value.emplace(std::move(value));
    };
  }
  T get() {
    TestEnvironment::current().advance();  // a loop of calls that are answered at once must not stop simulated time
    const auto has_value = [&] {
      std::lock_guard lock(state_->mutex);
      return state_->value.has_value();
    };
    if (!eventually(has_value, kTestTimeout)) {
      ADD_FAILURE() << "no callback in time";
      std::abort();
    }
    return std::move(*state_->value);
  }

 private:
  struct State {
    std::mutex mutex;
    std::optional<T> value;
  };
  std::shared_ptr<State> state_ = std::make_shared<State>();
};

// A ClientWrite built from a lambda.
class TestWork final : public ClientWrite {
 public:
  using Body = std::function<Result<Outcome>(graph::GraphTransaction&, bool with_budget)>;
  explicit TestWork(Body body) : body_(std::move(body)) {}
  Result<Outcome> run(graph::GraphTransaction& transaction, Budget budget) override {
    return body_(transaction, budget == Budget::kLane);
  }

 private:
  Body body_;
};

inline std::shared_ptr<ClientWrite> create_node(std::string label, int64_t number) {
  return std::make_shared<TestWork>(
      [label = std::move(label), number](graph::GraphTransaction& t, bool) -> Result<ClientWrite::Outcome> {
        std::vector<graph::LabelId> labels{t.label(label)};
        GRAFT_TRY_ASSIGN(graph::NodeId id,
                         t.create_node(labels, {{t.property_key("number"), graph::Value::integer(number)}}));
        static_cast<void>(id);
        return ClientWrite::Outcome::kDone;
      });
}

class TestNode {
 public:
  TestNode(const std::string& root, raft::MemberId id, std::vector<Member> peers)
      : directory_(root + "/node" + std::to_string(id)), id_(id), peers_(std::move(peers)) {}
  ~TestNode() { kill(); }

  Status start() {
    kill();  // a failed start leaves its process behind
    ReplicaOptions options;
    options.directory = directory_;
    for (const Member& member : peers_) {
      if (member.id == id_) options.self = member;
    }
    process_ = TestEnvironment::current().spawn(options.self);
    options.initial_peers = peers_;
    options.raft_listen = env::Address{options.self.ip, options.self.bolt_raft_port};
    options.checkpoint_interval = checkpoint_interval;
    options.metrics = metrics = std::make_shared<MemberMetrics>();
    options.max_in_index_slice = max_in_index_slice;
    options.large_bytes = large_bytes;
    options.election_ticks = election_ticks;
    options.state_sums_interval = state_sums_interval;
    options.log_segment_bytes = log_segment_bytes;
    options.newest_format = newest_format;
    options.disk = disk != nullptr ? disk : &process_->disk();
    options.disk_reserve_bytes = 64 << 10;
    options.store.map_reserve_bytes = uint64_t{1} << 30;  // several members share the address space of a sanitizer
    options.store.min_cold_bytes = min_cold_bytes;
    GRAFT_TRY_ASSIGN(replica_, process_->start(options));
    return {};
  }
  // Simulates a process crash; data already handed to the kernel survives.
  void kill() {
    if (!process_) return;
    process_->kill();
    replica_.reset();
    process_.reset();
  }
  void stop() {
    Awaited<bool> stopped;
    replica_->stop([done = stopped.callback()] { done(true); });
    stopped.get();
    kill();
  }

  // These block the writing or the applying of log entries until `released` is true.
  void hang_log(const ReleaseFlag& released) { SimulatedEnvironment::hang(*process_, process_->roles().log, released); }
  void hang_apply(const ReleaseFlag& released) {
    SimulatedEnvironment::hang(*process_, process_->roles().apply, released);
  }

  void hang_workers(const ReleaseFlag& released) {
    SimulatedEnvironment::hang(*process_, process_->roles().worker, released);
  }
  void hang_raft(const ReleaseFlag& released) {
    SimulatedEnvironment::hang(*process_, process_->roles().raft, released);
  }
  void post_to_raft(env::Task task) { process_->roles().raft.post(std::move(task)); }

  Replica& replica() { return *replica_; }
  bool running() const { return replica_ != nullptr; }
  raft::MemberId id() const { return id_; }
  const std::string& directory() const { return directory_; }

  Result<CommitOutcome> write(std::shared_ptr<ClientWrite> work) {
    Awaited<Result<CommitOutcome>> outcome;
    replica_->autocommit(std::move(work), outcome.callback());
    return outcome.get();
  }
  Result<ReadVersion> read(bool linearizable, std::vector<std::string> bookmarks = {}) {
    Awaited<Result<ReadVersion>> version;
    ReadRequest request;
    request.linearizable = linearizable;
    request.bookmarks = std::move(bookmarks);
    request.timeout = std::chrono::seconds(10);
    replica_->read(std::move(request), version.callback());
    return version.get();
  }
  Result<std::unique_ptr<ForkTransaction>> begin() {
    // std::function must be copyable, so the result is moved through a shared slot.
    auto place = std::make_shared<std::optional<Result<std::unique_ptr<ForkTransaction>>>>();
    Awaited<bool> ready;
    replica_->begin({}, [place, done = ready.callback()](Result<std::unique_ptr<ForkTransaction>> t) {
      place->emplace(std::move(t));
      done(true);
    });
    ready.get();
    return std::move(**place);
  }
  Result<CommitOutcome> commit(std::unique_ptr<ForkTransaction> transaction,
                               std::shared_ptr<ClientWrite> again = nullptr) {
    Awaited<Result<CommitOutcome>> outcome;
    replica_->commit(std::move(transaction), std::move(again), outcome.callback());
    return outcome.get();
  }
  uint64_t nodes() { return graph::GraphView(replica_->applied().version).node_count(); }
  std::string sums() { return graph::state_sums(graph::GraphView(replica_->applied().version)).to_string(); }

  std::shared_ptr<MemberMetrics> metrics;  // since the last start
  env::Duration checkpoint_interval = std::chrono::seconds(60);
  uint64_t max_in_index_slice = 1 << 20;
  uint64_t large_bytes = 2 << 20;
  uint64_t min_cold_bytes = storage::StoreOptions().min_cold_bytes;
  uint32_t election_ticks = TestEnvironment::current().election_ticks();
  env::Duration state_sums_interval = std::chrono::seconds(10);
  uint64_t log_segment_bytes = 64 << 20;
  FormatVersion newest_format = kNewestFormat;
  env::DiskMeter* disk = nullptr;  // null: the environment's disk

 private:
  std::string directory_;
  raft::MemberId id_;
  std::vector<Member> peers_;
  std::unique_ptr<TestProcess> process_;
  std::unique_ptr<Replica> replica_;
};

class ReplicaTest : public ::testing::Test {
 protected:
  void TearDown() override { nodes_.clear(); }

  static env::FileSystem& files() { return TestEnvironment::current().files(); }
  static bool exists(const std::string& path) { return files().exists(path).value(); }
  static void remove_tree(const std::string& path) {
    EXPECT_TRUE(exists(path) && files().remove_tree(path).ok()) << path;
  }

  static Member member(raft::MemberId id) {
    Member m;
    m.id = id;
    m.ip = "127.0.0." + std::to_string(100 + id);
    m.bolt_port = TestEnvironment::current().first_port();
    m.bolt_raft_port = static_cast<uint16_t>(m.bolt_port + 1);
    return m;
  }
  static std::vector<Member> members(size_t count) {
    std::vector<Member> all;
    for (size_t i = 1; i <= count; ++i) all.push_back(member(i));
    return all;
  }
  TestNode& add(raft::MemberId id, std::vector<Member> peers) {
    nodes_.push_back(std::make_unique<TestNode>(environment_->root(), id, std::move(peers)));
    return *nodes_.back();
  }
  TestNode& node(size_t i) { return *nodes_[i]; }

  // The node that reports itself as leader. Fails the test on timeout.
  TestNode& leader() {
    TestNode* found = nullptr;
    bool ok = eventually([&] {
      for (auto& n : nodes_) {
        if (n->running() && n->replica().leader_hint() == n->id() &&
            n->replica().status().raft.role == raft::Role::kLeader)
          found = n.get();
      }
      return found != nullptr;
    });
    if (!ok) {
      for (auto& n : nodes_) {
        if (!n->running()) continue;
        ReplicaStatus status = n->replica().status();
        ADD_FAILURE() << "node " << n->id() << ": " << status.reason << " term " << status.raft.term << " leader "
                      << status.raft.leader << " commit " << status.raft.commit << " applied " << status.raft.applied
                      << " log " << status.log_first << "-" << status.log_last;
      }
      std::abort();
    }
    return *found;
  }

  // Creates exactly one node on the current leader, even if the leader changes meanwhile.
  CommitOutcome write_somewhere(int64_t number) {
    const int64_t serial = ++writes_;
    bool outcome_unknown = false;
    const auto end = environment_->now() + kTestTimeout;
    while (environment_->now() < end) {
      const auto create = [=](graph::GraphTransaction& t, bool) -> Result<ClientWrite::Outcome> {
        const std::vector<graph::LabelId> labels{t.label("person")};
        const graph::PropertyKeyId key = t.property_key("serial");
        if (outcome_unknown && has_node(t.view(), labels[0], key, serial)) return ClientWrite::Outcome::kDone;
        GRAFT_TRY(t.create_node(
            labels, {{t.property_key("number"), graph::Value::integer(number)}, {key, graph::Value::integer(serial)}}));
        return ClientWrite::Outcome::kDone;
      };
      Result<CommitOutcome> outcome = leader().write(std::make_shared<TestWork>(create));
      if (outcome.ok()) return std::move(*outcome);
      const ErrorCode code = outcome.error().code;
      EXPECT_TRUE(is_retryable(code) || code == ErrorCode::kUnknownOutcome) << outcome.error().message;
      outcome_unknown |= code == ErrorCode::kUnknownOutcome;
    }
    ADD_FAILURE() << "no write in time";
    return {};
  }

  std::unique_ptr<TestEnvironment> environment_ = std::make_unique<SimulatedEnvironment>();
  std::vector<std::unique_ptr<TestNode>> nodes_;

 private:
  static bool has_node(const graph::GraphView& view, graph::LabelId label, graph::PropertyKeyId key, int64_t value) {
    std::vector<graph::NodeId> id(1);
    for (const auto cursor = view.scan_nodes(label); cursor->next(id) > 0;) {
      const graph::Value found = view.node_property(id[0], key);
      if (!found.is_null() && found.as_integer() == value) return true;
    }
    return false;
  }

  int64_t writes_ = 0;
};

// A fixture whose replicas have real threads, sockets and files.
template <class Fixture>
class WithRealDoors : public Fixture {
 protected:
  WithRealDoors() {
    this->environment_.reset();
    this->environment_ = std::make_unique<RealEnvironment>();
  }
};

}  // namespace graft::replication
