// Parses IN TRANSACTIONS and its options, which may follow CALL { }.

#include "cypher/parser/parser_impl.h"

namespace graft::cypher {

InTransactions* Parser::in_transactions() {
  if (!is_word("IN")) return nullptr;
  InTransactions* out = arena_->make<InTransactions>();
  expect_word("IN");
  out->concurrent = !is_word("TRANSACTIONS");
  if (out->concurrent && !is_word("CONCURRENT")) out->concurrency = atom();
  if (out->concurrent) expect_word("CONCURRENT");
  expect_word("TRANSACTIONS");
  for (;;) {
    if (word("OF")) {
      out->batch_size = expression();
      if (!word("ROW")) expect_word("ROWS");
    } else if (words("ON", "ERROR")) {
      on_error(out);
    } else if (is_word("DISJOINT")) {
      disjoint_by(out);
    } else if (words("REPORT", "STATUS")) {
      expect_word("AS");
      out->report_position = here();
      out->report_variable = expect_name("a variable");
    } else {
      return out;
    }
  }
}

// CONTINUE | BREAK | FAIL, or RETRY [[FOR] n SECONDS] [THEN one of them]
void Parser::on_error(InTransactions* out) {
  if (word("RETRY")) {
    constexpr int64_t kDefaultRetrySeconds = 30;
    const bool has_for = !is_word("IN", 2) && word("FOR");  // FOR x IN begins a clause
    const TokenKind kind = token().kind;
    if (kind == TokenKind::kInteger || kind == TokenKind::kFloat || kind == TokenKind::kParameter) {
      out->retry_seconds = atom();
      if (!word("SEC") && !word("SECOND")) expect_word("SECONDS");
    } else if (has_for) {
      expected("a non-negative number");
      unexpected();
    } else {
      out->retry_seconds = make(ExprKind::kLiteral, here());
      out->retry_seconds->literal = graph::Value::integer(kDefaultRetrySeconds);
    }
    if (!word("THEN")) return;
  }
  if (word("CONTINUE")) {
    out->on_error = InTransactions::kContinue;
  } else if (word("BREAK")) {
    out->on_error = InTransactions::kBreak;
  } else {
    expect_word("FAIL");
  }
}

// DISJOINT BY AUTO | NONE | (expression, ...)
void Parser::disjoint_by(InTransactions* out) {
  needs_cypher25("DISJOINT BY");
  if (!out->concurrent) fail("DISJOINT BY can only be used in CALL { ... } IN CONCURRENT TRANSACTIONS", here());
  ++next_;
  expect_word("BY");
  if (word("AUTO") || word("NONE")) return;
  expect_symbol("(");
  out->disjoint_by = expression_list();
  expect_symbol(")");
}

}  // namespace graft::cypher
