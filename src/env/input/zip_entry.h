#pragma once

// Finds the only file in a ZIP archive. Minizip reads the directory, and InputFile then streams the data.

#include "env/file.h"

namespace graft::env {

struct ZipEntry {
  uint64_t offset = 0, bytes = 0;  // the position of the file's data in the archive
  bool deflated = false;           // false: stored without compression
  uint32_t crc = 0;
};

// Ignores folders and hidden files, such as those that macOS adds. `name` names the archive in error messages.
Result<ZipEntry> find_zip_entry(File& archive, const std::string& name);

}  // namespace graft::env
