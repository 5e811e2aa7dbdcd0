#include "tools/backup/pipe_store.h"

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "env/printable.h"
#include "tables/progress.h"

namespace graft::tools {
namespace {

constexpr std::string_view kPipeMagic = "GRAFTBP1";
constexpr size_t kPipeHeaderBytes = kPipeMagic.size() + sizeof(uint8_t) + sizeof(uint32_t);

Error damaged_pipe() {
  return {ErrorCode::kCorruption, "the input is damaged, or is not the output of this version's `create --to -`"};
}

}  // namespace

Status PipeStore::put(const std::string& name, std::string_view bytes) {
  GRAFT_CHECK(name.size() <= UINT8_MAX && bytes.size() <= UINT32_MAX);
  std::string frame(kPipeMagic);
  ByteWriter out(&frame);
  out.u8(static_cast<uint8_t>(name.size()));
  out.u32(static_cast<uint32_t>(bytes.size()));
  out.raw(name);
  out.raw(bytes);
  if (std::fwrite(frame.data(), 1, frame.size(), stream_) == frame.size() && std::fflush(stream_) == 0) return {};
  return Error{ErrorCode::kIo, std::string("cannot write to standard output: ") + std::strerror(errno)};
}

Result<std::string> PipeStore::get(const std::string& name) {
  const auto found = received_.find(name);
  if (found == received_.end()) return damaged_pipe();
  return found->second;
}

// In steps, as a damaged length may be huge.
Result<std::string> PipeStore::read_bytes(uint64_t count) {
  std::string bytes;
  while (bytes.size() < count) {
    const size_t at = bytes.size(), step = std::min<uint64_t>(count - at, 8 << 20);
    bytes.resize(at + step);
    if (std::fread(bytes.data() + at, 1, step, stream_) != step)
      return Error{ErrorCode::kCorruption, "the input ends before the backup does: it is incomplete"};
  }
  return bytes;
}

Result<std::pair<std::string, std::string>> PipeStore::read_frame() {
  GRAFT_TRY_ASSIGN(const std::string header, read_bytes(kPipeHeaderBytes));
  ByteReader in(header);
  if (in.raw(kPipeMagic.size()) != kPipeMagic) return damaged_pipe();
  GRAFT_TRY_ASSIGN(std::string name, read_bytes(in.u8()));
  GRAFT_TRY_ASSIGN(std::string content, read_bytes(in.u32()));
  return std::pair(std::move(name), std::move(content));
}

Status PipeStore::read_key(const backup::Passphrase& passphrase) {
  GRAFT_TRY_ASSIGN(const auto frame, read_frame());
  if (!frame.first.starts_with("keys/"))
    return Error{ErrorCode::kInvalidArgument, "the input is not encrypted: leave out the key file"};
  Result<std::optional<backup::RepositoryKey>> key = backup::RepositoryKey::unwrap(frame.second, passphrase);
  if (!key.ok())
    return Error{key.error().code, "the key in the input is damaged or cannot be used: " + key.error().message};
  key_ = std::move(key).value();
  if (key_) return {};
  return Error{ErrorCode::kInvalidArgument,
               "wrong key: the passphrase in " + passphrase.file + " does not open the input"};
}

Result<std::string> PipeStore::read_file() {
  GRAFT_TRY_ASSIGN(auto frame, read_frame());
  auto& [name, content] = frame;
  if (key_) {
    const std::optional<std::string> plain_name = key_->name_of(name);
    std::optional<std::string> opened = plain_name ? key_->open(*plain_name, content) : std::nullopt;
    if (!opened) return backup::changed_file("the input's part " + env::printable(name));
    frame = {*plain_name, *std::move(opened)};
  } else if (name.starts_with("keys/")) {
    return Error{ErrorCode::kInvalidArgument, "the input is encrypted: give --key-file"};
  }
  received_[name] = std::move(content);
  return name.substr(name.find('/') + 1);
}

Result<backup::Manifest> PipeStore::read_backup(const std::optional<backup::Passphrase>& passphrase,
                                                const backup::PageVisitor& visit) {
  if (passphrase) GRAFT_TRY(read_key(*passphrase));
  backup::Repository repository(*this);
  Progress progress("reading", Progress::Unit::kBytes, 0);
  std::vector<std::string> lists;
  while (true) {
    received_.clear();
    GRAFT_TRY_ASSIGN(const std::string name, read_file());
    if (const std::optional<backup::Moment> moment = backup::parse_backup_name(name)) {
      GRAFT_TRY_ASSIGN(backup::Manifest manifest, repository.manifest(*moment));
      if (!std::ranges::equal(manifest.slices, lists, {}, &backup::Slice::list)) return damaged_pipe();
      if (const auto more = read_bytes(kPipeMagic.size()); !more.ok() || *more != kPipeMagic) return manifest;
      return Error{ErrorCode::kInvalidArgument,
                   "the input holds several backups, one after the other: write each to a file of its own"};
    }
    GRAFT_TRY_ASSIGN(lists.emplace_back(), read_file());
    GRAFT_TRY(repository.read_pages({.list = lists.back(), .packs = {name}}, visit));
    for (const auto& [file, bytes] : received_) progress.advance(bytes.size());
  }
}

}  // namespace graft::tools
