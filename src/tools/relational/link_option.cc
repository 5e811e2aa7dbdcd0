#include "tools/relational/link_option.h"

#include <absl/strings/str_split.h>
#include <re2/re2.h>

#include "tables/bad_input.h"

namespace graft::tools {
namespace {

// The longest name wins.
std::optional<EndNodes> split_after_table(const std::string& text, const std::set<std::string>& tables) {
  for (auto table = tables.rbegin(); table != tables.rend(); ++table)
    if (text.starts_with(*table + '.')) return EndNodes{*table, text.substr(table->size() + 1)};
  return std::nullopt;
}

}  // namespace

Result<LinkOption> parse_link_option(const std::string& text, const std::set<std::string>& tables) {
  static const RE2 kLink(R"((?s)(?:([^.:=]+):)?([^=]+\.[^=]+)=([^.]+\..+))");
  std::string type, from, to;
  if (!RE2::FullMatch(text, kLink, &type, &from, &to))
    return bad_input("--link '{}' must be TABLE.COLUMN=TABLE.KEY, or TYPE:TABLE.COLUMN=TABLE.KEY", text);
  return LinkOption{type, split_after_table(from, tables).value_or(EndNodes::parse(from)),
                    split_after_table(to, tables).value_or(EndNodes::parse(to))};
}

KeyOption parse_key_option(const std::string& text, const std::set<std::string>& tables) {
  const EndNodes parts = split_after_table(text, tables).value_or(EndNodes{"", text});
  return {parts.label, absl::StrSplit(parts.key, ',')};
}

}  // namespace graft::tools
