#include "cypher/server_command.h"

#include <algorithm>
#include <string>

#include <absl/strings/ascii.h>

namespace graft::cypher {
namespace {

// Takes a keyword or a dotted name off the text.
std::string take_leading_word(std::string_view* text) {
  constexpr size_t kLongest = 128;
  text->remove_prefix(std::min(text->size(), text->substr(0, kLongest).find_first_not_of(" \t\r\n")));
  const std::string_view head = text->substr(0, kLongest);
  std::string word(head.begin(),
                   std::ranges::find_if(head, [](char c) { return !absl::ascii_isalnum(c) && c != '.'; }));
  text->remove_prefix(word.size());
  return word;
}

}  // namespace

bool begins_with_server_command(std::string_view text, const ProcedureRegistry& procedures) {
  const std::string keyword = absl::AsciiStrToUpper(take_leading_word(&text));
  constexpr std::string_view kCommands[] = {"SHOW", "TERMINATE", "ALTER", "STOP", "DROP", "DENY", "REVOKE"};
  if (keyword != "CALL") return std::ranges::count(kCommands, std::string_view(keyword)) > 0;
  const ProcedureInfo* called = procedures.find(take_leading_word(&text));
  return called != nullptr && called->mode == ProcedureMode::kDbms && !called->effects.needs_graph();
}

}  // namespace graft::cypher
