#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "env/random.h"
#include "env/task_runner.h"
#include "raft/log_file.h"
#include "replication/commit/chain.h"
#include "replication/consensus/promises.h"
#include "replication/members/known_starts.h"
#include "replication/recovery/data_directory.h"
#include "replication/recovery/log_history.h"
#include "replication/recovery/seed.h"
#include "replication/recovery/start_file.h"

namespace graft::replication {

// Opens and cross-checks one member's files. Reinitializes them when a cluster is founded, a copied directory is taken
// over, or the member heals.
//
// The newest checkpoint is of an applied, hence committed, log index i. A log that ends before i, or has another term
// there, is older than the checkpoint (a snapshot was installed, or the log's tail was never durable): it is reset to
// start after i. A log that begins after i + 1 lacks entries. A member whose log or store is damaged, missing or
// inconsistent has to heal (healing.h).
//
// Over 40 methods, a third of them accessors: identity, vote, log and store are only valid together.
//
// Called first by the thread that starts the member, then on the raft role unless noted.
class MemberFiles {
 public:
  struct Options {
    std::string directory;
    Member self;
    std::vector<Member> listed;  // bolt_raft_init_peers
    uint64_t log_segment_bytes = 0;
    FormatVersion newest_format = kNewestFormat;
    storage::StoreOptions store;
    env::DiskMeter* disk = nullptr;  // may be null
  };
  // Opens the directory and determines its owner; log and store stay closed. kInvalidArgument: it belongs to another
  // node.
  static Result<std::unique_ptr<MemberFiles>> open(env::FileSystem& fs, env::Random& random,
                                                   const env::TaskRunner& raft_role, const env::TaskRunner& log_role,
                                                   Options options);

  // Opens log and store, unless the directory was copied. Afterwards both are intact, or the member is healing(): with
  // its log and an empty store, or with neither.
  Status open_log_and_store();

  const std::string& directory() const { return directory_->path(); }
  const Identity& identity() const { return identity_; }
  const env::KeyPair& key() const { return *key_; }
  Status write_identity(Identity identity);
  // Sets the cluster id in memory; store_identity makes it durable.
  void set_cluster_id(const std::string& cluster_id);
  // The directory came from another node. It becomes ours only if a leader confirms that our id was added and is
  // unclaimed.
  bool copied() const { return copied_; }
  Status write_coming_identity();
  bool healing() const { return healing_.has_value(); }
  const HealingNote& healing_note() const { return *healing_; }
  bool log_lost() const { return healing_ && !healing_->log_kept; }
  Result<HealRequest> heal_request() const;  // healing()
  uint64_t start_number() const { return start_number_; }
  StartHistory start_history() const;  // once the log is open
  // Why this member may have forgotten promises; empty: it vouches for its files.
  const std::string& doubt() const { return start_->record().doubt; }
  raft::LogIndex applied_index() const { return store_->durable_meta().applied_index; }  // has_state()
  storage::VersionRef applied() const { return store_->applied(); }                      // until the store is taken
  bool has_state() const { return store_ != nullptr && store_->durable_meta().applied_index != 0; }

  // ---- initialization; no state exists yet
  const SeedNote& seed() const { return seed_; }  // empty id: no seed
  // The same state, empty or the seed's, at log index 1 on every founder.
  Status found(const std::vector<Member>& members, const Founders& founders);
  // A cluster has admitted this node. Uses data copied from a node that had been stopped cleanly, but not its vote.
  Status join(const std::string& cluster_id);
  // A snapshot holds all that this member may have acknowledged, and the log begins after it. Log role. env::kNoRoom:
  // it may be tried again.
  Result<std::unique_ptr<raft::LogFile>> begin_log_after(const storage::CheckpointMeta& snapshot);
  void end_healing(std::unique_ptr<raft::LogFile> log, std::shared_ptr<storage::Store> store);
  Status end_healing_of_pages();  // a snapshot that reaches the kept log is the current store

  // ---- a member that may have forgotten promises
  std::vector<Member> known_members() const;  // as applied, or as last noted; perhaps none
  const std::vector<Member>& noted_members() const { return member_list_; }  // may be newer than the checkpoint
  // The promises on disk, or nullopt while there is no log.
  std::optional<Promises> promises() const;
  std::optional<LogHistory> history() const;  // until the store is taken; nullopt without a log
  // Records the upper bound on this member's promises, as reported by the others.
  Status reinstate(Promises forgotten);
  const std::optional<Promises>& forgotten() const { return forgotten_; }
  Status set_doubt(std::string doubt) { return start_->set_doubt(std::move(doubt)); }  // any role, one at a time

  // Reconciles the log with the store; from now on the member may vote.
  Result<AppliedPoint> recover();
  std::shared_ptr<storage::Store> take_store();  // once per store
  raft::LogFile& log() { return *log_; }
  VoteFile& vote() { return directory_->vote(); }
  StoreGenerations& stores() { return directory_->stores(); }

  // Damage was found while the member ran: the next start heals it.
  Status write_healing_note(const std::string& reason, std::vector<Member> members, bool log_kept);
  // Why the member waits for an operator to decide about its history; empty: it does not. Any role.
  std::string divergence() const { return directory_->divergence(); }
  Status store_divergence(const std::string& cause) { return directory_->write_divergence(cause); }
  Status remove_divergence() { return directory_->remove_divergence(); }
  Status write_clean_stop() { return directory_->write_clean_stop(); }  // any role, after the last write
  Status store_identity(const Identity& identity) { return directory_->write_identity(identity); }  // any role
  // True: the list differs from the last one, and has to be stored.
  bool note_members(const std::vector<Member>& members);
  Status store_members(const std::vector<Member>& list) { return directory_->write_member_list(list); }  // any role
  void release() { directory_->release(); }  // unlocks the directory
  env::FileSystem& file_system() const { return fs_; }

 private:
  MemberFiles(env::FileSystem& fs, const env::TaskRunner& raft_role, const env::TaskRunner& log_role, Options options)
      : fs_(fs), raft_role_(raft_role), log_role_(log_role), options_(std::move(options)) {}
  bool is_member() const;  // it may have promised something
  Status identify(env::Random& random);
  Status identify_copy(env::Random& random, raft::MemberId owner);
  Status refuse_held_old_format() const;
  Status load_key(env::Random& random);
  Status make_key(env::Random& random);
  Status open_log();
  Status open_log_and_vote();
  Status open_store();
  Status open_seed();
  Status open_copy();
  Status take_over_copy();
  Status check_store();
  Status begin_healing(std::string reason, bool log_kept);
  void trace_healed() const;
  std::vector<Member> members_in_store() const;
  Status match_log(const storage::CheckpointMeta& meta);

  env::FileSystem& fs_;
  const env::TaskRunner& raft_role_;
  const env::TaskRunner& log_role_;
  const Options options_;
  std::unique_ptr<DataDirectory> directory_;
  Identity identity_;
  std::optional<StartFile> start_;
  uint64_t start_number_ = 0;
  std::optional<Promises> forgotten_;
  std::optional<env::KeyPair> key_;  // its fingerprint is the incarnation
  SeedNote seed_;
  bool copied_ = false;
  bool copied_cleanly_ = false;  // it was not in use when it was copied
  std::optional<HealingNote> healing_;
  std::vector<Member> member_list_;  // as in the file `members`
  std::unique_ptr<raft::LogFile> log_;
  std::shared_ptr<storage::Store> store_;  // until it is taken
};

}  // namespace graft::replication
