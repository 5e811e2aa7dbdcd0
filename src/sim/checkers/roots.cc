#include "sim/checkers/roots.h"

#include <fmt/format.h>

#include "graph/access/kept_graphs.h"

namespace graft::sim {

using graph::KeptGraph;

std::vector<graph::DatabaseNo> whole_roots(const graph::GraphView& view) {
  std::vector<graph::DatabaseNo> roots;
  for (std::optional<graph::DatabaseNo> root = 0; root; root = view.version().root_after(*root)) {
    const std::optional<KeptGraph> kept = graph::kept_graph(view, *root);
    if (!kept || kept->kind != KeptGraph::Kind::kShadow) roots.push_back(*root);
  }
  return roots;
}

bool has_shadow(const graph::GraphView& view) { return !graph::all_kept(view, KeptGraph::Kind::kShadow).empty(); }

std::optional<std::string> check_roots(const graph::GraphView& view) {
  const auto records = [&](graph::DatabaseNo root) {
    return (graph::database_by_number(view, root) ? 1 : 0) + (graph::kept_graph(view, root) ? 1 : 0);
  };
  for (const graph::DatabaseNo root : whole_roots(view)) {
    if (root != 0 && records(root) != 1) return fmt::format("root {} has {} records", root, records(root));
  }
  for (const KeptGraph& snapshot : graph::all_kept(view, KeptGraph::Kind::kSnapshot)) {
    if (records(snapshot.owner) == 0)
      return fmt::format("the snapshot {} has outlived database {}", snapshot.name, snapshot.owner);
  }
  return std::nullopt;
}

}  // namespace graft::sim
