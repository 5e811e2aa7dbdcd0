#include "env/posix/asio_transport.h"

#include <sys/socket.h>

#include <csignal>
#include <utility>
#include <vector>

#include "env/posix/io_thread.h"
#include "env/posix/server_tls.h"
#include "env/posix/shared/listeners.h"
#include "env/posix/stream_connection.h"
#include "env/trace_limited.h"

namespace graft::env {

struct AsioTransport::Impl {
  explicit Impl(NameLookup lookup) : resolver(std::move(lookup)) {}

  NameResolver resolver;
  std::vector<std::unique_ptr<IoThread>> threads;
  uint64_t descriptors = UINT64_MAX;
  Mutex mutex;
  std::vector<std::weak_ptr<ServerTls>> listeners_tls ABSL_GUARDED_BY(mutex);

  // A process has one key. Making a context takes longer than a handshake.
  std::shared_ptr<TlsContext> member_tls(const KeyPair& own) {
    MutexLock lock(mutex);
    if (member_tls_context == nullptr || member_key != own.fingerprint()) {
      member_tls_context = TlsContext::of_member(own);
      member_key = own.fingerprint();
    }
    return member_tls_context;
  }

  std::shared_ptr<TlsContext> member_tls_context ABSL_GUARDED_BY(mutex);
  std::string member_key ABSL_GUARDED_BY(mutex);
};

namespace {

constexpr Duration kAcceptBackOff = std::chrono::milliseconds(100);
// How long a name server may take before the name's last addresses are tried instead.
constexpr Duration kFreshAnswerTime = std::chrono::milliseconds(50);

// The accepting socket; lives until the Listener and the pending accept are gone.
struct Acceptor : std::enable_shared_from_this<Acceptor> {
  Acceptor(AsioTransport::Impl& transport, std::vector<Transport::Accept> accepts)
      : transport(transport), home(*transport.threads[0]), socket(home.context()), accepts(std::move(accepts)) {}

  // A socket is bound to its event loop when it is accepted, so the thread is chosen only once a client waits.
  void accept_next() {
    if (closed) return;
    socket.async_wait(Tcp::acceptor::wait_read, [self = shared_from_this()](const SystemError& error) {
      if (!self->closed) error ? self->retry(error) : self->accept();
    });
  }

  void accept() {
    const size_t chosen = least_loaded();
    IoThread& thread = *transport.threads[chosen];
    SystemError error;
    Tcp::socket peer = socket.accept(thread.context(), error);
    if (closed) return;
    if (error == asio::error::would_block || error == asio::error::connection_aborted) return accept_next();
    if (error) return retry(error);
    // The system assigns the lowest free descriptor, so its number tells how many are open.
    if (static_cast<uint64_t>(peer.native_handle()) >= transport.descriptors) return refuse(std::move(peer));
    refusing = false;
    turn = chosen + 1;
    auto connection = std::make_shared<StreamConnection>(thread, std::move(peer));
    // Not by asio::post: that thread's context would keep this object until the first context may be gone.
    thread.post_arrival([self = shared_from_this(), chosen, connection = std::move(connection)] {
      if (auto handler = self->accepts[chosen](connection))
        connection->start(std::move(handler), self->tls == nullptr ? nullptr : self->tls());
    });
    accept_next();
  }

  // Equal ones take turns.
  size_t least_loaded() const {
    size_t least = turn % accepts.size();
    for (size_t i = 1; i < accepts.size(); ++i) {
      const size_t other = (turn + i) % accepts.size();
      if (transport.threads[other]->load() < transport.threads[least]->load()) least = other;
    }
    return least;
  }

  void refuse(Tcp::socket peer) {
    SystemError ignored;
    peer.close(ignored);
    if (!refusing)
      trace(TraceLevel::kWarning, "io", "connections are refused: {} files are open (raise the limit: ulimit -n)",
            transport.descriptors);
    refusing = true;
    accept_next();
  }

  void retry(const SystemError& error) {
    trace_limited(TraceLevel::kWarning, "io", "cannot accept a connection: {}", error.message());
    home.post_after(kAcceptBackOff, [self = shared_from_this()] { self->accept_next(); });
  }

  // The port is free on return: shutdown stops listening at once; the io thread closes the descriptor.
  // A lent socket has to go on listening for the next server, and a shutdown would also give up its port.
  void close() {
    closed = true;
    if (!is_lent) ::shutdown(socket.native_handle(), SHUT_RDWR);
    asio::post(home.context(), [self = shared_from_this()] {
      SystemError ignored;
      self->socket.close(ignored);
    });
  }

  AsioTransport::Impl& transport;
  IoThread& home;
  Tcp::acceptor socket;
  const std::vector<Transport::Accept> accepts;  // by thread
  AsioTransport::TlsSource tls;                  // of each new connection; null: plain connections only
  std::atomic<bool> closed{false};
  bool is_lent = false;  // see shared/listeners.h
  bool refusing = false;
  size_t turn = 0;
};

class AsioListener final : public Listener {
 public:
  AsioListener(std::shared_ptr<Acceptor> acceptor, Address address)
      : acceptor_(std::move(acceptor)), address_(std::move(address)) {}
  ~AsioListener() override { acceptor_->close(); }
  Address address() const override { return address_; }

 private:
  const std::shared_ptr<Acceptor> acceptor_;
  const Address address_;
};

Result<Tcp::endpoint> resolve_now(const Address& address) {
  SystemError error;
  const asio::ip::address numeric = asio::ip::make_address(address.host, error);
  if (!error) return Tcp::endpoint(numeric, address.port);
  asio::io_context context;
  Tcp::resolver resolver(context);
  const auto found = resolver.resolve(address.host, std::to_string(address.port), Tcp::resolver::passive, error);
  if (error || found.empty()) {
    return Error{ErrorCode::kInvalidArgument, "cannot resolve host " + address.host + ": " + error.message()};
  }
  return found.begin()->endpoint();
}

Status open_acceptor(Acceptor& acceptor, const Tcp::endpoint& endpoint, const Address& address) {
  Tcp::acceptor& socket = acceptor.socket;
  SystemError error;
  Descriptor lent = lent_listener(endpoint.port());
  const bool is_bound = acceptor.is_lent = static_cast<bool>(lent);
  if (is_bound) socket.assign(endpoint.protocol(), lent.release(), error);
  else socket.open(endpoint.protocol(), error);
  if (!error && !is_bound) socket.set_option(Tcp::acceptor::reuse_address(true), error);
  // With these two, accept never waits.
  if (!error) socket.non_blocking(true, error);
  if (!error) socket.set_option(Tcp::acceptor::enable_connection_aborted(true), error);
  if (!error && endpoint.address().is_v6()) {
    SystemError ignored;  // :: accepts IPv4 too where the system allows it
    socket.set_option(asio::ip::v6_only(false), ignored);
  }
  if (!error && !is_bound) socket.bind(endpoint, error);
  if (!error) socket.listen(asio::socket_base::max_listen_connections, error);
  if (error == boost::system::errc::address_not_available) {
    return Error{ErrorCode::kNotFound, "this machine has no such address"};
  }
  if (error) return Error{ErrorCode::kIo, "cannot listen on " + address.to_string() + ": " + error.message()};
  return {};
}

// One connect call: resolve, try each address, give up at the deadline. All on one io thread.
struct Connector : std::enable_shared_from_this<Connector> {
  using Connected = std::function<void(std::shared_ptr<StreamConnection>)>;
  Connector(IoThread& thread, NameResolver& resolver, Address address, std::shared_ptr<ConnectionHandler> handler,
            Connected connected)
      : thread(thread),
        resolver(resolver),
        socket(thread.context()),
        address(std::move(address)),
        handler(std::move(handler)),
        connected(std::move(connected)) {}

  // member_tls: null for a plain connection.
  void start(Duration timeout, std::shared_ptr<TlsContext> member_tls) {
    tls = std::move(member_tls);
    deadline = thread.post_after(timeout, [self = shared_from_this()] {
      self->fail(self->resolved ? "no answer in time" : "cannot resolve the name in time");
    });
    SystemError error;
    asio::ip::make_address(address.host, error);
    if (!error) return connect_to(HostAddresses{address.host});
    // The deadline's timer keeps this object; a look-up may outlast it by minutes.
    const std::weak_ptr<Connector> weak = weak_from_this();
    HostAddresses last = resolver.resolve(address.host, [weak, &home = thread](Result<HostAddresses> found) {
      home.post([weak, found = std::move(found)] {
        if (const auto self = weak.lock()) self->connect_to(found);
      });
    });
    if (last.empty()) return;
    thread.post_after(kFreshAnswerTime, [weak, last = std::move(last)] {
      if (const auto self = weak.lock()) self->connect_to(last);
    });
  }

  // The first answer counts.
  void connect_to(const Result<HostAddresses>& found) {
    if (done || std::exchange(resolved, true)) return;
    if (!found.ok()) return fail("cannot resolve the name: " + found.error().message);
    for (const std::string& text : *found) {
      SystemError error;
      const asio::ip::address numeric = asio::ip::make_address(text, error);
      if (!error) endpoints.emplace_back(numeric, address.port);
    }
    try_next("no address");
  }

  void try_next(const std::string& last_failure) {
    if (done) return;
    if (tried == endpoints.size()) return fail(last_failure);
    SystemError ignored;
    socket.close(ignored);
    socket.async_connect(endpoints[tried++], [self = shared_from_this()](const SystemError& error) {
      if (self->done) return;
      if (error) return self->try_next(error.message());
      self->succeed();
    });
  }

  void succeed() {
    done = true;
    auto connection = std::make_shared<StreamConnection>(thread, std::move(socket));
    if (tls == nullptr) {
      thread.cancel(deadline);
      connection->start(handler, nullptr);
      return connected(connection);
    }
    in_handshake = connection;
    connection->start_client(handler, *tls, [self = shared_from_this(), connection] {
      self->thread.cancel(self->deadline);
      self->in_handshake.reset();
      self->connected(connection);
    });
  }

  void fail(const std::string& why) {
    const Error error{ErrorCode::kUnavailable, "cannot connect to " + address.to_string() + ": " + why};
    if (const auto connection = in_handshake.lock()) return connection->fail(error);
    if (done) return;
    done = true;
    thread.cancel(deadline);
    SystemError ignored;
    socket.close(ignored);
    handler->on_closed(error);
  }

  IoThread& thread;
  NameResolver& resolver;
  Tcp::socket socket;
  const Address address;
  const std::shared_ptr<ConnectionHandler> handler;
  const Connected connected;
  std::shared_ptr<TlsContext> tls;
  std::weak_ptr<StreamConnection> in_handshake;
  std::vector<Tcp::endpoint> endpoints;
  size_t tried = 0;
  TimerId deadline = 0;
  bool resolved = false;
  bool done = false;
};

}  // namespace

AsioTransport::AsioTransport(const std::string& name, size_t threads, uint64_t descriptors, NameLookup lookup)
    : impl_(std::make_unique<Impl>(std::move(lookup))) {
  impl_->descriptors = descriptors;
  GRAFT_CHECK(threads > 0);
  std::signal(SIGPIPE, SIG_IGN);  // OpenSSL writes without MSG_NOSIGNAL
  for (size_t i = 0; i < threads; i++) {
    impl_->threads.push_back(std::make_unique<IoThread>(threads == 1 ? name : name + "-" + std::to_string(i)));
  }
}

AsioTransport::~AsioTransport() { stop(); }

void AsioTransport::stop() {
  impl_->resolver.stop();
  for (auto& thread : impl_->threads) thread->stop();
}

TaskRunner& AsioTransport::runner() { return *impl_->threads[0]; }

std::vector<TaskRunner*> AsioTransport::runners() {
  std::vector<TaskRunner*> all;
  all.reserve(impl_->threads.size());
  for (const auto& thread : impl_->threads) all.push_back(thread.get());
  return all;
}

Result<std::unique_ptr<Listener>> AsioTransport::listen_spread(const Address& address, const TlsFiles* tls,
                                                               std::vector<Transport::Accept> accepts) {
  if (tls == nullptr) return listen_with(address, nullptr, std::move(accepts));
  GRAFT_TRY_ASSIGN(const std::shared_ptr<ServerTls> server_tls, ServerTls::open(*tls));
  {
    MutexLock lock(impl_->mutex);
    impl_->listeners_tls.push_back(server_tls);
  }
  return listen_with(address, [server_tls] { return server_tls->context(); }, std::move(accepts));
}

Result<std::unique_ptr<Listener>> AsioTransport::listen(const Address& address, const KeyPair& own,
                                                        MemberTransport::Accept accept) {
  Transport::Accept as_member = [accept = std::move(accept)](std::shared_ptr<Connection> connection) {
    return accept(std::static_pointer_cast<StreamConnection>(std::move(connection)));
  };
  return listen_with(address, [tls = impl_->member_tls(own)] { return tls; }, {std::move(as_member)});
}

Result<std::unique_ptr<Listener>> AsioTransport::listen_with(const Address& address, TlsSource tls,
                                                             std::vector<Transport::Accept> accepts) {
  GRAFT_CHECK(!accepts.empty() && accepts.size() <= impl_->threads.size());
  GRAFT_TRY_ASSIGN(const Tcp::endpoint endpoint, resolve_now(address));
  auto acceptor = std::make_shared<Acceptor>(*impl_, std::move(accepts));
  acceptor->tls = std::move(tls);
  GRAFT_TRY(open_acceptor(*acceptor, endpoint, address));
  SystemError ignored;
  const Tcp::endpoint bound = acceptor->socket.local_endpoint(ignored);
  asio::post(acceptor->home.context(), [acceptor] { acceptor->accept_next(); });
  return std::unique_ptr<Listener>(
      std::make_unique<AsioListener>(acceptor, Address{bound.address().to_string(), bound.port()}));
}

std::optional<TlsValidity> AsioTransport::renew_certificates() {
  std::vector<std::shared_ptr<ServerTls>> all;
  {
    MutexLock lock(impl_->mutex);
    std::erase_if(impl_->listeners_tls, [](const std::weak_ptr<ServerTls>& tls) { return tls.expired(); });
    for (const auto& tls : impl_->listeners_tls) all.push_back(tls.lock());
  }
  std::optional<TlsValidity> validity;
  for (const auto& tls : all) {
    if (tls != nullptr) validity = tls->renew();
  }
  return validity;
}

void AsioTransport::connect(const Address& address, Duration timeout, std::shared_ptr<ConnectionHandler> handler,
                            std::function<void(std::shared_ptr<Connection>)> connected) {
  IoThread& thread = *impl_->threads[0];
  auto connector =
      std::make_shared<Connector>(thread, impl_->resolver, address, std::move(handler), std::move(connected));
  asio::post(thread.context(), [connector, timeout] { connector->start(timeout, nullptr); });
}

void AsioTransport::connect(const Address& address, const KeyPair& own, Duration timeout,
                            std::shared_ptr<ConnectionHandler> handler,
                            std::function<void(std::shared_ptr<MemberConnection>)> connected) {
  IoThread& thread = *impl_->threads[0];
  auto connector =
      std::make_shared<Connector>(thread, impl_->resolver, address, std::move(handler), std::move(connected));
  asio::post(thread.context(), [connector, timeout, tls = impl_->member_tls(own)]() mutable {
    connector->start(timeout, std::move(tls));
  });
}

}  // namespace graft::env
