#include "cypher/regex/regex_search.h"

#include <gtest/gtest.h>

#include <random>

#include "cypher/regex/alphabet.h"
#include "cypher/regex/regex_cache.h"
#include "cypher/regex/write_regex.h"
#include "env/posix/clock.h"

namespace graft::cypher {
namespace {

ExecutionOptions options_with(const env::Clock& clock) {
  ExecutionOptions options;
  options.clock = &clock;
  options.timeout = std::chrono::seconds(300);  // ends a search that backtracks
  return options;
}

class RegexSearch : public testing::Test {
 protected:
  std::string pick(std::initializer_list<const char*> choices) { return choices.begin()[random_() % choices.size()]; }

  std::string random_pattern(int depth) {
    std::string out;
    for (size_t parts = 1 + random_() % 3; parts > 0; --parts) {
      if (random_() % 8 == 0) {
        out += pick({"^", "$", "\\b", "\\B", "(?m:^)", "(?m:$)", "|"});
        continue;
      }
      const bool group = depth > 0 && random_() % 3 == 0;
      out += group ? pick({"(", "(", "(?:"}) + random_pattern(depth - 1) + ")"
                   : pick({"a", "a", "b", ".", "[ab]", "[^a]", "é", "\\s"});
      out += pick({"", "", "", "*", "+", "?", "*?", "+?", "??", "{2}", "{1,2}", "{0,2}?"});
      if (parts > 1 && random_() % 5 == 0) out += '|';
    }
    return out;
  }

  // Returns nullopt if the pattern is rejected.
  std::optional<std::vector<int32_t>> bounds(const std::string& text, const std::string& pattern) {
    try {
      return find_matches(context_, text, pattern).bounds;
    } catch (const QueryError& error) {
      EXPECT_EQ(error.code, ErrorCode::kSemantic) << pattern;
      return std::nullopt;
    }
  }

  std::mt19937 random_{1};  // NOLINT(bugprone-random-generator-seed): the same cases in each run
  env::PosixClock clock_;
  QueryContext context_{nullptr, nullptr, options_with(clock_)};
  const QueryContext::Stretch stretch_{context_};
};

TEST_F(RegexSearch, BothLibrariesFindTheSameMatchesAndGroups) {
  size_t compared = 0;
  for (int i = 0; i < 2000; ++i) {
    const std::string pattern = random_pattern(2);
    for (int j = 0; j < 6; ++j) {
      std::string text;
      for (size_t length = random_() % 8; length > 0; --length)
        text += pick({"a", "a", "a", "b", "b", " ", "\n", "é", "😀"});
      const auto by_icu = bounds(text, "(?=)(?:" + pattern + ")");  // RE2 has no look-ahead
      if (!by_icu) continue;
      ASSERT_EQ(bounds(text, pattern), by_icu) << pattern << " in '" << text << "'";
      ++compared;
    }
  }
  EXPECT_GT(compared, 10'000U);
}

TEST_F(RegexSearch, PlacesWithoutAMatchTakeNoBacktracking) {
  for (const size_t length : {size_t{60}, size_t{200'000}}) {
    const std::string run(length, 'a');
    for (const char* pattern : {"(a+)+b", "(a|aa)+b", "(a*)*b", "(a|a?)+b"}) {
      EXPECT_EQ(replace_matches(context_, run, pattern, ""), run) << pattern;
      EXPECT_EQ(replace_matches(context_, "éab" + run + " ab", pattern, "-"), "é-" + run + " -") << pattern;
    }
  }
}

TEST_F(RegexSearch, AReducedAlphabetChangesNoMatch) {
  for (int i = 0; i < 40; ++i) {
    std::string pattern, text;
    for (int part = 0; part < 3; ++part) {
      pattern += "(" + pick({"\\p{L}", "\\P{L}", "\\p{Lu}", "\\p{N}", "\\p{IsHan}", "é", "[^中]", ".", "𝐀|\\R"}) + ")";
      pattern += pick({"", "", "+", "{1,2}"});
    }
    for (int j = 0; j < 300; ++j)
      text +=
          pick({"a", "1", "é", "è", "Ж", "×", "٣", "中", "文", "€", "\u2028", "\uE000", "𝐀", "𠀀", "😀", "\U0010FFFF"});
    ASSERT_EQ(bounds(text, pattern), bounds(text, "(?=)" + pattern)) << pattern;
  }
}

TEST_F(RegexSearch, AReducedAlphabetMakesLargeClassesSmall) {
  RegexNode tree = parse_regex(context_, "[\\p{L}\\p{N} ]{1,255}");
  EXPECT_GT(pattern_for_re2(tree, false).size(), 10'000U);
  if (const auto alphabet = ReducedAlphabet::of(tree)) alphabet->reduce(&tree);
  EXPECT_LT(pattern_for_re2(tree, false).size(), 100U);
}

TEST_F(RegexSearch, PatternsAreCompiledOnceForAllStatements) {
  const auto run_statement = [&] {
    QueryContext context(nullptr, nullptr, options_with(clock_));
    const QueryContext::Stretch stretch(context);
    for (int i = 0; i < 40; ++i) {
      const std::string text = "a" + std::to_string(i), pattern = (i % 2 == 0 ? "(a)" : "(?=a)(a)") + text.substr(1);
      EXPECT_TRUE(unwrap(Regex::compile(context, pattern))->matches(context, text));
      EXPECT_EQ(replace_matches(context, "-" + text, pattern, "$1"), "-a");
    }
  };
  run_statement();
  const uint64_t misses = RegexCache::of_process().misses();
  run_statement();
  EXPECT_EQ(RegexCache::of_process().misses(), misses);
}

TEST_F(RegexSearch, TheCacheIsBoundedInEntriesAndBytes) {
  const auto kept_of = [&](std::string_view keys, size_t bytes_each) {
    RegexCache cache(6, 100);
    for (const char key : keys) cache.put({{key}, unwrap(Regex::compile(context_, "a")), bytes_each});
    std::string kept;
    for (const char key : keys)
      if (cache.take({key}).regex != nullptr) kept += key;
    return kept;
  };
  EXPECT_EQ(kept_of("abcdefgh", 1), "cdefgh");
  EXPECT_EQ(kept_of("aaaabb", 25), "aabb");
  EXPECT_EQ(kept_of("a", 26), "");
}

}  // namespace
}  // namespace graft::cypher
