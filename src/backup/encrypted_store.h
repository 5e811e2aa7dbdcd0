#pragma once

// A repository is encrypted if it has files in keys/. Then everything but those and the leases is (docs/encryption.md).

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "backup/object_store.h"
#include "backup/repository_key.h"

namespace graft::backup {

// The repository in `files`, as its plain content. passphrase: nullopt for a plain repository. The first call that gets
// through checks that the two agree; until then each fails with kInvalidArgument and the remedy.
std::unique_ptr<ObjectStore> with_encryption(std::unique_ptr<ObjectStore> files, std::optional<Passphrase> passphrase,
                                             env::Random& random);
// For a stream, which has no keys to list.
std::unique_ptr<ObjectStore> with_encryption(std::unique_ptr<ObjectStore> files, RepositoryKey key,
                                             env::Random& random);

// The rest takes a store without with_encryption(). Keys go by ids, which are the names of their files.
Result<std::vector<std::string>> list_keys(ObjectStore& files);

struct UnlockedKey {
  std::string id;
  RepositoryKey key;
};
Result<UnlockedKey> unlock(ObjectStore& files, const Passphrase& passphrase);

// Makes an empty repository an encrypted one. Both return the new id.
Result<std::string> add_first_key(ObjectStore& files, const Passphrase& passphrase, env::Random& random);
Result<std::string> add_key(ObjectStore& files, const RepositoryKey& key, const Passphrase& passphrase,
                            env::Random& random);
// Never the one that `passphrase` opens, so that a key remains.
Status remove_key(ObjectStore& files, const std::string& id, const Passphrase& passphrase);

}  // namespace graft::backup
