#include "replication/snapshot/snapshot_exchange.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "env/trace.h"
#include "replication/snapshot/snapshot_messages.h"

namespace graft::replication {

SnapshotExchange::SnapshotExchange(Options options, env::FileSystem& fs, DiskRoom& room, const PeerDirectory& directory,
                                   PeerTransport& transport, env::Clock& clock, env::RoleHandle raft_role,
                                   env::RoleHandle background, std::function<void(raft::MemberId to, bool ok)> finished)
    : metrics_(std::move(options.metrics)),
      installed_(std::move(options.installed)),
      fs_(fs),
      room_(room),
      directory_(directory),
      transport_(transport),
      clock_(clock),
      role_(std::move(raft_role)),
      background_(std::move(background)),
      // A silent receiver is reported as failed too: then Raft asks for its snapshot again, and gets the one that is
      // offered already.
      sender_(SnapshotSender::create(clock, role_.runner(), background_.runner(), options.bytes_per_second,
                                     options.first_id, finished,
                                     [finished](raft::MemberId to) { finished(to, false); })) {}

void SnapshotExchange::receive_into(StoreGenerations& stores, storage::StoreOptions options) {
  GRAFT_CHECK(!receiving());
  SnapshotReceiver::Options receiving;
  receiving.store = std::move(options);
  receiving.metrics = metrics_;
  stores_ = &stores;
  receiver_ = SnapshotReceiver::create(fs_, stores, clock_, role_.runner(), background_.runner(), std::move(receiving));
}

// ---- sending

std::optional<raft::SnapshotDescriptor> SnapshotExchange::offer(raft::MemberId to, raft::LogIndex at_least,
                                                                const Chain& chain) {
  GRAFT_CHECK(role_.is_current());
  Chain::Standing now = chain.standing();
  AppliedPoint& point = now.applied;
  if (point.index < at_least || !patience_.may_offer(to, clock_.monotonic())) return std::nullopt;
  raft::Configuration configuration = configuration_of(members_of(graph::GraphView(point.version)));
  // Raft ignores a snapshot whose members lack the receiver: wait until the entry that added it is applied.
  const auto has = [to](const std::vector<raft::MemberId>& ids) { return std::ranges::find(ids, to) != ids.end(); };
  if (!has(configuration.voters) && !has(configuration.learners)) return std::nullopt;
  storage::CheckpointMeta meta = chain.checkpoint_meta(point);
  return sender_->offer(
      to, SnapshotSource{std::move(now.store), std::move(point.version), std::move(meta), std::move(configuration)});
}

void SnapshotExchange::note_no_room(raft::MemberId receiver, const std::string& why) {
  GRAFT_CHECK(role_.is_current());
  if (patience_.declined(receiver, clock_.monotonic())) {
    env::trace(env::TraceLevel::kWarning, "snapshot", "node {} cannot be filled: {}; retrying periodically", receiver,
               why);
  }
  sender_->withdraw(receiver);
}

// ---- receiving

bool SnapshotExchange::still_receiving() {
  GRAFT_CHECK(role_.is_current() && receiver_ != nullptr);
  if (receiver_->deserted(0)) receiver_->stop();
  return receiver_->active();
}

std::optional<std::string> SnapshotExchange::receive(const Member& from, const raft::SnapshotDescriptor& descriptor,
                                                     SnapshotHost& host) {
  GRAFT_CHECK(role_.is_current() && receiver_ != nullptr);
  if (receiver_->deserted(from.id)) receiver_->stop();
  if (receiver_->active()) return std::nullopt;
  if (std::optional<std::string> lack = lack_of_room(descriptor)) return lack;
  env::trace(env::TraceLevel::kInfo, "snapshot", "node {} is filled by node {} up to log index {}",
             directory_.self().id, from.id, descriptor.index);
  const auto done = [this, id = from.id, index = descriptor.index, begun = clock_.monotonic()] {
    installed_(id, index, clock_.monotonic() - begun);
  };
  {
    MutexLock lock(mutex_);
    files_left_ = true;  // the transfer may fail, or its snapshot may have become needless by the end
  }
  receiver_->start(transport_, from, descriptor, [this, &host, done](Result<ReceivedSnapshot> snapshot) {
    if (snapshot.ok()) return received(std::move(*snapshot), host, done);
    env::trace(env::TraceLevel::kWarning, "snapshot", "not received: {}", snapshot.error().message);
  });
  return std::nullopt;
}

void SnapshotExchange::received(ReceivedSnapshot snapshot, SnapshotHost& host, std::function<void()> done) {
  if (!host.suspend_for_snapshot(snapshot.store->durable_meta())) return receiver_->finish(true);
  receiver_->make_current([this, &host, store = std::move(snapshot.store), done = std::move(done)](Status switched) {
    if (!switched.ok()) return host.on_snapshot_failed(std::move(switched).error());
    host.install_snapshot(store, [this, &host, done](Status installed) {
      receiver_->finish(installed.ok());
      installed.ok() ? done() : host.on_snapshot_failed(std::move(installed).error());
    });
  });
}

std::optional<std::string> SnapshotExchange::lack_of_room(const raft::SnapshotDescriptor& descriptor) {
  const Result<SnapshotName> name = decode_snapshot_name(descriptor.data);
  std::optional<std::string> lack = name.ok() ? room_.lacks(name->bytes) : std::nullopt;
  if (lack && !declined_bytes_) {
    env::trace(env::TraceLevel::kError, "snapshot",
               "node {} cannot be filled: {}; this resumes by itself when there is room", directory_.self().id, *lack);
  }
  declined_bytes_ = lack ? std::optional(name->bytes) : std::nullopt;
  return lack;
}

void SnapshotExchange::on_tick(const raft::RaftStatus& status) {
  if (!declined_bytes_ || status.leader == 0 || room_.lacks(*declined_bytes_)) return;
  declined_bytes_.reset();
  tell(status.leader, {RoomReport::Kind::kSnapshotFits, ""});
}

void SnapshotExchange::tell(raft::MemberId leader, const RoomReport& report) const {
  directory_.call(leader, CallKind::kRoom, encode_room_report(report), [](const Result<std::string>&) {});
}

// ---- replaced stores

void SnapshotExchange::retire(std::shared_ptr<storage::Store> store) {
  MutexLock lock(mutex_);
  retired_.push_back(std::move(store));
}

std::vector<std::shared_ptr<storage::Store>> SnapshotExchange::retired() const {
  MutexLock lock(mutex_);
  return retired_;
}

// Readers keep an older store until their pins end. Its files are then removed, but not while a snapshot is written
// beside them.
void SnapshotExchange::release_retired() {
  GRAFT_CHECK(role_.is_current());
  std::vector<std::shared_ptr<storage::Store>> unused;
  bool remove_files = false;
  {
    MutexLock lock(mutex_);
    const auto in_use = [](const std::shared_ptr<storage::Store>& store) {
      return store.use_count() > 1 || store->stats().pins > 0;
    };
    const auto middle = std::partition(retired_.begin(), retired_.end(), in_use);
    std::move(middle, retired_.end(), std::back_inserter(unused));
    retired_.erase(middle, retired_.end());
    files_left_ = files_left_ || !unused.empty();
    remove_files = files_left_ && retired_.empty() && !receiving();
    if (remove_files) files_left_ = false;
  }
  if (unused.empty() && !remove_files) return;
  background_.post([unused = std::move(unused), stores = remove_files ? stores_ : nullptr]() mutable {
    unused.clear();                                                     // closes the files
    if (stores != nullptr) static_cast<void>(stores->remove_others());  // the next start or erasure tries again
  });
}

void SnapshotExchange::remove_former_stores(std::function<void(Status)> done) {
  constexpr env::Duration kPause = std::chrono::milliseconds(50);
  role_.post_after(kPause, [this, done = std::move(done)] {
    GRAFT_CHECK(stores_ != nullptr);
    if (stopped_) return;
    // The readers of a damaged store have been cancelled.
    const auto is_readable = [](const std::shared_ptr<storage::Store>& store) { return store->health().ok(); };
    if (receiving() || std::ranges::any_of(retired(), is_readable)) return remove_former_stores(done);
    background_.post([stores = stores_, done] { done(stores->remove_others()); });
  });
}

void SnapshotExchange::stop() {
  GRAFT_CHECK(role_.is_current());
  stopped_ = true;
  sender_->stop();
  if (receiver_) receiver_->stop();
}

}  // namespace graft::replication
