#include "env/crash/crash_record.h"

#include <cstddef>
#include <cstring>

#include "base/checksum.h"

namespace graft::env {
namespace {

uint64_t crash_record_checksum(const CrashRecord& record) {
  return checksum64({reinterpret_cast<const char*>(&record), offsetof(CrashRecord, checksum)});
}

}  // namespace

CrashRecord CrashRecord::of(const StatementIdentity& statement, Duration wall) {
  CrashRecord record{.fingerprint = statement.fingerprint, .wall = wall};
  statement.user.copy(record.user, kMaxNameBytes);
  statement.database.copy(record.database, kMaxNameBytes);
  statement.client.copy(record.client, kMaxNameBytes);
  record.checksum = crash_record_checksum(record);
  return record;
}

std::optional<CrashRecord> CrashRecord::decode(std::string_view bytes) {
  CrashRecord record;
  if (bytes.size() != sizeof record) return std::nullopt;
  std::memcpy(&record, bytes.data(), sizeof record);
  if (record.checksum != crash_record_checksum(record)) return std::nullopt;
  for (char* name : {record.user, record.database, record.client}) name[kMaxNameBytes] = '\0';
  return record;
}

}  // namespace graft::env
