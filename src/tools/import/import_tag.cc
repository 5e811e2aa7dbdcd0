#include "tools/import/import_tag.h"

#include <absl/strings/numbers.h>

#include "base/user_text.h"
#include "env/posix/random.h"
#include "graph/value/cypher_text.h"
#include "tables/bad_input.h"

namespace graft::tools {
namespace {

constexpr const char* kHistoryWindow =
    "CALL db.history.window() YIELD earliestTxId, lastTxId RETURN earliestTxId, lastTxId";

// Returns the id, the last commit and the user. An import needs neither of the last two, so either may be empty.
Result<std::vector<std::string>> describe_new_import(Client& client) {
  std::vector<std::string> texts{fmt::format("{:016x}", env::KernelRandom().next()), "", ""};
  const auto window = client.rows_with_retries(kHistoryWindow, {});
  if (!window.ok() && is_retryable(window.error().code)) return window.error();
  // An older server has the history, but not the procedure.
  const auto undo = client.rows_with_retries("SHOW PROCEDURES YIELD name WHERE name = 'db.undo.commits'", {});
  if (!undo.ok() && is_retryable(undo.error().code)) return undo.error();
  if (window.ok() && undo.ok() && !undo->empty()) texts[1] = std::to_string(window->at(0)[1].as_integer());
  // With the user's name, the selection needs no right to see other users' metadata.
  const auto user = client.rows_with_retries("SHOW CURRENT USER YIELD user", {});
  if (user.ok() && !user->empty() && user->front()[0].type() == graph::ValueType::kString)
    texts[2] = user->front()[0].as_string();
  return texts;
}

}  // namespace

Result<ImportTag> ImportTag::attach(ImportJournal& journal) {
  Client& client = journal.client();
  GRAFT_TRY_ASSIGN(const auto texts, journal.recall("tag", [&] {
    // An older release began this import, and its commits have no tag. No selection would undo the whole import.
    if (journal.has_committed()) return Result<std::vector<std::string>>(std::vector<std::string>(3));
    return describe_new_import(client);
  }));
  if (texts.size() != 3) return bad_input("the journal of this import is damaged: delete that file");
  ImportTag tag;
  client.set_metadata({{"importId", graph::Value::string(texts[0])}});
  if (!absl::SimpleAtoi(texts[1], &tag.after_)) return tag;
  const auto literal = [](const std::string& text) {
    return graph::cypher_literal(graph::Value::string(text), graph::Quotes::kSingle);
  };
  const std::string user = texts[2].empty() ? "" : ", user: " + literal(texts[2]);
  tag.selection_ = fmt::format("{{after: {}{}, metadata: {{importId: {}}}}}", tag.after_, user, literal(texts[0]));
  return tag;
}

std::string ImportTag::how_to_undo() const {
  if (selection_.empty()) return {};
  return fmt::format("To undo the import while the history has it, run in that database: CALL db.undo.commits({})\n",
                     escape_controls(selection_));
}

std::string ImportTag::report(Client& client, const Status& outcome) const {
  // After a failure the cluster may be away, and the user should not wait for it again.
  if (selection_.empty() || !outcome.ok()) return how_to_undo();
  const auto window = client.rows(kHistoryWindow);
  if (!window.ok()) return how_to_undo();
  const int64_t earliest = window->at(0)[0].as_integer(), last = window->at(0)[1].as_integer();
  if (last == after_) return {};
  if (earliest <= after_) return how_to_undo();
  return "The import cannot be undone as a whole, because the history no longer reaches back to its start. Before such "
         "an import, raise the database's option `history`, or create a snapshot.\n";
}

}  // namespace graft::tools
