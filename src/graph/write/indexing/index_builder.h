#pragma once

#include <optional>
#include <string>
#include <vector>

#include "graph/search/analysis_version.h"
#include "graph/write/catalog_editor.h"
#include "graph/write/indexing/run_merge.h"
#include "graph/write/indexing/uniqueness_check.h"
#include "graph/write/undo_log.h"
#include "graph/write/write_mode.h"
#include "graph/write/writer.h"

namespace graft::graph {

// Whether the cost of indexing a value grows with its length.
inline bool splits_text(const IndexDefinition& index) {
  return index.kind == IndexKind::kFulltext || index.kind == IndexKind::kText || index.kind == IndexKind::kItems;
}

// Fills indexes from existing entities, at once or in slices. A build's progress is stored in the graph, so every
// member reaches the same state from the same calls. The caller records those calls in its change set.
class IndexBuilder {
 public:
  IndexBuilder(GraphWriter& writer, CatalogEditor& catalog, UndoLog& undo, WriteSet& terms, const WriteMode& mode,
               const UniquenessCheck& uniqueness)
      : writer_(writer), catalog_(catalog), undo_(undo), terms_(terms), mode_(mode), uniqueness_(uniqueness) {}

  // Whether these labels or types have too many entities to be processed at once.
  bool is_large(EntityKind entity, const std::vector<uint32_t>& tokens) const;
  // How many entities, starting at `from`, hold max_bytes of text for this index; max_entities if those hold less.
  uint64_t entities_within_text(const IndexDefinition& index, uint64_t from, uint64_t max_entities,
                                uint64_t max_bytes) const;

  Status build_whole(const IndexDefinition& index);
  // `listed` is an index of the catalog. If that index has a successor, the successor is built.
  bool has_work(const IndexDefinition& listed) const;
  bool build_slice(const IndexDefinition& listed, uint64_t max_entities, std::string* failure);  // true: work is left
  // Begins to replace a full-text index by a successor with another analysis (search/analysis_version.h).
  Status begin_rebuild(IndexId id, IndexId successor, const AnalysisVersion& version);
  // Also ends the index's build. The caller changes or removes the definition.
  void drop_pages(const IndexDefinition& index);

  void undo_entry(const UndoRecord& r);        // of the kind kIndexEntry
  void undo_sorted_step(const UndoRecord& r);  // of the kind kSortedBuild

 private:
  GraphView everything() const { return {writer_.graph(), nullptr}; }
  void remember(const UndoRecord& record) {
    if (keeps_undo_log(mode_)) undo_.push(record);
  }

  SortedBuild sorted_build(IndexId index) const { return {writer_.reader(), writer_.meta(), index}; }
  bool begins_sorted_build(const IndexDefinition& index) const;
  void change_sorted_build(IndexId index, std::string_view page, MergeSlice merged = {});
  Status merge_runs(const IndexDefinition& index, uint64_t max_entries);
  Status check_merged(const IndexDefinition& index, const MergeSlice& slice) const;

  uint64_t entities_to_visit(EntityKind entity, const std::vector<uint32_t>& tokens) const;
  // run_bytes: null unless the build is sorted. Grows by the bytes that are added to the current run.
  Status index_existing(const IndexDefinition& index, uint64_t id, uint64_t* run_bytes);
  Status build_range(const IndexDefinition& index, uint64_t max_entities, uint64_t* next);
  void fail_index(const IndexDefinition& index, const std::string& why);
  void change_index(const IndexDefinition& changed);
  void change_progress(IndexId index, uint64_t next);
  void finish_rebuild(IndexId id, const IndexDefinition& successor);
  void drop_successor(const IndexDefinition& index);
  std::optional<IndexDefinition> maintained_index(IndexId id) const;  // one in the catalog, or the successor of one

  GraphWriter& writer_;
  CatalogEditor& catalog_;
  UndoLog& undo_;
  WriteSet& terms_;
  const WriteMode& mode_;
  const UniquenessCheck& uniqueness_;
  IndexKey key_;  // a reusable buffer
};

}  // namespace graft::graph
