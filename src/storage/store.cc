#include "storage/store_impl.h"

#include <fmt/format.h>

#include "base/check.h"
#include "storage/checkpoint.h"
#include "storage/damage.h"

namespace graft::storage {

namespace {

constexpr size_t kCollectPerAdvance = 512;  // pages of dropped tables
constexpr size_t kExtraBytes = 64 << 10;

}  // namespace

Result<std::unique_ptr<Store>> Store::open(env::FileSystem& fs, const std::string& directory, StoreOptions options) {
  GRAFT_TRY_ASSIGN(std::unique_ptr<PageFile> file, PageFile::open(fs, directory, options));
  return std::unique_ptr<Store>(std::make_unique<StoreImpl>(std::move(file), options));
}

bool is_damaged(const VersionRef& version) { return StoreImpl::is_damaged(version); }

uint64_t checkpoint_bytes(const VersionRef& version) { return StoreImpl::checkpoint_bytes(version); }

TreeSize table_size(const PageReader& pages, TableId table, CountBudget* budget) {
  return StoreImpl::table_size(pages, table, budget);
}

TreeSize StoreImpl::table_size(const PageReader& pages, TableId table, CountBudget* budget) {
  const TableRoot* top = pages.root_->find(table);
  if (top == nullptr) return {};
  return static_cast<const PageFile*>(pages.file_)->sizes().count(top->slot, top->depth, budget);
}

StoreImpl::StoreImpl(std::unique_ptr<PageFile> file, const StoreOptions& options)
    : file_(std::move(file)), versions_(heap_, *file_, *file_, options.retained_budget_bytes) {
  Root first;
  for (const auto& [number, tables] : file_->durable_roots())
    (number == 0 ? first : checkpointed_.for_write(number, 0)) = Root(tables);
  std::vector<Families::Member> related = file_->durable_families();
  versions_.start(file_->durable_version(), std::move(first), checkpointed_,
                  related.empty() ? nullptr : std::make_shared<const Families>(std::move(related)));
}

VersionRef StoreImpl::applied() const { return VersionRef(versions_.pin_applied(), file_.get()); }
VersionRef StoreImpl::head() const { return VersionRef(versions_.pin_head(), file_.get()); }

std::unique_ptr<Fork> StoreImpl::fork(const VersionRef& base) {
  return std::unique_ptr<Fork>(new Fork(base, versions_, heap_));
}

StoreStats StoreImpl::stats() const {
  StoreStats s;
  s.heap_page_bytes = heap_.bytes();
  s.heap_pages = heap_.pages();
  s.dirty_bytes = heap_.dirty_bytes();
  s.retained_bytes = versions_.retained_bytes();
  s.pins = versions_.pin_count();
  s.file_bytes = file_->file_bytes();
  s.free_file_bytes = file_->free_bytes();
  s.spare_file_bytes = file_->spare_bytes();
  return s;
}

VersionRef StoreImpl::append_head(std::unique_ptr<Fork> fork) {
  return VersionRef(versions_.append(fork->seal(), fork->base()), file_.get());
}

void StoreImpl::advance_applied() {
  versions_.advance();
  // The walk reads map nodes, for which commits must not wait.
  if (!is_cold() && versions_.garbage_left()) versions_.collect(kCollectPerAdvance);
}

void StoreImpl::drop_head() { versions_.drop_chain(); }
bool StoreImpl::collect_garbage(size_t max_pages) { return !versions_.collect(max_pages); }

Status StoreImpl::prepare_checkpoints() {
  GRAFT_CHECK(!checkpointing_.load(std::memory_order_acquire));
  GRAFT_TRY(file_->rebuild_step(SIZE_MAX));
  return {};
}

Result<std::unique_ptr<Checkpoint>> StoreImpl::begin_checkpoint(const VersionRef& version, CheckpointMeta meta,
                                                                Placement placement) {
  GRAFT_TRY(health());
  if (meta.extra.size() > kExtraBytes)
    return Error{ErrorCode::kInvalidArgument,
                 fmt::format("checkpoint: extra has {} bytes, at most {} are allowed", meta.extra.size(), kExtraBytes)};
  if (version.number() > applied().number())
    return Error{ErrorCode::kInvalidArgument, "checkpoint: the version is not applied"};
  if (version.number() < file_->durable_version())
    return Error{ErrorCode::kInvalidArgument, "checkpoint: a newer version is durable already"};
  if (checkpointing_.exchange(true, std::memory_order_acquire))
    return Error{ErrorCode::kUnavailable, "checkpoint: another one is in progress"};
  release_anew_.store(true, std::memory_order_relaxed);
  return std::unique_ptr<Checkpoint>(std::make_unique<VersionCheckpoint>(
      *file_, heap_, versions_, version, *version.version_, checkpointed_, std::move(meta), placement, checkpointing_));
}

Store::Released StoreImpl::release_clean_pages(size_t max_pages) {
  if (release_anew_.exchange(false, std::memory_order_relaxed)) release_cursor_ = {};
  unreleased_.merge(file_->take_written_roots());
  auto fork = this->fork(head());
  CleanPageReleaser releaser(*fork, release_cursor_);
  bool version = releaser.run(max_pages, &unreleased_) != 0;
  if (version) append_head(std::move(fork));
  return {version, !releaser.at_end()};
}

Result<Store::Compacted> StoreImpl::compact() {
  GRAFT_CHECK(!checkpointing_.load(std::memory_order_acquire));
  return compaction_.step(*applied().version_);
}

bool StoreImpl::move_pages() {
  auto fork = this->fork(head());
  if (!compaction_.move(*fork)) return false;
  append_head(std::move(fork));
  return true;
}

}  // namespace graft::storage
