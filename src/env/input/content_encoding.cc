#include "env/input/content_encoding.h"

#include <utility>
#include <vector>

#include <absl/strings/ascii.h>
#include <absl/strings/str_split.h>

#include "env/input/decompressor.h"

namespace graft::env {
namespace {

Download decompress_body(std::string_view packed, Compression compression, const Downloader::Request& request) {
  constexpr size_t kPieceBytes = 64 << 10;
  const std::unique_ptr<Decompressor> decompressor = Decompressor::create(compression);
  std::string body, piece(kPieceBytes, '\0');
  for (bool whole = false; !whole || !packed.empty();) {
    request.check();
    std::string_view in = packed.substr(0, kPieceBytes);
    std::span<char> room(piece);
    const Result<bool> ended = decompressor->step(&in, &room);
    if (!ended.ok()) return {Download::kFailed, "the compressed answer is damaged: " + ended.error().message, {}};
    const auto taken = static_cast<size_t>(in.data() - packed.data());
    const size_t made = piece.size() - room.size();
    whole = *ended;
    if (!whole && taken + made == 0) return {Download::kFailed, "the compressed answer is cut off: try again", {}};
    if (body.size() + made > request.max_bytes) return {Download::kTooLarge, {}, {}};
    packed.remove_prefix(taken);
    body.append(piece, 0, made);
  }
  return {Download::kDone, {}, std::move(body)};
}

Download decode_once(std::string body, std::string_view encoding, const Downloader::Request& request) {
  if (encoding == "gzip" || encoding == "x-gzip") return decompress_body(body, Compression::kGzip, request);
  if (encoding == "zstd") return decompress_body(body, Compression::kZstd, request);
  if (encoding == "deflate") {  // some servers leave out zlib's header
    Download wrapped = decompress_body(body, Compression::kZlib, request);
    if (wrapped.outcome != Download::kFailed) return wrapped;
    return decompress_body(body, Compression::kDeflate, request);
  }
  if (encoding == "br" || encoding == "compress")
    return {Download::kFailed, "its Content-Encoding is " + std::string(encoding) + ": serve it with gzip or zstd", {}};
  return {Download::kDone, {}, std::move(body)};  // servers also put a character set here
}

}  // namespace

Download decode_content(std::string body, std::string_view encodings, const Downloader::Request& request) {
  constexpr size_t kMostEncodings = 5;
  std::vector<std::string> names = absl::StrSplit(std::string(encodings), absl::ByAnyChar(", \t"), absl::SkipEmpty());
  if (names.size() > kMostEncodings) return {Download::kFailed, "its Content-Encoding has too many parts", {}};
  Download download{Download::kDone, {}, std::move(body)};
  for (; !names.empty() && download.outcome == Download::kDone; names.pop_back())
    download = decode_once(std::move(download.body), absl::AsciiStrToLower(names.back()), request);
  return download;
}

}  // namespace graft::env
