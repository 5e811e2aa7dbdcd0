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
constexpr env::Duration kShortestExpiryWait = std::chrono::milliseconds(1);  // until the next poll
constexpr env::Duration kLongestExpiryWait = std::chrono::hours(24);
constexpr size_t kExpiryLooksAtOnce = 1024;     // databases
constexpr size_t kMaxSkippedEntities = 10'000;  // of one index
constexpr env::Duration kRetrySkippedAfter = std::chrono::minutes(1);

}  // namespace

// A slice looks for expired entities on the head, so an entity whose timestamp was just refreshed is not deleted.
class ExpiryJob::Deletion final : public SlicedWork {
 public:
  explicit Deletion(ExpiryJob& owner) : owner_(owner) {
    author = std::make_shared<graph::CommitAuthor>(graph::expiry_author());
    origin = LaneJob::Origin::kClient;
  }

  Step prepare(const graph::GraphView& applied, const Status& last) override {
    if (!owner_.databases_.contains(applied.database())) return Step::kEnd;
    if (last.ok() ? !has_more_ : !narrow_down(applied, last.error())) return Step::kEnd;
    slice_ = {last.ok() ? std::min(2 * slice_.entities, graph::ExpirySlice::kUsualEntities) : slice_.entities};
    std::vector<graph::ExpiryRule>& rules = owner_.databases_[applied.database()].rules;
    // Rotate the rules so that none starves.
    if (!rules.empty()) std::rotate(rules.begin(), rules.begin() + 1, rules.end());
    rules_ = rules;
    return Step::kSlice;
  }

  void prefetch(graph::GraphTransaction& head, uint64_t) override {
    graph::ExpirySlice slice = slice_;
    const auto go_on = [&] { return head.replay_cost() < kLaneCost; };
    if (delete_slice(head, go_on, &slice).ok()) head.view().write_pending();
  }

  Result<bool> run(graph::GraphTransaction& transaction, uint64_t) override {
    const env::Duration end = owner_.clock_.monotonic() + SliceDriver::kSliceTime;
    const auto go_on = [&] { return owner_.clock_.monotonic() < end && transaction.change_bytes() < kMaxBatchBytes; };
    GRAFT_TRY_ASSIGN(has_more_, delete_slice(transaction, go_on, &slice_));
    return false;
  }

 private:
  Result<bool> delete_slice(graph::GraphTransaction& transaction, absl::FunctionRef<bool()> go_on,
                            graph::ExpirySlice* slice) const {
    const std::optional<env::Duration> now = owner_.board_.cluster_time();
    if (!now) return false;
    return graph::delete_expired(transaction, rules_, *now / std::chrono::milliseconds(1), go_on, slice);
  }

  // A slice that fails is tried again with fewer entities, until a single entity is to blame. Returns false to give up.
  bool narrow_down(const graph::GraphView& applied, const Error& why) {
    if (is_retryable(why.code) || why.code == ErrorCode::kUnknownOutcome || slice_.last_entity == graph::kNoId)
      return false;
    if (slice_.entities == 1) return owner_.skip(applied, rules_[slice_.last_rule].index, slice_.last_entity, why);
    slice_.entities = (slice_.entities + 7) / 8;
    return true;
  }

  ExpiryJob& owner_;
  std::vector<graph::ExpiryRule> rules_;
  graph::ExpirySlice slice_;
  bool has_more_ = true;
};

ExpiryJob::ExpiryJob(SliceDriver& slices, const StatusBoard& board, const env::Clock& clock,
                     prometheus::Registry& metrics)
    : slices_(slices),
      board_(board),
      clock_(clock),
      failures_(prometheus::BuildCounter()
                    .Name("graft_expiry_failures_total")
                    .Help("How often an expired node or relationship could not be deleted, and was skipped.")
                    .Register(metrics)
                    .Add({})) {}

void ExpiryJob::follow(const MaintenanceRound& round) {
  const storage::VersionRef& version = round.version;
  std::vector<graph::DatabaseNo> changed = version.changed_roots(&seen_roots_);
  changed.push_back(0);
  for (const graph::DatabaseNo database : changed) {
    const graph::GraphView view(version.in(database));
    Watched& watched = databases_[database];
    if (std::exchange(watched.catalog, view.meta().sums.catalog) != view.meta().sums.catalog)
      watched.rules = graph::expiry_rules(view.catalog_data());
    const bool has_receipts = graph::ReceiptReader(view.reader(), view.meta()).sum() != Sum128();
    if (has_receipts || !watched.rules.empty()) agenda_.add(database, round.now);
    if (!has_receipts && watched.catalog == Sum128()) databases_.erase(database);
  }
  // The options of any database may have changed.
  if (const Sum128 records = graph::GraphView(version).system_sum(); std::exchange(records_, records) != records) {
    for (const auto& [database, watched] : databases_) agenda_.add(database, round.now);
  }
}

void ExpiryJob::on_leadership_lost() {
  seen_roots_ = {};
  agenda_ = {};
  databases_.clear();
}

// Starts the deletion of expired data. Returns a time for which nothing else can expire unless the database changes.
env::Duration ExpiryJob::look_at(const graph::GraphView& view, const std::vector<graph::ExpiryRule>& rules,
                                 env::Duration now) {
  const auto has_expired_after = [&](env::Duration time) {
    return graph::has_expired(view, rules, (now + time) / std::chrono::milliseconds(1));
  };
  if (slices_.is_running(SlicedWork::Kind::kExpiry, view.database())) return kShortestExpiryWait;
  for (env::Duration time = kLongestExpiryWait; time > kExpiryInterval; time /= 8) {
    if (!has_expired_after(time))
      return view.pin_cancelled() ? kShortestExpiryWait : time;  // damaged pages read as absent
  }
  if (has_expired_after({}))
    slices_.start(SlicedWork::Kind::kExpiry, view.database(), std::make_shared<Deletion>(*this));
  return kShortestExpiryWait;
}

env::Duration ExpiryJob::poll(const MaintenanceRound& round) {
  follow(round);
  if (clock_.monotonic() >= retry_skipped_at_) {
    retry_skipped_at_ = clock_.monotonic() + kRetrySkippedAfter;
    for (auto& [database, watched] : databases_) {
      for (graph::ExpiryRule& rule : watched.rules)
        if (!std::exchange(rule.skipped, {}).empty()) agenda_.add(database, round.now);
    }
  }
  for (size_t looks = 0; looks < kExpiryLooksAtOnce; ++looks) {
    const std::optional<graph::DatabaseNo> database = agenda_.take_due(round.now);
    if (!database) break;
    if (const auto watched = databases_.find(*database); watched != databases_.end()) {
      const graph::GraphView view(round.version.in(*database));
      agenda_.add(*database, round.now + look_at(view, watched->second.rules, round.now));
    }
  }
  return kExpiryInterval;
}

bool ExpiryJob::skip(const graph::GraphView& view, graph::IndexId index, uint64_t entity, const Error& why) {
  const graph::IndexDefinition* definition = view.catalog_data().index(index);
  std::vector<graph::ExpiryRule>& rules = databases_[view.database()].rules;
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
