#include "server/admin/openable.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/newer_format.h"
#include "env/checked_text.h"
#include "env/posix/terminal.h"
#include "env/printable.h"
#include "replication/members/format.h"
#include "replication/members/member_records.h"
#include "replication/recovery/data_directory.h"
#include "replication/recovery/seed.h"
#include "storage/store.h"

namespace graft::server {
namespace {

constexpr std::string_view kOpenableMagic = "graft openable 1";

std::string openable_path(const std::string& directory) { return directory + "/openable"; }

Error not_openable(std::string reason) { return {ErrorCode::kInvalidArgument, std::move(reason)}; }

Status check_readable_format(uint64_t format) {
  if (format <= replication::kNewestFormat) return {};
  return newer_format("it", format, replication::kNewestFormat);
}

// The file names the newest format of the last server. That also covers log entries which no checkpoint has yet.
Status check_openable_file(env::FileSystem& files) {
  GRAFT_TRY_ASSIGN(const std::string text, files.read_file(openable_path(".")));
  const Result<env::TextLines> lines = env::decode_checked_text(kOpenableMagic, text);
  if (!lines.ok()) return lines.error().code == ErrorCode::kUnsupported ? Status(lines.error()) : Status();
  for (const auto& [key, value] : *lines) {
    uint64_t format = 0;
    if (key == "format" && env::parse_text_number(value, &format)) GRAFT_TRY(check_readable_format(format));
  }
  return {};
}

// A server that has just been killed may keep its locks a moment longer than its sockets.
Status check_not_locked(env::FileSystem& files, const std::string& path) {
  constexpr int kAttempts = 100;
  GRAFT_TRY_ASSIGN(const bool has_lock, files.exists(path));
  if (!has_lock) return {};
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    const Result<std::shared_ptr<void>> lock = files.lock(path);
    if (lock.ok()) return {};
    if (lock.error().code != ErrorCode::kUnavailable) return lock.error();
    env::pause_for(std::chrono::milliseconds(20));
  }
  return not_openable(
      "it is held from another container or machine, or by a server that was started without --open. End that server "
      "first");
}

// For a directory without a server's identity: it has to be empty, or to hold imported or restored data.
Status check_unserved_directory(env::FileSystem& files) {
  GRAFT_TRY_ASSIGN(const std::optional<replication::SeedNote> seed, replication::read_seed_note(files, "."));
  if (seed && seed->id.empty())
    return not_openable("a restore or import into it has not finished. Wait for it, or run it again");
  if (seed) {
    GRAFT_TRY_ASSIGN(const auto stores, replication::StoreGenerations::open(files, "./store"));
    GRAFT_TRY_ASSIGN(const auto store, storage::Store::open(files, stores.current(), {}));
    return check_readable_format(replication::cluster_format(store->applied()));
  }
  GRAFT_TRY_ASSIGN(const std::vector<std::string> names, files.list("."));
  for (const std::string& name : names) {
    if (name == "lock" || name == "lost+found" || name == "openable.tmp") continue;
    return not_openable(
        fmt::format("it has other files, such as '{}'. Give a new or empty directory, or one that was "
                    "opened before",
                    env::printable(name, 100)));
  }
  return {};
}

}  // namespace

Error member_is_not_openable() {
  return not_openable("it belongs to a member of a cluster. Start that member with its configuration, and use its URI");
}

Result<raft::MemberId> claim_working_directory(env::FileSystem& files, bool was_open) {
  const auto directory = replication::DataDirectory::inspect(files, ".");
  GRAFT_TRY_ASSIGN(const std::optional<replication::Identity> identity, directory.identity());
  GRAFT_TRY_ASSIGN(const bool is_openable, files.exists(openable_path(".")));
  if (was_open && !identity) return not_openable("its data has been deleted while it was open");
  const size_t members = directory.member_list().size();
  if (members > 1 || (members == 0 && identity && identity->founders.size() > 1)) return member_is_not_openable();
  if (identity && !is_openable) {
    return not_openable(
        "a configured server has served it last, or an older version, and opening it would bypass that server's "
        "logins. Use that server's "
        "URI. To give up the logins, stop the server, and run `lgraph_server --temporary --directory DIRECTORY` once");
  }
  GRAFT_TRY(is_openable ? check_openable_file(files) : check_unserved_directory(files));
  GRAFT_TRY(check_not_locked(files, "./lock"));
  GRAFT_TRY(check_not_locked(files, "./lgraph_server.pid"));
  // The holder may just have created the directory. Its parent need not be readable, so an error is no obstacle.
  if (!identity) static_cast<void>(files.sync_directory(".."));
  // Before the server writes its identity, so that a crash in between leaves the directory openable.
  if (!is_openable) GRAFT_TRY(set_openable(files, ".", true));
  return identity ? identity->id : raft::MemberId{1};
}

Status set_openable(env::FileSystem& files, const std::string& directory, bool is_openable) {
  const std::string path = openable_path(directory);
  if (is_openable) {
    const std::string text =
        env::encode_checked_text(kOpenableMagic, {{"format", std::to_string(replication::kNewestFormat)}});
    const Result<std::string> stored = files.read_file(path);
    return stored.ok() && *stored == text ? Status() : env::replace_file(files, path, text);
  }
  GRAFT_TRY_ASSIGN(const bool exists, files.exists(path));
  if (!exists) return {};
  GRAFT_TRY(files.remove(path));
  return files.sync_directory(directory);
}

}  // namespace graft::server
