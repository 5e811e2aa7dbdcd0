#include "replication/health/lost_writes.h"

#include <algorithm>
#include <tuple>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace graft::replication {
namespace {

// Members that answer report their branches within this time. A remedy that changes in its first seconds would mislead.
constexpr env::Duration kTimeToReportBranches = std::chrono::seconds(5);

struct ReportedBranch : Branch {
  raft::MemberId id = 0;
  bool leads = false;
  bool has_stopped = false;
};

bool is_lost_writes(const Problem& problem) { return problem.kind == traits_of(ProblemKind::kLostWrites).name; }

// A leader of a release before 0.9.0 announces no terms. The members that it has stopped then count as one history.
bool share_history(const ReportedBranch& a, const ReportedBranch& b) {
  if (a.term == 0 || b.term == 0) return a.has_stopped == b.has_stopped;
  return a.term == b.term && (a.nonce == b.nonce || a.nonce == 0 || b.nonce == 0);
}

std::string commits_text(const Branch& branch) {
  if (!branch.has_exact_count && branch.commits == 0) return "an unknown number of commits";
  return fmt::format("{}{} commit{}", branch.has_exact_count ? "" : "at least ", branch.commits,
                     branch.commits == 1 ? "" : "s");
}

std::string recovery_text(raft::MemberId id) {
  return fmt::format(
      "stop all members, run `lgraph_backup recover DIRECTORY --fence` on node {} only, and follow the steps that it "
      "prints",
      id);
}

// The branches of all members, as one observer has heard them.
class Branches {
 public:
  Branches(const std::vector<MemberHealth>& members, const std::vector<Problem>& problems) {
    const std::optional<raft::LogIndex> first = first_divergence(members);
    for (const MemberHealth& member : members) {
      const raft::MemberId id = member.member.id;
      if (member.branch && member.branch->first == first) {
        const bool has_stopped = std::ranges::any_of(
            problems, [id](const Problem& problem) { return is_lost_writes(problem) && problem.member == id; });
        reported_.push_back({*member.branch, id, member.leads, has_stopped});
      } else {
        unreported_.push_back(id);
        expects_reports_ |= member.health != Health::kAway;
      }
    }
  }

  bool expects_reports() const { return expects_reports_; }

  const ReportedBranch* find(raft::MemberId id) const {
    const auto found = std::ranges::find(reported_, id, &ReportedBranch::id);
    return found == reported_.end() ? nullptr : &*found;
  }

  // The members that still serve, although they have committed other entries than the leader. Without a leader, the
  // restored members take its place. Their branch begins with an election.
  std::vector<Problem> contradictions() const {
    std::vector<ReportedBranch> serving = reported_;
    std::erase_if(serving, [](const auto& one) { return one.has_stopped || !one.is_committed || one.term == 0; });
    const auto prevailing = std::ranges::max_element(
        serving, {}, [](const ReportedBranch& one) { return std::pair(one.leads, one.begins_term); });
    std::vector<Problem> problems;
    for (const ReportedBranch& one : serving) {
      if (share_history(one, *prevailing)) continue;
      problems.push_back(Problem::of(ProblemKind::kLostWrites, one.id, one.since,
                                     fmt::format("node {} has the log entries {} to {}, which node {} lacks", one.id,
                                                 one.first, one.last_index, prevailing->id)));
      problems.back().subject = std::to_string(one.id);
    }
    return problems;
  }

  std::string advice_for(const ReportedBranch& own, bool has_leader) const {
    const ReportedBranch *kept = latest(own, true), *other = latest(own, false);
    GRAFT_CHECK(kept != nullptr);
    const std::string other_history =
        has_leader         ? fmt::format(
                                 "replace node {0} by a member with a new id and an empty directory. Begin with CALL "
                                 "db.bolt.removeRaftNode({0})",
                                 own.id)
        : other != nullptr ? fmt::format("start the missing voters. If they are gone, {}", recovery_text(other->id))
                           : "start the other voters";
    if (kept->has_exact_count && kept->commits == 0 && own.commits == own.unconfirmed)
      return "No commit of a client is at stake, so " + other_history;
    const std::string caution = unreported_.empty()
                                    ? ""
                                    : fmt::format(
                                          "The log of node {} is unknown, and may have later writes. If you can, first "
                                          "start all members with this release, and read this remedy again. ",
                                          fmt::join(unreported_, " and of node "));
    return fmt::format(
        "{}Node {} has the latest writes of this history. To keep them, {}. That loses {} of the other history, so "
        "back one of its members up to a new repository beforehand. To lose {} of this history instead, {}",
        caution, kept->id, recovery_text(kept->id), commits_text(other != nullptr ? *other : ReportedBranch()),
        commits_text(*kept), other_history);
  }

 private:
  // As in an election, the log with the latest term has all committed entries. A longer log of an earlier term only
  // has entries that were never committed.
  const ReportedBranch* latest(const ReportedBranch& own, bool of_same_history) const {
    const ReportedBranch* best = nullptr;
    for (const ReportedBranch& one : reported_) {
      if (share_history(one, own) != of_same_history || (one.id != own.id && one.last_index < one.first)) continue;
      if (best == nullptr || std::tie(one.last_term, one.last_index) > std::tie(best->last_term, best->last_index))
        best = &one;
    }
    return best;
  }

  std::vector<ReportedBranch> reported_;
  std::vector<raft::MemberId> unreported_;
  bool expects_reports_ = false;  // one of unreported_ answers
};

// The usual remedies of these kinds would have the operator check a disk, or discard the member.
void refer_to_lost_writes(raft::MemberId member, std::vector<Problem>* list) {
  for (Problem& problem : *list) {
    const auto is = [&](ProblemKind kind) { return problem.kind == traits_of(kind).name; };
    if (is(ProblemKind::kNoLeader) ||
        (problem.member == member && (is(ProblemKind::kFailed) || is(ProblemKind::kDegraded))))
      problem.advice = "Follow the remedy of the problem lost_writes";
  }
}

}  // namespace

void explain_lost_writes(const std::vector<MemberHealth>& members, bool has_leader, env::Duration wall,
                         std::vector<Problem>* list) {
  const Branches branches(members, *list);
  std::vector<Problem> lost = branches.contradictions();
  std::ranges::copy_if(*list, std::back_inserter(lost), is_lost_writes);
  std::erase_if(*list, is_lost_writes);
  for (Problem& problem : lost) {
    refer_to_lost_writes(problem.member, list);
    if (branches.expects_reports() && std::chrono::abs(wall - problem.since) < kTimeToReportBranches) continue;
    if (const ReportedBranch* own = branches.find(problem.member)) {
      problem.cause += fmt::format(". They hold {} of clients", commits_text(*own));
      if (own->unconfirmed != 0) problem.cause += fmt::format(", {} of them unconfirmed", own->unconfirmed);
      problem.advice = branches.advice_for(*own, has_leader);
    } else {
      problem.advice = fmt::format("Node {} has not reported its log. Keep its directory, and read this remedy again",
                                   problem.member);
    }
    list->push_back(std::move(problem));
  }
}

}  // namespace graft::replication
