#include "env/input/input_file.h"

#define ZLIB_CONST
#include <zlib.h>

#include <algorithm>
#include <span>

#include "base/user_text.h"
#include "env/input/decompressor.h"
#include "env/input/text_decoder.h"
#include "env/input/zip_entry.h"

namespace graft::env {

namespace {

constexpr size_t kCompressedReadBytes = 64 << 10;

struct ForeignFormat {
  size_t offset;
  std::string_view magic;
  const char* problem;
};
constexpr const char* kOtherEncoding = "save it as UTF-8, or give lgraph_import its encoding with --encoding";
constexpr const char* kNeo4jDump =
    "is a dump or backup of Neo4j, which only Neo4j reads: load it there, and copy that with lgraph_import --from "
    "neo4j://HOST";
constexpr ForeignFormat kForeignFormats[] = {
    {0,
     "\xFD"
     "7zXZ",
     "is compressed with xz: unpack it, or use gzip or zstd"},
    {4, "1AY&SY", "is compressed with bzip2: unpack it, or use gzip or zstd"},
    {0, "\x04\x22\x4D\x18", "is compressed with LZ4: unpack it, or use gzip or zstd"},
    {0, "\x1F\x8B", "is compressed twice: unpack it"},
    {0, "PK\x03\x04", "is a ZIP archive or a workbook inside another archive: unpack it"},
    {0, "7z\xBC\xAF", "is a 7-Zip archive: unpack it"},
    {0, "Rar!\x1A", "is a RAR archive: unpack it"},
    {257, {"ustar\0", 6}, "is a tar archive: unpack it"},
    {257, {"ustar  \0", 8}, "is a tar archive: unpack it"},
    {0, "\xD0\xCF\x11\xE0", "is a workbook: save it as CSV in UTF-8"},
    {0, "PAR1\x15", "is Parquet, not text: give it to lgraph_import, uncompressed"},
    {0, {"ARROW1\0", 7}, "is an Arrow or Feather file: save it as Parquet or CSV"},
    {0, "Obj\x01", "is an Avro file: save it as Parquet or CSV"},
    {0, {"SQLite format 3\0", 16}, "is an SQLite database: save its tables as CSV"},
};

// Since Neo4j 5 a dump or backup begins with its kind and version. Before, it was a packed tar archive of the store's
// files, which may follow a serialized Java object.
bool is_neo4j_archive(std::string_view start) {
  const bool binary = start.find('\0') != std::string_view::npos;
  for (const std::string_view magic : {"DZV1", "DGV1", "DZV2", "BZV1", "BZV2"})
    if (start.starts_with(magic) && (binary || start.substr(4, 2) == "\x28\xB5" || start.substr(4, 2) == "\x1F\x8B"))
      return true;
  if (!binary) return false;
  return start.find("neostore") != std::string_view::npos ||
         (start.starts_with("\xAC\xED") && start.find("ustar") != std::string_view::npos);
}

}  // namespace

InputFile::InputFile() = default;
InputFile::~InputFile() = default;

Result<std::unique_ptr<InputFile>> InputFile::open(FileSystem& files, const std::string& path) {
  GRAFT_TRY_ASSIGN(auto file, files.open(path, OpenMode::kRead));
  return open(std::move(file), path);
}

Result<std::unique_ptr<InputFile>> InputFile::open(std::unique_ptr<File> file, std::string name) {
  std::unique_ptr<InputFile> input(new InputFile);
  input->name_ = std::move(name);
  input->file_ = std::move(file);
  GRAFT_TRY_ASSIGN(input->end_, input->file_->size());
  std::string magic;
  GRAFT_TRY(input->read_raw(4, &magic));
  input->position_ = 0;
  if (magic.starts_with("\x1f\x8b")) input->decompressor_ = Decompressor::create(Compression::kGzip);
  // pzstd begins with a skippable frame.
  if (magic == "\x28\xb5\x2f\xfd" || magic == "\x50\x2a\x4d\x18")
    input->decompressor_ = Decompressor::create(Compression::kZstd);
  if (magic == "PK\x03\x04") GRAFT_TRY(input->open_zip_entry());
  return input;
}

Status InputFile::open_zip_entry() {
  GRAFT_TRY_ASSIGN(const ZipEntry entry, find_zip_entry(*file_, name_));
  position_ = entry.offset;
  end_ = entry.offset + entry.bytes;
  expected_crc_ = entry.crc;
  if (entry.deflated) decompressor_ = Decompressor::create(Compression::kDeflate);
  return {};
}

Status InputFile::read_raw(size_t bytes, std::string* out) {
  bytes = std::min<uint64_t>(bytes, end_ - position_);
  if (bytes == 0) return {};
  out->resize(out->size() + bytes);
  GRAFT_TRY(file_->read_at(position_, out->data() + out->size() - bytes, bytes));
  position_ += bytes;
  return {};
}

Result<bool> InputFile::read(size_t bytes, std::string* out) {
  const size_t before = out->size();
  GRAFT_TRY_ASSIGN(const bool more, read_unpacked(bytes, out));
  if (decoder_ != nullptr) GRAFT_TRY(decode(before, !more, out));
  return more;
}

Status InputFile::decode(size_t from, bool is_last, std::string* out) {
  const std::string bytes = out->substr(from);
  out->resize(from);
  if (decoder_->decode(bytes, is_last, out)) return {};
  return Error{ErrorCode::kInvalidArgument,
               name_ + " is not valid in the encoding " + decoder_->encoding() + ": " + kOtherEncoding};
}

Result<bool> InputFile::read_unpacked(size_t bytes, std::string* out) {
  const size_t before = out->size();
  bool more = false;
  if (decompressor_ == nullptr) {
    GRAFT_TRY(read_raw(bytes, out));
    more = position_ < end_;
  } else {
    GRAFT_TRY_ASSIGN(more, read_compressed(bytes, out));
  }
  if (!expected_crc_) return more;
  crc_ =
      static_cast<uint32_t>(crc32_z(crc_, reinterpret_cast<const Bytef*>(out->data() + before), out->size() - before));
  if (more || crc_ == *expected_crc_) return more;
  return Error{ErrorCode::kCorruption, name_ + " is damaged: its checksum is wrong"};
}

Result<bool> InputFile::read_start_of_text(size_t bytes, std::string* out, const std::string& encoding) {
  GRAFT_TRY_ASSIGN(const bool more, read(bytes, out));
  if (is_neo4j_archive(*out)) return Error{ErrorCode::kInvalidArgument, name_ + " " + kNeo4jDump};
  for (const auto& [offset, magic, problem] : kForeignFormats)
    if (offset < out->size() && out->compare(offset, magic.size(), magic) == 0)
      return Error{ErrorCode::kInvalidArgument, name_ + " " + problem};
  const std::string marked = TextDecoder::marked_encoding(*out), &name = marked.empty() ? encoding : marked;
  if (!name.empty() && marked != "UTF-8") {
    decoder_ = TextDecoder::create(name);
    if (decoder_ == nullptr) return Error{ErrorCode::kInvalidArgument, "there is no encoding '" + name + "'"};
    GRAFT_TRY(decode(0, !more, out));
  }
  // In UTF-16, a zero byte precedes or follows the line's end.
  const size_t line_end = std::min(out->find_first_of("\r\n"), out->size());
  if (name.empty() && out->find('\0') <= line_end + 1)
    return Error{ErrorCode::kInvalidArgument,
                 name_ + " has a zero byte in its first line, as UTF-16 has: " + kOtherEncoding};
  while (out->starts_with(kByteOrderMark)) out->erase(0, kByteOrderMark.size());
  return more;
}

Result<bool> InputFile::read_compressed(size_t bytes, std::string* out) {
  out->resize(out->size() + bytes);
  std::span<char> room = std::span(*out).last(bytes);
  while (!room.empty()) {
    if (unread_.empty()) {
      buffer_.clear();
      GRAFT_TRY(read_raw(kCompressedReadBytes, &buffer_));
      unread_ = buffer_;
      if (unread_.empty() && between_frames_) break;
    }
    const size_t before = unread_.size() + room.size();
    const Result<bool> ended = decompressor_->step(&unread_, &room);
    if (!ended.ok()) return Error{ErrorCode::kCorruption, name_ + " is damaged: " + ended.error().message};
    if (!*ended && unread_.size() + room.size() == before)
      return Error{ErrorCode::kCorruption, name_ + " is cut off: copy it again"};
    between_frames_ = *ended;
  }
  out->resize(out->size() - room.size());
  return room.empty();
}

}  // namespace graft::env
