#pragma once

// Demands that the successful statements contain every clause and plan operator, also in parallel and when spilling.

#include <gtest/gtest.h>
#include <re2/re2.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "cypher/parser/parser.h"
#include "cypher/plan/operator_traits.h"
#include "cypher/runtime/execution.h"

namespace graft::generator {

class PlanCoverage {
 public:
  void note_clauses(const std::string& text) {
    std::erase_if(missing_spellings_, [&](const char* words) { return text.find(words) != std::string::npos; });
    cypher::Arena arena;
    const cypher::Statement statement = cypher::parse(text, &arena);
    if (statement.query == nullptr) return;
    // The parser removes a leading USE, and turns INSERT into CREATE.
    if (text.starts_with("PROFILE USE ")) clauses_.insert(cypher::ClauseKind::kUse);
    if (text.find(" INSERT (") != std::string::npos) clauses_.insert(cypher::ClauseKind::kInsert);
    for (const cypher::Clause* clause : statement.query->parts[0]->clauses) clauses_.insert(clause->kind);
  }

  // `parallel` says that the statement has called for helper threads.
  void note_operators(const cypher::PlanDescription& profile, bool parallel) {
    all_.insert(profile.operator_name);
    if (parallel) parallel_.insert(profile.operator_name);
    for (const auto& argument : profile.arguments)
      if (argument.first == "SpilledBytes") spilled_.insert(profile.operator_name);
    for (const cypher::PlanDescription& child : profile.children) note_operators(child, parallel);
  }

  void check() const {
    using enum cypher::PlanOp;
    for (const char* words : missing_spellings_) ADD_FAILURE() << "No statement has " << words;
    for (int kind = 0; kind <= static_cast<int>(cypher::ClauseKind::kFinish); ++kind)
      EXPECT_TRUE(clauses_.contains(static_cast<cypher::ClauseKind>(kind))) << "No statement has ClauseKind " << kind;
    check_operators({}, "ran");
    for (int number = 0; number <= static_cast<int>(kMemoize); ++number) {
      const auto op = static_cast<cypher::PlanOp>(number);
      if ((traits_of(op).flags & cypher::OperatorTraits::kParallel) != 0) expect_among(parallel_, op, "ran in parallel");
    }
    for (const auto op : {kSort, kEagerAggregation, kDistinct, kEager, kNodeHashJoin, kValueHashJoin})
      expect_among(spilled_, op, "spilled");
  }

  // Demands only that each operator has been noted, unless it is excused.
  void check_operators(const std::set<cypher::PlanOp>& excused, const char* event) const {
    for (int number = 0; number <= static_cast<int>(cypher::PlanOp::kMemoize); ++number)
      if (const auto op = static_cast<cypher::PlanOp>(number); !excused.contains(op)) expect_among(all_, op, event);
  }

 private:
  static void expect_among(const std::set<std::string>& names, cypher::PlanOp op, const char* event) {
    using enum cypher::PlanOp;
    static const std::map<cypher::PlanOp, std::string> kVaryingNames = {
        {kNodeByIdSeek, "NodeBy.*IdSeek"}, {kNodeIndexSeek, "Node.*IndexSeek.*"}, {kNodeIndexScan, "Node.*IndexScan"},
        {kRelationshipScan, ".*Relationship(s|Type)Scan"}, {kRelationshipByIdSeek, ".*RelationshipByIdSeek"},
        {kRelationshipIndexSeek, ".*RelationshipIndex.*"}, {kSchemaCommand, ".*Command"},
        {kPathSearch, "VarLength.*|Repeat.*|.*ShortestPath.*"}, {kSetProperties, "Set.*"}, {kRemove, "Remove.*"},
        {kDelete, ".*Delete"}, {kSemiApply, "Semi.*"}, {kAntiSemiApply, "AntiSemi.*"}, {kForeach, "Foreach"},
        {kTransactionApply, "Transaction.*"}, {kMemoize, "Memoize|SubqueryJoin"}};
    const std::string fixed(traits_of(op).name);
    const RE2 pattern(fixed.empty() ? kVaryingNames.at(op) : RE2::QuoteMeta(fixed));
    EXPECT_TRUE(std::ranges::any_of(names, [&](const std::string& name) { return RE2::FullMatch(name, pattern); }))
        << pattern.pattern() << " never " << event;
  }

  // These have no ClauseKind of their own.
  std::vector<const char*> missing_spellings_ = {
      " LET ", " FILTER ", " FOR c IN ", " NEXT ", "NEXT WHEN ", "PROFILE WHEN ", "PROFILE { ", " OFFSET ",
      "GROUP BY a", "GROUP BY ALL", "GROUP BY ()", "RETURN ALL", "WITH ALL", "(VECTOR INDEX", "(FULLTEXT INDEX",
      " ACYCLIC ", " TRAIL ", " WALK ", " LABELED ", "allReduce(", "YIELD name MATCH", "ERROR RETRY", "DISJOINT BY"};
  std::set<cypher::ClauseKind> clauses_;
  std::set<std::string> all_, parallel_, spilled_;
};

}  // namespace graft::generator
