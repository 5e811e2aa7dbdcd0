#pragma once

#include <optional>
#include <string>

#include "graph/write/change_reader.h"
#include "replication/commit/stepped/stepped_commit.h"

namespace graft::replication {

// A commit that builds the database's next state in a shadow, a hidden root, and then exchanges the two (ADR 0028).
class ShadowCommit : public SteppedCommit {
 public:
  using SteppedCommit::SteppedCommit;

  // Drops the shadows that unfinished commits of earlier terms have left in `version`.
  static void drop_unfinished(Lane& lane, const storage::VersionRef& version);

 protected:
  void create_shadow(bool as_copy, std::function<void()> then);
  // Submits one step. `change` modifies the shadow, and appends the encoded changes to its string argument.
  void change_shadow(std::function<Status(graph::GraphTransaction&, std::string*)> change, std::function<void()> then,
                     std::function<void(graph::GraphTransaction&)> prefetch = nullptr);
  graph::DatabaseNo shadow() const { return shadow_; }
  // Halfway through, a shadow may break constraints. So encoded changes are replayed without checks.
  static Status replay_in_shadow(graph::GraphTransaction& shadow, std::string_view changes, std::string* out);
  Status exchange_shadow(graph::GraphTransaction& transaction, graph::GraphExchange how) const;

 private:
  void clean_up() final;

  graph::DatabaseNo shadow_ = 0;  // 0 until the shadow is created
};

// Commits a huge transaction, which no member could apply at once: its changes go to a copy of the database in pieces.
// Any other write to the database in between is a conflict; the transaction's firm reservation makes such writes wait.
class HugeCommit final : public ShadowCommit {
 public:
  using ShadowCommit::ShadowCommit;

 private:
  struct Cursor {
    std::optional<graph::ChangeReader> reader;  // reads the current change set; nullopt after the last
    size_t next_change_set = 0;
    size_t changes = 0, bytes = 0;  // read so far
  };

  Status begin() override;
  // Only the first step demands the space. Later, the free space is no measure, since the log has yet to be cut.
  uint64_t later_bytes() const override { return shadow() == 0 ? disk_bytes_ : 0; }
  void send_next();
  bool waits_for_log();
  Status make_piece(graph::GraphTransaction& shadow, std::string* piece);
  void prefetch_pieces();
  std::string next_slice(Cursor* from) const;

  graph::HistoryOptions history_;
  graph::GraphTransaction::HugeCommit commit_;
  uint64_t disk_bytes_ = 0;          // that the whole commit takes
  env::Duration waited_for_log_{0};  // since the log was last short enough
  Cursor sent_, prefetched_;
};

}  // namespace graft::replication
