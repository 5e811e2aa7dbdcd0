#include "tools/backup/key_commands.h"

#include <fmt/format.h>

#include "backup/encrypted_store.h"
#include "env/posix/file_system.h"
#include "env/posix/random.h"

namespace graft::tools {
namespace {

using GivenPassphrase = std::optional<backup::Passphrase>;

Error missing_key_option(std::string what) { return {ErrorCode::kInvalidArgument, "give " + std::move(what)}; }

Status add_key_to(backup::ObjectStore& files, const GivenPassphrase& present, const GivenPassphrase& added,
                  env::Random& random) {
  GRAFT_TRY_ASSIGN(const std::vector<std::string> ids, list_keys(files));
  if (ids.empty() && (added || present)) {
    const backup::Passphrase& first = added ? *added : *present;
    GRAFT_TRY_ASSIGN(const std::string id, add_first_key(files, first, random));
    fmt::print(
        "{} is encrypted now, with the key {}\nKeep a copy of {} elsewhere: nothing can be restored without it.\n",
        files.location(), id, first.file);
    return {};
  }
  if (!added) return missing_key_option("--new-key-file, a file with the new passphrase");
  if (!present) return missing_key_option("--key-file too: " + files.location() + " is encrypted already");
  GRAFT_TRY_ASSIGN(const backup::UnlockedKey unlocked, unlock(files, *present));
  GRAFT_TRY_ASSIGN(const std::string id, add_key(files, unlocked.key, *added, random));
  fmt::print("Added the key {}\n", id);
  return {};
}

Status print_keys(backup::ObjectStore& files, const GivenPassphrase& present) {
  GRAFT_TRY_ASSIGN(const std::vector<std::string> ids, list_keys(files));
  if (ids.empty()) return Error{ErrorCode::kNotFound, files.location() + " is not encrypted, and has no keys"};
  std::string own;
  if (present) {
    GRAFT_TRY_ASSIGN(const backup::UnlockedKey unlocked, unlock(files, *present));
    own = unlocked.id;
  }
  for (const std::string& id : ids) fmt::print("{}{}\n", id, present && id == own ? "  " + present->file : "");
  return {};
}

}  // namespace

Status run_key_command(const KeyCommand& command) {
  env::PosixFileSystem fs;
  env::KernelRandom random;
  GRAFT_TRY_ASSIGN(const GivenPassphrase present, backup::read_passphrase(fs, command.key_file));
  GRAFT_TRY_ASSIGN(const GivenPassphrase added, backup::read_passphrase(fs, command.new_key_file));
  GRAFT_TRY_ASSIGN(const auto files, backup::open_object_store(command.location, fs, random));
  if (command.kind == KeyCommand::Kind::kAdd) return add_key_to(*files, present, added, random);
  if (command.kind == KeyCommand::Kind::kList) return print_keys(*files, present);
  if (!present) return missing_key_option("--key-file, with the passphrase of a key that remains");
  GRAFT_TRY(remove_key(*files, command.id, *present));
  fmt::print("Removed the key {}\n", command.id);
  return {};
}

}  // namespace graft::tools
