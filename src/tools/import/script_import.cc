#include "tools/import/script_import.h"

#include <re2/re2.h>

#include <algorithm>
#include <set>
#include <utility>

#include "graph/value/cypher_text.h"
#include "tables/bad_input.h"
#include "tables/progress.h"
#include "tools/client/client.h"
#include "tools/formats/cypher_script.h"
#include "tools/import/old_schema.h"
#include "tools/import/sink.h"

namespace graft::tools {

using graph::Value;

namespace {

constexpr size_t kStatementsPerTransaction = 1000, kBytesPerTransaction = 1 << 20;
// A dump marks its nodes with such a label and a number, to connect its relationships. The dump then removes both.
constexpr const char* kTemporaryLabels[] = {"__mg_vertex__", "UNIQUE IMPORT LABEL"};
constexpr const char* kMemgraphCleanup =
    "MATCH (u:__mg_vertex__) CALL { WITH u REMOVE u:__mg_vertex__, u.__mg_id__ } IN TRANSACTIONS";

// Of the statements that run alone, and therefore have no idempotency key.
bool may_run_twice(const std::string& statement) {
  static const RE2 kAboutSchema(R"((?i)^(?:(?:CREATE|DROP)\s+(?:\w+\s+)?(?:INDEX|CONSTRAINT)\b|CALL\s+db\.await))");
  return statement == kMemgraphCleanup || RE2::PartialMatch(statement, kAboutSchema);
}

// Whether it may share a transaction with its neighbours. A dump has a statement for each node and relationship.
bool only_changes_the_graph(const std::string& statement) {
  static const RE2 kBegins(R"((?i)^(?:CREATE\s*\(|MATCH\b|MERGE\b|UNWIND\b))"),
      kBatches(R"((?i)\}\s*IN\b[^{}]*\bTRANSACTIONS\b)");
  return RE2::PartialMatch(statement, kBegins) && !RE2::PartialMatch(statement, kBatches);
}

const RE2& parameter_command() {
  static const RE2 kPattern(R"((?s):params?\s+(\w+)\s*(?:=>|:)\s*(.*))");
  return kPattern;
}

class ScriptImport {
 public:
  ScriptImport(ImportJournal& journal, const std::string& path)
      : journal_(journal), client_(journal.client()), path_(path) {}

  Result<ScriptCounts> run(TextStream& in) {
    if (!follows_earlier_run_)
      GRAFT_TRY(check_temporary_labels(
          "an earlier import of a dump was not finished. Delete them first, or continue that import with --resume"));
    Progress progress(path_, Progress::Unit::kRows, 0);
    for (;; progress.advance(1)) {
      GRAFT_TRY_ASSIGN(ScriptStatement statement, next_statement(in));
      if (statement.text.empty()) break;
      GRAFT_TRY(statement.text.starts_with(':') ? command(statement) : add(std::move(statement)));
    }
    GRAFT_TRY(flush());
    GRAFT_TRY(check_temporary_labels("the dump is cut off, so relationships may be missing"));
    GRAFT_TRY_ASSIGN(counts_.nodes, count("MATCH (n) RETURN count(n)"));
    GRAFT_TRY_ASSIGN(counts_.relationships, count("MATCH ()-[r]->() RETURN count(r)"));
    return counts_;
  }

 private:
  Result<uint64_t> count(const std::string& statement) {
    GRAFT_TRY_ASSIGN(const auto rows, client_.rows_with_retries(statement, {}));
    return static_cast<uint64_t>(rows.at(0)[0].as_integer());
  }

  Status check_temporary_labels(const char* meaning) {
    for (const char* label : kTemporaryLabels) {
      GRAFT_TRY_ASSIGN(const uint64_t nodes,
                       count(fmt::format("MATCH (n:{}) RETURN count(n)", graph::quoted_name(label))));
      if (nodes != 0)
        return bad_input("the database has {} with the label {}: {}", counted(nodes, "node"), label, meaning);
    }
    return {};
  }

  // first_line: of the transaction.
  Status with_lines(const Status& done, uint64_t line, uint64_t first_line) const {
    if (done.ok()) return done;
    if (done.error().code == ErrorCode::kUnknownOutcome || is_retryable(done.error().code))
      return with_place(fmt::format("{}:{}", path_, line), done);
    return Error{done.error().code, fmt::format("{}:{}: {}\nThe statements before line {} are in the database.", path_,
                                                line, abbreviated(done.error().message, 1000), first_line)};
  }

  Status flush() {
    if (pending_.empty()) return {};
    uint64_t line = pending_.front().first.line;
    const auto work = [&](ImportJournal::Step*) -> Status {
      for (const auto& [statement, parameters] : pending_) {
        line = statement.line;
        GRAFT_TRY(client_.run(statement.text, parameters));
      }
      return {};
    };
    if (!journal_.take_earlier_step()) {
      Status done = journal_.commit({.count = pending_.size()}, work);
      // A procedure may change the schema, and such a transaction cannot have an idempotency key.
      if (!done.ok() && done.error().code == ErrorCode::kUnsupported) {
        journal_.begin({.count = pending_.size()});
        done = client_.transaction_with_retries([&] { return work(nullptr); });
        if (done.ok()) journal_.finish();
      }
      GRAFT_TRY(with_lines(done, line, pending_.front().first.line));
    }
    pending_.clear();
    pending_bytes_ = 0;
    return {};
  }

  Status add(ScriptStatement statement) {
    ++counts_.statements;
    // Memgraph's last statement changes every node, which may be too much for one transaction.
    if (statement.text == "MATCH (u) REMOVE u:__mg_vertex__, u.__mg_id__") statement.text = kMemgraphCleanup;
    if (!only_changes_the_graph(statement.text)) {
      GRAFT_TRY(flush());
      return with_lines(run_alone(statement), statement.line, statement.line);
    }
    pending_bytes_ += statement.text.size();
    pending_.emplace_back(std::move(statement), parameters_);
    const bool full = pending_.size() >= kStatementsPerTransaction || pending_bytes_ >= kBytesPerTransaction;
    return full && !in_block_ ? flush() : Status();
  }

  Status command(const ScriptStatement& statement) {
    GRAFT_TRY(in_block_ && statement.text != ":commit" ? Status() : flush());
    if (statement.text == ":begin" || statement.text == ":commit") {
      in_block_ = statement.text == ":begin";
      return {};
    }
    std::string name, expression;
    if (!RE2::FullMatch(statement.text, parameter_command(), &name, &expression))
      return bad_input("{} has changed while it was read", path_);
    const auto rows = client_.rows_with_retries(fmt::format("RETURN {} AS value", expression), parameters_);
    if (!rows.ok())
      return with_lines(rows.error(), statement.line, pending_.empty() ? statement.line : pending_[0].first.line);
    std::erase_if(parameters_, [&](const auto& parameter) { return parameter.first == name; });
    if (!rows->empty()) parameters_.emplace_back(name, rows->front().front());
    return {};
  }

  Status run_alone(const ScriptStatement& statement) {
    using enum SchemaCommand::Action;
    const SchemaCommand command = translate_schema_command(statement.text);
    if (command.action == kLeaveOut)
      fmt::print(stderr, "{}\n",
                 escape_controls(fmt::format("Warning: {}:{}: left out, since Graft has no such command: {}", path_,
                                             statement.line, excerpt(statement.text))));
    if (command.action == kLeaveOut || command.action == kNothing) return {};
    // Step::result is empty unless the statement has created an index.
    std::optional<ImportJournal::Step> step = journal_.take_earlier_step();
    if (!step) {
      step = {.count = 1};
      if (may_run_twice(statement.text)) {
        // An attempt whose answer was lost, in this run or an earlier one, may have dropped the index or constraint.
        bool may_have_run = follows_earlier_run_;
        GRAFT_TRY(Client::repeat_until_done([&] {
          const Status done = run_command(command, &step->result);
          const bool is_gone = !done.ok() && (done.error().code == ErrorCode::kConstraintDropFailed ||
                                              done.error().code == ErrorCode::kIndexDropFailed);
          return std::exchange(may_have_run, true) && is_gone ? Status() : done;
        }));
        journal_.note(*step);
      } else {
        journal_.begin(*step);
        GRAFT_TRY(run_command(command, &step->result));
        journal_.finish();
      }
    }
    if (!step->result.empty()) own_indexes_.emplace(command.label, command.keys);
    if (command.action == kCreateUnique) own_indexes_.erase({command.label, command.keys});
    return {};
  }

  Status run_command(const SchemaCommand& command, std::string* result) {
    using enum SchemaCommand::Action;
    if (command.action == kDropIndex || command.action == kDropUnique)
      return drop(command, command.action == kDropIndex);
    // Memgraph has an index beside a constraint. Here the constraint brings its own.
    if (command.action == kCreateUnique && own_indexes_.contains({command.label, command.keys}))
      GRAFT_TRY(drop(command, true));
    const Status done = client_.run(command.statement, parameters_);
    if (done.ok() && command.action == kCreateIndex) *result = "index";
    if (done.ok() || done.error().code == ErrorCode::kEquivalentRuleExists) return {};
    // Ignore the error if the index or constraint exists under another name, or a constraint already provides the
    // index.
    static const RE2 kCreatesIndex(R"((?i)^CREATE\s+(?:\w+\s+)?INDEX\b)");
    const bool index = RE2::PartialMatch(command.statement, kCreatesIndex);
    const ErrorCode code = done.error().code;
    return code == ErrorCode::kConstraintAlreadyExists || (index && code == ErrorCode::kIndexAlreadyExists) ? Status()
                                                                                                            : done;
  }

  Status drop(const SchemaCommand& command, bool index) {
    graph::List keys;
    for (const std::string& key : command.keys) keys.push_back(Value::string(key));
    const std::string show = fmt::format(
        "SHOW INDEXES YIELD name, type, entityType, labelsOrTypes, properties, owningConstraint WHERE type = 'RANGE' "
        "AND "
        "entityType = 'NODE' AND labelsOrTypes = [$label] AND properties = $keys AND owningConstraint IS {}NULL RETURN "
        "{}",
        index ? "" : "NOT ", index ? "name" : "owningConstraint");
    GRAFT_TRY_ASSIGN(const auto rows, client_.rows_with_retries(show, {{"label", Value::string(command.label)},
                                                                       {"keys", Value::list(keys)}}));
    for (const graph::List& row : rows)
      GRAFT_TRY(client_.rows_with_retries(
          fmt::format("DROP {} {} IF EXISTS", index ? "INDEX" : "CONSTRAINT", graph::quoted_name(row[0].as_string())),
          {}));
    return {};
  }

  ImportJournal& journal_;
  Client& client_;
  const bool follows_earlier_run_ = journal_.has_committed();
  const std::string& path_;
  ScriptCounts counts_;
  graph::Map parameters_;
  std::vector<std::pair<ScriptStatement, graph::Map>> pending_;  // the next transaction, with parameters
  size_t pending_bytes_ = 0;
  bool in_block_ = false;                                                   // between :begin and :commit
  std::set<std::pair<std::string, std::vector<std::string>>> own_indexes_;  // label and keys
};

// Before anything is written.
Status check_script(env::FileSystem& files, const std::string& path, const std::string& encoding) {
  GRAFT_TRY_ASSIGN(TextStream in, TextStream::open(files, path, encoding));
  for (uint64_t open_block = 0;;) {
    GRAFT_TRY_ASSIGN(const ScriptStatement statement, next_statement(in));
    const std::string& text = statement.text;
    if (text.empty())
      return open_block == 0 ? Status() : in.error(open_block, "the script is cut off: :commit is missing");
    if (valid_utf8_bytes(text) != text.size())
      return in.error(statement.line, fmt::format("the statement is not UTF-8: {}", kEncodingAdvice));
    if (text == ":begin" || text == ":commit") open_block = text == ":begin" ? statement.line : 0;
    else if (text.starts_with(':') && !RE2::FullMatch(text, parameter_command()))
      return in.error(statement.line,
                      fmt::format("no dump has the command {}: run the script with lgraph_cli", excerpt(text)));
  }
}

}  // namespace

Result<ScriptCounts> import_script(env::FileSystem& files, const std::string& path, const std::string& encoding,
                                   ImportJournal& journal) {
  GRAFT_TRY(check_script(files, path, encoding));
  GRAFT_TRY_ASSIGN(TextStream in, TextStream::open(files, path, encoding));
  return ScriptImport(journal, path).run(in);
}

}  // namespace graft::tools
