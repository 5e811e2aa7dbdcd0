#include "storage/checkpoint.h"

#include <algorithm>
#include <cstring>

#include "base/check.h"
#include "env/disk_space.h"

namespace graft::storage {

namespace {

// A batch has one run for each size of page, so a batch of long runs takes many steps.
constexpr uint64_t kStepsPerBatchOfRuns = 16;
constexpr size_t kRebuildNodesPerStep = 4096;  // 16 MB of map nodes

uint64_t allocated_bytes(uint64_t file_slot, uint64_t length) {
  return ExtentAllocator::extent_bytes_at(slot_address(file_slot) - sizeof(ExtentHeader),
                                          sizeof(ExtentHeader) + length);
}

}  // namespace

VersionCheckpoint::VersionCheckpoint(PageFile& file, PageHeap& heap, VersionSet& versions, VersionRef version,
                                     const Version& content, RootMap& checkpointed, CheckpointMeta meta,
                                     Placement placement, std::atomic<bool>& busy)
    : file_(file),
      heap_(heap),
      versions_(versions),
      busy_(busy),
      version_(std::move(version)),
      others_(content.others),
      families_(content.families.get()),
      checkpointed_(checkpointed),
      meta_(std::move(meta)),
      placement_(placement) {
  changed_[0] = {};
  for (const RootNo root : others_.differences(checkpointed_)) changed_[root] = {};
  for (const auto& entry : changed_) {
    std::ranges::copy(content.root_of(entry.first).list(), std::back_inserter(tables_));
    root_of_.resize(tables_.size(), entry.first);
  }
}

VersionCheckpoint::~VersionCheckpoint() {
  for (const Pending& p : pending_) file_.give_back_unwritten(p.slot, p.length);
  file_.set_unpublished_bytes(0);
  busy_.store(false, std::memory_order_release);
}

Result<bool> VersionCheckpoint::step(uint64_t max_bytes) {
  GRAFT_TRY(file_.health());
  Result<bool> r = run(max_bytes);
  // Running out of disk space loses nothing: what this checkpoint has written is valid, and the previous one still
  // counts.
  if (!r.ok() && r.error().code != env::kNoRoom) file_.fail(r.error());
  if (!r.ok()) file_.stop_vacating();  // the next attempt needs all free space
  return r;
}

Result<bool> VersionCheckpoint::run(uint64_t max_bytes) {
  if (done_) return true;
  if (!file_.rebuilt()) {
    GRAFT_TRY_ASSIGN(bool rebuilt, file_.rebuild_step(kRebuildNodesPerStep));
    if (!rebuilt) return false;
  }
  const auto has_pages_left = [&] { return !has_walked() || !pending_.empty(); };
  for (const uint64_t before = bytes_written_; has_pages_left() && bytes_written_ - before < max_bytes;) {
    if (pending_.empty()) collect_batch(max_bytes);
    if (written_ < pending_.size()) GRAFT_TRY(write_run());
    if (written_ == pending_.size()) publish_batch();
  }
  GRAFT_TRY(file_.health());  // a page found damaged on the way must not be left out silently
  if (has_pages_left()) {
    GRAFT_TRY(file_.write_back());
    return false;
  }
  for (auto& entry : changed_) entry.second.clear();  // a commit that found the disk full is tried again
  for (size_t i = 0; i < tables_.size(); ++i) changed_[root_of_[i]].push_back(tables_[i]);
  GRAFT_TRY(file_.commit(changed_, families_, version_.number(), meta_));
  checkpointed_ = others_;
  done_ = true;
  return true;
}

uint64_t VersionCheckpoint::clean_slot(uint64_t slot) { return slot_in_file(slot) ? slot : extent_of(slot); }

uint64_t VersionCheckpoint::enqueue_page(uint64_t slot, PageNo no) {
  uint64_t n = heap_length(slot);
  Pending p{file_slot(file_.allocate(n, placement_), n), PageHeader::of(slot), n, tables_[table_].id, no, {}};
  file_.sizes().note_written_page(p.slot, n);
  pending_bytes_ += n + sizeof(ExtentHeader);
  pending_.push_back(std::move(p));
  return pending_.back().slot;
}

uint64_t VersionCheckpoint::enqueue_node(const Frame& f) {
  // Most of a small root would be empty slots. Root 0 keeps the few lengths of nodes in memory, so that a new extent
  // often fits into the gap of an old one.
  size_t slots = f.next;
  while (root_of_[table_] != 0 && slots > 1 && f.image[slots - 1] == 0) --slots;
  const uint64_t n = slots * sizeof(uint64_t);
  Pending p{file_slot(file_.allocate(n, placement_), n), f.node, n, tables_[table_].id, f.first, {}};
  file_.sizes().note_written_node(p.slot, {f.image.data(), slots}, f.depth);
  p.node.assign(reinterpret_cast<const char*>(f.image.data()), n);
  pending_bytes_ += n + sizeof(ExtentHeader);
  pending_.push_back(std::move(p));
  return pending_.back().slot;
}

bool VersionCheckpoint::begins_related_root() const {
  return families_ != nullptr && table_ != 0 && root_of_[table_] != root_of_[table_ - 1] &&
         families_->floor_of(root_of_[table_]) != 0;
}

void VersionCheckpoint::collect_batch(uint64_t step_bytes) {
  if (placement_ == Placement::kRuns && !file_.begin_runs()) placement_ = Placement::kGaps;
  walk(placement_ == Placement::kRuns ? kStepsPerBatchOfRuns * step_bytes : step_bytes);
  std::ranges::sort(pending_, {}, [](const Pending& p) { return slot_address(p.slot); });
  uint64_t allocated = 0;
  for (const Pending& p : pending_) allocated += allocated_bytes(p.slot, p.length);
  file_.set_unpublished_bytes(allocated);
}

void VersionCheckpoint::walk(uint64_t max_bytes) {
  auto open = [&](uint64_t slot, uint32_t depth, PageNo first) {
    path_.emplace_back();
    path_.back().node = PageHeader::of(slot);
    path_.back().depth = depth;
    path_.back().first = first;
  };
  while (pending_bytes_ < max_bytes && !has_walked()) {
    if (path_.empty()) {
      if (begins_related_root() && !pending_.empty()) return;  // or a page that it shares would get a second extent
      TableRoot& t = tables_[table_];
      uint64_t clean = clean_slot(t.slot);
      if (t.slot == 0 || clean != 0) t.slot = clean;
      else if (t.depth == 0) t.slot = enqueue_page(t.slot, 0);
      else {
        open(t.slot, t.depth, 0);
        continue;
      }
      ++table_;
      continue;
    }
    Frame& f = path_.back();
    if (f.next * sizeof(uint64_t) == f.node->used.load(std::memory_order_relaxed)) {
      uint64_t slot = enqueue_node(f);
      path_.pop_back();
      if (path_.empty()) tables_[table_++].slot = slot;
      else path_.back().image[path_.back().next++] = slot;
      continue;
    }
    uint64_t child = reinterpret_cast<const uint64_t*>(f.node->bytes())[f.next];
    uint64_t clean = clean_slot(child);
    PageNo first = f.first + (PageNo{f.next} << ((f.depth - 1) * kFanoutBits));
    if (child == 0 || clean != 0) f.image[f.next++] = clean;
    else if (f.depth == 1) f.image[f.next++] = enqueue_page(child, first);
    else open(child, f.depth - 1, first);
  }
}

// Writes the next pending extent, with the extents that follow it directly in its segment.
Status VersionCheckpoint::write_run() {
  const auto start_of = [&](size_t i) { return slot_address(pending_[i].slot) - sizeof(ExtentHeader); };
  // For a part of a block, the system would first read the block from the disk.
  const bool whole_blocks = placement_ == Placement::kRuns;
  std::string run(whole_blocks ? start_of(written_) % kBlockBytes : 0, '\0');
  const uint64_t run_offset = start_of(written_) - run.size();
  size_t next = written_;
  do {
    const Pending& p = pending_[next++];
    const uint64_t offset = slot_address(p.slot);
    size_t at = run.size();
    run.resize(at + allocated_bytes(p.slot, p.length));
    ExtentHeader header;
    header.born = p.page->born;
    header.length = static_cast<uint32_t>(p.length);
    header.table = p.table;
    header.key = p.key;
    PageFile::seal(run.data() + at, offset, header,
                   p.node.empty() ? std::string_view(p.page->bytes(), p.length) : p.node);
  } while (next < pending_.size() && start_of(next) == run_offset + run.size() && start_of(next) % kSegmentBytes != 0);
  if (whole_blocks) run.resize(round_up_to_block(run.size()));
  GRAFT_TRY(file_.write(run_offset, run));
  bytes_written_ += run.size();
  written_ = next;
  return {};
}

// Not before the whole batch is written, since a map node may lie before its children in the file (F3).
void VersionCheckpoint::publish_batch() {
  for (const Pending& p : pending_) publish(p);
  pending_.clear();
  pending_bytes_ = written_ = 0;
  file_.set_unpublished_bytes(0);
}

void VersionCheckpoint::publish(const Pending& p) {
  uint64_t former = p.page->disk.load(std::memory_order_relaxed);
  const uint64_t length = p.node.empty() ? p.length : p.page->used.load(std::memory_order_relaxed);
  if (p.length != length) p.page->short_on_disk = true;
  heap_.publish_disk(p.page, p.slot, length);
  // The page had outgrown its extent: from this version on the short one is never read.
  if (former != 0) versions_.retire_extent(former, p.page->born, version_.number());
}

}  // namespace graft::storage
