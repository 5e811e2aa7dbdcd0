#include "env/host.h"

#include <gtest/gtest.h>

namespace graft::env {
namespace {

TEST(Host, WildcardAddresses) {
  for (const char* text : {"0.0.0.0", "::", "::0", "0:0:0:0:0:0:0:0", "::%eth0", "::ffff:0:0"})
    EXPECT_TRUE(is_wildcard_address(text)) << text;
  for (const char* text : {"127.0.0.1", "10.0.0.0", "::1", "fd00::", "::ffff:10.0.0.1", "node0"})
    EXPECT_FALSE(is_wildcard_address(text)) << text;
}

}  // namespace
}  // namespace graft::env
