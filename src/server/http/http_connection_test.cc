#include "server/http/http_connection.h"

#include <gtest/gtest.h>

#include "testing/fake_connection.h"
#include "testing/manual_runner.h"

namespace graft::server {
namespace {

struct SilentResponder final : HttpResponder {
  void on_body(Result<std::string>) override {}
  void on_sent() override {}
  bool is_logging_in() const override { return logging_in; }
  bool logging_in = true;
};

TEST(HttpConnection, IsIdleUntilItsRequestHasLoggedIn) {
  ManualClock clock;
  ManualRunner io(clock);
  const auto responder = std::make_shared<SilentResponder>();
  const HttpServices services{io, clock, nullptr, {}, [&](const env::HttpReader&, HttpReply&) { return responder; }};
  HttpConnection connection(std::make_shared<FakeConnection>(), std::make_shared<HttpServices>(services), [] {});
  connection.on_data("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n");
  clock.now += std::chrono::seconds(1);
  EXPECT_GT(connection.idle(clock.now).count(), 0);
  responder->logging_in = false;
  EXPECT_EQ(connection.idle(clock.now).count(), 0);
}

}  // namespace
}  // namespace graft::server
