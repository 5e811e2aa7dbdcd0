#pragma once

// Classifies the tokens of a query, so that a test can spell the query in another way.

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "cypher/parser/lexer.h"
#include "cypher/parser/parser.h"

namespace graft::cypher {

// All numbers are indexes into `tokens`.
class QueryOutline {
 public:
  // `text` must outlive the outline. Throws QueryError.
  explicit QueryOutline(std::string_view text) : tokens(tokenize(text)) {
    Arena arena;
    const Statement statement = parse(text, &arena);
    is_query = statement.query != nullptr && statement.mode == QueryMode::kNormal;
    // Interpolated strings and property_exists become expressions that have no tokens of their own.
    is_query &= std::none_of(tokens.begin(), tokens.end(), [](const LexToken& t) {
      return t.kind == TokenKind::kStringHead || t.raw == "property_exists";
    });
    if (is_query) add(*statement.query);
  }

  std::string name_at(size_t i) const {
    return tokens[i].kind == TokenKind::kEscaped ? tokens[i].value : std::string(tokens[i].raw);
  }

  const std::vector<LexToken> tokens;
  bool is_query = false;
  std::set<size_t> variables, labels, functions;
  std::map<size_t, size_t> operands;  // first and last token of each operand that may be put in parentheses
  std::set<size_t> clause_starts;     // where a WITH may be put
  std::set<size_t> column_texts;      // tokens whose spelling is part of a column's name
  std::set<std::string> fixed_names;  // variables whose name is also a key, a field, or part of a column's name
  bool returns_star = false;          // the names decide the order of the columns

 private:
  size_t at(Position position) const {
    const auto before = [](const LexToken& t, uint32_t offset) { return t.position.offset < offset; };
    return static_cast<size_t>(std::lower_bound(tokens.begin(), tokens.end(), position.offset, before) -
                               tokens.begin());
  }
  size_t closing(size_t opening) const { return static_cast<size_t>(tokens[opening].match); }

  void add(const Query& query) {
    for (const SingleQuery* part : query.parts) add(*part);
  }

  void add(const SingleQuery& part) {
    for (const Query* step : part.steps) add(*step);
    for (const ConditionalBranch& branch : part.branches) {
      add(branch.condition);
      add(*branch.body);
    }
    for (size_t i = 0; i < part.clauses.size(); ++i) {
      const ClauseKind before = i == 0 ? ClauseKind::kUse : part.clauses[i - 1]->kind;
      if (before != ClauseKind::kUse && before != ClauseKind::kShow)
        clause_starts.insert(at(part.clauses[i]->position));
      add(*part.clauses[i]);
    }
  }

  void add(const ShowCommand& show) {
    for (const YieldItem& item : show.yields) fixed_names.insert({item.name, item.field});
    returns_star |= show.yield_star;
    if (show.show == ShowKind::kTerminateTransactions)
      for (const Expr* name : show.names) add(name);
    add_projection(*show.yield_projection);
  }

  void add(const Clause& clause) {
    if (const auto* c = dynamic_cast<const MatchClause*>(&clause)) {
      for (const PathPattern* path : c->patterns) add(path);
      for (const Hint& hint : c->hints)
        for (const Expr* variable : hint.variables) add_name(variable);
      if (const SearchSubclause* search = c->search) {
        variables.insert(at(search->position));
        if (!search->score.empty()) variables.insert(at(search->score_position));
        for (const Expr* e : {search->query, search->where, search->analyzer, search->skip, search->limit}) add(e);
      }
      add(c->where);
    } else if (const auto* unwind = dynamic_cast<const UnwindClause*>(&clause)) {
      add(unwind->list);
      variables.insert(at(unwind->variable_position));
    } else if (const auto* load = dynamic_cast<const LoadCsvClause*>(&clause)) {
      add(load->url);
      variables.insert(at(load->variable_position));
    } else if (const auto* projection = dynamic_cast<const ProjectionClause*>(&clause)) {
      add_projection(*projection);
    } else if (const auto* call = dynamic_cast<const CallProcedureClause*>(&clause)) {
      for (const Expr* argument : call->arguments) add(argument);
      for (const YieldItem& item : call->yields) fixed_names.insert(item.name);
      add(call->where);
    } else if (const auto* subquery = dynamic_cast<const CallSubqueryClause*>(&clause)) {
      for (const Expr* variable : subquery->imports) add_name(variable);
      if (const InTransactions* options = subquery->in_transactions) {
        fixed_names.insert(options->report_variable);
        for (const Expr* e : options->disjoint_by) add(e);
      }
      add(*subquery->query);
    } else if (const auto* show = dynamic_cast<const ShowClause*>(&clause)) {
      add(*show->command);
    } else {
      add_update(clause);
    }
  }

  void add_update(const Clause& clause) {
    if (const auto* create = dynamic_cast<const CreateClause*>(&clause)) {
      for (const PathPattern* path : create->patterns) add(path);
    } else if (const auto* merge = dynamic_cast<const MergeClause*>(&clause)) {
      add(merge->pattern);
      add(merge->on_create);
      add(merge->on_match);
    } else if (const auto* set = dynamic_cast<const SetClause*>(&clause)) {
      add(set->items);
    } else if (const auto* remove = dynamic_cast<const RemoveClause*>(&clause)) {
      add(remove->items);
    } else if (const auto* deletion = dynamic_cast<const DeleteClause*>(&clause)) {
      for (const Expr* e : deletion->expressions) add(e);
    } else if (const auto* each = dynamic_cast<const ForeachClause*>(&clause)) {
      variables.insert(at(each->variable_position));
      add(each->list);
      for (const Clause* inner : each->body) add(*inner);
    }
  }

  void add_projection(const ProjectionClause& c) {
    returns_star |= c.star && c.kind == ClauseKind::kReturn;
    for (const ProjectionItem& item : c.items) {
      add(item.expression);
      const size_t first = at(item.alias_position);
      if (item.has_alias && tokens[first].raw != "(") variables.insert(first);
      if (item.has_alias || item.expression->kind == ExprKind::kVariable) continue;
      for (size_t i = first; tokens[i].begin_byte < tokens[first].begin_byte + item.name.size(); ++i) {
        column_texts.insert(i);
        fixed_names.insert(name_at(i));
      }
    }
    for (const Expr* key : c.keys) {
      add(key);
      fixed_names.insert(key->name);  // GROUP BY all is GROUP BY ALL
    }
    for (const SortItem& item : c.order) add(item.expression);
    for (const Expr* e : {c.skip, c.limit, c.where}) add(e);
  }

  void add(const std::vector<SetItem>& items) {
    for (const SetItem& item : items) {
      const bool whole =
          item.kind == SetItemKind::kLabels || item.kind == SetItemKind::kReplace || item.kind == SetItemKind::kMerge;
      whole ? add_name(item.target) : add(item.target);
      add(item.key_expression);
      add(item.value);
      for (const Expr* label : item.dynamic_labels) add(label);
    }
  }

  void add(const PathPattern* path) {
    if (path == nullptr) return;
    const size_t first = at(path->position);
    if (!path->variable.empty() && name_at(first) == path->variable) variables.insert(first);
    else if (!path->variable.empty()) fixed_names.insert(path->variable);
    fixed_names.insert(path->inner_variable);
    add(path->where);
    for (const PatternPart* part : path->parts) {
      if (part->node != nullptr) add_element(*part->node, part->node->labels);
      if (part->relationship != nullptr) add_element(*part->relationship, part->relationship->types);
      add(part->inner);
      add(part->where);
    }
  }

  template <class Element>
  void add_element(const Element& element, const LabelExpr* names) {
    if (!element.variable.empty()) variables.insert(at(element.position));
    add(names);
    add(element.properties);
    if (element.properties != nullptr) operands.erase(at(element.properties->position));
    add(element.where);
  }

  void add(const LabelExpr* e) {
    if (e == nullptr) return;
    if (e->kind == LabelExprKind::kName) labels.insert(at(e->position));
    add(e->dynamic);
    for (const LabelExpr* child : e->children) add(child);
  }

  void add_name(const Expr* variable) { variables.insert(at(variable->position)); }

  void add(const Expr* e) {
    if (e == nullptr) return;
    if (e->kind == ExprKind::kMapProjection) return add_map_projection(*e);
    add_own_tokens(*e, at(e->position));
    for (const Expr* child : e->children) add(child);
    add(e->labels);
    add(e->pattern);
    if (e->query != nullptr) add(*e->query);
  }

  void add_map_projection(const Expr& e) {
    add_name(e.children[0]);
    for (size_t i = 1; i < e.children.size(); ++i) {
      const Expr* entry = e.children[i];
      if (entry->kind == ExprKind::kVariable) fixed_names.insert(entry->name);
      else if (entry->kind != ExprKind::kProperty || entry->children[0] != e.children[0]) add(entry);
    }
  }

  void add_own_tokens(const Expr& e, size_t i) {
    switch (e.kind) {
      case ExprKind::kVariable: variables.insert(i); [[fallthrough]];
      case ExprKind::kParameter: operands[i] = i; break;
      case ExprKind::kLiteral:
        if (tokens[i].kind != TokenKind::kSymbol && tokens[i].kind != TokenKind::kIdentifier) operands[i] = i;
        break;
      case ExprKind::kList:
      case ExprKind::kMap: operands[i] = closing(i); break;
      case ExprKind::kMapComprehension:
        if (!e.name2.empty()) variables.insert(i + 3);
        [[fallthrough]];
      case ExprKind::kListComprehension: variables.insert(i + 1); break;
      case ExprKind::kPatternComprehension:
        if (!e.name.empty()) variables.insert(i + 1);
        break;
      case ExprKind::kReduce: fixed_names.insert(e.name2); [[fallthrough]];
      case ExprKind::kAll:
      case ExprKind::kAny:
      case ExprKind::kNone:
      case ExprKind::kSingle: variables.insert(i + 2); [[fallthrough]];
      case ExprKind::kFunction:
      case ExprKind::kCountStar:
        functions.insert(i);
        if (tokens[i + 1].raw == "(") operands[i] = closing(i + 1);
        break;
      default: break;
    }
  }
};

}  // namespace graft::cypher
