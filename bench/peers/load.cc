// The load generator of short.py: one thread, one connection for each client, and each client sends its next request
// when the last is answered.
//
//   bench_load put|create|unwind|read IPV4 PORT CLIENTS SECONDS NUMBER
//
// `put` speaks to etcd; the others speak Bolt, as BOLT_USER with BOLT_PASSWORD. NUMBER is the first id to create, or
// how many ids there are to read. So that logins are not measured, it prints "ready" and waits for a line. It then
// prints the operations and the seconds, and keeps its connections until its input ends.

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <array>
#include <chrono>
#include <cstdlib>
#include <cstring>
#include <iostream>
#include <memory>
#include <random>
#include <stdexcept>

#include "server/bolt/conversation.h"

namespace {

namespace bolt_request = graft::server::bolt_request;
using graft::graph::Value;
using graft::server::ReplyTag;

constexpr size_t kValueBytes = 256;
constexpr int kUnwindRows = 1000;
constexpr int kSilenceLimitMs = 120'000;

void require(bool holds, std::string_view problem) {
  if (!holds) throw std::runtime_error(std::string(problem));
}

void require_call(bool succeeded, const char* call) {
  if (!succeeded) throw std::runtime_error(std::string(call) + ": " + std::strerror(errno));
}

// A client's protocol, without I/O. It begins with its greeting under way.
class Protocol {
 public:
  virtual ~Protocol() = default;
  virtual void request() = 0;
  virtual bool receive(std::string_view bytes) = 0;  // true: the answer is complete, and right
  virtual std::string take_output() = 0;
};

class Bolt final : public Protocol {
 public:
  Bolt(std::string workload, int64_t* number, unsigned seed)
      : workload_(std::move(workload)), number_(number), random_(seed) {
    const char *user = std::getenv("BOLT_USER"), *password = std::getenv("BOLT_PASSWORD");
    require(user != nullptr && password != nullptr, "set BOLT_USER and BOLT_PASSWORD");
    talk_.send(bolt_request::hello("graft-bench/1"));
    talk_.send(bolt_request::logon(user, password));
  }

  void request() override {
    if (workload_ == "read") {
      const auto id = static_cast<int64_t>(random_()) % *number_;
      expected_ = {id % 90};
      talk_.send(bolt_request::run("MATCH (n:ShortBench {id: $id}) RETURN n.age", {{"id", Value::integer(id)}},
                                   {.read_only = true}));
    } else if (workload_ == "create") {
      talk_.send(bolt_request::run("CREATE (:ShortBench {id: $id, text: $text})",
                                   {{"id", Value::integer((*number_)++)}, {"text", text_}}));
    } else {
      graft::graph::List ids;
      for (int i = 0; i < kUnwindRows; ++i) ids.push_back(Value::integer((*number_)++));
      talk_.send(bolt_request::run("UNWIND $ids AS id CREATE (:ShortBench {id: id, age: 0})",
                                   {{"ids", Value::list(std::move(ids))}}));
    }
    talk_.send(pull_);
    awaited_ = 2;
    rows_.clear();
  }

  bool receive(std::string_view bytes) override {
    if (const auto received = talk_.receive(bytes); !received.ok()) require(false, received.error().message);
    while (talk_.has_reply()) {
      const std::string message = talk_.take_reply();
      if (graft::server::is_reply(message, ReplyTag::kSuccess)) {
        --awaited_;
        continue;
      }
      const auto reply = graft::server::BoltReply::decode(message).value();
      if (reply.tag != ReplyTag::kRecord) require(false, reply.text("message"));
      rows_.push_back(reply.body.as_list().at(0).as_integer());
    }
    require(awaited_ > 0 || rows_ == expected_, "a read gave a wrong answer");
    return awaited_ == 0;
  }

  std::string take_output() override { return talk_.take_output(); }

 private:
  const std::string workload_, pull_ = bolt_request::pull();
  const Value text_ = Value::string(std::string(kValueBytes, 'x'));
  int64_t* const number_;
  std::minstd_rand random_;
  graft::server::BoltConversation talk_{{5, 4}};
  int awaited_ = 2;
  std::vector<int64_t> expected_, rows_;
};

// etcd's KV.Put by gRPC, with just enough of HTTP/2 (RFC 9113) and HPACK (RFC 7541) for one small call at a time.
class EtcdPut final : public Protocol {
 public:
  explicit EtcdPut(int64_t* next_key) : next_key_(next_key) {
    frame(kSettings, 0, 0, "");
    frame(kWindowUpdate, 0, 0, big_endian(1U << 30, 4));
  }

  void request() override {
    // The first call enters its headers into HPACK's table, and the others refer to them, as gRPC's clients do.
    const std::string headers = next_stream_ > 1
                                    ? "\xC1\xC0\xBF\xBE"
                                    : '\x44' + sized("/etcdserverpb.KV/Put") + '\x41' + sized("etcd") + '\x5F' +
                                          sized("application/grpc") + '\x40' + sized("te") + sized("trailers");
    frame(kHeaders, kEndHeaders, next_stream_, "\x83\x86" + headers);  // POST, http
    static_assert(kValueBytes == 256, "the length below is a varint");
    const std::string put = '\x0A' + sized(std::to_string((*next_key_)++)) + "\x12\x80\x02" + value_;
    frame(kData, kEndStream, next_stream_, '\0' + big_endian(put.size(), 4) + put);
    next_stream_ += 2;
    answered_ = false;
  }

  bool receive(std::string_view bytes) override {
    bool complete = false;
    for (input_ += bytes; input_.size() >= kFrameHead;) {
      const auto byte = [this](size_t i) -> size_t { return static_cast<uint8_t>(input_[i]); };
      const size_t size = byte(0) << 16 | byte(1) << 8 | byte(2), type = byte(3);
      const bool flagged = (byte(4) & 1) != 0;  // END_STREAM or ACK
      if (input_.size() < kFrameHead + size) break;
      require(type != kResetStream && type != kGoAway, "etcd has ended the call");
      if (type == kSettings && flagged) complete = true;  // the greeting
      if (type == kSettings && !flagged) frame(kSettings, kAck, 0, "");
      if (type == kPing && !flagged) frame(kPing, kAck, 0, input_.substr(kFrameHead, size));
      if (type == kData) answered_ = true;
      if (type == kHeaders && flagged) {
        require(answered_, "etcd has refused a put");  // an error has trailers only
        complete = true;
      }
      input_.erase(0, kFrameHead + size);
    }
    return complete;
  }

  std::string take_output() override { return std::exchange(output_, {}); }

 private:
  static constexpr size_t kFrameHead = 9;
  static constexpr uint8_t kData = 0, kHeaders = 1, kResetStream = 3, kSettings = 4, kPing = 6, kGoAway = 7,
                           kWindowUpdate = 8;
  static constexpr uint8_t kEndStream = 1, kAck = 1, kEndHeaders = 4;

  static std::string big_endian(size_t number, int bytes) {
    std::string text;
    while (bytes-- > 0) text += static_cast<char>(number >> (8 * bytes));
    return text;
  }
  static std::string sized(const std::string& text) { return big_endian(text.size(), 1) + text; }  // under 127 bytes
  void frame(uint8_t type, uint8_t flags, uint32_t stream, const std::string& payload) {
    output_ += big_endian(payload.size(), 3) + big_endian(type, 1) + big_endian(flags, 1) + big_endian(stream, 4);
    output_ += payload;
  }

  int64_t* const next_key_;
  const std::string value_ = std::string(kValueBytes, 'x');
  std::string input_, output_ = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
  uint32_t next_stream_ = 1;
  bool answered_ = false;
};

class Client {
 public:
  // Returns when the greeting is answered.
  Client(const sockaddr_in& address, std::unique_ptr<Protocol> protocol) : protocol_(std::move(protocol)) {
    const int on = 1;
    const timeval limit{kSilenceLimitMs / 1000, 0};
    require_call(setsockopt(socket_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) == 0 &&
                     setsockopt(socket_, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit) == 0 &&
                     connect(socket_, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0,
                 "connect");
    flush();
    while (!receive()) {
    }
  }

  int socket() const { return socket_; }
  void request() {
    protocol_->request();
    flush();
  }
  bool receive() {
    std::array<char, 4096> buffer;
    const ssize_t count = recv(socket_, buffer.data(), buffer.size(), 0);
    require_call(count >= 0, "recv");
    require(count > 0, "the server has closed the connection");
    const bool complete = protocol_->receive({buffer.data(), static_cast<size_t>(count)});
    flush();
    return complete;
  }

 private:
  void flush() {
    const std::string bytes = protocol_->take_output();
    if (!bytes.empty())
      require_call(send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL) == std::ssize(bytes), "send");
  }

  int socket_ = ::socket(AF_INET, SOCK_STREAM, 0);
  std::unique_ptr<Protocol> protocol_;
};

// Requests that are under way at the end are awaited and counted, with their time.
void measure(std::vector<Client>& clients, double seconds) {
  const int poll = epoll_create1(0);
  for (Client& client : clients) {
    epoll_event event{.events = EPOLLIN, .data = {.ptr = &client}};
    require_call(epoll_ctl(poll, EPOLL_CTL_ADD, client.socket(), &event) == 0, "epoll_ctl");
  }
  const auto elapsed = [begun = std::chrono::steady_clock::now()] {
    return std::chrono::duration<double>(std::chrono::steady_clock::now() - begun).count();
  };
  for (Client& client : clients) client.request();
  uint64_t operations = 0;
  std::vector<epoll_event> events(clients.size());
  for (size_t busy = clients.size(); busy > 0;) {
    const int count = epoll_wait(poll, events.data(), static_cast<int>(events.size()), kSilenceLimitMs);
    require(count != 0, "the server does not answer");
    for (int i = 0; i < count; ++i) {
      Client& client = *static_cast<Client*>(events[i].data.ptr);
      if (!client.receive()) continue;
      ++operations;
      if (elapsed() < seconds) client.request();
      else --busy;
    }
  }
  std::cout << operations << ' ' << elapsed() << std::endl;
}

void run(const std::vector<std::string>& arguments) {
  const char* usage = "usage: bench_load put|create|unwind|read IPV4 PORT CLIENTS SECONDS NUMBER";
  require(arguments.size() == 6, usage);
  const std::string& workload = arguments[0];
  sockaddr_in address{.sin_family = AF_INET, .sin_port = htons(static_cast<uint16_t>(std::stoi(arguments[2])))};
  const int count = std::stoi(arguments[3]);
  int64_t number = std::stoll(arguments[5]);
  require(workload == "put" || workload == "create" || workload == "unwind" || workload == "read", usage);
  require(inet_pton(AF_INET, arguments[1].c_str(), &address.sin_addr) == 1 && count > 0 && number > 0, usage);
  std::vector<Client> clients;
  for (int i = 1; i <= count; ++i) {
    if (workload == "put") clients.emplace_back(address, std::make_unique<EtcdPut>(&number));
    else clients.emplace_back(address, std::make_unique<Bolt>(workload, &number, i));
  }
  std::string line;
  std::cout << "ready" << std::endl;
  if (std::getline(std::cin, line)) measure(clients, std::stod(arguments[4]));
  std::getline(std::cin, line);
}

}  // namespace

int main(int argc, char** argv) {
  try {
    run({argv + 1, argv + argc});
    return 0;
  } catch (const std::exception& error) {
    std::cerr << "bench_load: " << error.what() << '\n';
    return 1;
  }
}
