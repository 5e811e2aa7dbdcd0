#include "cypher/runtime/spill_space.h"

#include <fmt/format.h>
#include <algorithm>
#include <utility>

#include "env/memory_pool.h"

namespace graft::cypher {

namespace {

constexpr const char* kSpillFilePrefix = "graft-spill-";
constexpr uint64_t kBytesBetweenDiskLooks = uint64_t{1} << 20;
// Or a tenth of the disk, if that is less: more than a member needs to go on accepting writes.
constexpr uint64_t kDiskLeftFree = uint64_t{2} << 30;

}  // namespace

// Other files may lie there too. A running server that shares the directory has its own open, and misses no name.
void SpillSpace::remove_leftovers() {
  const auto names = files_.list(options_.directory);
  if (!names.ok()) return;
  for (const std::string& name : *names) {
    if (name.starts_with(kSpillFilePrefix)) static_cast<void>(files_.remove(options_.directory + "/" + name));
  }
}

uint64_t SpillSpace::take(const std::string& database, uint64_t bytes) {
  used_.fetch_add(bytes, std::memory_order_relaxed);
  const MutexLock lock(mutex_);
  return used_by_[database] += bytes;
}

void SpillSpace::give_back(const std::string& database, uint64_t bytes) {
  used_.fetch_sub(bytes, std::memory_order_relaxed);
  const MutexLock lock(mutex_);
  uint64_t& used = used_by_[database];
  used -= bytes;
  if (used == 0) used_by_.erase(database);
}

bool SpillSpace::disk_has_room(uint64_t bytes, bool may_use_reserve) const {
  if (options_.disk == nullptr) return true;
  const Result<env::DiskSpace> space = options_.disk->space(options_.directory);
  if (!space.ok()) return true;
  const uint64_t left_free = std::min(kDiskLeftFree, space->total / 10);
  return space->free >= bytes + left_free - (may_use_reserve ? left_free / env::MemoryPool::kReserveParts : 0);
}

SpillSpace::File::~File() {
  space_.give_back(database_, size_);
  if (file_ == nullptr) return;
  static_cast<void>(space_.files_.remove(path_));  // else the next start does
  if (space_.options_.closer != nullptr) space_.options_.closer->post([file = std::move(file_)] {});
}

Status SpillSpace::File::create() {
  GRAFT_TRY(space_.files_.create_directories(space_.options_.directory));
  while (true) {
    path_ = space_.options_.directory + "/" + kSpillFilePrefix + std::to_string(++space_.names_);
    Result<std::unique_ptr<env::File>> file = space_.files_.open(path_, env::OpenMode::kCreateNew);
    if (file.ok()) {
      file_ = std::move(file).value();
      return {};
    }
    GRAFT_TRY_ASSIGN(const bool is_taken, space_.files_.exists(path_));
    if (!is_taken) return file.error();
  }
}

Status SpillSpace::File::grow(uint64_t bytes, std::string_view what, std::string_view remedy,
                              absl::FunctionRef<Status(uint64_t)> fill) {
  const auto refusal = [&](const std::string& cause, std::string_view other_remedy) {
    return Error{ErrorCode::kQueryMemory,
                 fmt::format("{} do not fit into its memory (query_memory_mb), and {}; {}, or {}", what, cause, remedy,
                             other_remedy)};
  };
  const uint64_t offset = std::exchange(size_, size_ + bytes);
  const uint64_t own = space_.take(database_, bytes), used = space_.used_bytes();
  const uint64_t limit = space_.options_.limit_bytes;
  const bool may_use_reserve = own <= used / env::MemoryPool::kSmallHolderParts;
  if (used > limit && (!may_use_reserve || used - limit > limit / env::MemoryPool::kReserveParts)) {
    return refusal(fmt::format("the temporary files of all queries have reached their limit of {} MiB (temp_limit_mb)",
                               limit >> 20),
                   "raise one of the limits");
  }
  const bool looks = file_ == nullptr || offset / kBytesBetweenDiskLooks != size_ / kBytesBetweenDiskLooks;
  Status status = file_ == nullptr ? create() : Status();
  if (status.ok())
    status = looks && !space_.disk_has_room(bytes, may_use_reserve) ? Error{env::kNoRoom, {}} : fill(offset);
  if (env::lacks_room(status))
    return refusal("the disk for temporary files (temp_directory) is nearly full", "make room on that disk");
  if (status.ok()) space_.written_.fetch_add(bytes, std::memory_order_relaxed);
  return status;
}

Status SpillSpace::File::append(std::string_view bytes) {
  return grow(bytes.size(), "The query's rows", "sort, group or join fewer rows",
              [&](uint64_t offset) { return file_->write_at(offset, bytes); });
}

Result<std::shared_ptr<char>> SpillSpace::File::append_scratch(uint64_t bytes) {
  std::shared_ptr<char> memory;
  GRAFT_TRY(grow(bytes, "The transaction's changes", "commit them in batches with CALL { ... } IN TRANSACTIONS",
                 [&](uint64_t offset) -> Status {
                   GRAFT_TRY_ASSIGN(memory, file_->map_scratch(offset, bytes));
                   return {};
                 }));
  return memory;
}

}  // namespace graft::cypher
