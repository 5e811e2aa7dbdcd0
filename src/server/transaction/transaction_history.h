#pragma once

#include <memory>
#include <vector>

#include "replication/replica.h"
#include "server/statement/result.h"

namespace graft::server {

// The statements of an explicit transaction and the replies sent, kept for replay on a newer version. The replay
// replaces the first run if its replies are byte-identical. Each statement gets the times and random numbers of its
// first run. Notifications, plans and times are not compared.
//
// Most transactions that may write never do, and then need no read set. Their large reads therefore run directly on the
// base version, unrecorded and in parallel, and are repeated inside the transaction once it needs their read set.
class TransactionHistory final : public replication::ClientWrite {
 public:
  static constexpr size_t kMaxBytes = size_t{4} << 20;                // of statements and parameters
  static constexpr env::Duration kLongest = std::chrono::seconds(1);  // limit on the first run's duration

  explicit TransactionHistory(StatementSetting setting) : setting_(std::move(setting)), share_(setting_.new_share()) {}

  // A statement that is about to be answered. took: how long it has run so far. unrecorded: the setting of an
  // unrecorded read, with the rights that the user has now; otherwise null.
  void add(std::shared_ptr<const Statement> statement, const StatementResult& result, env::Duration took,
           const StatementSetting* unrecorded);
  void end_with(graph::Receipt receipt) { receipt_ = std::move(receipt); }
  // False: the transaction was too long or too large to run again, and nothing is kept.
  bool complete() const { return complete_; }

  bool has_unrecorded_reads() const { return !unrecorded_.empty(); }
  bool has_room_for_unrecorded(const Statement& statement, const cypher::PreparedQuery& prepared) const;
  // Runs under the time limit and canceller of `current`, before the first change. No result may still be running.
  // kConflict: a read has another answer this time, so the data behind its first answer is unknown.
  Status record_reads(graph::GraphTransaction& transaction, const Statement& current);

  // kConflict: the replies differ from those of the first run.
  Result<Outcome> run(graph::GraphTransaction& transaction, Budget budget) override;
  graph::DatabaseNo database() const override { return setting_.database->number(); }

 private:
  struct Entry {
    std::shared_ptr<const Statement> statement;
    std::shared_ptr<const Told> told;
    graph::WriteCounters counters;
  };
  struct UnrecordedRead {
    Entry entry;
    StatementSetting setting;
    Prepared prepared;
  };
  // Fails with kConflict unless the answer is the same. `limits` supplies the time limit and the canceller.
  static Status run_again(const Entry& entry, const StatementSetting& setting, Prepared prepared,
                          const Statement& limits, graph::GraphTransaction& transaction);

  const StatementSetting setting_;
  std::vector<Entry> entries_;
  std::vector<UnrecordedRead> unrecorded_;
  std::optional<graph::Receipt> receipt_;
  cypher::MemoryShare share_;
  size_t bytes_ = 0, unrecorded_bytes_ = 0;
  env::Duration took_{0};
  bool complete_ = true;
  bool changes_records_ = false;
};

}  // namespace graft::server
