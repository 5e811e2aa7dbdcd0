#include "replication/disk/disk_room.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/checksum.h"
#include "base/codec.h"
#include "base/readable_bytes.h"
#include "env/trace.h"

namespace graft::replication {
namespace {

constexpr env::Duration kSampleEvery = std::chrono::seconds(10);
constexpr size_t kMaxSamples = 30;  // five minutes
constexpr size_t kMinSamples = 6;
constexpr uint64_t kKeptForStarts = 512 << 10;

// A sparse file would reserve nothing, and neither would zeros on a file system that compresses.
std::string incompressible_bytes(uint64_t offset, uint64_t size) {
  std::string bytes;
  for (ByteWriter out(&bytes); bytes.size() < size;) out.u64(checksum64("reserve", offset + bytes.size()));
  bytes.resize(size);
  return bytes;
}

}  // namespace

DiskRoom::DiskRoom(env::FileSystem& fs, env::DiskMeter* disk, const env::Clock& clock, std::string directory,
                   uint64_t reserve_bytes)
    : fs_(fs), disk_(disk), clock_(clock), directory_(std::move(directory)), reserve_bytes_(reserve_bytes) {}

void DiskRoom::look(uint64_t checkpoint_bytes) {
  if (disk_ == nullptr) return;
  Result<env::DiskSpace> space = disk_->space(directory_);
  if (!space.ok()) return;  // a failed write will show it
  judge(*space, checkpoint_bytes);
  warn(*space);
  keep_reserve(*space);
}

// A shortage ends only when there is a quarter more than needed, so that write admission does not flap.
void DiskRoom::judge(const env::DiskSpace& space, uint64_t checkpoint_bytes) {
  bool was_short = false, is_short = false;
  std::string text;
  {
    MutexLock lock(mutex_);
    was_short = short_;
    free_ = space.free;
    minimum_ = std::min(kMinFree, space.total / 20);
    needed_ = minimum_ + checkpoint_bytes;
    bool failed_lately = ran_out_at_ && clock_.monotonic() - *ran_out_at_ < kBelieveFailure;
    short_ = failed_lately || free_ < (was_short ? needed_ + needed_ / 4 : needed_);
    is_short = short_;
    text = describe();
  }
  if (is_short && !was_short) say_short(text);
  if (!is_short && was_short)
    env::trace(env::TraceLevel::kWarning, "disk", "{}: space is available again, writes resume", text);
}

void DiskRoom::took(uint64_t bytes) {
  if (disk_ == nullptr) return;
  MutexLock lock(mutex_);
  if (free_ == ~uint64_t{0}) return;  // not measured yet
  free_ -= std::min(free_, bytes);
  needed_ += bytes;
  if (short_ || free_ >= needed_) return;
  short_ = true;
  say_short(describe());
}

void DiskRoom::checkpoint_wrote(uint64_t bytes) {
  MutexLock lock(mutex_);
  if (free_ == ~uint64_t{0}) return;  // not measured yet
  free_ -= std::min(free_, bytes);
  needed_ -= std::min(needed_ - minimum_, bytes);
}

void DiskRoom::say_short(const std::string& text) {
  env::trace(env::TraceLevel::kError, "disk", "{}: writes are refused until space is freed, reads continue", text);
}

std::string DiskRoom::describe() const {
  return fmt::format("the disk of {} has {} free, {} are needed", directory_, readable_bytes(free_),
                     readable_bytes(needed_));
}

// Warns early, by free space and by how fast it shrinks.
void DiskRoom::warn(const env::DiskSpace& space) {
  env::Duration now = clock_.monotonic();
  if (history_.empty() || now - history_.back().first >= kSampleEvery) history_.emplace_back(now, space.free);
  if (history_.size() > kMaxSamples) history_.pop_front();
  uint64_t needed = 0;
  {
    MutexLock lock(mutex_);
    if (short_) return;  // already reported
    needed = needed_;
  }
  if (warned_ && now - *warned_ < kWarnAgain) return;
  auto [since, before] = history_.front();
  std::string when;
  if (history_.size() >= kMinSamples && before > space.free && space.free > needed) {
    double seconds = std::chrono::duration<double>(now - since).count();
    double left = seconds * static_cast<double>(space.free - needed) / static_cast<double>(before - space.free);
    if (left < std::chrono::duration<double>(kSoon).count())
      when = fmt::format("; at the rate of the last minutes writes will be refused in {:.0f} minutes", left / 60);
  }
  if (when.empty() && space.free >= 4 * needed) return;
  warned_ = now;
  env::trace(env::TraceLevel::kWarning, "disk", "the disk of {} has {} free of {}{}; writes are refused below {}",
             directory_, readable_bytes(space.free), readable_bytes(space.total), when, readable_bytes(needed));
}

void DiskRoom::keep_reserve(const env::DiskSpace& space) {
  uint64_t wanted = std::min(reserve_bytes_, space.total / 64);
  uint64_t comfortable = 0;
  {
    MutexLock lock(mutex_);
    comfortable = needed_ + needed_ / 4 + wanted;
  }
  MutexLock lock(reserve_mutex_);
  if (space.free >= comfortable && !reserved_) {
    reserved_ = may_hold_room_ = true;
    if (!set_reserve(wanted).ok()) give_up_reserve();
  } else if (space.free < wanted / 2) {
    give_up_reserve();
  }
}

Status DiskRoom::set_reserve(uint64_t bytes) {
  constexpr uint64_t kFirstPiece = 64 << 10, kLargestPiece = 1 << 20;
  GRAFT_TRY_ASSIGN(std::unique_ptr<env::File> file, fs_.open(directory_ + "/reserve", env::OpenMode::kCreate));
  GRAFT_TRY_ASSIGN(uint64_t size, file->size());
  std::string start(std::min<uint64_t>(size, 8), '\0');  // earlier versions wrote zeros
  GRAFT_TRY(file->read_at(0, start.data(), start.size()));
  if (size == bytes && start == incompressible_bytes(0, start.size())) return {};
  GRAFT_TRY(file->truncate(0));
  for (uint64_t at = 0; at < bytes;) {
    const uint64_t piece = std::min(std::clamp(at, kFirstPiece, kLargestPiece), bytes - at);
    GRAFT_TRY(file->write_at(at, incompressible_bytes(at, piece)));
    at += piece;
    // Btrfs frees only whole extents, so an extent has to end wherever give_up_reserve cuts the file.
    if (at <= kKeptForStarts) GRAFT_TRY(file->write_back());
  }
  return {};
}

// A start has to write too, and another program may take all that is released. So each release leaves some for the
// next.
void DiskRoom::give_up_reserve() {
  if (!may_hold_room_) return;
  const auto file = fs_.open(directory_ + "/reserve", env::OpenMode::kCreate);
  if (!file.ok()) return;
  const Result<uint64_t> size = (*file)->size();
  if (size.ok() && (*file)->truncate(std::min(*size / 2, kKeptForStarts)).ok()) reserved_ = may_hold_room_ = false;
}

void DiskRoom::ran_out() {
  if (disk_ != nullptr) {
    MutexLock lock(mutex_);
    free_ = 0;
    ran_out_at_ = clock_.monotonic();
    if (!short_)
      env::trace(env::TraceLevel::kError, "disk",
                 "the disk of {} is full: writes are refused until space is freed, reads continue", directory_);
    short_ = true;
  }
  MutexLock lock(reserve_mutex_);
  give_up_reserve();
}

std::optional<DiskRoom::Level> DiskRoom::level() const {
  MutexLock lock(mutex_);
  return free_ == ~uint64_t{0} ? std::nullopt : std::optional(Level{free_, needed_});
}

std::optional<std::string> DiskRoom::shortage() const {
  MutexLock lock(mutex_);
  return short_ ? std::optional(describe()) : std::nullopt;
}

bool DiskRoom::tight() const {
  MutexLock lock(mutex_);
  return short_ || free_ / 2 < needed_;
}

std::optional<std::string> DiskRoom::lacks(uint64_t bytes) const {
  MutexLock lock(mutex_);
  if (free_ >= bytes && free_ - bytes >= needed_) return std::nullopt;
  return fmt::format("the disk of {} has {} free, {} are needed", directory_, readable_bytes(free_),
                     readable_bytes(bytes + needed_));
}

std::optional<std::string> DiskRoom::lacks_for_commit(uint64_t bytes, bool only_deletes) const {
  MutexLock lock(mutex_);
  const uint64_t needed = bytes + minimum_ - minimum_ / (only_deletes ? 2 : 4);
  if (free_ >= needed) return std::nullopt;
  return fmt::format("the disk of {} has {} free, {} are needed", directory_, readable_bytes(free_),
                     readable_bytes(needed));
}

// As in lacks_for_commit(), a quarter of the minimum counts as held back, so that filling disks end in a shortage().
uint64_t DiskRoom::added_by_commit(uint64_t bytes) const {
  MutexLock lock(mutex_);
  return bytes - std::min(bytes, minimum_ / 4);
}

bool DiskRoom::would_exhaust_reserve(uint64_t bytes) const {
  const std::optional<Level> now = level();
  if (!now || now->free > reserve_bytes_ || bytes <= now->free) return false;
  MutexLock lock(reserve_mutex_);
  return !reserved_;
}

}  // namespace graft::replication
