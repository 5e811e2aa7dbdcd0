#include "storage/page_file.h"

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <new>
#include <span>
#include <vector>

#include <fmt/format.h>

#include "base/check.h"
#include "base/checksum.h"
#include "base/codec.h"
#include "base/newer_format.h"
#include "env/disk_space.h"

namespace graft::storage {

namespace {

constexpr uint64_t kMinReserveBytes = uint64_t{1} << 36;  // of address space
constexpr uint64_t kUsualDiskBytes = uint64_t{1} << 39, kLargestDiskBytes = uint64_t{1} << 44;

uint64_t superblock_checksum(const Superblock& s) {
  return checksum64(std::string_view(reinterpret_cast<const char*>(&s), offsetof(Superblock, checksum)));
}

std::string superblock_bytes(Superblock s) {
  s.checksum = superblock_checksum(s);
  std::string block(kSuperblockBytes, '\0');
  std::memcpy(block.data(), &s, sizeof(s));
  return block;
}

bool valid(const Superblock& s) {
  return std::memcmp(s.magic, Superblock().magic, sizeof(s.magic) - 1) == 0 && s.checksum == superblock_checksum(s);
}

// The last character of the magic.
uint64_t page_file_format(const Superblock& s) { return static_cast<uint8_t>(s.magic[sizeof(s.magic) - 1] - '0'); }

}  // namespace

PageFile::PageFile(std::string path, StoreOptions options) : path_(std::move(path)), options_(std::move(options)) {}

PageFile::~PageFile() { std::free(verified_); }

Result<std::unique_ptr<PageFile>> PageFile::open(env::FileSystem& fs, const std::string& directory,
                                                 const StoreOptions& options) {
  std::string path = directory + "/" + kPageFileName;
  GRAFT_TRY_ASSIGN(bool exists, fs.exists(path));
  if (!exists) GRAFT_TRY(create(fs, directory, path));
  std::unique_ptr<PageFile> file(new PageFile(path, options));
  GRAFT_TRY_ASSIGN(file->file_, fs.open(path, env::OpenMode::kMustExist));
  GRAFT_TRY(file->load());
  return file;
}

// Under a temporary name first, so that an existing page file always has a valid superblock.
Status PageFile::create(env::FileSystem& fs, const std::string& directory, const std::string& path) {
  GRAFT_TRY(fs.create_directories(directory));
  Superblock first;
  first.sequence = 1;
  first.version = 1;
  first.file_bytes = 2 * kSuperblockBytes;
  return env::replace_file(fs, path, superblock_bytes(first) + std::string(kSuperblockBytes, '\0'));
}

Status PageFile::load() {
  GRAFT_TRY_ASSIGN(uint64_t size, file_->size());
  if (size < 2 * kSuperblockBytes)
    return Error{ErrorCode::kCorruption, fmt::format("{}: has {} bytes, less than its two superblocks", path_, size)};
  Superblock best;
  bool found = false, other_damaged = false;
  for (uint64_t i = 0; i < 2; ++i) {
    Superblock s;
    GRAFT_TRY(file_->read_at(i * kSuperblockBytes, reinterpret_cast<char*>(&s), sizeof(s)));
    if (s.checksum == superblock_checksum(s) && page_file_format(s) > kPageFileWithTightExtents)
      return newer_format(path_, page_file_format(s), kPageFileWithTightExtents);
    if (!valid(s)) {
      other_damaged |= s.magic[0] != 0 || s.sequence != 0;
    } else if (!found || s.sequence > best.sequence) {
      best = s;
      found = true;
    }
  }
  if (!found) return Error{ErrorCode::kCorruption, fmt::format("{}: offset 0: both superblocks are damaged", path_)};
  if (best.file_bytes > size)
    return Error{ErrorCode::kCorruption, fmt::format("{}: offset {}: the file ends here, its superblock says {}", path_,
                                                     size, best.file_bytes)};
  GRAFT_TRY(reserve_addresses(size));
  written_end_ = size;
  GRAFT_TRY(load_root(best));
  if (other_damaged) GRAFT_TRY(check_not_overwritten());
  return {};
}

// One superblock is damaged. If it was being written when the machine stopped, the other one's checkpoint is whole
// (F2); if it was damaged later, extents of that older checkpoint may have been reused. Reads everything.
Status PageFile::check_not_overwritten() const {
  for (const TableRoot& t : durable_tables()) GRAFT_TRY(check_same(t.slot, t.depth, t.id, 0));
  return {};
}

Status PageFile::check_same(uint64_t slot, uint32_t depth, TableId table, PageNo first) const {
  if (slot == 0) return {};
  GRAFT_TRY(check(slot));
  const char* data = base_ + slot_address(slot);
  const ExtentHeader* header = extent_header(data);
  if (header->table != table || header->key != first || header->born > durable_.superblock.version)
    return damaged(slot_address(slot),
                   "a superblock is damaged, and what the older one names here has been written over");
  if (depth == 0) return {};
  const std::span children(reinterpret_cast<const uint64_t*>(data), stored_slots(slot));
  request_all({children.begin(), children.end()});
  for (uint64_t i = 0; i < children.size(); ++i)
    GRAFT_TRY(check_same(children[i], depth - 1, table, first + (i << ((depth - 1) * kFanoutBits))));
  return {};
}

Status PageFile::reserve_addresses(uint64_t size) {
  uint64_t reserve = std::min(options_.map_reserve_bytes, kMaxFileBytes);
  if (reserve == 0) reserve = 2 * std::clamp(std::max(file_->disk_bytes(), size), kUsualDiskBytes, kLargestDiskBytes);
  if (size > reserve)
    return Error{ErrorCode::kInvalidArgument,
                 fmt::format("{}: has {} bytes, more than the {} reserved for it", path_, size, reserve)};
  // Where address space is short (ulimit -v, a sanitizer's shadow memory), reserve less.
  for (;; reserve /= 2) {
    std::free(verified_);
    const uint64_t words = ((reserve >> kGranuleShift) + 63) / 64;  // zero pages, allocated when touched
    verified_ = static_cast<std::atomic<uint64_t>*>(std::calloc(words, sizeof(uint64_t)));
    Result<const char*> base =
        verified_ != nullptr ? file_->map(reserve) : Error{ErrorCode::kOutOfMemory, path_ + ": no memory to map it"};
    if (!base.ok() && reserve / 2 >= std::max(size, kMinReserveBytes)) continue;
    GRAFT_TRY_ASSIGN(base_, std::move(base));
    options_.map_reserve_bytes = reserve;
    return {};
  }
}

VersionNo PageFile::durable_version() const {
  std::lock_guard lock(mutex_);
  return durable_.superblock.version;
}
CheckpointMeta PageFile::durable_meta() const {
  std::lock_guard lock(mutex_);
  return durable_.meta;
}
TableList PageFile::durable_tables() const {
  TableList all;
  for (const auto& [number, tables] : durable_roots()) all.insert(all.end(), tables.begin(), tables.end());
  return all;
}
RootTables PageFile::durable_roots() const {
  std::lock_guard lock(mutex_);
  RootTables roots = {{0, durable_.tables}};
  for (const auto& [number, root] : durable_.others) roots[number] = root.tables;
  return roots;
}
std::vector<Families::Member> PageFile::durable_families() const {
  std::lock_guard lock(mutex_);
  return durable_.families;
}

std::set<RootNo> PageFile::take_written_roots() {
  std::lock_guard lock(mutex_);
  return std::exchange(written_roots_, {});
}

Error PageFile::damaged(uint64_t offset, const std::string& what) const {
  return Error{ErrorCode::kCorruption, fmt::format("{}: offset {}: {}", path_, offset, what)};
}

void PageFile::fail(Error error) const {
  {
    std::lock_guard lock(mutex_);
    if (!failure_.ok()) return;
    failure_ = error;
    failed_.store(true, std::memory_order_release);
  }
  if (options_.on_damage) options_.on_damage(error);
}

Status PageFile::health() const {
  if (!failed_.load(std::memory_order_acquire)) return {};
  std::lock_guard lock(mutex_);
  return failure_;
}

Status PageFile::check(uint64_t slot) const {
  uint64_t offset = slot_address(slot);
  uint64_t end = written_end_.load(std::memory_order_acquire);
  if (!slot_in_file(slot) || offset < kSegmentBytes || !is_extent_offset(offset - sizeof(ExtentHeader)) || offset > end)
    return damaged(offset, "a page map points here, where no page can be");
  report_if_poisoned(offset);
  const char* data = base_ + offset;
  ExtentHeader header;
  std::memcpy(&header, data - sizeof(header), sizeof(header));
  uint64_t n = slot_length_field(slot);
  if (n == kLongLength ? header.length < kLongLength : header.length != n)
    return damaged(offset, "page header is damaged");
  if (header.length > end - offset) return damaged(offset, "the page goes past the end of the file");
  const char* summed = data - sizeof(header) + sizeof(header.checksum);
  std::string_view bytes(summed, sizeof(header) - sizeof(header.checksum) + header.length);
  if (checksum64(bytes, offset) != header.checksum) return damaged(offset, "page checksum does not match");
  return {};
}

void PageFile::seal(char* extent, uint64_t data_offset, ExtentHeader header, std::string_view bytes) {
  std::memcpy(extent, &header, sizeof(header));
  if (!bytes.empty()) std::memcpy(extent + sizeof(header), bytes.data(), bytes.size());
  std::string_view summed(extent + sizeof(header.checksum), sizeof(header) - sizeof(header.checksum) + bytes.size());
  header.checksum = checksum64(summed, data_offset);
  std::memcpy(extent, &header.checksum, sizeof(header.checksum));
}

Status PageFile::write(uint64_t offset, std::string_view bytes) {
  uint64_t end = offset + bytes.size();
  if (end > options_.map_reserve_bytes)
    return Error{env::kNoRoom, fmt::format("{}: the page file fills the {} GiB of address space that were reserved for "
                                           "it. If its disk has grown, restart this member",
                                           path_, options_.map_reserve_bytes >> 30)};
  GRAFT_TRY(file_->write_at(offset, bytes));
  if (end > written_end_.load(std::memory_order_relaxed)) written_end_.store(end, std::memory_order_release);
  return {};
}

Status PageFile::write_back() { return file_->write_back(); }
Status PageFile::sync() { return file_->sync(); }

Status PageFile::commit(const RootTables& changed, const Families* families, VersionNo version,
                        const CheckpointMeta& meta) {
  StoredRoots stored;
  std::vector<uint64_t> records;
  Result<Superblock> next = write_roots(changed, families, version, meta, &stored, &records);
  Status written = next.ok() ? sync() : Status(next.error());
  if (written.ok()) written = write(next->sequence % 2 == 1 ? 0 : kSuperblockBytes, superblock_bytes(*next));
  if (!written.ok()) {
    for (const uint64_t slot : records) free_extent(slot);
    return written;
  }
  GRAFT_TRY(sync());
  std::vector<uint64_t> replaced;
  {
    std::lock_guard lock(mutex_);
    replaced.push_back(durable_.superblock.root_slot);
    durable_.superblock = *next;
    durable_.meta = meta;
    durable_.tables = changed.at(0);
    for (auto& [number, root] : stored) {
      replaced.push_back(durable_.others[number].slot);
      if (root.slot == 0) durable_.others.erase(number);
      else durable_.others[number] = std::move(root);
    }
    for (const auto& entry : changed) written_roots_.insert(entry.first);
    written_roots_.erase(0);
  }
  shrink_to(next->file_bytes);
  free_after_commit(version, std::move(replaced));
  return {};
}

// False: it has been marked for another root of the family.
Result<bool> PageFile::mark(uint64_t slot, bool may_be_shared) {
  uint64_t offset = slot_address(slot);
  uint64_t n = slot_length_field(slot);
  if (n == kLongLength) {
    GRAFT_TRY(check(slot));
    n = extent_header(base_ + offset)->length;
  }
  std::lock_guard lock(mutex_);
  if (is_extent_offset(offset - sizeof(ExtentHeader))) {
    if (may_be_shared && allocator_.in_use(offset - sizeof(ExtentHeader), sizeof(ExtentHeader) + n)) return false;
    if (allocator_.mark(offset - sizeof(ExtentHeader), sizeof(ExtentHeader) + n)) return true;
  }
  return damaged(offset, "two pages overlap, or one lies outside the file");
}

// Those of families are marked first, so any overlap with another root's is found.
void PageFile::list_tables_to_mark() {
  const Families families(durable_families());
  for (const bool related : {false, true}) {
    rebuild_unshared_ = rebuild_tables_.size();
    for (const auto& [number, tables] : durable_roots()) {
      if ((families.floor_of(number) != 0) == related)
        rebuild_tables_.insert(rebuild_tables_.end(), tables.begin(), tables.end());
    }
  }
}

// Marks the extents that the durable checkpoint reaches (F6); reads map nodes, and only the slots of pages.
Result<bool> PageFile::rebuild_step(size_t max_nodes) {
  if (rebuilt_) return true;
  if (!rebuilding_) {
    rebuilding_ = true;
    {
      std::lock_guard lock(mutex_);
      uint64_t end = std::max(written_end_.load(), kSegmentBytes);
      allocator_.begin_rebuild((end + kSegmentBytes - 1) / kSegmentBytes);
    }
    if (durable_.superblock.root_slot != 0) GRAFT_TRY(mark(durable_.superblock.root_slot));
    for (const auto& [number, root] : durable_.others) GRAFT_TRY(mark(root.slot));
    list_tables_to_mark();
  }
  for (size_t nodes = 0; nodes < max_nodes;) {
    if (rebuild_path_.empty()) {
      if (rebuild_tables_.empty()) {
        std::lock_guard lock(mutex_);
        allocator_.end_rebuild();
        rebuilt_ = true;
        return true;
      }
      const TableRoot t = rebuild_tables_.back();
      rebuild_tables_.pop_back();
      if (t.slot == 0) continue;
      GRAFT_TRY_ASSIGN(const bool first, mark(t.slot, rebuild_tables_.size() >= rebuild_unshared_));
      if (first && t.depth != 0) rebuild_path_.push_back({t.slot, t.depth, 0});
      continue;
    }
    RebuildFrame& f = rebuild_path_.back();
    const char* node = resolve(f.slot);
    if (node == nullptr) return health().error();
    uint64_t child = 0;
    while (f.next < stored_slots(f.slot) && child == 0) child = reinterpret_cast<const uint64_t*>(node)[f.next++];
    if (child == 0) {
      rebuild_path_.pop_back();
      ++nodes;
      continue;
    }
    GRAFT_TRY_ASSIGN(const bool first, mark(child, rebuild_tables_.size() >= rebuild_unshared_));
    if (first && f.depth > 1 && is_untouched(child)) request_children(f.slot, f.next - 1);
    if (first && f.depth > 1) rebuild_path_.push_back({child, f.depth - 1, 0});
  }
  return false;
}

}  // namespace graft::storage
