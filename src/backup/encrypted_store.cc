#include "backup/encrypted_store.h"

#include <algorithm>

#include <fmt/format.h>

#include "env/checked_text.h"

namespace graft::backup {
namespace {

constexpr size_t kKeyIdDigits = 16;
// Programs that know no encryption take this for the lease of a newer program, and neither write nor remove anything.
constexpr std::string_view kGuardLease = "prune-encrypted", kGuardMagic = "graft lease 2";

Error repository_refusal(const ObjectStore& files, std::string_view problem) {
  return {ErrorCode::kInvalidArgument, fmt::format("{} {}", files.location(), problem)};
}

bool is_lease(std::string_view name) { return name.substr(0, name.find('/')) == "leases"; }

class EncryptedStore final : public ObjectStore {
 public:
  EncryptedStore(std::unique_ptr<ObjectStore> files, env::FileSystem& fs, std::optional<Passphrase> passphrase,
                 env::Random& random)
      : files_(std::move(files)), fs_(&fs), random_(random), passphrase_(std::move(passphrase)) {}
  EncryptedStore(std::unique_ptr<ObjectStore> stream, RepositoryKey key, env::Random& random)
      : files_(std::move(stream)), random_(random), key_(std::move(key)) {
    GRAFT_CHECK(files_->is_stream());
  }

  std::string location() const override { return files_->location(); }
  bool is_stream() const override { return files_->is_stream(); }

  Status put(const std::string& name, std::string_view bytes) override {
    GRAFT_TRY(check());
    if (is_plain(name)) return files_->put(name, bytes);
    return files_->put(key_->stored_name(name), key_->seal(name, bytes, random_));
  }

  Result<std::string> get(const std::string& name) override {
    if (!checked_) GRAFT_TRY(check());
    if (is_plain(name)) return files_->get(name);
    const std::string stored = key_->stored_name(name);
    GRAFT_TRY_ASSIGN(const std::string sealed, files_->get(stored));
    std::optional<std::string> content = key_->open(name, sealed);
    if (!content) return changed_file(location() + "/" + stored);
    return *std::move(content);
  }

  Result<std::vector<std::string>> list(const std::string& folder) override {
    GRAFT_TRY(check());
    const std::string stored = is_plain(folder) ? folder : key_->stored_name(folder);
    GRAFT_TRY_ASSIGN(std::vector<std::string> names, files_->list(stored));
    if (key_ && is_lease(folder)) std::erase(names, kGuardLease);
    if (is_plain(folder)) return names;
    for (std::string& name : names) name = key_->name_of(stored + "/" + name).value_or("").substr(folder.size() + 1);
    std::ranges::sort(names);
    return names;
  }

  Status remove(const std::string& name) override {
    if (!checked_) GRAFT_TRY(check());
    return files_->remove(is_plain(name) ? name : key_->stored_name(name));
  }

 private:
  bool is_plain(std::string_view name) const { return !key_ || is_lease(name); }

  Status check() {
    if (is_stream()) return {};
    if (passphrase_) {
      GRAFT_TRY(check_key(*passphrase_));
    } else {
      GRAFT_TRY_ASSIGN(const std::vector<std::string> ids, list_keys(*files_));
      if (!ids.empty())
        return repository_refusal(*files_, "is encrypted: give --key-file, or a server backup_key_file");
    }
    checked_ = true;
    return {};
  }

  // Unlocking is slow on purpose, so it is repeated only when the passphrase or the wrapped key has changed.
  Status check_key(Passphrase& known) {
    // The key file may have been deleted after the start, to keep the passphrase off the disk.
    const Result<std::optional<Passphrase>> read = read_passphrase(*fs_, known.file);
    Passphrase current = read.ok() ? read->value_or(known) : known;
    if (key_ && current.text.view() == known.text.view()) {
      const Result<std::string> wrapped = files_->get("keys/" + key_id_);
      if (wrapped.ok() && *wrapped == wrapped_key_) return {};
    }
    GRAFT_TRY_ASSIGN(UnlockedKey unlocked, unlock(*files_, current));
    const bool replaced = key_ && *key_ != unlocked.key;
    known = std::move(current);
    key_ = std::move(unlocked.key);
    key_id_ = std::move(unlocked.id);
    wrapped_key_ = std::move(unlocked.wrapped);
    if (!replaced) return {};
    return repository_refusal(*files_, "has been replaced by another repository, which the next attempt will use");
  }

  const std::unique_ptr<ObjectStore> files_;
  env::FileSystem* const fs_ = nullptr;  // null for a stream
  env::Random& random_;
  std::optional<Passphrase> passphrase_;
  std::optional<RepositoryKey> key_;  // nullopt once checked: the repository is plain
  std::string key_id_, wrapped_key_;  // the name and content of the file that key_ came from
  bool checked_ = false;              // at least once
};

// A lease counts too, because its holder may be about to add unencrypted files.
Result<bool> has_plain_files(ObjectStore& files) {
  for (const char* folder : {"leases", "backups", "blobs", "archive"}) {
    GRAFT_TRY_ASSIGN(std::vector<std::string> names, files.list(folder));
    std::erase(names, kGuardLease);
    if (!names.empty()) return true;
  }
  return false;
}

}  // namespace

Result<std::unique_ptr<ObjectStore>> with_encryption(std::unique_ptr<ObjectStore> files, env::FileSystem& fs,
                                                     const std::string& key_file, env::Random& random) {
  GRAFT_TRY_ASSIGN(std::optional<Passphrase> passphrase, read_passphrase(fs, key_file));
  return std::unique_ptr<ObjectStore>(
      std::make_unique<EncryptedStore>(std::move(files), fs, std::move(passphrase), random));
}

std::unique_ptr<ObjectStore> with_encryption(std::unique_ptr<ObjectStore> files, RepositoryKey key,
                                             env::Random& random) {
  return std::make_unique<EncryptedStore>(std::move(files), std::move(key), random);
}

Result<std::vector<std::string>> list_keys(ObjectStore& files) {
  GRAFT_TRY_ASSIGN(std::vector<std::string> ids, files.list("keys"));
  std::erase_if(ids, [](const std::string& id) {
    return id.size() != kKeyIdDigits || id.find_first_not_of("0123456789abcdef") != std::string::npos;
  });
  return ids;
}

Result<UnlockedKey> unlock(ObjectStore& files, const Passphrase& passphrase) {
  GRAFT_TRY_ASSIGN(const std::vector<std::string> ids, list_keys(files));
  if (ids.empty()) {
    return repository_refusal(
        files,
        "is not encrypted, and has no keys: leave out the key file, or first run `lgraph_backup key "
        "add` on a new repository");
  }
  std::string damaged;  // one such file must not lock the other keys out
  for (const std::string& id : ids) {
    GRAFT_TRY_ASSIGN(const std::string file, files.get("keys/" + id));
    Result<std::optional<RepositoryKey>> key = RepositoryKey::unwrap(file, passphrase);
    if (key.ok() && key->has_value()) return UnlockedKey{id, **std::move(key), file};
    if (!key.ok()) damaged += fmt::format("; keys/{} is damaged or cannot be used: {}", id, key.error().message);
  }
  return Error{ErrorCode::kInvalidArgument, fmt::format("wrong key: the passphrase in {} opens no key of {}{}",
                                                        passphrase.file, files.location(), damaged)};
}

Result<std::string> add_key(ObjectStore& files, const RepositoryKey& key, const Passphrase& passphrase,
                            env::Random& random) {
  GRAFT_TRY_ASSIGN(const std::string wrapped, key.wrap(passphrase, random));
  std::string id = fmt::format("{:016x}", random.next());
  GRAFT_TRY(files.put("keys/" + id, wrapped));
  return id;
}

// Writes the key first and checks for competing files afterwards, so at least one of two racing callers sees the other.
Result<std::string> add_first_key(ObjectStore& files, const Passphrase& passphrase, env::Random& random) {
  const Error mixed = repository_refusal(files, "has plain backups, which cannot be encrypted: give a new location");
  GRAFT_TRY_ASSIGN(const bool used, has_plain_files(files));
  if (used) return mixed;
  GRAFT_TRY_ASSIGN(const std::vector<std::string> orphans, files.list(std::string(kEncryptedFolderPrefix) + "backups"));
  if (!orphans.empty())
    return repository_refusal(files, "has encrypted backups, but its folder keys/ is lost: put that back");
  const RepositoryKey key = RepositoryKey::generate(random);
  GRAFT_TRY_ASSIGN(std::string id, add_key(files, key, passphrase, random));
  const std::string guard = fmt::format("leases/{}", kGuardLease);
  GRAFT_TRY(files.put(guard, env::encode_checked_text(kGuardMagic, {})));
  GRAFT_TRY_ASSIGN(const std::vector<std::string> ids, list_keys(files));
  GRAFT_TRY_ASSIGN(const bool used_meanwhile, has_plain_files(files));
  if (ids.size() == 1 && !used_meanwhile) return id;
  GRAFT_TRY(files.remove("keys/" + id));
  if (ids.size() == 1) GRAFT_TRY(files.remove(guard));
  return used_meanwhile ? mixed : repository_refusal(files, "has got a key from another process meanwhile: try again");
}

Status remove_key(ObjectStore& files, const std::string& id, const Passphrase& passphrase) {
  GRAFT_TRY_ASSIGN(const UnlockedKey own, unlock(files, passphrase));
  GRAFT_TRY_ASSIGN(const std::vector<std::string> ids, list_keys(files));
  if (std::ranges::count(ids, id) == 0)
    return repository_refusal(files, fmt::format("has no key '{}': `lgraph_backup key list` shows its keys", id));
  if (own.id != id) return files.remove("keys/" + id);
  return Error{ErrorCode::kInvalidArgument,
               fmt::format("{} is the key in use, that of {}: give --key-file of another, so that one remains", id,
                           passphrase.file)};
}

}  // namespace graft::backup
