#include "tools/backup/recovery_steps.h"

#include <fmt/format.h>

#include "replication/members/member_records.h"

namespace graft::tools {

std::string steps_after_recovery(const std::vector<replication::Member>& members, raft::MemberId survivor, bool fence) {
  constexpr const char* kStart =
      "Start the server: it founds a new cluster of one. Point the applications at it, and restart them.\n";
  const replication::Member* own = replication::find_member(members, survivor);
  if (own == nullptr || members.size() == 1) return kStart;
  std::vector<std::string> peers;
  std::string calls;
  for (const replication::Member& member : members) {
    peers.push_back(
        fmt::format(R"(       {{"bolt_raft_node_id": {}, "ip": "{}", "bolt_raft_port": {}, "bolt_port": {}}})",
                    member.id, member.ip, member.bolt_raft_port, member.bolt_port));
    if (member.id == survivor) continue;
    calls +=
        fmt::format("     CALL db.bolt.{}({}, '{}', {}, {})\n", member.learner ? "addRaftLearnerNode" : "addRaftNode",
                    member.id, member.ip, member.bolt_port, member.bolt_raft_port);
  }
  std::string text = fence ? "Former members that return will refuse writes once they reach the new cluster.\n"
                           : "Former members are not fenced: if a majority of them returns, it takes writes too.\n";
  text += fmt::format(
      "\nNext steps (in a drill, only start the server):\n"
      "1. {}"
      "2. Stop all other former members, and move their data directories aside.\n"
      "3. Put this list into their lgraph.json, with new addresses for machines that you replace. With a list that\n"
      "   lacks node {}, they would found a second, empty cluster.\n"
      "     \"bolt_raft_init_peers\": [\n{}\n     ]\n"
      "4. Start them, and add them on node {}. After each call, wait until db.bolt.listRaftHealth() shows\n"
      "   the added member as up, and a voter as a follower.\n{}",
      kStart, survivor, fmt::join(peers, ",\n"), survivor, calls);
  if (!own->learner) return text;
  return text + fmt::format(
                    "5. Node {0} now votes too. To return to the former voters, point the applications at them,\n"
                    "   and remove node {0}. Then add a standby with an empty directory and a new id.\n"
                    "     CALL db.bolt.removeRaftNode({0})\n",
                    survivor);
}

}  // namespace graft::tools
