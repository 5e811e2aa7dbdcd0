#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string_view>

#include "base/result.h"

namespace graft::env {

enum class Compression : uint8_t { kGzip, kZlib, kDeflate, kZstd };

// Decompresses a stream of one or more frames. A stream that ends in the middle of a frame is truncated.
class Decompressor {
 public:
  static std::unique_ptr<Decompressor> create(Compression compression);
  virtual ~Decompressor() = default;
  // Advances both buffers past the bytes read and written. Returns true at the end of a frame. Errors: kCorruption.
  virtual Result<bool> step(std::string_view* in, std::span<char>* out) = 0;
};

}  // namespace graft::env
