#include "replication/members/problems.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/codec.h"
#include "base/error_detail.h"
#include "env/printable.h"

namespace graft::replication {
namespace {

constexpr size_t kMaxProblemNameBytes = 40, kMaxProblemsOfPeer = 32;
constexpr uint8_t kCriticalFlag = 1, kStopsWritesFlag = 2;

}  // namespace

Problem Problem::of(ProblemKind kind, raft::MemberId member, env::Duration since, std::string cause) {
  const ProblemTraits& traits = traits_of(kind);
  return {.kind = traits.name,
          .member = traits.cluster_wide ? 0 : member,
          .critical = traits.critical,
          .stops_writes = traits.stops_writes,
          .since = since,
          .cause = std::move(cause)};
}

std::string Problem::remedy() const {
  if (!advice.empty()) return advice;
  const ProblemTraits* traits = find_problem_kind(kind);
  if (traits == nullptr) return "Ask a member that runs the newest release";
  return fmt::format(fmt::runtime(traits->remedy), subject);
}

void Problems::raise(ProblemKind kind, std::string_view cause, std::string_view detail, std::string_view subject) {
  GRAFT_CHECK(!cause.empty() && subject.size() <= kMaxProblemNameBytes);
  Problem problem = Problem::of(kind, self_, clock_.wall(), env::printable(cause, kMaxTextBytes));
  problem.detail = env::printable(detail, kMaxTextBytes);
  problem.subject = subject;
  MutexLock lock(mutex_);
  std::vector<Problem>& of_kind = raised_[kind];
  if (const auto known = std::ranges::find(of_kind, subject, &Problem::subject); known != of_kind.end()) {
    if (traits_of(kind).shown_for.count() == 0) problem.since = known->since;
    *known = std::move(problem);
  } else if (of_kind.size() < kMaxSubjects) {
    of_kind.push_back(std::move(problem));
  }
  raised_kinds_ |= bit_of(kind);
}

void Problems::clear(ProblemKind kind, std::string_view subject) {
  if (!has(kind)) return;
  MutexLock lock(mutex_);
  std::erase_if(raised_[kind], [&](const Problem& problem) { return problem.subject == subject; });
  if (!raised_[kind].empty()) return;
  raised_.erase(kind);
  raised_kinds_ &= ~bit_of(kind);
}

Status Problems::check(ProblemKind kind) const {
  if (!has(kind)) return {};
  MutexLock lock(mutex_);
  const auto found = raised_.find(kind);
  if (found == raised_.end()) return {};
  const Problem& problem = found->second.front();
  return Error{ErrorCode::kUnavailable, problem.cause + ". " + problem.remedy(),
               kind == ProblemKind::kFenced ? ErrorDetail::kFenced : ErrorDetail::kNone};
}

std::vector<Problem> Problems::list() const {
  std::vector<Problem> all;
  MutexLock lock(mutex_);
  for (const auto& [kind, of_kind] : raised_) {
    const env::Duration shown_for = traits_of(kind).shown_for;
    for (const Problem& problem : of_kind) {
      if (shown_for == env::Duration(0) || clock_.wall() - problem.since < shown_for) all.push_back(problem);
    }
  }
  return all;
}

std::string encode_problems(const std::vector<Problem>& problems) {
  std::string bytes;
  ByteWriter out(&bytes);
  for (const Problem& problem : problems) {
    out.bytes(problem.kind);
    out.bytes(problem.subject);
    out.varint(problem.member);
    out.u8(
        static_cast<uint8_t>((problem.critical ? kCriticalFlag : 0) | (problem.stops_writes ? kStopsWritesFlag : 0)));
    out.zigzag(problem.since.count());
    out.bytes(problem.cause);
    out.bytes(problem.detail);
  }
  return bytes;
}

std::vector<Problem> decode_problems(std::string_view bytes) {
  std::vector<Problem> problems;
  for (ByteReader in(bytes); !in.done() && problems.size() < kMaxProblemsOfPeer;) {
    Problem& problem = problems.emplace_back();
    problem.kind = env::printable(in.bytes(), kMaxProblemNameBytes);
    problem.subject = env::printable(in.bytes(), kMaxProblemNameBytes);
    problem.member = in.varint();
    const uint8_t flags = in.u8();
    problem.critical = (flags & kCriticalFlag) != 0;
    problem.stops_writes = (flags & kStopsWritesFlag) != 0;
    problem.since = env::Duration(std::clamp<int64_t>(in.zigzag(), 0, INT64_MAX / 2));
    problem.cause = env::printable(in.bytes(), Problems::kMaxTextBytes);
    problem.detail = env::printable(in.bytes(), Problems::kMaxTextBytes);
    if (!in.ok()) return {};
  }
  return problems;
}

}  // namespace graft::replication
