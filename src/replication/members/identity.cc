#include "replication/members/identity.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/checksum.h"
#include "env/checked_text.h"

namespace graft::replication {
namespace {

constexpr std::string_view kIdentityMagic = "graft identity 2";
constexpr std::string_view kKeylessMagic = "graft identity 1";

Error malformed_identity(std::string_view what) {
  return Error{ErrorCode::kCorruption, fmt::format("not an identity file: {}", what)};
}

// False: unknown or malformed.
bool take_identity_line(std::string_view key, std::string_view value, Identity* identity) {
  if (key == "node") return env::parse_text_number(value, &identity->id);
  if (key == "incarnation") return identity->incarnation = value, true;
  if (key == "former") return identity->former = value, true;
  if (key == "cluster") return identity->cluster_id = value, true;
  if (key == "founded") return identity->founded = value == "1", true;
  if (key == "registered") return identity->registered = value == "1", true;
  if (key != "founder") return false;
  size_t next = value.find(' ');
  raft::MemberId id = 0;
  if (next == std::string_view::npos || !env::parse_text_number(value.substr(0, next), &id)) return false;
  identity->founders[id] = value.substr(next + 1);
  return true;
}

}  // namespace

// Text, for operators to read. The last line is a checksum of those before it.
std::string encode_identity(const Identity& identity) {
  std::string text = fmt::format("{}\nnode {}\nincarnation {}\n", kIdentityMagic, identity.id, identity.incarnation);
  if (!identity.former.empty()) text += fmt::format("former {}\n", identity.former);
  if (!identity.cluster_id.empty()) text += fmt::format("cluster {}\n", identity.cluster_id);
  for (const auto& [id, incarnation] : identity.founders) text += fmt::format("founder {} {}\n", id, incarnation);
  text += fmt::format("founded {}\nregistered {}\n", int{identity.founded}, int{identity.registered});
  text += fmt::format("checksum {:016x}\n", checksum64(text));
  return text;
}

Result<Identity> decode_identity(std::string_view text) {
  Identity identity;
  identity.has_key = text.substr(0, text.find('\n')) != kKeylessMagic;
  GRAFT_TRY_ASSIGN(const env::TextLines lines,
                   env::decode_checked_text(identity.has_key ? kIdentityMagic : kKeylessMagic, text));
  for (const auto& [key, value] : lines) {
    if (!take_identity_line(key, value, &identity)) return malformed_identity(fmt::format("{} {}", key, value));
  }
  if (identity.id == 0 || identity.incarnation.empty()) return malformed_identity("node or incarnation is missing");
  return identity;
}

bool forget_formers(const Identity& identity, std::vector<Member>* members) {
  const auto self = std::ranges::find(*members, identity.id, &Member::id);
  if (identity.former.empty() || self == members->end() || self->incarnation != identity.former) return false;
  for (Member& member : *members) member.incarnation.clear();
  self->incarnation = identity.incarnation;
  return true;
}

}  // namespace graft::replication
