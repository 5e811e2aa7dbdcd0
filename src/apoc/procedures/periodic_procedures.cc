// apoc.periodic.iterate and apoc.periodic.commit: a statement that runs in batches, which fail one by one.
#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <map>

#include "apoc/procedures/support.h"
#include "cypher/functions/unicode.h"
#include "cypher/parser/lexer.h"
#include "cypher/runtime/nested_statement.h"
#include "graph/value/cypher_text.h"

namespace graft::cypher {
namespace {

using graph::Map;
using graph::Value;

// How often each message occurred.
class ErrorTally {
 public:
  void add(const Status& failed) { ++counts_[failed.error().message]; }
  Value value() const {
    Map map;
    for (const auto& [message, count] : counts_) map.emplace_back(message, count_value(count));
    return Value::map(std::move(map));
  }

 private:
  std::map<std::string, uint64_t> counts_;
};

struct BatchTotals {
  uint64_t total = 0, committed = 0, failed = 0;
  ErrorTally errors;

  Value value() const {
    return Value::map({{"total", count_value(total)},
                       {"committed", count_value(committed)},
                       {"failed", count_value(failed)},
                       {"errors", errors.value()}});
  }
};

void put_parameter(Map* parameters, std::string_view name, Value value) {
  WorkMeter::steps(parameters->size());
  std::erase_if(*parameters, [&](const auto& entry) { return entry.first == name; });
  parameters->emplace_back(name, std::move(value));
}

Value seconds_since(const QueryContext& context, env::Duration begun) {
  return Value::integer((context.monotonic() - begun) / std::chrono::seconds(1));
}

// Whether the text has "$name AS" for one of the names.
bool names_parameter(std::string_view text, const std::vector<std::string>& names) {
  const std::vector<LexToken> tokens = tokenize(text);
  for (size_t i = 0; i + 1 < tokens.size(); ++i) {
    if (tokens[i].kind != TokenKind::kParameter || to_lower(tokens[i + 1].raw) != "as") continue;
    WorkMeter::steps(names.size());
    if (std::ranges::find(names, tokens[i].value) != names.end()) return true;
  }
  return false;
}

// The second statement of apoc.periodic.iterate, with the first one's columns as variables.
struct BatchAction {
  BatchAction(std::string_view given, const std::vector<std::string>& columns, const ApocConfig& config) : text(given) {
    const std::string mode = to_upper(config.text("batchMode", config.flag("iterateList", true) ? "BATCH" : "SINGLE"));
    if (mode != "BATCH" && mode != "SINGLE" && mode != "BATCH_SINGLE")
      throw_error(ErrorCode::kArgument, "batchMode must be BATCH, SINGLE or BATCH_SINGLE");
    // A statement that takes its input from the parameters by itself is left as it is.
    const bool takes_row = names_parameter(given, columns);
    for_each_row = takes_row || mode == "SINGLE";
    if (takes_row || mode == "BATCH_SINGLE" || (!for_each_row && names_parameter(given, {"_batch"}))) return;
    std::string head;
    for (const std::string& column : columns)
      head += fmt::format("{0} {1}{2} AS {2}", head.empty() ? "WITH" : ",", for_each_row ? "$" : "_batch.",
                          graph::quoted_name(column));
    text = (for_each_row ? "" : "UNWIND $_batch AS _batch ") + head + " " + text;
  }

  std::string text;
  bool for_each_row = false;
};

class PeriodicIteration {
 public:
  explicit PeriodicIteration(const ProcedureCall& call)
      : context_(call.query),
        runner_(*call.batches),
        config_(call.arguments[2]),
        parameters_(config_.map("params")),
        batch_size_(config_.integer("batchSize", 10'000)),
        max_retries_(config_.integer("retries", 0)),
        kept_failures_(config_.integer("failedParams", -1)),
        source_(start_nested(context_, call.arguments[0].as_string(), parameters_, QueryType::kRead)),
        action_(call.arguments[1].as_string(), source_->columns(), config_) {
    if (batch_size_ < 1) throw_error(ErrorCode::kArgument, "batchSize parameter must be > 0");
  }

  Row run() {
    const env::Duration begun = context_.monotonic();
    // Without commits, the source statement would see the batches' changes, so all its rows are read first.
    if (!runner_.commits()) read_ahead(SIZE_MAX);
    do run_batch(take_batch());
    while (read_ahead(1));
    return {count_value(batches_.total),
            count_value(operations_.total),
            seconds_since(context_, begun),
            count_value(operations_.committed),
            count_value(operations_.failed),
            count_value(batches_.failed),
            count_value(retries_),
            operations_.errors.value(),
            batches_.value(),
            operations_.value(),
            Value::boolean(false),
            Value::map(failed_rows_),
            Value::map(update_statistics(changes_))};
  }

 private:
  // Returns false if no row is left.
  bool read_ahead(size_t rows) {
    for (Value row; ahead_.size() < rows && source_->next_map(&row);) ahead_.push_back(row);
    return !ahead_.empty();
  }

  Value take_batch() {
    graph::List rows;
    for (; std::ssize(rows) < batch_size_ && read_ahead(1); ahead_.pop_front()) rows.push_back(ahead_.front());
    return Value::list(std::move(rows));
  }

  void run_batch(const Value& rows) {
    const size_t count = rows.list_size();
    graph::WriteCounters changes;
    Status status;
    for (int64_t attempt = 0; count > 0; ++attempt, ++retries_) {
      context_.check();
      status = runner_.run([&] { changes = run_action(rows); });
      if (status.ok()) break;
      operations_.failed += count;
      operations_.errors.add(status);
      if (attempt >= max_retries_) break;
    }
    if (status.ok()) {
      changes_ += changes;
      operations_.committed += count;
      ++batches_.committed;
    } else {
      ++batches_.failed;
      batches_.errors.add(status);
      if (kept_failures_ >= 0) {
        const size_t kept = std::min(count, static_cast<size_t>(kept_failures_) + 1);  // one more, as in APOC
        failed_rows_.emplace_back(std::to_string(batches_.total), rows.slice(0, kept));
      }
    }
    operations_.total += count;
    ++batches_.total;
  }

  graph::WriteCounters run_action(const Value& rows) {
    const graph::WriteCounters before = context_.writer().counters();
    for (size_t i = 0; i < (action_.for_each_row ? rows.list_size() : 1); ++i) {
      Map parameters = parameters_;
      put_parameter(&parameters, "_batch", rows);
      put_parameter(&parameters, "_count", count_value(operations_.total + i));
      if (action_.for_each_row) {
        for (const auto& [column, value] : rows.items()[i].as_map()) put_parameter(&parameters, column, value);
      }
      start_nested(context_, action_.text, std::move(parameters), QueryType::kWrite)->run_to_end();
    }
    return context_.writer().counters() - before;
  }

  QueryContext& context_;
  ProcedureBatches& runner_;
  const ApocConfig config_;
  const Map parameters_;
  const int64_t batch_size_, max_retries_, kept_failures_;
  const std::unique_ptr<NestedStatement> source_;
  const BatchAction action_;
  std::deque<Value> ahead_;  // rows of the source that no batch has taken
  BatchTotals batches_, operations_;
  uint64_t retries_ = 0;
  Map failed_rows_;  // by the number of the batch
  graph::WriteCounters changes_;
};

std::unique_ptr<ProcedureRows> periodic_iterate(const ProcedureCall& call) {
  call.query.refuse_briefly();
  try {
    return make_rows({PeriodicIteration(call).run()});
  } catch (QueryError& error) {
    throw as_call_failure(std::move(error), "procedure", "apoc.periodic.iterate");
  }
}

// The sum of all numbers that the statement returns.
int64_t updates_of(NestedStatement& statement) {
  int64_t sum = 0;
  for (Row row; statement.next(&row);) {
    for (const Value& value : row) {
      if (value.type() == graph::ValueType::kInteger && __builtin_add_overflow(sum, value.as_integer(), &sum))
        throw_error(ErrorCode::kArithmetic, "long overflow");
    }
  }
  return sum;
}

std::unique_ptr<ProcedureRows> periodic_commit(const ProcedureCall& call) {
  QueryContext& context = call.query;
  context.refuse_briefly();
  const std::string_view text = call.arguments[0].as_string();
  if (find_text(to_lower(text), "limit") == std::string_view::npos)
    fail_procedure("apoc.periodic.commit", "the statement sent to apoc.periodic.commit must contain a `limit`");
  const env::Duration begun = context.monotonic();
  uint64_t total = 0, executions = 0;
  int64_t updates = 0;
  Status status;
  while (true) {
    context.check();
    status = call.batches->run([&] {
      Map parameters = call.arguments[1].as_map();
      put_parameter(&parameters, "_count", Value::integer(updates));
      put_parameter(&parameters, "_total", count_value(total));
      updates = updates_of(*start_nested(context, text, std::move(parameters), QueryType::kWrite));
    });
    if (!status.ok() || updates <= 0) break;
    total += static_cast<uint64_t>(updates);
    ++executions;
  }
  ErrorTally errors;
  if (!status.ok()) errors.add(status);
  return make_rows(
      {{count_value(total), count_value(executions), seconds_since(context, begun), count_value(executions + 1),
        count_value(status.ok() ? 0 : 1), errors.value(), count_value(0), Value::map({}), Value::boolean(false)}});
}

}  // namespace

void add_apoc_periodic_procedures(ProcedureRegistry& r) {
  r.add({.name = "apoc.periodic.iterate",
         .inputs = {{"cypherIterate", "STRING", {}}, {"cypherAction", "STRING", {}}, {"config", "MAP", {}}},
         .outputs = {{"batches", "INTEGER"},
                     {"total", "INTEGER"},
                     {"timeTaken", "INTEGER"},
                     {"committedOperations", "INTEGER"},
                     {"failedOperations", "INTEGER"},
                     {"failedBatches", "INTEGER"},
                     {"retries", "INTEGER"},
                     {"errorMessages", "MAP"},
                     {"batch", "MAP"},
                     {"operations", "MAP"},
                     {"wasTerminated", "BOOLEAN"},
                     {"failedParams", "MAP"},
                     {"updateStatistics", "MAP"}},
         .mode = ProcedureMode::kWrite,
         .takes_long = true,
         .runs_batches = true,
         .description = "Runs the second statement for the rows of the first, in batches.",
         .call = periodic_iterate});
  r.add({.name = "apoc.periodic.commit",
         .inputs = {{"statement", "STRING", {}}, {"params", "MAP", Value::map({})}},
         .outputs = {{"updates", "INTEGER"},
                     {"executions", "INTEGER"},
                     {"runtime", "INTEGER"},
                     {"batches", "INTEGER"},
                     {"failedBatches", "INTEGER"},
                     {"batchErrors", "MAP"},
                     {"failedCommits", "INTEGER"},
                     {"commitErrors", "MAP"},
                     {"wasTerminated", "BOOLEAN"}},
         .mode = ProcedureMode::kWrite,
         .takes_long = true,
         .runs_batches = true,
         .description = "Runs a statement in one batch after another until it returns 0.",
         .call = periodic_commit});
}

}  // namespace graft::cypher
