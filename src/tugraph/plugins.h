#pragma once

// Graft's algorithms under the names, parameters and results of TuGraph's stock plugins.

#include <span>
#include <string_view>

#include "cypher/runtime/query_context.h"
#include "graph/value/value.h"

namespace graft::cypher {

class PluginRun;

struct Plugin {
  std::string_view name;
  std::string_view description;
  bool read_only = true;  // no parameter makes it write
  void (*compute)(PluginRun& run) = nullptr;
};

std::span<const Plugin> builtin_plugins();

// Runs on the statement's view and in its transaction, so with the caller's rights and limits. Throws QueryError.
graph::Map run_plugin(const Plugin& plugin, QueryContext& query, const graph::Value& parameters);

}  // namespace graft::cypher
