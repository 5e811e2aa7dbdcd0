#include "env/posix/client_authorities.h"

#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <cstring>
#include <memory>

#include <fmt/format.h>

#include "env/printable.h"

namespace graft::env {
namespace {

// The messages continue "client authority PATH".
Error authority_fault(std::string text) { return {ErrorCode::kInvalidArgument, std::move(text)}; }

Result<std::string> read_authority_text(int file) {
  constexpr size_t kMaxBytes = 256 << 20;
  const auto unreadable = [] { return authority_fault(fmt::format("cannot be read: {}", std::strerror(errno))); };
  struct stat info{};
  if (file < 0 || ::fstat(file, &info) != 0) return unreadable();
  if (S_ISDIR(info.st_mode)) return authority_fault("is a directory, not a file");
  if (!S_ISREG(info.st_mode)) return authority_fault("is not a regular file");
  if (static_cast<size_t>(info.st_size) > kMaxBytes)
    return authority_fault(fmt::format("has more than {} MB", kMaxBytes >> 20));
  std::string text(static_cast<size_t>(info.st_size), '\0');
  for (size_t at = 0; at < text.size();) {
    const ssize_t bytes = ::read(file, text.data() + at, text.size() - at);
    if (bytes < 0) return unreadable();
    if (bytes == 0) return authority_fault("has changed while it was being read");
    at += static_cast<size_t>(bytes);
  }
  return text;
}

// Removes the first line from `text`, and returns it without a byte order mark or trailing space.
std::string_view take_authority_line(std::string_view* text) {
  constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";
  std::string_view line = text->substr(0, text->find('\n'));
  text->remove_prefix(std::min(line.size() + 1, text->size()));
  if (line.starts_with(kByteOrderMark)) line.remove_prefix(kByteOrderMark.size());
  return line.substr(0, line.find_last_not_of(" \t\r") + 1);
}

// An editor may have replaced the dashes. "FRONT-END CA" is no marker.
bool has_pem_marker(std::string_view line) {
  constexpr std::string_view kMarkers[] = {"--BEGIN", "--END", "BEGIN X509 CRL", "END X509 CRL"};
  return std::ranges::any_of(kMarkers, [line](std::string_view marker) { return line.find(marker) != line.npos; });
}

bool is_comment_line(std::string_view line) {
  const size_t first = line.find_first_not_of(" \t");
  return first != std::string_view::npos && line[first] == '#';
}

// Takes the blocks of the file one by one.
class AuthorityBlocks {
 public:
  explicit AuthorityBlocks(SSL_CTX* context) : context_(context) {}

  bool has_certificate() const { return has_certificate_; }

  Status add(const std::string& block) {
    const std::unique_ptr<BIO, decltype(&BIO_free)> in(BIO_new_mem_buf(block.data(), static_cast<int>(block.size())),
                                                       &BIO_free);
    char *name = nullptr, *header = nullptr;
    unsigned char* data = nullptr;
    long size = 0;
    if (PEM_read_bio(in.get(), &name, &header, &data, &size) != 1) return damaged();
    Status added = add_object(name, data, size);
    OPENSSL_free(name);
    OPENSSL_free(header);
    OPENSSL_clear_free(data, static_cast<size_t>(size));
    return added;
  }

 private:
  static Error damaged() { return authority_fault("a damaged PEM block: copy that block again"); }

  // Bytes after the object could be a second list, whose marker lines were lost.
  Status add_object(std::string_view kind, const unsigned char* data, long size) {
    const unsigned char* const end = data + size;
    X509_STORE* const store = SSL_CTX_get_cert_store(context_);
    if (kind == PEM_STRING_X509_CRL) {
      const std::unique_ptr<X509_CRL, decltype(&X509_CRL_free)> list(d2i_X509_CRL(nullptr, &data, size),
                                                                     &X509_CRL_free);
      if (list == nullptr || data != end || X509_STORE_add_crl(store, list.get()) != 1) return damaged();
      return {};
    }
    if (kind != PEM_STRING_X509 && kind != PEM_STRING_X509_OLD && kind != PEM_STRING_X509_TRUSTED) {
      return authority_fault(fmt::format(
          "a block '{}', which is neither a certificate nor a revocation list: remove that block", printable(kind)));
    }
    const auto decode = kind == PEM_STRING_X509_TRUSTED ? d2i_X509_AUX : d2i_X509;
    const std::unique_ptr<X509, decltype(&X509_free)> certificate(decode(nullptr, &data, size), &X509_free);
    if (certificate == nullptr || data != end || X509_STORE_add_cert(store, certificate.get()) != 1 ||
        SSL_CTX_add_client_CA(context_, certificate.get()) != 1)
      return damaged();
    has_certificate_ = true;
    return {};
  }

  SSL_CTX* const context_;
  bool has_certificate_ = false;
};

Status trust_authorities_in(SSL_CTX* context, std::string_view text) {
  const auto fault_in = [](size_t line, std::string_view what) {
    return authority_fault(fmt::format("has, in line {}, {}", line, what));
  };
  constexpr std::string_view kIncomplete =
      "an incomplete PEM block, or one whose first or last line does not stand alone";
  AuthorityBlocks blocks(context);
  std::string block;
  size_t block_line = 0;  // where the open block begins; 0: there is none
  for (size_t number = 1; !text.empty(); ++number) {
    const std::string_view line = take_authority_line(&text);
    if (std::ranges::any_of(line, [](unsigned char c) { return c < ' ' && std::isspace(c) == 0; })) {
      return fault_in(number,
                      "binary data: convert a revocation list with `openssl crl -inform DER`, and a certificate with "
                      "`openssl x509 -inform DER`");
    }
    const bool is_marker = has_pem_marker(line) && !is_comment_line(line);
    if (is_marker && !(line.starts_with(block_line == 0 ? "-----BEGIN " : "-----END ") && line.ends_with("-----")))
      return fault_in(block_line == 0 ? number : block_line, kIncomplete);
    if (block_line == 0 && !is_marker) continue;
    block.append(line).push_back('\n');
    if (block_line == 0) {
      block_line = number;
    } else if (is_marker) {
      if (const Status added = blocks.add(block); !added.ok()) return fault_in(block_line, added.error().message);
      block.clear();
      block_line = 0;
    }
  }
  if (block_line != 0) return fault_in(block_line, kIncomplete);
  if (!blocks.has_certificate()) return authority_fault("has no PEM certificate");
  return {};
}

}  // namespace

Status trust_client_authorities(SSL_CTX* context, const std::string& path) {
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);  // a FIFO would wait for a writer
  const Result<std::string> text = read_authority_text(file);
  if (file >= 0) ::close(file);
  const Status trusted = text.ok() ? trust_authorities_in(context, *text) : Status(text.error());
  ERR_clear_error();
  if (trusted.ok()) return {};
  return authority_fault(fmt::format("client authority {} {}", path, trusted.error().message));
}

}  // namespace graft::env
