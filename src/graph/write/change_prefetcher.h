#pragma once

// Reads the pages that a replay of some changes will touch from the disk, many at a time: entities, properties,
// adjacency lists and the trees of indexes. The pages of full-text postings and of the history are left out, because
// writes mostly append to those. Prefetching is only a hint, so the changes need not fit the view.

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "graph/read/view.h"
#include "graph/write/change_reader.h"
#include "storage/page_batch.h"

namespace graft::graph {

// All methods may wait for the disk, and a WorkMeter may throw in them.
class ChangePrefetcher {
 public:
  static constexpr size_t kEntitiesAtOnce = 512;

  // The graph must not change between the first add() and finish().
  explicit ChangePrefetcher(const GraphView& view) : view_(view.everything().unrecorded()), batch_(view_.reader()) {}

  void add(const Change& change);
  void add_change_set(std::string_view change_set);  // up to the first malformed byte
  // Returns PageBatch::stored_pages() of all changes so far.
  uint64_t finish();

 private:
  struct Target {
    bool is_created = false, is_deleted = false, is_relabelled = false;
    RelationshipRecord record;
    std::vector<uint32_t> tokens;                 // the labels before and after the changes, or the type
    PropertyList values;                          // the new ones; may be null where the key has no index
    std::vector<const IndexDefinition*> indexes;  // whose entries change
  };
  using TreeKeys = std::map<storage::TableId, std::vector<std::string>>;

  Target& target_for(EntityRef entity);
  void add_index_slice(const change::BuildIndexSlice& slice);
  void add_staged(const StagedChanges& staged);

  // The steps of finish(). Each step needs the pages of the step before.
  void add_blocks(EntityRef entity, const Target& target);
  void complete(EntityRef entity, Target* target) const;
  void add_contents(EntityRef entity, const Target& target);
  void add_part_and_symbols(const ColumnId& column, uint64_t id);
  void add_index_keys(EntityRef entity, const Target& target, TreeKeys* keys) const;
  void add_hub_keys(EntityRef entity, const Target& target, TreeKeys* keys) const;
  void fetch_trees(TreeKeys trees);

  storage::TableId table(LocalTable local) const { return table_of(view_.meta().generation, local); }

  const GraphView view_;
  storage::PageBatch batch_;
  std::map<EntityRef, Target> targets_;
  std::map<IndexId, uint64_t> build_progress_;        // after the added slices: the next id, or a merge's entries
  std::vector<std::pair<ColumnId, uint64_t>> cells_;  // with entity ids; their column pages have been added
};

}  // namespace graft::graph
