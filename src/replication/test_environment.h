#pragma once

// The clock, network and disk of a test's replicas. They are simulated unless the test needs real threads, so a test
// takes the same course on every run, however busy the machine is. GRAFT_REPLICA_SEED chooses another course.

#include <atomic>
#include <chrono>
#include <memory>
#include <string>
#include <thread>
#include <utility>

#include <unistd.h>

#include "base/check.h"
#include "env/doors.h"
#include "replication/replica.h"
#include "sim/file_system.h"
#include "sim/network.h"
#include "testing/setting.h"
#include "testing/test_directory.h"

namespace graft::replication {

using ReleaseFlag = std::shared_ptr<std::atomic<bool>>;

// The doors and roles of one replica, from its start to its death.
class TestProcess {
 public:
  virtual ~TestProcess() = default;
  virtual Roles roles() = 0;
  virtual env::DiskMeter& disk() = 0;
  virtual Result<std::unique_ptr<Replica>> start(const ReplicaOptions& options) = 0;
  // No task runs after this call. Written data survives, as after kill -9.
  virtual void kill() = 0;
};

// Only one environment exists at a time.
class TestEnvironment {
 public:
  TestEnvironment() {
    GRAFT_CHECK(current_ == nullptr);
    current_ = this;
  }
  virtual ~TestEnvironment() { current_ = nullptr; }
  static TestEnvironment& current() {
    GRAFT_CHECK(current_ != nullptr);
    return *current_;
  }

  virtual std::unique_ptr<TestProcess> spawn(const Member& member) = 0;
  virtual uint32_t election_ticks() const = 0;
  virtual uint16_t first_port() const = 0;
  virtual env::Duration now() const = 0;
  // Lets the replicas work for a moment.
  virtual void advance() = 0;

  // The test's own access to the members' directories, which are below root().
  virtual std::string root() const = 0;
  virtual env::FileSystem& files() = 0;

 protected:
  static constexpr auto kPollInterval = std::chrono::microseconds(500);

 private:
  static inline TestEnvironment* current_ = nullptr;
};

class SimulatedEnvironment final : public TestEnvironment {
 public:
  static SimulatedEnvironment& current() { return dynamic_cast<SimulatedEnvironment&>(TestEnvironment::current()); }

  std::unique_ptr<TestProcess> spawn(const Member& member) override { return std::make_unique<Process>(*this, member); }
  uint32_t election_ticks() const override { return ReplicaOptions().election_ticks; }
  uint16_t first_port() const override { return 7687; }
  env::Duration now() const override { return scheduler_.now(); }
  void advance() override { scheduler_.run_until(scheduler_.now() + kPollInterval); }
  std::string root() const override { return "/data"; }
  sim::SimFileSystem& files() override { return files_; }
  void empty_page_caches() { ++faults_.page_cache.evictions; }

  void copy_directory(const std::string& from, const std::string& to) {
    for (const std::string& path : disk_.files()) {
      if (!path.starts_with(from + "/")) continue;
      const std::string copy = to + path.substr(from.size());
      disk_.create_directories(sim::parent_directory(copy));
      disk_.create(copy)->bytes.copy_from(disk_.find(path)->bytes);
    }
  }

  // Blocks a role of the process until `released` is true.
  static void hang(TestProcess& process, env::TaskRunner& role, const ReleaseFlag& released) {
    keep_blocked(dynamic_cast<Process&>(process).simulated(), dynamic_cast<sim::SimTaskRunner&>(role), released);
  }

 private:
  class Process final : public TestProcess {
   public:
    Process(SimulatedEnvironment& host, const Member& member)
        : host_(host),
          process_(std::make_shared<sim::SimProcess>(host.scheduler_, host.seeds_.next(), static_cast<int>(member.id))),
          files_(process_, host.disk_, host.faults_),
          transport_(host.network_, process_, member.ip) {
      host.network_.on_start(process_->node());
    }
    ~Process() override { reap(); }  // the replica's destructor may have left handlers behind

    const std::shared_ptr<sim::SimProcess>& simulated() const { return process_; }
    Roles roles() override {
      sim::SimProcess& p = *process_;
      return {p.raft, p.log, p.lane, p.apply, p.background, p.io, p.worker, p.prefetch};
    }
    env::DiskMeter& disk() override { return files_; }
    Result<std::unique_ptr<Replica>> start(const ReplicaOptions& options) override {
      return Replica::start(options, roles(), host_.clock_, process_->door(), files_, transport_);
    }
    void kill() override {
      process_->die();
      host_.network_.on_death(*process_, /*silent=*/false);
      reap();
    }

   private:
    void reap() {
      host_.network_.reap(*process_);
      process_->reap();
    }

    SimulatedEnvironment& host_;
    const std::shared_ptr<sim::SimProcess> process_;
    sim::SimFileSystem files_;
    sim::SimTransport transport_;
  };

  // A block cannot be lifted early, so short blocks overlap until the release.
  static void keep_blocked(const std::shared_ptr<sim::SimProcess>& process, sim::SimTaskRunner& role,
                           const ReleaseFlag& released) {
    constexpr auto kBlock = std::chrono::milliseconds(40);
    if (*released) return;
    role.block(kBlock);
    process->scheduler().after(kBlock / 4, [process, &role, released] { keep_blocked(process, role, released); });
  }

  sim::SimRandom seeds_{test_setting<uint64_t>("GRAFT_REPLICA_SEED", 1)};
  sim::SimScheduler scheduler_{seeds_.next()};
  sim::SimNetwork network_{scheduler_, seeds_.next()};
  sim::SimClock clock_{scheduler_};
  sim::Disk disk_;
  sim::DiskFaults faults_;
  sim::SimFileSystem files_{std::make_shared<sim::SimProcess>(scheduler_, seeds_.next(), 0), disk_, faults_};
};

// Real threads, sockets and files: for ThreadSanitizer, and for tests that wait inside a role's task.
class RealEnvironment final : public TestEnvironment {
 public:
  std::unique_ptr<TestProcess> spawn(const Member&) override { return std::make_unique<Process>(); }
  uint32_t election_ticks() const override { return 100; }  // so that a pause of a busy machine causes no election
  uint16_t first_port() const override { return static_cast<uint16_t>(20000 + getpid() % 10000); }
  env::Duration now() const override { return clock_.monotonic(); }
  void advance() override { std::this_thread::sleep_for(kPollInterval); }
  std::string root() const override { return directory_.path(); }
  env::FileSystem& files() override { return files_; }

 private:
  class Process final : public TestProcess {
   public:
    Roles roles() override {
      env::PosixDoors& d = doors_;
      return {d.raft, d.log, d.lane, d.apply, d.background, d.transport.runner(), d.workers, d.prefetch};
    }
    env::DiskMeter& disk() override { return doors_.files; }
    Result<std::unique_ptr<Replica>> start(const ReplicaOptions& options) override {
      return Replica::start(options, roles(), doors_.clock, doors_.random, doors_.files, doors_.transport);
    }
    void kill() override { doors_.stop(); }

   private:
    env::PosixDoors doors_{2};
  };

  TestDirectory directory_;
  env::PosixClock clock_;
  env::PosixFileSystem files_;
};

}  // namespace graft::replication
