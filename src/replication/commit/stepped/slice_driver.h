#pragma once

// Drives the leader's long work, such as index builds, expiry and repacking, in short commits. The pieces of work take
// turns, and together use the lane for at most a third of the time.

#include <deque>
#include <map>
#include <memory>

#include "replication/commit/lane.h"

namespace graft::replication {

// One kind of long work in one database. The driver never makes two calls at the same time.
class SlicedWork {
 public:
  enum class Kind : uint8_t { kSchema, kExpiry, kRepack };
  enum class Step : uint8_t {
    kSlice,
    kPrepareAgain,  // prepare() has worked beside the lane
    kEnd,
  };

  virtual ~SlicedWork() = default;
  // Background role. `last` is the outcome of the previous slice.
  virtual Step prepare(const graph::GraphView& applied, const Status& last) = 0;
  // `size` is a number of entities that should take SliceDriver::kSliceTime. See LaneJob::prefetch.
  virtual void prefetch(graph::GraphTransaction& head, uint64_t size) = 0;
  // Lane role. Returns whether the next slice may follow before this one is committed.
  virtual Result<bool> run(graph::GraphTransaction& transaction, uint64_t size) = 0;
  virtual void on_success() {}  // any role, before the slice's version is announced

  // As in LaneJob. prepare() may change them for the next slice.
  LaneJob::Origin origin = LaneJob::Origin::kCluster;
  Author author;
  bool yields = true, bulk = true;
};

// Background role.
class SliceDriver {
 public:
  static constexpr uint64_t kFirstSize = 256, kMinSize = 32, kMaxSize = 16'384;
  static constexpr env::Duration kSliceTime = std::chrono::milliseconds(2);

  SliceDriver(const Chain& chain, Lane& lane, env::RoleHandle background, const env::Clock& clock)
      : chain_(chain), lane_(lane), role_(std::move(background)), clock_(clock) {}

  bool is_running(SlicedWork::Kind kind, graph::DatabaseNo database) const { return turns_.contains({kind, database}); }
  // Such work must not be running. The driver discards the work if the leadership ends, or if the database is dropped
  // or unfinished, so the caller has to look for remaining work from time to time.
  void start(SlicedWork::Kind kind, graph::DatabaseNo database, std::shared_ptr<SlicedWork> work);

 private:
  class SliceJob;
  using Key = std::pair<SlicedWork::Kind, graph::DatabaseNo>;
  struct Turn {
    std::shared_ptr<SlicedWork> work;
    std::weak_ptr<Leadership> leadership;
    uint64_t size = kFirstSize;
    Status last;
  };

  void enqueue(Key key);
  void drive();
  SlicedWork::Step prepare(graph::DatabaseNo database, Turn& turn) const;
  void drive_after(env::Duration pause);
  void end_slice(Key key, Status outcome, env::Duration took);

  const Chain& chain_;
  Lane& lane_;
  const env::RoleHandle role_;
  const env::Clock& clock_;
  std::map<Key, Turn> turns_;
  std::deque<Key> ready_;
  bool is_busy_ = false;  // a slice has yet to run, or the pause after a slice is not over
};

}  // namespace graft::replication
