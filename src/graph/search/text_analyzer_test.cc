#include "graph/search/text_analyzer.h"

#include <random>

#include <gtest/gtest.h>

namespace graft::graph {
namespace {

std::string terms(std::string_view analyzer, std::string_view text, uint8_t revision = kNewestAnalyzerRevision) {
  std::vector<TextToken> tokens;
  TextAnalyzer::find(analyzer, revision)->analyze(text, 0, &tokens);
  std::string out;
  for (const TextToken& t : tokens) out += (out.empty() ? "" : " ") + t.term + "/" + std::to_string(t.position);
  return out;
}

TEST(TextAnalyzer, WordsAreFoldedAndCounted) {
  EXPECT_EQ(terms("standard-no-stop-words", "The Quick-brown fox's 3.14 can't"),
            "the/0 quick/1 brown/2 fox's/3 3.14/4 can't/5");
  EXPECT_EQ(terms("standard-no-stop-words", "STRASSE Straße"), "strasse/0 straße/1");
  EXPECT_EQ(terms("standard-no-stop-words", "STRASSE Straße", 3), "strasse/0 strasse/1");
  EXPECT_EQ(terms("standard-no-stop-words", "Caf\u00e9 cafe\u0301", 3), "caf\u00e9/0 caf\u00e9/1");  // composed or not
  EXPECT_EQ(terms("standard-no-stop-words", "\uFF21\uFF22\uFF23", 3), "abc/0");                      // full width
  EXPECT_EQ(terms("standard-no-stop-words", "me@mail.com"), "me/0 mail.com/1");
  EXPECT_EQ(terms("standard-no-stop-words", ""), "");
  EXPECT_EQ(terms("standard-no-stop-words", " ,.;! "), "");
  EXPECT_EQ(terms("standard-no-stop-words", "a \xff b"), "a/0 b/1");
}

TEST(TextAnalyzer, PlainAsciiGivesTheWordsOfIcu) {
  std::vector<std::string> parts{
      "the",  "Dogs", "nAthair", "I",      "7",      "\u00e9", "\u0301",     "\u200d",
      "上海", "カナ", "ภาษาไทย", "\u00a0", "\u2019", "\xff",   "\U0001F600", std::string(130, 'x')};
  for (int c = 0; c < 128; ++c) parts.emplace_back(1, static_cast<char>(c));
  std::mt19937 random(1);
  for (const TextAnalyzer* newest : TextAnalyzer::all()) {
    for (int round = 0; round < 1000; ++round) {
      std::string text, fast, slow;
      for (int i = 0; i < 12; ++i)
        text += random() % 4 == 0 ? " " : parts[random() % (random() % 2 == 0 ? parts.size() : 16)];
      const auto into = [](std::string* out) {
        return
            [out](std::string_view term, uint32_t at) { *out += std::string(term) + "/" + std::to_string(at) + " "; };
      };
      const TextAnalyzer* analyzer =
          round % 2 == 0 ? newest : TextAnalyzer::find(newest->name(), kFirstAnalyzerRevision);
      ASSERT_EQ(analyzer->analyze(text, 0, into(&fast)), analyzer->analyze_with_icu(text, 0, into(&slow))) << text;
      ASSERT_EQ(fast, slow) << analyzer->name() << ": " << text;
    }
  }
}

TEST(TextAnalyzer, StopWordsLeaveGaps) {
  EXPECT_EQ(terms("standard", "The cat and the hat"), "cat/1 hat/4");
  EXPECT_EQ(terms("german", "das Haus"), "haus/1");
  EXPECT_EQ(terms("german", "das Haus", 3), "das/0 haus/1");
  EXPECT_EQ(terms("english", "the dogs' running dog's"), "dog/1 run/2 dog/3");
}

TEST(TextAnalyzer, OtherWaysToFindWords) {
  EXPECT_EQ(terms("whitespace", "Foo-Bar  baz,"), "Foo-Bar/0 baz,/1");
  EXPECT_EQ(terms("simple", "Foo-Bar9baz"), "foo/0 bar/1 baz/2");
  EXPECT_EQ(terms("stop", "The end"), "end/1");
  EXPECT_EQ(terms("keyword", "Foo Bar"), "Foo Bar/0");
  EXPECT_EQ(terms("standard-folding", "\u00c5ngstr\u00f6m \u0141\u00f3d\u017a \u00e6on"), "angstrom/0 lodz/1 aeon/2");
  EXPECT_EQ(terms("cjk", "\u6771\u4eac\u90fd abc"), "\u6771\u4eac/0 \u4eac\u90fd/1 abc/2");
}

TEST(TextAnalyzer, Stems) {
  EXPECT_EQ(terms("german", "H\u00e4user Haus"), "haus/0 haus/1");
  EXPECT_EQ(terms("russian", "\u0434\u043e\u043c\u0430 \u0434\u043e\u043c\u0443"),
            "\u0434\u043e\u043c/0 \u0434\u043e\u043c/1");
  EXPECT_EQ(terms("french", "continuellement continu"), "continuel/0 continu/1");
  EXPECT_EQ(terms("turkish", "I\u015eIK"), "\u0131\u015f\u0131k/0");
  for (const TextAnalyzer* a : TextAnalyzer::all()) {
    std::vector<TextToken> tokens;
    a->analyze("word", 0, &tokens);
    EXPECT_EQ(tokens.size(), 1u) << a->name();
    EXPECT_EQ(TextAnalyzer::find(a->name()), a);
  }
}

TEST(TextAnalyzer, CodeIsSplitIntoIdentifiersAndTheirParts) {
  for (const char* spelling : {"SQLCompiler", "sql_compiler", "sqlCompiler", "SQL_COMPILER", "__sql__compiler"})
    EXPECT_EQ(terms("code", spelling), "sql/0 sqlcompiler/0 compiler/1") << spelling;
  EXPECT_EQ(terms("code", "os.path::join(a-b)"), "os/0 path/1 join/2 a/3 b/4");
  EXPECT_EQ(terms("code", "utf8Decode"), "utf/0 utf8decode/0 8/1 decode/2");
  EXPECT_EQ(terms("code", "URLsOfAUser"), "urls/0 urlsofauser/0 of/1 a/2 user/3");
  EXPECT_EQ(terms("code", "größeÄndern 上海"), "größe/0 größeändern/0 ändern/1 上/2 海/3");
  EXPECT_EQ(terms("code", "_ a\xff"), "a/0");
}

TEST(TextAnalyzer, LongWordsAreCut) {
  std::vector<TextToken> tokens;
  TextAnalyzer::find("standard")->analyze(std::string(600, 'x'), 0, &tokens);
  ASSERT_EQ(tokens.size(), 3u);
  EXPECT_EQ(tokens[0].term.size(), 255u);
  EXPECT_EQ(tokens[2].term.size(), 90u);
}

}  // namespace
}  // namespace graft::graph
