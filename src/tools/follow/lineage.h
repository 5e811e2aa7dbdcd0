#pragma once

#include <absl/container/btree_set.h>

#include "tools/follow/batch.h"
#include "tools/follow/footprint.h"

namespace graft::tools::follow {

// Tells which node or relationship belongs to a row of a snapshot, although a migration has changed the table.
//
// The graph's rows are traced through the stream's changes, by whichever key the table had at each change. Values are
// kept as hashes of their text, so that they survive a change of their type. If the keys may have changed without the
// stream, a row is recognised only if its other values agree as well.
class Lineage {
 public:
  static constexpr int64_t kNotInGraph = -1;
  struct Row {
    int64_t id = kNotInGraph;
    uint64_t identity = 0, checksum = 0;  // of the graph's values for the new table's identity, and for all its columns
    uint32_t changed_at = 0;              // the number of the row's last change
    uint32_t deleted_in = 0;              // the transaction
    uint32_t claims = 0;
    bool has_other_table = false;  // the node has the labels of two tables, and may belong to either
  };

  // `part` belongs to `table`. Both are empty if the old table is gone. All arguments must outlive this object.
  Lineage(const Model& model, const OwnedPart& old, const OwnedPart& part, const FollowedTable& table);

  // With `trusts_keys`, an equal key identifies a row even in a table that has been replaced.
  Status trace(Client& graph, const Footprint& before, Batch& batch, bool trusts_keys);
  // Returns the graph's row for a row of the snapshot, or null. Each is returned only once.
  const Row* claim(const graph::List& values);

  const OwnedPart& origin() const { return old_; }
  const std::deque<Row>& rows() const { return rows_; }
  // After the last claim: whether the row is missing although the stream has not deleted it.
  bool is_lost(const Row& row) const {
    return row.claims == 0 && row.deleted_in == 0 && row.changed_at >= truncated_at_;
  }
  // Whether the keys have probably been renumbered, so that no claim is certain.
  bool is_renumbered() const;

 private:
  static constexpr size_t kNone = SIZE_MAX;
  static constexpr uint64_t kUnknown = 0, kNull = 1;
  using Hashes = std::vector<uint64_t>;  // for each column

  // A column that the table has had at some time. Within this class, Places refer to these.
  struct Column {
    std::string old_name, name;  // at the change that was laid out last, and now
    std::string term;            // reads the old value from the graph
    size_t place = kNone;        // in the new table
    bool gone = false, generated = false, rewritten = false, traced = false;
    std::deque<uint64_t> hashes;  // for each row, if the column is traced
  };
  struct Layout {
    Places columns, key;  // the first has an entry for each cell of the stream's rows
  };

  Places columns_at(const Places& places) const;
  int naming_cost(size_t at, const std::string& name, bool is_reused) const;
  Places align(const ColumnNames& names);
  Layout lay_out(const Relation& relation);
  void choose_keys(bool verifies);
  Status read_graph(Client& graph);
  Hashes hash_cells(const Layout& layout, std::span<const graph::Value> cells, bool only_key) const;
  void replay(const RawChange& change, const Layout& layout, std::span<const graph::Value> cells);
  void remove(size_t row, uint32_t transaction);
  size_t add_row(const Row& row);
  void set_indexed(size_t row, bool indexed);
  void update(size_t row, const Hashes& hashes);
  size_t find(const Hashes& wanted, const Places& key, const Places& binding, uint32_t deleted_in,
              bool must_exist = false) const;

  const Model& model_;
  const OwnedPart &old_, &part_;
  const FollowedTable& table_;
  std::vector<Column> columns_;
  size_t columns_so_far_;  // the table had at least this many at the change that was laid out last
  std::map<const Relation*, Layout> layouts_;
  Places old_key_, key_, traits_, verified_;
  std::vector<Places> keys_;
  size_t whole_keys_ = 0;  // the further keys are only parts of keys, and need not be unique
  bool has_rewritten_key_ = false;

  std::deque<Row> rows_;
  absl::btree_set<std::pair<uint64_t, size_t>> index_;  // the rows by the hash of each key
  Places dying_;                                        // the present transaction has deleted these rows
  uint32_t changes_ = 0, truncated_at_ = 0;             // the latter is the last truncation of only some partitions
  uint32_t reloading_ = 0;                              // the transaction of the first such truncation
  uint32_t departed_from_ = 0;                          // the leaf of the last change, if that was a deletion
};

}  // namespace graft::tools::follow
