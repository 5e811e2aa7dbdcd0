#pragma once

#include <unicode/ucnv.h>

#include <memory>
#include <string>
#include <string_view>

namespace graft::env {

// Converts a text to UTF-8 piece by piece, with ICU. An invalid byte is never replaced. One thread.
class TextDecoder {
 public:
  // Returns null if ICU has no such encoding.
  static std::unique_ptr<TextDecoder> create(const std::string& encoding);
  // Returns the encoding that a byte order mark names, or the empty string.
  static std::string marked_encoding(std::string_view start);

  // Appends to *out. Returns false at an invalid byte.
  bool decode(std::string_view bytes, bool is_last, std::string* out);
  const std::string& encoding() const { return encoding_; }

 private:
  std::string encoding_;
  icu::LocalUConverterPointer from_, to_;
  UChar pivot_[1024] = {};
  UChar *pivot_read_ = pivot_, *pivot_written_ = pivot_;
};

}  // namespace graft::env
