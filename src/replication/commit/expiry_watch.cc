#include "replication/commit/expiry_watch.h"

#include <algorithm>

#include "env/trace_limited.h"
#include "graph/read/stored_format.h"
#include "replication/commit/write_limits.h"

namespace graft::replication {
namespace {

constexpr env::Duration kExpiryInterval = std::chrono::milliseconds(250);
constexpr size_t kExpiryLooksAtOnce = 1024;  // databases
constexpr size_t kExpiryJobsAtOnce = 4;

// By this, readers of the history and of change streams tell expiry from users' deletions.
Author expiry_author() {
  auto author = std::make_shared<graph::CommitAuthor>();
  graph::encode_value(graph::Value::map({{"graft.expiry", graph::Value::boolean(true)}}), &author->metadata);
  return author;
}

}  // namespace

// It seeks on the head, so a value that was refreshed just before is spared.
class ExpiryWatch::SliceJob final : public LaneJob {
 public:
  SliceJob(ExpiryWatch& watch, graph::DatabaseNo of, std::vector<graph::ExpiryRule> rules)
      : watch_(watch), role_(watch.role_), rules_(std::move(rules)) {
    static const Author kAuthor = expiry_author();
    author = kAuthor;
    database = of;
    for_client = yields = true;
  }

  Result<Next> run(graph::GraphTransaction& transaction, const Chain::Batch&, const RecentWrites&) override {
    more_ = false;
    const std::optional<env::Duration> now = watch_.board_.cluster_time();
    if (!now) return Next::kFinish;
    const env::Duration end = watch_.clock_.monotonic() + kLaneTime;
    const auto go_on = [&] { return watch_.clock_.monotonic() < end && transaction.change_bytes() < kMaxBatchBytes; };
    GRAFT_TRY_ASSIGN(more_, graph::delete_expired(transaction, rules_, *now / std::chrono::milliseconds(1), go_on));
    return Next::kFinish;
  }

  void finish(const Result<raft::LogIndex>& result) override {
    if (!result.ok() && !is_retryable(result.error().code) && result.error().code != ErrorCode::kUnknownOutcome) {
      env::trace_limited(env::TraceLevel::kWarning, "expiry", "expired data stays in database {} for now: {}", database,
                         result.error().message);
    }
    role_.post([&watch = watch_, of = database, more = result.ok() && more_] { watch.sliced(of, more); });
  }

 private:
  ExpiryWatch& watch_;
  const env::RoleHandle role_;
  const std::vector<graph::ExpiryRule> rules_;
  bool more_ = false;
};

void ExpiryWatch::start() {
  role_.post_after(kExpiryInterval, [this] {
    look();
    start();
  });
}

void ExpiryWatch::follow(const storage::VersionRef& version) {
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

void ExpiryWatch::look() {
  GRAFT_CHECK(role_.is_current());
  if (chain_.leadership() == nullptr || board_.format() < graph::kFormatWithExpiry) {
    seen_roots_ = {};
    expiring_.clear();
    std::erase_if(databases_, [](const auto& database) { return !database.second.due; });
    return;
  }
  const storage::VersionRef version = chain_.applied().version;
  follow(version);
  const std::optional<env::Duration> now = board_.cluster_time();
  if (!now) return;
  auto at = expiring_.lower_bound(next_);
  for (size_t looks = 0; at != expiring_.end() && looks < kExpiryLooksAtOnce; ++at, ++looks) {
    Watched& watched = databases_[*at];
    if (watched.due) continue;
    watched.due =
        graph::has_expired(graph::GraphView(version.in(*at)), watched.rules, *now / std::chrono::milliseconds(1));
    if (watched.due) due_.push_back(*at);
  }
  next_ = at == expiring_.end() ? 0 : *at;
  submit_due();
}

// Even a deletion needs room in the log.
void ExpiryWatch::submit_due() {
  while (in_flight_ < kExpiryJobsAtOnce && !due_.empty() && board_.check_room().ok()) {
    const graph::DatabaseNo database = due_.front();
    due_.pop_front();
    std::vector<graph::ExpiryRule>& rules = databases_[database].rules;
    if (!rules.empty()) std::rotate(rules.begin(), rules.begin() + 1, rules.end());  // they take turns at being first
    ++in_flight_;
    lane_.submit(std::make_shared<SliceJob>(*this, database, rules));
  }
}

void ExpiryWatch::sliced(graph::DatabaseNo database, bool more) {
  GRAFT_CHECK(role_.is_current());
  --in_flight_;
  databases_[database].due = more;
  if (more) due_.push_back(database);
  submit_due();
}

}  // namespace graft::replication
