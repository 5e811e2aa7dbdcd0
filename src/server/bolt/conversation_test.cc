#include "server/bolt/conversation.h"

#include <gtest/gtest.h>

#include "server/bolt/handshake.h"
#include "server/bolt/messages.h"

namespace graft::server {
namespace {

using graph::Value;

constexpr BoltVersion kSpoken{5, 8};

template <class Kind>
Kind as_the_server_reads(const std::string& request) {
  return std::get<Kind>(decode_request(request, kSpoken).value());
}

TEST(Conversation, TheServerUnderstandsItsRequests) {
  EXPECT_FALSE(as_the_server_reads<HelloRequest>(bolt_request::hello("a")).routes);
  EXPECT_EQ(as_the_server_reads<HelloRequest>(bolt_request::hello("a", "h:1")).routing_address, "h:1");
  EXPECT_EQ(as_the_server_reads<LogonRequest>(bolt_request::logon("u", "p")).auth.credentials.view(), "p");
  const bolt_request::Options options{"films", "mark", true, {{"tx_timeout", Value::integer(5)}}};
  const auto run = as_the_server_reads<RunRequest>(bolt_request::run("RETURN $x", {{"x", Value()}}, options));
  EXPECT_EQ(run.parameters.size(), 1);
  for (const TransactionExtra& extra :
       {run.extra, as_the_server_reads<BeginRequest>(bolt_request::begin(options)).extra}) {
    EXPECT_EQ(extra.database, "films");
    EXPECT_EQ(extra.bookmarks, std::vector<std::string>{"mark"});
    EXPECT_EQ(extra.mode, AccessMode::kRead);
    EXPECT_EQ(extra.timeout, std::chrono::milliseconds(5));
  }
  const auto route = as_the_server_reads<RouteRequest>(bolt_request::route("h:1", options));
  EXPECT_EQ(route.database, "films");
  EXPECT_EQ(route.bookmarks, std::vector<std::string>{"mark"});
  EXPECT_EQ(as_the_server_reads<FetchRequest>(bolt_request::pull(7)).n, 7);
  EXPECT_TRUE(is_request(bolt_request::commit(), "COMMIT"));
  EXPECT_FALSE(is_request(bolt_request::rollback(), "COMMIT"));
  EXPECT_TRUE(is_reset(bolt_request::reset()));
}

TEST(Conversation, RepliesMayArriveByteByByte) {
  for (const BoltVersion version : {BoltVersion{5, 4}, kSpoken}) {
    BoltConversation talk(version);
    std::string sent = talk.take_output(), answer;
    ASSERT_EQ(Handshake().feed(&sent, &answer), Handshake::State::kDone);
    append_success({{"bookmark", Value::string("mark")}}, &answer);
    answer += kNoop;
    append_message("\xB1\x71\x91\x07", &answer);
    append_failure({ErrorCode::kConflict, "again"}, version, &answer);
    append_ignored(&answer);
    EXPECT_FALSE(talk.is_agreed());
    for (const char& byte : answer) ASSERT_TRUE(talk.receive({&byte, 1}).ok());
    EXPECT_TRUE(talk.is_agreed());

    const auto next = [&talk] { return BoltReply::decode(talk.take_reply()).value(); };
    EXPECT_EQ(next().text("bookmark"), "mark");
    EXPECT_EQ(next().body.as_list().at(0).as_integer(), 7);
    const Error error = next().error();
    EXPECT_EQ(error.code, ErrorCode::kConflict);
    EXPECT_EQ(error.message, "again");
    EXPECT_EQ(next().tag, ReplyTag::kIgnored);
    EXPECT_FALSE(talk.has_reply());
  }
}

TEST(Conversation, RefusesWhatIsNotBolt) {
  EXPECT_FALSE(BoltConversation(kSpoken).receive("HTTP/1.1 400").ok());
  EXPECT_FALSE(BoltConversation(kSpoken).receive(std::string(4, '\0')).ok());
  for (const char* message : {"", "\xB1\x70", "\xB1\x70\x90", "\xB1\x71\xA0"})
    EXPECT_FALSE(BoltReply::decode(message).ok());
}

}  // namespace
}  // namespace graft::server
