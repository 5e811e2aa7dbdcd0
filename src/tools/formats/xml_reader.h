#pragma once

// XML as a stream of events, by Expat. Entities are refused, so nothing outside the file is read and nothing expands.

#include <optional>
#include <string>
#include <string_view>

#include "env/file.h"

namespace graft::tools {

inline constexpr size_t kDeepestXml = 64;
inline constexpr size_t kLongestXmlPartBytes = 16 << 20;  // of a tag, or of the text that a handler collects

struct XmlElement {
  std::string_view name;  // without its prefix
  uint64_t line;
  const char** attributes;  // names and values, up to a null

  std::optional<std::string> attribute(std::string_view key) const;
};

// An error ends the reading, and is returned as it is.
class XmlHandler {
 public:
  virtual ~XmlHandler() = default;
  virtual Status begin(const XmlElement& element) = 0;
  virtual Status text(std::string_view part) = 0;
  virtual Status end(std::string_view name) = 0;
};

// Without `encoding`, the file's declaration or its byte order mark counts.
Status read_xml(env::FileSystem& files, const std::string& path, const std::string& encoding, XmlHandler& handler);

}  // namespace graft::tools
