#pragma once

// The numbers of this data directory's starts, by which the other members distinguish it from its copies and its older
// states (members/known_starts.h). A copy also detects itself if the file system can distinguish a file from its
// copies.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "env/disk_space.h"
#include "env/file.h"

namespace graft::replication {

struct StartRecord {
  std::vector<uint64_t> starts;  // the newest first
  std::string identity;          // of the file that holds this record: env::DiskMeter::file_identity
  std::string doubt;  // why this member may have forgotten promises to others; empty: it vouches for its files
  bool operator==(const StartRecord&) const = default;
};
std::string encode_start_record(const StartRecord& record);
// kCorruption: malformed file.
Result<StartRecord> decode_start_record(std::string_view text);

class StartFile {
 public:
  static constexpr size_t kMaxStarts = 64;  // a member that has missed more of them needs the check of a copy

  // disk: null: copies are not noticed here. A damaged file counts as missing, which is traced. Other errors: the file
  // cannot be read.
  static Result<StartFile> open(env::FileSystem& fs, env::DiskMeter* disk, std::string directory);

  const StartRecord& record() const { return record_; }
  // Each of these is durable when it returns.
  Status begin(uint64_t start, bool has_promised);  // a member's own directory
  Status begin_anew(uint64_t start);                // one that was another member's
  Status set_doubt(std::string doubt);

 private:
  StartFile(env::FileSystem& fs, env::DiskMeter* disk, std::string directory)
      : fs_(&fs), disk_(disk), directory_(std::move(directory)) {}
  Result<std::string> identity_of(const std::string& path) const;
  Status write(StartRecord record);

  env::FileSystem* fs_;
  env::DiskMeter* disk_;
  std::string directory_;
  StartRecord record_;
};

}  // namespace graft::replication
