// VersionRef and Fork: versions as their users hold them.

#include <algorithm>
#include <cstring>
#include <new>

#include "base/check.h"
#include "base/dcheck.h"
#include "env/disk_use.h"
#include "env/memory/scratch_memory.h"
#include "storage/page_file.h"
#include "storage/page_file_format.h"
#include "storage/store.h"
#include "storage/version_set.h"

namespace graft::storage {

VersionRef::VersionRef(const VersionRef& o) : version_(o.version_), file_(o.file_), root_(o.root_) {
  if (version_) VersionSet::pin(version_);
}
VersionRef::~VersionRef() {
  if (version_) version_->set->unpin(version_);
}
VersionNo VersionRef::number() const { return version_->number; }
PageReader VersionRef::reader_of(RootNo root) const { return PageReader(&version_->root_of(root), file_); }

VersionRef VersionRef::in(RootNo root) const {
  VersionRef bound = *this;
  bound.root_ = root;
  return bound;
}

std::optional<RootNo> VersionRef::root_after(RootNo root) const {
  std::optional<RootNo> next;
  version_->others.for_each(root, [&](RootNo number, const Root&) {
    if (number != root) next = number;
    return !next;
  });
  return next;
}

std::vector<RootNo> VersionRef::changed_roots(RootMap* seen) const {
  return version_->others.differences(std::exchange(*seen, version_->others));
}

Sum128 VersionRef::sum_over_roots(const std::function<Sum128(RootNo, PageReader)>& term) const {
  return version_->others.sum([&](RootNo number, const Root& root) { return term(number, PageReader(&root, file_)); });
}

bool VersionRef::cancelled() const {
  const Version* kept = version_->private_base != nullptr ? version_->private_base : version_;
  return kept->cancelled.load(std::memory_order_acquire) || static_cast<const PageFile*>(file_)->failed();
}

Fork::Fork(VersionRef base, VersionSet& set, PageHeap& heap)
    : base_(std::move(base)),
      set_(set),
      heap_(heap),
      file_(base_.file_),
      version_(std::make_unique<Version>()),
      root_(&version_->root) {
  version_->number = set_.next_number();
  *root_ = base_.version_->root;
  version_->others = base_.version_->others;
  version_->families = base_.version_->families;
  bytes_copied_ += root_->chunks() * 16;
  select(base_.root());
}

void Fork::select(RootNo root) {
  selected_ = root;
  root_ = root == 0 ? &version_->root : &version_->others.for_write(root, version_->number);
  floor_ = version_->families == nullptr ? 0 : version_->families->floor_of(root);
}

PageReader Fork::reader_of(RootNo root) const { return PageReader(&version_->root_of(root), file_); }

std::unique_ptr<Version> Fork::seal() {
  GRAFT_CHECK(scratch_ == nullptr);
  if (!version_->given_up.empty()) version_->families_of_given_up = version_->families;
  bool relative_gone = false;
  for (const RootNo root : version_->others.differences(base_.version_->others)) {
    if (!version_->root_of(root).empty()) continue;
    version_->others.erase(root, version_->number);
    relative_gone = relative_gone || !version_->family_of(root).empty();
  }
  if (relative_gone) {
    std::vector<Families::Member> left = version_->families->members();
    std::erase_if(left, [&](const auto& member) { return member.root != 0 && version_->root_of(member.root).empty(); });
    version_->families = left.empty() ? nullptr : std::make_shared<const Families>(std::move(left));
  }
  return std::move(version_);
}

Fork::~Fork() {
  if (!version_) return;  // sealed
  for (PageHeader* page : version_->made) heap_.free(page);
}

VersionNo Fork::number() const { return version_->number; }

PageHeader* Fork::make(uint64_t length, uint64_t capacity) {
  PageHeader* page = nullptr;
  if (scratch_ == nullptr) [[likely]] {
    page = heap_.allocate(version_->number, length, capacity);
    page->made_index = static_cast<uint32_t>(version_->made.size());
    version_->made.push_back(page);
  } else {  // it goes with the scratch memory, so no list has to grow
    page =
        new (scratch_->allocate(sizeof(PageHeader) + capacity)) PageHeader{.born = version_->number,
                                                                           .used = static_cast<uint32_t>(length),
                                                                           .capacity = static_cast<uint32_t>(capacity),
                                                                           .in_scratch = true};
    page->made_index = static_cast<uint32_t>(frozen_);
  }
  bytes_made_ += sizeof(PageHeader) + page->capacity;
  env::note_written_bytes(page->capacity);
  return page;
}

bool Fork::owns(uint64_t slot) const {
  return slot != 0 && !slot_in_file(slot) && PageHeader::of(slot)->born == version_->number &&
         PageHeader::of(slot)->made_index >= frozen_;
}

void Fork::free_own(PageHeader* page) {
  bytes_made_ -= sizeof(PageHeader) + page->capacity;
  env::note_written_bytes(-int64_t{page->capacity});
  if (page->in_scratch) return scratch_->free({reinterpret_cast<char*>(page), sizeof(PageHeader) + page->capacity});
  auto& made = version_->made;
  uint32_t i = page->made_index;
  made[i] = made.back();
  made[i]->made_index = i;
  made.pop_back();
  heap_.free(page);
}

void Fork::retire(uint64_t slot, const Place& place, bool keep_extent) {
  if (slot == 0) return;
  if (owns(slot)) return free_own(PageHeader::of(slot));
  if (scratch_ != nullptr) return;  // it will never be sealed, so it replaces nothing for others
  VersionNo born = slot_in_file(slot) ? extent_born(*file_, slot) : PageHeader::of(slot)->born;
  if (floor_ != 0 && born <= floor_) version_->given_up.push_back({selected_, place, slot, born});
  else version_->retired.push_back({slot, born, keep_extent});
}

void Fork::retire_tree(uint64_t slot, const Place& place) {
  if (slot == 0) return;
  if (floor_ != 0) version_->given_up.push_back({.root = selected_, .place = place, .slot = slot, .with_tree = true});
  else version_->retired_tables.push_back({slot, place.level});
}

// The node that *slot names, copied first unless this fork owns it.
uint64_t* Fork::own_node(uint64_t* slot, const Place& place) {
  if (owns(*slot)) return SizeCache::reset(PageHeader::of(*slot));
  const char* old = file_->resolve(*slot);
  const uint64_t stored = old == nullptr ? 0 : slot_length_field(*slot);  // null: absent, or damaged and reported
  const uint64_t length = node_bytes_for(stored / sizeof(uint64_t));
  PageHeader* node = make(length, length + SizeCache::kBytesBehindSlots);
  if (old != nullptr) std::memcpy(node->bytes(), old, stored);
  std::memset(node->bytes() + stored, 0, length - stored);
  bytes_copied_ += stored;
  retire(*slot, place);
  *slot = heap_slot(node, length);
  return SizeCache::reset(node);
}

// The slot of the page, or of the node `level` levels above it, in nodes that this fork owns.
uint64_t* Fork::slot_for_write(TableId id, PageNo no, uint32_t level) {
  GRAFT_CHECK(no <= kMaxPageNo);
  TableRoot& t = root_->for_write(id, version_->number, &bytes_copied_);
  while (t.depth < level || no >> (t.depth * kFanoutBits)) {
    if (t.slot != 0) {
      uint64_t below = t.slot;
      t.slot = 0;
      own_node(&t.slot, {})[0] = below;
    }
    ++t.depth;
  }
  uint64_t* slot = &t.slot;
  for (uint32_t shift = t.depth * kFanoutBits; shift != level * kFanoutBits;) {
    uint64_t* node = own_node(slot, above({id, no}, shift / kFanoutBits));
    shift -= kFanoutBits;
    const uint64_t index = (no >> shift) & (kFanout - 1);
    if (const uint64_t slots = stored_slots(*slot); index >= slots) {
      const uint64_t length = node_bytes_for(index + 1);
      PageHeader* const longer = make(length, length + SizeCache::kBytesBehindSlots);
      uint64_t* const children = SizeCache::reset(longer);
      std::fill(std::copy_n(node, slots, children), children + length / sizeof(uint64_t), 0);
      free_own(PageHeader::of(*slot));
      *slot = heap_slot(longer, length);
      node = children;
    }
    slot = &node[index];
  }
  return slot;
}

char* Fork::put_in(uint64_t* slot, const Place& place, size_t n) {
  GRAFT_CHECK(n <= kMaxPageBytes);
  bool own = owns(*slot);
  if (own) {
    PageHeader* page = PageHeader::of(*slot);
    if (n <= page->capacity && page->capacity <= 2 * n + 256) {
      page->used.store(static_cast<uint32_t>(n), std::memory_order_relaxed);
      *slot = heap_slot(page, n);
      return page->bytes();
    }
  }
  // Leave space: a page that grows while its fork is open will grow again.
  PageHeader* page = make(n, own ? std::min(n + n / 8 + 64, kMaxPageBytes) : n);
  retire(*slot, place);
  *slot = heap_slot(page, n);
  return page->bytes();
}

char* Fork::put(TableId table, PageNo no, size_t n) { return put_in(slot_for_write(table, no), {table, no}, n); }

void Fork::put(TableId table, PageNo no, std::string_view content) {
  uint64_t* slot = slot_for_write(table, no);
  std::string kept;
  if (owns(*slot)) {  // the content may be part of the page being replaced
    PageHeader* page = PageHeader::of(*slot);
    if (content.data() >= page->bytes() && content.data() < page->bytes() + page->capacity) content = kept = content;
  }
  char* to = put_in(slot, {table, no}, content.size());
  if (!content.empty()) std::memcpy(to, content.data(), content.size());
}

char* Fork::edit(TableId table, PageNo no) {
  uint64_t* slot = slot_for_write(table, no);
  GRAFT_CHECK(*slot != 0);
  if (owns(*slot)) return PageHeader::of(*slot)->bytes();
  PageView old = file_->view(*slot);
  // The damage has been reported and the store is failed: zeros of the right length keep the caller safe until it
  // stops.
  uint64_t n = old.data() ? old.size() : slot_length_field(*slot);
  PageHeader* page = make(n, n);
  if (old.data()) std::memcpy(page->bytes(), old.data(), n);
  else std::memset(page->bytes(), 0, n);
  bytes_copied_ += n;
  retire(*slot, {table, no});
  *slot = heap_slot(page, n);
  return page->bytes();
}

// The page keeps its length, so the sizes that the nodes above it have cached stay right.
char* Fork::edit_viewed(TableId table, PageNo no, const char* bytes) {
  GRAFT_DCHECK(bytes == reader().page(table, no).data());
  if (bytes != nullptr && !static_cast<const PageFile*>(file_)->maps(bytes)) {
    PageHeader* const page = reinterpret_cast<PageHeader*>(const_cast<char*>(bytes)) - 1;
    if (owns(heap_slot(page, 0))) return page->bytes();
  }
  return edit(table, no);
}

char* Fork::copy_grown(uint64_t* slot, const Place& place, std::string_view old, std::string_view more) {
  uint64_t n = old.size() + more.size();
  GRAFT_CHECK(n <= kMaxPageBytes);
  uint64_t capacity = old.empty() ? n : std::min(std::max<uint64_t>(n + n / 2, 256), kMaxPageBytes);
  PageHeader* page = make(n, capacity);
  if (!old.empty()) std::memcpy(page->bytes(), old.data(), old.size());
  if (!more.empty()) std::memcpy(page->bytes() + old.size(), more.data(), more.size());
  bytes_copied_ += old.size();
  retire(*slot, place);
  *slot = heap_slot(page, n);
  return page->bytes() + old.size();
}

char* Fork::append(TableId table, PageNo no, std::string_view bytes) {
  uint64_t* slot = slot_for_write(table, no);
  PageView old = file_->view(*slot);
  uint64_t n = old.size() + bytes.size();
  if (*slot == 0 || slot_in_file(*slot) || n > PageHeader::of(*slot)->capacity)
    return copy_grown(slot, {table, no}, old, bytes);
  PageHeader* page = PageHeader::of(*slot);
  if (!owns(*slot)) {
    // Shared with older versions: append only behind the end that our version knows (V6), only up to lengths that
    // fit a slot, and not if another root may have it (S3).
    uint32_t end = static_cast<uint32_t>(old.size());
    if (n >= kLongLength || page->born <= floor_ ||
        !page->used.compare_exchange_strong(end, static_cast<uint32_t>(n), std::memory_order_relaxed))
      return copy_grown(slot, {table, no}, old, bytes);
    heap_.note_append(page, old.size());
  } else {
    page->used.store(static_cast<uint32_t>(n), std::memory_order_relaxed);
  }
  char* end = page->bytes() + old.size();
  if (!bytes.empty()) std::memcpy(end, bytes.data(), bytes.size());
  *slot = heap_slot(page, n);
  return end;
}

void Fork::erase(TableId table, PageNo no) {
  if (no > kMaxPageNo || slot_at(*file_, *root_, {table, no}) == 0) return;
  // Nodes that become empty go too, or a table whose page numbers keep rising would grow for ever. The top one stays.
  const uint32_t depth = root_->find(table)->depth;
  for (uint32_t level = 0;; ++level) {
    uint64_t* slot = slot_for_write(table, no, level);
    retire(*slot, above({table, no}, level));
    *slot = 0;
    if (level + 1 >= depth) return;
    uint64_t* node = slot - ((no >> (level * kFanoutBits)) & (kFanout - 1));
    uint64_t* end = node + (reinterpret_cast<PageHeader*>(node) - 1)->used / sizeof(uint64_t);
    const auto exists = [](uint64_t child) { return child != 0; };
    if (std::any_of(slot, end, exists) || std::any_of(node, slot, exists)) return;
  }
}

void Fork::drop_table(TableId table) {
  const TableRoot* t = root_->find(table);
  if (t == nullptr) return;
  retire_tree(t->slot, {table, 0, t->depth});
  root_->erase(table, version_->number, &bytes_copied_);
}

}  // namespace graft::storage
