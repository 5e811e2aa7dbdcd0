#include "backup/repository_key.h"

#include <memory>

#include <absl/strings/escaping.h>
#include <argon2.h>
#include <fmt/format.h>
#include <openssl/evp.h>

#include "base/check.h"
#include "base/codec.h"
#include "base/user_text.h"
#include "env/checked_text.h"
#include "env/key_pair.h"

namespace graft::backup {
namespace {

constexpr std::string_view kSealedMagic = "GRAFTEN1", kKeyFileMagic = "graft backup key 1", kWrappedName = "key";
constexpr size_t kCipherKeyBytes = 32, kSealSaltBytes = 32, kSealTagBytes = 16, kShortestPassphrase = 12;
constexpr uint64_t kArgonPasses = 4, kArgonKib = 32 << 10;
constexpr uint64_t kMaxArgonPasses = 32, kMaxArgonKib = 1 << 20;  // the highest costs that a key file may demand
constexpr std::string_view kBlobFolder = "blobs/", kHexDigits = "0123456789abcdef";

using CipherContext = std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)>;

const unsigned char* cipher_bytes(std::string_view text) { return reinterpret_cast<const unsigned char*>(text.data()); }

std::string random_bytes(size_t count, env::Random& random) {
  std::string bytes;
  bytes.reserve(count);
  while (bytes.size() < count) ByteWriter(&bytes).u64(random.next());
  return bytes;
}

Secret take_secret(std::string bytes) {
  Secret secret(bytes);
  wipe(&bytes);
  return secret;
}

// Derives a separate key for `purpose`. No file's key is used twice, so the nonce can be zero.
CipherContext begin_cipher(const EVP_CIPHER* cipher, const Secret& key, std::string_view purpose, bool encrypt) {
  constexpr unsigned char kNonce[EVP_MAX_IV_LENGTH] = {};
  const Secret own = take_secret(env::keyed_hash(key.view(), purpose));
  CipherContext context(EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free);
  if (context == nullptr) throw std::bad_alloc();
  GRAFT_CHECK(EVP_CipherInit_ex(context.get(), cipher, nullptr, cipher_bytes(own.view()), kNonce, encrypt) == 1);
  GRAFT_CHECK(EVP_CIPHER_CTX_set_padding(context.get(), 0) == 1);
  return context;
}

// Appends to *out; with null, `in` is associated data.
void run_cipher(const CipherContext& context, std::string_view in, std::string* out) {
  constexpr size_t kStep = 1 << 30;  // lengths are ints
  for (size_t at = 0; at < in.size(); at += kStep) {
    const std::string_view part = in.substr(at, kStep);
    if (out != nullptr) out->resize(out->size() + part.size());
    auto* const to =
        out == nullptr ? nullptr : reinterpret_cast<unsigned char*>(out->data() + out->size() - part.size());
    int written = 0;
    GRAFT_CHECK(EVP_CipherUpdate(context.get(), to, &written, cipher_bytes(part), static_cast<int>(part.size())) == 1);
  }
}

bool end_cipher(const CipherContext& context) {
  unsigned char rest[EVP_MAX_BLOCK_LENGTH];
  int written = 0;
  return EVP_CipherFinal_ex(context.get(), rest, &written) == 1;
}

Result<Secret> stretch(const Passphrase& passphrase, std::string_view salt, uint64_t passes, uint64_t kib) {
  std::string key(kCipherKeyBytes, '\0');
  const int result =
      argon2id_hash_raw(static_cast<uint32_t>(passes), static_cast<uint32_t>(kib), 1, passphrase.text.view().data(),
                        passphrase.text.size(), salt.data(), salt.size(), key.data(), key.size());
  if (result == ARGON2_OK) return take_secret(std::move(key));
  return Error{result == ARGON2_MEMORY_ALLOCATION_ERROR ? ErrorCode::kOutOfMemory : ErrorCode::kCorruption,
               argon2_error_message(result)};
}

}  // namespace

Result<std::optional<Passphrase>> read_passphrase(env::FileSystem& fs, const std::string& file) {
  if (file.empty()) return std::optional<Passphrase>();
  Result<std::string> read = fs.read_file(file);
  if (!read.ok()) return Error{ErrorCode::kInvalidArgument, "the key file cannot be read: " + read.error().message};
  const Secret content = take_secret(std::move(read).value());
  std::string_view text = content.view();
  // Random bytes make a good key, and must not be taken for UTF-16.
  const bool has_mark = text.starts_with("\xFF\xFE") || text.starts_with("\xFE\xFF");
  if (has_mark && is_utf16(text.substr(2)))
    return Error{ErrorCode::kInvalidArgument, "the key file " + file + " is in UTF-16: save it as UTF-8"};
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  text = text.substr(0, text.find_last_not_of(" \t\r\n") + 1);
  if (text.empty())
    return Error{ErrorCode::kInvalidArgument, "the key file " + file + " is empty: put a passphrase there"};
  return std::optional(Passphrase{file, text});
}

RepositoryKey RepositoryKey::generate(env::Random& random) {
  return RepositoryKey(take_secret(random_bytes(kCipherKeyBytes, random)));
}

Result<std::string> RepositoryKey::wrap(const Passphrase& passphrase, env::Random& random) const {
  if (passphrase.text.size() < kShortestPassphrase) {
    return Error{ErrorCode::kInvalidArgument,
                 fmt::format("the passphrase in {} is too short: it needs {} bytes or more. `openssl rand -base64 32` "
                             "makes a good one",
                             passphrase.file, kShortestPassphrase)};
  }
  const std::string salt = random_bytes(kSealSaltBytes, random);
  GRAFT_TRY_ASSIGN(Secret stretched, stretch(passphrase, salt, kArgonPasses, kArgonKib));
  const std::string sealed = RepositoryKey(std::move(stretched)).seal(kWrappedName, bytes_.view(), random);
  return env::encode_checked_text(kKeyFileMagic, {{"passes", std::to_string(kArgonPasses)},
                                                  {"kib", std::to_string(kArgonKib)},
                                                  {"salt", absl::Base64Escape(salt)},
                                                  {"key", absl::Base64Escape(sealed)}});
}

Result<std::optional<RepositoryKey>> RepositoryKey::unwrap(std::string_view file, const Passphrase& passphrase) {
  GRAFT_TRY_ASSIGN(const env::TextLines lines, env::decode_checked_text(kKeyFileMagic, file));
  uint64_t passes = 0, kib = 0;
  std::string salt, sealed;
  for (const auto& [name, value] : lines) {
    if (name == "passes" || name == "kib") env::parse_text_number(value, name == "kib" ? &kib : &passes);
    if (name == "salt" || name == "key") absl::Base64Unescape(value, name == "key" ? &sealed : &salt);
  }
  if (passes > kMaxArgonPasses || kib > kMaxArgonKib) return Error{ErrorCode::kCorruption, "impossible costs"};
  GRAFT_TRY_ASSIGN(Secret stretched, stretch(passphrase, salt, passes, kib));
  std::optional<std::string> key = RepositoryKey(std::move(stretched)).open(kWrappedName, sealed);
  if (!key) return std::optional<RepositoryKey>();
  return std::optional(RepositoryKey(take_secret(*std::move(key))));
}

std::string RepositoryKey::seal(std::string_view name, std::string_view content, env::Random& random) const {
  std::string sealed = std::string(kSealedMagic) + random_bytes(kSealSaltBytes, random);
  const CipherContext context = begin_cipher(EVP_aes_256_gcm(), bytes_, sealed, true);
  sealed.reserve(sealed.size() + content.size() + kSealTagBytes);
  run_cipher(context, name, nullptr);
  run_cipher(context, content, &sealed);
  char tag[kSealTagBytes];
  GRAFT_CHECK(end_cipher(context) && EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_AEAD_GET_TAG, sizeof(tag), tag) == 1);
  sealed.append(tag, sizeof(tag));
  return sealed;
}

std::optional<std::string> RepositoryKey::open(std::string_view name, std::string_view sealed) const {
  const size_t head = kSealedMagic.size() + kSealSaltBytes;
  if (!sealed.starts_with(kSealedMagic) || sealed.size() < head + kSealTagBytes) return std::nullopt;
  const CipherContext context = begin_cipher(EVP_aes_256_gcm(), bytes_, sealed.substr(0, head), false);
  std::string content, tag(sealed.substr(sealed.size() - kSealTagBytes));
  run_cipher(context, name, nullptr);
  run_cipher(context, sealed.substr(head, sealed.size() - head - kSealTagBytes), &content);
  GRAFT_CHECK(EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_AEAD_SET_TAG, kSealTagBytes, tag.data()) == 1);
  if (!end_cipher(context)) return std::nullopt;
  return content;
}

// The hash is one block of AES. Unlike a keyed hash this can be taken back, so listings need no table of names.
std::string RepositoryKey::with_blob_name(std::string name, bool encipher) const {
  constexpr size_t kDigits = 32;
  if (!name.starts_with(kBlobFolder)) return name;
  const std::string hash = name.substr(kBlobFolder.size(), kDigits);
  if (hash.size() != kDigits || hash.find_first_not_of(kHexDigits) != std::string::npos) return name;
  std::string block;
  run_cipher(begin_cipher(EVP_aes_256_ecb(), bytes_, "names", encipher), absl::HexStringToBytes(hash), &block);
  return name.replace(kBlobFolder.size(), kDigits, absl::BytesToHexString(block));
}

std::string RepositoryKey::stored_name(std::string_view name) const {
  return std::string(kEncryptedFolderPrefix) + with_blob_name(std::string(name), true);
}

std::optional<std::string> RepositoryKey::name_of(std::string_view stored) const {
  if (!stored.starts_with(kEncryptedFolderPrefix)) return std::nullopt;
  return with_blob_name(std::string(stored.substr(kEncryptedFolderPrefix.size())), false);
}

Error changed_file(const std::string& where) {
  return {ErrorCode::kCorruption, where + " is damaged: it has been changed, or is another file under this name"};
}

}  // namespace graft::backup
