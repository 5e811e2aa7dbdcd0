// Statements, and the two languages inside them. Each is answered, or refused with a message that is no internal error.

#include <absl/strings/str_replace.h>

#include "cypher/test_fuzzed_database.h"
#include "target.h"

namespace graft::fuzz {
namespace {

class QueryTarget : public Target {
 protected:
  // Runs the statement, and rolls back its changes.
  void answer(std::string_view text, const cypher::Parameters& parameters) {
    constexpr uint64_t kStatementsPerDatabase = 2000;  // projections and plans pile up
    if (++statements_ % kStatementsPerDatabase == 0) fuzzed_ = std::make_unique<cypher::FuzzedDatabase>();
    fuzzed_->database.begin();
    const Result<cypher::QueryAnswer> result = fuzzed_->database.run(text, parameters);
    fuzzed_->database.rollback();
    if (result.ok()) return;
    EXPECT_NE(result.error().code, ErrorCode::kInternal) << result.error().message;
    EXPECT_FALSE(result.error().message.empty());
  }

  std::unique_ptr<cypher::FuzzedDatabase> fuzzed_ = std::make_unique<cypher::FuzzedDatabase>();

 private:
  uint64_t statements_ = 0;
};

// Bolt and HTTP accept only valid UTF-8, so other strings cannot reach the engine.
bool is_text(std::string_view input) { return valid_utf8_bytes(input) == input.size(); }

Inputs cypher_strings(const char* script) {
  Inputs strings = literals_of_tests("tests/cypher", script, "'");
  for (std::string& text : strings) absl::StrReplaceAll({{"\\\\", "\\"}}, &text);
  return strings;
}

class CypherTarget final : public QueryTarget {
  Inputs seeds() override { return cypher::statements_of_tests(); }
  void run(std::string_view input) override {
    if (is_text(input)) answer(input, cypher::Parameters(fuzzed_->parameters));
  }
};

// A pattern, a line feed and a text.
class RegexTarget final : public QueryTarget {
  Inputs seeds() override {
    Inputs patterns = cypher_strings("regex.test");
    for (size_t i = 0; i + 1 < patterns.size(); i++) patterns[i] += "\n" + patterns[i + 1];
    return patterns;
  }
  void run(std::string_view input) override {
    if (!is_text(input)) return;
    const std::string pattern = take_until(&input, '\n');
    answer("RETURN $text =~ $pattern, apoc.text.regexGroups($text, $pattern), apoc.text.replace($text, $pattern, $text)",
           {{"pattern", graph::Value::string(pattern)}, {"text", graph::Value::string(input)}});
  }
};

class FulltextTarget final : public QueryTarget {
  Inputs seeds() override { return cypher_strings("fulltext.test"); }
  void run(std::string_view input) override {
    if (!is_text(input)) return;
    for (const char* text : {"CALL db.index.fulltext.queryNodes('f', $query)",
                             "CALL db.index.fulltext.queryNodes('f', $query, {limit: 2})"})
      answer(text, {{"query", graph::Value::string(input)}});
  }
};

}  // namespace

std::unique_ptr<Target> cypher_target() { return std::make_unique<CypherTarget>(); }
std::unique_ptr<Target> regex_target() { return std::make_unique<RegexTarget>(); }
std::unique_ptr<Target> fulltext_target() { return std::make_unique<FulltextTarget>(); }

}  // namespace graft::fuzz
