#pragma once

// How a member that can no longer vouch for its log or its store recovers: docs/adr/0007-healing.md.
//
//   damage is found
//     ─> a durable note in the data directory; the damaged files are moved aside        MemberFiles
//     ─> all members are asked (kHeal) until the leader offers a snapshot               Healer
//     ─> it holds all that this member may have acknowledged                            HealOffers, on the leader
//     ─> received, made current; the log begins anew after it, with the kept vote       SnapshotExchange, MemberFiles
//     ─> the note is removed: a member as before
//
// While the note exists, no Raft node runs: the member neither votes nor acknowledges. A crash at any step leaves the
// note, and the next start begins again.

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "replication/members/member.h"

namespace graft::replication {

// The file `healing`.
struct HealingNote {
  std::string reason;           // human-readable
  std::string aside;            // name of the directory that the damaged files are moved to
  std::vector<Member> members;  // last known; asked in addition to bolt_raft_init_peers
  bool operator==(const HealingNote&) const = default;
};
std::string encode_healing_note(const HealingNote& note);
Result<HealingNote> decode_healing_note(std::string_view text);

// The answer to CallKind::kHeal.
struct HealAnswer {
  enum class Kind : uint8_t { kOffer = 1, kLater = 2, kRemoved = 3 };
  Kind kind = Kind::kLater;
  std::string text;             // failure reason
  Member self;                  // the responder
  std::vector<Member> members;  // as known to the responder; sent only to members
  raft::LogIndex index = 0;     // kOffer: from the snapshot's descriptor
  raft::Term term = 0;
  std::string data;
};
std::string encode_heal_answer(const HealAnswer& answer);
Result<HealAnswer> decode_heal_answer(std::string_view bytes);

}  // namespace graft::replication
