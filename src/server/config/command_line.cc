#include "server/config/command_line.h"

#include <fmt/format.h>

#include "server/config/config.h"

namespace graft::server {
namespace {

Error bad(std::string message) { return {ErrorCode::kInvalidArgument, std::move(message)}; }

Result<Command> command_of(const std::string& text) {
  if (text == "run") return Command::kRun;
  if (text == "start") return Command::kStart;
  if (text == "stop") return Command::kStop;
  if (text == "restart") return Command::kRestart;
  if (text == "status") return Command::kStatus;
  return bad(fmt::format("-d {}: give run, start, stop, restart or status.", text));
}

bool is_switch(const std::string& name) {
  for (const ConfigKey& key : config_keys()) {
    if (name == key.name) return key.type == KeyType::kBoolean;
  }
  return false;
}

}  // namespace

Result<CommandLine> parse_command_line(const std::vector<std::string>& arguments) {
  CommandLine line;
  bool check = false, temporary = false;
  for (size_t i = 0; i < arguments.size(); ++i) {
    std::string name = arguments[i];
    if (name == "--help" || name == "-h") {
      line.command = Command::kHelp;
      return line;
    }
    if (name == "--help-markdown") {
      line.command = Command::kHelpMarkdown;
      return line;
    }
    if (name == "--version") {
      line.command = Command::kVersion;
      return line;
    }
    if (name == "--check") {
      check = true;
      continue;
    }
    if (name == "--temporary") {
      temporary = true;
      continue;
    }
    if (name.size() < 2 || name[0] != '-')
      return bad(fmt::format("'{}' is not expected: flags have the form --key value; see --help.", name));
    std::string value;
    const size_t equals = name.find('=');
    const bool next_is_value = i + 1 < arguments.size() && !arguments[i + 1].starts_with("--");
    if (equals != std::string::npos) {
      value = name.substr(equals + 1);
      name.resize(equals);
    } else if (is_switch(name.substr(2)) && !next_is_value) {
      value = "true";
    } else if (i + 1 < arguments.size()) {
      value = arguments[++i];
    } else {
      return bad(fmt::format("{} needs a value.", name));
    }
    if (name == "-c" || name == "--config") {
      line.file = value;
    } else if (name == "-d" || name == "--mode") {
      GRAFT_TRY_ASSIGN(line.command, command_of(value));
    } else if (name == "--open") {
      if (value.empty()) return bad("--open needs a directory, and its value is empty.");
      line.directory = value;
    } else if (name == "-v") {
      line.flags.emplace_back("verbose", value);
    } else if (name.starts_with("--")) {
      line.flags.emplace_back(name.substr(2), value);
    } else {
      return bad(fmt::format("'{}' is not a known flag; see --help.", name));
    }
  }
  if (check) line.command = Command::kCheck;  // overrides -d
  if (!line.directory.empty()) {
    // An option would take effect only for the one program that happens to start the server.
    if (temporary || line.command != Command::kRun || !line.file.empty() || !line.flags.empty())
      return bad(
          "--open takes no other options, because programs share its server. To set keys, use -c or --temporary.");
    line.command = Command::kOpen;
  }
  if (!temporary) return line;
  // A real server's file would open its data, at its address, without a login.
  if (!line.file.empty()) return bad("--temporary reads no configuration file: give keys as flags, --KEY VALUE.");
  if (line.command != Command::kRun) return bad("--temporary serves in the foreground: leave out -d and --check.");
  line.command = Command::kTemporary;
  return line;
}

std::string help_text() {
  return R"(lgraph_server -c FILE [-d run|start|stop|restart|status] [--check] [--KEY VALUE ...]
lgraph_server --temporary [--KEY VALUE ...]
lgraph_server --open DIRECTORY

  -c FILE      the configuration, a JSON file
  -d run       serves in the foreground (the default)
  -d start     serves in the background; returns when the ports are open
  -d stop      stops cleanly: leadership is handed over first
  -d restart   stops and starts
  -d status    shows the server's state. Exit status: 0 ready, 1 not ready, 3 stopped, 4 unknown
  --check      checks and explains the configuration; starts nothing and writes nothing
  --temporary  a throw-away server on free ports of 127.0.0.1, without logins. Prints its URI when it takes writes, and
               ends with its parent process. Its data is deleted, unless --directory is given
  --open       joins the server of this directory, or starts one, for this account alone. Prints its URI, and ends with
               its parent process. The server ends some seconds after the last such process
  --version    the version
  --help       this text

Environment:

  GRAFT_PASSWORD   the first password of admin; replaces the public one until a client has used that
  GRAFT_REQUIRE_PASSWORD
                   if set, a server that other machines can reach founds no cluster with the public password
  GRAFT_RUN_AS     a user: started by root, the server gives its folders to that user and runs as that user

Examples:

  lgraph_server --directory data --host 127.0.0.1
  lgraph_server -c lgraph.json --check && lgraph_server -c lgraph.json -d restart

Keys of the file, each also a flag, which wins:

)" + config_help();
}

}  // namespace graft::server
