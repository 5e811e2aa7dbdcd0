#pragma once

// The folder in which derived indexes are kept between starts, one file each. Nothing depends on these files but
// speed, so every failure is only traced.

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
  // disk may be null. The directory is made when it is needed.
  VectorFiles(env::FileSystem& files, env::DiskMeter* disk, std::string directory)
      : files_(files), disk_(disk), directory_(std::move(directory)) {}

  // Null: there is no file, or it was of no use and has been removed.
  std::unique_ptr<DerivedIndex> load(VectorIndexKey key, const graph::VectorOptions& options, uint64_t most_bytes);
  bool save(VectorIndexKey key, const DerivedIndex& index);
  void remove(VectorIndexKey key);
  // Removes the files of all other indexes, and what interrupted saves have left.
  void keep_only(const std::vector<VectorIndexKey>& keys);

 private:
  std::string path_of(VectorIndexKey key) const;
  Status write(const std::string& path, const DerivedIndex& index);

  env::FileSystem& files_;
  env::DiskMeter* disk_;
  std::string directory_;
};

}  // namespace graft::cypher
