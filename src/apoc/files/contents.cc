#include "apoc/files/contents.h"

#define ZLIB_CONST
#include <zlib.h>

#include "apoc/functions/helpers.h"
#include "cypher/runtime/import_file.h"
#include "env/input/decompressor.h"
#include "env/input/input_file.h"

namespace graft::cypher::apoc {
namespace {

constexpr size_t kPieceBytes = 16 << 10;  // the statement's limits are checked between pieces

bool is_gzip(std::string_view method) {
  if (method != "GZIP" && method != "DEFLATE")
    throw_error(ErrorCode::kArgument, "The compression must be NONE, GZIP or DEFLATE");
  return method == "GZIP";
}

std::string source_url(std::string_view name) {
  return (name.find(':') == std::string_view::npos ? "file:///" : "") + std::string(name);
}

std::string decompressed(QueryContext& context, std::string_view bytes, std::string_view method) {
  context.room_for(bytes.size());
  if (method == "NONE") return std::string(bytes);
  const auto decompressor =
      env::Decompressor::create(is_gzip(method) ? env::Compression::kGzip : env::Compression::kZlib);
  std::string out, piece(kPieceBytes, '\0');
  for (bool whole = false; !whole || !bytes.empty(); context.check()) {
    std::span<char> room(piece);
    std::string_view input = bytes.substr(0, kPieceBytes);  // empty blocks take time without filling the output
    const size_t offered = input.size();
    const Result<bool> ended = decompressor->step(&input, &room);
    bytes.remove_prefix(offered - input.size());
    if (!ended.ok() || (!*ended && bytes.empty() && !room.empty()))
      throw_error(ErrorCode::kArgument, "The data is damaged, cut off, or not compressed with " + std::string(method));
    whole = *ended;
    append(context, {piece.data(), piece.size() - room.size()}, &out);
  }
  return out;
}

Value util_compress(QueryContext& context, Arguments args) {
  const ApocConfig config(value_at(args, 1));
  allow_only_options(value_at(args, 1), {"charset", "compression"});
  return Value::bytes(compressed(context, to_charset(context, args[0].as_string(), config.text("charset", "UTF-8")),
                                 config.text("compression", "GZIP")));
}

Value util_decompress(QueryContext& context, Arguments args) {
  const ApocConfig config(value_at(args, 1));
  allow_only_options(value_at(args, 1), {"charset", "compression"});
  std::string bytes;
  if (args[0].type() == ValueType::kBytes) {
    bytes = args[0].as_bytes();
  } else {
    for (const Value& item : items_of(args[0])) bytes += static_cast<char>(integer_argument(item));
  }
  return from_charset(context, decompressed(context, bytes, config.text("compression", "GZIP")),
                      config.text("charset", "UTF-8"));
}

}  // namespace

struct StreamCompressor::Zlib {
  ~Zlib() { deflateEnd(&stream); }
  z_stream stream{};
  gz_header header{.os = 255};  // "unknown", as Java writes it
};

StreamCompressor::StreamCompressor(QueryContext& context, std::string_view method) : context_(context) {
  if (method == "NONE") return;
  zlib_ = std::make_shared<Zlib>();
  if (deflateInit2(&zlib_->stream, Z_DEFAULT_COMPRESSION, Z_DEFLATED, MAX_WBITS + (is_gzip(method) ? 16 : 0), 8,
                   Z_DEFAULT_STRATEGY) != Z_OK)
    throw std::bad_alloc();
  if (is_gzip(method)) deflateSetHeader(&zlib_->stream, &zlib_->header);
}

std::string StreamCompressor::add(std::string_view bytes, bool is_last) {
  if (zlib_ == nullptr) return std::string(bytes);
  z_stream& stream = zlib_->stream;
  std::string out, piece(kPieceBytes, '\0');
  for (int code = Z_OK; is_last ? code != Z_STREAM_END : !bytes.empty(); context_.check()) {
    const size_t offered = std::min(bytes.size(), kPieceBytes);
    stream.next_in = reinterpret_cast<const Bytef*>(bytes.data());
    stream.avail_in = static_cast<uInt>(offered);
    stream.next_out = reinterpret_cast<Bytef*>(piece.data());
    stream.avail_out = kPieceBytes;
    code = deflate(&stream, is_last && offered == bytes.size() ? Z_FINISH : Z_NO_FLUSH);
    bytes.remove_prefix(offered - stream.avail_in);
    append(context_, {piece.data(), piece.size() - stream.avail_out}, &out);
  }
  return out;
}

std::string read_source(QueryContext& context, const std::string& reader, const Value& source,
                        const ApocConfig& config) {
  context.refuse_briefly();
  const std::string method = config.text("compression", "NONE");
  if (source.type() == ValueType::kBytes) return decompressed(context, source.as_bytes(), method);
  if (source.type() != ValueType::kString) throw_type("String or ByteArray", source);
  const std::string url = source_url(source.as_string());
  std::string text;
  const auto checked = [&](auto result) {
    if (result.ok()) return std::move(result).value();
    throw_error(ErrorCode::kExternalResource,
                "Couldn't load the external resource at: " + url + " (" + result.error().message + ")");
  };
  const auto file = checked(env::InputFile::open(open_import(context, reader, url).file, url));
  for (bool more = true; more; context.check()) {
    std::string piece;
    more = checked(file->read(kPieceBytes, &piece));
    append(context, piece, &text);
  }
  if (method == "NONE" || is_gzip(method)) return text;  // InputFile recognises gzip by itself
  return decompressed(context, text, method);
}

std::unique_ptr<env::File> open_source(QueryContext& context, const std::string& reader, const Value& source,
                                       const ApocConfig& config) {
  const std::string method = config.text("compression", "NONE");
  if (source.type() == ValueType::kString && (method == "NONE" || is_gzip(method)))
    return open_import(context, reader, source_url(source.as_string())).file;
  return file_in_memory(read_source(context, reader, source, config));
}

bool is_ignored(const QueryError& error, const ApocConfig& config) {
  return (error.code == ErrorCode::kExternalResource || error.code == ErrorCode::kArgument) &&
         !config.flag("failOnError", true);
}

void add_compression_functions(FunctionTable& table) {
  add_functions(
      table, "String",
      {{"util.compress(data :: STRING, config = {} :: MAP) :: ANY", util_compress, "A text as compressed bytes."},
       {"util.decompress(data :: ANY, config = {} :: MAP) :: STRING", util_decompress,
        "The text in compressed bytes."}});
}

}  // namespace graft::cypher::apoc
