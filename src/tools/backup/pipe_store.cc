#include "tools/backup/pipe_store.h"

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "tools/client/progress.h"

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

Result<std::string> PipeStore::read_file() {
  GRAFT_TRY_ASSIGN(const std::string header, read_bytes(kPipeHeaderBytes));
  ByteReader in(header);
  if (in.raw(kPipeMagic.size()) != kPipeMagic) return damaged_pipe();
  GRAFT_TRY_ASSIGN(const std::string name, read_bytes(in.u8()));
  GRAFT_TRY_ASSIGN(received_[name], read_bytes(in.u32()));
  return name.substr(name.find('/') + 1);
}

Result<backup::Manifest> PipeStore::read_backup(const backup::PageVisitor& visit) {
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
