#include "tools/export/stored_statements.h"

#include <algorithm>

#include <absl/strings/escaping.h>
#include <fmt/format.h>

#include "base/user_text.h"
#include "graph/catalog/stored_statement.h"
#include "tables/progress.h"

namespace graft::tools {
namespace {

using graph::StoredStatement;

bool is_finished_job(const StoredStatement& statement) {
  return statement.kind == StoredStatement::Kind::kJob && !statement.is_endless_job() && !statement.job().is_waiting;
}

}  // namespace

std::vector<std::string> statements_before_data(const graph::DatabaseDescription& description) {
  if (description.denials.empty()) return {};
  return {fmt::format("CALL dbms.graph.inheritDenials('{}')", description.denials_text())};
}

std::vector<std::string> statements_after_data(const graph::DatabaseDescription& description) {
  if (description.catalog == nullptr) return {};
  std::vector<std::string> statements, triggers;
  for (const graph::StoredStatementPtr& stored : description.catalog->stored_statements()) {
    if (is_finished_job(*stored)) continue;
    const std::string call =
        fmt::format("CALL db.importStoredStatement('{}')", absl::Base64Escape(stored->derived().encoded));
    (stored->kind == StoredStatement::Kind::kTrigger ? triggers : statements).push_back(call);
  }
  std::ranges::move(triggers, std::back_inserter(statements));  // last, because they may call the routines
  return statements;
}

void print_installed(const graph::DatabaseDescription& description) {
  if (description.catalog == nullptr) return;
  uint64_t triggers = 0, jobs = 0;
  for (const graph::StoredStatementPtr& stored : description.catalog->stored_statements()) {
    if (stored->kind == StoredStatement::Kind::kTrigger) ++triggers;
    if (stored->kind == StoredStatement::Kind::kJob && !is_finished_job(*stored)) ++jobs;
  }
  if (triggers != 0)
    fmt::print("Installed {}. apoc.trigger.list() shows whether the owners have the rights to run them here.\n",
               counted(triggers, "trigger"));
  if (jobs != 0) fmt::print("Installed {}, paused until you call apoc.periodic.resume.\n", counted(jobs, "job"));
}

Status run_each(Client& target, const std::vector<std::string>& statements) {
  for (const std::string& statement : statements) GRAFT_TRY(target.run(statement));
  return {};
}

Status install_definitions(Client& target, const graph::DatabaseDescription& description) {
  const std::vector<std::string> statements = statements_after_data(description);
  if (statements.empty()) return {};
  const Status installed =
      Client::repeat_until_done([&] { return target.transaction([&] { return run_each(target, statements); }); });
  if (!installed.ok()) {
    return Error{installed.error().code,
                 "the data is stored, but its triggers, jobs and named routines are not: " + installed.error().message};
  }
  print_installed(description);
  return {};
}

Status check_may_install(Client& target, const graph::DatabaseDescription& description) {
  std::vector<std::string> statements = statements_after_data(description);
  statements.append_range(statements_before_data(description));
  if (statements.empty()) return {};
  bool is_accepted = false;
  const Status trial = target.transaction_with_retries([&]() -> Status {
    GRAFT_TRY(run_each(target, statements));
    is_accepted = true;
    return Error{ErrorCode::kInvalidArgument, "this error rolls the trial back"};
  });
  return is_accepted ? Status() : trial;
}

void warn_of_definitions_in_neo4j(Client& source) {
  constexpr std::pair<const char*, const char*> kListings[] = {{"triggers", "apoc.trigger.list()"},
                                                               {"jobs", "apoc.periodic.list()"},
                                                               {"procedures and functions", "apoc.custom.list()"}};
  if (source.is_graft() || source.is_tugraph()) return;
  for (const auto& [kind, listing] : kListings) {
    const auto rows = source.rows(fmt::format("CALL {} YIELD name RETURN name", listing));
    if (!rows.ok() || rows->empty()) continue;
    std::string names;
    for (const auto& row : *rows) names += (names.empty() ? "" : ", ") + graph::to_text(row.at(0));
    fmt::print(stderr, "Warning: these {} are left out, so install them again: {}. CALL {} shows them.\n", kind,
               escape_controls(names), listing);
  }
}

}  // namespace graft::tools
