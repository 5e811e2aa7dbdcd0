#pragma once

// Reads the text scripts of tests/cypher (format: tests/cypher/README.md).

#include <algorithm>
#include <map>
#include <sstream>
#include <string>
#include <vector>

#include "env/posix/file_system.h"
#include "testing/source_path.h"

namespace graft::cypher {

struct ScriptStatement {
  int line = 0;
  std::string text;
  std::vector<std::string> expected;  // behind "> "
  bool ordered = false;
};

struct ScriptCase {
  std::string name;
  std::vector<ScriptStatement> statements;
};

inline std::string stripped(const std::string& text) {
  size_t begin = text.find_first_not_of(" \t"), end = text.find_last_not_of(" \t\r");
  return begin == std::string::npos ? "" : text.substr(begin, end - begin + 1);
}

inline std::vector<ScriptCase> read_script(const std::string& text) {
  std::vector<ScriptCase> cases;
  std::istringstream in(text);
  std::string line;
  bool in_text = false;
  for (int number = 1; std::getline(in, line); ++number) {
    if (line.starts_with("### ")) {
      cases.push_back({line.substr(4), {}});
      in_text = false;
    } else if (line.starts_with("#") || cases.empty()) {
      continue;
    } else if (line.starts_with("> ") || line == ">" || line.starts_with(">= ")) {
      ScriptStatement& s = cases.back().statements.at(cases.back().statements.size() - 1);
      s.ordered |= line.starts_with(">=");
      s.expected.push_back(stripped(line.substr(std::min(line.size(), size_t{line.starts_with(">=") ? 3u : 2u}))));
      in_text = false;
    } else if (stripped(line).empty()) {
      in_text = false;
    } else {
      if (!in_text) cases.back().statements.push_back({number, "", {}, false});
      cases.back().statements.back().text += line + "\n";
      in_text = true;
    }
  }
  return cases;
}

// Returns the cases of all scripts, keyed by the file's name without ".test".
inline std::map<std::string, std::vector<ScriptCase>> read_scripts() {
  env::PosixFileSystem files;
  const std::string directory = source_path("tests/cypher/");
  std::map<std::string, std::vector<ScriptCase>> scripts;
  const auto names = files.list(directory);
  if (!names.ok()) return scripts;
  for (const std::string& name : *names) {
    if (name.ends_with(".test"))
      scripts[name.substr(0, name.size() - 5)] = read_script(files.read_file(directory + name).value());
  }
  return scripts;
}

}  // namespace graft::cypher
