#include "replication/health/problem_events.h"

#include <algorithm>

#include <fmt/format.h>

namespace graft::replication {
namespace {

// A warning is not resolved by turning into the problem that it warned of.
bool continues_as(std::string_view earlier, std::string_view later) {
  constexpr std::pair<ProblemKind, ProblemKind> kEscalations[] = {
      {ProblemKind::kDiskNearlyFull, ProblemKind::kDiskFull},
      {ProblemKind::kCertificateExpires, ProblemKind::kCertificateInvalid}};
  return earlier == later || std::ranges::any_of(kEscalations, [&](const auto& step) {
           return earlier == traits_of(step.first).name && later == traits_of(step.second).name;
         });
}

}  // namespace

std::vector<ClusterEvent> ProblemEvents::observe(const std::vector<Problem>& problems, env::Duration wall) {
  std::vector<ClusterEvent> events;
  for (auto& entry : recorded_) {
    std::optional<ClusterEvent>& start = entry.second.start;
    const auto is_same = [&](const Problem& problem) {
      return continues_as(entry.first.first, problem.kind) && entry.first.second == problem.subject;
    };
    if (!start || std::ranges::any_of(problems, is_same)) continue;
    if (start->kind == event_kind::kProblem) {
      events.push_back({.time = wall,
                        .kind = event_kind::kResolved,
                        .member = self_,
                        .duration = std::max(wall - start->time, env::Duration(0)),
                        .summary = "resolved: " + start->summary});
    }
    start.reset();
  }
  for (const Problem& problem : problems) {
    const ProblemTraits* traits = find_problem_kind(problem.kind);
    GRAFT_CHECK(traits != nullptr);
    Recorded& recorded = recorded_[{problem.kind, problem.subject}];
    if (recorded.start || traits->event == nullptr) continue;
    if (std::chrono::abs(wall - recorded.hour_began) > std::chrono::hours(1)) recorded = {.hour_began = wall};
    if (recorded.starts == kMaxStartsPerHour) continue;
    ++recorded.starts;
    events.push_back({.time = problem.since,
                      .kind = traits->kind == ProblemKind::kCrash ? event_kind::kCrashed : event_kind::kProblem,
                      .member = self_,
                      .summary = fmt::format("node {} {}", self_, traits->event),
                      .detail = problem.cause});
    recorded.start = events.back();
  }
  return events;
}

}  // namespace graft::replication
