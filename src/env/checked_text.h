#pragma once

// Small files that an operator can read: a line naming the format, lines "key value", and a checksum of the lines
// before it.

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"

namespace graft::env {

using TextLines = std::vector<std::pair<std::string, std::string>>;

std::string encode_checked_text(std::string_view magic, const TextLines& lines);
// kCorruption: the message says what is wrong. kUnsupported: the format number at the end of the first line is too new.
Result<TextLines> decode_checked_text(std::string_view magic, std::string_view text);
bool parse_text_number(std::string_view text, uint64_t* out);

}  // namespace graft::env
