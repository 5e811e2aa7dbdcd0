#pragma once

// Records who did what, from where, when and with what result: one JSON object per line. Never records parameters or
// passwords. Entries for changes to the cluster are durable before the client gets its reply; logins are written before
// the reply and synced soon after.
//
// If the disk is full, broken or slow, the lines wait in memory, and problem() says why further changes have to be
// refused. Reads and logins continue, so that an operator can investigate (docs/internals/adr/0010-disks.md).

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "base/result.h"
#include "env/clock.h"
#include "env/task_runner.h"
#include "replication/members/problems.h"
#include "server/audit/audit_file.h"

namespace graft::server {

enum class AuditEvent : uint8_t {
  kStart,
  kStop,
  kLogin,
  kUsers,
  kMembers,
  kSchema,
  kBackup,
  kDatabases,
  kExport,
  kStatement
};

struct AuditEntry {
  AuditEvent event = AuditEvent::kStatement;
  std::string user, client;       // client: address and port
  std::string text;               // the statement without passwords, or the configuration at startup
  std::string result;             // "ok", or the status that the client gets: Neo.ClientError...
  std::string database = {};      // in which the statement ran; empty: `default` or `system`
  std::string impersonator = {};  // who has logged in, if that is not `user`
  std::string file = {};          // the file that an export writes
};
std::string audit_result(const Status& status);
AuditEntry audit_entry(AuditEvent event, std::string user, std::string client, std::string text, const Status& status);

// Thread-safe. Must outlive its posted tasks: stop the runners first.
class AuditLog {
 public:
  struct Options {
    AuditFile::Options file;
    uint64_t member = 0;
    bool statements = false;                    // record every statement
    replication::Problems* problems = nullptr;  // learns of write failures, unless null
  };
  // writer: a dedicated runner, since it blocks on disk I/O. timers: a different runner.
  AuditLog(env::FileSystem& files, const env::Clock& clock, env::TaskRunner& writer, env::TaskRunner& timers,
           Options options);

  // The first and last calls. Both block on disk I/O.
  Status start(const AuditEntry& entry);
  void stop(const AuditEntry& entry);

  // Whether kStatement events are recorded.
  bool wants_statements() const { return options_.statements; }

  void write(const AuditEntry& entry) { add(entry, nullptr); }
  // done: called on any role once the entry is written (kLogin) or durable (other events). It is called regardless
  // after 100 ms for a login; for other events, after 3 s or on a disk failure.
  void write(const AuditEntry& entry, std::function<void()> done) { add(entry, std::move(done)); }

  // kUnavailable: audited changes are currently refused. A change that frees space is not refused for a full disk, as
  // long as its line can wait in memory.
  Status check_writable(bool frees_space = false) const;

  // For whoever watches the writer, since no client waits for most of its lines.
  void note_hang(bool hangs);

 private:
  using Waiting = std::vector<std::function<void()>>;
  struct Batch {
    std::string lines;
    Waiting waiting;
    bool durable = false;
  };
  void add(const AuditEntry& entry, std::function<void()> done);
  bool is_one_refusal_too_many(const AuditEntry& entry) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void flush();
  void retry_later(std::string lines);
  void sync_later();
  std::function<void()> answer_in_time(AuditEvent event, std::function<void()> done);
  void note_problem(const std::string& problem, bool lacks_room = false);
  std::string line_of(const AuditEntry& entry, uint64_t unlisted) const;

  const Options options_;
  const env::Clock& clock_;
  env::TaskRunner& writer_;
  env::TaskRunner& timers_;

  // Writer role only.
  AuditFile file_;
  bool sync_posted_ = false;

  mutable Mutex mutex_;
  Batch next_ ABSL_GUARDED_BY(mutex_);
  bool flush_posted_ ABSL_GUARDED_BY(mutex_) = false;
  std::string problem_ ABSL_GUARDED_BY(mutex_);      // empty: none
  bool lacks_room_ ABSL_GUARDED_BY(mutex_) = false;  // the problem is a full disk
  uint64_t unlisted_ ABSL_GUARDED_BY(mutex_) = 0;    // entries dropped since the last line
  env::Duration refusals_since_ ABSL_GUARDED_BY(mutex_){0};
  uint32_t refusals_ ABSL_GUARDED_BY(mutex_) = 0;  // refused logins in that one-second window
};

}  // namespace graft::server
