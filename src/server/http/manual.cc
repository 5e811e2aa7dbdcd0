#include "server/http/manual.h"

#include <charconv>

#include <fmt/format.h>
#include <zlib.h>

#include "base/codec.h"
#include "env/trace.h"

namespace graft::server {
namespace {

// The archive stays in memory. This limit is many times the manual's size.
constexpr uint64_t kMaxManualBytes = uint64_t{32} << 20;

// The layout of a header in POSIX's ustar format.
constexpr size_t kTarBlockBytes = 512, kTarNameBytes = 100, kTarSizeOffset = 124, kTarSizeDigits = 11;

// Returns the archive without its checksum.
Result<std::string> read_manual_archive(env::FileSystem& files, const std::string& path) {
  GRAFT_TRY_ASSIGN(const std::unique_ptr<env::File> file, files.open(path, env::OpenMode::kRead));
  GRAFT_TRY_ASSIGN(const uint64_t size, file->size());
  if (size > kMaxManualBytes)
    return Error{ErrorCode::kIo, fmt::format("{} has more than {} MB", path, kMaxManualBytes >> 20)};
  std::string bytes(size, '\0');
  GRAFT_TRY(file->read_at(0, bytes.data(), bytes.size()));
  const size_t end = size - std::min<size_t>(size, sizeof(uint32_t));
  const uint32_t checksum = ByteReader(std::string_view(bytes).substr(end)).u32();
  if (checksum != crc32_z(0, reinterpret_cast<const Bytef*>(bytes.data()), end))
    return Error{ErrorCode::kIo, path + " is damaged"};
  bytes.resize(end);
  return bytes;
}

struct TarEntry {
  std::string_view name, content;
};

// Removes the first entry from `archive`. Returns nullopt if the archive does not begin with a whole entry.
std::optional<TarEntry> take_tar_entry(std::string_view* archive) {
  if (archive->size() < kTarBlockBytes) return std::nullopt;
  const std::string_view name = archive->substr(0, kTarNameBytes);
  const char* digits = archive->data() + kTarSizeOffset;
  uint64_t size = 0;
  if (std::from_chars(digits, digits + kTarSizeDigits, size, 8).ptr != digits + kTarSizeDigits) return std::nullopt;
  const uint64_t blocks = 1 + (size + kTarBlockBytes - 1) / kTarBlockBytes;
  if (blocks > archive->size() / kTarBlockBytes) return std::nullopt;
  const TarEntry entry{name.substr(0, name.find('\0')), archive->substr(kTarBlockBytes, size)};
  archive->remove_prefix(blocks * kTarBlockBytes);
  return entry;
}

}  // namespace

Manual::Manual(env::FileSystem& files, const std::string& program) {
  if (program.empty()) return;
  if (const Status loaded = load(files, program); !loaded.ok()) {
    files_.clear();
    env::trace(env::TraceLevel::kInfo, "http",
               "the manual is not served: {}. Install the folder share/graft together with the program",
               loaded.error().message);
  }
}

Status Manual::load(env::FileSystem& files, const std::string& program) {
  GRAFT_TRY_ASSIGN(const std::string real_program, files.real_path(program));
  const std::string path = real_program.substr(0, real_program.rfind('/')) + "/../share/graft/manual.tar";
  GRAFT_TRY_ASSIGN(const std::string archive, read_manual_archive(files, path));
  constexpr std::string_view kCompressed = ".gz";
  for (std::string_view rest = archive;
       rest.empty() || rest.find_first_not_of('\0') != rest.npos;) {  // zeros end the archive
    std::optional<TarEntry> entry = take_tar_entry(&rest);
    if (!entry || !entry->name.ends_with(kCompressed)) return Error{ErrorCode::kIo, path + " is damaged"};
    entry->name.remove_suffix(kCompressed.size());
    files_.emplace(entry->name, Page::File::of(entry->name, std::string(entry->content), true));
  }
  return {};
}

const Page::File* Manual::find(std::string_view name) const {
  constexpr std::string_view kFolderSource = "README.md", kSourceEnding = ".md";
  std::string file(name);
  if (file.ends_with(kFolderSource)) file.resize(file.size() - kFolderSource.size());
  if (file.empty() || file.ends_with('/')) file += "index.html";
  if (file.ends_with(kSourceEnding)) file.replace(file.size() - kSourceEnding.size(), kSourceEnding.size(), ".html");
  const auto found = files_.find(file);
  return found == files_.end() ? nullptr : &found->second;
}

}  // namespace graft::server
