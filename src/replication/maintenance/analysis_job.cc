#include "replication/maintenance/analysis_job.h"

#include <utility>

#include <fmt/format.h>

#include "env/trace.h"
#include "graph/search/analysis_version.h"

namespace graft::replication {

env::Duration AnalysisJob::poll(const MaintenanceRound& round) {
  constexpr env::Duration kInterval = std::chrono::milliseconds(250);
  const graph::GraphView view(round.version);
  graph::AnalysisVersion version = graph::cluster_analysis(view);
  if (view.pin_cancelled()) return kInterval;  // damaged pages read as absent
  std::string differing;
  bool all_known = true;
  for (const PeerProgram& peer : round.peers) {
    if (peer.text_libraries.empty()) all_known = false;
    else if (peer.text_libraries != graph::text_libraries())
      differing += fmt::format("; node {} has {}", peer.member.id, peer.text_libraries);
  }
  // The member that differed may be the one that is away.
  const bool agree = differing.empty() && (all_known || !version.libraries.empty());
  const std::string libraries = agree ? graph::text_libraries() : std::string();
  // A new cluster should have its record before the first index is created, or that index would be rebuilt.
  if (libraries == version.libraries) return version.epoch == 0 ? env::Duration(0) : kInterval;
  if (!differing.empty()) {
    env::trace(env::TraceLevel::kWarning, "search",
               "the members analyse text with different libraries: node {} has {}{}. Full-text searches for a few "
               "words may differ between them. Install the same versions on all members; the indexes are then rebuilt",
               self_, graph::text_libraries(), differing);
  }
  version.libraries = libraries;
  ++version.epoch;
  std::string bytes;
  ByteWriter writer(&bytes);
  graph::encode_analysis(version, &writer);
  round.commit(0, [bytes = std::move(bytes)](graph::GraphTransaction& transaction) {
    transaction.set_system_record(graph::kClusterAnalysisKey, bytes);
    return Status();
  });
  return kInterval;
}

}  // namespace graft::replication
