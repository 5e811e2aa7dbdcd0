#pragma once

#include "env/file.h"
#include "graph/value/value.h"

namespace graft::tools::follow {

std::string encode_values(std::span<const graph::Value> values);
graph::List decode_values(std::string_view bytes);

// Keeps rows in memory, and beyond a few megabytes in a file without a name.
class Spool {
 public:
  // An empty directory means TMPDIR, or else /tmp.
  explicit Spool(std::string directory) : directory_(std::move(directory)) {}

  Result<uint64_t> add(const graph::List& row);  // returns a handle
  Result<graph::List> read(uint64_t handle);
  bool has_spilled() const { return file_ != nullptr; }

 private:
  Status spill();
  Result<std::string_view> bytes_at(uint64_t offset, size_t count);

  const std::string directory_;
  std::unique_ptr<env::File> file_;
  uint64_t file_bytes_ = 0, cache_offset_ = 0;
  std::string tail_, cache_;  // the rows after the file's end, and the part of the file that was read last
};

}  // namespace graft::tools::follow
