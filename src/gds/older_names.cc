// The names that procedures had in earlier versions of GDS. As there, they are not listed.

#include <string>
#include <string_view>

#include "base/check.h"
#include "gds/operation.h"

namespace graft::cypher::gds {
namespace {

// Without "gds.". An entry also stands for the names that continue it: modes and estimates.
struct OlderName {
  std::string_view older, current;
  std::string_view older_column, current_column;
};

constexpr OlderName kOlderNames[] = {
    {"alpha.allShortestPaths.stream", "allShortestPaths.stream"},
    {"alpha.closeness.harmonic", "closeness.harmonic", "centrality", "score"},
    {"alpha.conductance", "conductance"},
    {"alpha.graph.nodeLabel", "graph.nodeLabel"},
    {"alpha.graph.sample.rwr", "graph.sample.rwr"},
    {"alpha.hits", "hits"},
    {"alpha.knn.filtered", "knn.filtered"},
    {"alpha.modularity", "modularity"},
    {"alpha.nodeSimilarity.filtered", "nodeSimilarity.filtered"},
    {"alpha.scaleProperties", "scaleProperties"},
    {"alpha.scc", "scc"},
    {"alpha.triangles", "triangles"},
    {"beta.closeness", "closeness"},
    {"beta.collapsePath", "collapsePath"},
    {"beta.graph.generate", "graph.generate"},
    {"beta.graph.project.subgraph", "graph.filter"},
    {"beta.graph.relationships.stream", "graph.relationships.stream"},
    {"beta.graph.relationships.toUndirected", "graph.relationships.toUndirected"},
    {"beta.k1coloring", "k1coloring"},
    {"beta.kmeans", "kmeans"},
    {"beta.leiden", "leiden"},
    {"beta.listProgress", "listProgress"},
    {"beta.model", "model", "shared", "published"},
    {"beta.node2vec", "node2vec"},
    {"beta.pipeline", "pipeline"},
    {"beta.spanningTree", "spanningTree"},
    {"beta.steinerTree", "steinerTree"},
    {"graph.deleteRelationships", "graph.relationships.drop"},
    {"graph.removeNodeProperties", "graph.nodeProperties.drop"},
    {"graph.streamNodeProperties", "graph.nodeProperties.stream"},
    {"graph.streamNodeProperty", "graph.nodeProperty.stream"},
    {"graph.streamRelationshipProperties", "graph.relationshipProperties.stream"},
    {"graph.streamRelationshipProperty", "graph.relationshipProperty.stream"},
    {"graph.writeNodeProperties", "graph.nodeProperties.write"},
    {"graph.writeRelationship", "graph.relationship.write"},
};

}  // namespace

void add_older_names(ProcedureRegistry& registry) {
  const std::vector<const ProcedureInfo*> procedures = registry.all();
  for (const OlderName& entry : kOlderNames) {
    const std::string name = "gds." + std::string(entry.current), stem = name + ".";
    bool used = false;
    for (const ProcedureInfo* current : procedures) {
      if (current->name != name && !current->name.starts_with(stem)) continue;
      ProcedureInfo form = *current;
      for (ProcedureOutput& output : form.outputs) {
        if (output.name == entry.current_column) output.name = entry.older_column;
      }
      registry.add_alias("gds." + std::string(entry.older) + current->name.substr(name.size()), std::move(form));
      used = true;
    }
    GRAFT_CHECK(used);
  }
}

}  // namespace graft::cypher::gds
