#include "cypher/runtime/export_owners.h"

#include <algorithm>

#include <absl/cleanup/cleanup.h>
#include <absl/strings/ascii.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>
#include <fmt/format.h>

namespace graft::cypher {
namespace {

// The first form of a record has only the first three fields, and the export's own name.
constexpr const char *kFirstOwnersFolder = ".graft-owners/", *kOwnersFolder = ".graft-owners-2/";

std::string owner_record_name(const std::string& name) {
  constexpr size_t kLongestPlainName = 240;  // the ending must still fit
  return (name.size() <= kLongestPlainName ? name : fmt::format(".export-{:x}", checksum64(name))) + ".owner";
}

// Members that export under one name at the same moment overwrite each other's record of that name. So each content has
// a further record, which stays until that content has been replaced.
std::string content_record_path(const std::string& name, const std::string& fingerprint) {
  const Sum128 hash = hash128(fingerprint + "/" + name);
  return fmt::format("{}.export-{:016x}{:016x}", kOwnersFolder, hash.high, hash.low);
}

// Tells an export from a file that an operator has put in its place. Unlike an inode or a time, the size and a sample
// of the content stay the same when the folder is copied.
Result<std::string> export_fingerprint(env::File& file) {
  constexpr uint64_t kSampleBytes = 64 << 10;
  GRAFT_TRY_ASSIGN(const uint64_t size, file.size());
  std::string sample(std::min(size, kSampleBytes), '\0');
  uint64_t sum = 0;
  for (const uint64_t offset : {uint64_t{0}, (size - sample.size()) / 2, size - sample.size()}) {
    GRAFT_TRY(file.read_at(offset, sample.data(), sample.size()));
    sum = checksum64(sample, sum);
  }
  return fmt::format("{} {:x}", size, sum);
}

std::string read_rules_text(const graph::AccessRights& rights) {
  return rights.read_access() == nullptr ? "all" : std::to_string(rights.read_access()->id());
}

}  // namespace

// Each field is one line of the file.
struct ExportOwners::Record {
  static constexpr size_t kFields = 7;
  std::string user, database, roles, identity, database_number, read_rules, fingerprint;

  graph::Owner owner() const { return {identity, user}; }
  std::string text() const {
    return fmt::format("{}\n{}\n{}\n{}\n{}\n{}\n{}\n", user, database, roles, identity, database_number, read_rules,
                       fingerprint);
  }
};

Status ExportOwners::check_not_reserved(std::string_view path) {
  const std::string lower = absl::AsciiStrToLower(fmt::format("/{}", path));  // some file systems ignore case
  for (const std::string_view reserved : {std::string_view(".graft-owners"), kUnfinishedPrefix}) {
    if (lower.find(fmt::format("/{}", reserved)) != std::string::npos)
      return Error{ErrorCode::kForbidden,
                   fmt::format("Names that begin with {} are reserved: choose another.", reserved)};
  }
  return {};
}

// The first form is still read, because every user could load an old export that seemed to have no record.
Result<std::vector<ExportOwners::Record>> ExportOwners::records_of(const std::string& name,
                                                                   const std::string& fingerprint) const {
  std::vector<Record> records;
  for (const std::string& path :
       {kOwnersFolder + owner_record_name(name), content_record_path(name, fingerprint), kFirstOwnersFolder + name}) {
    GRAFT_TRY_ASSIGN(const bool exists, files_.exists(folder_ + path));
    if (!exists) continue;
    GRAFT_TRY_ASSIGN(const std::string text, files_.read_file(folder_ + path));
    std::vector<std::string> lines = absl::StrSplit(text, '\n');
    lines.resize(std::max(lines.size(), Record::kFields));
    for (std::span<std::string> at = lines; at.size() >= Record::kFields; at = at.subspan(Record::kFields))
      records.push_back({at[0], at[1], at[2], at[3], at[4], at[5], at[6]});
  }
  return records;
}

Result<std::optional<ExportOwners::Record>> ExportOwners::record_of(const std::string& name, env::File& file) const {
  GRAFT_TRY_ASSIGN(std::vector<Record> records, records_of(name));
  if (records.empty()) return std::optional<Record>();
  GRAFT_TRY_ASSIGN(const std::string fingerprint, export_fingerprint(file));
  GRAFT_TRY_ASSIGN(records, records_of(name, fingerprint));
  for (Record& record : records) {
    if (record.fingerprint.empty()) record.fingerprint = fingerprint;
    if (record.fingerprint == fingerprint) return std::optional(std::move(record));
  }
  return std::optional<Record>();
}

Result<std::optional<ExportOwners::Record>> ExportOwners::record_of(const std::string& name) const {
  GRAFT_TRY_ASSIGN(const bool exists, files_.exists(folder_ + name));
  GRAFT_TRY_ASSIGN(const std::vector<Record> known, records_of(name));
  if (!exists || known.empty()) return std::optional<Record>();
  GRAFT_TRY_ASSIGN(const auto file, files_.open(folder_ + name, env::OpenMode::kRead));
  return record_of(name, *file);
}

Result<std::string> ExportOwners::source_of(const std::string& name) const {
  GRAFT_TRY_ASSIGN(const std::optional<Record> record, record_of(name));
  return record ? record->database : std::string();
}

// The user's rights in the exported database. Returns null if that database has been dropped or replaced.
std::shared_ptr<const graph::AccessRights> ExportOwners::rights_in_source(const graph::AccessRights& user,
                                                                          const Record& record) const {
  const std::optional<graph::DatabaseRecord> source = graph::find_database(view_, record.database);
  if (!source || (!record.database_number.empty() && record.database_number != std::to_string(source->number)))
    return nullptr;
  return graph::Owner::of(&user, user.user()).current_rights(view_, source->name);
}

Result<bool> ExportOwners::may_write(const graph::AccessRights& user, const std::string& name) const {
  GRAFT_TRY_ASSIGN(const bool exists, files_.exists(folder_ + name));
  if (!exists || user.is_administrator()) return true;
  GRAFT_TRY_ASSIGN(const std::optional<Record> record, record_of(name));
  if (!record) return false;
  if (record->owner().is(user)) return true;
  if (record->database == user.database() && record->roles == absl::StrJoin(user.roles(), ",")) return true;
  // The first form has only a name, which may have been given to another tenant.
  if (!record->identity.empty() || record->user != user.user()) return false;
  const auto rights = rights_in_source(user, *record);
  return rights != nullptr && rights->is_granted_for_some(graph::PrivilegeAction::kTraverse);
}

Result<bool> ExportOwners::may_read(const graph::AccessRights& user, const std::string& name, env::File& opened) const {
  if (user.may_read_everything()) return true;
  GRAFT_TRY_ASSIGN(const std::optional<Record> record, record_of(name, opened));
  if (!record) return true;  // an operator has put the file there to be loaded
  const auto rights = rights_in_source(user, *record);
  if (rights == nullptr) return record->owner().is(user);
  if (!rights->check_access().ok()) return false;
  // An exported statement can return anything that its user may see, such as users, logs, jobs and other files.
  if (!record->owner().is(user) && record->roles != absl::StrJoin(user.roles(), ",")) return false;
  return rights->read_access() == nullptr || record->read_rules.empty() ||
         record->read_rules == read_rules_text(*rights);
}

// env::replace_file does not fit here, because members that share the folder would use the same temporary name.
Status ExportOwners::write_record(const std::string& path, const std::string& text,
                                  const std::string& temporary) const {
  GRAFT_TRY_ASSIGN(const auto file, files_.open(temporary, env::OpenMode::kCreateNew));
  absl::Cleanup discard = [&] { static_cast<void>(files_.remove(temporary)); };
  GRAFT_TRY(file->write_at(0, text));
  GRAFT_TRY(file->sync());
  GRAFT_TRY(files_.rename(temporary, folder_ + path));
  std::move(discard).Cancel();
  return {};
}

// The file that is about to be replaced keeps its record, for its current readers and for a crash before the rename.
Status ExportOwners::publish(const graph::AccessRights* user, const std::string& database, const std::string& name,
                             const std::string& finished) const {
  GRAFT_TRY_ASSIGN(const auto exported, files_.open(finished, env::OpenMode::kRead));
  GRAFT_TRY_ASSIGN(const std::string fingerprint, export_fingerprint(*exported));
  const graph::DatabaseNo number = graph::find_database(view_, database).value_or(graph::DatabaseRecord()).number;
  Record record{.database = database, .database_number = std::to_string(number), .fingerprint = fingerprint};
  if (user != nullptr) {
    record.user = user->user();
    record.roles = absl::StrJoin(user->roles(), ",");
    record.identity = user->identity();
    record.read_rules = read_rules_text(*user);
  }
  const std::string text = record.text();
  GRAFT_TRY_ASSIGN(const std::optional<Record> former, record_of(name));
  GRAFT_TRY(files_.create_directories(folder_ + kOwnersFolder));
  GRAFT_TRY(write_record(content_record_path(name, fingerprint), text, finished + "-owner"));
  GRAFT_TRY(write_record(kOwnersFolder + owner_record_name(name), former ? text + former->text() : text,
                         finished + "-owner"));
  GRAFT_TRY(files_.sync_directory(folder_ + kOwnersFolder));
  GRAFT_TRY(files_.rename(finished, folder_ + name));
  // A leftover record only takes space.
  static_cast<void>(files_.remove(folder_ + kFirstOwnersFolder + name));
  if (former && former->fingerprint != fingerprint)
    static_cast<void>(files_.remove(folder_ + content_record_path(name, former->fingerprint)));
  return {};
}

}  // namespace graft::cypher
