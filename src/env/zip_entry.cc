#include "env/zip_entry.h"

#include <algorithm>

namespace graft::env {
namespace {

constexpr size_t kZipEndBytes = 22, kZipDirectoryEntryBytes = 46, kZipLocalHeaderBytes = 30;
constexpr size_t kZipTailBytes = 128 << 10;  // holds the longest comment, and the directory of a few files
constexpr uint32_t kZipStored = 0, kZipDeflated = 8;

uint32_t zip_number(std::string_view record, size_t at, size_t bytes) {
  uint32_t number = 0;
  while (bytes-- > 0) number = number << 8 | static_cast<uint8_t>(record[at + bytes]);
  return number;
}

Error unreadable_zip(const std::string& name, const std::string& why) {
  return {ErrorCode::kInvalidArgument, name + " is a ZIP archive " + why + ": unpack it"};
}

Error damaged_zip(const std::string& name) {
  return {ErrorCode::kCorruption, name + " is a ZIP archive that is damaged or cut off: copy it again"};
}

// Returns the record of the central directory.
Result<std::string_view> only_zip_record(std::string_view directory, const std::string& name) {
  std::string_view found;
  size_t files = 0;
  while (directory.size() >= kZipDirectoryEntryBytes && directory.starts_with("PK\x01\x02")) {
    const std::string_view path = directory.substr(kZipDirectoryEntryBytes, zip_number(directory, 28, 2));
    if (path == "[Content_Types].xml" || path == "mimetype")
      return Error{ErrorCode::kInvalidArgument, name + " is a workbook: save it as CSV in UTF-8"};
    if (const std::string_view last = path.substr(path.rfind('/') + 1); !last.empty() && last[0] != '.') {
      found = directory;
      ++files;
    }
    const size_t bytes =
        kZipDirectoryEntryBytes + path.size() + zip_number(directory, 30, 2) + zip_number(directory, 32, 2);
    directory.remove_prefix(std::min(bytes, directory.size()));
  }
  if (files != 1) return unreadable_zip(name, "of " + std::to_string(files) + " files instead of one");
  return found;
}

}  // namespace

Result<ZipEntry> find_zip_entry(File& archive, const std::string& name) {
  GRAFT_TRY_ASSIGN(const uint64_t size, archive.size());
  std::string tail(std::min<uint64_t>(size, kZipTailBytes), '\0');
  const uint64_t tail_offset = size - tail.size();
  GRAFT_TRY(archive.read_at(tail_offset, tail.data(), tail.size()));
  const size_t end = tail.rfind("PK\x05\x06");
  if (end == std::string::npos || tail.size() - end < kZipEndBytes) return damaged_zip(name);
  const uint32_t directory = zip_number(tail, end + 16, 4);
  if (directory == UINT32_MAX || directory < tail_offset) return unreadable_zip(name, "that is too large");
  if (directory > size) return damaged_zip(name);
  GRAFT_TRY_ASSIGN(const auto record, only_zip_record(std::string_view(tail).substr(directory - tail_offset), name));
  const uint32_t method = zip_number(record, 10, 2);
  ZipEntry entry{zip_number(record, 42, 4), zip_number(record, 20, 4), method == kZipDeflated,
                 zip_number(record, 16, 4)};
  if ((zip_number(record, 8, 2) & 1) != 0) return unreadable_zip(name, "with a password");
  if (method != kZipStored && method != kZipDeflated) return unreadable_zip(name, "with an unusual compression");
  if (entry.bytes == UINT32_MAX) return unreadable_zip(name, "that is too large");
  std::string header(kZipLocalHeaderBytes, '\0');
  if (entry.offset + header.size() > size) return damaged_zip(name);
  GRAFT_TRY(archive.read_at(entry.offset, header.data(), header.size()));
  entry.offset += header.size() + zip_number(header, 26, 2) + zip_number(header, 28, 2);
  if (entry.offset + entry.bytes > size) return damaged_zip(name);
  return entry;
}

}  // namespace graft::env
