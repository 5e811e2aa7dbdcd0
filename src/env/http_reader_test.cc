#include "env/http_reader.h"

#include <gtest/gtest.h>

namespace graft::env {
namespace {

using State = HttpReader::State;

TEST(HttpReader, ReadsRequestsThatComeInPieces) {
  const std::string text = "GET /a?b=c HTTP/1.1\r\nHost: [::1]:7070\r\nAccept: x\r\n\r\nHEAD / HTTP/1.0\r\n\r\n";
  HttpReader reader;
  std::string in;
  std::vector<std::string> seen;
  for (const char c : text) {
    in += c;
    if (reader.feed(&in) != State::kDone) continue;
    seen.emplace_back(reader.method());
    seen.emplace_back(reader.path());
    seen.emplace_back(reader.header("accept"));
    seen.emplace_back(reader.host());
    seen.emplace_back(reader.keeps_alive() ? "stays" : "goes");
  }
  EXPECT_EQ(seen, (std::vector<std::string>{"GET", "/a", "x", "[::1]", "stays", "HEAD", "/", "", "", "goes"}));
  EXPECT_EQ(in, "");
}

TEST(HttpReader, LeavesTheNextRequestAlone) {
  HttpReader reader;
  std::string in = "GET /1 HTTP/1.1\r\n\r\nGET /2 HTTP/1.1\r\n\r\n";
  EXPECT_EQ(reader.feed(&in), State::kDone);
  EXPECT_EQ(reader.path(), "/1");
  EXPECT_EQ(reader.feed(&in), State::kDone);
  EXPECT_EQ(reader.path(), "/2");
  EXPECT_EQ(reader.feed(&in), State::kWaiting);
}

TEST(HttpReader, ARequestWithABodyEndsTheConnection) {
  HttpReader reader;
  std::string in = "POST / HTTP/1.1\r\nContent-Length: 3\r\n\r\nabc";
  EXPECT_EQ(reader.feed(&in), State::kDone);
  EXPECT_FALSE(reader.keeps_alive());
}

TEST(HttpReader, ReadsAnEmptyChunkedBodyByteByByte) {
  HttpReader reader;
  std::string in = "POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n";
  ASSERT_EQ(reader.feed(&in), State::kDone);
  for (const char byte : std::string_view("0\r\n\r\n")) {
    EXPECT_EQ(reader.feed_body(&in), State::kWaiting);
    in += byte;
  }
  EXPECT_EQ(reader.feed_body(&in), State::kDone);
  EXPECT_EQ(reader.take_body(), "");
}

TEST(HttpReader, ReadsBodiesThatComeInPieces) {
  const std::string text =
      "POST /1 HTTP/1.1\r\nContent-Length: 3\r\n\r\nabc"
      "POST /2 HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nde\r\n1\r\nf\r\n0\r\n\r\n"
      "GET /3 HTTP/1.1\r\n\r\n";
  for (const size_t piece : {size_t{1}, size_t{7}, text.size()}) {
    HttpReader reader;
    std::string in, seen;
    bool in_body = false;
    for (size_t at = 0; at < text.size(); at += piece) {
      in += text.substr(at, piece);
      while ((in_body ? reader.feed_body(&in) : reader.feed(&in)) == State::kDone) {
        if (!in_body) seen += reader.path();
        if (in_body) seen += reader.take_body();
        in_body = !in_body && !reader.is_whole();
        if (!in_body) {
          EXPECT_TRUE(reader.keeps_alive());
        }
      }
    }
    EXPECT_EQ(seen, "/1abc/2def/3") << piece;
  }
}

TEST(HttpReader, RefusesABodyThatIsTooLong) {
  HttpReader reader;
  std::string in = "POST / HTTP/1.1\r\nContent-Length: 99999999999\r\n\r\n";
  EXPECT_EQ(reader.feed(&in), State::kRefused);
  EXPECT_EQ(reader.refusal(), 413);
}

TEST(HttpReader, RefusesWhatIsNoRequest) {
  std::string in = "GARBAGE\r\n\r\n";
  HttpReader reader;
  EXPECT_EQ(reader.feed(&in), State::kRefused);
  EXPECT_EQ(reader.refusal(), 400);
  HttpReader other;
  in = "GET / HTTP/1.1\r\nX: " + std::string(2 * HttpReader::kMaxHeadBytes, 'x');
  EXPECT_EQ(other.feed(&in), State::kRefused);
  EXPECT_EQ(other.refusal(), 431);
}

TEST(HttpReader, AHostIsAHost) {
  EXPECT_EQ(host_of_header("graft.example:7070"), "graft.example");
  EXPECT_EQ(host_of_header("127.0.0.1"), "127.0.0.1");
  for (const char* text : {"", "a b", "[::1", "[::1%x; script-src *]", "127.0.0.999", "x;y", "[]"})
    EXPECT_EQ(host_of_header(text), "") << text;
}

}  // namespace
}  // namespace graft::env
