#include "replication/health/quarantine.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/checksum.h"
#include "base/codec.h"
#include "env/crash/crash_record.h"
#include "env/crash/crashed_statements.h"

namespace graft::replication {
namespace {

std::string_view as_recorded(std::string_view name) { return name.substr(0, env::CrashRecord::kMaxNameBytes); }

constexpr std::string_view kBeforeLogin = "login '", kAfterLogin = "' at ";

bool same_shape_and_user(const QuarantineEntry& a, const QuarantineEntry& b) {
  return a.fingerprint == b.fingerprint && a.user == b.user;
}

// Whether `wide` is an entry for all databases that accounts for the crash of `narrow`.
bool subsumes(const QuarantineEntry& wide, const QuarantineEntry& narrow) {
  return same_shape_and_user(wide, narrow) && wide.database.empty() && !narrow.database.empty() &&
         narrow.crashed_at <= wide.crashed_at;
}

void keep_later_entry(const QuarantineEntry& entry, std::vector<QuarantineEntry>* entries) {
  const auto known = std::ranges::find_if(*entries, [&](const QuarantineEntry& other) {
    return same_shape_and_user(other, entry) && other.database == entry.database;
  });
  if (known == entries->end()) entries->push_back(entry);
  else if (*known < entry) *known = entry;
}

// Two crashes of one user, or of one login, yield an entry for that name in all databases, which every member derives
// alike. The subsumed entries stay, because they tell which triggers and jobs have crashed, and are cleared together
// with the wide entry.
void widen_repeated_crashes(std::vector<QuarantineEntry>* entries) {
  std::vector<QuarantineEntry> active;
  for (QuarantineEntry& entry : *entries) {
    if (std::ranges::any_of(*entries, [&](const auto& wide) { return wide.cleared && subsumes(wide, entry); }))
      entry.cleared = true;
    if (!entry.cleared) active.push_back(entry);
  }
  for (const QuarantineEntry& entry : active) {
    for (const std::string_view name : {std::string_view(entry.user), login_of(entry.client, entry.user)}) {
      const auto is_alike = [&](const QuarantineEntry& other) {
        return other.fingerprint == entry.fingerprint &&
               (other.user == name || login_of(other.client, other.user) == name);
      };
      if (std::ranges::count_if(active, is_alike) < 2) continue;
      QuarantineEntry wide = entry;
      wide.user = name;
      wide.database.clear();
      keep_later_entry(wide, entries);
    }
  }
}

bool is_in_force(const QuarantineEntry& entry, const std::vector<QuarantineEntry>& all) {
  return !entry.cleared && std::ranges::none_of(all, [&](const auto& wide) { return subsumes(wide, entry); });
}

}  // namespace

std::string QuarantineEntry::fingerprint_text() const { return fmt::format("{:016x}", fingerprint); }

std::optional<QuarantineEntry> Quarantine::find(uint64_t fingerprint, std::string_view user,
                                                std::string_view database) const {
  MutexLock lock(mutex_);
  for (const QuarantineEntry& entry : entries_) {
    if (entry.fingerprint == fingerprint && entry.user == as_recorded(user) &&
        (entry.database.empty() || entry.database == as_recorded(database)) && is_in_force(entry, entries_))
      return entry;
  }
  return std::nullopt;
}

std::vector<QuarantineEntry> Quarantine::entries() const {
  MutexLock lock(mutex_);
  return entries_;
}

std::vector<QuarantineEntry> Quarantine::in_force() const {
  const std::vector<QuarantineEntry> all = entries();
  std::vector<QuarantineEntry> found = all;
  std::erase_if(found, [&](const QuarantineEntry& entry) { return !is_in_force(entry, all); });
  return found;
}

std::string Quarantine::warning() const {
  const size_t count = in_force().size();
  if (count == 0) return {};
  return fmt::format("{} {} refused after a crash: see CALL dbms.quarantine.list()", count,
                     count == 1 ? "statement is" : "statements are");
}

void Quarantine::merge(const std::vector<QuarantineEntry>& entries, env::Duration now) {
  // An entry from the far future comes from a wrong clock, and would last too long.
  const auto is_outdated = [now](const QuarantineEntry& entry) {
    return entry.crashed_at <= now - QuarantineEntry::kLifetime || entry.crashed_at > now + QuarantineEntry::kLifetime;
  };
  MutexLock lock(mutex_);
  std::erase_if(entries_, is_outdated);
  for (const QuarantineEntry& entry : entries) {
    if (is_outdated(entry)) continue;
    env::CrashedStatements::add(entry.fingerprint);
    keep_later_entry(entry, &entries_);
  }
  widen_repeated_crashes(&entries_);
  std::ranges::sort(entries_, [](const QuarantineEntry& a, const QuarantineEntry& b) {
    return a.crashed_at != b.crashed_at ? a.crashed_at < b.crashed_at : a < b;
  });
  if (entries_.size() > kMaxEntries) entries_.erase(entries_.begin(), entries_.end() - kMaxEntries);
  empty_.store(entries_.empty(), std::memory_order_release);
}

std::string impersonating_client(std::string_view login, std::string_view address) {
  return fmt::format("{}{}{}{}", kBeforeLogin, login, kAfterLogin, address);
}

std::string_view login_of(std::string_view client, std::string_view user) {
  if (!client.starts_with(kBeforeLogin)) return user;
  client.remove_prefix(kBeforeLogin.size());
  const size_t end = client.rfind(kAfterLogin);
  return end == std::string_view::npos ? user : client.substr(0, end);
}

std::string encode_quarantine(const std::vector<QuarantineEntry>& entries) {
  std::string bytes;
  ByteWriter out(&bytes);
  out.varint(entries.size());
  for (const QuarantineEntry& entry : entries) {
    out.u64(entry.fingerprint);
    out.bytes(entry.user);
    out.bytes(entry.database);
    out.zigzag(entry.crashed_at.count());
    out.u64(entry.member);
    out.bytes(entry.client);
    out.u8(entry.cleared ? 1 : 0);
  }
  out.u64(checksum64(bytes));
  return bytes;
}

std::vector<QuarantineEntry> decode_quarantine(std::string_view bytes) {
  ByteReader in(bytes);
  const auto name = [&in] { return std::string(as_recorded(in.bytes())); };
  std::vector<QuarantineEntry> entries(std::min<uint64_t>(in.varint(), Quarantine::kMaxEntries));
  for (QuarantineEntry& entry : entries)
    entry = {in.u64(), name(), name(), env::Duration(in.zigzag()), in.u64(), name(), in.u8() != 0};
  const uint64_t checksum = checksum64(bytes.substr(0, bytes.size() - in.remaining()));
  if (in.u64() != checksum || !in.ok()) return {};
  return entries;
}

std::string crash_record_path(const std::string& directory) { return directory + "/crash"; }

std::vector<QuarantineEntry> read_crash_record(env::FileSystem& files, const std::string& directory,
                                               raft::MemberId self) {
  const Result<std::string> bytes = files.read_file(crash_record_path(directory));
  const std::optional<env::CrashRecord> record = bytes.ok() ? env::CrashRecord::decode(*bytes) : std::nullopt;
  if (!record) return {};
  return {{record->fingerprint, record->user, record->database, record->wall, self, record->client}};
}

}  // namespace graft::replication
