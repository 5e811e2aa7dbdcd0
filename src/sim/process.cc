#include "sim/process.h"

#include <algorithm>
#include <utility>

#include "env/memory_shortage.h"

namespace graft::sim {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;

constexpr Duration kWallStart = std::chrono::seconds(1'700'000'000);

Duration task_delay(SimRandom& random) {
  if (random.below(2000) == 0) return milliseconds(random.between(1, 15));  // another thread had the core
  return Duration(random.between(500, 20'000));
}

}  // namespace

Duration SimClock::monotonic_at(Duration moment) const {
  return moment + Duration(moment.count() / 1'000'000 * drift_ppm_);
}

Duration SimClock::monotonic() const { return monotonic_at(scheduler_.now()); }

Duration SimClock::wall() const { return kWallStart + monotonic() + wall_offset_; }

void SimClock::jump(Duration by) {
  jumps_.push_back({scheduler_.now(), wall_offset_});
  wall_offset_ += by;
}

Duration SimClock::latest_wall(Duration lag) const {
  Duration latest = wall();
  for (const Jump& jump : jumps_)
    latest =
        std::max(latest, kWallStart + monotonic_at(std::min(jump.at + lag, scheduler_.now())) + jump.offset_before);
  return latest;
}

Duration SimClock::earliest_wall_since(Duration moment) const {
  Duration offset = wall_offset_;
  for (const Jump& jump : jumps_) {
    if (jump.at >= moment) offset = std::min(offset, jump.offset_before);
  }
  return kWallStart + monotonic_at(moment) + offset;
}

Duration ProcessClock::monotonic() const {
  SimTaskRunner* const role = process_.running_;
  const bool is_io = role == &process_.io || role == &process_.second_io;
  const bool runs_statements = role == &process_.lane || role == &process_.worker || is_io;
  if (runs_statements && process_.random().chance(process_.stall_chance))
    role->work_for(microseconds(process_.random().between(20, is_io ? 800 : 6000)));
  // Some writes take long enough to be kept off the lane for good.
  if (role == &process_.worker && process_.random().chance(process_.stall_chance / 200))
    role->work_for(milliseconds(process_.random().between(200, 1100)));
  return clock_.monotonic();
}

void SimTaskRunner::work_for(Duration time) {
  process_.scheduler().charge(time);
  processor_time_ += time;
}

void SimTaskRunner::block(Duration time) {
  blocked_until_ = std::max(blocked_until_, process_.scheduler().now() + time);
}

void SimTaskRunner::post(env::Task task) {
  if (!process_.alive()) return;
  const bool sender_syncs = process_.running_ == &process_.log || process_.running_ == &process_.background;
  if (!sender_syncs || process_.running_ == this) return enqueue(Entry{std::move(task)});
  // After an fsync the sender is ahead of the other roles in time. Queueing its task now would schedule this role's
  // next step for the end of the fsync, and so stop the heartbeats of a member whose disk is merely slow.
  posted_ahead_.emplace(process_.scheduler().now(), Entry{std::move(task)});
  process_.scheduler().after(Duration::zero(), [this, life = process_.shared_from_this()] {
    if (!process_.alive()) return;
    enqueue(std::move(posted_ahead_.extract(posted_ahead_.begin()).mapped()));
  });
}

void SimTaskRunner::dispatch(env::Task task) {
  const bool idle = kind_ == Kind::kSerial && process_.alive() && !in_task_ && queue_.empty() &&
                    std::max(busy_until_, blocked_until_) <= process_.scheduler().now();
  // A real role also counts as busy until its thread has gone back to sleep.
  if (!idle || process_.random().chance(0.3)) return post(std::move(task));
  const env::Expendable as_on_own_thread(false);
  run_here(std::move(task));
}

void SimTaskRunner::enqueue(Entry entry) {
  queue_.push_back(std::move(entry));
  // A stalled worker is ahead in time, and has scheduled the next step for the end of its stall. A real raft thread
  // goes on sending heartbeats meanwhile, so an earlier task brings that step forward. Other roles may as well be slow.
  const bool overtakes = this == &process_.raft && process_.scheduler().now() < step_scheduled_at_;
  if (!step_scheduled_ || overtakes) schedule_step();
}

void SimTaskRunner::schedule_step() {
  step_scheduled_ = true;
  const Duration now = process_.scheduler().now();
  step_scheduled_at_ = now;
  const Duration ready = std::max({now, busy_until_, blocked_until_, process_.paused_until()});
  Duration delay = task_delay(process_.random());
  // As under load: jobs pile up, and share a batch.
  if (this == &process_.lane && process_.random().chance(0.4)) delay += microseconds(process_.random().below(3000));
  process_.scheduler().after(ready - now + delay, [this, step = ++newest_step_, life = process_.shared_from_this()] {
    if (step == newest_step_) run_one();
  });
}

void SimTaskRunner::run_one() {
  step_scheduled_ = false;
  if (!process_.alive() || queue_.empty()) return;
  SimScheduler& scheduler = process_.scheduler();
  if (std::max(blocked_until_, process_.paused_until()) > scheduler.now()) return schedule_step();
  const auto next =
      queue_.begin() + static_cast<ptrdiff_t>(kind_ == Kind::kPool ? process_.random().below(queue_.size()) : 0);
  Entry entry = std::move(*next);
  queue_.erase(next);
  if (kind_ == Kind::kPool && !queue_.empty()) schedule_step();  // for another thread
  if (entry.timer != 0) {
    auto it = timers_.find(entry.timer);
    if (it != timers_.end()) {
      entry.task = std::move(it->second);
      timers_.erase(it);
    }
  }
  run_here(std::move(entry.task));
  if (!queue_.empty() && !step_scheduled_) schedule_step();
}

void SimTaskRunner::run_here(env::Task task) {
  SimTaskRunner* const outer = std::exchange(process_.running_, this);
  in_task_ = true;
  if (task) run(std::move(task));
  in_task_ = false;
  process_.running_ = outer;
  processor_time_ += microseconds(1);
  if (kind_ == Kind::kSerial) busy_until_ = process_.scheduler().now();
}

env::TimerId SimTaskRunner::post_after(Duration delay, env::Task task) {
  const env::TimerId id = next_timer_++;
  if (!process_.alive()) return id;
  timers_.emplace(id, std::move(task));
  // A timer never fires early by its machine's clock, even if that is slow.
  const Duration drift = (delay / milliseconds(1) + 1) * Duration(SimClock::kMostDriftPpm);
  process_.scheduler().after(delay + drift, [this, id, life = process_.shared_from_this()] {
    if (process_.alive() && timers_.count(id) > 0) enqueue(Entry{env::Task(), id});
  });
  return id;
}

bool SimTaskRunner::cancel(env::TimerId timer) {
  auto it = timers_.find(timer);
  if (it == timers_.end()) return false;
  const env::Task dropped = std::move(it->second);
  timers_.erase(it);
  return true;
}

void SimTaskRunner::drop_all() {
  // Destroying what tasks own may call back into this object: take everything out first.
  const std::deque<Entry> queue = std::move(queue_);
  const std::multimap<Duration, Entry> posted_ahead = std::move(posted_ahead_);
  const std::map<env::TimerId, env::Task> timers = std::move(timers_);
  queue_.clear();
  posted_ahead_.clear();
  timers_.clear();
}

SimProcess::SimProcess(SimScheduler& scheduler, uint64_t seed, int node)
    : scheduler_(scheduler), random_(seed, 2), door_random_(seed, 3), node_(node) {}

SimProcess::~SimProcess() = default;

void SimProcess::die() {
  if (!alive_) return;
  alive_ = false;
  scheduler_.note(0xdead00u + static_cast<uint64_t>(node_));
  env::Task on_death = std::move(on_death_);
  if (on_death) on_death();
}

void SimProcess::reap() {
  for (SimTaskRunner* runner : {&raft, &log, &lane, &apply, &background, &io, &second_io, &members_io, &control, &login,
                                &watch, &load, &audit, &backup, &prefetch, &worker, &helper})
    runner->drop_all();
}

}  // namespace graft::sim
