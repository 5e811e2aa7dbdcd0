#pragma once

#include <map>
#include <memory>
#include <optional>

#include "server/statement/statement.h"

namespace graft::server {

// Measures the statements of one session, and reports each finished statement to the statistics and the slow query log.
// `asked` is the monotonic time at which the current request arrived. Used by one thread at a time.
class StatementMeter {
 public:
  explicit StatementMeter(const StatementServices& services) : services_(services) {}

  std::shared_ptr<StatementRun> begin();          // for StatementRunner; returns null if measuring is off
  env::Duration begun() const { return begun_; }  // the monotonic time of that call
  void answered(int64_t result, env::Duration took);
  void fetches(int64_t result);  // call at PULL or DISCARD
  // `ended_in` is the statement's transaction if these were the last rows, and null otherwise.
  void fetched(env::Duration took, uint64_t all_rows, const RunningTransaction* ended_in);
  // Counts the error against a statement only if the request was RUN, PULL or DISCARD. `transaction` may be null.
  void failed(ErrorCode error, const RunningTransaction* transaction, env::Duration asked);
  // Takes the place of the four calls above for a statement that has no client.
  void ended(const Status& status, uint64_t rows, const RunningTransaction& transaction);
  void discard();  // takes the place of failed() for a statement that is not to be counted
  // A commit's failure counts for the last statement that wrote.
  void committed(std::optional<ErrorCode> error, const RunningTransaction& transaction, env::Duration asked);
  void close_all(const RunningTransaction* transaction);  // reports the statements whose results are still open

 private:
  void end(std::shared_ptr<StatementRun> run, std::optional<ErrorCode> error, const RunningTransaction& transaction);
  void log_if_slow(std::string_view what, const StatementRun& run, env::Duration time, std::optional<ErrorCode> error,
                   const RunningTransaction& transaction) const;

  const StatementServices& services_;
  env::Duration begun_{0};
  std::shared_ptr<StatementRun> current_;                    // the statement of the last RUN, PULL or DISCARD
  std::optional<int64_t> result_;                            // the result number of current_, once RUN is answered
  bool working_ = false;                                     // that request is still in progress
  std::map<int64_t, std::shared_ptr<StatementRun>> others_;  // other statements with open results, by result number
  std::shared_ptr<StatementRun> last_write_;
};

}  // namespace graft::server
