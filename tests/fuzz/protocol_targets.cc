// Fuzz targets for clients' input: Bolt with PackStream, HTTP with the JSON of its APIs, and WebSocket.

#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>

#include "env/posix/web_socket.h"
#include "env/test_transport.h"
#include "server/http/http_connection.h"
#include "server/http/origin.h"
#include "server/http/query_api.h"
#include "server/http/query_request.h"
#include "server/http/rest_api.h"
#include "server/http/rest_request.h"
#include "server/session/test_conversations.h"
#include "target.h"

namespace graft::fuzz {
namespace {

constexpr server::JsonForm kJsonForms[] = {server::JsonForm::kPlain, server::JsonForm::kTyped,
                                           server::JsonForm::kTypedWithVectors};

// A whole conversation, or one message after the login, which then needs no framing. The second byte decides the
// pieces, and when the replica answers.
class BoltTarget final : public Target, server::BoltConversations {
 public:
  BoltTarget() { SetUp(); }

 private:
  void TestBody() override {}

  Inputs seeds() override {
    Inputs inputs;
    for (const std::string& message : corpus_) inputs.push_back(with_choice(0, with_choice(0, message)));
    for (uint64_t seed = 1; seed <= 200; seed++) {
      Mutator random(seed);
      inputs.push_back(with_choice(1, with_choice(seed, conversation(random))));
    }
    return inputs;
  }

  void run(std::string_view input) override {
    const bool whole = take_choice(&input, 2) == 1;
    Mutator random(take_choice(&input, 256));
    if (whole) return converse(input, random);
    server::PackReader reader(input);
    std::string json;
    static_cast<void>(server::append_json(&reader, kJsonForms[random.next(3)], 1 << 20, &json));
    std::string stream = server::handshake();
    for (const std::string& message : {server::hello(), server::logon(), std::string(input), server::pull()})
      server::append_message(message, &stream);
    converse(stream, random);
  }
};

void read_json_request(std::string_view body, server::JsonForm form) {
  const Result<server::QueryRequest> request = server::read_query_request(body, form, "default", 10'000);
  EXPECT_TRUE(request.ok() || !request.error().message.empty());
  if (form != server::JsonForm::kPlain) return;
  static_cast<void>(server::read_rest_login(body));
  for (const char* path : {"/cypher", "/db/a/cpp_plugin", "/db/a/cpp_plugin/wcc"}) {
    const auto query = server::read_rest_query(**server::read_rest_route("POST", path), body, 10'000);
    EXPECT_TRUE(query.ok() || query.error().code == ErrorCode::kRequestInvalid);
  }
}

class BodyReader final : public server::HttpResponder {
 public:
  explicit BodyReader(server::HttpReply& reply) : reply_(reply) { reply.read_body(); }
  void on_body(Result<std::string> body) override {
    if (body.ok()) read_json_request(*body, server::JsonForm::kPlain);
    if (body.ok()) read_json_request(*body, server::JsonForm::kTransactional);
    reply_.send({});
  }
  void on_sent() override {}

 private:
  server::HttpReply& reply_;
};

// A connection's bytes, or a body in one of the forms of JSON.
class HttpTarget final : public Target {
  Inputs seeds() override {
    Inputs inputs = {
        with_choice(3, "GET /health?x=1 HTTP/1.1\r\nHost: [::1]:7070\r\n\r\nHEAD / HTTP/1.0\r\n\r\n"),
        with_choice(3, "POST /db/default/query/v2 HTTP/1.1\r\nHost: a\r\nAuthorization: Basic YTpi\r\n"
                       "Expect: 100-continue\r\nContent-Length: 24\r\n\r\n{\"statement\":\"RETURN 1\"}"),
        with_choice(3, "POST / HTTP/1.1\r\nAuthorization: Bearer abc\r\nTransfer-Encoding: chunked\r\n\r\n"
                       "1;x=y\r\n{\r\n1\r\n}\r\n0\r\nTrailer: t\r\n\r\n"),
        with_choice(0, R"({"graph": "a", "script": "RETURN $a", "timeout": 0.5, "parameters": {"$a": [1]}})"),
        with_choice(0, R"({"name": "wcc", "data": "{}", "timeout": 1, "user": "a", "password": "b"})"),
        with_choice(0, R"({"statement": "RETURN $a", "parameters": {"a": [1, 2.5e3, null, "\u00e9", {"b": true}]},
                           "includeCounters": true, "accessMode": "READ", "bookmarks": ["graft:c:1:4"],
                           "impersonatedUser": "ann", "maxExecutionTime": 5, "txMetadata": {"k": 1}})")};
    // Each text of the API's tests as a value of each type.
    const Inputs texts = literals_of_tests("tests/http_api", "test_query_api.py", "\"");
    for (size_t i = 0; i + 2 < texts.size(); i++) {
      if (texts[i].empty() || std::isupper(static_cast<unsigned char>(texts[i][0])) == 0) continue;
      for (const std::string& value : {texts[i + 1], texts[i + 2]}) {
        inputs.push_back(with_choice(
            2, fmt::format(R"({{"statement": "x", "parameters": {{"a": {{"$type": "{}", "_value": "{}"}}}}}})", texts[i], value)));
      }
    }
    return inputs;
  }

  void run(std::string_view input) override {
    const size_t choice = take_choice(&input, std::size(kJsonForms) + 1);
    if (choice < std::size(kJsonForms)) return read_json_request(input, kJsonForms[choice]);
    ManualClock clock;
    ManualRunner io(clock);
    const server::HttpServices services{
        io, clock, nullptr,
        [](const env::HttpReader& request, const server::BaseUrl&) { return server::HttpAnswer{.body = request.host()}; },
        [](const env::HttpReader& request, server::HttpReply& reply) {
          static_cast<void>(server::read_authorization(request.header("Authorization")));
          return request.method() == "POST" ? std::make_shared<BodyReader>(reply) : nullptr;
        }};
    const auto wire = std::make_shared<FakeConnection>();
    const auto connection =
        std::make_shared<server::HttpConnection>(wire, std::make_shared<server::HttpServices>(services), [] {});
    for (Mutator random(input.size()); !input.empty() && !wire->closed; io.run()) {
      const std::string_view piece = input.substr(0, 1 + random.next(200));
      input.remove_prefix(piece.size());
      connection->on_data(piece);
    }
    connection->on_closed({});
    io.run();
  }
};

// A connection's bytes, through the paths and headers of the Query API and of TuGraph's REST calls up to the login, which never succeeds.
class QueryApiTarget final : public Target, server::SessionTest {
 public:
  QueryApiTarget() {
    SetUp();
    services_->disable_auth = false;
  }

 private:
  void TestBody() override {}

  Inputs seeds() override {
    Inputs inputs;
    for (const char* start : {"POST /db/%C3%A9/query/v2", "DELETE /db/a/query/v2/tx/1", "POST /db/a/query/v2/tx/1/commit"}) {
      for (const char* login : {"Basic YTpi", "Bearer a.b.c"}) {
        inputs.push_back(fmt::format(
            "{} HTTP/1.1\r\nHost: [::1]:7070\r\nOrigin: http://localhost:1\r\nAuthorization: {}\r\n"
            "Accept: text/*;q=0.5, application/jsonl\r\nContent-Type: application/json; charset=\"utf-8\"\r\n"
            "User-Agent: neo4j-java/5.1\r\nIdempotency-Key: \"k\"\r\nContent-Length: 22\r\n\r\n"
            "{{\"statement\":\"ROWS 1\"}}", start, login));
      }
    }
    for (const char* start : {"POST /login", "POST /cypher", "GET /info/ha_state", "DELETE /db/%C3%A9/python_plugin/a",
                              "PUT /db/a/node/1"}) {
      inputs.push_back(fmt::format("{} HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer abc\r\nContent-Length: 27\r\n\r\n"
                                   "{{\"user\":\"a\",\"password\":\"b\"}}", start));
    }
    return inputs;
  }

  void run(std::string_view input) override {
    const auto respond = [this](const env::HttpReader& request, server::HttpReply& reply) {
      std::shared_ptr<server::HttpResponder> responder = api_.respond(request, reply);
      return responder != nullptr ? responder : rest_.respond(request, reply);
    };
    const server::HttpServices services{io_, clock_, nullptr, [](const auto&...) { return server::HttpAnswer{}; }, respond};
    const auto wire = std::make_shared<FakeConnection>();
    const auto connection =
        std::make_shared<server::HttpConnection>(wire, std::make_shared<server::HttpServices>(services), [] {});
    connection->on_data(input);
    settle();
    EXPECT_FALSE(wire->sent.starts_with("HTTP/1.1 202"));
    EXPECT_FALSE(wire->sent.contains(R"({"jwt":)"));
    connection->on_closed({});
    clock_.now += std::chrono::minutes(1);
    settle();
  }

  uint64_t sessions_ = 1;
  const server::QueryApi api_{
      io_, worker_, clock_, random_, nullptr, "a:1",
      [this](std::shared_ptr<env::Connection> connection) {
        return std::make_shared<server::Session>(services_, std::move(connection), ++sessions_);
      },
      [](std::string_view origin, std::string_view host) { return server::check_origin(origin, host, {"a"}); }};
  const server::RestApi rest_{api_.services(), random_, 0,
                              [](std::string_view origin, std::string_view host) { return server::check_origin(origin, host, {"a"}); },
                              [](const std::string&) { return server::UserState(); }};
};

// Sends the input over one connection to an echoing listener in this process. The listener must close the connection
// after the client has closed its side.
class WebSocketTarget final : public Target {
  Inputs seeds() override {
    const std::string upgrade =
        "GET / HTTP/1.1\r\nHost: a:1\r\nOrigin: http://a\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
        "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nSec-WebSocket-Version: 13\r\n\r\n";
    const auto frame = [](int first, const std::string& bytes) {
      return std::string{static_cast<char>(first), static_cast<char>(0x80 + bytes.size()), 0, 0, 0, 0} + bytes;
    };
    return {"GET / HTTP/1.1\r\nHost: a\r\n\r\n", server::handshake(), upgrade + frame(0x81, "text"),
            upgrade + frame(0x82, server::handshake()) + frame(0x89, "ping") + frame(0x88, "\x03\xe8"),
            upgrade + frame(0x02, "in") + frame(0x8a, "") + frame(0x80, "parts")};
  }

  void run(std::string_view input) override {
    const int client = ::socket(AF_INET, SOCK_STREAM, 0);
    const sockaddr_in address{AF_INET, htons(listener_->address().port), {htonl(INADDR_LOOPBACK)}, {}};
    const bool connected = ::connect(client, reinterpret_cast<const sockaddr*>(&address), sizeof(address)) == 0;
    ASSERT_TRUE(connected || errno == EINTR) << std::strerror(errno);  // libFuzzer's timer interrupts
    ::send(client, input.data(), input.size(), MSG_NOSIGNAL);
    pollfd answer{client, POLLIN, 0};
    ::poll(&answer, 1, 2);  // lets the server work on the input before it learns of the end
    ::shutdown(client, SHUT_WR);
    for (char bytes[4096]; ::recv(client, bytes, sizeof(bytes), 0) > 0;) {
    }
    ::close(client);
  }

  env::AsioTransport sockets_{"io"};
  env::WebSocketTransport transport_{sockets_, 1, [](std::string_view, std::string_view) { return Status(); }};
  const std::unique_ptr<env::Listener> listener_ =
      transport_
          .listen({"127.0.0.1", 0}, nullptr,
                  [](std::shared_ptr<env::Connection> connection) { return std::make_shared<env::Echo>(std::move(connection)); })
          .value();
};

}  // namespace

std::unique_ptr<Target> bolt_target() { return std::make_unique<BoltTarget>(); }
std::unique_ptr<Target> http_target() { return std::make_unique<HttpTarget>(); }
std::unique_ptr<Target> query_api_target() { return std::make_unique<QueryApiTarget>(); }
std::unique_ptr<Target> websocket_target() { return std::make_unique<WebSocketTarget>(); }

}  // namespace graft::fuzz
