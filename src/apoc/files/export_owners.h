#pragma once

// Records who exported a file, and decides who may replace that file. The owner of FOLDER/NAME is stored in
// FOLDER/.graft-owners/NAME, so the record survives a restart, and holds for all members that share the folder.

#include <string>
#include <string_view>

#include "env/file.h"
#include "graph/access/access_rights.h"

namespace graft::cypher::apoc {

class ExportOwners {
 public:
  static constexpr std::string_view kFolderName = ".graft-owners";

  ExportOwners(env::FileSystem& files, const std::string& folder)
      : files_(files), folder_(folder + "/"), records_(folder_ + std::string(kFolderName) + "/") {}

  // `is_unclaimed` is the answer for an existing file without a record.
  Result<bool> may_write(const std::string& name, const graph::AccessRights& rights, bool is_unclaimed) const;
  // Durable when it returns. `temporary` is an unused path in the folder.
  Status record(const std::string& name, const graph::AccessRights& rights, const std::string& temporary) const;
  Status forget_deleted_files() const;

 private:
  env::FileSystem& files_;
  const std::string folder_, records_;
};

}  // namespace graft::cypher::apoc
