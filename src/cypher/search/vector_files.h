#pragma once

// The directory that keeps derived vector indexes across restarts, one file for each index. The files only save
// rebuilding time, so failures are logged and otherwise ignored.

#include <compare>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "env/disk_space.h"
#include "env/file.h"
#include "graph/search/search_options.h"

namespace graft::cypher {

class DerivedIndex;

struct VectorIndexKey {
  uint32_t database = 0;
  graph::IndexId index = 0;
  auto operator<=>(const VectorIndexKey&) const = default;
};

class VectorFiles {
 public:
  // `disk` may be null. The directory is created on first use.
  VectorFiles(env::FileSystem& files, env::DiskMeter* disk, std::string directory)
      : files_(files), disk_(disk), directory_(std::move(directory)) {}

  // Returns null if there is no usable file. An unusable file is removed.
  std::unique_ptr<DerivedIndex> load(VectorIndexKey key, const graph::VectorOptions& options, uint64_t most_bytes);
  bool save(VectorIndexKey key, const DerivedIndex& index);
  void remove(VectorIndexKey key);
  // Removes the files of indexes that are not in `keys`, and the temporary files of interrupted saves.
  void keep_only(const std::vector<VectorIndexKey>& keys);

 private:
  std::string path_of(VectorIndexKey key) const;
  Status write(const std::string& path, const DerivedIndex& index);

  env::FileSystem& files_;
  env::DiskMeter* disk_;
  std::string directory_;
};

}  // namespace graft::cypher
