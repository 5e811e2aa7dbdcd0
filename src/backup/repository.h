#pragma once

// Backups and archived log in an object store (docs/internals/file-formats.md):
//   backups/  a manifest for each backup, written last
//   blobs/    page lists and packs, named by their content and shared between backups
//   archive/  segments of the log
//   leases/   who is writing (lease.h)

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "backup/compressed_file.h"
#include "backup/manifest.h"
#include "backup/object_store.h"
#include "env/random.h"

namespace graft::backup {

// Log entries first to last of one cluster. Archived segments may overlap.
struct LogRange {
  std::string cluster;
  raft::LogIndex first = 0, last = 0;
};

std::string encode_entries(const std::vector<raft::LogEntry>& entries);
// kCorruption unless they are consecutive from `first` on.
Result<std::vector<raft::LogEntry>> decode_entries(std::string_view bytes, raft::LogIndex first);

// All reads are verified; errors name the file. Files with unrecognized names are neither listed nor removed. Calls
// block; one thread at a time.
class Repository {
 public:
  explicit Repository(ObjectStore& store) : store_(store) {}

  ObjectStore& store() { return store_; }
  // For Lease. Returns the number in the names of this object's leases, which is drawn at the first call.
  uint64_t begin_lease(env::Random& random) {
    GRAFT_CHECK(!std::exchange(has_lease_, true));
    if (!lease_holder_) lease_holder_ = random.next();
    return *lease_holder_;
  }
  void end_lease() { has_lease_ = false; }

  Result<std::vector<Moment>> backups();  // the oldest first
  Result<Manifest> manifest(const Moment& backup);
  Status add_backup(const Manifest& manifest);
  Status remove_backup(const Moment& backup);

  Result<std::vector<std::string>> blobs();  // sorted; also those that a killed writer left half written
  Result<std::string> page_list(const std::string& name);
  Status add_blob(const std::string& name, std::string_view compressed_file);
  Status remove_blob(const std::string& name);
  uint64_t added_blob_bytes() const { return added_blob_bytes_; }  // by this object, compressed
  Status read_pages(const Slice& slice, const PageVisitor& visit);

  Result<std::vector<LogRange>> segments();  // by cluster and first entry
  Result<std::vector<raft::LogEntry>> entries(const LogRange& segment);
  Status add_segment(const std::string& cluster, const std::vector<raft::LogEntry>& entries);
  Status remove_segment(const LogRange& segment);

 private:
  Result<DecompressedFile> read_compressed(const std::string& name);
  Error in_file(const std::string& name, const Error& error) const;

  ObjectStore& store_;
  uint64_t added_blob_bytes_ = 0;
  std::optional<uint64_t> lease_holder_;
  bool has_lease_ = false;
};

}  // namespace graft::backup
