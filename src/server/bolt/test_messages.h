#pragma once

// Test helpers that build Bolt requests and parse the replies.

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "server/bolt/framing.h"
#include "server/bolt/value_codec.h"

namespace graft::server {

using graph::Value;

inline std::string message(uint8_t tag, const graph::List& fields) {
  std::string bytes;
  PackWriter writer(&bytes);
  writer.structure_header(static_cast<uint8_t>(fields.size()), tag);
  for (const Value& field : fields) encode_value(field, {}, nullptr, &writer);
  return bytes;
}

inline std::string hello(graph::Map extra = {{"user_agent", Value::string("test")}}) {
  return message(0x01, {Value::map(std::move(extra))});
}
inline std::string logon(graph::Map token = {{"scheme", Value::string("none")}}) {
  return message(0x6A, {Value::map(std::move(token))});
}
inline std::string logoff() { return message(0x6B, {}); }
inline std::string goodbye() { return message(0x02, {}); }
inline std::string reset() { return message(0x0F, {}); }
inline std::string run(std::string_view text, graph::Map extra = {}, graph::Map parameters = {}) {
  return message(0x10, {Value::string(text), Value::map(std::move(parameters)), Value::map(std::move(extra))});
}
inline std::string begin(graph::Map extra = {}) { return message(0x11, {Value::map(std::move(extra))}); }
inline std::string commit() { return message(0x12, {}); }
inline std::string rollback() { return message(0x13, {}); }
// n: rows, -1: all. qid: -1: of the last result.
inline std::string pull(int64_t n = -1, int64_t qid = -1) {
  return message(0x3F, {Value::map({{"n", Value::integer(n)}, {"qid", Value::integer(qid)}})});
}
inline std::string discard(int64_t n = -1, int64_t qid = -1) {
  return message(0x2F, {Value::map({{"n", Value::integer(n)}, {"qid", Value::integer(qid)}})});
}
inline std::string route(graph::Map routing = {}, graph::Map extra = {}) {
  return message(0x66, {Value::map(std::move(routing)), Value::list({}), Value::map(std::move(extra))});
}
inline std::string telemetry(int64_t api) { return message(0x54, {Value::integer(api)}); }

// Magic and four proposals: one version, or manifest v1 and the choice that follows it.
inline std::string handshake(uint8_t major = 5, uint8_t minor = 8, uint8_t range = 8) {
  return std::string("\x60\x60\xB0\x17", 4) +
         std::string{'\0', static_cast<char>(range), static_cast<char>(minor), static_cast<char>(major)} +
         std::string(12, '\0');
}
inline std::string manifest_handshake(uint8_t major = 5, uint8_t minor = 8) {
  return std::string("\x60\x60\xB0\x17\x00\x00\x01\xFF", 8) + std::string(12, '\0') +
         std::string{'\0', '\0', static_cast<char>(minor), static_cast<char>(major), '\0'};
}

struct Answer {
  std::string_view name;
  Value value;  // metadata, or a record's list
  std::string code() const {
    const Value* code = value.find("neo4j_code");
    return code == nullptr ? "" : std::string(code->as_string());
  }
};

inline std::vector<Answer> decode_answers(std::string_view bytes) {
  constexpr std::pair<uint8_t, std::string_view> kNames[] = {
      {0x70, "SUCCESS"}, {0x71, "RECORD"}, {0x7E, "IGNORED"}, {0x7F, "FAILURE"}};
  MessageReader reader;
  reader.set_limit(1 << 24);
  std::vector<std::string> messages;
  EXPECT_TRUE(reader.feed(bytes, &messages).ok());
  std::vector<Answer> answers;
  for (const std::string& message : messages) {
    PackReader in(message);
    DecodeLimits limits;
    Answer& answer = answers.emplace_back();
    const uint8_t tag = in.next().tag;
    for (const auto& [known, name] : kNames) {
      if (known == tag) answer.name = name;
    }
    if (!in.done()) answer.value = decode_value(&in, &limits).value();
  }
  return answers;
}

// "SUCCESS RECORD*2 SUCCESS"
inline std::string names_of(const std::vector<Answer>& answers) {
  std::string text;
  for (size_t i = 0; i < answers.size();) {
    size_t end = i;
    while (end < answers.size() && answers[end].name == answers[i].name) ++end;
    if (i > 0) text += ' ';
    text += answers[i].name;
    if (end - i > 1) text += "*" + std::to_string(end - i);
    i = end;
  }
  return text;
}

}  // namespace graft::server
