#pragma once

// Makes a statement from a seed. The seeds take turns among all procedures and functions of a registry. The arguments
// follow from the signature, and the grammar supplies their values and the clauses around the call.

#include <absl/strings/str_join.h>
#include <fmt/format.h>

#include "cypher/test_database.h"
#include "grammar.h"

namespace graft::generator {

// A procedure or function.
struct Routine {
  struct Option {
    std::string key, rule;
    bool required = false;
  };

  std::string name;
  const cypher::ProcedureInfo* procedure = nullptr;
  bool aggregating = false;
  size_t min_arguments = 0, max_arguments = 0;
  std::vector<std::vector<std::string>> arguments{};  // a rule for each type of each argument; the last one repeats
  std::vector<Option> options{};                      // the keys of its configuration, if its errors name them
  const cypher::FunctionInfo* function = nullptr;
};

class StatementGenerator {
 public:
  // `database` must outlive the generator.
  StatementGenerator(Grammar& grammar, cypher::InProcessDatabase& database) : grammar_(grammar) {
    grammar.define("CALL", [this] { return call_; });
    grammar.define("OTHER_FUNCTION", [this] { return invocation(routines_[scalars_[random_.next(scalars_.size())]]); });
    grammar.define("OWN_OPTIONS", [this] { return options(*current_, true); });
    for (const cypher::FunctionInfo* function : database.procedures()->functions()) add(*function);
    for (const cypher::ProcedureInfo* procedure : database.procedures()->all()) {
      if (procedure->internal) continue;
      add(*procedure);
      learn_options(database, &routines_.back());
    }
  }
  StatementGenerator(const StatementGenerator&) = delete;

  const std::vector<Routine>& routines() const { return routines_; }
  const Routine& routine_of(uint64_t seed) const { return routines_[seed % routines_.size()]; }

  std::string statement(uint64_t seed) {
    random_ = Mutator(checksum64(std::to_string(seed)));
    if (crosses_clauses(seed)) return expand("QUERY");
    if (!calls_its_routine(seed)) return expand("WITHOUT_ROUTINE");
    const Routine& routine = routine_of(seed);
    call_ = invocation(routine);
    const bool correlated = uses_variables(call_);
    const char* kind = routine.aggregating ? "AGGREGATION" : "FUNCTION";
    if (routine.procedure != nullptr) {
      if (!correlated && random_.next(routine.procedure->server_side ? 2 : 8) == 0) return "CALL " + call_;
      const std::vector<cypher::ProcedureOutput>& outputs = routine.procedure->outputs;
      kind = outputs.empty() ? "VOID_PROCEDURE" : "PROCEDURE";
      if (!outputs.empty()) call_ += fmt::format(" YIELD `{}` AS v", outputs[random_.next(outputs.size())].name);
    }
    call_ = expand(kind);
    return expand(correlated ? "CORRELATED_STATEMENT" : "STATEMENT");
  }

  // The routine's name with its arguments, without any clause.
  std::string call_of(const Routine& routine, uint64_t seed) {
    random_ = Mutator(checksum64(std::to_string(seed)));
    return invocation(routine);
  }
  static bool uses_variables(const std::string& call) {
    static const RE2 variable(R"(\b(n1|n2|r1|p1|x1)\b)");
    return RE2::PartialMatch(call, variable);
  }

  // The other seeds go to the small languages and the indexes, which few routines lead to.
  static bool calls_its_routine(uint64_t seed) { return !crosses_clauses(seed) && Mutator(seed).next(7) != 0; }
  // These statements combine clauses and patterns. Their values are small, so they can run to their end.
  static bool crosses_clauses(uint64_t seed) { return checksum64(fmt::format("clauses {}", seed)) % 12 == 0; }

 private:
  std::string expand(const std::string& rule) { return grammar_.expand(rule, random_); }

  void add_argument(const std::string& name, const std::string& types, Routine* routine) const {
    std::vector<std::string>& rules = routine->arguments.emplace_back();
    for (const absl::string_view type : absl::StrSplit(types, " | "))
      rules.push_back(grammar_.rule_matching(fmt::format("{} {} {}", routine->name, name, std::string(type))));
  }

  void add(const cypher::FunctionInfo& function) {
    static const RE2 argument(R"([(,] ?(\w+)(?: = .*?)? :: ([A-Z][A-Z<>| ]*))");
    Routine routine{function.name, nullptr, function.aggregating, static_cast<size_t>(function.min_args),
                    static_cast<size_t>(function.max_args < 0 ? function.min_args + 3 : function.max_args)};
    routine.function = &function;
    re2::StringPiece rest(function.signature);
    for (std::string name, types; RE2::FindAndConsume(&rest, argument, &name, &types);)
      add_argument(name, types, &routine);
    if (!function.aggregating) scalars_.push_back(routines_.size());
    routines_.push_back(std::move(routine));
  }

  void add(const cypher::ProcedureInfo& procedure) {
    Routine routine{procedure.name, &procedure};
    for (const cypher::ProcedureInput& input : procedure.inputs) {
      add_argument(input.name, input.type, &routine);
      if (!input.default_value) routine.min_arguments = routine.arguments.size();
    }
    routine.max_arguments = routine.arguments.size() + (procedure.variadic ? 3 : 0);
    routines_.push_back(std::move(routine));
  }

  // A graph algorithm names a missing key, and lists all its keys when it gets an unknown one.
  void learn_options(cypher::InProcessDatabase& database, Routine* routine) {
    static const RE2 missing("mandatory configuration parameter `(\\w+)`"), listed("'(\\w+)'");
    if (routine->arguments.empty() || grammar_.choices(routine->arguments.back()[0])[0] != "<OWN_OPTIONS>") return;
    const auto learn = [&](const std::string& key, bool required) {
      if (std::ranges::count(routine->options, key, &Routine::Option::key) == 0)
        routine->options.push_back({key, grammar_.rule_matching("option " + key), required});
      if (required) routine->min_arguments = routine->arguments.size();
    };
    for (int attempt = 0; attempt < 8; ++attempt) {
      std::string text = "CALL " + routine->name + "(";
      for (size_t i = 0; i + 1 < routine->arguments.size(); ++i)
        text += grammar_.choices(routine->arguments[i][0])[0] + ", ";
      database.begin();
      const auto answer = database.run(fmt::format("{}apoc.map.setKey({}, 'unknown', 1))", text, options(*routine, false)));
      database.rollback();
      const std::string message = answer.ok() ? "" : answer.error().message;
      std::string key;
      if (RE2::PartialMatch(message, missing, &key)) learn(key, true);
      if (const size_t list = message.find("The keys are"); list != std::string::npos) {
        for (re2::StringPiece rest(message.c_str() + list); RE2::FindAndConsume(&rest, listed, &key);) learn(key, false);
        return;
      }
    }
  }

  std::string options(const Routine& routine, bool varied) {
    std::vector<std::string> entries;
    for (const Routine::Option& option : routine.options) {
      if (option.required || random_.next(routine.options.size()) < 2)
        entries.push_back(option.key + ": " + (varied ? value(option.rule) : grammar_.choices(option.rule)[0]));
    }
    return "{" + absl::StrJoin(entries, ", ") + "}";
  }

  std::string value(const std::string& rule) { return expand(random_.next(16) == 0 ? "SURPRISE" : rule); }

  std::string invocation(const Routine& routine) {
    if (const std::string own = routine.name + "()"; grammar_.has(own)) return routine.name + "(" + expand(own) + ")";
    std::vector<std::string> arguments(
        std::min(routine.max_arguments,
                 routine.min_arguments + random_.next(2 * (routine.max_arguments - routine.min_arguments) + 1)));
    for (size_t i = 0; i < arguments.size(); ++i) {
      const std::vector<std::string>& rules = routine.arguments.at(std::min(i, routine.arguments.size() - 1));
      current_ = &routine;
      arguments[i] = value(rules[random_.next(rules.size())]);
    }
    const bool distinct = routine.aggregating && random_.next(4) == 0;
    return fmt::format("{}({}{})", routine.name, distinct ? "DISTINCT " : "", absl::StrJoin(arguments, ", "));
  }

  Grammar& grammar_;
  std::vector<Routine> routines_;
  std::vector<size_t> scalars_;  // positions in routines_
  Mutator random_{0};
  const Routine* current_ = nullptr;  // whose argument is being made
  std::string call_;
};

}  // namespace graft::generator
