#pragma once

// The C interface of src/*.rs, a thin layer on Apache Arrow's `parquet` crate. Keep it in step with src/lib.rs.
// Files are reached only through the callbacks. After a failure, graft_parquet_error says why, and the object can only
// be freed. One thread at a time for each object.

#include <cstddef>
#include <cstdint>

extern "C" {

struct ParquetReader;
struct ParquetWriter;

enum class ParquetKind : uint8_t {
  kNull,
  kList,  // `integer` elements follow
  kBoolean,
  kInteger,
  kFloat,  // its bits are in `integer`
  kString,
  kBytes,
  kDate,  // days since 1970
  // These count seconds, since midnight or 1970, and nanos.
  kTime,
  kLocalTimestamp,
  kUtcTimestamp,
  // These are only read.
  kDuration,  // seconds and nanos
  kDecimal,   // as text
  kInterval,  // bytes: months, days and milliseconds, 32 bits each
  kMap,       // `integer` keys follow, each with its value
  kJson,
};

struct ParquetCell {
  ParquetKind kind = ParquetKind::kNull;
  int32_t nanos = 0;
  int64_t integer = 0;  // the length of `bytes`, if there are any
  const char* bytes = nullptr;
};

using ParquetRead = bool (*)(void* file, uint64_t offset, char* out, size_t bytes);
using ParquetWrite = bool (*)(void* file, const char* data, size_t bytes);
using ParquetVisit = void (*)(void* context, size_t column, const ParquetCell* cell);

const char* graft_parquet_error();  // this thread's last error

// Visits the name of each column, as a kString. One more cell may follow it: kUtcTimestamp with the name of the
// column's time zone; kDecimal if its type has more digits than every float keeps; or, for a column that will yield no
// cells, kList if it is nested although `nested` is false, and kNull if its type is not supported. Null: failure.
ParquetReader* graft_parquet_open(void* file, ParquetRead read, uint64_t size, void* context, ParquetVisit visit,
                                  bool nested, uint64_t* rows);
// Visits the cells of the next rows, column by column; none at the end.
bool graft_parquet_read(ParquetReader* reader, void* context, ParquetVisit visit);
void graft_parquet_free_reader(ParquetReader* reader);

struct ParquetColumn {
  ParquetCell name;
  ParquetKind kind;  // times are written in microseconds
  bool list;
};
ParquetWriter* graft_parquet_create(void* file, ParquetWrite write, const ParquetColumn* columns, size_t count);
// One row: for each column a cell, or a list with its elements.
bool graft_parquet_write(ParquetWriter* writer, const ParquetCell* cells, size_t count);
bool graft_parquet_finish(ParquetWriter* writer);
void graft_parquet_free_writer(ParquetWriter* writer);
}
