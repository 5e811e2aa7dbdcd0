#include "replication/recovery/heal_offers.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace graft::replication {
namespace {

// The member that asks waits 2 s and some round trips for the answer.
constexpr env::Duration kTimeToOffer = std::chrono::milliseconds(1500);

}  // namespace

void HealOffers::answer(const Member& from, std::string_view request, Respond respond) {
  GRAFT_CHECK(role_.is_current());
  const Result<HealRequest> asked = decode_heal_request(request);
  if (!asked.ok()) return;
  HealAnswer answer;
  answer.self = directory_.self();
  const auto refuse = [&](HealAnswer::Kind kind, std::string text) {
    answer.kind = kind;
    answer.text = std::move(text);
    respond(encode_heal_answer(answer));
  };
  if (board_.is_removed(from.id)) {
    return refuse(HealAnswer::Kind::kRemoved,
                  fmt::format("node {} was removed from the cluster; add it under a new id, "
                              "with an empty directory",
                              from.id));
  }
  if (!directory_.is_member(from)) return refuse(HealAnswer::Kind::kLater, unknown_key(from.id));
  answer.members = directory_.members();
  if (!driver_.running()) return refuse(HealAnswer::Kind::kLater, "is not serving either");
  if (const std::optional<raft::LogEnd> before_log = asked->before_log)
    return offer_pages(from.id, *before_log, std::move(answer), respond);
  if (!driver_.leads()) return refuse(HealAnswer::Kind::kLater, "does not lead");
  confirm_and_offer(from.id, std::move(answer), std::move(respond));
}

// The asker has applied the entry before its log. This member may hold that entry without knowing that it is committed,
// and there may be no leader to tell it until the asker has healed.
void HealOffers::offer_pages(raft::MemberId to, raft::LogEnd before_log, HealAnswer answer, const Respond& respond) {
  const raft::LogIndex applied = chain_.applied().index;
  if (!board_.check_serving().ok() || board_.doubtful()) {
    answer.text = "cannot vouch for its pages";
  } else if (applied >= before_log.index) {
    return offer(to, before_log.index, std::move(answer), respond);
  } else if (driver_.learn_commit(before_log).ok()) {
    answer.text = fmt::format("is applying its log up to index {}", before_log.index);
  } else {
    answer.text = fmt::format("lacks log entry {}", before_log.index);
    answer.lack = HealAnswer::Lack::kEntries;
    answer.index = applied;
  }
  respond(encode_heal_answer(answer));
}

// Everything the member acknowledged to this leader is now in the leader's log. Leadership is confirmed afterwards, so
// no leader of a later term can be relying on the member either.
void HealOffers::confirm_and_offer(raft::MemberId to, HealAnswer answer, Respond respond) {
  const raft::Term term = driver_.state().term;
  const raft::LogIndex last = driver_.status().last_index;
  const env::Duration deadline = clock_.monotonic() + kTimeToOffer + board_.latency().request();
  driver_.read_index(deadline, [this, to, last, deadline, term, answer = std::move(answer),
                                respond = std::move(respond)](const Result<ReadPoint>& point) mutable {
    if (!point.ok() || point->leader_term != term) {
      answer.text = "believes that it leads, but no majority confirms it";
      return respond(encode_heal_answer(answer));
    }
    const raft::LogIndex at_least = std::max(last, point->index);
    Error late{ErrorCode::kUnavailable, fmt::format("has not applied log index {} in time", at_least)};
    waiters_.wait(at_least, deadline, std::move(late),
                  [this, to, at_least, answer = std::move(answer), respond](const Status& applied) mutable {
                    if (applied.ok()) {
                      role_.post([this, to, at_least, answer = std::move(answer), respond]() mutable {
                        offer(to, at_least, std::move(answer), respond);
                      });
                      return;
                    }
                    answer.text = applied.error().message;
                    respond(encode_heal_answer(answer));
                  });
  });
}

void HealOffers::offer(raft::MemberId to, raft::LogIndex at_least, HealAnswer answer, const Respond& respond) {
  std::optional<raft::SnapshotDescriptor> offered = snapshots_.offer(to, at_least, chain_);
  if (offered && offered->index < at_least) {  // it was offered before the request
    snapshots_.withdraw(to);
    offered = snapshots_.offer(to, at_least, chain_);
  }
  if (offered) {
    answer.kind = HealAnswer::Kind::kOffer;
    answer.index = offered->index;
    answer.term = offered->term;
    answer.data = offered->data;
  } else {
    answer.text = "has not yet applied the entry that added this member";
  }
  respond(encode_heal_answer(answer));
}

}  // namespace graft::replication
