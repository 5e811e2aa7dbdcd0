#pragma once

#include <memory>
#include <vector>

#include "replication/replica.h"
#include "server/statement/result.h"

namespace graft::server {

// The statements of an explicit transaction and the replies sent, kept for replay on a newer version. The replay
// replaces the first run if its replies are byte-identical. Each statement gets the times and random numbers of its
// first run. Notifications, plans and times are not compared.
class TransactionHistory final : public replication::ClientWrite {
 public:
  static constexpr size_t kMaxBytes = size_t{4} << 20;                // of statements and parameters
  static constexpr env::Duration kLongest = std::chrono::seconds(1);  // limit on the first run's duration

  explicit TransactionHistory(StatementSetting setting) : setting_(std::move(setting)), share_(setting_.new_share()) {}

  // A statement that is about to be answered. took: how long it has run so far.
  void add(std::shared_ptr<const Statement> statement, const StatementResult& result, env::Duration took);
  void end_with(graph::Receipt receipt) { receipt_ = std::move(receipt); }
  // False: the transaction was too long or too large to run again, and nothing is kept.
  bool complete() const { return complete_; }
  // Whether the history stays so far below its limits, with this statement too, that a retry's history will fit as
  // well.
  bool has_ample_room(const Statement& statement, env::Duration took) const;

  // kConflict: the replies differ from those of the first run.
  Result<Outcome> run(graph::GraphTransaction& transaction, Budget budget) override;
  graph::DatabaseNo database() const override { return setting_.database->number(); }

 private:
  struct Entry {
    std::shared_ptr<const Statement> statement;
    std::shared_ptr<const Told> told;
    graph::WriteCounters counters;
    bool writes;
  };
  static Status run_again(const StatementSetting& setting, const Entry& entry, env::Duration timeout,
                          graph::GraphTransaction& transaction);

  const StatementSetting setting_;
  std::vector<Entry> entries_;
  std::optional<graph::Receipt> receipt_;
  cypher::MemoryShare share_;
  size_t bytes_ = 0;
  env::Duration took_{0};
  bool complete_ = true;
  bool changes_records_ = false;
};

// About the memory that it takes to keep a statement, which has its sources, for another run.
size_t kept_bytes(const Statement& statement);

}  // namespace graft::server
