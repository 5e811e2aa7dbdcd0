#pragma once

#include "apoc/procedures/definition.h"

namespace graft::cypher::apoc {

// The directory in which apoc.log.stream reads. A registry has this state if the server has a log_dir.
struct LogDirectory final : LibraryState {
  LogDirectory(env::FileSystem& system, std::string folder) : files(system), path(std::move(folder)) {}
  bool empty() const override { return true; }
  void drop_orphans(const std::function<std::optional<graph::GraphView>()>&) override {}

  env::FileSystem& files;
  const std::string path;
};

}  // namespace graft::cypher::apoc
