#pragma once

// The recursive-descent parser: one class with a method per rule of the grammar, spread over parse_*.cc by part of the
// language.

#include <absl/container/flat_hash_set.h>

#include <algorithm>
#include <initializer_list>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "cypher/parser/access_command.h"
#include "cypher/parser/database_command.h"
#include "cypher/parser/graph_type_command.h"
#include "cypher/parser/lexer.h"
#include "cypher/parser/parser.h"

namespace graft::cypher {

class Parser {
 public:
  Parser(std::string_view text, Arena* arena, LanguageVersion language, MalformedEscapes escapes)
      : text_(text), arena_(arena), tokens_(tokenize(text, escapes)), language_(language) {}
  Statement run();
  const std::vector<LexToken>& all_tokens() const { return tokens_; }

 private:
  // ---- Tokens (parser.cc)
  const LexToken& token(size_t ahead = 0) const { return tokens_[std::min(next_ + ahead, tokens_.size() - 1)]; }
  bool is_symbol(std::string_view symbol, size_t ahead = 0) const;
  bool is_word(std::string_view word, size_t ahead = 0) const;  // an unescaped identifier, any case; word in upper case
  bool is_name(size_t ahead = 0) const;                         // identifier or escaped
  bool symbol(std::string_view symbol);                         // the same, and takes it
  bool word(std::string_view word);
  bool words(std::string_view first, std::string_view second);  // both or none
  // "-", "<" or ">" in a pattern, where their typographic forms count too.
  bool is_arrow_part(std::string_view part, size_t ahead = 0) const;
  bool arrow_part(std::string_view part);
  void expect_dash();
  void expect_symbol(std::string_view symbol);
  void expect_word(std::string_view word);
  std::string expect_name(const char* what);  // "a variable", "a label" ...
  uint64_t expect_unsigned(const char* what);
  std::string expect_string(const char* what);
  [[noreturn]] void unexpected();  // error at the current token that lists what was expected
  [[noreturn]] void fail(std::string message, Position position, ErrorDetail detail = {}) const;
  Position here() const { return token().position; }
  bool expected(std::string_view what) const;  // remembers it for unexpected(); returns false
  std::string text_since(size_t first_token) const { return std::string(text_of_tokens(first_token, next_)); }
  std::string_view text_of_tokens(size_t first, size_t end) const;

  // ---- Keywords that are also names (parse_keyword.cc)
  // No word is reserved, so a text may have several readings. At each such word the parser takes the preferred reading,
  // and if the statement then has a syntax error, it begins again with the other one.
  enum class Reading : uint8_t { kKeyword, kName };
  Reading choose_reading(Reading preferred, size_t ahead = 0);
  bool next_reading();  // false: all have been tried
  // Where an expression may begin: whether the token is this word, and not a variable of that name.
  bool is_keyword(std::string_view word, size_t ahead = 0, Reading preferred = Reading::kKeyword);
  bool keyword(std::string_view word, Reading preferred = Reading::kKeyword);  // the same, and takes it
  bool element_variable_follows();  // in a node or relationship pattern, rather than WHERE or IS

  // An operand that stands in the tree twice doubles the work of later passes at each level of nesting.
  size_t work_done() const { return next_ + repeated_; }  // in tokens
  void repeat(size_t tokens);                             // throws above a limit
  // Returns an operand for one more place in the tree. One with a subquery is copied, because the analysis rewrites
  // subqueries, and can do that only once.
  Expr* repeated(Expr* operand, bool has_subquery) const;

  struct Depth {
    explicit Depth(Parser* p);
    ~Depth() { --parser->depth_; }
    Parser* parser;
  };

  // ---- Statements (parse_query.cc)
  Statement statement();
  void query_options();
  void query_option();
  Clause* clause();  // null: none starts here
  Clause* read_or_call();
  MatchClause* match_clause(bool optional);
  void match_mode(MatchClause* match);
  Hint hint();
  UnwindClause* unwind_clause();
  ProjectionClause* projection_clause(ClauseKind kind);
  void projection_body(ProjectionClause* out);
  void order_and_limits(ProjectionClause* out);
  ProjectionItem projection_item();
  CreateClause* create_clause();
  MergeClause* merge_clause();
  std::vector<SetItem> set_items();
  SetItem set_item();
  void set_labels(SetItem* item);
  std::vector<SetItem> remove_items();
  SetItem remove_item();
  DeleteClause* delete_clause(bool detach);
  ForeachClause* foreach_clause();
  Clause* call_clause(bool optional);
  CallSubqueryClause* call_subquery(bool optional, Position position);
  void yield_items(std::vector<YieldItem>* items, bool* star);
  LoadCsvClause* load_csv_clause();

  // ---- Queries made of queries (parse_composition.cc)
  Query* query();
  Query* union_query();
  Query* conditional_query();
  SingleQuery* single_query();
  void clauses(SingleQuery* part);
  Query* query_of(SingleQuery* part, Position position);

  // ---- Options of batches (parse_batches.cc)
  InTransactions* in_transactions();
  void on_error(InTransactions* out);
  void disjoint_by(InTransactions* out);

  // ---- What Cypher 25 adds to clauses and expressions (parse_cypher25.cc)
  void needs_cypher25(std::string_view what) const;  // throws after CYPHER 5
  Clause* cypher25_clause();                         // null: none starts here
  ProjectionClause* let_clause();
  void group_by(ProjectionClause* out);
  void path_mode(PathPattern* path);
  bool path_mode_starts() const;
  Expr* label_test(Expr* subject, bool negated, Position position);
  Expr* property_exists();
  Expr* interpolated_string();
  bool path_constructor_starts() const;
  Expr* path_constructor();
  Expr* call(std::string_view function, Position position, std::vector<Expr*> arguments);

  // ---- Annotations (parse_annotation.cc)
  bool annotations();  // false: none starts here
  void named_annotation_values();
  void annotation_value();

  // ---- SEARCH (parse_search.cc)
  SearchSubclause* search_subclause();  // null: none starts here
  void filter_keys(CreateIndexCommand* out);
  void range_keys(CreateIndexCommand* out);

  // ---- Patterns (parse_pattern.cc)
  std::vector<PathPattern*> pattern_list();
  PathPattern* path_pattern(bool allow_selector);
  void path_selector(PathPattern* path);
  void path_elements(PathPattern* path);
  PathPattern* shortest_path_function();
  bool parenthesised_path_starts() const;
  void parenthesised_path(PathPattern* path);
  NodePattern* node_pattern();
  RelationshipPattern* relationship_pattern();
  void relationship_body(RelationshipPattern* r);
  bool relationship_starts() const;
  bool pattern_starts() const;  // a node pattern that a relationship follows
  std::optional<Quantifier> quantifier();
  PatternPart* quantified(PathPattern* inner, Expr* where, const Quantifier& q);
  PatternPart* node_part(NodePattern* node);
  LabelExpr* label_expression(bool relationship);
  LabelExpr* label_or(bool relationship);
  LabelExpr* label_and(bool relationship);
  bool is_dynamic_quantifier() const;
  LabelExpr* label_unary(bool relationship);

  // ---- Expressions (parse_expression.cc, parse_atom.cc)
  Expr* expression() { return binary(0); }
  Expr* binary(int min_precedence);
  Expr* not_or_operand(int min_precedence);
  int binary_operator(ExprKind* kind) const;  // precedence, or -1
  void take_operator(ExprKind kind);
  Expr* comparison_chain(Expr* left);
  Expr* postfix_predicate(Expr* left, bool* matched);  // IS NULL, IS :: T ...
  Expr* is_predicate(Expr* left);
  Expr* chronological_test(Expr* left, Position position);  // null: none starts here
  Expr* unary();
  Expr* postfix();
  Expr* postfix_on(Expr* subject);
  Expr* bracket(Expr* subject);
  Expr* atom();
  Expr* spelled_atom();  // sets Expr::spelling too (spelling.cc)
  Expr* number(bool negative);
  Expr* negative_number();
  Expr* parenthesised();
  Expr* list_or_comprehension();
  Expr* list_comprehension();
  Expr* pattern_comprehension();
  Expr* map_or_comprehension();
  Expr* map(bool may_be_comprehension = false);  // null if it turns out to be one
  Expr* map_comprehension();
  size_t find_key_end() const;
  Expr* map_projection(Expr* subject);
  Expr* case_expression();
  Expr* case_condition(Expr* subject, bool* extended);
  Expr* named();  // variable, function, keyword literal ...
  Expr* function_call();
  Expr* special_function(std::string_view lower);  // null: an ordinary function
  Expr* quantifier_predicate(ExprKind kind);
  Expr* reduce(bool with_predicate);
  Expr* trim_function();
  Expr* normalize_function();
  Expr* vector_function(size_t keyword_at);
  Expr* exists_function();
  Expr* subquery(ExprKind kind);
  Query* query_of(Clause* clause);
  Expr* shortest_path_expression();
  Expr* properties();  // {..} or parameter after a pattern's name
  TypeExpr* type_expression();
  TypeExpr* property_type(graph::EntityKind entity, bool in_element_type = false);
  TypeExpr* type_atom();
  void vector_type(TypeExpr* type);
  graph::CoordinateType coordinate_type();
  bool type_name(TypeExpr* type);
  bool at_type_word(std::initializer_list<std::string_view> sequence);
  Expr* make(ExprKind kind, Position position, std::vector<Expr*> children = {});
  Expr* finish(Expr* e);  // sets end and height; checks the height
  Expr* variable(const std::string& name, Position position);

  // ---- Commands (parse_command.cc)
  Command* command();  // null: none starts here
  Command* create_command();
  CreateIndexCommand* create_index(graph::IndexKind kind);
  void index_target(CreateIndexCommand* out);
  CreateConstraintCommand* create_constraint();
  std::vector<std::string> property_list(const std::string& variable, bool parentheses_optional);
  Command* drop_command();
  void command_name(std::string* name, Expr** parameter);
  bool if_not_exists();
  bool if_exists();
  Expr* options();
  ShowCommand* show_command();
  void show_kind(ShowCommand* out);
  void show_yield(ShowCommand* out);
  ShowCommand* terminate_command();
  ShowCommand* show_or_terminate();  // null: neither starts here
  ShowClause* show_clause();         // the same
  std::vector<Expr*> expression_list();

  // ---- What constraints require (parse_constraint.cc)
  struct ElementReference {  // alias:Label =>
    Position position;
    std::string variable{}, name{};
    bool is_identifying = false;
  };
  void constraint_requirement(CreateConstraintCommand* out, ElementReference* in_graph_type = nullptr);
  void requirement(const std::string& variable, CreateConstraintCommand* out);
  bool property_requirement_follows() const;
  void property_requirement(const std::string& variable, CreateConstraintCommand* out);
  graph::ConstraintKind key_or_unique();
  graph::Direction rule_arrow(std::vector<std::string>* types, bool* repeats = nullptr);
  void expect_rule_node(const std::string& variable);
  void degree_requirement(const std::string& variable, CreateConstraintCommand* out);
  void pair_requirement(CreateConstraintCommand* out);
  void acyclic_requirement(CreateConstraintCommand* out);

  // ---- Graph types (parse_graph_type.cc)
  struct GraphTypeDraft;
  GraphTypeCommand* graph_type_command();  // null: none starts here
  void resolve_aliases(const GraphTypeDraft& draft) const;
  void graph_type_constraint(GraphTypeDraft* draft);
  CreateConstraintCommand* new_constraint(GraphTypeDraft* draft, Position position);
  bool implies();
  ElementReference element_reference();
  void element_type(GraphTypeDraft* draft);
  ElementType* declare_element(GraphTypeDraft* draft, const ElementName& name, const ElementReference& own) const;
  void element_body(GraphTypeDraft* draft, const ElementName& name, ElementType* out);
  void declared_property(GraphTypeDraft* draft, const ElementName& name, ElementType* out);
  void inline_requirement(GraphTypeDraft* draft, const ElementName& name, const std::string& alias);

  // ---- Commands about users and roles (parse_access_command.cc)
  Command* access_command();  // null: none starts here
  AccessCommand* user_command(AccessVerb verb);
  AccessCommand* role_command(AccessVerb verb);
  AccessCommand* change_own_password();
  void user_settings(AccessCommand* out);
  bool user_setting(AccessCommand* out);
  void native_auth(AccessCommand* out);
  void password_setting(AccessCommand* out);
  Expr* secret();
  AccessCommand* grant_roles(bool revoke);
  AccessCommand* privilege_command(bool deny, bool revoke);
  const graph::PrivilegeInfo* privilege_action();        // the longest that matches
  size_t privilege_words(std::string_view words) const;  // how many tokens they take; 0: they do not match
  std::vector<std::string> privilege_details(graph::PrivilegeDetail detail);
  std::string name_pattern();
  std::vector<std::string> name_or_star_list(const char* what);
  graph::PrivilegeAction privilege_scope(const graph::PrivilegeInfo& info, std::vector<Expr*>* databases);
  bool show_access(ShowCommand* out);  // false: it is another SHOW
  void show_users_or_roles(ShowCommand* out);
  Expr* name_expression(const char* what);
  std::vector<Expr*> name_expressions(const char* what);

  // ---- Databases and aliases (parse_database_command.cc)
  Command* database_command();  // null: none starts here
  std::string dotted_database_name();
  Expr* text_literal(std::string_view text);
  Expr* database_name();
  void at_moment(UsedDatabase* out);
  void database_clauses(DatabaseCommand* out);
  bool default_language_clause(DatabaseCommand* out);
  bool database_setting(DatabaseCommand* out);
  void refuse_topology();
  void alias_clauses(DatabaseCommand* out);
  bool show_aliases(ShowCommand* out);  // false: it is another SHOW
  UseClause* use_clause();
  void graph_reference(UseClause* use);
  Command* command_after_use();  // takes a leading USE; null: a query follows

  static constexpr size_t kMaxRepeated = 200'000;  // tokens

  std::string_view text_;
  Arena* arena_;
  std::vector<LexToken> tokens_;
  // The atom that was parsed last. Parentheses that enclose exactly this atom are redundant.
  const Expr* last_atom_ = nullptr;
  std::vector<std::string>* spellings_ = nullptr;  // by token, in the arena; null until one is needed
  size_t next_ = 0;
  size_t repeated_ = 0;
  int depth_ = 0;
  int postfix_lists_ = 0;  // in the type that is being parsed: INTEGER LIST LIST nests without the parser recursing
  uint32_t tallest_ = 0;   // the greatest height of an expression within the operand that is being parsed
  bool no_bar_ = false;    // inside [x IN xs WHERE x:A | ...]: the bar ends a label expression
  std::set<size_t> no_comprehension_;    // tokens '[' that are known to begin a plain list
  std::set<size_t> map_comprehensions_;  // tokens '{' that are known to begin one
  size_t key_end_ = 0;  // the colon behind the key of a map comprehension, which begins no test of a label
  LanguageVersion language_;
  size_t subqueries_ = 0;  // the queries read so far
  bool only_cypher5_ = false;
  size_t first_clause_token_ = 0;
  std::vector<UsedDatabase> used_databases_;
  absl::flat_hash_set<std::string_view> names_;  // read so far: only these can be variables
  std::map<size_t, bool> readings_;              // by token; true: the preferred reading has failed
  mutable std::vector<std::string_view> expected_;
  mutable size_t expected_at_ = 0;
};

}  // namespace graft::cypher
