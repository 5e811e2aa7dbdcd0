#pragma once

// A file that is written and read once from beginning to end, in checksummed frames of whole records, so that neither
// side holds more than a frame. See "Vector index files" in docs/internals/file-formats.md.

#include <cstdint>
#include <string>

#include "base/codec.h"
#include "base/result.h"
#include "env/file.h"

namespace graft::cypher {

class RecordWriter {
 public:
  explicit RecordWriter(env::File& file) : file_(file) {}
  // Begins a record of less than 1 MiB.
  ByteWriter next();
  // Syncs the file. Returns the first error of all calls.
  Status finish();

 private:
  Status write_frame();

  env::File& file_;
  std::string frame_;
  uint64_t offset_ = 0, checksum_ = 0;
  Status status_;
};

class RecordReader {
 public:
  RecordReader(env::File& file, uint64_t size) : file_(file), size_(size) {}
  // Returns a reader for the next record. After a damaged, missing or unreadable frame, the reader's ok() is false.
  ByteReader& next();
  uint64_t size() const { return size_; }
  bool at_end() const { return records_.ok() && records_.done() && offset_ == size_; }

 private:
  bool read_frame();

  env::File& file_;
  const uint64_t size_;
  std::string frame_;
  uint64_t offset_ = 0, checksum_ = 0;
  ByteReader records_{{}};
};

}  // namespace graft::cypher
