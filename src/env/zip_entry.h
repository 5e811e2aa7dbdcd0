#pragma once

// Finds the only file in a ZIP archive. Minizip reads the directory, and InputFile then streams the data.

#include "env/file.h"

namespace graft::env {

struct ZipEntry {
  uint64_t offset = 0, bytes = 0;  // of its data in the archive
  bool deflated = false;           // otherwise stored
  uint32_t crc = 0;
};

// Folders and hidden files, such as macOS adds, do not count. name: of the archive, for messages.
Result<ZipEntry> find_zip_entry(File& archive, const std::string& name);

}  // namespace graft::env
