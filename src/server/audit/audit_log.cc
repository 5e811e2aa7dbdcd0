#include "server/audit/audit_log.h"

#include <atomic>
#include <memory>
#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "env/disk_space.h"
#include "env/trace.h"
#include "server/audit/audited.h"
#include "server/audit/iso_time.h"

namespace graft::server {
namespace {

constexpr env::Duration kPatience = std::chrono::seconds(3), kPatienceOfLogins = std::chrono::milliseconds(100),
                        kRetryInterval = std::chrono::seconds(1), kSyncInterval = std::chrono::seconds(1);
constexpr size_t kMaxWaitingBytes = 4 << 20;
// Logins and reads cannot fill this additional space, which is for the lines of changes.
constexpr size_t kWaitingBytesOfChanges = 1 << 20;
constexpr size_t kMaxTextBytes = 16 << 10;  // of a statement
// Per second. Unauthenticated clients must not flood the files and rotate out important entries.
constexpr uint32_t kMaxRefusals = 10;

const char* event_name(AuditEvent event) {
  switch (event) {
    case AuditEvent::kStart: return "start";
    case AuditEvent::kStop: return "stop";
    case AuditEvent::kLogin: return "login";
    case AuditEvent::kUsers: return "users";
    case AuditEvent::kMembers: return "members";
    case AuditEvent::kSchema: return "schema";
    case AuditEvent::kBackup: return "backup";
    case AuditEvent::kDatabases: return "databases";
    case AuditEvent::kExport: return "export";
    case AuditEvent::kStatement: return "statement";
  }
  return "unknown";
}

}  // namespace

std::string audit_result(const Status& status) {
  return status.ok() ? "ok" : std::string(neo4j_status(status.error().code));
}

AuditEntry audit_entry(AuditEvent event, std::string user, std::string client, std::string text, const Status& status) {
  return {event, std::move(user), std::move(client), std::move(text), audit_result(status)};
}

AuditLog::AuditLog(env::FileSystem& files, const env::Clock& clock, env::TaskRunner& writer, env::TaskRunner& timers,
                   Options options)
    : options_(std::move(options)), clock_(clock), writer_(writer), timers_(timers), file_(files, options_.file) {}

Status AuditLog::start(const AuditEntry& entry) {
  Status status = file_.append(line_of(entry, 0));
  if (status.ok()) status = file_.sync();
  if (!env::lacks_room(status)) return status;
  add(entry, nullptr);  // written once space is freed
  return {};
}

void AuditLog::stop(const AuditEntry& entry) {
  add(entry, nullptr);
  flush();
  static_cast<void>(file_.sync());  // has reported its error
}

std::string AuditLog::line_of(const AuditEntry& entry, uint64_t unlisted) const {
  nlohmann::ordered_json json;
  json["time"] = iso_time(clock_.wall());
  json["node"] = options_.member;
  json["event"] = event_name(entry.event);
  if (!entry.user.empty()) json["user"] = entry.user;
  if (!entry.impersonator.empty()) json["authenticatedUser"] = entry.impersonator;
  if (!entry.client.empty()) json["client"] = entry.client;
  if (!entry.database.empty()) json["database"] = entry.database;
  if (!entry.text.empty()) {
    json[entry.event == AuditEvent::kStart ? "configuration" : "statement"] = entry.text.substr(0, kMaxTextBytes);
    if (entry.text.size() > kMaxTextBytes) json["statement_bytes"] = entry.text.size();
  }
  if (!entry.file.empty()) json["file"] = entry.file;
  json["result"] = entry.result;
  if (unlisted > 0) json["unlisted_before"] = unlisted;
  return json.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) + "\n";
}

void AuditLog::add(const AuditEntry& entry, std::function<void()> done) {
  const bool is_change_made = is_change(entry.event) && entry.result == "ok";
  const size_t max_bytes = kMaxWaitingBytes + (is_change_made ? kWaitingBytesOfChanges : 0);
  bool post = false;
  {
    MutexLock lock(mutex_);
    if (is_one_refusal_too_many(entry) || next_.lines.size() > max_bytes) {
      ++unlisted_;
    } else {
      next_.lines += line_of(entry, std::exchange(unlisted_, 0));
    }
    next_.durable |= entry.event != AuditEvent::kLogin && entry.event != AuditEvent::kStatement;
    // Callers do not wait while writes are failing.
    if (done != nullptr && problem_.empty())
      next_.waiting.push_back(answer_in_time(entry.event, std::exchange(done, nullptr)));
    post = !std::exchange(flush_posted_, true);
  }
  if (post) writer_.post([this] { flush(); });
  if (done != nullptr) done();
}

bool AuditLog::is_one_refusal_too_many(const AuditEntry& entry) {
  if (entry.event != AuditEvent::kLogin || entry.result == "ok") return false;
  const env::Duration now = clock_.monotonic();
  if (now - refusals_since_ >= std::chrono::seconds(1)) {
    refusals_since_ = now;
    refusals_ = 0;
  }
  return ++refusals_ > kMaxRefusals;
}

// ---- the writer's role ----

void AuditLog::flush() {
  Batch batch;
  {
    MutexLock lock(mutex_);
    batch = std::exchange(next_, {});
    flush_posted_ = false;
  }
  Status status = batch.lines.empty() ? Status() : file_.append(batch.lines);
  if (status.ok() && batch.durable) status = file_.sync();
  note_problem(status.ok() ? "" : status.error().message, env::lacks_room(status));
  for (const auto& done : batch.waiting) done();
  if (!status.ok()) return retry_later(std::move(batch.lines));
  if (!batch.durable) sync_later();
}

void AuditLog::retry_later(std::string lines) {
  MutexLock lock(mutex_);
  next_.lines.insert(0, lines);
  next_.durable = true;
  if (!std::exchange(flush_posted_, true)) writer_.post_after(kRetryInterval, [this] { flush(); });
}

void AuditLog::sync_later() {
  if (std::exchange(sync_posted_, true)) return;
  writer_.post_after(kSyncInterval, [this] {
    sync_posted_ = false;
    if (const Status status = file_.sync(); !status.ok())
      env::trace(env::TraceLevel::kError, "audit", "lines of the last second may be lost: {}", status.error().message);
  });
}

// ---- write failures ----

// Runs `done` once: when the returned function is called or a timer fires, whichever is first.
std::function<void()> AuditLog::answer_in_time(AuditEvent event, std::function<void()> done) {
  const bool is_login = event == AuditEvent::kLogin;
  auto answered = std::make_shared<std::atomic_flag>();
  timers_.post_after(is_login ? kPatienceOfLogins : kPatience, [this, is_login, answered, done] {
    if (answered->test_and_set()) return;
    if (!is_login) note_hang(true);
    done();
  });
  return [answered, done = std::move(done)] {
    if (!answered->test_and_set()) done();
  };
}

void AuditLog::note_hang(bool hangs) {
  hangs ? note_problem("its disk has not answered for some seconds") : writer_.post([this] { flush(); });
}

// An empty string clears the problem.
void AuditLog::note_problem(const std::string& problem, bool lacks_room) {
  {
    MutexLock lock(mutex_);
    lacks_room_ = lacks_room;
    if (std::exchange(problem_, problem).empty() == problem.empty()) return;
    if (options_.problems != nullptr && problem.empty()) {
      options_.problems->clear(replication::ProblemKind::kAuditLog);
    } else if (options_.problems != nullptr) {
      options_.problems->raise(
          replication::ProblemKind::kAuditLog,
          "changes of users, members and schema are refused, because the audit log cannot be written", problem);
    }
  }
  if (problem.empty()) return env::trace(env::TraceLevel::kInfo, "audit", "the audit log is written again");
  env::trace(env::TraceLevel::kError, "audit",
             "the audit log cannot be written, changes of users, members and schema are refused: {}", problem);
}

Status AuditLog::check_writable(bool frees_space) const {
  MutexLock lock(mutex_);
  if (problem_.empty()) return {};
  if (frees_space && lacks_room_ && next_.lines.size() < kMaxWaitingBytes + kWaitingBytesOfChanges) return {};
  return Error{ErrorCode::kUnavailable,
               fmt::format("Changes of users, members and schema are refused while the audit log cannot be written: {}",
                           problem_)};
}

}  // namespace graft::server
