#include "backup/pages.h"

#include <absl/strings/escaping.h>
#include <openssl/evp.h>

#include "storage/families.h"
#include "storage/page_map.h"

namespace graft::backup {
namespace {

constexpr size_t kContentHashBytes = 16;

}  // namespace

uint64_t stored_table(const PageKey& key) { return (key == kEndKey ? 0 : uint64_t{key.root} << 32) | key.table; }

PageKey stored_key(uint64_t table, storage::PageNo number) {
  if (table == kEndKey.table && number == kEndKey.number) return kEndKey;
  return {static_cast<storage::TableId>(table), number, static_cast<storage::RootNo>(table >> 32)};
}

void write_key(const PageKey& key, ByteWriter* out) {
  out->varint(stored_table(key));
  out->varint(key.number);
}

PageKey read_key(ByteReader* in) {
  const uint64_t table = in->varint();
  return stored_key(table, in->varint());
}

std::string content_hash(std::string_view bytes) {
  // Looking the algorithm up takes longer than hashing a small page.
  static const EVP_MD* const algorithm = EVP_MD_fetch(nullptr, "SHA256", nullptr);
  std::string hash(32, '\0');
  auto* out = reinterpret_cast<unsigned char*>(hash.data());
  GRAFT_CHECK(EVP_Digest(bytes.data(), bytes.size(), out, nullptr, algorithm, nullptr) == 1);
  hash.resize(kContentHashBytes);
  return hash;
}

std::string blob_name(std::string_view content) { return absl::BytesToHexString(content_hash(content)); }

std::string pack_name(std::string_view page_hashes) {
  // No blob begins with this overlong number, so the name differs from every name that is derived from content.
  return blob_name(std::string(16, '\xFF').append(page_hashes));
}

void append_to_list(const PageKey& key, storage::PageView page, std::string* list) {
  ByteWriter out(list);
  write_key(key, &out);
  out.varint(page.size());
  out.raw(content_hash(page));
}

// In place of a length, and beyond all of them.
void append_to_list(const PageKey& key, const storage::Link& link, std::string* list) {
  ByteWriter out(list);
  write_key(key, &out);
  out.varint(uint64_t{link.level + 1} << 32 | link.source);
}

Result<std::vector<ListedPage>> decode_page_list(std::string_view list) {
  std::vector<ListedPage> pages;
  for (ByteReader in(list); !in.done();) {
    ListedPage& page = pages.emplace_back(ListedPage{.key = read_key(&in), .bytes = in.varint()});
    if (page.bytes >> 32 == 0) {
      page.hash = in.raw(kContentHashBytes);
    } else {
      const storage::Link link{static_cast<storage::RootNo>(page.bytes), static_cast<uint32_t>((page.bytes >> 32) - 1)};
      if (link.source >= page.key.root || !storage::is_valid({page.key.table, page.key.number, link.level})) in.fail();
      page = {.key = page.key, .link = link};
    }
    if (!in.ok() || pages.back().key.number > storage::kMaxPageNo)
      return Error{ErrorCode::kCorruption, "malformed page list"};
  }
  return pages;
}

Result<std::vector<storage::PageView>> decode_pack(std::string_view pack) {
  std::vector<storage::PageView> pages;
  for (ByteReader in(pack); !in.done();) {
    pages.push_back(in.bytes());
    if (!in.ok()) return Error{ErrorCode::kCorruption, "malformed pack"};
  }
  return pages;
}

}  // namespace graft::backup
