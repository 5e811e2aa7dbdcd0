// Snapshot chunks: a version's content in (root, table, page) order, independent of any file.
//
//   chunk:  checksum64 of the rest (8 bytes) | page...      page: table (4) | number (8) | length (4) | bytes
//
// A chunk begins in root 0. An empty page of kRootTable switches to the root of its number. A length of
// kLinkLength is followed by a root (4) and a level (1): the range that begins at this page is as in that root.

#include <algorithm>

#include "base/checksum.h"
#include "base/codec.h"
#include "storage/store_impl.h"

namespace graft::storage {

namespace {

constexpr uint32_t kLinkLength = ~uint32_t{0};
static_assert(kLinkLength > kMaxPageBytes);

std::string encode_key(RootNo root, TableId table, PageNo no) {
  std::string key;
  ByteWriter w(&key);
  w.u32(table);
  w.u64(no);
  if (root != 0) w.u32(root);
  return key;
}

}  // namespace

Result<std::string> StoreImpl::read_snapshot_chunk(const VersionRef& version, std::string* resume_key,
                                                   size_t max_bytes) {
  RootNo from_root = 0;
  TableId from_table = 0;
  PageNo from = 0;
  if (!resume_key->empty()) {
    ByteReader r(*resume_key);
    from_table = r.u32();
    from = r.u64();
    if (r.ok() && !r.done()) from_root = r.u32();
    if (!r.ok() || !r.done()) return Error{ErrorCode::kInvalidArgument, "snapshot: malformed resume key"};
  }
  std::string chunk(8, '\0');
  ByteWriter w(&chunk);
  bool full = false;
  const auto add = [&](TableId table, PageNo no, PageView page) {
    w.u32(table);
    w.u64(no);
    w.u32(static_cast<uint32_t>(page.size()));
    w.raw(page);
  };
  RootNo written_root = 0;
  std::optional<RootNo> root = from_table == kRootTable ? std::nullopt : std::optional(from_root);
  for (; root && !full; root = version.root_after(*root)) {
    const RootNo number = *root;
    const VersionRef bound = version.in(number);
    for (TableId table : bound.reader().tables()) {
      if (table < from_table || full) continue;
      const auto make_room = [&](PageNo no, size_t bytes) {
        full = chunk.size() > 8 && chunk.size() + bytes > max_bytes;
        if (full) *resume_key = encode_key(number, table, no);
        else if (std::exchange(written_root, number) != number) add(kRootTable, number, "");
        return !full;
      };
      const auto page = [&](PageNo no, PageView bytes) {
        if (make_room(no, bytes.size())) add(table, no, bytes);
        return !full;
      };
      const auto link = [&](PageNo first, const Link& to) {
        if (!make_room(first, 0)) return false;
        w.u32(table);
        w.u64(first);
        w.u32(kLinkLength);
        w.u32(to.source);
        w.u8(static_cast<uint8_t>(to.level));
        return true;
      };
      bound.for_each_part(table, table == from_table ? from : 0, page, link);
    }
    from_table = 0;
    from = 0;
  }
  GRAFT_TRY(health());  // damaged pages read as absent
  if (!full) *resume_key = encode_key(0, kRootTable, ~PageNo{0});
  if (chunk.size() == 8) return std::string();
  std::string sum;
  ByteWriter(&sum).u64(checksum64(std::string_view(chunk).substr(8)));
  std::copy(sum.begin(), sum.end(), chunk.begin());
  return chunk;
}

Status Store::apply_snapshot_chunk(Fork& fork, std::string_view chunk) {
  ByteReader head(chunk);
  uint64_t sum = head.u64();
  if (!head.ok() || sum != checksum64(chunk.substr(8)))
    return Error{ErrorCode::kCorruption, "snapshot: a chunk's checksum does not match"};
  for (int pass = 0; pass < 2; ++pass) {  // check everything first, then apply
    ByteReader r(chunk.substr(8));
    for (RootNo root = 0; r.ok() && !r.done();) {
      TableId table = r.u32();
      PageNo no = r.u64();
      const uint32_t length = r.u32();
      const std::optional<Link> link = length == kLinkLength ? std::optional(Link{r.u32(), r.u8()}) : std::nullopt;
      std::string_view bytes = r.raw(link ? 0 : length);
      const bool fits = link ? table != kRootTable && link->source < root && is_valid({table, no, link->level})
                             : no <= (table == kRootTable ? ~RootNo{0} : kMaxPageNo);
      if (!r.ok() || !fits) return Error{ErrorCode::kCorruption, "snapshot: a chunk is malformed"};
      if (table == kRootTable) root = static_cast<RootNo>(no);
      if (pass == 0) continue;
      if (table == kRootTable) fork.select(root);
      else if (link) fork.link(link->source, {table, no, link->level});
      else fork.put(table, no, bytes);
    }
    fork.select(0);
  }
  return {};
}

}  // namespace graft::storage
