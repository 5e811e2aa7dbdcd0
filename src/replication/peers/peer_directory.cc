#include "replication/peers/peer_directory.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "env/trace.h"

namespace graft::replication {
namespace {

constexpr size_t kMaxIntroduced = 64;
constexpr size_t kMaxChecks = 64;  // concurrent checks per address
constexpr env::Duration kAskOthersAgain = std::chrono::seconds(1);
constexpr env::Duration kFindKeysAgain = std::chrono::milliseconds(200);

}  // namespace

Member PeerDirectory::self() const {
  Member self = self_;
  self.incarnation = identity_.incarnation;
  return self;
}

std::vector<Member> PeerDirectory::recorded() const {
  std::vector<Member> members = board_.cluster().members;
  forget_formers(identity_, &members);
  return members;
}

std::vector<Member> PeerDirectory::members() const {
  GRAFT_CHECK(role_.is_current());
  std::vector<Member> members = recorded();
  if (members.empty()) members = joined_;
  // The first founder may connect before this node has founded too: by then every founder has noted all of them.
  if (members.empty()) members = listed_;
  complete(&members, identity_.founders);
  for (Member& member : members) {
    const auto introduced = introduced_.find(member.id);
    if (member.incarnation.empty() && introduced != introduced_.end())
      member.incarnation = introduced->second.incarnation;
  }
  return members;
}

std::optional<Member> PeerDirectory::find(raft::MemberId id) const {
  const std::vector<Member> known = members();
  if (const Member* member = find_member(known, id)) return *member;
  const auto introduced = introduced_.find(id);
  return introduced == introduced_.end() ? std::nullopt : std::optional(introduced->second);
}

void PeerDirectory::update() {
  for (const raft::MemberId id : board_.cluster().removed) {
    introduced_.erase(id);
    transport_->disconnect(id);  // it reconnects and learns why it is refused
  }
  for (const Member& member : recorded()) {  // the replicated state now identifies it
    const auto introduced = introduced_.find(member.id);
    if (introduced == introduced_.end() || member.incarnation.empty()) continue;
    if (member.incarnation != introduced->second.incarnation) transport_->disconnect(member.id);
    introduced_.erase(introduced);
  }
  std::vector<Member> known = members();
  for (const auto& [id, member] : introduced_) {
    if (find_member(known, id) == nullptr) known.push_back(member);
  }
  transport_->set_peers(known);
  find_keys();
}

// ---- identifying peers

std::string unknown_key(raft::MemberId id) {
  return fmt::format(
      "node {0} is not known here with this key; if its data directory was emptied or exchanged, remove "
      "the node with CALL db.bolt.removeRaftNode({0}), empty its directory and add it under a new id "
      "with db.bolt.addRaftNode; but if the other members were restored from older files, keep that directory, because "
      "it may have writes that they lack",
      id);
}

bool PeerDirectory::is_member(const Member& sender) const {
  const std::optional<Member> member = find(sender.id);
  return member && !member->incarnation.empty() && member->incarnation == sender.incarnation &&
         !board_.is_removed(sender.id);
}

std::optional<Refusal> PeerDirectory::judge(const Hello& hello) {
  const raft::MemberId id = hello.from.id;
  if (board_.is_removed(id)) {
    return Refusal{RefusalCode::kRemoved,
                   fmt::format("node {} was removed from the cluster; add it again under a new id, "
                               "with an empty directory, by CALL db.bolt.addRaftNode",
                               id)};
  }
  if (is_member(hello.from)) return std::nullopt;
  const std::optional<Member> member = find(id);
  const bool bound = member && !member->incarnation.empty();
  if (!bound && ask_others(hello.from))
    return Refusal{RefusalCode::kNotReady, fmt::format("other members are being asked who node {} is", id)};
  return Refusal{RefusalCode::kUnknownMember, unknown_key(id)};
}

// A node that our state does not know may have been added by entries that this member has not seen. It may lead by now,
// and then those entries can come from nobody else. Its own claims are not trusted: it must be identified by members
// whose keys are known here, or by the administrator, who lists it in bolt_raft_init_peers. False: they have been
// asked.
bool PeerDirectory::ask_others(const Member& unknown) {
  if (answers_awaited_ > 0) return true;
  if (asked_lately_ || identity_.cluster_id.empty()) return false;
  asked_lately_ = true;
  role_.post_after(kAskOthersAgain, [this] { asked_lately_ = false; });
  for (const Member& member : members()) {
    if (member.id == self_.id || member.incarnation.empty()) continue;
    ++answers_awaited_;
    transport_->call(member, CallKind::kProbe, "", [this](const Result<std::string>& bytes) {
      --answers_awaited_;
      const Result<ProbeAnswer> answer = bytes.ok() ? decode_probe_answer(*bytes) : Result<ProbeAnswer>(bytes.error());
      if (answer.ok() && answer->cluster_id == identity_.cluster_id) learn(answer->members);
    });
  }
  const Member* listed = find_member(listed_, unknown.id);
  if (listed == nullptr) return answers_awaited_ > 0;
  ++answers_awaited_;
  transport_->find_key({listed->ip, listed->bolt_raft_port}, [this, listed](const Result<std::string>& key) {
    --answers_awaited_;
    if (!key.ok()) return;
    Member member = *listed;
    member.incarnation = *key;
    learn({member});
  });
  return true;
}

void PeerDirectory::learn(const std::vector<Member>& members) {
  if (introduce(members)) update();
}

bool PeerDirectory::introduce(const std::vector<Member>& members) {
  const std::vector<Member> known = this->members();
  bool news = false;
  for (const Member& member : members) {
    const Member* ours = find_member(known, member.id);
    if (member.incarnation.empty() || (ours != nullptr && !ours->incarnation.empty())) continue;
    if (board_.is_removed(member.id) || introduced_.size() >= kMaxIntroduced) continue;
    if (!introduced_.emplace(member.id, member).second) continue;
    news = true;
    env::trace(env::TraceLevel::kInfo, "peers", "{} has the key {}, which the state does not say yet", describe(member),
               member.incarnation);
  }
  return news;
}

// ---- clusters that predate member keys

// As at a first start, each member has the key that is found at its address, until all of them are recorded.
void PeerDirectory::find_keys() {
  std::vector<Member> members = board_.cluster().members;
  std::erase_if(members, [](const Member& member) { return member.incarnation.empty(); });
  if (finding_keys_ || !forget_formers(identity_, &members)) return;
  finding_keys_ = true;
  role_.post_after(kFindKeysAgain, [this] {
    finding_keys_ = false;
    find_keys();
  });
  for (Member& member : members) {
    if (member.id == self_.id || introduced_.contains(member.id)) continue;
    transport_->find_key({member.ip, member.bolt_raft_port}, [this, member](const Result<std::string>& key) mutable {
      if (!key.ok()) return;
      member.incarnation = *key;
      learn({member});
    });
  }
}

std::optional<Founders> PeerDirectory::keys_to_record() const {
  if (identity_.former.empty()) return std::nullopt;
  std::vector<Member> members = board_.cluster().members;
  std::erase_if(members, [](const Member& member) { return member.incarnation.empty(); });
  if (!forget_formers(identity_, &members)) return std::nullopt;
  Founders keys{{self_.id, identity_.incarnation}};
  for (const auto& [id, member] : introduced_) keys[id] = member.incarnation;
  const bool all = std::ranges::all_of(members, [&](const Member& member) { return keys.contains(member.id); });
  return all ? std::optional(keys) : std::nullopt;
}

// ---- identifying callers

void PeerDirectory::identify(const Member& sender, Identified done) {
  GRAFT_CHECK(role_.is_current());
  const std::optional<Member> record = find(sender.id);
  if (!record || record->incarnation == sender.incarnation) return done(record);
  const env::Address address{record->ip, record->bolt_raft_port};
  std::vector<Check>& checks = checks_[address.to_string()];
  if (checks.size() >= kMaxChecks) return done(std::nullopt);
  checks.push_back({*record, sender.incarnation, std::move(done)});
  if (checks.size() > 1) return;  // the same answer serves all
  transport_->find_key(address,
                       [this, name = address.to_string()](const Result<std::string>& key) { checked(name, key); });
}

void PeerDirectory::check_address(const Member& moved, std::function<void(Status)> done) {
  GRAFT_CHECK(role_.is_current());
  const std::optional<Member> record = find(moved.id);
  if (!record || record->incarnation.empty()) return done({});
  const env::Address address{moved.ip, moved.bolt_raft_port};
  transport_->find_key(address, [record, address, done = std::move(done)](const Result<std::string>& key) {
    if (key.ok() && *key == record->incarnation) return done({});
    done(Error{ErrorCode::kInvalidArgument,
               fmt::format("node {} does not answer at {} ({}); start it there first", record->id, address.to_string(),
                           key.ok() ? "another node does" : key.error().message)});
  });
}

void PeerDirectory::checked(const std::string& address, const Result<std::string>& key) {
  const auto checks = checks_.extract(address);
  for (const Check& check : checks.mapped()) {
    const bool same = key.ok() && *key == check.key;
    check.done(same ? std::optional(check.record) : std::nullopt);
  }
}

ProbeAnswer PeerDirectory::answer_probe(raft::MemberId asker, bool identified) const {
  const ClusterView cluster = board_.cluster();
  if (!identified) {
    ProbeAnswer answer{.state = ProbeState::kMember, .self = self()};
    if (board_.is_removed(asker)) answer.standing = Standing::kRemoved;
    return answer;
  }
  if (cluster.record.id.empty()) {  // founded, and genesis is not applied yet
    ProbeAnswer answer;
    answer.state = ProbeState::kFounded;
    answer.self = self();
    answer.peers = listed_;
    answer.founders = identity_.founders;
    return answer;
  }
  const std::vector<Member> known = members();
  std::optional<Member> leader;
  if (const Member* member = find_member(known, board_.leader())) leader = *member;
  return answer_as_member(self(), cluster.record.id, known, cluster.removed, leader, asker);
}

bool PeerDirectory::call(raft::MemberId to, CallKind kind, std::string request,
                         std::function<void(Result<std::string>)> done) const {
  const std::vector<Member> known = members();
  const Member* member = find_member(known, to);
  if (!member || to == self_.id) return false;
  transport_->call(*member, kind, std::move(request), std::move(done));
  return true;
}

}  // namespace graft::replication
