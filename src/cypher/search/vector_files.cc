#include "cypher/search/vector_files.h"

#include <algorithm>

#include "cypher/search/derived_index.h"
#include "env/trace.h"

namespace graft::cypher {

namespace {

constexpr std::string_view kVectorFileEnding = ".hnsw", kUnfinishedVectorFileEnding = ".hnsw.tmp";
// The log and the store have priority, because they refuse writes when the disk is nearly full.
constexpr uint64_t kDiskLeftFreeBytes = uint64_t{1} << 30;

}  // namespace

std::string VectorFiles::path_of(VectorIndexKey key) const {
  return fmt::format("{}/{}-{}{}", directory_, key.database, key.index, kVectorFileEnding);
}

std::unique_ptr<DerivedIndex> VectorFiles::load(VectorIndexKey key, const graph::VectorOptions& options,
                                                uint64_t most_bytes) {
  const std::string path = path_of(key);
  if (const Result<bool> exists = files_.exists(path); !exists.ok() || !*exists) return nullptr;
  Result<std::unique_ptr<DerivedIndex>> loaded = [&]() -> Result<std::unique_ptr<DerivedIndex>> {
    GRAFT_TRY_ASSIGN(const std::unique_ptr<env::File> file, files_.open(path, env::OpenMode::kRead));
    GRAFT_TRY_ASSIGN(const uint64_t size, file->size());
    RecordReader in(*file, size);
    return DerivedIndex::load(&in, options, most_bytes);
  }();
  if (loaded.ok()) return std::move(loaded).value();
  env::trace(env::TraceLevel::kWarning, "search", "{} is not used, and its index is built again: {}", path,
             loaded.error().message);
  remove(key);
  return nullptr;
}

Status VectorFiles::write(const std::string& path, const DerivedIndex& index) {
  GRAFT_TRY(files_.create_directories(directory_));
  if (disk_ != nullptr) {
    GRAFT_TRY_ASSIGN(const env::DiskSpace space, disk_->space(directory_));
    if (space.free < index.bytes() + std::min(kDiskLeftFreeBytes, space.total / 10))
      return Error{env::kNoRoom, "too little of the disk would be left free"};
  }
  GRAFT_TRY_ASSIGN(const std::unique_ptr<env::File> file, files_.open(path, env::OpenMode::kCreate));
  GRAFT_TRY(file->truncate(0));
  RecordWriter out(*file);
  index.save(&out);
  return out.finish();
}

bool VectorFiles::save(VectorIndexKey key, const DerivedIndex& index) {
  const std::string path = path_of(key), unfinished = path + ".tmp";
  Status status = write(unfinished, index);
  if (status.ok()) status = files_.rename(unfinished, path);  // if a crash undoes this, the old file is as good
  if (status.ok()) return true;
  env::trace(env::TraceLevel::kWarning, "search", "{} cannot be written, so the next start has more to build: {}", path,
             status.error().message);
  static_cast<void>(files_.remove(unfinished));  // the file may not exist
  return false;
}

void VectorFiles::remove(VectorIndexKey key) {
  static_cast<void>(files_.remove(path_of(key)));  // after a real failure, keep_only() tries again
}

void VectorFiles::keep_only(const std::vector<VectorIndexKey>& keys) {
  const Result<std::vector<std::string>> names = files_.list(directory_);
  if (!names.ok()) return;
  for (const std::string& name : *names) {
    const std::string path = directory_ + "/" + name;
    const bool ours = name.ends_with(kVectorFileEnding) || name.ends_with(kUnfinishedVectorFileEnding);
    if (ours && std::ranges::none_of(keys, [&](VectorIndexKey key) { return path_of(key) == path; }))
      static_cast<void>(files_.remove(path));  // the next call tries again
  }
}

}  // namespace graft::cypher
