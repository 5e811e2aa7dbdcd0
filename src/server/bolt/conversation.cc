#include "server/bolt/conversation.h"

#include <algorithm>

#include "base/error_detail.h"
#include "server/bolt/messages.h"
#include "server/bolt/value_codec.h"

namespace graft::server {

using graph::Value;

namespace bolt_request {
namespace {

Value extra(const Options& options) {
  graph::Map map = options.more;
  if (!options.database.empty()) map.emplace_back("db", Value::string(options.database));
  if (!options.bookmark.empty()) map.emplace_back("bookmarks", Value::list({Value::string(options.bookmark)}));
  if (options.read_only) map.emplace_back("mode", Value::string("r"));
  return Value::map(std::move(map));
}

Value routing(std::string_view address) { return Value::map({{"address", Value::string(address)}}); }

}  // namespace

std::string hello(std::string_view agent, std::string_view routing_address) {
  graph::Map map{{"user_agent", Value::string(agent)}, {"bolt_agent", Value::map({{"product", Value::string(agent)}})}};
  if (!routing_address.empty()) map.emplace_back("routing", routing(routing_address));
  return encode_request("HELLO", {Value::map(std::move(map))});
}
std::string logon(std::string_view user, std::string_view password) {
  return encode_request("LOGON", {Value::map({{"scheme", Value::string("basic")},
                                              {"principal", Value::string(user)},
                                              {"credentials", Value::string(password)}})});
}
std::string logon_by_token(std::string_view token) {
  return encode_request("LOGON",
                        {Value::map({{"scheme", Value::string("bearer")}, {"credentials", Value::string(token)}})});
}

std::string route(std::string_view routing_address, const Options& options) {
  const Value bookmarks = options.bookmark.empty() ? Value::list({}) : Value::list({Value::string(options.bookmark)});
  return encode_request("ROUTE", {routing(routing_address), bookmarks, extra({.database = options.database})});
}
std::string begin(const Options& options) { return encode_request("BEGIN", {extra(options)}); }
std::string run(std::string_view statement, graph::Map parameters, const Options& options) {
  return encode_request("RUN", {Value::string(statement), Value::map(std::move(parameters)), extra(options)});
}
std::string pull(int64_t rows) { return encode_request("PULL", {Value::map({{"n", Value::integer(rows)}})}); }
std::string commit() { return encode_request("COMMIT", {}); }
std::string rollback() { return encode_request("ROLLBACK", {}); }
std::string reset() { return encode_request("RESET", {}); }

}  // namespace bolt_request

Result<BoltReply> BoltReply::decode(std::string_view message) {
  PackReader in(message);
  const auto tag = static_cast<ReplyTag>(in.next().tag);
  DecodeLimits limits = kReplyLimits;
  GRAFT_TRY_ASSIGN(Value body, tag == ReplyTag::kIgnored ? Value::map({}) : decode_value(&in, &limits));
  if (body.type() != (tag == ReplyTag::kRecord ? graph::ValueType::kList : graph::ValueType::kMap))
    return Error{ErrorCode::kUnavailable, "a malformed answer"};
  return BoltReply{tag, std::move(body)};
}

std::string_view BoltReply::text(std::string_view key) const {
  const Value* field = body.find(key);
  return field != nullptr && field->type() == graph::ValueType::kString ? field->as_string() : "";
}

// Bolt 5.7 renamed `code` to `neo4j_code`.
std::string_view BoltReply::status() const { return text(body.find("neo4j_code") ? "neo4j_code" : "code"); }

Error BoltReply::error() const {
  Error error{ErrorCode::kInternal, std::string(text("message"))};
  for (int code = static_cast<int>(ErrorCode::kAlreadyCommitted); code >= 0; --code) {
    if (neo4j_status(static_cast<ErrorCode>(code)) == status()) error.code = static_cast<ErrorCode>(code);
  }
  error.effect = usual_effect(error.code);  // all that another product says
  if (const Value* record = body.find(kDiagnosticRecord);
      record != nullptr && record->type() == graph::ValueType::kMap) {
    const BoltReply facts{tag, *record};
    error.detail = detail_named(facts.text(kDetailKey));
    error.effect = std::max(error.effect, effect_named(facts.text(kEffectKey)));
  }
  return error;
}

BoltConversation::BoltConversation(BoltVersion version)
    : version_awaited_{0, 0, static_cast<char>(version.minor), static_cast<char>(version.major)},
      output_("\x60\x60\xB0\x17" + version_awaited_ + std::string(3 * kVersionBytes, '\0')) {
  reader_.set_limit(size_t{1} << 30);  // the server limits the size of its messages
}

Status BoltConversation::receive(std::string_view bytes) {
  const std::string_view version = bytes.substr(0, version_awaited_.size());
  if (!version_awaited_.starts_with(version))
    return Error{ErrorCode::kUnavailable, "it does not speak the client's version of Bolt"};
  version_awaited_.erase(0, version.size());
  std::vector<std::string> whole;
  if (!reader_.feed(bytes.substr(version.size()), &whole).ok())
    return Error{ErrorCode::kUnavailable, "it sent a message that is too long"};
  std::ranges::move(whole, std::back_inserter(replies_));
  return {};
}

std::string BoltConversation::take_reply() {
  GRAFT_CHECK(has_reply());
  std::string reply = std::move(replies_.front());
  replies_.pop_front();
  return reply;
}

}  // namespace graft::server
