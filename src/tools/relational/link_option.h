#pragma once

// The values of --link and --key. A name may contain dots, so only the known names tell where a table's name ends.

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tables/source.h"

namespace graft::tools {

struct LinkOption {
  std::string type;  // may be empty
  EndNodes from, to;
};
// [TYPE:]TABLE.COLUMN=TABLE.KEY. If no known name fits, a table's name ends at the first dot.
Result<LinkOption> parse_link_option(const std::string& text, const std::set<std::string>& tables);

struct KeyOption {
  std::string table;  // empty: each that has the columns
  std::vector<std::string> columns;
};
// [TABLE.]COLUMN[,COLUMN]...
KeyOption parse_key_option(const std::string& text, const std::set<std::string>& tables);

}  // namespace graft::tools
