// What a client sends is answered or refused, whatever it is: PackStream values, requests, and whole conversations.

#include "testing/fuzz.h"
#include "server/bolt/handshake.h"
#include "server/bolt/messages.h"
#include "server/config/config.h"
#include "server/http/json_values.h"
#include "server/session/test_conversations.h"

namespace graft::server {
namespace {

TEST(BoltFuzz, MutatedRequestsAreTakenOrRefused) {
  const std::vector<std::string> corpus = some_messages();
  FuzzRun run("BoltFuzz.MutatedRequestsAreTakenOrRefused", 50'000);
  for (uint64_t seed = 0; run.next(&seed);) {
    Mutator random(seed);
    std::string message = corpus[random.next(corpus.size())];
    for (uint64_t rounds = 1 + random.next(3); rounds > 0; --rounds) random.mutate(&message, corpus);
    const BoltVersion version{static_cast<uint8_t>(4 + random.next(2)), static_cast<uint8_t>(random.next(9))};
    auto request = decode_request(message, version);
    EXPECT_TRUE(request.ok() || !request.error().message.empty()) << "seed " << seed;
    PackReader reader(message);
    DecodeLimits limits;
    while (!reader.done() && decode_value(&reader, &limits).ok()) {
    }
  }
}

TEST(BoltFuzz, APathWithoutItsPartsHasNoJson) {
  const std::string node = "\x91\xB4N\x01\x90\xA0\x81n", relationship = "\x91\xB4r\x01\x81T\xA0\x81r", none = "\x90";
  const auto is_written = [](const std::string& fields) {
    const std::string path = "\xB3P" + fields;
    PackReader reader(path);
    std::string json;
    return append_json(&reader, JsonForm::kPlain, 1000, &json).ok();
  };
  using namespace std::string_literals;
  EXPECT_TRUE(is_written(node + relationship + "\x92\x01\x00"s));
  EXPECT_FALSE(is_written(none + none + none));
  for (const std::string& steps : {"\x92\x02\x00"s, "\x92\x00\x00"s, "\x92\x01\x01"s, "\x91\x01"s})
    EXPECT_FALSE(is_written(node + relationship + steps));
}

TEST_F(BoltConversations, EndInAnswersOrInAClosedConnection) {
  FuzzRun run("BoltConversations.EndInAnswersOrInAClosedConnection", 3000);
  for (uint64_t seed = 0; run.next(&seed);) {
    Mutator random(seed);
    SCOPED_TRACE("seed " + std::to_string(seed));
    converse(conversation(random), random);
  }
  EXPECT_EQ(store_->stats().pins, 0u);  // nobody has forgotten a version
}

TEST(ConfigFuzz, MutatedFilesAreTakenOrRefusedWithAReason) {
  const std::vector<std::string> corpus = {
      R"({"directory": "/var/lib/graft", "host": "127.0.0.1", "bolt_port": 7687, "bolt_raft_port": 9093,
          "bolt_raft_node_id": 1, "log_dir": "", "verbose": 1})",
      R"({"bolt_raft_node_id": 2, "bolt_raft_init_peers": [
          {"bolt_raft_node_id": 1, "ip": "10.0.0.1", "bolt_raft_port": 9093, "bolt_port": 7687},
          {"bolt_raft_node_id": 2, "ip": "10.0.0.2", "bolt_raft_port": 9093, "bolt_port": 7687}]})",
      R"({"ssl_auth": true, "server_cert": "c.pem", "server_key": "k.pem", "disable_auth": false,
          "query_memory_mb": 64, "enable_ip_check": true})",
      R"({"bolt_raft_init_peers": "[{\"bolt_raft_node_id\": 1, \"ip\": \"::1\", \"bolt_raft_port\": 1, )"
      R"(\"bolt_port\": 2}]", "bolt_raft_tick_interval": 20})"};
  const std::vector<std::string> pieces = {"{",
                                           "}",
                                           "[",
                                           "]",
                                           "\"",
                                           ":",
                                           ",",
                                           "null",
                                           "true",
                                           "-1",
                                           "1e999",
                                           "18446744073709551616",
                                           "0.5",
                                           "\\u0000",
                                           "\xFF",
                                           "\xEF\xBB\xBF",
                                           "\"bolt_port\":"};
  FuzzRun run("ConfigFuzz.MutatedFilesAreTakenOrRefusedWithAReason", 20'000);
  for (uint64_t seed = 0; run.next(&seed);) {
    Mutator random(seed);
    std::string file = random.one_of(std::span<const std::string>(corpus));
    for (uint64_t rounds = 1 + random.next(4); rounds > 0; --rounds) random.mutate(&file, corpus, pieces);
    const Result<ParsedConfig> parsed = parse_config(file, "graft.json", {});
    if (!parsed.ok()) {
      EXPECT_FALSE(parsed.error().message.empty()) << file;
    }
  }
  for (const char* bracket : {"[", "{\"a\":"}) {
    std::string deep;
    for (int i = 0; i < 200'000; ++i) deep += bracket;
    EXPECT_FALSE(parse_config(deep, "graft.json", {}).ok());
  }
}

}  // namespace
}  // namespace graft::server
