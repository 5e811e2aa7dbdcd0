#pragma once

// Reads, compresses and decompresses the contents of files, within the statement's limits. Throws QueryError.

#include "apoc/procedures/definition.h"
#include "env/file.h"

namespace graft::cypher::apoc {

// The columns of an import or export.
inline constexpr const char* kProgressColumns =
    " :: (file :: STRING, source :: STRING, format :: STRING, nodes :: INTEGER, relationships :: INTEGER, properties "
    ":: INTEGER, time :: INTEGER, rows :: INTEGER, batchSize :: INTEGER, batches :: INTEGER, done :: BOOLEAN, data :: "
    "ANY)";

// Returns the decompressed contents of `source`, which is a URL, a file name in the import directory, or a byte array.
// `reader` is the procedure's name, for error messages.
std::string read_source(QueryContext& context, const std::string& reader, const Value& source,
                        const ApocConfig& config);
// Like read_source(), but returns a file for env::InputFile, and reads nothing ahead where that is possible.
std::unique_ptr<env::File> open_source(QueryContext& context, const std::string& reader, const Value& source,
                                       const ApocConfig& config);
// Whether the option failOnError: false hides this error.
bool is_ignored(const QueryError& error, const ApocConfig& config);

// Compresses one stream, piece by piece.
class StreamCompressor {
 public:
  StreamCompressor(QueryContext& context, std::string_view method);  // NONE, GZIP or DEFLATE
  std::string add(std::string_view bytes, bool is_last);             // returns the output that is ready

 private:
  struct Zlib;
  QueryContext& context_;
  std::shared_ptr<Zlib> zlib_;  // null for NONE
};

inline std::string compressed(QueryContext& context, std::string_view bytes, std::string_view method) {
  return StreamCompressor(context, method).add(bytes, true);
}

}  // namespace graft::cypher::apoc
