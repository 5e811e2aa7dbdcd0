// Cypher 25's SEARCH, and the filter keys of a vector index.

#include "cypher/parser/parser_impl.h"

namespace graft::cypher {

// SEARCH n IN (VECTOR INDEX name FOR vector [WHERE ...] [SKIP s] LIMIT k) [SCORE AS score]
// SEARCH n IN (FULLTEXT INDEX name FOR text [WITH ANALYZER a] [SKIP s] LIMIT k) [SCORE AS score]
SearchSubclause* Parser::search_subclause() {
  if (!is_word("SEARCH")) return nullptr;
  needs_cypher25("SEARCH");
  auto* search = arena_->make<SearchSubclause>();
  ++next_;
  search->position = here();
  search->variable = expect_name("a variable");
  expect_word("IN");
  expect_symbol("(");
  search->fulltext = word("FULLTEXT");
  if (!search->fulltext) expect_word("VECTOR");
  expect_word("INDEX");
  command_name(&search->index, &search->index_parameter);
  expect_word("FOR");
  search->query = expression();
  if (search->fulltext) {
    if (is_word("WHERE")) fail("WHERE cannot be used together with FULLTEXT INDEX: write it behind the SEARCH", here());
    if (words("WITH", "ANALYZER")) search->analyzer = expression();
  } else if (word("WHERE")) {
    search->where = expression();
  }
  if (word("SKIP") || word("OFFSET")) search->skip = expression();
  expect_word("LIMIT");
  search->limit = expression();
  expect_symbol(")");
  if (word("SCORE")) {
    expect_word("AS");
    search->score_position = here();
    search->score = expect_name("a variable");
  }
  return search;
}

// [WITH [n.a, n.b]]
void Parser::filter_keys(CreateIndexCommand* out) {
  if (!is_word("WITH")) return;
  needs_cypher25("A vector index with filter keys");
  ++next_;
  expect_symbol("[");
  do {
    for (std::string& key : property_list(out->variable, true)) out->keys.push_back(std::move(key));
  } while (symbol(","));
  expect_symbol("]");
}

}  // namespace graft::cypher
