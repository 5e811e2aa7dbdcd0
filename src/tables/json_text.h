#pragma once

// Parses the JSON in users' files. The functions may be called from any thread.

#include <functional>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "graph/value/value.h"

namespace graft::tools {

// Also accepts NaN, Infinity and -Infinity, and reads an integer beyond 64 bits as a float. The error names the cause
// and its place in the text.
Result<graph::Value> parse_json_text(std::string_view text);

// The first number of valid JSON whose digits a float does not keep; empty if there is none.
std::string_view first_rounded_number(std::string_view json);
// `path` has the names of the members around the number, as in "address.zip".
using VisitJsonNumber = std::function<void(const std::string& path, std::string_view number)>;
void for_rounded_numbers(std::string_view json, const VisitJsonNumber& visit);
// These return the JSON with quotes around some numbers: those at the paths that pass the test, or the rounded ones.
std::string with_numbers_quoted(std::string_view json, const std::function<bool(const std::string& path)>& test);
std::string with_rounded_numbers_quoted(std::string_view json);

// Splits a file into JSON objects. The file is an array or a sequence of objects, with any line breaks.
class JsonSplitter {
 public:
  // `text` is the next part of the file. Appends its complete elements, and returns the number of bytes before the
  // first incomplete element. Malformed text becomes an element too.
  size_t split(std::string_view text, std::vector<std::string_view>* elements);
  bool in_array() const { return in_array_; }

 private:
  bool in_array_ = false;
};

struct JsonMember {
  std::string_view name, value;  // as written; the name is without its quotes
};
// Splits the text of an object without parsing its values. Returns nothing if the text is not an object.
std::vector<JsonMember> split_json_object(std::string_view text);

enum class JsonLayout : uint8_t { kNone, kLines, kFree };
// Recognises the layout from the beginning of a file. Returns kNone if no object begins there.
JsonLayout json_layout(std::string_view start);

}  // namespace graft::tools
