#include "replication/recovery/healing_advice.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace graft::replication {
namespace {

// The other members, grouped by their answers.
struct HealCensus {
  std::vector<raft::MemberId> silent, whole, without_pages, without_log, behind;
};

HealCensus take_census(raft::MemberId self, const std::vector<Member>& members, const HealAnswers& answers) {
  HealCensus census;
  for (const Member& member : members) {
    if (member.id == self) continue;
    const auto answer = answers.find(member.id);
    if (answer == answers.end() || !answer->second.ok()) {
      census.silent.push_back(member.id);
      continue;
    }
    switch (answer->second->lack) {
      case HealAnswer::Lack::kNone: census.whole.push_back(member.id); break;
      case HealAnswer::Lack::kPages: census.without_pages.push_back(member.id); break;
      case HealAnswer::Lack::kLog: census.without_log.push_back(member.id); break;
      case HealAnswer::Lack::kEntries: census.behind.push_back(member.id); break;
    }
  }
  return census;
}

std::string advice_to_start(const std::vector<raft::MemberId>& silent, std::string_view otherwise) {
  return fmt::format("needs node {} to heal: start it or make it reachable; if it is gone for good, {}",
                     fmt::join(silent, " or node "), otherwise);
}

std::string advice_for_pages(const HealCensus& others, const HealAnswers& answers) {
  if (!others.whole.empty()) return {};
  std::string remedy = "restore a backup (lgraph_backup restore)";
  std::string cause = "no member has whole pages";
  if (!others.behind.empty()) {
    const auto applied = [&](raft::MemberId id) { return answers.at(id)->index; };
    const raft::MemberId best = std::ranges::max(others.behind, {}, applied);
    remedy += fmt::format(", or run lgraph_backup recover on node {}, which loses the later writes", best);
    cause = fmt::format("the newest whole pages, node {}'s, end at log index {}, and no whole log continues them", best,
                        applied(best));
  }
  if (!others.silent.empty()) return advice_to_start(others.silent, remedy);
  return fmt::format("cannot heal by itself, because {}: {}", cause, remedy);
}

// `others` contains only voters.
std::string advice_for_log(const HealCensus& others, bool self_votes) {
  const size_t present = others.whole.size() + others.without_pages.size();
  const size_t lost = others.without_log.size() + (self_votes ? 1 : 0);
  const size_t voters = present + others.silent.size() + lost;
  if (present * 2 > voters) return {};
  std::string remedy = "restore a backup (lgraph_backup restore)";
  if (!others.whole.empty()) {
    remedy = fmt::format("run lgraph_backup recover on node {}, which may lack the last writes, or {}",
                         fmt::join(others.whole, " or node "), remedy);
  }
  if ((voters - lost) * 2 > voters) return advice_to_start(others.silent, remedy);
  return fmt::format("cannot heal by itself, because {} of {} voters have lost their logs, so nobody can lead: {}",
                     lost, voters, remedy);
}

}  // namespace

std::string healing_advice(raft::MemberId self, const HealRequest& request, const std::vector<Member>& members,
                           const HealAnswers& answers) {
  if (request.before_log) return advice_for_pages(take_census(self, members, answers), answers);
  std::vector<Member> voters = members;
  std::erase_if(voters, [](const Member& member) { return member.learner || member.promoting; });
  return advice_for_log(take_census(self, voters, answers), std::ranges::count(voters, self, &Member::id) != 0);
}

}  // namespace graft::replication
