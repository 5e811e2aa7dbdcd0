#include "server/session/kept_transaction.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/secret.h"
#include "server/bolt/conversation.h"
#include "server/bolt/messages.h"

namespace graft::server {
namespace {

// A request that waits for popular data may outlast a rolling restart, in which each member may take and give up the
// leadership. Beyond that many changes of the leader, the client decides.
constexpr int kMaxReplays = 16;
constexpr size_t kUnchargedKeptBytes = size_t{16} << 10;
constexpr size_t kChunkHeaderBytes = 2;

bool has_tag(std::string_view framed, ReplyTag tag) { return is_reply(framed.substr(kChunkHeaderBytes), tag); }

Result<BoltReply> decode_framed(std::string_view framed) {
  MessageReader reader;
  reader.set_limit(framed.size());
  std::vector<std::string> messages;
  GRAFT_TRY(reader.feed(framed, &messages));
  GRAFT_CHECK(messages.size() == 1);
  return BoltReply::decode(messages[0]);
}

// Times, plans and notifications may differ.
bool say_the_same(std::string_view first, std::string_view second) {
  const Result<BoltReply> a = decode_framed(first), b = decode_framed(second);
  if (!a.ok() || !b.ok()) return false;
  return std::ranges::all_of(std::array{"fields", "qid", "has_more", "stats", "db"}, [&](const char* key) {
    const graph::Value *x = a->body.find(key), *y = b->body.find(key);
    return x == nullptr || y == nullptr ? x == y : graph::identical(*x, *y);
  });
}

Error answers_differ() {
  return {ErrorCode::kLeadershipLost,
          "The leader has changed, and the transaction's statements have other results on the new leader. The "
          "transaction was rolled back. Try again."};
}

Error database_replaced() {
  return {ErrorCode::kUnavailable,
          "The transaction's database has been replaced since the transaction began. The transaction was rolled back."};
}

// Other errors of a statement that has succeeded before mean that the data has changed.
bool concerns_whole_transaction(ErrorCode code) {
  using enum ErrorCode;
  constexpr std::array kCodes{kTimeout, kClientTimeout, kCancelled, kTransactionTerminated, kForbidden};
  return is_retryable(code) || std::ranges::count(kCodes, code) != 0;
}

}  // namespace

// ---- keeping

void KeptTransaction::begin(std::string_view request, env::Duration now) {
  GRAFT_CHECK(!is_replaying());
  forget();
  begin_ = request;
  begun_ = now;
}

void KeptTransaction::take_request(std::string_view request) {
  if (!is_kept() || is_replaying()) return;
  if (request.size() > kMaxRequestBytes) return forget();
  request_ = request;
  charge(0);
}

void KeptTransaction::take_note(TransactionNote note) {
  if (!note.can_move) return forget();
  if (!is_kept()) return;
  if (is_replaying() && database_ && database_ != note.draws.database) return fail(database_replaced());
  database_ = note.draws.database;
  told_.holds_data = note.holds_data;
  bookmark_ = std::move(note.bookmark);
  if (note.draws.empty()) return;
  const size_t bytes = note.draws.bytes();
  // A statement has all its ids before its first answer.
  if (const auto [kept, is_first] = told_.draws.try_emplace(note.statement, std::move(note.draws)); !is_first) {
    std::ranges::copy(note.draws.times, std::back_inserter(kept->second.times));
    std::ranges::copy(note.draws.numbers, std::back_inserter(kept->second.numbers));
  }
  if (!is_replaying()) charge(bytes);
}

// The leader counts only the requests, and says when those are too many. The margin is for all else.
void KeptTransaction::charge(size_t bytes) {
  bytes_ += bytes;
  const size_t held = bytes_ + request_.size();
  if (bytes_ > 2 * kMaxMovableBytes || !memory_.resize(held > kUnchargedKeptBytes ? held : 0)) forget();
}

// A replay that is under way still ends as usual, since each of its requests gets a reply.
void KeptTransaction::forget() {
  if (!is_kept()) return;
  for (Exchange& each : answered_) wipe(&each.request);  // a statement may have a password
  wipe(&request_);
  request_.shrink_to_fit();
  begin_ = std::string();
  answered_ = std::vector<Exchange>();
  told_ = replayed_ = {};
  database_.reset();
  bookmark_.clear();
  replays_ = 0;
  memory_.resize(bytes_ = 0);
}

Continuation KeptTransaction::continuation(env::Duration now) const {
  Continuation continuation = replayed_;
  continuation.age = now - begun_;
  return continuation;
}

// ---- replaying

bool KeptTransaction::can_replay() const {
  // A BEGIN fails only after it has searched for a leader for long enough.
  const bool is_past_begin = is_replaying() ? unanswered_ <= answered_.size() : !request_.empty();
  return is_kept() && is_past_begin && !has_failed() && replays_ < kMaxReplays && channel_.resets_waiting() == 0;
}

void KeptTransaction::start_replay() {
  GRAFT_CHECK(is_kept() && !has_failed());
  channel_.flush();
  replays_ += is_replaying() || !request_.empty() ? 1 : 0;
  if (is_replaying()) {
    for (; unanswered_ > 1; --unanswered_) channel_.next_message();
  } else {
    replayed_ = std::move(told_);
    replayed_.statements = static_cast<uint64_t>(
        std::ranges::count_if(answered_, [](const Exchange& each) { return is_request(each.request, "RUN"); }));
    if (records_.count > sent_before_.count) sent_before_ = records_;
    if (!request_.empty()) channel_.put_back(std::exchange(request_, {}));
  }
  for (auto each = answered_.rbegin(); each != answered_.rend(); ++each) channel_.put_back(each->request);
  channel_.put_back(begin_);
  unanswered_ = answered_.size() + 1;
  told_ = {};
  records_ = {};
  bookmark_.clear();
}

void KeptTransaction::give_up() {
  forget();
  unanswered_ = 0;
  failure_.clear();
}

size_t KeptTransaction::most_sent_along() const {
  if (is_replaying() && !answered_.empty()) return unanswered_ - 1;
  return sent_before_.count != 0 ? 0 : SIZE_MAX;
}

// ---- the channel's output

size_t KeptTransaction::filter_records(std::string_view records) {
  if (!is_kept() && !is_replaying() && sent_before_.count == 0) return 0;
  size_t withheld = 0;
  for (size_t at = 0; at < records.size();) {
    const size_t size = size_t{static_cast<uint8_t>(records[at])} << 8 | static_cast<uint8_t>(records[at + 1]);
    records_.add(records.substr(at + kChunkHeaderBytes, size));
    at += kChunkHeaderBytes + size;
    if (is_replaying() || has_failed() || records_.count <= sent_before_.count) withheld = at;
    if (!is_replaying() && records_.count == sent_before_.count && records_ != sent_before_) fail(answers_differ());
  }
  return withheld;
}

void KeptTransaction::filter_reply(std::string* out, size_t begin) {
  const std::string_view reply = std::string_view(*out).substr(begin);
  if (is_replaying()) {
    compare_reply(reply);
    out->resize(begin);
    records_ = {};
    return;
  }
  const bool succeeded = has_tag(reply, ReplyTag::kSuccess);
  if (succeeded && records_.count < sent_before_.count) fail(answers_differ());
  if (succeeded && !has_failed()) keep_reply(reply);
  else forget();
  // The other SUCCESS that can follow a failed replay is that of a RESET or ROLLBACK.
  if (has_failed() && (!succeeded || sent_before_.count != 0)) out->replace(begin, reply.size(), failure_);
  failure_.clear();
  records_ = sent_before_ = {};
  replays_ = 0;
}

void KeptTransaction::compare_reply(std::string_view reply) {
  const size_t left = unanswered_--;
  if (has_failed() || has_tag(reply, ReplyTag::kIgnored)) return;
  const bool is_begin = is_kept() && left > answered_.size();
  if (has_tag(reply, ReplyTag::kFailure)) {
    const Result<BoltReply> failure = decode_framed(reply);
    if (is_begin || (failure.ok() && concerns_whole_transaction(failure->error().code))) failure_ = reply;
    else fail(answers_differ());
  } else if (!is_begin) {
    const Exchange* first = is_kept() ? &answered_[answered_.size() - left] : nullptr;
    if (first == nullptr || records_ != first->records || !say_the_same(first->reply, reply)) fail(answers_differ());
  }
}

void KeptTransaction::keep_reply(std::string_view reply) {
  if (request_.empty()) return;
  if (!is_request(request_, "RUN") && !is_fetch(request_)) return forget();
  if (answered_.empty()) answered_.reserve(8);  // a few statements, each with its PULL
  const Exchange& kept = answered_.emplace_back(Exchange{std::exchange(request_, {}), records_, std::string(reply)});
  charge(kBytesOfKeptRequest + kept.request.size() + kept.reply.size());
}

void KeptTransaction::fail(const Error& error) {
  if (has_failed()) return;
  append_failure(error, channel_.version(), &failure_);
  has_diverged_ = true;
}

}  // namespace graft::server
