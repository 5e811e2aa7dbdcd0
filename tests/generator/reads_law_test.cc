// The law of reads: a write that changes the answer of a read conflicts with that read.
//
// A round makes a database and a number of reads. Each read runs in an open transaction of its own. Another session then
// commits a write, and each read runs again in a new transaction. If its answer differs, the older transaction writes
// something unrelated, and must fail to commit. README.md in this folder has the settings.

#include <gtest/gtest.h>

#include <cstring>
#include <map>
#include <set>

#include "graph/access/password_cost.h"
#include "plan_coverage.h"
#include "statement_generator.h"
#include "testing/source_path.h"

namespace graft::generator {
namespace {

using Session = cypher::InProcessDatabase::Session;

constexpr int64_t kNodes = 20;
constexpr uint64_t kRoundsForAllRoutines = 6;  // each round calls so large a part of the routines
constexpr int kCallsOfRoutine = 3, kQueries = 70, kReadsOfIndexKind = 10;
constexpr int kCallsTried = 20;  // for each call that a round wants, since many generated arguments are refused

const char* rule_of(graph::IndexKind kind) {
  switch (kind) {
    case graph::IndexKind::kRange: return "ON_RANGE_INDEX";
    case graph::IndexKind::kText: return "ON_TEXT_INDEX";
    case graph::IndexKind::kPoint: return "ON_POINT_INDEX";
    case graph::IndexKind::kLookup: return "ON_LOOKUP_INDEX";
    case graph::IndexKind::kFulltext: return "ON_FULLTEXT_INDEX";
    case graph::IndexKind::kVector: return "ON_VECTOR_INDEX";
    case graph::IndexKind::kInnerKey: return "ON_INNER_KEY_INDEX";
    case graph::IndexKind::kItems: return "ON_ITEM_INDEX";
  }
  return nullptr;
}

std::vector<std::string> rules_of_index_kinds() {
  std::vector<std::string> rules;
  while (const char* rule = rule_of(static_cast<graph::IndexKind>(rules.size()))) rules.emplace_back(rule);
  return rules;
}

// By its declared effects. The other routines change the schema, or concern the server, its files or the history.
bool is_subject(const Routine& routine) {
  using enum cypher::Effect;
  if (routine.function != nullptr) return routine.function->effects.reads != cypher::GraphReach::kNothing;
  const cypher::ProcedureInfo& procedure = *routine.procedure;
  return !procedure.server_side && procedure.effects.has_any({kReadsGraph, kListsSchema}) &&
         procedure.effects.only({kReadsGraph, kListsSchema, kWritesGraph, kSearchesText, kLoadsFiles, kWritesFiles});
}

bool is_excused(const Grammar& grammar, const Routine& routine) {
  return std::ranges::any_of(grammar.choices("EXCUSES"), [&](const std::string& excuse) {
    return RE2::FullMatch(routine.name, excuse.substr(0, excuse.find(" = ")));
  });
}

// A statement that returns all results of the call, except for durations.
std::string statement_around(const Routine& routine, const std::string& call) {
  if (routine.function != nullptr) return "RETURN " + call;
  std::vector<std::string> columns;
  for (const cypher::ProcedureOutput& output : routine.procedure->outputs)
    if (!RE2::PartialMatch(output.name, "(?i)millis|time")) columns.push_back(graph::quoted_name(output.name));
  if (columns.empty()) return fmt::format("CALL {} RETURN 1", call);
  return fmt::format("CALL {0} YIELD {1} RETURN {1}", call, absl::StrJoin(columns, ", "));
}

struct Read {
  std::string subject;  // a routine's name or a rule
  std::string text, user;
  bool depends_on_plan = false;  // another plan may return other rows, or collect them in another order
  std::optional<cypher::PlanDescription> plan{};
  std::unique_ptr<Session> session{};  // has run the read on the newest version, unless the read failed there
  std::string answer{};
};

struct Findings {
  std::set<std::string> tried, changed, broken;  // subjects
  std::map<std::string, std::string> refusals;   // the last one of each subject
  PlanCoverage plans;                            // of the reads whose answers have changed
  uint64_t pairs = 0, committed = 0;
};

class Round {
 public:
  Round(Grammar& grammar, uint64_t seed, Findings* findings)
      : grammar_(grammar), seed_(seed), random_(checksum64(std::to_string(seed))), findings_(*findings) {
    for (const char* rule : {"SETUP_USER", "SETUP_INDEXES", "SETUP_GRAPH", "SETUP_READS"})
      for (const std::string& text : grammar.choices(rule)) commit(text, {{"size", graph::Value::integer(kNodes)}});
    // Random costs lead to the operators that so small a graph would not get.
    if (seed % 2 == 1) database_.set_planner({.shake = static_cast<uint32_t>(seed)});
  }

  cypher::InProcessDatabase& database() { return database_; }

  void add_calls(StatementGenerator& generator, const Routine& routine) {
    std::set<std::string> calls;
    int added = 0;
    for (int i = 0; i < kCallsOfRoutine * kCallsTried && added < kCallsOfRoutine; ++i) {
      const std::string call = generator.call_of(routine, checksum64(routine.name, seed_) + static_cast<uint64_t>(i));
      if (!calls.insert(call).second && added > 1) break;
      const std::string before = StatementGenerator::uses_variables(call) ? expand("ARGUMENTS") + " " : "";
      added += add({routine.name, before + statement_around(routine, call), added == 0 ? "" : any_user()}) ? 1 : 0;
    }
  }

  void add_statements() {
    for (int i = 0; i < kQueries; ++i) {
      const std::string text = expand("QUERY").substr(std::strlen("PROFILE "));
      add({"QUERY", text, any_user(), RE2::PartialMatch(text, R"(LIMIT|ANY|SHORTEST|collect|\[\(|SET)")});
    }
    for (const std::string& rule : rules_of_index_kinds())
      for (int i = 0; i < kReadsOfIndexKind; ++i) add({rule, expand(rule), any_user()});
    for (const std::string& choice : grammar_.choices("SPECIAL_READS")) {
      const std::string text = grammar_.expand_choice(choice, random_);
      std::string routine = text;
      RE2::PartialMatch(text, R"(CALL ([\w.]+)\()", &routine);
      EXPECT_TRUE(add({routine, text, ""})) << "SPECIAL_READS: " << findings_.refusals[routine];
    }
  }

  void make_changes() {
    std::vector<std::string> changes = grammar_.choices("CHANGES");
    for (size_t i = changes.size(); i > 1; --i) std::swap(changes[i - 1], changes[random_.next(i)]);
    for (const std::string& change : changes) try_change(grammar_.expand_choice(change, random_));
    for (const std::string& change : grammar_.choices("SCHEMA_CHANGES")) try_change(change);
  }

 private:
  std::string expand(const std::string& rule) { return grammar_.expand(rule, random_); }
  std::string any_user() { return random_.next(2) == 0 ? "" : expand("USERS"); }

  void commit(const std::string& text, const cypher::Parameters& parameters = {}) {
    const auto answer = database_.run(text, parameters);
    if (!answer.ok()) throw std::runtime_error(text + ": " + answer.error().message);
  }

  std::unique_ptr<Session> begin(const Read& read) {
    auto session = std::make_unique<Session>(database_);
    session->log_in(read.user);
    session->begin();
    return session;
  }

  // New entities have other ids in each transaction, so a statement that writes answers with its counters.
  static std::string answer_of(Session& session, const Read& read) {
    const auto answer = session.run(read.text);
    if (!answer.ok()) return "an error: " + answer.error().message;
    if (const graph::WriteCounters& c = answer->counters; c.contains_updates()) {
      return fmt::format("{} rows; nodes +{} -{}, relationships +{} -{}, labels +{} -{}, properties {}", answer->rows.size(),
                         c.nodes_created, c.nodes_deleted, c.relationships_created, c.relationships_deleted,
                         c.labels_added, c.labels_removed, c.properties_set);
    }
    std::vector<std::string> rows;
    for (const std::vector<graph::Value>& row : answer->rows) rows.push_back(graph::to_text(graph::Value::list(row)));
    std::ranges::sort(rows);
    std::string text = absl::StrJoin(rows, " ");
    static const RE2 virtual_id_or_duration(R"(\b18\d{18}\b|\btime: \d+)");
    RE2::GlobalReplace(&text, virtual_id_or_duration, "?");
    return text;
  }

  // Returns false if the read fails, or if its answer varies although the graph is the same.
  bool add(Read read) {
    read.session = begin(read);
    read.answer = answer_of(*read.session, read);
    if (!read.session->open() || answer_of(*begin(read), read) != read.answer) {
      findings_.refusals[read.subject] = read.text + " gave " + read.answer.substr(0, 300);
      return false;
    }
    if (auto profiled = begin(read)->run("PROFILE " + read.text); profiled.ok()) read.plan = std::move(profiled->profile);
    findings_.tried.insert(read.subject);
    reads_.push_back(std::move(read));
    return true;
  }

  void try_change(const std::string& change) {
    const uint64_t catalog = database_.view().catalog().version();
    std::map<const Read*, std::unique_ptr<Session>> before;  // on the version before the change
    for (const Read& read : reads_)
      if (read.depends_on_plan) before[&read] = begin(read);
    // A cached plan can be replaced at any time. The new one then gives its answer without the change too.
    const auto is_due_to_plan = [&](const Read& read, const std::string& answer) {
      return read.depends_on_plan && answer_of(*before[&read], read) == answer;
    };
    commit(change);
    const bool replans = database_.view().catalog().version() != catalog;
    std::vector<std::pair<Read, std::string>> outdated;  // with the new answers
    for (Read& read : reads_) {
      std::unique_ptr<Session> session = begin(read);
      std::string answer = answer_of(*session, read);
      if (read.session->open() && answer != read.answer && !(replans && read.depends_on_plan) &&
          !is_due_to_plan(read, answer)) {
        outdated.emplace_back(Read{read.subject, read.text, read.user, false, {}, std::move(read.session), read.answer},
                              answer);
        if (read.plan) findings_.plans.note_operators(*std::exchange(read.plan, std::nullopt), false);
      }
      read.session = std::move(session);
      read.answer = std::move(answer);
    }
    const uint64_t committed = findings_.committed;
    for (auto& [read, answer] : outdated) expect_conflict(read, change, answer);
    if (findings_.committed == committed) return;
    // A commit that breaks the law is a write too, and its conflicts would hide the next breach.
    for (Read& read : reads_) {
      read.session = begin(read);
      read.answer = answer_of(*read.session, read);
    }
  }

  void expect_conflict(Read& read, const std::string& change, const std::string& new_answer) {
    ++findings_.pairs;
    findings_.changed.insert(read.subject);
    if (!read.session->run(expand("UNRELATED_WRITE")).ok() || !read.session->commit().ok()) return;
    ++findings_.committed;
    if (!findings_.broken.insert(read.subject).second) return;
    ADD_FAILURE() << fmt::format("GRAFT_READS_SEED={}: both have committed.\n  read:   {}\n  user:   {}\n  write:  {}\n"
                                 "  before: {}\n  after:  {}",
                                 seed_, read.text, read.user.empty() ? "admin" : read.user, change,
                                 read.answer.substr(0, 300), new_answer.substr(0, 300));
  }

  Grammar& grammar_;
  const uint64_t seed_;
  Mutator random_;
  Findings& findings_;
  cypher::InProcessDatabase database_;
  std::vector<Read> reads_;
};

void check_coverage(Findings& findings, const std::set<std::string>& routines) {
  using enum cypher::PlanOp;
  for (const std::string& name : routines) {
    EXPECT_TRUE(findings.tried.contains(name))
        << "No call of " << name << " has a steady answer. Give grammar.txt its arguments, or reads.txt a special read or an "
        << "excuse. The last try: " << findings.refusals[name];
  }
  for (const std::string& rule : rules_of_index_kinds())
    EXPECT_TRUE(findings.changed.contains(rule)) << "No write changes an answer of " << rule;
  // These three read no data of the graph, or cannot run in an explicit transaction.
  findings.plans.check_operators({kSchemaCommand, kLoadCsv, kTransactionApply}, "had an answer that changed");
}

TEST(LawOfReads, AWriteThatChangesAnAnswerConflictsWithTheRead) {
  graph::use_cheapest_password_hashes();
  Grammar grammar(source_path("tests/generator/grammar.txt"));
  grammar.read(source_path("tests/generator/reads.txt"));
  const auto first = test_setting<uint64_t>("GRAFT_READS_SEED", 0);
  const auto rounds = test_setting<uint64_t>("GRAFT_READS_ROUNDS", kRoundsForAllRoutines);
  Findings findings;
  Round model(grammar, 0, &findings);
  StatementGenerator generator(grammar, model.database());
  std::set<std::string> routines;
  for (uint64_t seed = first; seed < first + rounds; ++seed) {
    Round round(grammar, seed, &findings);
    for (const Routine& routine : generator.routines()) {
      if (!is_subject(routine) || is_excused(grammar, routine)) continue;
      routines.insert(routine.name);
      if (checksum64(routine.name) % kRoundsForAllRoutines == seed % kRoundsForAllRoutines)
        round.add_calls(generator, routine);
    }
    round.add_statements();
    round.make_changes();
  }
  const auto changed = std::ranges::count_if(routines, [&](const auto& name) { return findings.changed.contains(name); });
  fmt::print("{} of {} pairs of a read and a changing write committed. The answers of {} of {} routines changed.\n",
             findings.committed, findings.pairs, changed, routines.size());
  if (rounds >= kRoundsForAllRoutines) check_coverage(findings, routines);
}

}  // namespace
}  // namespace graft::generator
