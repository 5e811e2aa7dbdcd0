#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "env/disk_space.h"
#include "env/file.h"
#include "sim/disk.h"
#include "sim/process.h"
#include "testing/model_page_cache.h"

namespace graft::sim {

// The audit log may sync a file again after a failure: it promises nothing about lines before an error.
inline constexpr std::string_view kAuditDirectory = "/audit";

// Runtime fault settings for one machine's disk. Owned by the machine, so that it outlives a crash.
struct DiskFaults {
  uint64_t operations = 0;          // since the process started
  uint64_t crash_at_operation = 0;  // 0: never. The process dies at that operation, before, in or after its effect
  double sync_failure = 0;          // probability per sync
  bool lying = false;               // syncs succeed and do nothing, to see that the checkers notice
  bool full = false;                // files cannot grow
  uint64_t room = 0;                // space freed since the disk became full; still usable
  Duration base_sync_time{0};       // of a slow disk; added to every sync
  Duration sync_time_min = std::chrono::microseconds(80);
  Duration sync_time_max = std::chrono::microseconds(1500);
  env::ModelPageCache page_cache;

  // Counted for the report.
  uint64_t syncs = 0, failed_syncs = 0, full_errors = 0;
  // Forbidden operations: syncing a file again after a failed sync.
  std::vector<std::string> violations;
};

// The File door for one process lifetime.
class SimFileSystem final : public env::FileSystem, public env::DiskMeter {
 public:
  SimFileSystem(std::shared_ptr<SimProcess> process, Disk& disk, DiskFaults& faults)
      : process_(std::move(process)), disk_(disk), faults_(faults) {}

  Result<std::unique_ptr<env::File>> open(const std::string& path, env::OpenMode mode) override;
  Result<std::string> read_file(const std::string& path) override;
  Result<bool> exists(const std::string& path) override;
  Result<std::vector<std::string>> list(const std::string& directory) override;
  Result<env::DiskSpace> space(const std::string& path) override;
  Result<std::string> file_identity(const std::string& path) override;
  Status create_directories(const std::string& directory) override;
  Status rename(const std::string& from, const std::string& to) override;
  Status remove(const std::string& path) override;
  Status remove_tree(const std::string& path) override;
  Status sync_directory(const std::string& directory) override;
  Result<std::shared_ptr<void>> lock(const std::string& path) override;

 private:
  friend class SimFile;
  // Counts an operation that changes the disk; runs it unless the process dies just before. An error if it is dead
  // then.
  template <class F>
  Status perform(const std::string& path, const char* operation, F effect);
  Status check_alive(const std::string& path, const char* operation) const;
  // Allocates up to n bytes for a file to grow; returns space that a file has freed.
  uint64_t take_room(uint64_t n);
  void give_room(uint64_t n) { faults_.room += n; }

  std::shared_ptr<SimProcess> process_;
  Disk& disk_;
  DiskFaults& faults_;
  std::set<std::string> locks_;
};

}  // namespace graft::sim
