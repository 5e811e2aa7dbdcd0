#include "replication/recovery/healing.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/codec.h"
#include "env/checked_text.h"
#include "env/printable.h"
#include "replication/members/member_records.h"

namespace graft::replication {
namespace {

constexpr std::string_view kHealingMagic = "graft healing 1";
constexpr std::string_view kMemberListMagic = "graft members 1";

std::string hex_of(std::string_view bytes) {
  std::string out;
  for (char c : bytes) out += fmt::format("{:02x}", static_cast<unsigned char>(c));
  return out;
}

bool bytes_of_hex(std::string_view hex, std::string* out) {
  auto digit = [](char c) { return c >= '0' && c <= '9' ? c - '0' : c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1; };
  if (hex.size() % 2 != 0) return false;
  for (size_t i = 0; i < hex.size(); i += 2) {
    int high = digit(hex[i]);
    int low = digit(hex[i + 1]);
    if (high < 0 || low < 0) return false;
    out->push_back(static_cast<char>(high * 16 + low));
  }
  return true;
}

Error malformed_heal(const char* what) {
  return {ErrorCode::kInvalidArgument, std::string("malformed ") + what + " about healing"};
}

bool read_member(ByteReader* reader, Member* member) {
  auto decoded = decode_member(reader->bytes());
  if (!reader->ok() || !decoded.ok()) return false;
  *member = std::move(*decoded);
  return true;
}

void add_member_lines(const std::vector<Member>& members, env::TextLines* lines) {
  for (const Member& member : members) lines->emplace_back("member", hex_of(encode_member(member)));
}

Result<std::vector<Member>> members_in_lines(const env::TextLines& lines) {
  std::vector<Member> members;
  for (const auto& [key, value] : lines) {
    if (key != "member") continue;
    std::string bytes;
    if (!bytes_of_hex(value, &bytes)) return Error{ErrorCode::kCorruption, "a member's record is malformed"};
    GRAFT_TRY_ASSIGN(Member member, decode_member(bytes));
    members.push_back(std::move(member));
  }
  return members;
}

}  // namespace

std::string encode_healing_note(const HealingNote& note) {
  std::string reason = note.reason;
  std::replace(reason.begin(), reason.end(), '\n', ' ');
  env::TextLines lines{{"reason", reason}, {"aside", note.aside}};
  if (note.log_kept) lines.emplace_back("log", "kept");
  add_member_lines(note.members, &lines);
  return env::encode_checked_text(kHealingMagic, lines);
}

Result<HealingNote> decode_healing_note(std::string_view text) {
  GRAFT_TRY_ASSIGN(env::TextLines lines, env::decode_checked_text(kHealingMagic, text));
  HealingNote note;
  for (const auto& [key, value] : lines) {
    if (key == "reason") note.reason = value;
    if (key == "aside") note.aside = value;
    if (key == "log") note.log_kept = value == "kept";
  }
  GRAFT_TRY_ASSIGN(note.members, members_in_lines(lines));
  return note;
}

std::string encode_member_list(const std::vector<Member>& members) {
  env::TextLines lines;
  add_member_lines(members, &lines);
  return env::encode_checked_text(kMemberListMagic, lines);
}

Result<std::vector<Member>> decode_member_list(std::string_view text) {
  GRAFT_TRY_ASSIGN(const env::TextLines lines, env::decode_checked_text(kMemberListMagic, text));
  return members_in_lines(lines);
}

std::string encode_heal_request(const HealRequest& request) {
  std::string out;
  if (!request.before_log) return out;
  ByteWriter writer(&out);
  writer.varint(request.before_log->term);
  writer.varint(request.before_log->index);
  return out;
}

Result<HealRequest> decode_heal_request(std::string_view bytes) {
  if (bytes.empty()) return HealRequest{};
  ByteReader reader(bytes);
  raft::LogEnd before_log;
  before_log.term = reader.varint();
  before_log.index = reader.varint();
  if (!reader.ok()) return malformed_heal("request");
  return HealRequest{before_log};
}

std::string encode_heal_answer(const HealAnswer& answer) {
  std::string out;
  ByteWriter writer(&out);
  writer.u8(static_cast<uint8_t>(answer.kind));
  writer.bytes(answer.text);
  writer.bytes(encode_member(answer.self));
  writer.varint(answer.members.size());
  for (const Member& member : answer.members) writer.bytes(encode_member(member));
  writer.varint(answer.index);
  writer.varint(answer.term);
  writer.bytes(answer.data);
  if (answer.lack != HealAnswer::Lack::kNone) writer.u8(static_cast<uint8_t>(answer.lack));
  return out;
}

Result<HealAnswer> decode_heal_answer(std::string_view bytes) {
  ByteReader reader(bytes);
  HealAnswer answer;
  uint8_t kind = reader.u8();
  if (kind < 1 || kind > 3) return malformed_heal("answer");
  answer.kind = static_cast<HealAnswer::Kind>(kind);
  answer.text = env::printable(reader.bytes());
  if (!read_member(&reader, &answer.self)) return malformed_heal("answer");
  uint64_t count = reader.varint();
  for (uint64_t i = 0; i < count; ++i) {
    Member member;
    if (!read_member(&reader, &member)) return malformed_heal("answer");
    answer.members.push_back(std::move(member));
  }
  answer.index = reader.varint();
  answer.term = reader.varint();
  answer.data = reader.bytes();
  const uint8_t lack = reader.ok() && reader.remaining() != 0 ? reader.u8() : 0;
  if (lack <= static_cast<uint8_t>(HealAnswer::Lack::kEntries)) answer.lack = static_cast<HealAnswer::Lack>(lack);
  if (!reader.ok()) return malformed_heal("answer");
  return answer;
}

}  // namespace graft::replication
