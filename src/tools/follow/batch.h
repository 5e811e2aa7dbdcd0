#pragma once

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

// The net changes of consecutive transactions.
struct Batch {
  explicit Batch(std::string scratch) : values(std::move(scratch)) {}

  std::map<size_t, Fold> tables;  // by the place in Model::tables; the keys are encoded identities
  Spool values;
  size_t changes = 0;
  uint32_t transactions = 0;  // including an open one
  std::vector<uint32_t> xids;
  std::map<size_t, Departure> departures;  // of the partitioned tables whose last change is a deletion
};

// Converts the stream's rows as an import would, and adds them to a batch.
class RowDecoder {
 public:
  explicit RowDecoder(const Model& model);

  bool follows(uint32_t relation) const { return layouts_.contains(relation); }
  // Takes a Relation message. Returns false if that message contradicts the model.
  bool describe(const StreamMessage& message);
  Status add_change(const StreamMessage& message, Batch* batch);

 private:
  // Partitions can order their columns differently.
  struct Layout {
    size_t table = 0, width = 0;
    Places cells;   // for each column, its place in the stream's rows
    Places traits;  // the columns that tell a moved row from a new one; none without partitions
  };

  graph::Value convert(const FollowedTable& table, size_t column, const TupleCell& cell);
  std::string traits_of(const Layout& layout, const std::vector<TupleCell>& row);
  Status add_change(const StreamMessage& message, const Layout& layout, Batch* batch);

  const Model& model_;
  std::set<const SqlField*> reported_losses_;
  std::map<uint32_t, std::vector<Layout>> layouts_;  // a mapping may use a table for nodes and for relationships
};

}  // namespace graft::tools::follow
