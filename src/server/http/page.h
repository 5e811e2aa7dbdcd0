#pragma once

// The files of the browser page (web/): built into the program, or read from a folder.

#include <map>
#include <span>
#include <string>
#include <string_view>

#include "env/file.h"

namespace graft::server {

struct PageFile {
  std::string_view name;     // "index.html", "assets/index-5a3f.js"
  std::string_view content;  // gzip-compressed, except index.html
};

// Made by cmake/page.py. Empty when the program was built without Node.
std::span<const PageFile> embedded_page();

class Page {
 public:
  struct File {
    std::string content;
    std::string type;  // Content-Type
    std::string tag;   // ETag, with its quotes
    bool compressed = false;

    static File of(std::string_view name, std::string content, bool compressed);
    Result<std::string> decompressed() const;  // only of a compressed file. kCorruption: its checksum does not match
  };

  // Reads all files now, so that no request has to. folder: empty, or the configuration's `web`. If Graft's page is not
  // in it, the embedded one is served, with a warning.
  Page(env::FileSystem& files, const std::string& folder);

  const File* find(std::string_view name) const;  // null: there is none

 private:
  bool read_folder(env::FileSystem& files, const std::string& folder);
  void add(const std::string& name, std::string content, bool compressed);
  std::map<std::string, File, std::less<>> files_;
};

}  // namespace graft::server
