#pragma once

#include <map>
#include <memory>
#include <optional>

#include "server/statement/statement.h"

namespace graft::server {

// Follows the statements of one session, and reports each at its end to the statistics and the slow log. Times are
// monotonic; `asked` is that of the request that is being answered. Io role.
class StatementMeter {
 public:
  explicit StatementMeter(const StatementServices& services) : services_(services) {}

  std::shared_ptr<StatementRun> begin();  // at RUN. Null: nothing is measured
  void answered(int64_t result, env::Duration took);
  void fetches(int64_t result);  // PULL or DISCARD
  // ended_in: its transaction, if these were the last rows; else null.
  void fetched(env::Duration took, uint64_t all_rows, const RunningTransaction* ended_in);
  // Concerns the statement only if the request was its RUN, PULL or DISCARD. transaction: may be null.
  void failed(ErrorCode error, const RunningTransaction* transaction, env::Duration asked);
  // A commit's failure counts for the last statement that wrote.
  void committed(std::optional<ErrorCode> error, const RunningTransaction& transaction, env::Duration asked);
  void close_all(const RunningTransaction* transaction);  // the results that are still open

 private:
  void end(std::shared_ptr<StatementRun> run, std::optional<ErrorCode> error, const RunningTransaction& transaction);
  void log_if_slow(std::string_view what, const StatementRun& run, env::Duration time, std::optional<ErrorCode> error,
                   const RunningTransaction& transaction) const;

  const StatementServices& services_;
  std::shared_ptr<StatementRun> current_;                    // of the last RUN, PULL or DISCARD
  std::optional<int64_t> result_;                            // its number, once RUN is answered
  bool working_ = false;                                     // that request is not answered yet
  std::map<int64_t, std::shared_ptr<StatementRun>> others_;  // with open results
  std::shared_ptr<StatementRun> last_write_;
};

}  // namespace graft::server
