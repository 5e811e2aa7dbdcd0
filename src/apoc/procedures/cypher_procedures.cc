// Procedures for nested statements and control flow: apoc.cypher.*, apoc.when, apoc.case, apoc.do.* and apoc.util.*.
#include <absl/cleanup/cleanup.h>

#include <algorithm>

#include "apoc/functions/helpers.h"
#include "apoc/procedures/support.h"
#include "cypher/parser/lexer.h"
#include "cypher/runtime/nested_statement.h"
#include "env/pause.h"

namespace graft::cypher {
namespace {

using graph::Value;
using graph::ValueType;

// A procedure that runs nested statements, and the effects that those statements may have.
struct StatementRunner {
  std::string_view name;
  QueryType allowed;

  template <class Work>
  auto guarded(const Work& work) const {
    try {
      return work();
    } catch (QueryError& error) {
      throw as_call_failure(std::move(error), "procedure", name);
    }
  }
};

class NestedMapRows final : public ProcedureRows {
 public:
  NestedMapRows(StatementRunner runner, std::unique_ptr<NestedStatement> statement)
      : runner_(runner), statement_(std::move(statement)) {}
  bool next(Row* row) override {
    row->resize(1);
    return runner_.guarded([&] { return statement_->next_map(row->data()); });
  }

 private:
  const StatementRunner runner_;
  const std::unique_ptr<NestedStatement> statement_;
};

// A read is streamed. A write runs to its end at once, however few of its rows the caller takes.
std::unique_ptr<ProcedureRows> run_statement_text(const StatementRunner& runner, const ProcedureCall& call,
                                                  std::string_view text, const Value& parameters) {
  const graph::Map& map = parameters.as_map();
  const bool as_given = runner.allowed == QueryType::kSchema;  // a command cannot follow a WITH
  auto statement = start_nested(call.query, as_given ? std::string(text) : with_parameters_as_variables(text, map), map,
                                runner.allowed);
  if (runner.allowed == QueryType::kRead) return std::make_unique<NestedMapRows>(runner, std::move(statement));
  std::vector<Row> rows;
  for (Value row; statement->next_map(&row);) rows.push_back({row});
  return make_rows(std::move(rows));
}

std::unique_ptr<ProcedureRows> run_branch(const StatementRunner& runner, const ProcedureCall& call, const Value& text) {
  if (text.is_null() || text.as_string().empty()) return make_rows({{Value::map({})}});
  return run_statement_text(runner, call, text.as_string(), call.arguments.back());
}

std::unique_ptr<ProcedureRows> run_one_statement(const StatementRunner& runner, const ProcedureCall& call) {
  return run_statement_text(runner, call, call.arguments[0].as_string(), call.arguments[1]);
}

std::unique_ptr<ProcedureRows> run_when(const StatementRunner& runner, const ProcedureCall& call) {
  return run_branch(runner, call, call.arguments[call.arguments[0].as_boolean() ? 1 : 2]);
}

std::unique_ptr<ProcedureRows> run_case(const StatementRunner& runner, const ProcedureCall& call) {
  const std::span<const Value> pairs = call.arguments[0].items();
  if (pairs.size() % 2 != 0)
    throw_error(ErrorCode::kArgument, "Conditionals must be an even-sized collection of boolean, query entries");
  for (size_t i = 0; i < pairs.size(); i += 2) {
    call.query.tick();
    if (pairs[i].type() != ValueType::kBoolean) throw_type("Boolean", pairs[i]);
    if (pairs[i + 1].type() != ValueType::kString) throw_type("String", pairs[i + 1]);
    if (pairs[i].as_boolean()) return run_branch(runner, call, pairs[i + 1]);
  }
  return run_branch(runner, call, call.arguments[1]);
}

std::vector<std::string_view> statements_of_script(std::string_view script) {
  std::vector<std::string_view> statements;
  const LexToken* first = nullptr;
  for (const std::vector<LexToken> tokens = tokenize(script); const LexToken& token : tokens) {
    if (token.kind != TokenKind::kEnd && (token.kind != TokenKind::kSymbol || token.raw != ";")) {
      if (first == nullptr) first = &token;
    } else if (first != nullptr) {
      const size_t end = token.kind == TokenKind::kEnd ? script.size() : token.begin_byte;
      statements.push_back(script.substr(first->begin_byte, end - first->begin_byte));
      first = nullptr;
    }
  }
  return statements;
}

Value script_statistics(const graph::WriteCounters& changes, uint64_t rows, env::Duration time) {
  graph::Map map = all_statistics(changes);
  map.insert(map.end(), {{"rows", count_value(rows)}, {"time", Value::integer(time / std::chrono::milliseconds(1))}});
  return Value::map(std::move(map));
}

std::unique_ptr<ProcedureRows> run_many(const StatementRunner& runner, const ProcedureCall& call) {
  QueryContext& context = call.query;
  context.refuse_briefly();
  const bool statistics = ApocConfig(call.arguments[2]).flag("statistics", true);
  const auto changes = [&] {
    return context.transaction() == nullptr ? graph::WriteCounters{} : context.transaction()->counters();
  };
  std::vector<Row> rows;
  for (const std::string_view text : statements_of_script(call.arguments[0].as_string())) {
    const graph::WriteCounters before = changes();
    const env::Duration begun = context.monotonic();
    const auto statement = start_nested(context, text, call.arguments[1].as_map(), runner.allowed);
    uint64_t count = 0;
    for (Value row; statement->next_map(&row);) rows.push_back({count_value(count++), row});
    if (statistics)
      rows.push_back({Value::integer(-1), script_statistics(changes() - before, count, context.monotonic() - begun)});
  }
  return make_rows(std::move(rows));
}

// The bound keeps a sum with the clock's time from overflowing.
std::chrono::milliseconds bounded_millis(const Value& given) {
  return std::chrono::milliseconds(std::clamp<int64_t>(given.as_integer(), 0, int64_t{1} << 40));
}

std::unique_ptr<ProcedureRows> run_timeboxed(const StatementRunner& runner, const ProcedureCall& call) {
  QueryContext& context = call.query;
  context.refuse_briefly();
  const env::Duration own = context.deadline(), end = context.monotonic() + bounded_millis(call.arguments[2]);
  const bool ends_earlier = own == env::Duration(0) || end < own;
  if (ends_earlier) context.set_deadline(end);
  const absl::Cleanup restore = [&] { context.set_deadline(own); };
  std::vector<Row> rows;
  try {
    const auto statement =
        start_nested(context, call.arguments[0].as_string(), call.arguments[1].as_map(), runner.allowed);
    for (Value row; statement->next_map(&row);) rows.push_back({row});
  } catch (const QueryError& error) {
    if (!ends_earlier || error.code != context.options().timeout_code || context.monotonic() < end) throw;
  }
  return make_rows(std::move(rows));
}

std::unique_ptr<ProcedureRows> sleep_procedure(const ProcedureCall& call) {
  constexpr env::Duration kStep = std::chrono::milliseconds(10);
  QueryContext& context = call.query;
  const std::chrono::milliseconds length = bounded_millis(call.arguments[0]);
  const env::Duration end = context.monotonic() + length;
  for (env::Duration left = length; left > env::Duration(0); left = end - context.monotonic()) {
    context.refuse_briefly();
    env::pause_thread(std::min(left, kStep));
    context.check();
  }
  return make_rows({});
}

// The function apoc.util.validatePredicate, under the procedure's name.
std::unique_ptr<ProcedureRows> validate_procedure(const ProcedureCall& call) {
  constexpr std::string_view kCause = "Caused by: ";
  static const FunctionInfo* const function = apoc::function_table().find("apoc.util.validatePredicate");
  try {
    function->call(call.query, call.arguments);
  } catch (const QueryError& error) {
    const size_t cause = error.message.find(kCause);
    if (cause == std::string::npos) throw;
    throw as_call_failure({ErrorCode::kConstraintViolation, error.message.substr(cause + kCause.size()), std::nullopt},
                          "procedure", "apoc.util.validate");
  }
  return make_rows({});
}

}  // namespace

void add_apoc_cypher_procedures(ProcedureRegistry& r) {
  using Run = std::unique_ptr<ProcedureRows> (*)(const StatementRunner&, const ProcedureCall&);
  const auto add = [&](const char* name, QueryType allowed, std::vector<ProcedureInput> inputs, Run run,
                       const char* description) {
    ProcedureInfo p{
        .name = name, .inputs = std::move(inputs), .outputs = {{"value", "MAP"}}, .description = description};
    if (run == run_many) p.outputs = {{"row", "INTEGER"}, {"result", "MAP"}};
    if (allowed != QueryType::kRead)
      p.mode = allowed == QueryType::kSchema ? ProcedureMode::kSchema : ProcedureMode::kWrite;
    p.call = [run, runner = StatementRunner{name, allowed}](const ProcedureCall& call) {
      return runner.guarded([&] { return run(runner, call); });
    };
    r.add(std::move(p));
  };
  constexpr QueryType kRead = QueryType::kRead, kWrite = QueryType::kWrite;
  const ProcedureInput statement{"statement", "STRING", {}}, params{"params", "MAP", {}},
      config{"config", "MAP", Value::map({})}, optional_params{"params", "MAP", Value::map({})},
      otherwise{"elseQuery", "STRING?", Value::string("")};
  const std::vector<ProcedureInput> when = {{"condition", "BOOLEAN", {}},
                                            {"ifQuery", "STRING", {}},
                                            otherwise,
                                            optional_params},
                                    cases = {{"conditionals", "LIST<ANY>", {}}, otherwise, optional_params};
  add("apoc.cypher.run", kRead, {statement, params}, run_one_statement, "Runs a statement that reads.");
  add("apoc.cypher.doIt", kWrite, {statement, params}, run_one_statement, "Runs a statement that may write.");
  add("apoc.cypher.runWrite", kWrite, {statement, params}, run_one_statement, "The same as apoc.cypher.doIt.");
  add("apoc.cypher.runSchema", QueryType::kSchema, {statement, params}, run_one_statement,
      "Runs a statement that may change the schema.");
  add("apoc.cypher.runMany", kWrite, {statement, params, config}, run_many, "Runs statements separated by semicolons.");
  add("apoc.cypher.runManyReadOnly", kRead, {statement, params, config}, run_many,
      "Runs reading statements separated by semicolons.");
  add("apoc.cypher.runTimeboxed", kRead, {statement, params, {"timeout", "INTEGER", {}}}, run_timeboxed,
      "The rows that a reading statement returns within so many milliseconds.");
  add("apoc.when", kRead, when, run_when, "Runs one of two reading statements.");
  add("apoc.do.when", kWrite, when, run_when, "Runs one of two statements that may write.");
  add("apoc.case", kRead, cases, run_case, "Runs the first reading statement whose condition holds.");
  add("apoc.do.case", kWrite, cases, run_case, "Runs the first statement whose condition holds; it may write.");
  r.add_reading("apoc.util.sleep", {{"duration", "INTEGER", {}}}, {}, "Waits for so many milliseconds.",
                sleep_procedure);
  r.add_reading("apoc.util.validate",
                {{"predicate", "BOOLEAN", {}}, {"message", "STRING?", {}}, {"params", "LIST<ANY>", {}}}, {},
                "Fails with the message if the predicate is true.", validate_procedure);
}

}  // namespace graft::cypher
