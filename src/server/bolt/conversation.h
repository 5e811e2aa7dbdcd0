#pragma once

// The client side of the Bolt protocol, without I/O: the caller sends and receives the bytes. Not thread-safe.
//
//   talk.send(bolt_request::run("RETURN 1"));       talk.receive(bytes from the server);
//   talk.send(bolt_request::pull());                while (talk.has_reply()) use(BoltReply::decode(talk.take_reply()));
//   write(talk.take_output());

#include <deque>
#include <string>
#include <string_view>
#include <utility>

#include "graph/value/value.h"
#include "server/bolt/framing.h"
#include "server/bolt/replies.h"

namespace graft::server {

// Encoders for common Bolt 5.1 requests. Use encode_request (messages.h) for other requests.
namespace bolt_request {

struct Options {                   // transaction options
  std::string database, bookmark;  // empty: not sent
  bool read_only = false;
  graph::Map more;  // such as tx_timeout
};
// A routing client passes the address at which it reached the server as `routing_address`. Other clients pass "".
std::string hello(std::string_view agent, std::string_view routing_address = {});
std::string logon(std::string_view user, std::string_view password);
std::string logon_by_token(std::string_view token);
std::string route(std::string_view routing_address, const Options& options = {});
std::string begin(const Options& options = {});
std::string run(std::string_view statement, graph::Map parameters = {}, const Options& options = {});
std::string pull(int64_t rows = -1);
std::string commit();
std::string rollback();
std::string reset();

}  // namespace bolt_request

inline bool is_reply(std::string_view message, ReplyTag tag) {
  return message.size() > 1 && static_cast<ReplyTag>(message[1]) == tag;
}

struct BoltReply {
  // Fails with kUnavailable if the message is not a reply, and with kRequestInvalid if it contains a value that
  // decode_value does not support, such as a node or path.
  static Result<BoltReply> decode(std::string_view message);
  std::string_view text(std::string_view key) const;  // a string field of the metadata; empty if absent
  std::string_view status() const;                    // a FAILURE's status code: "Neo.ClientError..."
  Error error() const;  // a FAILURE as an Error, using the first ErrorCode that maps to its status

  ReplyTag tag = ReplyTag::kSuccess;
  graph::Value body;  // a RECORD's list of values, or the map of metadata
};

class BoltConversation {
 public:
  static constexpr size_t kVersionBytes = 4;  // the server's answer to the handshake

  // Queues a handshake that proposes only `version`. Requests may be sent before the server answers the handshake.
  explicit BoltConversation(BoltVersion version);
  void send(std::string_view request) { append_message(request, &output_); }
  std::string take_output() { return std::exchange(output_, {}); }

  // After an error the connection is of no further use.
  Status receive(std::string_view bytes);
  bool is_agreed() const { return version_awaited_.empty(); }  // the server has accepted the version
  // Each request gets any number of RECORDs and then one other reply, in the order of the requests.
  bool has_reply() const { return !replies_.empty(); }
  std::string take_reply();

 private:
  std::string version_awaited_;  // the bytes of the handshake's answer that are still expected
  std::string output_;
  MessageReader reader_;
  std::deque<std::string> replies_;
};

}  // namespace graft::server
