#include "tools/client/tugraph_usage.h"

#include <fmt/core.h>

#include <optional>
#include <string_view>

#include "env/printable.h"

namespace graft::tools {
namespace {

// The value of "-x VALUE", "--name VALUE" or "--name=VALUE".
std::optional<std::string> tugraph_option(std::span<char* const> arguments, std::string_view letter,
                                          std::string_view name) {
  for (size_t i = 1; i < arguments.size(); ++i) {
    const std::string_view word = arguments[i];
    if ((word == letter || word == name) && i + 1 < arguments.size()) return env::printable(arguments[i + 1]);
    if (word.starts_with(name) && word.substr(name.size()).starts_with('='))
      return env::printable(word.substr(name.size() + 1));
  }
  return std::nullopt;
}

}  // namespace

std::string tugraph_export_advice(std::span<char* const> arguments) {
  const auto data = tugraph_option(arguments, "-d", "--dir"), out = tugraph_option(arguments, "-e", "--export_dir");
  if (!data && !out) return "";
  return fmt::format(
      "lgraph_export: these are TuGraph's options. Graft exports from a running server: start one on {}, and type\n"
      "  lgraph_export --uri bolt://HOST:7687 --user {} --to {} --format {} --database {}\n"
      "It reads the password from GRAFT_PASSWORD, or asks for it. `lgraph_import --from` loads the result.\n",
      data.value_or("the directory"), tugraph_option(arguments, "-u", "--user").value_or("admin"), out.value_or("DIR"),
      tugraph_option(arguments, "-f", "--format") == "json" ? "jsonl" : "csv",
      tugraph_option(arguments, "-g", "--graph").value_or("default"));
}

std::string tugraph_backup_advice(std::span<char* const> arguments) {
  const auto data = tugraph_option(arguments, "-s", "--src"), copy = tugraph_option(arguments, "-d", "--dst");
  if ((!data && !copy) || arguments[1][0] != '-') return "";  // ours begin with a command
  return fmt::format(
      "lgraph_backup: these are TuGraph's options. Graft backs up a running server: start one on {}, and type\n"
      "  lgraph_backup create --uri bolt://HOST:7687 --to REPOSITORY\n"
      "  lgraph_backup restore REPOSITORY --to {}\n"
      "The first makes the backup, the second a data directory from it.\n",
      data.value_or("the directory"), copy.value_or("DIR"));
}

}  // namespace graft::tools
