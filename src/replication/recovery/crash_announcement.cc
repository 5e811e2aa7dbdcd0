#include "replication/recovery/crash_announcement.h"

#include <algorithm>

#include "replication/health/quarantine.h"
#include "replication/peers/peer_call.h"
#include "replication/recovery/data_directory.h"

namespace graft::replication {
namespace {

// The announcer only makes calls, and accepts no connections.
class CallingPeer final : public PeerHandler {
  std::optional<Refusal> judge(const Hello&) override { return Refusal{}; }
  void on_message(raft::MemberId, std::string) override {}
  void on_peer_applied(raft::MemberId, raft::LogIndex) override {}
  void on_peer_connected(raft::MemberId) override {}
  void on_peer_unreachable(raft::MemberId, Direction, const Error&) override {}
  void on_peer_refused(raft::MemberId, const Refusal&) override {}
  void on_peer_congested(raft::MemberId, bool) override {}
  void on_call(CallKind, const Hello&, std::string, Respond) override {}
  void on_snapshot_connection(const Hello&, std::shared_ptr<FrameChannel>) override {}
};

}  // namespace

Status announce_crash(const CrashAnnouncement& announcement, const std::function<void()>& done) {
  GRAFT_CHECK(announcement.role.is_current());
  const DataDirectory directory = DataDirectory::inspect(announcement.files, announcement.directory);
  GRAFT_TRY_ASSIGN(const std::optional<Identity> identity, directory.identity());
  std::vector<Member> members = directory.member_list();
  const auto self = identity ? std::ranges::find(members, identity->id, &Member::id) : members.end();
  if (self == members.end()) return Error{ErrorCode::kNotFound, announcement.directory + " belongs to no cluster"};
  PeerOptions options{.self = *self, .cluster_secret = announcement.cluster_secret, .cluster_id = identity->cluster_id};
  options.self.incarnation = identity->incarnation;
  GRAFT_TRY_ASSIGN(options.key, directory.key(identity->incarnation));
  std::erase_if(members, [&](const Member& member) { return member.id == identity->id || member.incarnation.empty(); });
  if (members.empty()) done();

  static CallingPeer handler;
  const auto peers =
      std::make_shared<PeerShared>(options, handler, announcement.clock, announcement.transport, announcement.role);
  const std::string request =
      encode_quarantine(read_crash_record(announcement.files, announcement.directory, identity->id));
  const auto unanswered = std::make_shared<size_t>(members.size());
  for (const Member& member : members) {
    start_call(peers, member, CallKind::kQuarantine, request, [unanswered, done](const Result<std::string>&) {
      if (--*unanswered == 0) done();
    });
  }
  return {};
}

}  // namespace graft::replication
