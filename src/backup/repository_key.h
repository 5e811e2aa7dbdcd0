#pragma once

// The random key of an encrypted repository. Each file in keys/ holds that key, encrypted with one passphrase
// (docs/internals/file-formats.md).

#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "base/secret.h"
#include "env/file.h"
#include "env/random.h"

namespace graft::backup {

struct Passphrase {
  std::string file;  // for messages
  Secret text;
};

// Reads the whole file, and strips a byte order mark and trailing white space. Returns nullopt for an empty path.
Result<std::optional<Passphrase>> read_passphrase(env::FileSystem& fs, const std::string& file);

// May be used from any thread.
class RepositoryKey {
 public:
  static RepositoryKey generate(env::Random& random);
  bool operator==(const RepositoryKey& other) const { return bytes_.view() == other.bytes_.view(); }

  // The content of a file in keys/. kInvalidArgument: the passphrase is too short.
  Result<std::string> wrap(const Passphrase& passphrase, env::Random& random) const;
  // Returns nullopt if the file was written for another passphrase. Fails with kCorruption or kUnsupported.
  static Result<std::optional<RepositoryKey>> unwrap(std::string_view file, const Passphrase& passphrase);

  // Encrypts a file. `name` is its plain name in the repository, "folder/file"; open() succeeds only with the same
  // name.
  std::string seal(std::string_view name, std::string_view content, env::Random& random) const;
  std::optional<std::string> open(std::string_view name, std::string_view sealed) const;

  // Encrypted files have folders of their own, in which older programs do not look. The name of a blob is the hash of
  // its content, so it is enciphered too.
  std::string stored_name(std::string_view name) const;
  std::optional<std::string> name_of(std::string_view stored) const;  // nullopt: not in an encrypted folder

 private:
  explicit RepositoryKey(Secret bytes) : bytes_(std::move(bytes)) {}
  std::string with_blob_name(std::string name, bool encipher) const;

  Secret bytes_;
};

inline constexpr std::string_view kEncryptedFolderPrefix = "encrypted-";

// The error for a file that RepositoryKey::open refuses. `where` is the file's full path.
Error changed_file(const std::string& where);

}  // namespace graft::backup
