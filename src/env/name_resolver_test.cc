// Tests connections by host name against a fake name server.

#include <condition_variable>
#include <future>
#include <mutex>
#include <set>

#include <gtest/gtest.h>

#include "env/posix/asio_transport.h"

namespace graft::env {
namespace {

using namespace std::chrono_literals;

// Shared with the look-ups' threads, which may outlive the test.
struct NameServer {
  Result<HostAddresses> look_up(const std::string& host) {
    std::unique_lock lock(mutex);
    if (silent.contains(host)) {
      ++hanging;
      changed.notify_all();
      changed.wait(lock, [this] { return ended; });
    }
    if (!known) return Error{ErrorCode::kUnavailable, "no such name"};
    return HostAddresses{"127.0.0.1"};
  }
  template <class Change>
  void set(Change change) {
    const std::lock_guard lock(mutex);
    change(*this);
    changed.notify_all();
  }
  bool wait_until_hanging(size_t count) {
    std::unique_lock lock(mutex);
    return changed.wait_for(lock, 20s, [&] { return hanging >= count; });
  }

  std::mutex mutex;
  std::condition_variable changed;
  std::set<std::string> silent;
  size_t hanging = 0;
  bool known = true, ended = false;
};

struct Attempt final : ConnectionHandler {
  void on_data(std::string_view) override {}
  void on_closed(const Error& error) override { end(error.message); }
  void end(const std::string& text) {
    std::call_once(once, [&] { outcome.set_value(text); });
  }
  std::once_flag once;
  std::promise<std::string> outcome;
};

class NameResolverTest : public ::testing::Test {
 protected:
  void TearDown() override {
    listener_.reset();
    transport_.stop();
    names_->set([](NameServer& names) { names.ended = true; });
  }
  std::string connect(const std::string& host, Duration timeout = 20s) {
    const auto attempt = std::make_shared<Attempt>();
    std::future<std::string> outcome = attempt->outcome.get_future();
    transport_.connect({host, listener_->address().port}, timeout, attempt,
                       [attempt](const std::shared_ptr<Connection>&) { attempt->end("connected"); });
    return outcome.get();
  }
  void silence(const std::string& host) {
    names_->set([&](NameServer& names) { names.silent.insert(host); });
  }

  std::shared_ptr<NameServer> names_ = std::make_shared<NameServer>();
  AsioTransport transport_{"io", 1, UINT64_MAX,
                           [names = names_](const std::string& host) { return names->look_up(host); }};
  std::unique_ptr<Listener> listener_ =
      transport_
          .listen({"127.0.0.1", 0}, nullptr,
                  [](const std::shared_ptr<Connection>&) { return std::make_shared<Attempt>(); })
          .value();
};

TEST_F(NameResolverTest, ASilentNameDelaysNoOtherAndTakesFewThreads) {
  silence("stopped");
  for (size_t i = 0; i < NameResolver::kMaxLookupsOfName + 10; ++i)
    EXPECT_NE(connect("stopped", 1ms).find("cannot resolve the name in time"), std::string::npos);
  ASSERT_TRUE(names_->wait_until_hanging(NameResolver::kMaxLookupsOfName));
  EXPECT_EQ(connect("running"), "connected");
  names_->set([](NameServer& names) { EXPECT_EQ(names.hanging, NameResolver::kMaxLookupsOfName); });
}

TEST_F(NameResolverTest, ANameThatIsAnsweredAgainDoesNotWaitForItsOldLookUp) {
  silence("member");
  EXPECT_NE(connect("member", 1ms), "connected");
  ASSERT_TRUE(names_->wait_until_hanging(1));
  names_->set([](NameServer& names) { names.silent.clear(); });
  EXPECT_EQ(connect("member"), "connected");
}

TEST_F(NameResolverTest, TheLastGoodAddressServesWhileTheNameServerFailsOrIsSilent) {
  EXPECT_EQ(connect("member"), "connected");
  names_->set([](NameServer& names) { names.known = false; });
  EXPECT_EQ(connect("member"), "connected");
  EXPECT_NE(connect("stranger").find("no such name"), std::string::npos);
  silence("member");
  EXPECT_EQ(connect("member"), "connected");
}

}  // namespace
}  // namespace graft::env
