#include "replication/recovery/seed.h"

#include <utility>

#include <fmt/format.h>

#include "base/error_detail.h"
#include "env/checked_text.h"
#include "graph/write/staged_changes.h"
#include "replication/commit/fork_writer.h"
#include "replication/members/member_records.h"
#include "replication/snapshot/store_generations.h"
#include "storage/store_flush.h"

namespace graft::replication {
namespace {

constexpr std::string_view kSeedMagic = "graft seed 1";
constexpr uint64_t kSeedSpillBytes = 256 << 20;

Status check_free_for_seed(env::FileSystem& fs, const std::string& directory) {
  GRAFT_TRY_ASSIGN(const std::optional<SeedNote> note, read_seed_note(fs, directory));
  const bool unfinished = note && note->id.empty();
  GRAFT_TRY_ASSIGN(const std::vector<std::string> names, fs.list(directory));
  for (const std::string& name : names) {
    if (name == "lock" || name == "lost+found" || name == "seed.tmp") continue;
    if (unfinished && (name == "seed" || name == "store")) continue;
    return Error{ErrorCode::kInvalidArgument,
                 fmt::format("directory {} is not empty (it contains '{}'): give a new or empty one", directory, name),
                 ErrorDetail::kDirectoryNotEmpty};
  }
  return {};
}

}  // namespace

Result<std::optional<SeedNote>> read_seed_note(env::FileSystem& fs, const std::string& directory) {
  const std::string file = directory + "/seed";
  GRAFT_TRY_ASSIGN(const bool exists, fs.exists(file));
  if (!exists) return std::optional<SeedNote>();
  GRAFT_TRY_ASSIGN(const std::string text, fs.read_file(file));
  const Result<env::TextLines> lines = env::decode_checked_text(kSeedMagic, text);
  if (!lines.ok()) return Error{lines.error().code, fmt::format("{} cannot be used: {}", file, lines.error().message)};
  SeedNote note;
  for (const auto& [key, value] : *lines) {
    if (key == "id") note.id = value;
    if (key == "alone") note.alone = value == "1";
  }
  return std::optional(note);
}

Status write_seed_note(env::FileSystem& fs, const std::string& directory, const SeedNote& note) {
  return env::replace_file(fs, directory + "/seed",
                           env::encode_checked_text(kSeedMagic, {{"id", note.id}, {"alone", note.alone ? "1" : "0"}}));
}

std::string seed_id(const storage::VersionRef& version) {
  if (version.reader().tables().empty()) return {};
  const Sum128 hash = hash128(graph::state_sums(graph::GraphView(version)).to_string());
  return fmt::format("{:016x}{:016x}", hash.high, hash.low);
}

Result<std::unique_ptr<SeedWriter>> SeedWriter::create(env::FileSystem& fs, const std::string& directory,
                                                       storage::StoreOptions options) {
  GRAFT_TRY(fs.create_directories(directory));
  GRAFT_TRY(check_free_for_seed(fs, directory));  // before the lock file is left in somebody else's directory
  GRAFT_TRY_ASSIGN(std::shared_ptr<void> lock, fs.lock(directory + "/lock"));
  GRAFT_TRY(check_free_for_seed(fs, directory));
  std::unique_ptr<SeedWriter> writer(new SeedWriter(fs, directory, std::move(lock)));
  GRAFT_TRY(write_seed_note(fs, directory, {}));
  GRAFT_TRY(fs.remove_tree(directory + "/store"));
  GRAFT_TRY_ASSIGN(const StoreGenerations stores, StoreGenerations::open(fs, directory + "/store"));
  GRAFT_TRY_ASSIGN(writer->store_, storage::Store::open(fs, stores.current(), std::move(options)));
  return writer;
}

SeedWriter::~SeedWriter() {
  if (finished_) return;
  store_ = nullptr;
  for (const char* name : {"/store", "/seed", "/lock"}) {
    if (!fs_.remove_tree(directory_ + name).ok()) return;  // the note stays as long as the store does
  }
}

Status SeedWriter::commit(std::unique_ptr<storage::Fork> fork) {
  GRAFT_CHECK(!finished_);
  store_->append_head(std::move(fork));
  store_->advance_applied();
  return store_->stats().dirty_bytes < kSeedSpillBytes ? store_->health() : storage::spill_pages(*store_);
}

Status SeedWriter::finish(bool alone) {
  {
    ForkWriter writer(fork());
    // Parts of unfinished transactions are numbered by term, and terms start over.
    for (const graph::DatabaseNo database : graph::databases_with_staged(store_->applied(), graph::kMaxStagedId))
      GRAFT_TRY(writer.in(database).replay(graph::drop_staged(0, graph::kMaxStagedId), false));
    forget_cluster(writer.in(0));  // last, because an unchecked replay may not follow other changes
    GRAFT_TRY(commit(writer.release_fork()));
  }
  GRAFT_TRY(storage::write_checkpoint(*store_, {}));
  GRAFT_TRY(write_seed_note(fs_, directory_, {seed_id(store_->applied()), alone}));
  finished_ = true;
  return {};
}

}  // namespace graft::replication
