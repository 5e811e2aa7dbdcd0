#include "replication/maintenance/expiry_job.h"

#include <prometheus/counter.h>
#include <prometheus/registry.h>
#include <algorithm>

#include "env/trace_limited.h"
#include "graph/access/database_records.h"
#include "graph/catalog/catalog_data.h"
#include "replication/commit/write_limits.h"

namespace graft::replication {
namespace {

constexpr env::Duration kExpiryInterval = std::chrono::milliseconds(250);
constexpr size_t kExpiryLooksAtOnce = 1024;  // databases
constexpr size_t kExpiryJobsAtOnce = 4;
constexpr size_t kMaxSkippedEntities = 10'000;  // of one index
constexpr env::Duration kRetrySkippedAfter = std::chrono::minutes(1);

// This metadata lets readers of the history and of change streams distinguish expiry from deletions by users.
Author expiry_author() {
  auto author = std::make_shared<graph::CommitAuthor>();
  graph::encode_value(graph::Value::map({{"graft.expiry", graph::Value::boolean(true)}}), &author->metadata);
  return author;
}

}  // namespace

// The job looks for expired entities on the head, so an entity whose timestamp was just refreshed is not deleted.
class ExpiryJob::SliceJob final : public LaneJob {
 public:
  SliceJob(ExpiryJob& owner, graph::DatabaseNo of, const Watched& watched)
      : owner_(owner), role_(owner.role_), rules_(watched.rules), slice_{watched.slice_entities} {
    static const Author kAuthor = expiry_author();
    author = kAuthor;
    database = of;
    origin = Origin::kClient;
    yields = bulk = true;
    prefetch = [this](graph::GraphTransaction& head) { rehearse(head); };
    on_first_wait = [&owner, role = role_, of] {
      role.post([&owner, of] {
        owner.running_.erase(of);
        owner.submit_due();
      });
    };
  }

  Result<Next> run(graph::GraphTransaction& transaction, const Chain::Batch&, const RecentWrites&) override {
    more_ = false;
    const std::optional<env::Duration> now = owner_.board_.cluster_time();
    if (!now) return Next::kFinish;
    const env::Duration end = owner_.clock_.monotonic() + kLaneTime;
    const auto go_on = [&] { return owner_.clock_.monotonic() < end && transaction.change_bytes() < kMaxBatchBytes; };
    GRAFT_TRY_ASSIGN(more_,
                     graph::delete_expired(transaction, rules_, *now / std::chrono::milliseconds(1), go_on, &slice_));
    return Next::kFinish;
  }

  void finish(const Result<raft::LogIndex>& result) override {
    const graph::IndexId index = rules_.empty() ? graph::kNoToken : rules_[slice_.last_rule].index;
    role_.post([&owner = owner_, of = database, more = result.ok() ? Result<bool>(more_) : result.error(), index,
                entity = slice_.last_entity] { owner.sliced(of, more, index, entity); });
  }

 private:
  void rehearse(graph::GraphTransaction& head) const {
    const std::optional<env::Duration> now = owner_.board_.cluster_time();
    graph::ExpirySlice slice = slice_;
    const auto go_on = [&] { return head.replay_cost() < kLaneCost; };
    if (now && graph::delete_expired(head, rules_, *now / std::chrono::milliseconds(1), go_on, &slice).ok())
      head.view().write_pending();
  }

  ExpiryJob& owner_;
  const env::RoleHandle role_;
  const std::vector<graph::ExpiryRule> rules_;
  graph::ExpirySlice slice_;
  bool more_ = false;
};

ExpiryJob::ExpiryJob(const Chain& chain, Lane& lane, const StatusBoard& board, const env::Clock& clock,
                     env::RoleHandle background, prometheus::Registry& metrics)
    : chain_(chain),
      lane_(lane),
      board_(board),
      clock_(clock),
      role_(std::move(background)),
      failures_(prometheus::BuildCounter()
                    .Name("graft_expiry_failures_total")
                    .Help("How often an expired node or relationship could not be deleted, and was skipped.")
                    .Register(metrics)
                    .Add({})) {}

void ExpiryJob::follow(const storage::VersionRef& version) {
  std::vector<graph::DatabaseNo> changed = version.changed_roots(&seen_roots_);
  changed.push_back(0);
  for (const graph::DatabaseNo database : changed) {
    const graph::GraphView view(version.in(database));
    Watched& watched = databases_[database];
    if (std::exchange(watched.catalog, view.meta().sums.catalog) != view.meta().sums.catalog)
      watched.rules = graph::expiry_rules(view.catalog_data());
    const bool has_receipts = graph::ReceiptReader(view.reader(), view.meta()).sum() != Sum128();
    if (has_receipts || !watched.rules.empty()) expiring_.insert(database);
    else expiring_.erase(database);
    if (!has_receipts && !watched.due && watched.catalog == Sum128()) databases_.erase(database);
  }
}

void ExpiryJob::on_leadership_lost() {
  seen_roots_ = {};
  expiring_.clear();
  std::erase_if(databases_, [](const auto& database) { return !database.second.due; });
}

env::Duration ExpiryJob::poll(const MaintenanceRound& round) {
  follow(round.version);
  if (clock_.monotonic() >= retry_skipped_at_) {
    retry_skipped_at_ = clock_.monotonic() + kRetrySkippedAfter;
    for (auto& [database, watched] : databases_)
      for (graph::ExpiryRule& rule : watched.rules) rule.skipped.clear();
  }
  auto at = expiring_.lower_bound(next_);
  for (size_t looks = 0; at != expiring_.end() && looks < kExpiryLooksAtOnce; ++at, ++looks) {
    Watched& watched = databases_[*at];
    if (watched.due) continue;
    watched.due = graph::has_expired(graph::GraphView(round.version.in(*at)), watched.rules,
                                     static_cast<int64_t>(round.now_ms()));
    if (watched.due) due_.push_back(*at);
  }
  next_ = at == expiring_.end() ? 0 : *at;
  submit_due();
  return kExpiryInterval;
}

void ExpiryJob::submit_due() {
  while (running_.size() < kExpiryJobsAtOnce && !due_.empty()) {
    const graph::DatabaseNo database = due_.front();
    due_.pop_front();
    std::vector<graph::ExpiryRule>& rules = databases_[database].rules;
    // Rotate the rules so that none starves.
    if (!rules.empty()) std::rotate(rules.begin(), rules.begin() + 1, rules.end());
    running_.insert(database);
    lane_.submit(std::make_shared<SliceJob>(*this, database, databases_[database]));
  }
}

// A slice that fails is tried again with fewer entities, until a single entity is to blame.
void ExpiryJob::sliced(graph::DatabaseNo database, const Result<bool>& more, graph::IndexId index, uint64_t entity) {
  GRAFT_CHECK(role_.is_current());
  running_.erase(database);
  Watched& watched = databases_[database];
  if (more.ok()) {
    watched.due = *more;
    watched.slice_entities = std::min(2 * watched.slice_entities, graph::ExpirySlice::kUsualEntities);
  } else if (is_retryable(more.error().code) || more.error().code == ErrorCode::kUnknownOutcome ||
             entity == graph::kNoId) {
    watched.due = false;
  } else if (watched.slice_entities > 1) {
    watched.slice_entities = (watched.slice_entities + 7) / 8;
  } else {
    watched.due = skip(database, index, entity, more.error());
  }
  if (watched.due) due_.push_back(database);
  submit_due();
}

bool ExpiryJob::skip(graph::DatabaseNo database, graph::IndexId index, uint64_t entity, const Error& why) {
  const graph::GraphView view(chain_.applied().version.in(database));
  const graph::IndexDefinition* definition = view.catalog_data().index(index);
  std::vector<graph::ExpiryRule>& rules = databases_[database].rules;
  const auto rule = std::ranges::find(rules, index, &graph::ExpiryRule::index);
  if (definition == nullptr || rule == rules.end()) return false;
  failures_.Increment();
  env::trace_limited(env::TraceLevel::kWarning, "expiry",
                     "the expired {} with id {} in database '{}' cannot be deleted: {}",
                     definition->entity == graph::EntityKind::kNode ? "node" : "relationship", entity,
                     graph::database_of(view).value_or(graph::DatabaseRecord()).name, why.message);
  return rule->skipped.size() < kMaxSkippedEntities && rule->skipped.insert(entity).second;
}

}  // namespace graft::replication
