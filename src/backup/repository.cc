#include "backup/repository.h"

#include <algorithm>
#include <deque>
#include <unordered_map>

#include <absl/strings/str_split.h>
#include <fmt/format.h>

#include "env/checked_text.h"

namespace graft::backup {
namespace {

constexpr size_t kBlobNameLength = 32;

std::string manifest_file(const Moment& backup) { return "backups/" + backup_name(backup); }
std::string blob_file(const std::string& name) { return "blobs/" + name; }
std::string segment_file(const LogRange& segment) {
  return fmt::format("archive/{}_{:020}_{:020}", segment.cluster, segment.first, segment.last);
}

}  // namespace

std::string encode_entries(const std::vector<raft::LogEntry>& entries) {
  std::string bytes;
  ByteWriter out(&bytes);
  for (const raft::LogEntry& entry : entries) {
    out.varint(entry.index);
    out.varint(entry.term);
    out.u8(static_cast<uint8_t>(entry.kind));
    out.bytes(entry.data);
    out.bytes(entry.context);
  }
  return bytes;
}

Result<std::vector<raft::LogEntry>> decode_entries(std::string_view bytes, raft::LogIndex first) {
  std::vector<raft::LogEntry> entries;
  for (ByteReader in(bytes); !in.done(); ++first) {
    entries.push_back({in.varint(), in.varint(), static_cast<raft::EntryKind>(in.u8()), std::string(in.bytes()),
                       std::string(in.bytes())});
    if (!in.ok() || entries.back().index != first)
      return Error{ErrorCode::kCorruption, fmt::format("log entry {} is malformed or missing", first)};
  }
  return entries;
}

Error Repository::in_file(const std::string& name, const Error& error) const {
  return {error.code, fmt::format("{}/{}{}: {}", store_.location(), name,
                                  error.code == ErrorCode::kCorruption ? " is damaged" : "", error.message)};
}

Result<DecompressedFile> Repository::read_compressed(const std::string& name) {
  GRAFT_TRY_ASSIGN(const std::string file, store_.get(name));
  Result<DecompressedFile> content = decompress_file(file);
  if (!content.ok()) return in_file(name, content.error());
  return content;
}

// ---- backups

Result<std::vector<Moment>> Repository::backups() {
  GRAFT_TRY_ASSIGN(const std::vector<std::string> names, store_.list("backups"));
  std::vector<Moment> backups;
  for (const std::string& name : names) {
    if (const std::optional<Moment> backup = parse_backup_name(name)) backups.push_back(*backup);
  }
  return backups;
}

Result<Manifest> Repository::manifest(const Moment& backup) {
  const std::string file = manifest_file(backup);
  GRAFT_TRY_ASSIGN(const std::string text, store_.get(file));
  Result<Manifest> manifest = decode_manifest(text);
  if (!manifest.ok()) return in_file(file, manifest.error());
  if (manifest_file(manifest->moment) != file) return in_file(file, {ErrorCode::kCorruption, "it was renamed"});
  return manifest;
}

Status Repository::add_backup(const Manifest& manifest) {
  return store_.put(manifest_file(manifest.moment), encode_manifest(manifest));
}

Status Repository::remove_backup(const Moment& backup) { return store_.remove(manifest_file(backup)); }

// ---- blobs

Result<std::vector<std::string>> Repository::blobs() {
  GRAFT_TRY_ASSIGN(std::vector<std::string> names, store_.list("blobs"));
  std::erase_if(names, [](const std::string& name) {
    const size_t digits = std::min(name.find_first_not_of("0123456789abcdef"), name.size());
    return digits != kBlobNameLength || (digits != name.size() && !name.ends_with(".tmp"));
  });
  return names;
}

Result<std::string> Repository::page_list(const std::string& name) {
  GRAFT_TRY_ASSIGN(DecompressedFile list, read_compressed(blob_file(name)));
  if (list.version != FileVersion::kOriginal || blob_name(list.content) != name)
    return in_file(blob_file(name), {ErrorCode::kCorruption, "wrong content"});
  return std::move(list.content);
}

Status Repository::add_blob(const std::string& name, std::string_view compressed_file) {
  GRAFT_TRY(store_.put(blob_file(name), compressed_file));
  added_blob_bytes_ += compressed_file.size();
  return {};
}

Status Repository::remove_blob(const std::string& name) { return store_.remove(blob_file(name)); }

Status Repository::read_pages(const Slice& slice, const PageVisitor& visit) {
  std::deque<DecompressedFile> packs;
  std::unordered_map<std::string, storage::PageView> by_hash;
  for (const std::string& name : slice.packs) {
    DecompressedFile& pack = packs.emplace_back();
    GRAFT_TRY_ASSIGN(pack, read_compressed(blob_file(name)));
    const Result<std::vector<storage::PageView>> pages = decode_pack(pack.content);
    if (!pages.ok()) return in_file(blob_file(name), pages.error());
    std::string hashes;
    for (const storage::PageView page : *pages) {
      std::string hash = content_hash(page);
      hashes += hash;
      by_hash.emplace(std::move(hash), page);
    }
    if (name != (pack.version == FileVersion::kPackNamedByPages ? pack_name(hashes) : blob_name(pack.content)))
      return in_file(blob_file(name), {ErrorCode::kCorruption, "wrong content"});
  }
  GRAFT_TRY_ASSIGN(const std::string list, page_list(slice.list));
  GRAFT_TRY_ASSIGN(const std::vector<ListedPage> listed, decode_page_list(list));
  for (const ListedPage& page : listed) {
    if (page.link) {
      GRAFT_TRY(visit(page.key, *page.link));
      continue;
    }
    const auto found = by_hash.find(std::string(page.hash));
    if (found == by_hash.end())
      return in_file(blob_file(slice.list), {ErrorCode::kCorruption, "it lists a page that no pack has"});
    GRAFT_TRY(visit(page.key, found->second));
  }
  return {};
}

// ---- the log

Result<std::vector<LogRange>> Repository::segments() {
  GRAFT_TRY_ASSIGN(const std::vector<std::string> names, store_.list("archive"));
  std::vector<LogRange> segments;
  for (const std::string& name : names) {
    const std::vector<std::string> parts = absl::StrSplit(name, '_');
    LogRange segment{parts[0]};
    if (parts.size() == 3 && env::parse_text_number(parts[1], &segment.first) &&
        env::parse_text_number(parts[2], &segment.last) && segment_file(segment) == "archive/" + name) {
      segments.push_back(std::move(segment));
    }
  }
  return segments;
}

Result<std::vector<raft::LogEntry>> Repository::entries(const LogRange& segment) {
  GRAFT_TRY_ASSIGN(const DecompressedFile file, read_compressed(segment_file(segment)));
  Result<std::vector<raft::LogEntry>> entries = decode_entries(file.content, segment.first);
  if (entries.ok() && !entries->empty() && entries->back().index == segment.last) return entries;
  return in_file(segment_file(segment), {ErrorCode::kCorruption, "it does not hold the entries that its name says"});
}

Status Repository::add_segment(const std::string& cluster, const std::vector<raft::LogEntry>& entries) {
  return store_.put(segment_file({cluster, entries.front().index, entries.back().index}),
                    FileCompressor().compress(encode_entries(entries), FileVersion::kOriginal));
}

Status Repository::remove_segment(const LogRange& segment) { return store_.remove(segment_file(segment)); }

}  // namespace graft::backup
