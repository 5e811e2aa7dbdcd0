#pragma once

// The manual, which a member serves at /docs/. It is a file beside the program, so that a changed page needs no
// compiler: a tar archive of the site's files, each compressed with gzip, and then the CRC-32 of that archive.
// scripts/docs/pack.py writes it.

#include <map>
#include <string>
#include <string_view>

#include "env/file.h"
#include "server/http/page.h"

namespace graft::server {

class Manual {
 public:
  // Reads PREFIX/share/graft/manual.tar for the program PREFIX/bin/NAME, so that no request has to touch a disk.
  // `program` may be a symbolic link. If it is empty, or the archive is unusable, the manual has no files.
  Manual(env::FileSystem& files, const std::string& program);

  // `name` is the path after /docs/. A page also answers to the name of its Markdown source, which messages quote.
  // Returns null if there is no such file.
  const Page::File* find(std::string_view name) const;
  bool empty() const { return files_.empty(); }

 private:
  Status load(env::FileSystem& files, const std::string& program);

  std::map<std::string, Page::File, std::less<>> files_;
};

}  // namespace graft::server
