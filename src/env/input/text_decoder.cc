#include "env/input/text_decoder.h"

namespace graft::env {

std::unique_ptr<TextDecoder> TextDecoder::create(const std::string& encoding) {
  auto decoder = std::make_unique<TextDecoder>();
  UErrorCode error = U_ZERO_ERROR;
  decoder->encoding_ = encoding;
  decoder->from_.adoptInstead(ucnv_open(encoding.c_str(), &error));
  decoder->to_.adoptInstead(ucnv_open("UTF-8", &error));
  ucnv_setToUCallBack(decoder->from_.getAlias(), UCNV_TO_U_CALLBACK_STOP, nullptr, nullptr, nullptr, &error);
  if (U_FAILURE(error)) return nullptr;
  return decoder;
}

std::string TextDecoder::marked_encoding(std::string_view start) {
  UErrorCode error = U_ZERO_ERROR;
  const char* name = ucnv_detectUnicodeSignature(start.data(), static_cast<int32_t>(start.size()), nullptr, &error);
  // The mark of UTF-7 is ordinary text in other encodings.
  return name == nullptr || start.starts_with('+') ? "" : name;
}

bool TextDecoder::decode(std::string_view bytes, bool is_last, std::string* out) {
  const char* next = bytes.data();
  UErrorCode error = U_BUFFER_OVERFLOW_ERROR;
  while (error == U_BUFFER_OVERFLOW_ERROR) {
    char piece[8192];
    char* end = piece;
    error = U_ZERO_ERROR;
    ucnv_convertEx(to_.getAlias(), from_.getAlias(), &end, std::end(piece), &next, bytes.data() + bytes.size(), pivot_,
                   &pivot_read_, &pivot_written_, std::end(pivot_), 0, static_cast<UBool>(is_last), &error);
    out->append(piece, end);
  }
  return U_SUCCESS(error) != 0;
}

}  // namespace graft::env
