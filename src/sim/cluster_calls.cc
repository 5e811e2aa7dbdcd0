// Client calls. Each is registered with its machine, so that it is completed if the machine dies.
#include "sim/cluster.h"

namespace graft::sim {
namespace {

using replication::CommitOutcome;
using replication::ExplicitTransaction;
using std::chrono::microseconds;

Duration client_delay(SimRandom& random) { return microseconds(random.between(20, 400)); }

}  // namespace

template <class T>
std::function<void(Result<T>)> SimCluster::answer_once(int i, std::function<void(Result<T>)> done) {
  const uint64_t call = next_call_++;
  const uint64_t life = machine(i).lives;
  auto shared = std::make_shared<std::function<void(Result<T>)>>(std::move(done));
  auto send = [this, shared](Result<T> result) {
    auto kept = std::make_shared<Result<T>>(std::move(result));
    scheduler_.after(client_delay(random_), [shared, kept] { (*shared)(std::move(*kept)); });
  };
  machine(i).calls[call] = [send] { send(Error{ErrorCode::kUnknownOutcome, "the server died"}); };
  return [this, i, call, life, send](Result<T> result) {
    Machine& m = machine(i);
    if (m.lives != life || m.process == nullptr || !m.process->alive()) return;
    if (m.calls.erase(call) == 0) {
      report_.violation(m.host + " answered one call twice");
      return;
    }
    send(std::move(result));
  };
}

void SimCluster::autocommit(int i, std::shared_ptr<replication::ClientWrite> work, replication::CommitCallback done) {
  scheduler_.after(client_delay(random_), [this, i, work = std::move(work), done = std::move(done)]() mutable {
    if (!machine(i).up()) return done(down_error());
    machine(i).replica->autocommit(std::move(work), answer_once<CommitOutcome>(i, std::move(done)));
  });
}

namespace {

// One explicit transaction, held by the tasks of its server's worker role: it dies with them.
struct Running {
  std::unique_ptr<ExplicitTransaction> transaction;
  std::unique_ptr<ExplicitTransaction> renewed;  // the pending replacement transaction
  std::vector<TransactionStep> steps;
  size_t next = 0;
  bool repeatable = false;
  int renewals = 0;
  replication::Position begun_at;
  std::function<void(Result<TransactionResult>)> answer;
  Machine* machine = nullptr;
  SimRandom* random = nullptr;
};

// Repeats all steps after a commit conflict; some are too long for the lane.
class StepsAgain final : public replication::ClientWrite {
 public:
  StepsAgain(std::vector<TransactionStep> steps, bool large) : steps_(std::move(steps)), large_(large) {}
  Result<Outcome> run(graph::GraphTransaction& transaction, Budget budget) override {
    for (const TransactionStep& step : steps_) GRAFT_TRY(step(transaction));
    return budget == Budget::kShort && large_ ? Outcome::kOverBudget : Outcome::kDone;
  }

 private:
  const std::vector<TransactionStep> steps_;
  const bool large_;
};

void go_on(std::shared_ptr<Running> r);

// Waits for others, then continues from the newest version if the steps so far see the same data there.
void renew(std::shared_ptr<Running> r) {
  const ExplicitTransaction& old = *r->transaction;
  r->machine->replica->renew(old, [r](Result<std::unique_ptr<ExplicitTransaction>> fresh) {
    if (fresh.ok()) r->renewed = std::move(fresh).value();
    r->machine->process->worker.post([r] {
      std::unique_ptr<ExplicitTransaction> renewed = std::move(r->renewed);
      bool same = renewed != nullptr;
      for (size_t i = 0; same && i < r->next; i++) same = r->steps[i](renewed->graph()).ok();
      if (same) {
        renewed->take_turn({}, false);
        r->transaction = std::move(renewed);
      }
      go_on(r);
    });
  });
}

void go_on(std::shared_ptr<Running> r) {
  if (r->next < r->steps.size()) {
    if (r->transaction->outlived_term()) {
      r->transaction.reset();
      return r->answer(Error{ErrorCode::kLeadershipLost, "leadership changed during the transaction"});
    }
    const Status status = r->steps[r->next++](r->transaction->graph());
    if (!status.ok()) {
      r->transaction.reset();
      return r->answer(status.error());
    }
    if (r->transaction->graph().view().pin_cancelled()) {
      r->transaction.reset();
      return r->answer(Error{ErrorCode::kTransactionTerminated, "the transaction met damage"});
    }
    const bool in_turn = r->transaction->take_turn("step", true);
    if (!in_turn && r->repeatable && r->renewals++ < 3) return renew(r);
    env::TaskRunner& worker = r->machine->process->worker;
    worker.post_after(microseconds(r->random->between(10, 3000)), [r] { go_on(r); });
    return;
  }
  std::shared_ptr<replication::ClientWrite> again;
  if (r->repeatable) again = std::make_shared<StepsAgain>(r->steps, r->random->chance(0.2));
  r->machine->replica->commit(std::move(r->transaction), std::move(again),
                              [answer = r->answer, begun_at = r->begun_at](Result<CommitOutcome> result) {
                                if (!result.ok()) return answer(result.error());
                                answer(TransactionResult{begun_at, result->position});
                              });
}

}  // namespace

void SimCluster::transact(int i, std::vector<TransactionStep> steps, bool repeatable,
                          std::function<void(Result<TransactionResult>)> done) {
  scheduler_.after(
      client_delay(random_), [this, i, steps = std::move(steps), repeatable, done = std::move(done)]() mutable {
        Machine& m = machine(i);
        if (!m.up()) return done(down_error());
        auto running = std::make_shared<Running>();
        running->steps = std::move(steps);
        running->repeatable = repeatable;
        running->answer = answer_once<TransactionResult>(i, std::move(done));
        running->machine = &m;
        running->random = &random_;
        m.replica->begin({}, [running, process = m.process.get()](Result<std::unique_ptr<ExplicitTransaction>> begun) {
          if (!begun.ok()) return running->answer(begun.error());
          running->transaction = std::move(begun).value();
          running->begun_at = running->transaction->read_position();
          process->worker.post([running] { go_on(running); });
        });
      });
}

void SimCluster::read(int i, replication::ReadRequest request, ReadWork work, std::function<void(Status)> done) {
  scheduler_.after(client_delay(random_), [this, i, request = std::move(request), work = std::move(work),
                                           done = std::move(done)]() mutable {
    Machine& m = machine(i);
    if (!m.up()) return done(down_error());
    auto answer = answer_once<void>(i, std::move(done));
    m.replica->read(std::move(request), [this, answer, work = std::move(work),
                                         process = m.process.get()](Result<replication::ReadVersion> result) {
      if (!result.ok()) return answer(result.error());
      process->worker.post([this, answer, work, version = std::move(result).value()] {
        const size_t known = report_.violations().size();
        work(version);
        if (version.version.cancelled()) {  // by damage; handled as in a session
          report_.forget_since(known);
          return answer(Error{ErrorCode::kTransactionTerminated, "the read met damage"});
        }
        answer(Status());
      });
    });
  });
}

void SimCluster::add_member(int leader, int i, bool learner, std::function<void(Status)> done) {
  if (!machine(leader).up()) return done(down_error());
  machine(leader).replica->add_member(member(i, learner), answer_once<void>(leader, std::move(done)));
}

void SimCluster::remove_member(int leader, raft::MemberId id, std::function<void(Status)> done) {
  if (!machine(leader).up()) return done(down_error());
  machine(leader).replica->remove_member(id, false, answer_once<void>(leader, std::move(done)));
}

void SimCluster::transfer(int i, raft::MemberId to, std::function<void(Status)> done) {
  if (!machine(i).up()) return done(down_error());
  machine(i).replica->transfer_leadership(to, answer_once<void>(i, std::move(done)));
}

}  // namespace graft::sim
