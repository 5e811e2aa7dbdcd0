#include <gtest/gtest.h>

#include "tables/progress.h"
#include "tools/client/target.h"

namespace graft::tools {
namespace {

TEST(Uri, NamesSchemeHostsAndPorts) {
  const Uri uri = parse_uri("neo4j+s://a:1,[::1]:2,b/").value();
  EXPECT_EQ(uri.addresses, (std::vector<env::Address>{{"a", 1}, {"::1", 2}, {"b", 7687}}));
  EXPECT_TRUE(uri.routing);
  EXPECT_EQ(uri.tls, env::ClientTls::kVerified);
  EXPECT_FALSE(parse_uri("bolt+ssc://a")->routing);
}

TEST(Uri, WrongOnesAreRefusedWithoutTheirPassword) {
  for (const char* text : {"http://a", "neo4j://", "a:port", "a/db", "a:99999", "a,", "neo4j://u:secret@a"}) {
    const Result<Uri> uri = parse_uri(text);
    ASSERT_FALSE(uri.ok()) << text;
    EXPECT_EQ(uri.error().message.find("secret"), std::string::npos);
  }
}

TEST(Progress, TellsRateAndRemainingTime) {
  Progress progress("nodes", Progress::Unit::kBytes, uint64_t{4} << 30);
  progress.advance(uint64_t{1} << 30);
  EXPECT_EQ(progress.line(std::chrono::seconds(25)),
            "nodes [#####---------------] 25%  1.0 GB, 41 MB/s, 1 min 15 s left");
}

TEST(Progress, GivesNoEstimateFromTheFirstRowsOrBeyondTheTotal) {
  Progress progress("linking", Progress::Unit::kRows, 1000);
  progress.advance(10);
  EXPECT_EQ(progress.line(std::chrono::seconds(10)), "linking [--------------------] 1%  10 rows, 1 rows/s");
  progress.advance(1990);
  EXPECT_EQ(progress.line(std::chrono::seconds(10)), "linking  2,000 rows, 200 rows/s");
}

}  // namespace
}  // namespace graft::tools
