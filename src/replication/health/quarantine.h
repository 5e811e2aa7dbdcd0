#pragma once

// The statements that have recently crashed a member, and that all members therefore refuse
// (docs/internals/adr/0032-containment.md).
//
// The list is not part of the replicated state, because the crash may have cost the quorum. Members send each other
// their whole lists, and merging is commutative: a later crash replaces an earlier one, and a clearance overrides its
// crash. Times are those of wall clocks. Thread-safe.

#include <atomic>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "env/clock.h"
#include "env/file.h"
#include "raft/raft_node.h"

namespace graft::replication {

struct QuarantineEntry {
  static constexpr env::Duration kLifetime = std::chrono::hours(1);

  uint64_t fingerprint = 0;
  std::string user;      // possibly truncated, as in env::CrashRecord
  std::string database;  // empty: all databases
  env::Duration crashed_at{0};
  raft::MemberId member = 0;  // the one that crashed
  std::string client;
  bool cleared = false;  // the entry stays until it expires, or another member would bring it back

  std::string fingerprint_text() const;
  env::Duration expires_at() const { return crashed_at + kLifetime; }
  auto operator<=>(const QuarantineEntry&) const = default;
};

class Quarantine {
 public:
  static constexpr size_t kMaxEntries = 64;  // the newest are kept; they have to fit into one call

  // Takes no lock, so that statements pay nothing while no member has crashed.
  bool empty() const { return empty_.load(std::memory_order_acquire); }
  std::optional<QuarantineEntry> find(uint64_t fingerprint, std::string_view user, std::string_view database) const;
  std::vector<QuarantineEntry> entries() const;  // including the cleared ones; oldest first
  std::vector<QuarantineEntry> in_force() const;
  // One sentence for health reports, without users' names. Empty if no entry is in force.
  std::string warning() const;

  // Adds the entries, and drops all that have expired.
  void merge(const std::vector<QuarantineEntry>& entries, env::Duration now);

 private:
  mutable Mutex mutex_;
  std::vector<QuarantineEntry> entries_ ABSL_GUARDED_BY(mutex_);
  std::atomic<bool> empty_{true};
};

// The `client` of a statement that `login` runs as another user. A crash record has no other place for the login, and
// members of earlier releases pass this text on unchanged.
std::string impersonating_client(std::string_view login, std::string_view address);
// The login in such a text, or else `user`. A login whose name is cut off is not recognised.
std::string_view login_of(std::string_view client, std::string_view user);

// The same bytes go into a file and to other members. Damaged bytes decode to no entries.
std::string encode_quarantine(const std::vector<QuarantineEntry>& entries);
std::vector<QuarantineEntry> decode_quarantine(std::string_view bytes);

// The file of a data directory in which a crashing member leaves its env::CrashRecord.
std::string crash_record_path(const std::string& directory);
// Returns the entry for that record, or no entry.
std::vector<QuarantineEntry> read_crash_record(env::FileSystem& files, const std::string& directory,
                                               raft::MemberId self);

}  // namespace graft::replication
