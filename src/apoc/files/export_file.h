#pragma once

// Exports write files below the configured directory, and nowhere else.

#include "apoc/procedures/definition.h"

namespace graft::cypher::apoc {

// A registry has this state if the server has an export_directory.
struct ExportDirectory final : LibraryState {
  ExportDirectory(env::FileSystem& system, std::string folder) : files(system), path(std::move(folder)) {}
  bool empty() const override { return true; }
  void drop_orphans(const std::function<std::optional<graph::GraphView>()>&) override {}

  env::FileSystem& files;
  const std::string path;
};

// The file gets its name only in finish(), so a failed export leaves an earlier file as it was.
// Throws kForbidden without the LOAD privilege, and kArgument or kExternalResource if the file cannot be written.
class ExportFile {
 public:
  // `name` is a path relative to the export directory, and may begin with file://.
  ExportFile(QueryContext& context, std::string_view name);
  ExportFile(const ExportFile&) = delete;
  ~ExportFile();
  void append(std::string_view bytes);
  void finish();

 private:
  const ExportDirectory* const directory_;
  std::string folder_, path_, temporary_;
  std::unique_ptr<env::File> file_;
  uint64_t size_ = 0;
};

}  // namespace graft::cypher::apoc
