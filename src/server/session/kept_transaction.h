#pragma once

// The requests and answers of a session's open transaction, with which the transaction can continue on another leader
// (ADR 0037). A *replay* puts the answered requests back in front of the channel's queue. The session then handles them
// like any others, while this class withholds their answers from the client and compares them with the first ones.
//
// If a replay fails, the session ignores requests as after any failure, and the client's next request gets the error in
// place of its IGNORED. Io role.

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/bolt/channel.h"
#include "server/bolt/continuation.h"
#include "server/statement/record_buffer.h"

namespace graft::server {

class KeptTransaction final : public BoltChannel::Filter {
 public:
  // A longer request is not copied, and so fails if the leader changes while it runs.
  static constexpr size_t kMaxRequestBytes = size_t{16} << 20;

  // `memory` is charged for a large transaction, and may be null. The channel outlives this object.
  KeptTransaction(BoltChannel& channel, cypher::MemoryPool* memory) : channel_(channel), memory_(memory) {}
  KeptTransaction(const KeptTransaction&) = delete;
  KeptTransaction& operator=(const KeptTransaction&) = delete;
  ~KeptTransaction() override { forget(); }

  void begin(std::string_view request, env::Duration now);
  void take_request(std::string_view request);  // the channel's next reply answers this request
  void take_note(TransactionNote note);

  bool is_kept() const { return !begin_.empty(); }
  bool has_answers() const { return !answered_.empty(); }
  bool holds_data() const { return told_.holds_data; }
  const std::string& bookmark() const { return bookmark_; }  // see TransactionNote
  Continuation continuation(env::Duration now) const;        // for the BEGIN

  // Whether a replay may follow the failure of the current request. That request must have had no effect.
  bool can_replay() const;
  // The current request, if there is one, follows the replay.
  void start_replay();
  bool is_replaying() const { return unanswered_ != 0; }
  bool has_failed() const { return !failure_.empty(); }  // and the client has not been told yet
  // Returns true once after an answer has differed. The session then has to drop the transaction.
  bool take_divergence() { return std::exchange(has_diverged_, false); }
  void give_up();  // the connection is about to be closed, so the next reply is for the client
  // How many of the queued requests may go to the leader with the current one. The client's own requests do not follow
  // an answer that may turn out to differ.
  size_t most_sent_along() const;

  size_t filter_records(std::string_view records) override;
  void filter_reply(std::string* out, size_t begin) override;

 private:
  struct Exchange {
    std::string request;
    RowDigest records;  // by chunks
    std::string reply;  // framed
  };
  void forget();  // the transaction has ended, or cannot move
  void compare_reply(std::string_view reply);
  void keep_reply(std::string_view reply);
  void fail(const Error& error);
  void charge(size_t bytes);

  BoltChannel& channel_;
  cypher::MemoryShare memory_;
  size_t bytes_ = 0;

  std::string begin_;  // empty: nothing is kept
  env::Duration begun_{0};
  std::vector<Exchange> answered_;
  Continuation told_;                          // by the notes of the present leader
  std::optional<graph::DatabaseNo> database_;  // another database may have got the name by the time of a replay
  std::string bookmark_;
  std::string request_;  // the client's current one
  RowDigest records_;    // of the request that is being answered, in a replay too
  int replays_ = 0;      // since the client's last answer

  // Of a replay.
  Continuation replayed_;
  size_t unanswered_ = 0;  // requests, with the BEGIN
  RowDigest sent_before_;  // the records that the client had already got for its current request
  std::string failure_;    // a framed FAILURE
  bool has_diverged_ = false;
};

}  // namespace graft::server
