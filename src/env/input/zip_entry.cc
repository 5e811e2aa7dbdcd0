#include "env/input/zip_entry.h"

#include <minizip/unzip.h>

#include <algorithm>

namespace graft::env {
namespace {

// Lets Minizip read through the File door.
struct ZipSource {
  static ZipSource& of(void* self) { return *static_cast<ZipSource*>(self); }

  zlib_filefunc64_def callbacks() {
    const auto read = [](void* self, void*, void* out, uLong bytes) -> uLong {
      ZipSource& source = of(self);
      bytes = std::min<uint64_t>(bytes, source.size - source.position);
      if (source.status.ok()) source.status = source.file.read_at(source.position, static_cast<char*>(out), bytes);
      source.position += bytes;
      return source.status.ok() ? bytes : 0;
    };
    const auto seek = [](void* self, void*, ZPOS64_T offset, int origin) -> long {
      ZipSource& source = of(self);
      if (origin != ZLIB_FILEFUNC_SEEK_SET) offset += origin == ZLIB_FILEFUNC_SEEK_END ? source.size : source.position;
      source.position = std::min<uint64_t>(offset, source.size);
      return offset > source.size ? -1 : 0;
    };
    return {.zopen64_file = [](void* self, const void*, int) { return self; },
            .zread_file = read,
            .ztell64_file = [](void* self, void*) -> ZPOS64_T { return of(self).position; },
            .zseek64_file = seek,
            .zclose_file = [](void*, void*) { return 0; },
            .zerror_file = [](void*, void*) { return 1; },  // asked only after a short read
            .opaque = this};
  }

  File& file;
  uint64_t size, position = 0;
  Status status{};
};

Error unreadable_zip(const std::string& name, const std::string& why) {
  return {ErrorCode::kInvalidArgument, name + " is a ZIP archive " + why + ": unpack it"};
}

Error damaged_zip(const std::string& name) {
  return {ErrorCode::kCorruption, name + " is a ZIP archive that is damaged or cut off: copy it again"};
}

Result<ZipEntry> current_zip_entry(unzFile zip, const unz_file_info64& info, const std::string& name) {
  const bool deflated = info.compression_method == Z_DEFLATED;
  if ((info.flag & 1) != 0) return unreadable_zip(name, "with a password");
  if (info.compression_method != 0 && !deflated) return unreadable_zip(name, "with an unusual compression");
  if (unzOpenCurrentFile2(zip, nullptr, nullptr, /*raw=*/1) != UNZ_OK) return damaged_zip(name);
  return ZipEntry{unzGetCurrentFileZStreamPos64(zip), info.compressed_size, deflated, static_cast<uint32_t>(info.crc)};
}

Result<ZipEntry> only_zip_entry(unzFile zip, const std::string& name) {
  constexpr size_t kMaxEntries = 2000;  // the search cannot be interrupted
  Result<ZipEntry> found = damaged_zip(name);
  size_t files = 0, entries = 0;
  std::string buffer(UINT16_MAX, '\0');
  for (int code = unzGoToFirstFile(zip); code != UNZ_END_OF_LIST_OF_FILE; code = unzGoToNextFile(zip)) {
    unz_file_info64 info{};
    if (code != UNZ_OK ||
        unzGetCurrentFileInfo64(zip, &info, buffer.data(), buffer.size(), nullptr, 0, nullptr, 0) != UNZ_OK)
      return damaged_zip(name);
    if (++entries > kMaxEntries) return unreadable_zip(name, "that is too large");
    const std::string_view path(buffer.data(), info.size_filename), last = path.substr(path.rfind('/') + 1);
    if (path == "[Content_Types].xml" || path == "mimetype")
      return Error{ErrorCode::kInvalidArgument, name + " is a workbook: save it as CSV in UTF-8"};
    if (last.empty() || last[0] == '.') continue;
    if (++files == 1) found = current_zip_entry(zip, info, name);
  }
  if (files != 1) return unreadable_zip(name, "of " + std::to_string(files) + " files instead of one");
  return found;
}

}  // namespace

Result<ZipEntry> find_zip_entry(File& archive, const std::string& name) {
  GRAFT_TRY_ASSIGN(const uint64_t size, archive.size());
  ZipSource source{archive, size};
  zlib_filefunc64_def callbacks = source.callbacks();
  const std::unique_ptr<void, int (*)(unzFile)> zip(unzOpen2_64("", &callbacks), unzClose);
  Result<ZipEntry> entry = zip == nullptr ? damaged_zip(name) : only_zip_entry(zip.get(), name);
  GRAFT_TRY(source.status);
  if (entry.ok() && (entry->offset > size || entry->bytes > size - entry->offset)) return damaged_zip(name);
  return entry;
}

}  // namespace graft::env
