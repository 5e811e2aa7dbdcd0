#pragma once

// The record that a crashing process leaves of the statement that caused the crash. The record has no statement text,
// so an erasure need not know its file.

#include <cstdint>
#include <optional>
#include <string_view>

#include "env/clock.h"
#include "env/crash/running_statement.h"

namespace graft::env {

// Stored as it lies in memory, so that a signal handler can write the record without allocating.
struct CrashRecord {
  static constexpr size_t kMaxNameBytes = 127;  // longer names are truncated

  // Async-signal-safe.
  static CrashRecord of(const StatementIdentity& statement, Duration wall);
  // Returns nothing for a blank or damaged record.
  static std::optional<CrashRecord> decode(std::string_view bytes);

  uint64_t fingerprint = 0;
  Duration wall{0};
  char user[kMaxNameBytes + 1] = {}, database[kMaxNameBytes + 1] = {}, client[kMaxNameBytes + 1] = {};
  uint64_t checksum = 0;
};

}  // namespace graft::env
