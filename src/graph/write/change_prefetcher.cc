#include "graph/write/change_prefetcher.h"

#include <algorithm>
#include <utility>

#include "graph/catalog/catalog_data.h"
#include "graph/catalog/schema_lookup.h"
#include "graph/pages/adjacency.h"
#include "graph/pages/column.h"
#include "graph/pages/column_keys.h"
#include "graph/pages/column_parts.h"
#include "graph/pages/degrees.h"
#include "graph/pages/row.h"
#include "graph/pages/symbol_table.h"
#include "graph/read/block_sequence.h"
#include "graph/search/computed_keys.h"
#include "graph/value/nested_value.h"
#include "graph/write/indexing/run_merge.h"
#include "graph/write/maintenance/repack.h"
#include "graph/write/writer.h"

namespace graft::graph {

ChangePrefetcher::Target& ChangePrefetcher::target_for(EntityRef entity) {
  if (targets_.size() >= kEntitiesAtOnce) finish();
  return targets_[entity];
}

void ChangePrefetcher::add(const Change& change) {
  const auto create = [&](EntityRef entity, std::string_view properties) -> Target& {
    Target& target = target_for(entity);
    target.is_created = true;
    target.values = decode_changed_properties(properties).value_or(PropertyList());
    return target;
  };
  if (const auto* node = std::get_if<change::CreateNode>(&change)) {
    create(EntityRef::node(node->id), node->properties).tokens.assign(node->labels.begin(), node->labels.end());
  } else if (const auto* relationship = std::get_if<change::CreateRelationship>(&change)) {
    create(EntityRef::relationship(relationship->id), relationship->properties).record = relationship->record;
  } else if (const auto* deletion = std::get_if<change::Delete>(&change)) {
    target_for(deletion->entity).is_deleted = true;
  } else if (const auto* set = std::get_if<change::SetProperty>(&change)) {
    const bool is_indexed = view_.catalog_data().lookup().is_indexed(set->entity.kind(), set->key);
    target_for(set->entity)
        .values.emplace_back(set->key, is_indexed ? decode_changed_value(set->value).value_or(Value()) : Value());
  } else if (const auto* repack = std::get_if<change::RepackSlice>(&change)) {
    prefetch_repack_slice(view_, *repack, batch_);
  } else if (const auto* label = std::get_if<change::SetLabel>(&change)) {
    Target& target = target_for(EntityRef::node(label->id));
    target.is_relabelled = true;
    if (std::ranges::count(target.tokens, label->label) == 0) target.tokens.push_back(label->label);
  } else if (const auto* slice = std::get_if<change::BuildIndexSlice>(&change)) {
    add_index_slice(*slice);
  }
}

void ChangePrefetcher::add_change_set(std::string_view change_set) {
  ChangeReader reader(change_set);
  for (Change change; reader.next(&change);) {
    if (const auto* staged = std::get_if<change::ApplyStaged>(&change)) add_staged(staged->staged);
    else add(change);
  }
}

void ChangePrefetcher::add_staged(const StagedChanges& staged) {
  static_cast<void>(read_staged(view_.reader(), staged, [&](ChangeReader* reader) {
    for (Change change; reader->next(&change);) add(change);
    return Status();
  }));
}

void ChangePrefetcher::add_index_slice(const change::BuildIndexSlice& slice) {
  const IndexDefinition* index = view_.catalog_data().index(slice.id);
  if (index == nullptr) return;
  if (SortedBuild(view_.reader(), view_.meta(), slice.id).is_merging()) {
    build_progress_[slice.id] += slice.max_entities;
    return;
  }
  const IndexId built = successor_of(*index).value_or(*index).id;
  uint64_t& next = build_progress_.try_emplace(slice.id, view_.index_progress(built)).first->second;
  if (next == kNoId) return;
  const uint32_t token = index->labels_or_types.size() == 1 ? index->labels_or_types[0] : kNoToken;
  static_cast<void>(walk_entities(view_, index->entity, token, slice.max_entities, &next, [&](uint64_t id) {
    target_for({index->entity, id}).indexes.push_back(index);
    return Status();
  }));
}

uint64_t ChangePrefetcher::finish() {
  std::map<EntityRef, Target> targets = std::exchange(targets_, {});
  for (const auto& [entity, target] : targets) add_blocks(entity, target);
  batch_.fetch();
  for (auto& [entity, target] : targets) {
    complete(entity, &target);
    add_contents(entity, target);
  }
  batch_.fetch();
  for (const auto& [column, id] : std::exchange(cells_, {})) add_part_and_symbols(column, id);
  batch_.fetch();
  TreeKeys trees;
  for (const auto& [entity, target] : targets) {
    add_index_keys(entity, target, &trees);
    add_hub_keys(entity, target, &trees);
  }
  fetch_trees(std::move(trees));
  for (auto& [index, progress] : build_progress_) {
    if (SortedBuild(view_.reader(), view_.meta(), index).is_merging())
      fetch_merge(view_, index, std::exchange(progress, 0), batch_);
  }
  return batch_.stored_pages();
}

void ChangePrefetcher::add_blocks(EntityRef entity, const Target& target) {
  batch_.add(table(entity.is_node() ? LocalTable::kNodes : LocalTable::kRelationships), block_of(entity.id()));
  if (!entity.is_node()) batch_.add(table(LocalTable::kRelationshipEnds), block_of(entity.id()));
  if (target.is_created || target.is_deleted || !target.values.empty())
    add_column_keys(batch_, view_.meta().generation, entity.kind(), column_page(entity.id()));
}

// Adds the facts that the changes do not state.
void ChangePrefetcher::complete(EntityRef entity, Target* target) const {
  const bool is_whole = target->is_created || target->is_deleted || target->is_relabelled;
  if (!is_whole && target->values.empty()) return;
  if (entity.is_node()) {
    std::ranges::copy(view_.labels(entity.id()), std::back_inserter(target->tokens));
  } else {
    if (!target->is_created) target->record = view_.relationship(entity.id());
    target->tokens = {target->record.type};
  }
  const SchemaLookup& lookup = view_.catalog_data().lookup();
  const auto is_changed = [&](PropertyKeyId key) {
    return std::ranges::any_of(target->values, [&](const auto& value) { return value.first == key; });
  };
  for (const uint32_t token : target->tokens) {
    for (const IndexDefinition* index : lookup.indexes_on(entity.kind(), token))
      if (is_whole || std::ranges::any_of(index->keys, is_changed)) target->indexes.push_back(index);
  }
}

void ChangePrefetcher::add_contents(EntityRef entity, const Target& target) {
  const uint32_t generation = view_.meta().generation;
  const uint64_t id = entity.id();
  const auto add_property = [&](PropertyKeyId key) {
    batch_.add(column_table(generation, entity.kind(), key), column_page(id));
    batch_.add(long_value_table(generation, entity.kind(), key), id);
    cells_.emplace_back(ColumnId{generation, entity.kind(), key}, id);
  };
  batch_.add(row_table(generation, entity.kind()), row_page(id));
  batch_.add(sparse_table(generation, entity.kind()), block_of(id));
  for (const auto& [key, value] : target.values) add_property(key);
  for (const IndexDefinition* index : target.indexes) std::ranges::for_each(index->keys, add_property);
  if (target.is_deleted)
    std::ranges::for_each(column_keys(view_.reader(), generation, entity.kind(), column_page(id)), add_property);
  if (!target.is_created && !target.is_deleted && !target.is_relabelled) return;

  const NodeId start = entity.is_node() ? id : target.record.start, end = entity.is_node() ? id : target.record.end;
  batch_.add(table(LocalTable::kOut), adjacency_page(start));
  batch_.add(table(LocalTable::kIn), adjacency_page(end));
  if (entity.is_node()) return;
  batch_.add(table(LocalTable::kDegreesOut), degrees_page(start));
  batch_.add(table(LocalTable::kDegreesIn), degrees_page(end));
  for (const NodeId node : {start, end}) batch_.add(table(LocalTable::kNodes), block_of(node));
}

void ChangePrefetcher::add_part_and_symbols(const ColumnId& column, uint64_t id) {
  const ColumnHeader* const header = header_of(view_.reader().page(column.pages(), column_page(id)));
  if (header == nullptr) return;
  if (header->is_divided()) batch_.add(column.parts(), part_page(column, part_of(header, id).first_id));
  if (header->symbol_table() != 0)
    batch_.add(column.symbol_tables(), symbol_table_page(column, header->symbol_table()));
}

void ChangePrefetcher::add_index_keys(EntityRef entity, const Target& target, TreeKeys* keys) const {
  const uint64_t big_endian_id = __builtin_bswap64(entity.id());
  const auto value_of = [&](PropertyKeyId key, bool after_changes) {
    for (auto value = target.values.rbegin(); after_changes && value != target.values.rend(); ++value)
      if (value->first == key) return value->second;
    return entity.is_node() ? view_.node_property(entity.id(), key) : view_.relationship_property(entity.id(), key);
  };
  const auto add_entry = [&](const IndexDefinition& index, bool after_changes) {
    std::string entry;
    for (const PropertyKeyId key : index.keys) {
      const Value value = value_of(key, after_changes);
      if (value.is_null() || !is_storable(value)) return;
      encode_index_key(value, &entry);
    }
    const std::string run = index.state == IndexState::kPopulating
                                ? SortedBuild(view_.reader(), view_.meta(), index.id).prefix_for(entry, entity.id())
                                : std::string();
    entry.append(reinterpret_cast<const char*>(&big_endian_id), sizeof(big_endian_id));
    std::vector<std::string>& sought = (*keys)[index_table(view_.meta().generation, index.id)];
    if (!run.empty()) sought.push_back(run + entry);
    if (run.empty() || index.unique) sought.push_back(entry.substr(0, kMaxTreeKeyBytes));
  };
  for (const IndexDefinition* index : target.indexes) {
    if (has_computed_keys(index->kind)) continue;
    if (has_tree(*index) && !target.is_created) add_entry(*index, false);
    if (has_tree(*index) && !target.values.empty()) add_entry(*index, true);
  }
}

void ChangePrefetcher::add_hub_keys(EntityRef entity, const Target& target, TreeKeys* keys) const {
  if (entity.is_node() || (!target.is_created && !target.is_deleted)) return;
  const RelationshipRecord& record = target.record;
  const auto add_end = [&](NodeId node, NodeId neighbour, LocalTable lists, LocalTable tree) {
    const storage::PageView page = view_.reader().page(table(lists), adjacency_page(node));
    for_each_group(adjacency_section(page, node), [&](const AdjacencyGroup& group) {
      if (group.type == record.type && group.spilled())
        (*keys)[table(tree)].emplace_back(HubKey(node, record.type, neighbour, entity.id()).view());
    });
  };
  add_end(record.start, record.end, LocalTable::kOut, LocalTable::kHubTreeOut);
  add_end(record.end, record.start, LocalTable::kIn, LocalTable::kHubTreeIn);
}

void ChangePrefetcher::fetch_trees(TreeKeys trees) {
  for (const auto& [tree, keys] : trees) {
    std::vector<std::string_view> sorted(keys.begin(), keys.end());
    std::ranges::sort(sorted);
    fetch_tree_paths(batch_, tree, sorted);
  }
  for (const auto& [tree, leaves] : {std::pair(LocalTable::kHubTreeOut, LocalTable::kHubLeafOut),
                                     std::pair(LocalTable::kHubTreeIn, LocalTable::kHubLeafIn)}) {
    for (const std::string& key : trees[table(tree)]) {
      TreeCursor cursor(view_.reader(), table(tree));
      if (cursor.seek_floor(key)) batch_.add(table(leaves), cursor.value());
    }
  }
  batch_.fetch();
}

}  // namespace graft::graph
