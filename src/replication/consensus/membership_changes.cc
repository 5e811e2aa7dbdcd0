#include "replication/consensus/membership_changes.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/codec.h"
#include "env/trace.h"

namespace graft::replication {
namespace {

constexpr raft::LogIndex kCloseBehind = 1000;
constexpr uint32_t kHeartbeatsClose = 3;
constexpr env::Duration kChangeTimeout = std::chrono::seconds(5);

std::string encode_removal(raft::MemberId id, bool force) {
  std::string bytes;
  ByteWriter writer(&bytes);
  writer.varint(id);
  writer.u8(force ? 1 : 0);
  return bytes;
}

Error change_in_flight_error() {
  return Error{ErrorCode::kUnavailable, "another membership change is in flight; try again when it is done"};
}

Status check_free_address(const graph::GraphView& view, const Member& member) {
  if (member.bolt_port == member.bolt_raft_port)
    return Error{ErrorCode::kInvalidArgument, "bolt_port and bolt_raft_port must differ"};
  const auto wanted = [&](uint16_t port) { return port == member.bolt_port || port == member.bolt_raft_port; };
  for (const Member& other : members_of(view)) {
    if (other.id != member.id && other.ip == member.ip && (wanted(other.bolt_port) || wanted(other.bolt_raft_port))) {
      return Error{ErrorCode::kInvalidArgument, fmt::format("{} has this address already", describe(other))};
    }
  }
  return {};
}

Status check_new_member(const graph::GraphView& view, const Member& member) {
  if (member.id == 0) return Error{ErrorCode::kInvalidArgument, "node ids begin with 1"};
  if (is_removed(view, member.id)) {
    return Error{ErrorCode::kInvalidArgument,
                 fmt::format("id {} was removed from the cluster earlier, and ids are never reused; choose a new one",
                             member.id)};
  }
  if (const std::optional<Member> known = find_member(view, member.id)) {
    return Error{ErrorCode::kInvalidArgument,
                 fmt::format("{} is a member already; remove it first, or choose another id. If it has moved: CALL "
                             "db.bolt.updateRaftNode",
                             describe(*known))};
  }
  return check_free_address(view, member);
}

// addRaftNode of a learner: it becomes a voter when it has caught up.
bool is_promotion(const std::optional<Member>& known, const Member& wanted) {
  return known && !wanted.learner && known->learner && known->ip == wanted.ip && known->bolt_port == wanted.bolt_port &&
         known->bolt_raft_port == wanted.bolt_raft_port;
}

Status check_removal(const graph::GraphView& view, raft::MemberId id) {
  if (!find_member(view, id))
    return Error{ErrorCode::kInvalidArgument, fmt::format("node {} is not a member of this cluster", id)};
  raft::Configuration configuration = configuration_of(members_of(view));
  if (configuration.voters.size() != 1 || configuration.voters[0] != id) return {};
  return Error{ErrorCode::kInvalidArgument, fmt::format("node {} is the last voter: without it nothing could be "
                                                        "decided; add another node first and wait until it votes",
                                                        id)};
}

// A member that is stopping, or is being removed, still stores entries, but reports that it is neither ready nor
// serving.
bool is_leaving(const ReplicaStatus& status, raft::MemberId id) {
  return std::ranges::count(status.not_serving, id) != 0 &&
         (id == status.self || std::ranges::count(status.not_ready, id) != 0);
}

}  // namespace

MembershipChanges::MembershipChanges(Options options, RaftDriver& driver, const Chain& chain, Lane& lane,
                                     StatusBoard& board, LeadershipTransfer& transfer, PeerDirectory& directory,
                                     PeerReports& reports, const env::Clock& clock, env::RoleHandle raft_role,
                                     env::RoleHandle apply_role)
    : options_(options),
      driver_(driver),
      chain_(chain),
      lane_(lane),
      board_(board),
      transfer_(transfer),
      directory_(directory),
      reports_(reports),
      clock_(clock),
      role_(std::move(raft_role)),
      apply_role_(std::move(apply_role)) {}

// ---- changes

// A removed voter reports nothing any more. A majority of the others still overlaps every former majority.
bool MembershipChanges::last_change_settled() const {
  if (last_change_ == 0) return true;
  size_t voters = 0, applied = 0;
  for (raft::MemberId id : voters_before_) {
    if (board_.is_removed(id)) continue;
    ++voters;
    if (id == options_.self || reports_.applied(id) >= last_change_) ++applied;
  }
  return voters == 0 || applied * 2 > voters;
}

void MembershipChanges::submit_change(SystemJob::Work work, std::optional<ConfigurationChange> change, Done done) {
  Status serving = board_.check_serving();
  if (!serving.ok()) return done(std::move(serving));
  role_.post([this, work = std::move(work), change, done = std::move(done)]() mutable {
    if (!driver_.leads()) return done(board_.not_leader_error());
    if (in_flight_) return done(change_in_flight_error());
    in_flight_ = true;
    try_change(std::move(work), change, clock_.monotonic() + kChangeTimeout + board_.latency().election(),
               [this, done = std::move(done)](Status status) {
                 role_.post([this, status = std::move(status), done]() mutable {
                   in_flight_ = false;
                   done(std::move(status));
                 });
               });
  });
}

// Waits until a majority of the voters from before the last change has applied it.
void MembershipChanges::try_change(SystemJob::Work work, std::optional<ConfigurationChange> change,
                                   env::Duration deadline, Done done) {
  GRAFT_CHECK(role_.is_current() && in_flight_);
  if (!driver_.leads()) return done(board_.not_leader_error());
  if (change && (!last_change_settled() || driver_.status().pending_change)) {
    if (clock_.monotonic() >= deadline) return done(change_in_flight_error());
    role_.post_after(options_.tick_interval,
                     [this, work = std::move(work), change, deadline, done = std::move(done)]() mutable {
                       try_change(std::move(work), change, deadline, std::move(done));
                     });
    return;
  }
  lane_.submit(std::make_shared<SystemJob>(std::move(work), change,
                                           [this, done = std::move(done)](const Result<raft::LogIndex>& index) {
                                             if (!index.ok()) return done(index.error());
                                             // The change is applied and Raft notified; a task posted now runs after
                                             // that.
                                             apply_role_.post([done] { done(Status()); });
                                           }));
}

void MembershipChanges::add(Member member, Done done) {
  Status serving = board_.check_serving();
  if (!serving.ok()) return done(std::move(serving));
  if (!board_.leads()) return done(board_.not_leader_error());
  member.incarnation.clear();
  member.promoting = !member.learner;
  std::optional<Member> known = find_member(graph::GraphView(chain_.applied().version), member.id);
  if (is_promotion(known, member)) {
    auto promote = [id = member.id](graph::GraphTransaction& transaction) -> Status {
      std::optional<Member> learner = find_member(transaction.view(), id);
      if (!learner) return Error{ErrorCode::kInvalidArgument, fmt::format("node {} is not a member any more", id)};
      learner->learner = false;
      learner->promoting = true;
      set_member(transaction, *learner);
      return {};
    };
    return submit_change(std::move(promote), std::nullopt, std::move(done));
  }
  auto add = [member](graph::GraphTransaction& transaction) -> Status {
    GRAFT_TRY(check_new_member(transaction.view(), member));
    set_member(transaction, member);
    return {};
  };
  submit_change(std::move(add), ConfigurationChange{raft::ChangeKind::kAddLearner, member.id}, std::move(done));
}

// A member can forward its clients' work only while it is a member, so the removal comes after their departure.
void MembershipChanges::remove(const RemovalRequest& request, Done done) {
  check_removable(request.id, request.force, [this, request, done = std::move(done)](const Status& removable) {
    if (!removable.ok()) return done(removable);
    if (request.id == options_.self) return remove_self(request, done);
    departures_.begin(request, std::bind_front(&MembershipChanges::remove_departed, this, request), done);
  });
}

// Reports a success on the raft role.
void MembershipChanges::check_removable(raft::MemberId id, bool force, Done done) {
  Status possible = board_.check_serving();
  if (!possible.ok()) return done(std::move(possible));
  if (!board_.leads()) return done(board_.not_leader_error());
  possible = check_removal(graph::GraphView(chain_.applied().version), id);
  if (!possible.ok()) return done(std::move(possible));
  role_.post([this, id, force, done = std::move(done)] {
    if (force) return done(Status());
    std::vector<raft::MemberId> others = driver_.configuration().voters;
    std::erase(others, id);
    // A member that has just started looks like one that leaves, until its next report.
    const auto stays = [this, keeps_up = transfer_.keeps_up()](raft::MemberId voter) {
      return keeps_up(voter) && !is_leaving(board_.status(), voter);
    };
    reports_.listen_for(std::move(others), stays, board_.latency().request(),
                        [this, id, done](const PeerReports::Unavailable& unavailable) {
                          done(check_majority_without(id, unavailable));
                        });
  });
}

// Checks again, because other voters may have failed during the departure.
void MembershipChanges::remove_departed(const RemovalRequest& request, Done done) {
  check_removable(request.id, request.force, [this, request, done = std::move(done)](const Status& removable) {
    if (!removable.ok()) return done(removable);
    auto remove = [request](graph::GraphTransaction& transaction) -> Status {
      GRAFT_TRY(request.check_wanted());
      GRAFT_TRY(check_removal(transaction.view(), request.id));
      replication::remove_member(transaction, request.id);
      return {};
    };
    submit_change(std::move(remove), ConfigurationChange{raft::ChangeKind::kRemove, request.id}, done);
  });
}

Status MembershipChanges::check_majority_without(raft::MemberId id, const PeerReports::Unavailable& unavailable) const {
  std::vector<raft::MemberId> left = driver_.configuration().voters;
  if (std::erase(left, id) == 0) return {};  // a learner
  // The status lags by seconds behind a member's death, so the voters have also been asked just now.
  const ReplicaStatus status = board_.status();
  std::vector<raft::MemberId> missed;
  for (raft::MemberId voter : left) {
    if (!status.takes_entries(voter) || is_leaving(status, voter) || std::ranges::count(unavailable, voter) != 0)
      missed.push_back(voter);
  }
  if ((left.size() - missed.size()) * 2 > left.size()) return {};
  return Error{
      ErrorCode::kInvalidArgument,
      fmt::format(
          "without node {0} there would be no majority: of the {1} voters left {2} would not answer, could not write "
          "or would have stopped "
          "(node {3}), "
          "and nothing could be written any more. Bring node {3} back, or remove it first: "
          "CALL db.bolt.removeRaftNode({4}). CALL db.bolt.removeRaftNode({0}, true) removes it without this check",
          id, left.size(), missed.size(), fmt::join(missed, ", "), missed.empty() ? 0 : missed.front())};
}

void MembershipChanges::remove_self(const RemovalRequest& request, Done done) {
  transfer_.request(0, "this member is being removed", [this, request, done = std::move(done)](Status transferred) {
    if (!transferred.ok()) return done(std::move(transferred));
    departures_.begin(request, std::bind_front(&MembershipChanges::ask_for_own_removal, this, request.force), done);
  });
}

void MembershipChanges::ask_for_own_removal(bool force, const Done& done) {
  const bool asked = directory_.call(board_.leader(), CallKind::kRemove, encode_removal(options_.self, force),
                                     [done](const Result<std::string>& answer) {
                                       if (!answer.ok()) return done(answer.error());
                                       if (answer->empty()) return done(Status());
                                       done(Error{ErrorCode::kUnavailable, *answer});
                                     });
  if (!asked) done(board_.not_leader_error());
}

void MembershipChanges::hold_format(bool held, Done done) {
  auto hold = [held](graph::GraphTransaction& transaction) -> Status {
    set_format_held(transaction, held);
    return {};
  };
  submit_change(std::move(hold), std::nullopt, std::move(done));
}

// ---- addresses

void MembershipChanges::change_address(Member member, Done done) {
  auto change = [member](graph::GraphTransaction& transaction) -> Status {
    std::optional<Member> known = find_member(transaction.view(), member.id);
    if (!known)
      return Error{ErrorCode::kInvalidArgument, fmt::format("node {} is not a member of this cluster", member.id)};
    GRAFT_TRY(check_free_address(transaction.view(), member));
    known->ip = member.ip;
    known->bolt_port = member.bolt_port;
    known->bolt_raft_port = member.bolt_raft_port;
    set_member(transaction, *known);
    return {};
  };
  // A wrong address would cut the member off, perhaps with the majority that the correction needs.
  role_.post([this, member, change = std::move(change), done = std::move(done)] {
    if (!driver_.leads() || directory_.members().size() == 1) return submit_change(change, std::nullopt, done);
    directory_.check_address(member, [this, change, done](const Status& there) {
      there.ok() ? submit_change(change, std::nullopt, done) : done(there);
    });
  });
}

// ---- registration

// Any node can claim the added id. The real one listens at the address that the administrator gave.
void MembershipChanges::answer_register(const Hello& hello, Respond respond) {
  const auto answer = [respond](const Status& done) {
    respond(encode_register_answer(RegisterAnswer{done.ok(), done.ok() ? "" : done.error().message}));
  };
  if (!chain_.leadership()) return answer(Error{ErrorCode::kNotLeader, "this member does not lead"});
  directory_.identify(hello.from, [this, hello, answer](const std::optional<Member>& record) {
    if (record) return bind(*record, hello, answer);
    answer(Error{ErrorCode::kInvalidArgument,
                 fmt::format("node {0} has to be added first, with the address at which it answers: CALL "
                             "db.bolt.addRaftNode({0}, '{1}', {2}, {3})",
                             hello.from.id, hello.from.ip, hello.from.bolt_port, hello.from.bolt_raft_port)});
  });
}

// Binds the id to the key. record: the record that the key was checked against.
void MembershipChanges::bind(const Member& record, const Hello& hello, std::function<void(Status)> done) {
  auto work = [record, key = hello.from.incarnation,
               newest_format = hello.newest_format](graph::GraphTransaction& transaction) -> Status {
    if (const FormatVersion format = cluster_format(transaction.view()); format > newest_format) {
      return Error{ErrorCode::kInvalidArgument,
                   fmt::format("the cluster writes format {}, and the program of node {} reads formats up to {}: "
                               "install the version of Graft that the other members have",
                               format, record.id, newest_format)};
    }
    std::optional<Member> member = find_member(transaction.view(), record.id);
    if (!member || member->ip != record.ip || member->bolt_raft_port != record.bolt_raft_port)
      return Error{ErrorCode::kUnavailable, fmt::format("node {} was removed or moved meanwhile", record.id)};
    if (member->incarnation == key) return {};
    if (!member->incarnation.empty()) {
      return Error{ErrorCode::kInvalidArgument,
                   fmt::format("id {} belongs to another data directory; remove node {} and add it under a new id",
                               record.id, record.id)};
    }
    member->incarnation = key;
    set_member(transaction, *member);
    return {};
  };
  env::trace(env::TraceLevel::kInfo, "replica", "{} registers with key {}", describe(record), hello.from.incarnation);
  lane_.submit(std::make_shared<SystemJob>(std::move(work), std::nullopt, [done](const Result<raft::LogIndex>& result) {
    done(result.ok() ? Status() : Status(result.error()));
  }));
}

void MembershipChanges::answer_remove(const std::string& bytes, Respond respond) {
  ByteReader reader(bytes);
  raft::MemberId id = reader.varint();
  const bool force = reader.u8() == 1;
  if (!reader.ok() || id == options_.self) return;  // a former leader asks for its own removal
  remove_departed({id, force}, [respond](Status status) { respond(status.ok() ? "" : status.error().message); });
}

// ---- learner promotion

void MembershipChanges::on_applied(raft::LogIndex index, std::vector<raft::MemberId> voters) {
  GRAFT_CHECK(role_.is_current() && index > last_change_);
  last_change_ = index;
  voters_before_ = std::move(voters);
}

void MembershipChanges::on_tick(const raft::RaftStatus& status) {
  GRAFT_CHECK(role_.is_current());
  departures_.on_tick();
  if (status.role != raft::Role::kLeader) return close_ticks_.clear();
  record_keys();
  for (const Member& member : board_.cluster().members) {
    if (!member.promoting || member.incarnation.empty()) continue;
    const auto progress = std::ranges::find(status.progress, member.id, &raft::Progress::id);
    const bool close = progress != status.progress.end() && progress->recent_active && progress->state == "Replicate" &&
                       progress->match + kCloseBehind >= status.commit;
    uint32_t& ticks = close_ticks_[member.id];
    ticks = close ? ticks + 1 : 0;
    if (ticks < kHeartbeatsClose * options_.heartbeat_ticks || in_flight_) continue;
    ticks = 0;
    promote(member.id);
  }
}

// For a cluster that predates member keys.
void MembershipChanges::record_keys() {
  if (in_flight_) return;
  const std::optional<Founders> keys = directory_.keys_to_record();
  if (!keys || !board_.check_serving().ok()) return;
  auto work = [keys = *keys](graph::GraphTransaction& transaction) -> Status {
    for (Member& member : members_of(transaction.view())) {
      const auto key = keys.find(member.id);
      if (member.incarnation.empty() || key == keys.end()) continue;
      member.incarnation = key->second;
      set_member(transaction, member);
    }
    return {};
  };
  submit_change(std::move(work), std::nullopt, [](const Status& status) {
    env::trace(env::TraceLevel::kInfo, "replica", "{}",
               status.ok() ? "all members have keys now"
                           : "the members' keys are not recorded yet: " + status.error().message);
  });
}

void MembershipChanges::promote(raft::MemberId id) {
  auto work = [id](graph::GraphTransaction& transaction) -> Status {
    std::optional<Member> learner = find_member(transaction.view(), id);
    if (!learner || !learner->promoting) return Error{ErrorCode::kInvalidArgument, "nothing to promote"};
    learner->promoting = false;
    set_member(transaction, *learner);
    return {};
  };
  submit_change(std::move(work), ConfigurationChange{raft::ChangeKind::kAddVoter, id}, [id](const Status& status) {
    if (!status.ok())
      env::trace(env::TraceLevel::kInfo, "replica", "node {} does not vote yet: {}", id, status.error().message);
  });
}

}  // namespace graft::replication
