#include "replication/consensus/analysis_watch.h"

#include <utility>

#include <fmt/format.h>

#include "env/trace.h"
#include "graph/read/stored_format.h"
#include "replication/commit/lane_jobs.h"

namespace graft::replication {

AnalysisWatch::Survey AnalysisWatch::survey() const {
  Survey survey;
  for (const Member& member : board_.cluster().members) {
    if (member.id == self_) continue;
    const std::string libraries = transport_.text_libraries_of(member.id);
    if (libraries.empty()) survey.complete = false;
    else if (libraries != graph::text_libraries())
      survey.differing += fmt::format("; node {} has {}", member.id, libraries);
  }
  return survey;
}

void AnalysisWatch::on_tick(const raft::RaftStatus& status) {
  GRAFT_CHECK(role_.is_current());
  if (status.role != raft::Role::kLeader || in_flight_ || board_.format() < graph::kFormatWithAnalysisVersions) return;
  const graph::GraphView view(chain_.applied().version);
  graph::AnalysisVersion version = graph::cluster_analysis(view);
  if (view.pin_cancelled()) return;  // damaged pages read as absent
  Survey members = survey();
  // The member that differed may be the one that is away.
  const bool agree = members.differing.empty() && (members.complete || !version.libraries.empty());
  const std::string libraries = agree ? graph::text_libraries() : std::string();
  if (libraries == version.libraries) return;
  version.libraries = libraries;
  ++version.epoch;
  record(version, std::move(members.differing));
}

void AnalysisWatch::record(const graph::AnalysisVersion& version, std::string differing) {
  std::string bytes;
  ByteWriter writer(&bytes);
  graph::encode_analysis(version, &writer);
  auto work = [bytes = std::move(bytes)](graph::GraphTransaction& transaction) -> Status {
    transaction.set_system_record(graph::kClusterAnalysisKey, bytes);
    return {};
  };
  auto done = [this, role = role_, self = self_,
               differing = std::move(differing)](const Result<raft::LogIndex>& result) {
    if (result.ok() && !differing.empty()) {
      env::trace(
          env::TraceLevel::kWarning, "search",
          "the members analyse text with different libraries: node {} has {}{}. Full-text searches for a few "
          "words may differ between them. Install the same versions on all members; the indexes are then rebuilt",
          self, graph::text_libraries(), differing);
    }
    role.post([this] { in_flight_ = false; });
  };
  in_flight_ = true;
  lane_.submit(std::make_shared<SystemJob>(std::move(work), std::nullopt, std::move(done)));
}

}  // namespace graft::replication
