#include "replication/recovery/member_files.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/newer_format.h"
#include "env/trace.h"
#include "replication/members/member_records.h"
#include "storage/page_file_format.h"
#include "storage/store_flush.h"

namespace graft::replication {

// ---- directory ownership

Result<std::unique_ptr<MemberFiles>> MemberFiles::open(env::FileSystem& fs, env::Random& random,
                                                       const env::TaskRunner& raft_role,
                                                       const env::TaskRunner& log_role, Options options) {
  std::unique_ptr<MemberFiles> files(new MemberFiles(fs, raft_role, log_role, std::move(options)));
  GRAFT_TRY(files->identify(random));
  return files;
}

Status MemberFiles::identify(env::Random& random) {
  GRAFT_TRY_ASSIGN(const std::optional<SeedNote> seed, read_seed_note(fs_, options_.directory));
  if (seed && seed->id.empty()) {
    return Error{
        ErrorCode::kInvalidArgument,
        fmt::format("a restore, recovery or import into directory {} has not finished: wait for it, or run it again",
                    options_.directory)};
  }
  GRAFT_TRY_ASSIGN(directory_, DataDirectory::open(fs_, options_.directory));
  GRAFT_TRY_ASSIGN(start_, StartFile::open(fs_, options_.disk, options_.directory));
  start_number_ = random.next();
  GRAFT_TRY_ASSIGN(std::optional<Identity> identity, directory_->identity());
  if (identity && !identity->cluster_id.empty()) GRAFT_TRY(refuse_held_old_format());
  if (!identity) {
    key_ = env::KeyPair::generate(random);
    GRAFT_TRY(directory_->write_key(*key_));
    identity = Identity{.id = options_.self.id, .incarnation = key_->fingerprint()};
    GRAFT_TRY(directory_->write_identity(*identity));
  }
  if (identity->id != options_.self.id) return identify_copy(random, identity->id);
  identity_ = std::move(*identity);
  if (!key_) GRAFT_TRY(load_key(random));
  GRAFT_TRY(directory_->remove_keys_except(identity_.incarnation));
  return directory_->remove_clean_stop();
}

// Runs before anything is written, so that the former version finds its files as it has left them. A store that cannot
// be read is left to open_store().
Status MemberFiles::refuse_held_old_format() const {
  if (!directory_->stores_damage().ok()) return {};
  const std::string folder = directory_->stores().current();
  GRAFT_TRY_ASSIGN(const bool exists, fs_.exists(fmt::format("{}/{}", folder, storage::kPageFileName)));
  if (!exists) return {};
  const Result<std::unique_ptr<storage::Store>> store = storage::Store::open(fs_, folder, {});
  if (!store.ok()) return {};
  const storage::VersionRef version = (*store)->applied();
  const FormatVersion format = cluster_format(version);
  if (format < kPreviousFormat && format_held(graph::GraphView(version))) return held_old_format(format);
  return {};
}

Status MemberFiles::load_key(env::Random& random) {
  Result<env::KeyPair> key = directory_->key(identity_.incarnation);
  if (!key.ok() && key.error().code == ErrorCode::kNotFound) {
    if (!identity_.has_key) return make_key(random);
    return Error{ErrorCode::kInvalidArgument,
                 fmt::format("{}. Restore the file from a backup, or remove this member from the cluster, empty its "
                             "directory and add it under a new id",
                             key.error().message)};
  }
  GRAFT_TRY_ASSIGN(key_, std::move(key));
  return {};
}

// The directory predates member keys.
Status MemberFiles::make_key(env::Random& random) {
  if (!identity_.founders.empty() && identity_.cluster_id.empty() && identity_.founded) {
    return Error{ErrorCode::kInvalidArgument,
                 fmt::format("directory {} is of an earlier version of Graft, and its cluster has never worked: empty "
                             "it, and those of the other members",
                             options_.directory)};
  }
  key_ = env::KeyPair::generate(random);
  if (is_member()) identity_.former = identity_.incarnation;
  identity_.incarnation = key_->fingerprint();
  identity_.founders.clear();
  identity_.has_key = true;
  if (copied_) return {};
  env::trace(env::TraceLevel::kInfo, "replica", "directory {} gets a key: {}", options_.directory,
             identity_.incarnation);
  GRAFT_TRY(directory_->write_key(*key_));
  return directory_->write_identity(identity_);
}

// Until a leader has confirmed that the directory is ours, nothing is written.
Status MemberFiles::identify_copy(env::Random& random, raft::MemberId owner) {
  if (options_.listed.size() <= 1) {  // there is nobody who could confirm it
    return Error{
        ErrorCode::kInvalidArgument,
        fmt::format("directory {} is node {}'s, and 'bolt_raft_node_id' is {}: give that number, or another directory",
                    options_.directory, owner, options_.self.id)};
  }
  env::trace(env::TraceLevel::kWarning, "replica", "directory {} was copied from node {}", options_.directory, owner);
  GRAFT_TRY_ASSIGN(const bool clean, directory_->clean_stop_matches());
  GRAFT_TRY_ASSIGN(const std::optional<HealingNote> healing, directory_->healing_note());
  GRAFT_TRY_ASSIGN(const std::optional<Identity> coming, directory_->coming_identity());
  copied_ = true;
  copied_cleanly_ = clean && !healing;
  identity_.id = options_.self.id;
  if (coming && coming->id == identity_.id) {
    identity_.incarnation = coming->incarnation;
    identity_.has_key = coming->has_key;
    return load_key(random);
  }
  key_ = env::KeyPair::generate(random);
  identity_.incarnation = key_->fingerprint();
  return {};
}

Status MemberFiles::write_coming_identity() {
  GRAFT_CHECK(raft_role_.is_current());
  GRAFT_TRY(directory_->write_key(*key_));
  return directory_->write_coming_identity(identity_);
}

bool MemberFiles::is_member() const {
  return identity_.registered || identity_.founded || !identity_.cluster_id.empty();
}

Status MemberFiles::write_identity(Identity identity) {
  GRAFT_CHECK(identity.id == identity_.id && identity.incarnation == identity_.incarnation);
  GRAFT_TRY(directory_->write_identity(identity));
  identity_ = std::move(identity);
  return {};
}

void MemberFiles::set_cluster_id(const std::string& cluster_id) {
  identity_.cluster_id = cluster_id;
  identity_.registered = true;
}

// ---- opening

// A member may have promised something: its files are used only when they are intact.
Status MemberFiles::open_log_and_store() {
  if (copied_) return {};
  GRAFT_TRY(start_->begin(start_number_, is_member()));
  member_list_ = directory_->member_list();
  GRAFT_TRY_ASSIGN(healing_, directory_->healing_note());
  if (log_lost()) return begin_healing(healing_->reason, false);
  const auto damaged = [this](const Status& status) {
    return !status.ok() && status.error().code == ErrorCode::kCorruption && is_member();
  };
  GRAFT_TRY_ASSIGN(bool has_log, directory_->has_log());
  if (is_member() && !has_log) {
    return begin_healing(fmt::format("the Raft log in {} is missing, and with it what this member has acknowledged",
                                     directory_->log_directory()),
                         false);
  }
  Status opened = open_log_and_vote();
  if (damaged(opened)) return begin_healing(opened.error().message, false);
  GRAFT_TRY(opened);
  if (healing_) return begin_healing(healing_->reason, true);
  opened = open_store();
  if (damaged(opened)) return begin_healing(opened.error().message, true);
  GRAFT_TRY(opened);
  return check_store();
}

// Whether the log continues the store.
Status MemberFiles::check_store() {
  const raft::LogIndex applied = store_->durable_meta().applied_index;
  if (!is_member() && applied == 0) return open_seed();
  if (applied == 0 && log_->last_index() > 0) {
    return begin_healing(
        fmt::format("the store in {} is missing or empty, and the Raft log is not", directory_->stores().current()),
        true);
  }
  if (log_->first_index() > applied + 1) {
    return begin_healing(
        fmt::format("the Raft log in {} begins at entry {}, but the newest checkpoint ends at {}: entries are missing",
                    directory_->log_directory(), log_->first_index(), applied),
        true);
  }
  return {};
}

Status MemberFiles::open_log() {
  log_ = nullptr;
  GRAFT_TRY_ASSIGN(log_, raft::LogFile::open(fs_, directory_->log_directory(), options_.log_segment_bytes));
  return {};
}

// The newer of log and vote file corrects the other: after a crash between the two writes, in a directory of an earlier
// version, or when one of them was lost.
Status MemberFiles::open_log_and_vote() {
  GRAFT_TRY(open_log());
  GRAFT_TRY(log_->sync());  // the last writer may have stopped before its sync, and Raft takes all of it for durable
  raft::HardState hard_state = log_->hard_state();
  VoteFile& file = directory_->vote();
  bool file_is_newer =
      file.kept() && (file.kept()->term > hard_state.term ||
                      (file.kept()->term == hard_state.term && hard_state.vote == 0 && file.kept()->vote != 0));
  if (!file_is_newer) return file.keep(hard_state.term, hard_state.vote);
  hard_state.term = file.kept()->term;
  hard_state.vote = file.kept()->vote;
  GRAFT_TRY(log_->append({}, &hard_state));
  return log_->sync();
}

Status MemberFiles::open_store() {
  GRAFT_TRY(directory_->stores_damage());
  GRAFT_TRY_ASSIGN(std::unique_ptr<storage::Store> store,
                   storage::Store::open(fs_, directory_->stores().current(), options_.store));
  store_ = std::move(store);
  if (const FormatVersion format = cluster_format(store_->applied()); format > options_.newest_format)
    return newer_format("directory " + options_.directory, format, options_.newest_format);
  // Reads what the member needs to take part. Damage elsewhere is found when it is read.
  graph::GraphView view(store_->applied());
  static_cast<void>(view.system_sum());
  static_cast<void>(cluster_record(view));
  static_cast<void>(members_of(view));
  static_cast<void>(removed_members(view));
  return store_->health();
}

Status MemberFiles::open_seed() {
  GRAFT_TRY_ASSIGN(const std::optional<SeedNote> note, read_seed_note(fs_, options_.directory));
  seed_ = note.value_or(SeedNote{});
  // found() makes a checkpoint on the raft role, which must not read the page maps of a large graph.
  if (seed_.id == seed_id(store_->applied())) return store_->prepare_checkpoints();
  return Error{
      ErrorCode::kInvalidArgument,
      fmt::format(
          "directory {} has only a part of the restored or imported data: empty it, and copy the whole directory again",
          options_.directory)};
}

// ---- initialization

Status MemberFiles::found(const std::vector<Member>& members, const Founders& founders) {
  GRAFT_CHECK(!copied_ && !healing_ && !has_state());
  storage::VersionRef base = store_->applied();
  graph::IdAllocator ids{graph::GraphView(base)};
  graph::GraphTransaction transaction(store_->fork(base), ids, nullptr);
  for (const Member& member : members) set_member(transaction, member);
  store_->append_head(transaction.release_fork());
  store_->advance_applied();
  GRAFT_TRY(storage::write_checkpoint(*store_, {1, 1, encode_checkpoint_extra(ChainMark{})}));
  GRAFT_TRY(log_->reset(1, 1, raft::HardState{1, 0, 1}));
  Identity identity = identity_;
  identity.founders = founders;
  identity.founded = true;
  GRAFT_TRY(write_identity(std::move(identity)));
  return directory_->remove_seed_note();
}

Status MemberFiles::join(const std::string& cluster_id) {
  GRAFT_CHECK(raft_role_.is_current());
  GRAFT_CHECK(!has_state());
  set_cluster_id(cluster_id);
  return copied_ ? take_over_copy() : directory_->write_identity(identity_);
}

// The identity comes last: after a crash before that, the directory is still a copy, one without a marker.
Status MemberFiles::take_over_copy() {
  GRAFT_TRY(directory_->remove_clean_stop());
  if (!copied_cleanly_) {
    env::trace(env::TraceLevel::kWarning, "replica",
               "the copied directory was in use when it was copied: set aside, the node is filled by the leader");
    GRAFT_TRY(directory_->set_aside());
  }
  GRAFT_TRY(directory_->remove_healing_note());
  Status opened = open_copy();
  if (!opened.ok() && opened.error().code == ErrorCode::kCorruption) {
    env::trace(env::TraceLevel::kWarning, "replica",
               "what was copied is damaged: set aside, the node is filled by the leader: {}", opened.error().message);
    GRAFT_TRY(directory_->set_aside());
    opened = open_copy();
  }
  GRAFT_TRY(opened);
  raft::HardState hard_state = log_->hard_state();
  if (hard_state.vote != 0) {
    hard_state.vote = 0;
    GRAFT_TRY(log_->append({}, &hard_state));
    GRAFT_TRY(log_->sync());
  }
  GRAFT_TRY(directory_->vote().keep(hard_state.term, 0));
  GRAFT_TRY(start_->begin_anew(start_number_));
  GRAFT_TRY(directory_->write_identity(identity_));
  GRAFT_TRY(directory_->remove_coming_identity());
  GRAFT_TRY(directory_->remove_keys_except(identity_.incarnation));
  copied_ = false;
  return {};
}

Status MemberFiles::open_copy() {
  store_ = nullptr;
  GRAFT_TRY(open_log());
  return open_store();
}

// ---- healing

Status MemberFiles::begin_healing(std::string reason, bool log_kept) {
  if (!directory_->vote().kept()) {
    return Error{
        ErrorCode::kCorruption,
        fmt::format(
            "{}; {} is missing or damaged too, so its promises to other members are unknown: remove it with CALL "
            "db.bolt.removeRaftNode({}), empty its directory and add it under a new id with db.bolt.addRaftNode",
            reason, directory_->vote().path(), options_.self.id)};
  }
  if (!healing_ || healing_->log_kept != log_kept) {
    HealingNote note{reason, healing_ ? healing_->aside : "", known_members(), log_kept};
    GRAFT_TRY(directory_->write_healing_note(&note));
    healing_ = std::move(note);
  }
  bool alone = options_.listed.size() <= 1 &&
               std::all_of(healing_->members.begin(), healing_->members.end(),
                           [this](const Member& member) { return member.id == options_.self.id; });
  if (alone) {
    GRAFT_TRY(directory_->remove_healing_note());
    healing_.reset();
    return Error{ErrorCode::kCorruption, fmt::format("{}; no other member is known that could fill this one: name the "
                                                     "members in 'bolt_raft_init_peers', or, if it "
                                                     "was the only one, restore a backup",
                                                     reason)};
  }
  store_ = nullptr;
  if (!log_kept) log_ = nullptr;
  GRAFT_TRY(directory_->move_damaged(*healing_));
  env::trace(env::TraceLevel::kError, "replica", "node {} {}: {}; what was there is kept in {}/{}", options_.self.id,
             log_kept ? "needs the pages of another member, and votes meanwhile" : "has to be rebuilt by the leader",
             reason, directory_->path(), healing_->aside);
  return log_kept ? open_store() : Status();
}

Result<HealRequest> MemberFiles::heal_request() const {
  if (log_lost()) return HealRequest{};
  const raft::LogIndex index = log_->first_index() - 1;
  GRAFT_TRY_ASSIGN(const raft::Term term, log_->term(index));
  return HealRequest{raft::LogEnd{term, index}};
}

bool MemberFiles::note_members(const std::vector<Member>& members) {
  GRAFT_CHECK(raft_role_.is_current());
  return !members.empty() && std::exchange(member_list_, members) != members;
}

std::vector<Member> MemberFiles::members_in_store() const {
  if (!store_ || store_->durable_meta().applied_index == 0) return {};
  std::vector<Member> members = members_of(graph::GraphView(store_->applied()));
  if (!store_->health().ok()) return {};
  return members;
}

Status MemberFiles::write_healing_note(const std::string& reason, std::vector<Member> members, bool log_kept) {
  GRAFT_CHECK(raft_role_.is_current());
  HealingNote note{reason, healing_ ? healing_->aside : "", std::move(members), log_kept};
  return directory_->write_healing_note(&note);
}

// Term and vote are those that this member is known to have had.
Result<std::unique_ptr<raft::LogFile>> MemberFiles::begin_log_after(const storage::CheckpointMeta& snapshot) {
  GRAFT_CHECK(log_role_.is_current());
  VoteFile& file = directory_->vote();
  GRAFT_CHECK(log_ == nullptr && file.kept());
  const raft::LogIndex index = snapshot.applied_index;
  raft::HardState hard_state{file.kept()->term, file.kept()->vote, index};
  if (hard_state.term < snapshot.applied_term) hard_state = raft::HardState{snapshot.applied_term, 0, index};
  GRAFT_TRY(file.keep(hard_state.term, hard_state.vote));
  GRAFT_TRY_ASSIGN(std::unique_ptr<raft::LogFile> log,
                   raft::LogFile::open(fs_, directory_->log_directory(), options_.log_segment_bytes));
  GRAFT_TRY(log->reset(index, snapshot.applied_term, hard_state));
  GRAFT_TRY(directory_->remove_healing_note());
  return log;
}

void MemberFiles::end_healing(std::unique_ptr<raft::LogFile> log, std::shared_ptr<storage::Store> store) {
  GRAFT_CHECK(raft_role_.is_current() && log_lost());
  trace_healed();
  log_ = std::move(log);
  store_ = std::move(store);
  healing_.reset();
}

Status MemberFiles::end_healing_of_pages() {
  GRAFT_CHECK(raft_role_.is_current() && healing() && !log_lost());
  GRAFT_TRY(directory_->remove_healing_note());
  trace_healed();
  healing_.reset();
  return {};
}

void MemberFiles::trace_healed() const {
  env::trace(env::TraceLevel::kWarning, "replica",
             "node {} has been rebuilt and takes part again; the cause was: {}; its former files are in {}/{}",
             options_.self.id, healing_->reason, directory_->path(), healing_->aside);
}

// ---- promises

StartHistory MemberFiles::start_history() const {
  const std::vector<uint64_t>& starts = start_->record().starts;
  GRAFT_CHECK(log_ != nullptr && !starts.empty() && starts.front() == start_number_);
  return {{starts.begin() + 1, starts.end()}, log_->last_index()};
}

std::vector<Member> MemberFiles::known_members() const {
  std::vector<Member> members = healing_ ? healing_->members : members_in_store();
  return members.empty() ? member_list_ : members;
}

std::optional<Promises> MemberFiles::promises() const {
  if (!log_) return std::nullopt;
  const raft::LogIndex last = log_->last_index();
  const Result<raft::Term> term = log_->term(last);
  if (!term.ok()) return std::nullopt;
  return Promises{log_->hard_state().term, {*term, last}};
}

std::optional<LogHistory> MemberFiles::history() const {
  if (!log_) return std::nullopt;
  const storage::CheckpointMeta meta = store_ ? store_->durable_meta() : storage::CheckpointMeta();
  return LogHistory::of(terms_of_checkpoint(meta), meta.applied_index, *log_);
}

Status MemberFiles::reinstate(Promises forgotten) {
  GRAFT_CHECK(raft_role_.is_current());
  if (vote().kept()) forgotten.term = std::max(forgotten.term, vote().kept()->term);
  GRAFT_TRY(vote().keep(forgotten.term + 1, 0));
  forgotten_ = forgotten;
  if (!log_) return {};  // the member heals: the new log begins with the vote file's term
  raft::HardState hard_state = log_->hard_state();
  hard_state.term = forgotten.term + 1;
  hard_state.vote = 0;
  GRAFT_TRY(log_->append({}, &hard_state));
  return log_->sync();
}

// ---- recovery

Result<AppliedPoint> MemberFiles::recover() {
  GRAFT_CHECK(!log_lost() && store_ != nullptr);
  if (!has_state()) return AppliedPoint{.version = store_->applied()};  // another member will fill this one
  storage::CheckpointMeta meta = store_->durable_meta();
  GRAFT_TRY_ASSIGN(const ChainMark mark, decode_checkpoint_extra(meta.extra));
  GRAFT_TRY(match_log(meta));
  if (!is_member()) {  // before it can vote: from now on, loss of its files is detected
    Identity founder = identity_;
    founder.founded = true;
    GRAFT_TRY(write_identity(std::move(founder)));
  }
  GRAFT_TRY(vote().keep(log_->hard_state().term, log_->hard_state().vote));
  return AppliedPoint{store_->applied(), meta.applied_index, meta.applied_term, mark};
}

Status MemberFiles::match_log(const storage::CheckpointMeta& meta) {
  raft::HardState hard_state = log_->hard_state();
  bool too_short = log_->last_index() < meta.applied_index;
  bool other_term = false;
  if (!too_short) {
    Result<raft::Term> term = log_->term(meta.applied_index);
    other_term = term.ok() && *term != meta.applied_term;
  }
  if (!too_short && !other_term) return {};
  if (hard_state.term < meta.applied_term) hard_state = raft::HardState{meta.applied_term, 0, 0};
  hard_state.commit = meta.applied_index;
  return log_->reset(meta.applied_index, meta.applied_term, hard_state);
}

std::shared_ptr<storage::Store> MemberFiles::take_store() {
  GRAFT_CHECK(store_ != nullptr);
  return std::move(store_);
}

}  // namespace graft::replication
