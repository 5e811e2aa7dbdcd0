#pragma once

// How pages are named and listed, between a member and a backup and in the repository. docs/internals/file-formats.md

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <variant>
#include <vector>

#include "base/codec.h"
#include "base/result.h"
#include "storage/types.h"

namespace graft::backup {

struct PageKey {
  storage::TableId table = 0;
  storage::PageNo number = 0;
  storage::RootNo root = 0;
  bool operator==(const PageKey&) const = default;
  auto operator<=>(const PageKey& o) const {
    return std::tie(root, table, number) <=> std::tie(o.root, o.table, o.number);
  }
};
inline constexpr PageKey kEndKey{~storage::TableId{0}, ~storage::PageNo{0}, ~storage::RootNo{0}};  // after all pages

// Root and table are stored as one number. For root 0 and for kEndKey that is the table alone.
uint64_t stored_table(const PageKey& key);
PageKey stored_key(uint64_t table, storage::PageNo number);

void write_key(const PageKey& key, ByteWriter* out);
PageKey read_key(ByteReader* in);

// The first 16 bytes of SHA-256. Clients choose the content of pages, so a mere checksum could be made to collide.
std::string content_hash(std::string_view bytes);
std::string blob_name(std::string_view content);  // its content hash, in hexadecimal

// A page list is a run of these, in key order.
struct ListedPage {
  PageKey key;
  uint64_t bytes = 0;
  std::string_view hash;              // points into the list
  std::optional<storage::Link> link;  // set: no page, but a range that an earlier root has too
};
void append_to_list(const PageKey& key, storage::PageView page, std::string* list);
void append_to_list(const PageKey& key, const storage::Link& link, std::string* list);
Result<std::vector<ListedPage>> decode_page_list(std::string_view list);

// A pack is a run of pages' contents, each with its length.
Result<std::vector<storage::PageView>> decode_pack(std::string_view pack);
// Names a pack by the concatenated hashes of its pages, so that a backup need not hash their content again.
// Before format 7, a pack has the blob_name() of its content.
std::string pack_name(std::string_view page_hashes);

using PageOrLink = std::variant<storage::PageView, storage::Link>;
using PageVisitor = std::function<Status(const PageKey&, const PageOrLink&)>;

// Long operations call this after each step with the bytes of that step and an estimate of the total (0: unknown). An
// error aborts the operation.
using OnProgress = std::function<Status(uint64_t bytes, uint64_t total)>;

}  // namespace graft::backup
