#include "tools/follow/spool.h"

#include "base/codec.h"
#include "env/posix/file_system.h"
#include "env/posix/temporary.h"
#include "tables/bad_input.h"

namespace graft::tools::follow {

std::string encode_values(std::span<const graph::Value> values) {
  std::string bytes;
  for (const graph::Value& value : values) graph::encode_value(value, &bytes);
  return bytes;
}

graph::List decode_values(std::string_view bytes) {
  graph::List values;
  values.reserve(8);
  while (!bytes.empty()) {
    const bool decoded = graph::decode_value(&bytes, &values.emplace_back());
    GRAFT_CHECK(decoded);
  }
  return values;
}

Result<uint64_t> Spool::add(const graph::List& row) {
  constexpr size_t kMemoryBytes = 7 << 20;
  if (tail_.size() > kMemoryBytes) GRAFT_TRY(with_place("--scratch", spill()));
  const uint64_t handle = file_bytes_ + tail_.size();
  const std::string bytes = encode_values(row);
  ByteWriter(&tail_).u64(bytes.size());
  tail_ += bytes;
  return handle;
}

Status Spool::spill() {
  if (file_ == nullptr) {
    static env::PosixFileSystem files;
    GRAFT_TRY_ASSIGN(const std::string folder, env::make_scratch_directory(directory_, "graft-follow", "--scratch"));
    GRAFT_TRY_ASSIGN(file_, files.open(folder + "/rows", env::OpenMode::kCreateNew));
    GRAFT_TRY(files.remove_tree(folder));
  }
  GRAFT_TRY(file_->write_at(file_bytes_, tail_));
  file_bytes_ += tail_.size();
  tail_.clear();
  return {};
}

Result<std::string_view> Spool::bytes_at(uint64_t offset, size_t count) {
  constexpr size_t kReadBytes = 16 << 10;
  if (offset >= file_bytes_) return std::string_view(tail_).substr(offset - file_bytes_, count);
  if (offset < cache_offset_ || offset + count > cache_offset_ + cache_.size()) {
    cache_offset_ = offset;
    cache_.resize(std::min<uint64_t>(std::max(count, kReadBytes), file_bytes_ - offset));
    GRAFT_TRY(file_->read_at(offset, cache_.data(), cache_.size()));
  }
  return std::string_view(cache_).substr(offset - cache_offset_, count);
}

Result<graph::List> Spool::read(uint64_t handle) {
  GRAFT_TRY_ASSIGN(const std::string_view header, bytes_at(handle, sizeof(uint64_t)));
  GRAFT_TRY_ASSIGN(const std::string_view bytes, bytes_at(handle + header.size(), ByteReader(header).u64()));
  return decode_values(bytes);
}

}  // namespace graft::tools::follow
