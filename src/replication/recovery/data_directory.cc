#include "replication/recovery/data_directory.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/checksum.h"
#include "base/secret.h"
#include "env/printable.h"
#include "replication/members/known_starts.h"
#include "replication/recovery/start_file.h"

namespace graft::replication {
namespace {

constexpr std::string_view kMarkerMagic = "graft clean stop 1\n";
constexpr uint64_t kSampleBytes = 64 << 10;
constexpr std::string_view kDamagedPrefix = "damaged-";
constexpr std::string_view kKeyPrefix = "key-";

// Only a newer format is an error here. The file's users handle damage, often by replacing it.
template <typename Content>
Status refuse_newer_file(env::FileSystem& fs, const std::string& file, Result<Content> (*decode)(std::string_view)) {
  const Result<std::string> text = fs.read_file(file);
  if (!text.ok()) return {};
  const Result<Content> content = decode(*text);
  if (content.ok() || content.error().code != ErrorCode::kUnsupported) return {};
  return Error{ErrorCode::kUnsupported, fmt::format("{} cannot be used: {}", file, content.error().message)};
}

}  // namespace

Result<std::unique_ptr<DataDirectory>> DataDirectory::open(env::FileSystem& fs, const std::string& path) {
  GRAFT_TRY(fs.create_directories(path));
  std::unique_ptr<DataDirectory> directory(new DataDirectory(fs, path));
  GRAFT_TRY_ASSIGN(directory->lock_, fs.lock(path + "/lock"));
  GRAFT_TRY(refuse_newer_file(fs, path + "/identity", decode_identity));
  GRAFT_TRY(refuse_newer_file(fs, path + "/identity-to-be", decode_identity));
  GRAFT_TRY(refuse_newer_file(fs, path + "/vote", decode_vote));
  GRAFT_TRY(refuse_newer_file(fs, path + "/start", decode_start_record));
  GRAFT_TRY(refuse_newer_file(fs, path + "/peers", decode_known_starts));
  GRAFT_TRY(refuse_newer_file(fs, path + "/healing", decode_healing_note));
  Result<StoreGenerations> stores = StoreGenerations::open(fs, path + "/store");
  if (stores.ok()) {
    directory->stores_ = std::move(*stores);
  } else if (stores.error().code == ErrorCode::kCorruption) {
    directory->stores_damage_ = stores.error();
  } else {
    return std::move(stores).error();
  }
  GRAFT_TRY_ASSIGN(directory->vote_, VoteFile::open(fs, path + "/vote"));
  return directory;
}

Result<bool> DataDirectory::has_log() const {
  GRAFT_TRY_ASSIGN(bool exists, fs_.exists(log_directory()));
  if (!exists) return false;
  GRAFT_TRY_ASSIGN(std::vector<std::string> names, fs_.list(log_directory()));
  return std::any_of(names.begin(), names.end(),
                     [](const std::string& name) { return name.starts_with("log-") && !name.ends_with(".tmp"); });
}

Result<std::optional<Identity>> DataDirectory::identity() const { return read_identity(path_ + "/identity"); }

Result<std::optional<Identity>> DataDirectory::coming_identity() const {
  return read_identity(path_ + "/identity-to-be");
}

Result<std::optional<Identity>> DataDirectory::read_identity(const std::string& file) const {
  GRAFT_TRY_ASSIGN(bool exists, fs_.exists(file));
  if (!exists) return std::optional<Identity>();
  GRAFT_TRY_ASSIGN(std::string text, fs_.read_file(file));
  Result<Identity> identity = decode_identity(text);
  if (identity.ok()) return std::optional<Identity>(std::move(*identity));
  return Error{ErrorCode::kCorruption,
               fmt::format("{} is damaged ({}); restore it from a backup, or remove this member from the cluster, "
                           "empty its directory and add it under a new id",
                           file, identity.error().message)};
}

Status DataDirectory::write_identity(const Identity& identity) {
  return env::replace_file(fs_, path_ + "/identity", encode_identity(identity));
}

Status DataDirectory::write_coming_identity(const Identity& identity) {
  return env::replace_file(fs_, path_ + "/identity-to-be", encode_identity(identity));
}

Status DataDirectory::remove_coming_identity() { return remove_file(path_ + "/identity-to-be"); }

std::string DataDirectory::key_path(const std::string& incarnation) const {
  return fmt::format("{}/{}{}.pem", path_, kKeyPrefix, incarnation);
}

Result<env::KeyPair> DataDirectory::key(const std::string& incarnation) const {
  const std::string file = key_path(incarnation);
  GRAFT_TRY_ASSIGN(const bool exists, fs_.exists(file));
  if (!exists) return Error{ErrorCode::kNotFound, fmt::format("{} does not exist", file)};
  GRAFT_TRY_ASSIGN(std::string pem, fs_.read_file(file));
  Result<env::KeyPair> key = env::KeyPair::parse(pem);
  wipe(&pem);
  if (key.ok() && key->fingerprint() == incarnation) return key;
  return Error{ErrorCode::kCorruption,
               fmt::format("{} is damaged; restore it from a backup, or remove this member from the cluster, empty its "
                           "directory and add it under a new id",
                           file)};
}

Status DataDirectory::write_key(const env::KeyPair& key) {
  std::string pem = key.to_pem();
  Status written = env::replace_file(fs_, key_path(key.fingerprint()), pem);
  wipe(&pem);
  return written;
}

Status DataDirectory::remove_keys_except(const std::string& incarnation) {
  GRAFT_TRY_ASSIGN(const std::vector<std::string> names, fs_.list(path_));
  for (const std::string& name : names) {
    if (name.starts_with(kKeyPrefix) && path_ + "/" + name != key_path(incarnation))
      GRAFT_TRY(remove_file(path_ + "/" + name));
  }
  return {};
}

// The length of each file, and checksums of its first and last bytes: enough to detect a directory that was copied
// while a server wrote to it, without reading all of a large graph.
Result<std::string> DataDirectory::describe_files() const {
  std::string out(kMarkerMagic);
  GRAFT_TRY(stores_damage_);
  for (const std::string& directory : {log_directory(), stores_->current()}) {
    GRAFT_TRY_ASSIGN(bool exists, fs_.exists(directory));
    if (!exists) continue;
    GRAFT_TRY_ASSIGN(std::vector<std::string> names, fs_.list(directory));
    for (const std::string& name : names) {
      GRAFT_TRY_ASSIGN(auto file, fs_.open(directory + "/" + name, env::OpenMode::kMustExist));
      GRAFT_TRY_ASSIGN(uint64_t size, file->size());
      std::string sample(std::min(size, kSampleBytes), '\0');
      GRAFT_TRY(file->read_at(0, sample.data(), sample.size()));
      uint64_t first = checksum64(sample);
      GRAFT_TRY(file->read_at(size - sample.size(), sample.data(), sample.size()));
      out += fmt::format("{}/{} {} {:016x} {:016x}\n", directory.substr(path_.size() + 1), name, size, first,
                         checksum64(sample));
    }
  }
  return out;
}

Status DataDirectory::write_clean_stop() {
  GRAFT_TRY_ASSIGN(std::string content, describe_files());
  return env::replace_file(fs_, path_ + "/clean-stop", content);
}

Result<bool> DataDirectory::clean_stop_matches() const {
  std::string file = path_ + "/clean-stop";
  GRAFT_TRY_ASSIGN(bool exists, fs_.exists(file));
  if (!exists) return false;
  GRAFT_TRY_ASSIGN(std::string marker, fs_.read_file(file));
  auto now = describe_files();
  return now.ok() && *now == marker;
}

Status DataDirectory::remove_clean_stop() { return remove_file(path_ + "/clean-stop"); }

Status DataDirectory::remove_file(const std::string& file) {
  GRAFT_TRY_ASSIGN(bool exists, fs_.exists(file));
  if (!exists) return {};
  GRAFT_TRY(fs_.remove(file));
  return fs_.sync_directory(path_);
}

// ---- healing

std::string DataDirectory::divergence() const {
  const Result<std::string> cause = fs_.read_file(path_ + "/diverged");
  return cause.ok() ? env::printable(*cause) : std::string();
}

Status DataDirectory::remove_divergence() {
  GRAFT_TRY_ASSIGN(const bool exists, fs_.exists(path_ + "/diverged"));
  if (exists) GRAFT_TRY(fs_.remove(path_ + "/diverged"));
  return fs_.sync_directory(path_);
}

std::vector<Member> DataDirectory::member_list() const {
  const Result<std::string> text = fs_.read_file(path_ + "/members");
  if (!text.ok()) return {};
  Result<std::vector<Member>> members = decode_member_list(*text);
  return members.ok() ? std::move(*members) : std::vector<Member>();
}

Status DataDirectory::write_member_list(const std::vector<Member>& members) {
  return env::replace_file(fs_, path_ + "/members", encode_member_list(members));
}

Result<std::optional<HealingNote>> DataDirectory::healing_note() const {
  std::string file = path_ + "/healing";
  GRAFT_TRY_ASSIGN(bool exists, fs_.exists(file));
  if (!exists) return std::optional<HealingNote>();
  GRAFT_TRY_ASSIGN(std::string text, fs_.read_file(file));
  Result<HealingNote> note = decode_healing_note(text);
  if (note.ok() && !note->aside.empty()) {
    // An earlier version moves the log aside whatever the note says, and may have begun an empty one.
    GRAFT_TRY_ASSIGN(const bool log_moved, fs_.exists(path_ + "/" + note->aside + "/log"));
    if (log_moved) note->log_kept = false;
    return std::optional<HealingNote>(std::move(*note));
  }
  return std::optional<HealingNote>(
      HealingNote{"the node was being rebuilt, and the note that says why is damaged", "damaged-1", {}});
}

Status DataDirectory::write_healing_note(HealingNote* note) {
  for (int n = 1; note->aside.empty(); ++n) {
    std::string name = fmt::format("{}{}", kDamagedPrefix, n);
    GRAFT_TRY_ASSIGN(bool exists, fs_.exists(path_ + "/" + name));
    if (!exists) note->aside = std::move(name);
  }
  return env::replace_file(fs_, path_ + "/healing", encode_healing_note(*note));
}

Status DataDirectory::remove_healing_note() { return remove_file(path_ + "/healing"); }

Status DataDirectory::move_damaged(const HealingNote& note) {
  GRAFT_TRY_ASSIGN(std::vector<std::string> names, fs_.list(path_));
  for (const std::string& name : names) {
    if (name.starts_with(kDamagedPrefix) && name != note.aside) GRAFT_TRY(fs_.remove_tree(path_ + "/" + name));
  }
  std::string aside = path_ + "/" + note.aside;
  GRAFT_TRY(fs_.create_directories(aside));
  for (const char* name : {"store", "log"}) {
    if (note.log_kept && name == std::string_view("log")) continue;
    std::string from = path_ + "/" + name;
    std::string to = aside + "/" + name;
    GRAFT_TRY_ASSIGN(bool exists, fs_.exists(from));
    if (!exists) continue;
    GRAFT_TRY_ASSIGN(bool moved, fs_.exists(to));
    GRAFT_TRY(moved ? fs_.remove_tree(from) : fs_.rename(from, to));
  }
  GRAFT_TRY(fs_.sync_directory(aside));
  GRAFT_TRY(fs_.sync_directory(path_));
  GRAFT_TRY_ASSIGN(stores_, StoreGenerations::open(fs_, path_ + "/store"));
  stores_damage_ = Status();
  return {};
}

Status DataDirectory::set_aside() {
  std::string aside;
  for (int n = 1;; ++n) {
    aside = fmt::format("{}/set-aside-{}", path_, n);
    GRAFT_TRY_ASSIGN(bool exists, fs_.exists(aside));
    if (!exists) break;
  }
  GRAFT_TRY(fs_.create_directories(aside));
  for (const char* name : {"store", "log"}) {
    GRAFT_TRY_ASSIGN(bool exists, fs_.exists(path_ + "/" + name));
    if (exists) GRAFT_TRY(fs_.rename(path_ + "/" + name, aside + "/" + name));
  }
  GRAFT_TRY(fs_.sync_directory(path_));
  GRAFT_TRY_ASSIGN(stores_, StoreGenerations::open(fs_, path_ + "/store"));
  stores_damage_ = Status();
  return {};
}

}  // namespace graft::replication
