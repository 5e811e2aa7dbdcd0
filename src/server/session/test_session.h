#pragma once

// One session with a connection, a replica and an engine that the test scripts.

#include <charconv>
#include <filesystem>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>
#include <unistd.h>

#include "env/posix/file_system.h"
#include "env/posix/random.h"
#include "server/bolt/test_messages.h"
#include "server/session/session.h"
#include "testing/fake_connection.h"
#include "testing/manual_runner.h"
#include "testing/test_directory.h"

namespace graft::server {

// "ROWS n": n rows of one integer; "WRITE": a write; "HANG": runs until cancelled; "FAIL": fails when run; else a
// syntax error.
class FakePrepared final : public cypher::PreparedQuery {
 public:
  explicit FakePrepared(std::string text) : text(std::move(text)) {
    if (!this->text.starts_with("WRITE")) columns_ = {"x"};
  }
  const std::vector<std::string>& columns() const override { return columns_; }
  cypher::QueryMode mode() const override {
    return text.starts_with("EXPLAIN") ? cypher::QueryMode::kExplain : cypher::QueryMode::kNormal;
  }
  cypher::QueryType type() const override {
    return text.starts_with("WRITE") ? cypher::QueryType::kWrite : cypher::QueryType::kRead;
  }
  bool is_server_call() const override { return false; }
  bool expects_large_write() const override { return false; }
  const std::vector<cypher::Notification>& notifications() const override { return notifications_; }
  cypher::PlanDescription plan() const override { return {"ProduceResults", {}, {}, {}}; }
  const std::string text;

 private:
  std::vector<std::string> columns_;
  std::vector<cypher::Notification> notifications_;
};

class FakeExecution final : public cypher::Execution {
 public:
  explicit FakeExecution(const FakePrepared& query) : query_(query) {
    if (query.text.starts_with("ROWS ")) std::from_chars(&query.text[5], &query.text[query.text.size()], left_);
  }
  Result<cypher::RowBatch> next(size_t max_rows, bool* done) override {
    if (cancelled_) return Error{ErrorCode::kCancelled, "cancelled"};
    if (query_.text.starts_with("FAIL")) return Error{ErrorCode::kArithmetic, "division by zero"};
    cypher::RowBatch batch;
    batch.columns = query_.columns().size();
    for (; left_ > 0 && batch.values.size() < max_rows; --left_) batch.values.push_back(Value::integer(left_));
    *done = left_ <= 0 && query_.text != "HANG";
    if (query_.text == "HANG") batch.values.assign(200, Value::integer(1));
    return batch;
  }
  void cancel(ErrorCode) override { cancelled_ = true; }
  cypher::PlanDescription profile() const override { return {}; }

 private:
  const FakePrepared& query_;
  int left_ = 0;
  bool cancelled_ = false;
};

class FakeEngine final : public cypher::QueryEngine {
 public:
  std::variant<Prepared, cypher::QueryError> prepare(std::string_view text, const graph::GraphView&, cypher::Planning*,
                                                     bool) override {
    for (const char* word : {"ROWS ", "WRITE", "HANG", "FAIL", "EXPLAIN"}) {
      if (text.starts_with(word)) return known_[std::string(text)] = std::make_shared<FakePrepared>(std::string(text));
    }
    return cypher::QueryError{ErrorCode::kSyntax, "bad", {}};
  }
  Prepared find_prepared(std::string_view text, const graph::GraphView&, bool) override {
    const auto found = known_.find(text);
    return found == known_.end() ? nullptr : found->second;
  }
  std::unique_ptr<cypher::Execution> start(Prepared query, const graph::GraphView&, graph::GraphMutations*,
                                           cypher::ExecutionOptions) override {
    return std::make_unique<FakeExecution>(static_cast<const FakePrepared&>(*query));
  }

 private:
  std::map<std::string, Prepared, std::less<>> known_;
};

class FakeReplica final : public replication::Replica {
 public:
  explicit FakeReplica(storage::Store& store) : store_(store) {}
  raft::MemberId self() const override { return self_id; }
  replication::ReplicaStatus status() const override {
    replication::ReplicaStatus s;
    s.state = replication::ReplicaState::kServing;
    s.members = {{1, "10.0.0.1", 7687, 9093}, {2, "10.0.0.2", 7687, 9093}, {3, "::1", 7687, 9093}};
    s.self = self_id;
    s.leader = leader;
    s.starting = starting;
    return s;
  }
  std::vector<replication::MemberHealth> health() const override { return {}; }
  std::vector<replication::ClusterEvent> events() const override { return {}; }
  replication::ClusterProblems problems() const override { return {}; }
  raft::MemberId leader_hint() const override { return leader; }
  bool leads_alone() const override { return false; }
  bool routes_may_be_stale() const override { return false; }
  void erase_deleted(std::unique_ptr<replication::ForkTransaction>, bool, std::function<void(Status)>) override {}
  replication::QuorumLatency latency() const override { return {}; }
  std::optional<env::Duration> cluster_time() const override { return std::nullopt; }
  void wait_for_leader(env::Duration, std::function<void(Status)> done) override {
    leader_waiters.push_back(std::move(done));
  }
  replication::ReadVersion applied() const override {
    return {.version = store_.applied(), .position = {"c", 1, 5}, .leading = leader == self_id && !behind};
  }
  Result<replication::AppliedState> applied_state() const override {
    return replication::AppliedState{store_.applied(), {std::string(32, 'c'), 1, 5}};
  }
  Result<std::vector<raft::LogEntry>> applied_entries(raft::LogIndex, raft::LogIndex, uint64_t) const override {
    return Error{};
  }
  void read(replication::ReadRequest request, std::function<void(Result<replication::ReadVersion>)> done) override {
    reads.emplace_back(std::move(request), std::move(done));
  }
  void autocommit(std::shared_ptr<replication::ClientWrite> work, replication::CommitCallback done) override {
    commits.emplace_back(std::move(work), std::move(done));
  }
  void begin(std::vector<std::string>,
             std::function<void(Result<std::unique_ptr<replication::ForkTransaction>>)> done) override {
    if (behind) return catch_ups.push_back([done] { done(std::unique_ptr<replication::ForkTransaction>()); });
    done(Error{ErrorCode::kNotLeader, "not the leader: 10.0.0.1:7687"});
  }
  void confirm(const replication::ForkTransaction&, std::function<void(Result<replication::Position>)>) override {}
  Result<std::shared_ptr<replication::CommitPipeline>> begin_pipeline() override {
    return Error{ErrorCode::kNotLeader, "This fake does not begin transactions by itself."};
  }
  std::vector<replication::WriteWait> write_waits() const override { return {}; }
  void renew(replication::ForkTransaction&,
             std::function<void(Result<std::unique_ptr<replication::ForkTransaction>>)>) override {}
  void commit(std::unique_ptr<replication::ForkTransaction>, std::shared_ptr<replication::ClientWrite>,
              replication::CommitCallback) override {}
  void await_schema(std::vector<graph::SchemaTask> tasks, env::Duration, std::function<void(Status)> done) override {
    schema_waits.emplace_back(std::move(tasks), std::move(done));
  }
  void reach_member(raft::MemberId, std::string client, bool, env::TaskRunner&,
                    std::shared_ptr<env::ConnectionHandler> handler,
                    std::function<void(Result<std::shared_ptr<env::Connection>>)> done) override {
    ways_to_leader.push_back({std::move(client), std::move(handler), std::move(done)});
  }
  void add_member(replication::Member, std::function<void(Status)>) override {}
  void remove_member(raft::MemberId, bool, replication::Requester::Interruption, std::function<void(Status)>) override {
  }
  void change_address(replication::Member, std::function<void(Status)>) override {}
  void hold_format(bool, std::function<void(Status)>) override {}
  void transfer_leadership(raft::MemberId, std::function<void(Status)>) override {}
  void hand_over_because(std::string) override {}
  void leave(std::function<void()>) override {}
  bool is_leaving() const override { return false; }
  std::optional<replication::WorkTicket> issue_ticket(replication::Work work) override {
    return running_work->issue(work);
  }
  void stop(std::function<void()>) override {}

  struct WayToLeader {
    std::string client;
    std::shared_ptr<env::ConnectionHandler> handler;
    std::function<void(Result<std::shared_ptr<env::Connection>>)> done;
  };

  raft::MemberId self_id = 1, leader = 1;
  std::shared_ptr<replication::RunningWork> running_work = std::make_shared<replication::RunningWork>();
  bool starting = false;
  bool behind = false;  // just elected: it has yet to apply what earlier leaders have committed
  std::vector<std::function<void()>> catch_ups;
  std::vector<WayToLeader> ways_to_leader;
  std::vector<std::pair<std::vector<graph::SchemaTask>, std::function<void(Status)>>> schema_waits;
  std::vector<std::function<void(Status)>> leader_waiters;
  std::vector<std::pair<replication::ReadRequest, std::function<void(Result<replication::ReadVersion>)>>> reads;
  std::vector<std::pair<std::shared_ptr<replication::ClientWrite>, replication::CommitCallback>> commits;

 private:
  storage::Store& store_;
};

class SessionTest : public testing::Test {
 protected:
  void SetUp() override {
    storage::StoreOptions options;
    options.map_reserve_bytes = uint64_t{1} << 30;
    auto store = storage::Store::open(files_, directory_.path(), options);
    ASSERT_TRUE(store.ok()) << store.error().message;
    store_ = std::move(store).value();
    replica_ = std::make_unique<FakeReplica>(*store_);
    authenticator_ = std::make_unique<Authenticator>(clock_, random_, io_, worker_);
    services_ = std::make_shared<SessionServices>(
        SessionServices{{{clock_, random_, worker_, *replica_, engine_}, io_}, {*authenticator_}});
    services_->disable_auth = true;
    session_ = std::make_shared<Session>(services_, connection_, 1);
  }
  void TearDown() override {
    session_->on_closed({});
    settle();
    session_.reset();
    replica_.reset();
    store_.reset();
  }

  void settle() {
    while (io_.run_one() || worker_.run_one()) {
    }
  }
  void settle_some() {
    for (int i = 0; i < 6; ++i) {
      run_io();
      worker_.run_one();
    }
  }
  void run_io() { io_.run(); }
  template <class... Messages>
  void say(const Messages&... messages) {
    std::string bytes;
    (append_message(messages, &bytes), ...);
    session_->on_data(bytes);
  }
  void log_in() {
    session_->on_data(handshake());
    say(hello(), logon());
    settle();
    ASSERT_EQ(connection_->sent.substr(0, 4), std::string("\x00\x00\x08\x05", 4));
    connection_->sent.erase(0, 4);
    ASSERT_EQ(heard(), "SUCCESS*2");
    ASSERT_EQ(session_->state(), Session::State::kReady);
  }
  // The replies since the last call; answers_ has the contents.
  std::string heard() {
    answers_ = decode_answers(std::exchange(connection_->sent, {}));
    return names_of(answers_);
  }

  TestDirectory directory_;
  ManualClock clock_;
  env::KernelRandom random_;
  env::PosixFileSystem files_;
  ManualRunner io_{clock_}, worker_{clock_};
  std::unique_ptr<storage::Store> store_;
  std::unique_ptr<FakeReplica> replica_;
  FakeEngine engine_;
  std::unique_ptr<Authenticator> authenticator_;
  std::shared_ptr<SessionServices> services_;
  std::shared_ptr<FakeConnection> connection_ = std::make_shared<FakeConnection>();
  std::shared_ptr<Session> session_;
  std::vector<Answer> answers_;
};

}  // namespace graft::server
