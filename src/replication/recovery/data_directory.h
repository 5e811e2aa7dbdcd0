#pragma once

// One member's data directory:
//   lock         held while a process uses the directory
//   identity     node id, incarnation, cluster id; written once, the cluster id added when it is known
//   key-<i>.pem  the private key that belongs to incarnation <i>; only its owner may read it
//   vote         newest term and vote (see VoteFile)
//   store/       generations of the store (see StoreGenerations)
//   log/         Raft log
//   clean-stop   written by a clean stop: lengths and checksums of all files; removed at start
//   seed         until a cluster is founded on restored or imported data (see SeedNote)
//   members      the members as last applied, for when the pages are lost
//   healing      while the member is being rebuilt: why (see HealingNote)
//   diverged     the leader lacks entries that are committed here, so the member does not serve: which entries
//   damaged-<n>  the store, and perhaps the log, from before the last healing

#include <memory>
#include <optional>
#include <string>

#include "base/result.h"
#include "env/file.h"
#include "env/key_pair.h"
#include "raft/raft_node.h"
#include "replication/consensus/vote_file.h"
#include "replication/members/identity.h"
#include "replication/recovery/healing.h"
#include "replication/snapshot/store_generations.h"

namespace graft::replication {

class DataDirectory {
 public:
  // Creates the directory if need be and locks it. kUnavailable: another process uses it; kIo: not writable;
  // kUnsupported: a newer program has written it.
  static Result<std::unique_ptr<DataDirectory>> open(env::FileSystem& fs, const std::string& path);

  // Takes no lock, and only serves to read the identity, the key and the members of a directory that is in use.
  static DataDirectory inspect(env::FileSystem& fs, const std::string& path) { return {fs, path}; }

  const std::string& path() const { return path_; }
  env::FileSystem& fs() const { return fs_; }
  std::string log_directory() const { return path_ + "/log"; }
  // Must not be called while stores_damage() is an error.
  StoreGenerations& stores() { return *stores_; }
  // kCorruption: the file that names the store's generation is damaged.
  const Status& stores_damage() const { return stores_damage_; }
  VoteFile& vote() { return *vote_; }
  // Whether there is any segment of a Raft log, even an empty one.
  Result<bool> has_log() const;

  // nullopt: the directory is new. kCorruption: unreadable.
  Result<std::optional<Identity>> identity() const;
  Status write_identity(const Identity& identity);
  // A copied directory keeps the other node's identity until it is taken over. This is its future identity, stored
  // before it registers, so that a crash does not give it yet another one.
  Result<std::optional<Identity>> coming_identity() const;
  Status write_coming_identity(const Identity& identity);
  Status remove_coming_identity();

  // The private key of an incarnation. kNotFound: there is no such file; kCorruption: it is damaged.
  Result<env::KeyPair> key(const std::string& incarnation) const;
  Status write_key(const env::KeyPair& key);  // before the identity that names it
  Status remove_keys_except(const std::string& incarnation);

  // Only while nothing else writes to the directory.
  Status write_clean_stop();
  // Whether the marker exists and every file matches it.
  Result<bool> clean_stop_matches() const;
  Status remove_clean_stop();  // before anything else is written

  std::vector<Member> member_list() const;  // empty if the file is missing or damaged
  Status write_member_list(const std::vector<Member>& members);

  // nullopt: the member is not healing. A damaged note counts as one without content.
  Result<std::optional<HealingNote>> healing_note() const;
  // Writes the note durably, with a new directory for the damaged files if it names none. Then call move_damaged.
  Status write_healing_note(HealingNote* note);
  Status remove_healing_note();
  // Moves the store, and the log unless it is kept, to the directory that the note names, or removes them if that has
  // been done; removes older such directories. Leaves an empty store.
  Status move_damaged(const HealingNote& note);

  std::string divergence() const;  // empty: there is no such file
  Status write_divergence(const std::string& cause) { return env::replace_file(fs_, path_ + "/diverged", cause); }
  Status remove_divergence();

  Status remove_seed_note() { return remove_file(path_ + "/seed"); }

  // Lets another process, or another core of this one, use the directory.
  void release() { lock_ = nullptr; }

  // Moves store and log to set-aside-<n>: they are kept but not used.
  Status set_aside();

 private:
  Result<std::optional<Identity>> read_identity(const std::string& file) const;
  Status remove_file(const std::string& file);
  std::string key_path(const std::string& incarnation) const;
  DataDirectory(env::FileSystem& fs, std::string path) : fs_(fs), path_(std::move(path)) {}
  Result<std::string> describe_files() const;

  env::FileSystem& fs_;
  std::string path_;
  std::shared_ptr<void> lock_;
  std::optional<StoreGenerations> stores_;
  Status stores_damage_;
  std::optional<VoteFile> vote_;
};

}  // namespace graft::replication
