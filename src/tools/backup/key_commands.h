#pragma once

#include <string>

#include "base/result.h"

namespace graft::tools {

// The arguments of `lgraph_backup key`. The path of a file that was not given is empty.
struct KeyCommand {
  enum class Kind : uint8_t { kAdd, kList, kRemove };
  Kind kind = Kind::kList;
  std::string location, key_file, new_key_file;
  std::string id;  // kRemove
};

Status run_key_command(const KeyCommand& command);

}  // namespace graft::tools
