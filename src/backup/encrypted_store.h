#pragma once

// A repository is encrypted if it has files in keys/. All its files except the keys and the leases are then encrypted
// (docs/secure/encryption.md).

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "backup/object_store.h"
#include "backup/repository_key.h"

namespace graft::backup {

// Wraps `files` in a store that encrypts on writing and decrypts on reading. `key_file` names the file with the
// passphrase, and is empty for an unencrypted repository.
//
// An operator may replace the repository or the key file at any time, so each put() and list() first checks that the
// two agree, and otherwise fails with kInvalidArgument and the remedy. If the repository key has changed, one call
// fails, because the caller's work so far belongs to the former repository. Later calls use the new key.
Result<std::unique_ptr<ObjectStore>> with_encryption(std::unique_ptr<ObjectStore> files, env::FileSystem& fs,
                                                     const std::string& key_file, env::Random& random);
// For a stream, which has no keys to list.
std::unique_ptr<ObjectStore> with_encryption(std::unique_ptr<ObjectStore> files, RepositoryKey key,
                                             env::Random& random);

// The functions below take the raw store, not the result of with_encryption(). A key's id is the name of its file.
Result<std::vector<std::string>> list_keys(ObjectStore& files);

struct UnlockedKey {
  std::string id;
  RepositoryKey key;
  std::string wrapped;  // the content of the file in keys/
};
Result<UnlockedKey> unlock(ObjectStore& files, const Passphrase& passphrase);

// add_first_key() turns an empty repository into an encrypted one. Both functions return the id of the new key.
Result<std::string> add_first_key(ObjectStore& files, const Passphrase& passphrase, env::Random& random);
Result<std::string> add_key(ObjectStore& files, const RepositoryKey& key, const Passphrase& passphrase,
                            env::Random& random);
// Refuses to remove the key that `passphrase` unlocks, so at least one key remains.
Status remove_key(ObjectStore& files, const std::string& id, const Passphrase& passphrase);

}  // namespace graft::backup
