#include "server/auth/authenticator.h"

#include <gtest/gtest.h>

#include "env/posix/random.h"
#include "env/trace.h"
#include "server/auth/users.h"
#include "testing/manual_runner.h"

namespace graft::server {
namespace {

class AuthenticatorTest : public testing::Test {
 protected:
  void log_in(const std::string& name, const std::string& password, bool known = true) {
    authenticator_.check({name, password, known ? record_ : "", client_, [this] { return wanted_; },
                          [this](Result<User> user) {
                            if (user.ok()) {
                              ++right_;
                            } else {
                              ++(user.error().code == ErrorCode::kUnauthorized ? wrong_ : refused_);
                            }
                          },
                          std::nullopt, proxy_});
    io_.run();
  }
  // Gives how many passwords were hashed.
  int settle() {
    int hashed = 0;
    for (bool busy = true; busy;) {
      busy = io_.run_one();
      if (busy || !hashing_.run_one()) continue;
      ++hashed;
      busy = true;
    }
    return hashed;
  }

  ManualClock clock_;
  env::KernelRandom random_;
  ManualRunner io_{clock_}, hashing_{clock_};
  Authenticator authenticator_{clock_, random_, io_, hashing_};
  const std::string record_ = default_user_record(random_);
  std::string client_ = "127.0.0.1:5000", proxy_;
  bool wanted_ = true;
  int right_ = 0, wrong_ = 0, refused_ = 0;
};

TEST_F(AuthenticatorTest, LoginsWithTheSamePasswordShareACheckAlsoAfterATypo) {
  log_in("admin", "oops");
  EXPECT_EQ(settle(), 1);
  for (int i = 0; i < 30; ++i) log_in("admin", std::string(kDefaultPassword));
  EXPECT_EQ(settle(), 0) << "a wrong password delays the next check";
  clock_.now += std::chrono::milliseconds(100);
  EXPECT_EQ(settle(), 1);
  EXPECT_EQ(right_, 30);
  EXPECT_EQ(wrong_, 1);
  log_in("admin", std::string(kDefaultPassword));
  EXPECT_EQ(settle(), 0) << "it is remembered";
  EXPECT_EQ(right_, 31);
}

TEST_F(AuthenticatorTest, NamesThatNobodyHasCostOneCheck) {
  for (int i = 0; i < 400; ++i) log_in("nobody" + std::to_string(i), "x", false);
  log_in("admin", std::string(kDefaultPassword));
  EXPECT_EQ(settle(), 3) << "the first, all others, and the one of somebody";
  EXPECT_EQ(right_, 1);
  clock_.now += std::chrono::seconds(1);
  settle();
  EXPECT_EQ(wrong_, 400);
}

TEST_F(AuthenticatorTest, WrongPasswordsWaitLongerEachTimeAndAreBounded) {
  for (int i = 0; i < 20; ++i) log_in("admin", "guess" + std::to_string(i));
  EXPECT_EQ(refused_, 12);
  EXPECT_EQ(settle(), 1);
  clock_.now += std::chrono::milliseconds(100);
  EXPECT_EQ(settle(), 1);
  clock_.now += std::chrono::milliseconds(100);
  EXPECT_EQ(settle(), 0);
}

TEST_F(AuthenticatorTest, ForgedAddressesDoNotEscapeTheDelay) {
  proxy_ = "127.0.0.1:5000";
  int hashed = 0;
  for (int i = 0; i < 10; ++i) {
    client_ = "203.0.113." + std::to_string(i);
    log_in("admin", "guess " + std::to_string(i));
    hashed += settle();
  }
  EXPECT_EQ(hashed, 4) << "three addresses, and the first of those that share the proxy's delay";
}

TEST_F(AuthenticatorTest, WhoIsGoneIsNotChecked) {
  log_in("admin", "first");
  log_in("admin", "second");
  log_in("admin", "third");
  wanted_ = false;
  EXPECT_EQ(settle(), 1) << "the one that ran already";
  clock_.now += std::chrono::seconds(1);
  EXPECT_EQ(settle(), 0);
}

TEST_F(AuthenticatorTest, WarnsOfTheDefaultPasswordFromAfar) {
  std::vector<std::string> warnings;
  env::trace_sink([&](env::TraceLevel, std::string_view, std::string_view text) { warnings.emplace_back(text); },
                  env::TraceLevel::kWarning);
  for (const char* client : {"127.0.0.1:5000", "[::1]:5000", "10.0.0.1:5000"}) {
    client_ = client;
    log_in("admin", std::string(kDefaultPassword));
    settle();
  }
  env::trace_sink(nullptr);
  EXPECT_EQ(right_, 3);
  ASSERT_EQ(warnings.size(), 1u);
  EXPECT_TRUE(warnings[0].starts_with("10.0.0.1:5000"));
}

}  // namespace
}  // namespace graft::server
