// Replaces a full-text index by a successor with another version of the analysis (search/analysis_version.h).

#include <algorithm>

#include "graph/search/analysis_version.h"
#include "graph/write/counter_limits.h"
#include "graph/write/transaction_state.h"

namespace graft::graph {

// Must not run during replay, because the wanted version may depend on this process's libraries.
Status GraphMutations::State::rebuild_if_outdated(IndexId id) {
  const IndexDefinition* index = writer.catalog().index(id);
  if (index == nullptr || index->kind != IndexKind::kFulltext) return {};
  const AnalysisVersion wanted = cluster_analysis(GraphView(writer.graph(), nullptr));
  return needs_successor(*index, wanted) ? begin_rebuild(id, ids.index(), next_analysis(*index, wanted)) : Status();
}

Status GraphMutations::State::begin_rebuild(IndexId id, IndexId successor, const AnalysisVersion& version) {
  const IndexDefinition* found = writer.catalog().index(id);
  if (found == nullptr || found->kind != IndexKind::kFulltext || found->state != IndexState::kOnline)
    return Error{ErrorCode::kIndexNotFound, "no online full-text index " + std::to_string(id)};
  if (successor >= kMaxIndexes || maintained_index(successor)) return numbers_used_up("index", kUsableIndexes);
  IndexDefinition index = *found;
  drop_successor(index);
  remember({.kind = UndoRecord::Kind::kCreatedIndex, .token = successor});
  writer.edit_meta().next_index = std::max(writer.meta().next_index, successor + 1);
  set_successor(successor, version, &index);
  change_index(index);
  record(ChangeKind::kRebuildIndex, [&](ByteWriter& w) {
    w.varint(id);
    w.varint(successor);
    encode_analysis(version, &w);
  });
  return {};
}

void GraphMutations::State::finish_rebuild(IndexId id, const IndexDefinition& successor) {
  remember_catalog();
  if (recording) terms.write_dropped_index(id);
  remember({.kind = UndoRecord::Kind::kDroppedIndex, .token = id});
  writer.forget_index(id);
  CatalogData& catalog = writer.edit_catalog();
  std::vector<IndexDefinition>& indexes = catalog.edit_indexes();
  std::erase_if(indexes, [&](const IndexDefinition& d) { return d.id == id; });
  indexes.insert(std::ranges::upper_bound(indexes, successor.id, {}, &IndexDefinition::id), successor);
}

// Drops the successor's pages. The caller changes or removes the index definition.
void GraphMutations::State::drop_successor(const IndexDefinition& index) {
  const std::optional<IndexDefinition> successor = successor_of(index);
  if (!successor) return;
  change_progress(successor->id, 0);
  remember({.kind = UndoRecord::Kind::kDroppedIndex, .token = successor->id});
  writer.forget_index(successor->id);
}

std::optional<IndexDefinition> GraphMutations::State::maintained_index(IndexId id) const {
  for (const IndexDefinition& index : writer.catalog().indexes()) {
    if (index.id == id) return index;
    if (std::optional<IndexDefinition> successor = successor_of(index); successor && successor->id == id)
      return successor;
  }
  return std::nullopt;
}

}  // namespace graft::graph
