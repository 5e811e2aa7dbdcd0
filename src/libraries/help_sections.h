#pragma once

// The content of the help.ini files. cmake/procedure_help.py describes their format, and defines help_sections().

#include <initializer_list>
#include <span>
#include <string_view>

namespace graft::cypher {

struct HelpKey {
  std::string_view argument;  // empty: the procedure's last map
  std::string_view key, default_value, meaning;
};

struct HelpSection {
  std::string_view title, example;
  std::initializer_list<const char*> patterns;  // of procedures' names; a leading '!' excludes names
  std::initializer_list<HelpKey> keys;
};

std::span<const HelpSection> help_sections();

}  // namespace graft::cypher
