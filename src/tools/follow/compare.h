#pragma once

#include "tools/follow/apply.h"
#include "tools/follow/lineage.h"
#include "tools/follow/streaming.h"

namespace graft::tools::follow {

// Turns the graph from one footprint into another, and makes some of its tables equal to a snapshot. Writes only the
// differences. Memory grows with those, and with the graph's rows of the largest compared table.
class Comparison {
 public:
  // The footprints must outlive this object. Only with `resync` may users' additions vanish without the stream's word.
  Comparison(Session& session, const Footprint& before, const Footprint& after, const Places& tables, bool resync);

  // Takes the stream up to the snapshot, before the other calls.
  Batch& batch() { return batch_; }
  // Changes nothing.
  Status find_differences(env::SqlConnection& reader);
  // Writes the stream's changes and the differences as one transaction.
  Status commit(const Position& next);
  // Replaces the two calls above for the first load, and commits in parts.
  Status load(env::SqlConnection& reader, const Position& next);

 private:
  using Ids = absl::btree_set<int64_t>;
  // The fates of an old part's nodes or relationships.
  struct Fates {
    size_t heirs = 0;
    Ids claimed;                   // only if there are several heirs
    Ids unclaimed, of_two_tables;  // neither kind has a row, but the latter only lose the label
    Ids lost;                      // have no row, although the stream has not deleted it
    Ids uncertain;                 // may have been claimed by the wrong row
    std::map<std::string, Ids> relabelled;
  };

  Status compare_table(size_t place, env::SqlConnection& reader);
  Status compare_row(size_t place, const graph::List& values, std::deque<Lineage>& origins);
  void note_fates(const Lineage& lineage);
  void add_deletions();
  Status check_additions(const RunStatement& run) const;
  Status prepare_indexes();
  Status remove_old_parts(const RunStatement& run);
  Status relabel(const OwnedPart& old, const std::string& label, const Ids& nodes, const RunStatement& run);
  Status remove_old_properties(const RunStatement& run);
  Status repair_links(const RunStatement& run);

  Session& session_;
  const Model& model_ = session_.model;
  const Footprint &before_, &after_;
  const bool resync_;
  Batch batch_{session_.scratch};
  std::map<const OwnedPart*, Fates> fates_;
  std::set<std::string> changed_labels_;  // existing nodes gain or lose these
};

}  // namespace graft::tools::follow
