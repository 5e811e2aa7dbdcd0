#pragma once

// How a member that can no longer vouch for its pages or its log recovers: docs/internals/adr/0007-healing.md.
//
//   damage is found
//     ─> a durable note in the data directory; the damaged files are moved aside        MemberFiles
//     ─> the other members are asked (kHeal) until one offers a snapshot                SnapshotSearch, HealOffers
//     ─> received, made current, the note is removed: a member as before                SnapshotExchange
//
//                  the log is whole                          the log is lost
//   meanwhile      it votes and appends (RunningMember)      no Raft node runs (Healer)
//   the snapshot   any member's that reaches the log         the leader's, with all that it may have acknowledged
//
// A crash at any step leaves the note, and the next start begins again.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "raft/log_end.h"
#include "replication/members/member.h"

namespace graft::replication {

// The file `healing`.
struct HealingNote {
  std::string reason;           // human-readable
  std::string aside;            // name of the directory that the damaged files are moved to
  std::vector<Member> members;  // last known; asked in addition to bolt_raft_init_peers
  bool log_kept = false;        // only the pages are given up
  bool operator==(const HealingNote&) const = default;
};
std::string encode_healing_note(const HealingNote& note);
Result<HealingNote> decode_healing_note(std::string_view text);

// The file `members`: whom a member asks that has lost the pages with this list.
std::string encode_member_list(const std::vector<Member>& members);
Result<std::vector<Member>> decode_member_list(std::string_view text);

// The request of CallKind::kHeal. A program that does not read it answers as if the log were lost, which is safe.
struct HealRequest {
  std::optional<raft::LogEnd> before_log;  // the entry that precedes the asker's log; nothing: the log is lost
};
std::string encode_heal_request(const HealRequest& request);
Result<HealRequest> decode_heal_request(std::string_view bytes);

// The answer to CallKind::kHeal.
struct HealAnswer {
  enum class Kind : uint8_t { kOffer = 1, kLater = 2, kRemoved = 3 };
  // Why waiting for the responder is in vain. kEntries: neither its pages nor its log reach the asker's log.
  enum class Lack : uint8_t { kNone = 0, kPages = 1, kLog = 2, kEntries = 3 };
  Kind kind = Kind::kLater;
  std::string text;             // failure reason
  Member self;                  // the responder
  std::vector<Member> members;  // as known to the responder; sent only to members
  raft::LogIndex index = 0;     // kOffer: from the snapshot's descriptor
  raft::Term term = 0;
  std::string data;
  Lack lack = Lack::kNone;  // kLater; with kEntries, `index` is what the responder has applied
};
std::string encode_heal_answer(const HealAnswer& answer);
Result<HealAnswer> decode_heal_answer(std::string_view bytes);

}  // namespace graft::replication
