#pragma once

// Writes the IPC formats of Apache Arrow, for the few types that APOC exports. FlatBuffers encodes the metadata.
// Source: Arrow's "Columnar Format", with format/Schema.fbs, Message.fbs and File.fbs. Throws QueryError.

#include "apoc/procedures/definition.h"

namespace graft::cypher::apoc {

// The numbers are the tags of the union Type in Schema.fbs.
enum class ArrowType : uint8_t {
  kInt64 = 2,
  kDouble = 3,
  kUtf8 = 5,
  kBool = 6,
  kDateMillis = 8,
  kTimestamp = 10,
  kList = 12
};

struct ArrowField {
  ArrowField item_field() const { return {"$data$", item, item, in_utc, in_nanoseconds}; }

  std::string name;
  ArrowType type = ArrowType::kUtf8;
  ArrowType item = ArrowType::kUtf8;  // for kList; lists are not nested
  bool in_utc = false;                // timestamps are instants, and not local times
  bool in_nanoseconds = false;        // otherwise timestamps count microseconds
};

class ArrowWriter {
 public:
  enum class Format : uint8_t { kStream, kFile };
  ArrowWriter(QueryContext& context, std::vector<ArrowField> fields, Format format);

  // Takes one column for each field. A value is null or has its field's type. Dates and timestamps are integers.
  void write_batch(const std::vector<List>& columns, size_t rows);
  void finish();
  std::string take_bytes();  // returns the output since the last call

 private:
  // The place of a batch in the file. In File.fbs, metadata_bytes is 32 bits followed by padding.
  struct Block {
    uint64_t offset, metadata_bytes, body_bytes;
  };
  Block write_message(std::string_view metadata, std::string_view body);

  QueryContext& context_;
  const std::vector<ArrowField> fields_;
  const Format format_;
  std::string out_;
  uint64_t taken_bytes_ = 0;
  std::vector<Block> batches_;
};

}  // namespace graft::cypher::apoc
