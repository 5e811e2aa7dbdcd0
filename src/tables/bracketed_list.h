#pragma once

// Lists as programs print them into a field of text: JSON's ["a","b"], Python's ['a', 'b'], NumPy's [1. 2.] and
// PostgreSQL's {a,b}. Any thread.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace graft::tools {

struct ListItem {
  std::string text;  // without quotes and escapes
  bool quoted = false;
};

// Nothing if the text is no such list, or has lists or maps inside.
std::optional<std::vector<ListItem>> split_bracketed_list(std::string_view text);

}  // namespace graft::tools
