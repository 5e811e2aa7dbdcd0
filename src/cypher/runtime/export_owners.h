#pragma once

// Records who exported a file, and decides who may replace or read that file. The record of FOLDER/NAME lies in a
// hidden folder inside FOLDER, so the record survives a restart, and holds for all members that share the folder.

#include <string>
#include <string_view>

#include "env/file.h"
#include "graph/access/owner.h"

namespace graft::cypher {

class ExportOwners {
 public:
  static constexpr std::string_view kUnfinishedPrefix = ".export-";  // of a file that is still being written
  // Fails with kForbidden if the relative path leads to a record or to an unfinished export.
  static Status check_not_reserved(std::string_view path);

  // A user runs a statement on `view`. All references must outlive this object.
  ExportOwners(env::FileSystem& files, const std::string& folder, const graph::GraphView& view)
      : files_(files), folder_(folder + "/"), view_(view.everything().unrecorded()) {}

  Result<bool> may_write(const graph::AccessRights& user, const std::string& name) const;
  Result<bool> may_read(const graph::AccessRights& user, const std::string& name, env::File& opened) const;
  // The name of the database from which the file was exported. Empty if the file is missing, or is no export.
  Result<std::string> source_of(const std::string& name) const;
  // Renames the file at the path `finished` to `name`, after its owner has been recorded durably. `user` is null if the
  // server has no authentication.
  Status publish(const graph::AccessRights* user, const std::string& database, const std::string& name,
                 const std::string& finished) const;

 private:
  struct Record;
  Result<std::vector<Record>> records_of(const std::string& name, const std::string& fingerprint = {}) const;
  Status write_record(const std::string& path, const std::string& text, const std::string& temporary) const;
  Result<std::optional<Record>> record_of(const std::string& name, env::File& file) const;
  Result<std::optional<Record>> record_of(const std::string& name) const;
  std::shared_ptr<const graph::AccessRights> rights_in_source(const graph::AccessRights& user,
                                                              const Record& record) const;

  env::FileSystem& files_;
  const std::string folder_;
  const graph::GraphView view_;
};

}  // namespace graft::cypher
