#pragma once

// The transport layer of a Bolt connection: handshake, framing, the request queue, replies, and back-pressure in both
// directions. Io role.

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>

#include "cypher/query.h"
#include "env/clock.h"
#include "env/task_runner.h"
#include "env/transport.h"
#include "graph/value/value.h"
#include "server/bolt/framing.h"
#include "server/bolt/handshake.h"
#include "server/bolt/version.h"

namespace graft::server {

class BoltChannel {
 public:
  // memory: the pool charged for large queued messages; null: no limit. Role, clock and pool outlive the channel.
  BoltChannel(std::shared_ptr<env::Connection> connection, const env::TaskRunner& io, const env::Clock& clock,
              cypher::MemoryPool* memory);

  // Sees all replies and records before they are sent.
  class Filter {
   public:
    virtual ~Filter() = default;
    // Gets whole framed RECORDs. Returns how many of the first bytes the client must not get.
    virtual size_t filter_records(std::string_view records) = 0;
    // May change or remove the framed reply that begins at (*out)[begin] and ends with *out.
    virtual void filter_reply(std::string* out, size_t begin) = 0;
  };
  // Call after the handshake. The filter must outlive all later replies.
  void set_filter(Filter* filter) {
    filter_ = filter;
    filtered_bytes_ = out_.size();
  }

  enum class Input : uint8_t {
    kTaken,
    kRefused,   // the handshake has failed
    kTooLong,   // a message is over the limit
    kNoMemory,  // queued messages, here and elsewhere, use too much memory
  };
  // Consumes received bytes. Pauses reading while the queue is full.
  Input feed(std::string_view bytes);
  Error refusal(std::string_view what) const { return memory_.refusal(what); }  // after kNoMemory
  bool has_version() const { return handshake_done_; }
  BoltVersion version() const { return handshake_.version(); }
  bool used_manifest() const { return handshake_.used_manifest(); }
  void set_message_limit(size_t bytes) { reader_.set_limit(bytes); }

  bool has_message() const { return !queue_.empty(); }
  std::string next_message();
  void put_back(std::string message);  // any message but a RESET
  const std::deque<std::string>& queued() const { return queue_; }
  // Number of queued RESETs. Messages ahead of a RESET must be ignored.
  size_t resets_waiting() const { return resets_waiting_; }
  // True while a message is partly received. The client may already have sent the rest.
  bool in_message() const { return reader_.in_message(); }

  // Replies are buffered until flush().
  void succeed(const graph::Map& metadata = {});
  void fail(const Error& error);
  void ignore();
  void relay(std::string_view message);         // another member's SUCCESS, FAILURE or IGNORED
  void send_unasked(std::string_view message);  // to another member
  std::string* records() { return &out_; }      // takes RECORD messages, framed
  void flush();
  // True if the client is not reading its replies, so the caller should wait.
  bool is_clogged();
  size_t unsent_bytes() const { return connection_->unsent_bytes(); }
  // Sends a keep-alive if nothing was sent for a while.
  void keep_alive(env::Duration now);

  // Call after handling messages. Sends the replies, and resumes reading if the queue is short.
  void settle();
  // Flushes and closes the connection. at_once: do not wait for the client to read the output.
  void close(bool at_once);
  std::string peer() const { return connection_->peer(); }
  env::WebHeaders web_headers() const { return connection_->web_headers(); }

 private:
  Input feed_messages(std::string_view bytes);
  bool account_memory();
  void filter_records();
  template <class Append>
  void reply(Append append);

  const std::shared_ptr<env::Connection> connection_;
  const env::TaskRunner& io_;
  const env::Clock& clock_;
  Handshake handshake_;
  std::string handshake_bytes_;
  bool handshake_done_ = false;
  MessageReader reader_;
  std::deque<std::string> queue_;  // whole messages
  size_t queued_bytes_ = 0;
  size_t resets_waiting_ = 0;
  cypher::MemoryShare memory_;
  bool reading_paused_ = false;
  Filter* filter_ = nullptr;
  std::string out_;
  size_t filtered_bytes_ = 0;  // of out_
  env::Duration last_sent_{0};
};

}  // namespace graft::server
