#pragma once

// Every file of every export is written through ExportFile, which checks the user's privileges, the file's place and
// owner, and the disk space, and has the outcome audited.

#include <atomic>

#include "apoc/files/export_services.h"
#include "apoc/procedures/definition.h"

namespace graft::cypher::apoc {

// A server's registry has this state.
struct ExportState final : LibraryState {
  explicit ExportState(ExportServices given) : services(std::move(given)) {}
  bool empty() const override { return true; }
  void drop_orphans(const std::function<std::optional<graph::GraphView>()>&) override {}

  const ExportServices services;
  std::atomic<uint64_t> bytes_in_flight{0};  // of running writes, which the disk's free space may not show yet
  Mutex publishing;                          // makes the check of a file's owner and its replacement atomic
};

// The file gets its name only in finish(), so a failed export leaves an earlier file as it was.
// Throws kForbidden if the user may not write the file, and kArgument or kExternalResource if it cannot be written.
class ExportFile {
 public:
  // `name` is a path or a file: URL, either relative to the export directory or including that directory. A `part`
  // such as ".nodes" is inserted before the name's extension.
  ExportFile(QueryContext& context, std::string_view name, std::string_view part = {});
  ExportFile(const ExportFile&) = delete;
  ~ExportFile();
  void append(std::string_view bytes);
  void close();   // ends the content, and checks again that the name may be taken
  void finish();  // includes close()

 private:
  Status open();
  Status locate();
  Status check_owner() const;
  Status check_room(uint64_t bytes) const;
  Status publish();
  void require(const Status& status);  // audits and throws an error
  void audit(const Status& outcome);

  QueryContext& context_;
  ExportState* const state_;
  std::string path_;  // relative to the export directory once the file has been located
  std::string folder_, name_, temporary_;
  std::unique_ptr<env::File> file_;
  uint64_t size_ = 0;
  bool audited_ = false;
};

}  // namespace graft::cypher::apoc
