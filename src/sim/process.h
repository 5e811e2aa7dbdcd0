#pragma once

#include <deque>
#include <map>
#include <memory>
#include <vector>

#include "env/clock.h"
#include "env/task_runner.h"
#include "sim/random.h"
#include "sim/scheduler.h"

namespace graft::sim {

class SimProcess;

// A clock of one machine: drifts, and its wall time jumps.
class SimClock final : public env::Clock {
 public:
  static constexpr int64_t kMostDriftPpm = 200;

  explicit SimClock(const SimScheduler& scheduler) : scheduler_(scheduler) {}
  Duration monotonic() const override;
  Duration wall() const override;
  void set_drift(int64_t parts_per_million) { drift_ppm_ = parts_per_million; }
  void jump(Duration by);

  // The latest that it has shown, had it run on for `lag` before each jump took effect.
  Duration latest_wall(Duration lag) const;
  // It has shown nothing earlier since that moment of the scheduler.
  Duration earliest_wall_since(Duration moment) const;

 private:
  struct Jump {
    Duration at, offset_before;
  };
  Duration monotonic_at(Duration moment) const;

  const SimScheduler& scheduler_;
  int64_t drift_ppm_ = 0;
  Duration wall_offset_{0};
  std::vector<Jump> jumps_;
};

// What a process reads from its machine's clock. Work takes no simulated time, except that a role which runs statements
// may stall whenever it looks at the clock. So the seed decides which statements exceed their budgets.
class ProcessClock final : public env::Clock {
 public:
  ProcessClock(SimProcess& process, const SimClock& clock) : process_(process), clock_(clock) {}
  Duration monotonic() const override;
  Duration wall() const override { return clock_.wall(); }

 private:
  SimProcess& process_;
  const SimClock& clock_;
};

// A role of one process. Tasks run one per event, each after a short delay, occasionally a long one. The tasks of a
// pool may overtake each other.
class SimTaskRunner final : public env::TaskRunner {
 public:
  enum class Kind { kSerial, kPool };
  explicit SimTaskRunner(SimProcess& process, Kind kind = Kind::kSerial) : process_(process), kind_(kind) {}

  void post(env::Task task) override;
  void dispatch(env::Task task) override;  // usually inside the call, if the role is idle
  env::TimerId post_after(Duration delay, env::Task task) override;
  bool cancel(env::TimerId timer) override;
  size_t backlog() const override { return queue_.size(); }

  Duration processor_time() const { return processor_time_; }
  // No task starts for a while, as if the thread waited for a page.
  void block(Duration time);

 private:
  friend class SimProcess;
  friend class ProcessClock;
  struct Entry {
    env::Task task;  // empty: the timer's, if it was not cancelled meanwhile
    env::TimerId timer = 0;
  };
  void enqueue(Entry entry);
  void schedule_step();
  void run_one();
  void run_here(env::Task task);
  void drop_all();
  void work_for(Duration time);

  SimProcess& process_;
  const Kind kind_;
  std::deque<Entry> queue_;
  std::multimap<Duration, Entry> posted_ahead_;  // posted at a time that the simulation has not reached yet
  std::map<env::TimerId, env::Task> timers_;
  env::TimerId next_timer_ = 1;
  Duration busy_until_{0}, blocked_until_{0};
  Duration processor_time_{0};
  Duration step_scheduled_at_{0};
  uint64_t newest_step_ = 0;  // an overtaken step does nothing
  bool step_scheduled_ = false, in_task_ = false;
};

// One lifetime of a server process, from start to death. Always held by shared_ptr: events keep it alive.
class SimProcess : public std::enable_shared_from_this<SimProcess> {
 public:
  // seed: for this process's own random streams.
  SimProcess(SimScheduler& scheduler, uint64_t seed, int node);
  ~SimProcess();

  SimScheduler& scheduler() { return scheduler_; }
  SimRandom& random() { return random_; }       // of the doors: scheduling noise
  env::Random& door() { return door_random_; }  // the program's random source
  int node() const { return node_; }
  bool alive() const { return alive_; }

  // From now on nothing that the process does has an effect. Its objects still exist: their owner destroys them later,
  // outside its tasks, and then calls reap().
  void die();
  void reap();  // drops all tasks and timers with what they own
  // Called once, from inside die().
  void set_on_death(env::Task task) { on_death_ = std::move(task); }

  // Suspends the process for a while (a stopped process, a long page fault).
  void pause(Duration time) { paused_until_ = std::max(paused_until_, scheduler_.now() + time); }
  Duration paused_until() const { return paused_until_; }

  double stall_chance = 0;  // for each look at the clock; see ProcessClock

  SimTaskRunner raft{*this}, log{*this}, lane{*this}, apply{*this}, background{*this}, io{*this}, second_io{*this},
      members_io{*this}, control{*this}, login{*this}, watch{*this}, load{*this}, audit{*this}, backup{*this},
      prefetch{*this};
  SimTaskRunner worker{*this, SimTaskRunner::Kind::kPool};
  SimTaskRunner helper{*this};  // gets no tasks: a simulated machine has one processor

 private:
  friend class SimTaskRunner;
  friend class ProcessClock;
  SimTaskRunner* running_ = nullptr;  // the role whose task is running
  SimScheduler& scheduler_;
  SimRandom random_;
  SimRandom door_random_;
  const int node_;
  bool alive_ = true;
  env::Task on_death_;
  Duration paused_until_{0};
};

}  // namespace graft::sim
