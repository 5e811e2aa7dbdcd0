#include "cypher/runtime/spill_space.h"

#include <fmt/format.h>
#include <algorithm>
#include <utility>

#include "cypher/runtime/execution.h"
#include "env/memory/memory_pool.h"

namespace graft::cypher {

namespace {

constexpr const char* kSpillFilePrefix = "graft-spill-";
constexpr uint64_t kBytesBetweenDiskLooks = uint64_t{1} << 20;
// Temporary files leave this much free, or a tenth of the disk if that is less. The margin exceeds the free space that
// a member needs to accept writes.
constexpr uint64_t kDiskLeftFree = uint64_t{2} << 30;

}  // namespace

// Removes only spill files. Another server that shares the directory is unharmed, since it keeps its files open and
// does not need their names.
void SpillSpace::remove_leftovers() {
  const auto names = files_.list(options_.directory);
  if (!names.ok()) return;
  for (const std::string& name : *names) {
    if (name.starts_with(kSpillFilePrefix)) static_cast<void>(files_.remove(options_.directory + "/" + name));
  }
}

SpillSpace::Owner spill_owner(const ExecutionOptions& options) {
  return {options.database, options.transaction_number, options.shares_temp_space};
}

env::ScratchMemory::Source SpillSpace::scratch_for(Owner owner) {
  return [this, owner = std::move(owner), file = std::shared_ptr<File>()](uint64_t bytes) mutable {
    if (file == nullptr) file = std::make_shared<File>(*this, owner);
    return file->append_scratch(bytes);
  };
}

uint64_t SpillSpace::charge(const Owner& owner, uint64_t bytes) {
  used_.fetch_add(bytes, std::memory_order_relaxed);
  const MutexLock lock(mutex_);
  used_by_transaction_[owner.transaction] += bytes;
  return used_by_[owner.database] += bytes;
}

void SpillSpace::release(const Owner& owner, uint64_t bytes) {
  used_.fetch_sub(bytes, std::memory_order_relaxed);
  const MutexLock lock(mutex_);
  const auto subtract = [bytes](auto& used, const auto& key) {
    used[key] -= bytes;
    if (used[key] == 0) used.erase(key);
  };
  subtract(used_by_, owner.database);
  subtract(used_by_transaction_, owner.transaction);
  if (used_by_.empty()) disk_is_short_ = false;
}

void SpillSpace::measure_disk() { disk_is_short_ = used_bytes() != 0 && !disk_has_room(0, 6); }

bool SpillSpace::must_give_way(uint64_t transaction) {
  if (!disk_is_short_) return false;
  const MutexLock lock(mutex_);
  return used_by_transaction_.contains(transaction);
}

bool SpillSpace::disk_has_room(uint64_t bytes, uint64_t eighths) const {
  if (options_.disk == nullptr) return true;
  const Result<env::DiskSpace> space = options_.disk->space(options_.directory);
  if (!space.ok()) return true;
  return space->free >= bytes + std::min(kDiskLeftFree, space->total / 10) / 8 * eighths;
}

SpillSpace::File::~File() {
  space_.release(owner_, size_);
  if (file_ == nullptr) return;
  static_cast<void>(space_.files_.remove(path_));  // on failure, the next start removes the file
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
  const uint64_t own = space_.charge(owner_, bytes), used = space_.used_bytes();
  const uint64_t limit = space_.options_.limit_bytes;
  const bool may_use_reserve = own <= used / env::MemoryPool::kSmallHolderParts;
  if (used > limit && (!may_use_reserve || used - limit > limit / env::MemoryPool::kReserveParts)) {
    return refusal(fmt::format("the temporary files of all queries have reached their limit of {} MiB (temp_limit_mb)",
                               limit >> 20),
                   "raise one of the limits");
  }
  const uint64_t left_to_others = owner_.shares && !may_use_reserve ? own : 0;
  if (left_to_others > limit - std::min(limit, used)) {
    return refusal(fmt::format("the temporary files of its database have reached their share of {} MiB (temp_limit_mb)",
                               own >> 20),
                   "close the database's open results");
  }
  const bool looks = file_ == nullptr || offset / kBytesBetweenDiskLooks != size_ / kBytesBetweenDiskLooks;
  Status status = file_ == nullptr ? create() : Status();
  if (status.ok())
    status = looks && !space_.disk_has_room(bytes + left_to_others, may_use_reserve ? 7 : 8) ? Error{env::kNoRoom, {}}
                                                                                             : fill(offset);
  if (env::lacks_room(status))
    return refusal(left_to_others == 0
                       ? "the disk for temporary files (temp_directory) is nearly full"
                       : "its database has used up its share of the disk for temporary files (temp_directory)",
                   "make room on that disk");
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
