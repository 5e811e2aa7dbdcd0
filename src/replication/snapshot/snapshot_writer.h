#pragma once

#include <memory>
#include <string>

#include "base/mutex.h"
#include "env/file.h"
#include "env/task_runner.h"
#include "replication/snapshot/store_generations.h"
#include "storage/store.h"

namespace graft::replication {

// Fills a new generation of the store with a snapshot's chunks. Background role, except set_meta.
class SnapshotWriter {
 public:
  SnapshotWriter(env::FileSystem& fs, const env::TaskRunner& background, storage::StoreOptions options)
      : fs_(fs), background_(background), options_(std::move(options)) {}

  Status open(StoreGenerations& generations);
  void set_meta(storage::CheckpointMeta meta);  // any role; before finish()
  Status write(std::string_view chunk);
  // Makes the store durable and verifies it.
  Result<std::shared_ptr<storage::Store>> finish();

 private:
  // This much is kept in memory before it is written to disk.
  static constexpr uint64_t kFlushBytes = 16 << 20;  // small, since the sender soon has to wait for a flush

  void seal();

  env::FileSystem& fs_;
  const env::TaskRunner& background_;
  const storage::StoreOptions options_;
  std::shared_ptr<storage::Store> store_;
  std::unique_ptr<storage::Fork> fork_;
  Mutex mutex_;
  storage::CheckpointMeta meta_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace graft::replication
