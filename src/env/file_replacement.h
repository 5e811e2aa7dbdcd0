#pragma once

#include <functional>
#include <string>

#include "env/file.h"

namespace graft::env {

// Like replace_file, for content that depends on the new file, such as that file's identity. `content_for` gets the
// temporary path of the new file, which is still empty.
Status replace_file_with(FileSystem& fs, const std::string& path,
                         const std::function<Result<std::string>(const std::string& temporary)>& content_for);

}  // namespace graft::env
