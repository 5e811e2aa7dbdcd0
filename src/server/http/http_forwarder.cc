#include "server/http/http_forwarder.h"

#include <fmt/format.h>

#include <utility>

#include "server/http/response_relay.h"

namespace graft::server {
namespace {

// A member drops connections when more than IncomingPeers::kMaxStrangers are in their handshakes.
constexpr size_t kMaxConnectingToOwner = 16;
constexpr size_t kMaxUnsentRelayed = 256 << 10;
constexpr env::Duration kOwnerCheckInterval = std::chrono::seconds(1);
constexpr env::Duration kForwarderDrainInterval = std::chrono::milliseconds(10);
// Only the owner knows the user, so all forwarded requests share one quota. No user's name begins with a colon.
constexpr const char* kForwardedQuota = ":forwarded";

std::string forwarded_head(const env::HttpReader& request, const BaseUrl& base) {
  std::string head = fmt::format("{} {} HTTP/1.1\r\n", request.method(), request.path());
  for (const char* name : {"Host", "Authorization", "User-Agent", "Content-Type", "Accept", "Idempotency-Key",
                           "Access-Mode", "Bookmarks", "Max-Execution-Time"}) {
    if (const std::string_view value = request.header(name); !value.empty())
      head += fmt::format("{}: {}\r\n", name, value);
  }
  const env::WebHeaders web = request.web_headers();  // the other member checks the login
  for (const auto& [name, value] : {std::pair("X-Forwarded-For", web.forwarded_for),
                                    std::pair("Forwarded", web.forwarded), std::pair("X-Real-IP", web.real_ip)}) {
    if (!value.empty()) head += fmt::format("{}: {}\r\n", name, value);
  }
  head += fmt::format("X-Forwarded-Host: {}\r\nX-Forwarded-Proto: {}\r\n", base.authority, base.scheme);
  return head + "Transfer-Encoding: chunked\r\nExpect: 100-continue\r\n\r\n";
}

}  // namespace

class HttpForwarder::Exchange final : public HttpResponder, public std::enable_shared_from_this<Exchange> {
 public:
  Exchange(std::shared_ptr<HttpForwarder> forwarder, Request request, std::string head, HttpReply& reply)
      : forwarder_(std::move(forwarder)), request_(std::move(request)), head_(std::move(head)), reply_(reply) {
    ++forwarder_->exchanges_;
  }

  // If the response is incomplete, the owner sees its client disconnect, and rolls the transaction back.
  ~Exchange() override {
    if (link_ != nullptr) link_->abort();
    if (admitted_) request_.running->remove(kForwardedQuota);
    --forwarder_->exchanges_;
  }

  void start() {
    if (forwarder_->draining_) return fail_link("this member is stopping");
    auto& waiting = forwarder_->connecting_[request_.owner].waiting;
    std::erase_if(waiting, [](const auto& exchange) { return exchange.expired(); });
    waiting.push_back(weak_from_this());
    forwarder_->connect_waiting(request_.owner);
  }

  void connect() {
    auto done = [forwarder = forwarder_, owner = request_.owner, weak = weak_from_this()](const Link& link) {
      forwarder->io_.post([forwarder, owner, weak, link] {
        --forwarder->connecting_[owner].attempts;
        forwarder->connect_waiting(owner);
        if (!resume(weak, [&](Exchange& self) { self.on_connected(link); }) && link.ok()) (*link)->abort();
      });
    };
    forwarder_->replica_.reach_member(request_.owner, std::string(kForwardedHttpPrefix) + reply_.peer(), false,
                                      forwarder_->io_, std::make_shared<LinkHandler>(weak_from_this()), done);
  }

  // The owner would take a silent link for idle.
  void on_partial_body(std::string_view so_far) override {
    if (over_ || so_far.size() == bytes_sent_) return;
    const std::string_view piece = so_far.substr(std::exchange(bytes_sent_, so_far.size()));
    link_->send(fmt::format("{:x}\r\n{}\r\n", piece.size(), piece));
  }

  void on_body(Result<std::string> body) override {
    if (over_) return;
    if (!body.ok()) return fail(body.error());
    body_sent_ = true;
    on_partial_body(*body);
    link_->send("0\r\n\r\n");
  }

  void on_sent() override {
    if (link_ != nullptr) link_->resume_reading();
  }

  bool is_logging_in() const override { return !admitted_; }

 private:
  using Link = Result<std::shared_ptr<env::Connection>>;

  // The link owns its handler, but must not keep the exchange alive after the client has left.
  struct LinkHandler final : env::ConnectionHandler {
    explicit LinkHandler(std::weak_ptr<Exchange> of) : exchange(std::move(of)) {}
    void on_data(std::string_view bytes) override {
      resume(exchange, [&](Exchange& self) { self.relay(bytes); });
    }
    void on_closed(const Error&) override {
      resume(exchange, [](Exchange& self) {
        self.fail_link(self.admitted_ ? "the connection broke"
                                      : "that member is starting, stopping or busy, or needs an upgrade");
      });
    }
    const std::weak_ptr<Exchange> exchange;
  };

  // Returns false, without running the work, if the exchange has ended.
  template <class Work>
  static bool resume(const std::weak_ptr<Exchange>& weak, const Work& work) {
    const auto self = weak.lock();
    if (self == nullptr || self->over_) return false;
    if (!run_or_abort(self->reply_, [&] { work(*self); })) self->over_ = true;
    return true;
  }

  void on_connected(const Link& link) {
    if (!link.ok()) return fail_link("that member does not answer");
    link_ = *link;
    link_->send(std::move(head_));
    watch_owner();
  }

  void relay(std::string_view bytes) {
    using State = ResponseRelay::State;
    if (link_ == nullptr) return fail_link("the response is malformed");
    absent_for_ = {};
    const State state = response_.feed(bytes);
    if (state == State::kContinue && !admitted_) {
      if (const Status added = request_.running->add(kForwardedQuota); !added.ok()) return fail(added.error());
      admitted_ = true;
      reply_.read_body();
      return relay({});
    }
    if (state == State::kContinue || state == State::kMalformed) return fail_link("the response is malformed");
    over_ = state == State::kDone;
    if (reply_.unsent_bytes() > kMaxUnsentRelayed) link_->pause_reading();
  }

  // A statement can be silent for any time, so silence counts only while the owner is away. An owner that is stopping
  // is away too, but may still finish the request.
  void watch_owner() {
    const bool absent = forwarder_->replica_.status().absence(request_.owner) != nullptr;
    absent_for_ = absent ? absent_for_ + kOwnerCheckInterval : env::Duration(0);
    if (absent_for_ > replication::kLongestRequestAtStop) return fail_link("that member does not answer");
    forwarder_->io_.post_after(kOwnerCheckInterval,
                               [weak = weak_from_this()] { resume(weak, [](Exchange& self) { self.watch_owner(); }); });
  }

  void fail_link(std::string_view cause) {
    const bool may_have_committed = request_.commits && body_sent_;
    fail({may_have_committed ? ErrorCode::kUnknownOutcome : ErrorCode::kUnavailable,
          fmt::format("Member {} owns this transaction, and forwarding the request failed: {}. {}", request_.owner,
                      cause,
                      may_have_committed ? "The transaction may have been committed: check before you repeat it."
                                         : "This request has committed nothing. Run the transaction again.")});
  }

  void fail(const Error& error) {
    over_ = true;
    response_.has_begun() ? reply_.abort() : request_.fail(error);
  }

  const std::shared_ptr<HttpForwarder> forwarder_;
  const Request request_;
  std::string head_;
  HttpReply& reply_;
  ResponseRelay response_{reply_};
  std::shared_ptr<env::Connection> link_;
  env::Duration absent_for_{0};
  bool admitted_ = false;  // the owner has accepted the login
  size_t bytes_sent_ = 0;  // of the body
  bool body_sent_ = false;
  bool over_ = false;
};

void HttpForwarder::connect_waiting(raft::MemberId owner) {
  ConnectQueue& queue = connecting_[owner];
  while (queue.attempts < kMaxConnectingToOwner && !queue.waiting.empty()) {
    const std::shared_ptr<Exchange> next = queue.waiting.front().lock();
    queue.waiting.pop_front();
    if (next == nullptr) continue;
    next->connect();
    ++queue.attempts;
  }
}

MemberIds HttpForwarder::members() const {
  const replication::ReplicaStatus status = replica_.status();
  MemberIds ids{status.self, {}};
  for (const replication::Member& member : status.members) ids.all.push_back(member.id);
  return ids;
}

std::shared_ptr<HttpResponder> HttpForwarder::forward(Request request, const env::HttpReader& head, HttpReply& reply) {
  GRAFT_CHECK(io_.is_current() && !reply.is_forwarded());
  auto exchange =
      std::make_shared<Exchange>(shared_from_this(), std::move(request), forwarded_head(head, reply.base_url()), reply);
  exchange->start();
  return exchange;
}

void HttpForwarder::drain(env::Duration deadline, const std::function<void()>& done) {
  GRAFT_CHECK(io_.is_current());
  draining_ = true;
  if (exchanges_ == 0 || clock_.monotonic() >= deadline) return done();
  io_.post_after(kForwarderDrainInterval, [self = shared_from_this(), deadline, done] { self->drain(deadline, done); });
}

}  // namespace graft::server
