#pragma once

// Rebuilds the graph after each commit from a change stream, as a consumer of the stream would.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"

namespace graft::sim {

// The state of one entity: its properties as text, ":Label" or ":TYPE" with an empty value, and a relationship's ends.
using Facts = std::map<std::string, std::string>;
inline constexpr const char *kStartFact = "(start)", *kEndFact = "(end)";
using GraphFacts = std::map<std::string, Facts>;  // by entity

struct StreamedChange {
  int64_t tx = 0, seq = 0;
  std::string entity;
  std::optional<Facts> before, after;  // of an update: at least the facts that differ
};

// Any error that a method returns means that the server has violated a guarantee.
class Mirror {
 public:
  // Fails unless `change` is the next in the stream's order, and is consistent with the graph so far.
  Status apply(const StreamedChange& change);
  // Records that the commits seen so far, and all commits up to `tx`, have been received completely.
  void note_end(int64_t tx = 0);
  int64_t last_whole_tx() const { return whole_tx_; }

  // The next two methods accept only commits up to last_whole_tx().
  Status compare(int64_t tx, const GraphFacts& graph) const;
  Status check_undo(int64_t undone, int64_t undo) const;

 private:
  using Versions = std::vector<std::pair<int64_t, std::optional<Facts>>>;  // by txId

  static const Facts* at(const Versions& versions, int64_t tx);
  Status check_order(const StreamedChange& change);
  Status attach(const Facts& facts, int by);

  std::map<std::string, Versions> entities_;
  std::map<std::string, int> degrees_;
  int64_t tx_ = 0, seq_ = 0;  // the position of the last applied change
  int64_t whole_tx_ = 0;
};

}  // namespace graft::sim
