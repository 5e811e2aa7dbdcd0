#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "server/audit/audited.h"

namespace graft::server {

// Audit entries for an explicit transaction's changes. They are written when it ends and the outcome is known.
class TransactionEntries {
 public:
  explicit TransactionEntries(AuditLog* log) : log_(log) {}  // null: they are only traced
  ~TransactionEntries() { write_all("rolled back", nullptr); }
  TransactionEntries(const TransactionEntries&) = delete;
  TransactionEntries& operator=(const TransactionEntries&) = delete;

  void add(AuditEntry entry) { entries_.push_back(std::move(entry)); }
  bool empty() const { return entries_.empty(); }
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
};

}  // namespace graft::server
