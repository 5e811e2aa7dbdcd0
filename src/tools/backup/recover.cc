#include "tools/backup/recover.h"

#include <algorithm>
#include <cstdio>

#include <fmt/format.h>

#include "backup/log_entry.h"
#include "base/newer_format.h"
#include "base/user_text.h"
#include "graph/access/database_records.h"
#include "graph/erasure/erasure_records.h"
#include "graph/history/history_table.h"
#include "raft/log_file.h"
#include "replication/members/fence_certificate.h"
#include "replication/members/member_records.h"
#include "replication/recovery/data_directory.h"
#include "replication/snapshot/store_generations.h"
#include "tables/progress.h"
#include "tools/backup/lost_commits.h"
#include "tools/backup/recovery_steps.h"
#include "tools/backup/seed_builder.h"

namespace graft::tools {
namespace {

// Other files stay where they are: the audit log, for example.
bool belongs_to_member(const std::string& name) {
  constexpr std::string_view kNames[] = {
      "clean-stop", "diverged", "fenced", "members", "identity", "identity-to-be",           "log",
      "peers",      "start",    "store",  "vectors", "vote",     replication::kLateFenceFile};
  return (name.starts_with("key-") && name.ends_with(".pem")) || std::ranges::count(kNames, name) != 0;
}

// An entry may fail because an earlier fault has damaged the graph. Stopping before the entry does not mend that.
std::string damage_warnings(const storage::VersionRef& version) {
  std::string text;
  for (const graph::DatabaseRecord& database : graph::all_databases(graph::GraphView(version))) {
    const graph::GraphView view(version.in(database.number));
    const graph::StateSums carried = graph::state_sums(view);
    graph::StateSums found = graph::recompute_state_sums(view);
    found.databases = carried.databases;
    if (found == carried) continue;
    text += fmt::format(
        "Warning: the pages of the database '{}' do not match its state sums. Right after the start, drop it "
        "with\nDESTROY DATA, and restore it from a backup.\n",
        escape_controls(database.name));
  }
  return text;
}

// The newest time that the state itself records, for when the log has none. Changes of users and members record none.
std::optional<env::Duration> last_recorded_time(const storage::VersionRef& version) {
  const graph::GraphView records(version);
  uint64_t time_us = graph::newest_erasure(records) * 1000;
  for (const graph::DatabaseRecord& database : graph::all_databases(records)) {
    time_us = std::max({time_us, database.created_ms * 1000,
                        graph::read_history_state(version.reader_of(database.number)).last_time_us});
  }
  return time_us == 0 ? std::nullopt : std::optional<env::Duration>(std::chrono::microseconds(time_us));
}

// Ahead of an error message, which goes to another stream.
void print_now(const std::string& text) {
  std::fputs(text.c_str(), stdout);
  std::fflush(stdout);
}

class Recovery {
 public:
  Recovery(env::FileSystem& fs, std::string directory, const RecoverOptions& options)
      : fs_(fs), directory_(std::move(directory)), options_(options) {}

  Result<std::string> run() {
    GRAFT_TRY_ASSIGN(const bool used, fs_.exists(directory_ + "/lock"));
    if (!used) return refusal("it is not a data directory. Give the 'directory' of the survivor's lgraph.json");
    const Result<std::shared_ptr<void>> lock = fs_.lock(directory_ + "/lock");
    if (!lock.ok())
      return lock.error().code == ErrorCode::kUnavailable ? refusal("it is in use. Stop the server first")
                                                          : lock.error();
    GRAFT_TRY_ASSIGN(const bool built, choose_aside());
    GRAFT_TRY_ASSIGN(const auto note, replication::read_seed_note(fs_, directory_));
    if (options_.fence.value_or(false) && !built && ((note && !note->id.empty()) || member_count(directory_) == 1))
      return add_fence();
    if (!built || !note || !note->id.empty()) {
      GRAFT_TRY(check_member(note && !note->id.empty()));
      GRAFT_TRY(build_seed());
      GRAFT_TRY(replication::write_seed_note(fs_, directory_, {}));
    }
    GRAFT_TRY(swap());
    return fs_.read_file(aside_ + "/report.txt");
  }

 private:
  Error refusal(std::string_view reason) const {
    return {ErrorCode::kInvalidArgument, fmt::format("cannot recover {}: {}", directory_, reason)};
  }
  std::string aside_path(int n) const { return fmt::format("{}/before-recovery-{}", directory_, n); }
  std::string staging() const { return aside_ + "/new"; }

  // Picks the first directory that no finished recovery has used. True: it has a seed from an earlier attempt.
  Result<bool> choose_aside() {
    for (int n = 1;; ++n) {
      aside_ = aside_path(n);
      GRAFT_TRY_ASSIGN(const bool used, fs_.exists(aside_ + "/identity"));
      GRAFT_TRY_ASSIGN(const bool built, fs_.exists(staging() + "/seed"));
      if (built || !used) return built;
    }
  }

  size_t member_count(const std::string& directory) const {  // 0: unknown
    return replication::DataDirectory::inspect(fs_, directory).member_list().size();
  }

  // A cluster of one has nobody to fence, so --fence means the cluster that an earlier recovery has replaced.
  Result<std::string> add_fence() {
    if (options_.before != 0) return refusal("its cluster has no other members. Give --before and --fence separately");
    std::string former;
    for (int n = 1; aside_path(n) != aside_; ++n) {
      if (member_count(aside_path(n)) != 1) former = aside_path(n);
    }
    if (former.empty()) {
      return refusal(
          "its cluster has no other members, and no folder before-recovery-N has the key for a former cluster. Leave "
          "out --fence, and keep any former members down");
    }
    const replication::Identity identity = survivor(former);
    const Result<env::KeyPair> key = replication::DataDirectory::inspect(fs_, former).key(identity.incarnation);
    if (!key.ok() || identity.cluster_id.empty())
      return refusal(fmt::format("the identity or the key in {} cannot be read. Keep the former members down", former));
    GRAFT_TRY(env::replace_file(fs_, fmt::format("{}/{}", directory_, replication::kLateFenceFile),
                                replication::make_fence_certificate(*key, identity.id, identity.cluster_id)));
    return fmt::format(
        "Added a fence for the former cluster, with the key in {}. The data is unchanged.\n"
        "Start the server. Former members will refuse writes once they reach this member at its former address.\n",
        former);
  }

  Status check_member(bool is_seed) const {
    GRAFT_TRY_ASSIGN(const bool healing, fs_.exists(directory_ + "/healing"));
    if (healing) return refusal("this member's files were damaged. Recover another member, or restore a backup");
    for (const char* name : {"identity", "store", "log"}) {
      GRAFT_TRY_ASSIGN(const bool exists, fs_.exists(directory_ + "/" + name));
      if (exists) continue;
      if (is_seed) return refusal("it is ready to found a new cluster already. Start the server");
      return refusal(fmt::format("'{}' is missing. Recover another member, or restore a backup", name));
    }
    return {};
  }

  // Only a fence needs the identity, so a damaged one does not prevent a recovery.
  replication::Identity survivor(const std::string& directory) const {
    const auto identity = replication::DataDirectory::inspect(fs_, directory).identity();
    return identity.ok() ? identity->value_or(replication::Identity()) : replication::Identity();
  }

  Result<std::optional<env::KeyPair>> key_for_fence(const replication::Identity& identity) const {
    GRAFT_TRY_ASSIGN(const bool has_diverged, fs_.exists(directory_ + "/diverged"));
    if (!options_.fence.value_or(has_diverged)) return std::optional<env::KeyPair>();
    const Result<env::KeyPair> key = replication::DataDirectory::inspect(fs_, directory_).key(identity.incarnation);
    if (key.ok()) return std::optional(*key);
    return refusal(
        "--fence needs the member's identity and key, which cannot be read. Give --no-fence instead, and keep the "
        "former members "
        "down");
  }

  Status build_seed() {
    const replication::Identity identity = survivor(directory_);
    GRAFT_TRY_ASSIGN(const std::optional<env::KeyPair> key, key_for_fence(identity));
    GRAFT_TRY_ASSIGN(const auto generations, replication::StoreGenerations::open(fs_, directory_ + "/store"));
    GRAFT_TRY_ASSIGN(const auto store, storage::Store::open(fs_, generations.current(), {}));
    if (const auto format = replication::cluster_format(store->applied()); format > replication::kNewestFormat)
      return newer_format("directory " + directory_, format, replication::kNewestFormat);
    GRAFT_TRY_ASSIGN(const auto log, raft::LogFile::open(fs_, directory_ + "/log"));
    const storage::CheckpointMeta meta = store->durable_meta();
    if (meta.applied_index == 0 || log->first_index() > meta.applied_index + 1)
      return refusal("this member has no complete state. Recover another member, or restore a backup");
    // A log that does not contain the checkpoint's entry is older than the checkpoint.
    const Result<raft::Term> term = log->term(meta.applied_index);
    const bool continues = term.ok() && *term == meta.applied_term;
    const raft::LogIndex newest = continues ? log->last_index() : meta.applied_index;
    GRAFT_TRY_ASSIGN(const std::string loss, accepted_loss(*store, *log, newest));
    GRAFT_TRY(fs_.remove_tree(staging()));
    GRAFT_TRY_ASSIGN(auto seed, replication::SeedWriter::create(fs_, staging()));
    SeedBuilder builder(std::move(seed));
    GRAFT_TRY(copy_pages(*store, builder));
    const raft::LogIndex last = options_.before == 0 ? newest : options_.before - 1;
    GRAFT_TRY(apply_log(*log, last, builder));
    GRAFT_TRY(builder.settle());
    const auto members = replication::members_of(graph::GraphView(builder.seed().store().applied()));
    const std::string cluster_id = replication::cluster_record(graph::GraphView(builder.seed().store().applied())).id;
    const std::string fence = key ? replication::make_fence_certificate(*key, identity.id, cluster_id) : "";
    GRAFT_TRY_ASSIGN(const SeedContent content, builder.finish(true, fence));
    const std::string damage = options_.before == 0 ? "" : damage_warnings(builder.seed().store().applied());
    const raft::LogIndex committed = std::max(meta.applied_index, log->hard_state().commit);
    std::optional<env::Duration> time = continues ? last_time(*log, last) : std::nullopt;
    if (!time) time = last_recorded_time(builder.seed().store().applied());
    return env::replace_file(
        fs_, aside_ + "/report.txt",
        loss + report(content, committed, time) + steps_after_recovery(members, identity.id, key.has_value()) + damage);
  }

  // Describes the commits that --before gives up. Fails unless the operator has accepted their loss.
  Result<std::string> accepted_loss(const storage::Store& store, const raft::LogFile& log,
                                    raft::LogIndex newest) const {
    if (options_.before == 0) return std::string();
    if (const raft::LogIndex stored = store.durable_meta().applied_index; options_.before <= stored) {
      // The list helps an operator who has to choose between two histories.
      const auto commits = describe_lost_commits(log, options_.before, graph::GraphView(store.applied()));
      if (commits.ok() && options_.before >= log.first_index()) print_now(*commits);
      return refusal(
          fmt::format("its pages already contain the log up to entry {}. Name a later entry, recover another member, "
                      "or restore a backup with --at",
                      stored));
    }
    if (options_.before > newest)
      return refusal(fmt::format("its log ends at entry {}. Check the number, or recover another member", newest));
    GRAFT_TRY_ASSIGN(std::string loss, describe_lost_commits(log, options_.before, graph::GraphView(store.applied())));
    if (options_.accept_loss) return loss;
    print_now(loss);
    return Error{ErrorCode::kInvalidArgument,
                 "nothing has been changed. To recover, repeat the command with --accept-loss"};
  }

  static Status copy_pages(const storage::Store& store, SeedBuilder& builder) {
    const storage::VersionRef version = store.applied();
    Progress progress("recover", Progress::Unit::kBytes, store.stats().file_bytes);
    for (std::optional<storage::RootNo> next = 0; next; next = version.root_after(*next)) {
      const storage::RootNo root = *next;
      const storage::PageReader reader = version.reader_of(root);
      for (const storage::TableId table : reader.tables()) {
        Status added;
        const auto add = [&](storage::PageNo no, const backup::PageOrLink& content) {
          added = builder.add_page({table, no, root}, content);
          if (const auto* page = std::get_if<storage::PageView>(&content)) progress.advance(page->size());
          return added.ok();
        };
        version.in(root).for_each_part(table, 0, add, add);
        GRAFT_TRY(added);
      }
    }
    GRAFT_TRY(store.health());  // damaged pages read as absent
    const graph::GraphView view(version);
    backup::Manifest manifest{.sums = graph::state_sums(view).to_string()};
    manifest.moment.position.index = store.durable_meta().applied_index;
    GRAFT_TRY_ASSIGN(manifest.mark, replication::decode_checkpoint_extra(store.durable_meta().extra));
    return builder.end_pages(manifest);
  }

  // Goes beyond the commit index: the leader may have acknowledged an entry that this member does not know to be
  // committed.
  Status apply_log(const raft::LogFile& log, raft::LogIndex last, SeedBuilder& builder) const {
    constexpr uint64_t kBatchBytes = 4 << 20;
    while (builder.moment().position.index < last) {
      GRAFT_TRY_ASSIGN(const auto entries, log.entries(builder.moment().position.index + 1, last + 1, kBatchBytes));
      for (const raft::LogEntry& entry : entries) {
        Status applied = builder.apply(entry);
        if (applied.ok()) continue;
        if (applied.error().code != ErrorCode::kCorruption) return applied;
        return refusal(fmt::format("{}. To stop before that entry, repeat the command with --before {}",
                                   applied.error().message, entry.index));
      }
    }
    return {};
  }

  static std::optional<env::Duration> last_time(const raft::LogFile& log, raft::LogIndex last) {
    for (raft::LogIndex index = last; index >= log.first_index(); --index) {
      const auto entries = log.entries(index, index + 1, 1);
      if (!entries.ok()) break;
      if (const auto time = backup::time_of(entries->front())) return time;
    }
    return std::nullopt;
  }

  std::string report(const SeedContent& content, raft::LogIndex committed, std::optional<env::Duration> time) const {
    const raft::LogIndex last = content.moment.position.index;
    std::string text = fmt::format(
        "Recovered {} and {}, up to log entry {}{}.\n"
        "May be missing: whatever the other members committed after that entry.\n"
        "A log archive may have more: compare that entry with `lgraph_backup list`.\n",
        counted(content.nodes, "node"), counted(content.relationships, "relationship"), last,
        time ? " of " + backup::time_text(*time) : ", which is before the first write of data");
    if (committed < last) {
      text += fmt::format(
          "Kept, though not known to be committed: entries {} to {}. Their clients may have got an error.\n",
          committed + 1, last);
    }
    return text + fmt::format("The former files are in {}.\n", aside_);
  }

  Status move(const std::string& name, const std::string& from, const std::string& to) {
    GRAFT_TRY(fs_.rename(from + "/" + name, to + "/" + name));
    GRAFT_TRY(fs_.sync_directory(to));
    return fs_.sync_directory(from);
  }

  Status swap() {
    GRAFT_TRY_ASSIGN(const bool staged, fs_.exists(staging() + "/store"));
    if (staged) {
      GRAFT_TRY_ASSIGN(const std::vector<std::string> names, fs_.list(directory_));
      for (const std::string& name : names) {
        if (belongs_to_member(name)) GRAFT_TRY(move(name, directory_, aside_));
      }
      GRAFT_TRY(move("store", staging(), directory_));
    }
    GRAFT_TRY(move("seed", staging(), directory_));
    return fs_.remove_tree(staging());
  }

  env::FileSystem& fs_;
  const std::string directory_;
  const RecoverOptions options_;
  std::string aside_;
};

}  // namespace

Result<std::string> recover_member(env::FileSystem& fs, const std::string& directory, const RecoverOptions& options) {
  return Recovery(fs, directory, options).run();
}

}  // namespace graft::tools
