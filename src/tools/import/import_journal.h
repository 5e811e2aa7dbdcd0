#pragma once

#include <deque>
#include <map>
#include <optional>

#include "env/posix/thread_runner.h"
#include "tools/import/commit_outcome.h"
#include "tools/import/journal_file.h"

namespace graft::tools {

// Identifies an online import across the runs of the importer.
struct ImportCommand {
  std::string options;              // all that influence the graph, as text
  std::string uri;                  // may differ between the runs, since any member will do
  std::vector<std::string> inputs;  // the paths of the files that are read
  std::string obstacle;             // why this import cannot be continued, or empty
  bool resumes = false;
  bool merges = false;  // then a run finds the rows of an earlier one by their keys, and replays no step
};

// Commits each step of an online import exactly once. A step is written to a file in the working directory before its
// commit is sent. A run with --resume repeats the import from the start, but takes the results of the recorded steps
// from that file instead of storing their rows again. If the file cannot be written, the import goes on without it. For
// one thread.
class ImportJournal {
 public:
  // The next rows or statements of the input.
  struct Step {
    uint64_t count = 0;
    uint64_t digest = 0;      // shows whether a later run has arrived at the same rows
    std::string result;       // whatever the later run needs to know of the step
    bool is_refusal = false;  // the server has refused the row, and `result` is the reason
    std::vector<std::pair<graph::NodeId, uint64_t>> nodes;  // runs of created ids: the first, and their number
    CommitEvidence evidence;                                // has no key if the step is not one transaction
  };

  // With command.resumes, fails unless the files, the options and the database are those of an unfinished import.
  static Result<std::unique_ptr<ImportJournal>> open(env::FileSystem& files, Client client, ImportCommand command);

  Client& client() { return client_; }
  // Whether the database has, or may have, rows of this import.
  bool has_committed() const { return has_committed_ || pending_.has_value(); }
  bool is_node_of_earlier_run(graph::NodeId node) const;
  // Calls `ask` only if no earlier run has asked the question, so that the import's own rows change no decision.
  Result<std::vector<std::string>> recall(const std::string& question,
                                          const std::function<Result<std::vector<std::string>>()>& ask);

  // Returns the steps of earlier runs one by one. New steps may follow only once the result is empty.
  std::optional<Step> take_earlier_step();
  // Runs `work` in a transaction, and retries it through failovers. `work` completes the step with its results.
  Status commit(const Step& step, const std::function<Status(Step*)>& work);
  // Brackets a step that is not one transaction. An import that ends between the two calls cannot be continued.
  void begin(Step step);
  void finish();
  // Records a step that needs no commit, or that may be repeated.
  void note(const Step& step);

  // Tells a user whose import ends now what to do.
  std::string how_to_go_on() const;
  // Call this last. Keeps the file only if the import can be continued, and adds that advice to an error.
  Status close(Status outcome);

 private:
  ImportJournal(env::FileSystem& files, Client client, ImportCommand command)
      : files_(files), client_(std::move(client)), command_(std::move(command)) {}

  Status open_file();
  Status find_file_to_resume();
  Status read_records(const std::vector<std::string>& records);
  Status check_last_commit_is_stored();
  Status resume();
  Status check_not_repeated();
  void append(const std::string& record);
  void abandon_after(const Status& written);
  Status run_and_record(Step* step, const std::function<Status(Step*)>& work);
  void withdraw();
  Result<bool> settle_pending_step();

  env::FileSystem& files_;
  Client client_;
  ImportCommand command_;
  std::string path_;
  std::unique_ptr<JournalFile> file_;  // null if the command has an obstacle
  std::map<std::string, std::vector<std::string>> answers_;
  std::deque<Step> earlier_steps_;
  std::map<graph::NodeId, uint64_t> earlier_nodes_;  // as in Step::nodes
  std::optional<Step> pending_;                      // recorded, but not known to be committed
  std::string last_key_;                             // of this run's last commit
  bool has_committed_ = false;
  env::ThreadRunner sync_thread_{"journal"};
};

}  // namespace graft::tools
