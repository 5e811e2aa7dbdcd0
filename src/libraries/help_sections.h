#pragma once

// The content of the help.ini files and of the manual's help entries. cmake/procedure_help.py describes their formats,
// and defines the functions below.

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

struct ClauseHelp {
  std::string_view kind;  // "clause", "command" for an administration command, or "sql" for a word of SQL
  std::string_view name, syntax, summary, description, example;
};

struct FunctionExample {
  std::string_view function, statement;
};

std::span<const HelpSection> help_sections();
std::span<const ClauseHelp> clause_helps();
std::span<const FunctionExample> function_examples();

}  // namespace graft::cypher
