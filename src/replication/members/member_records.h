#pragma once

// The cluster's records about itself, inside the replicated state: its identity and its members. Change sets write them
// like any other data, so every version, checkpoint and snapshot carries its own membership.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "env/random.h"
#include "graph/read/view.h"
#include "graph/write/transaction.h"
#include "raft/raft_node.h"
#include "replication/members/format.h"
#include "replication/members/member.h"

namespace graft::replication {

std::string random_hex128(env::Random& random);  // 32 digits: an incarnation, a cluster id

// The system record of the first user; its value belongs to the authentication layer.
inline constexpr std::string_view kDefaultUserKey = "user/admin";
// That user's first record, if its password is the public one and no client has logged in with it yet.
inline constexpr std::string_view kUnusedPasswordKey = "unused-password";

struct ClusterRecord {
  std::string id;      // 32 hex digits; empty before genesis
  uint64_t epoch = 0;  // grows when the cluster is restored; bookmarks of earlier epochs are refused
};

ClusterRecord cluster_record(const graph::GraphView& view);
void set_cluster_record(graph::GraphTransaction& transaction, const ClusterRecord& record);
// Removes the cluster id, the members and the tombstones. Epoch and format stay.
void forget_cluster(graph::GraphTransaction& transaction);

// The format that the cluster writes (format.h). It never decreases.
FormatVersion cluster_format(const graph::GraphView& view);
// Reads nothing else, unlike a view: the rest may be in a format that this program does not know.
FormatVersion cluster_format(const storage::VersionRef& version);
void set_cluster_format(graph::GraphTransaction& transaction, FormatVersion format);
// A held format is not upgraded, so that members can roll back to their previous program.
bool format_held(const graph::GraphView& view);
void set_format_held(graph::GraphTransaction& transaction, bool held);

std::vector<Member> members_of(const graph::GraphView& view);  // sorted by id
std::optional<Member> find_member(const graph::GraphView& view, raft::MemberId id);
void set_member(graph::GraphTransaction& transaction, const Member& member);
// Leaves a tombstone, so that the id is never reused and a returning node learns of its removal.
void remove_member(graph::GraphTransaction& transaction, raft::MemberId id);
bool is_removed(const graph::GraphView& view, raft::MemberId id);
std::vector<raft::MemberId> removed_members(const graph::GraphView& view);

// A member that is to become a voter is a learner until it has caught up.
raft::Configuration configuration_of(const std::vector<Member>& members);

std::string encode_member(const Member& member);
Result<Member> decode_member(std::string_view bytes);

const Member* find_member(const std::vector<Member>& members, raft::MemberId id);  // null: not among them

// "node 3 (10.0.0.3, Bolt port 7687, Raft port 7688)"
std::string describe(const Member& member);

}  // namespace graft::replication
