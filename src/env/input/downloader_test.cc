#include "env/input/downloader.h"

#include <gtest/gtest.h>

namespace graft::env {
namespace {

TEST(AllowedHosts, MatchSchemeHostAndPort) {
  const AllowedHosts hosts =
      AllowedHosts::parse("Example.com, *.example.org,https://example.net/ 10.0.0.5:8080, [::1]:81").value();
  EXPECT_TRUE(hosts.allows("http", "example.COM", 80));
  EXPECT_TRUE(hosts.allows("https", "example.com", 443));
  EXPECT_FALSE(hosts.allows("http", "example.com", 8080));
  EXPECT_FALSE(hosts.allows("ftp", "example.com", 443));
  EXPECT_FALSE(hosts.allows("http", "www.example.com", 80));
  EXPECT_TRUE(hosts.allows("http", "a.b.example.org", 80));
  EXPECT_FALSE(hosts.allows("http", "example.org", 80));
  EXPECT_FALSE(hosts.allows("http", "badexample.org", 80));
  EXPECT_TRUE(hosts.allows("https", "example.net", 443));
  EXPECT_FALSE(hosts.allows("http", "example.net", 80));
  EXPECT_TRUE(hosts.allows("http", "10.0.0.5", 8080));
  EXPECT_FALSE(hosts.allows("http", "10.0.0.5", 80));
  EXPECT_TRUE(hosts.allows("http", "[::1]", 81));
}

TEST(AllowedHosts, RefuseWhatIsNoHost) {
  EXPECT_TRUE(AllowedHosts::parse(" , ").value().empty());
  for (const char* wrong : {"*", "*.", ".com", "a.com/x", "a.com:", "a.com:0", "a.com:70000", "ftp://a.com", "u@a.com"})
    EXPECT_FALSE(AllowedHosts::parse(wrong).ok()) << wrong;
}

}  // namespace
}  // namespace graft::env
