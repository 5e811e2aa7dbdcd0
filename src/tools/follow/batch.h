#pragma once

#include "tools/client/client.h"
#include "tools/follow/fold.h"
#include "tools/follow/model.h"
#include "tools/follow/pgoutput.h"
#include "tools/follow/spool.h"

namespace graft::tools::follow {

// PostgreSQL sends a row's move to another partition as a deletion that an insertion follows directly.
struct Departure {
  uint32_t transaction = 0, relation = 0;
  std::string key, traits;  // the traits are the encoded values by which the row is recognised
};

// A change of a table that will be compared. No mapping may fit the change, so its rows stay text.
struct RawChange {
  std::shared_ptr<const Relation> relation;  // null for a truncation
  StreamMessage::Kind kind;
  uint32_t transaction;
  uint64_t values;  // the handle of the old and the new row, or of the truncated leaves
};

// A node is rekeyed if its identity or one of its other keys changes. A moved row has a new identity.
enum ChangeKind : uint8_t { kInserted = 1, kDeleted = 2, kUpdated = 4, kMoved = 8, kRekeyed = 16 };

// A change that a comparison has found.
struct Difference {
  ChangeKind kind;
  int64_t id = 0;  // of the node or the relationship
  uint64_t values = 0;
};

// The net changes of consecutive transactions.
struct Batch {
  explicit Batch(std::string scratch) : values(std::move(scratch)) {}

  std::map<size_t, Fold> tables;                      // by the place in Model::tables; the keys are encoded identities
  std::map<size_t, std::deque<Difference>> compared;  // these tables have differences instead of a fold
  std::set<uint32_t> raw_leaves;
  std::deque<RawChange> raw_changes;
  Spool values;
  size_t changes = 0;
  uint32_t transactions = 0;  // including an open one
  std::vector<uint32_t> xids;
  std::map<size_t, Departure> departures;  // of the partitioned tables whose last change is a deletion
};

// Converts a cell of the stream as an import would.
graph::Value stream_value(const Model& model, const FollowedTable& table, size_t column, std::string_view text,
                          SqlLoss* loss);
// Returns the columns that tell a row that has moved to another partition from a new row; none without partitions.
Places trait_columns(const Model& model, const FollowedTable& table);

// Adds the stream's changes to a batch. Between two calls, the model's tables may gain columns.
class RowDecoder {
 public:
  RowDecoder(const Model& model, Client& graph);

  void describe(const Relation& relation);
  // Returns a table that the change does not fit, and that only a comparison can bring up to date, or else null.
  const FollowedTable* find_misfit(const StreamMessage& change, const Batch& batch);
  // The change must fit. Returns a table if a truncation turns out to need a comparison, or else null.
  Result<const FollowedTable*> add(const StreamMessage& change, Batch* batch);

 private:
  // Partitions can order their columns differently.
  struct Layout {
    size_t table = 0;
    Places cells;  // the place of each column in the stream's rows, without newer columns; empty until the first row
    Places traits;
  };

  bool lay_out(const Relation& relation, Layout* layout) const;
  graph::Value convert(const FollowedTable& table, size_t column, const TupleCell& cell);
  std::string traits_of(const Layout& layout, const std::vector<TupleCell>& row);
  Status add_raw(const StreamMessage& change, Batch* batch);
  Status add_change(const StreamMessage& message, const Layout& layout, Batch* batch);
  Result<bool> truncate(size_t place, Batch* batch);

  const Model& model_;
  Client& graph_;
  std::set<std::string> reported_losses_;
  std::map<uint32_t, std::shared_ptr<const Relation>> relations_;
  std::map<uint32_t, std::vector<Layout>> layouts_;  // a mapping may use a table for nodes and for relationships
};

}  // namespace graft::tools::follow
