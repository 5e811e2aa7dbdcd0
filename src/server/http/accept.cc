#include "server/http/accept.h"

#include <absl/strings/ascii.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_split.h>

#include <vector>

namespace graft::server {
namespace {

struct MediaRange {
  std::string type;  // may have wildcards
  double weight = 1;
};

std::vector<MediaRange> media_ranges(std::string_view accept) {
  std::vector<MediaRange> ranges;
  const std::vector<std::string> items = absl::StrSplit(std::string(accept), ',');
  for (const std::string& item : items) {
    MediaRange& range = ranges.emplace_back(MediaRange{media_type(item)});
    const std::vector<std::string> parameters = absl::StrSplit(item, ';');
    for (const std::string& text : parameters) {
      const std::string parameter = media_type(text);
      double weight = 0;
      if (parameter.starts_with("q=") && absl::SimpleAtod(parameter.substr(2), &weight)) range.weight = weight;
    }
  }
  return ranges;
}

// The most specific range that covers the type; null: none does.
const MediaRange* range_of_type(const std::vector<MediaRange>& ranges, std::string_view type) {
  const std::string subtypes = std::string(type.substr(0, type.find('/'))) + "/*";
  for (const std::string_view name : {type, std::string_view(subtypes), std::string_view("*/*")}) {
    for (const MediaRange& range : ranges) {
      if (range.type == name) return &range;
    }
  }
  return nullptr;
}

}  // namespace

std::string media_type(std::string_view text) {
  std::string name = absl::AsciiStrToLower(std::string(text.substr(0, text.find(';'))));
  absl::StripAsciiWhitespace(&name);
  return name;
}

std::optional<std::string_view> negotiate(std::string_view accept, std::span<const std::string_view> offered) {
  const std::vector<MediaRange> ranges = media_ranges(accept.empty() ? "*/*" : accept);
  std::optional<std::string_view> chosen;
  const MediaRange* best = nullptr;
  for (const std::string_view type : offered) {
    const MediaRange* const range = range_of_type(ranges, type);
    if (range == nullptr || !(range->weight > 0)) continue;
    if (best == nullptr || range->weight > best->weight || (range->weight == best->weight && range < best)) {
      best = range;
      chosen = type;
    }
  }
  return chosen;
}

bool accepts_gzip(std::string_view accept_encoding) {
  const std::vector<MediaRange> codings = media_ranges(accept_encoding);
  for (const std::string_view name : {"gzip", "x-gzip", "*"}) {
    for (const MediaRange& coding : codings) {
      if (coding.type == name) return coding.weight > 0;
    }
  }
  return false;
}

}  // namespace graft::server
