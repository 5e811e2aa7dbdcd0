#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "server/audit/audited.h"

namespace graft::server {

// Audit entries for a transaction's changes. They are written when it ends and the outcome is known, or else at the
// destruction: a client that leaves while its commit is under way must leave its lines too.
class TransactionEntries {
 public:
  explicit TransactionEntries(AuditLog* log) : log_(log) {}  // null: they are only traced
  ~TransactionEntries() { write_all(last_known_, nullptr); }
  TransactionEntries(const TransactionEntries&) = delete;
  TransactionEntries& operator=(const TransactionEntries&) = delete;

  void add(AuditEntry entry) { entries_.push_back(std::move(entry)); }
  bool empty() const { return entries_.empty(); }
  // Call before a commit is handed on, and then with its outcome, on the role that learns it.
  void committing() { note(Error{ErrorCode::kUnknownOutcome, ""}); }
  void note(const Status& outcome) { last_known_ = audit_result(outcome); }
  void discard() { entries_.clear(); }
  // done: as in AuditLog::write. The list must not be empty.
  void committed(const Status& status, std::function<void()> done) { write_all(audit_result(status), std::move(done)); }

 private:
  void write_all(const std::string& result, std::function<void()> done) {
    for (size_t i = 0; i < entries_.size(); ++i) {
      entries_[i].result = result;
      trace_change(entries_[i]);
      if (log_ == nullptr) continue;
      const bool last = i + 1 == entries_.size();
      last&& done != nullptr ? log_->write(entries_[i], std::exchange(done, nullptr)) : log_->write(entries_[i]);
    }
    entries_.clear();
    if (done != nullptr) done();
  }

  AuditLog* const log_;
  std::vector<AuditEntry> entries_;
  std::string last_known_ = "rolled back";
};

}  // namespace graft::server
