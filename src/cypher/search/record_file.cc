#include "cypher/search/record_file.h"

#include <array>

#include "base/checksum.h"

namespace graft::cypher {

namespace {

constexpr size_t kRecordFrameBytes = size_t{1} << 20;  // a frame ends with the record that reaches this
constexpr size_t kRecordFrameHeaderBytes = 12;

}  // namespace

ByteWriter RecordWriter::next() {
  if (frame_.size() >= kRecordFrameBytes) {
    if (status_.ok()) status_ = write_frame();
    frame_.clear();
  }
  return ByteWriter(&frame_);
}

Status RecordWriter::finish() {
  GRAFT_TRY(status_);
  GRAFT_TRY(write_frame());
  return file_.sync();
}

Status RecordWriter::write_frame() {
  checksum_ = checksum64(frame_, checksum_);
  std::string header;
  ByteWriter out(&header);
  out.u32(static_cast<uint32_t>(frame_.size()));
  out.u64(checksum_);
  GRAFT_TRY(file_.write_at(offset_, header));
  GRAFT_TRY(file_.write_at(offset_ + header.size(), frame_));
  offset_ += header.size() + frame_.size();
  return file_.write_back();  // else a sync of the Raft log would wait for all of this file
}

ByteReader& RecordReader::next() {
  if (records_.ok() && records_.done() && !read_frame()) records_.fail();
  return records_;
}

bool RecordReader::read_frame() {
  std::array<char, kRecordFrameHeaderBytes> header{};
  if (size_ - offset_ < header.size() || !file_.read_at(offset_, header.data(), header.size()).ok()) return false;
  offset_ += header.size();
  ByteReader in({header.data(), header.size()});
  const uint32_t length = in.u32();
  if (length > 2 * kRecordFrameBytes || length > size_ - offset_) return false;
  frame_.resize(length);
  if (!file_.read_at(offset_, frame_.data(), length).ok()) return false;
  offset_ += length;
  checksum_ = checksum64(frame_, checksum_);
  records_ = ByteReader(frame_);
  return checksum_ == in.u64();
}

}  // namespace graft::cypher
