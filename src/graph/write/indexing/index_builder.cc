#include "graph/write/indexing/index_builder.h"

#include <algorithm>

#include "graph/pages/short_leaf.h"
#include "graph/read/block_sequence.h"
#include "graph/read/pair_unique.h"
#include "graph/read/stored_format.h"
#include "graph/read/unrecorded_counts.h"
#include "graph/search/computed_keys.h"
#include "graph/search/search_terms.h"
#include "graph/write/counter_limits.h"
#include "graph/write/indexing/constraint_text.h"
#include "graph/write/mutations.h"

namespace graft::graph {
namespace {

Status too_much_text() { return Error{ErrorCode::kTimeout, "Indexing this much text would exceed the time limit"}; }

struct SortedBuildStep {  // an object of the undo log
  IndexId index;
  std::string page_before;
  MergeSlice merged;
};

}  // namespace

uint64_t IndexBuilder::entities_to_visit(EntityKind entity, const std::vector<uint32_t>& tokens) const {
  return UnrecordedCounts(everything()).entities(entity, tokens.size() == 1 ? tokens[0] : kNoToken);
}

bool IndexBuilder::is_large(EntityKind entity, const std::vector<uint32_t>& tokens) const {
  return entities_to_visit(entity, tokens) > GraphMutations::kBuiltAtOnce;
}

uint64_t IndexBuilder::entities_within_text(const IndexDefinition& index, uint64_t from, uint64_t max_entities,
                                            uint64_t max_bytes) const {
  if (!splits_text(index)) return max_entities;
  const uint32_t token = index.labels_or_types.size() == 1 ? index.labels_or_types[0] : kNoToken;
  uint64_t entities = 0, bytes = 0;
  const Status all = walk_entities(everything(), index.entity, token, max_entities, &from, [&](uint64_t id) -> Status {
    ++entities;
    for (PropertyKeyId key : index.keys) bytes += writer_.property(index.entity, id, key).heap_bytes();
    return bytes <= max_bytes ? Status() : too_much_text();
  });
  return all.ok() ? max_entities : entities;
}

// Adds the entity's entries to the index. Writes have left them to the build.
Status IndexBuilder::index_existing(const IndexDefinition& index, uint64_t id, uint64_t* run_bytes) {
  if (!writer_.covers(index, id)) return {};
  const SearchTerms search_terms = search_terms_of(index);
  const bool backfills = search_terms == SearchTerms::kBackfilling && index.state == IndexState::kOnline;
  // An index that is built at once is undone as a whole.
  auto added = [&](uint32_t key) {
    if (index.state == IndexState::kPopulating || backfills)
      remember({.kind = UndoRecord::Kind::kIndexEntry, .token = index.id, .id = id, .start = key});
  };
  if (has_search_pages(index) || backfills || search_terms == SearchTerms::kComplete) {
    for (PropertyKeyId key : index.keys)
      if (writer_.change_search_entry(index, id, key, writer_.property(index.entity, id, key), true)) added(key);
  }
  if (!has_tree(index) || backfills) return {};
  if (has_computed_keys(index.kind)) {
    writer_.change_computed_entries(index, id, Value(), writer_.property(index.entity, id, index.keys[0]));
    added(kNoToken);
    return {};
  }
  IndexKey& key = key_;
  if (!writer_.index_key(index, id, &key)) {
    if (key.lengths.size() < index.keys.size()) return {};
    return Error{ErrorCode::kConstraintViolation,
                 "Property value is too large to index, please see index documentation for limitations. Index `" +
                     index.name + "`: a key may have " + std::to_string(kMaxTreeKeyBytes - 8) + " bytes, entity " +
                     std::to_string(id) + " has more"};
  }
  GRAFT_TRY(uniqueness_.check_plain(index, key, id));
  const bool enters_run = run_bytes != nullptr && passes_through_runs(index, key);
  if (enters_run) *run_bytes += key.bytes.size() + kEntryIdBytes;
  uint64_t other = index.unique && !enters_run ? uniqueness_.other_with_equal_key(index, key, id) : kNoId;
  if (other != kNoId) return uniqueness_.duplicate(index, other, id);
  if (is_pair_unique(index))
    GRAFT_TRY(uniqueness_.check_pair_unique(index, id, writer_.property(index.entity, id, index.keys[0])));
  writer_.change_index_entry(index, key, id, true);
  added(kNoToken);
  return {};
}

Status IndexBuilder::build_range(const IndexDefinition& index, uint64_t max_entities, uint64_t* next) {
  uint32_t token = index.labels_or_types.size() == 1 ? index.labels_or_types[0] : kNoToken;
  const bool is_sorted = sorted_build(index.id).exists();
  uint64_t run_bytes = 0;
  writer_.note_writes_in(nullptr);  // covered by the term for rules
  Status status = walk_entities(everything(), index.entity, token, max_entities, next, [&](uint64_t id) {
    return index_existing(index, id, is_sorted ? &run_bytes : nullptr);
  });
  writer_.note_writes_in(mode_ == WriteMode::kChecked ? &terms_ : nullptr);
  if (status.ok() && is_sorted) change_sorted_build(index.id, sorted_build(index.id).after_scan(run_bytes, *next));
  return status;
}

// A build that has begun without runs also ends without them. The check of a pair-unique index needs all entries of a
// value in their final place, and runs expect one entry for each entity.
bool IndexBuilder::begins_sorted_build(const IndexDefinition& index) const {
  return index.state == IndexState::kPopulating && has_tree(index) && !is_pair_unique(index) &&
         !has_computed_keys(index.kind) && writer_.index_progress(index.id) == 0 &&
         writer_.may_write(kFormatWithSortedBuilds) &&
         entities_to_visit(index.entity, index.labels_or_types) > sorted_build_limits.min_entities;
}

void IndexBuilder::change_sorted_build(IndexId index, std::string_view page, MergeSlice merged) {
  SortedBuildStep step{index, std::string(sorted_build(index).page()), std::move(merged)};
  if (step.page_before == page) return;
  step.merged.move(writer_.batch(), index, MergeSlice::Move::kToTarget);
  put_sorted_build(writer_, index, page);
  if (keeps_undo_log(mode_))
    undo_.push(UndoRecord::Kind::kSortedBuild, std::make_shared<SortedBuildStep>(std::move(step)));
}

void IndexBuilder::undo_sorted_step(const UndoRecord& r) {
  const auto step = undo_.object_of<SortedBuildStep>(r);
  step->merged.move(writer_.batch(), step->index, MergeSlice::Move::kBack);
  put_sorted_build(writer_, step->index, step->page_before);
}

Status IndexBuilder::merge_runs(const IndexDefinition& index, uint64_t max_entries) {
  writer_.batch().write_index(index.id);
  MergeSlice slice(everything(), index.id, max_entries);
  if (index.unique && slice.is_final()) GRAFT_TRY(check_merged(index, slice));
  writer_.add_cost(slice.size() * kCostOfChange);
  const std::string_view last = slice.size() == 0 ? std::string_view() : slice.entry(slice.size() - 1);
  const std::string page = sorted_build(index.id).after_merge(slice.size(), last, slice.ends_group());
  change_sorted_build(index.id, page, std::move(slice));
  return {};
}

// Equal values are neighbours, so only the slice's first entry can equal a final entry.
Status IndexBuilder::check_merged(const IndexDefinition& index, const MergeSlice& slice) const {
  for (size_t i = 0; i < slice.size(); ++i) {
    const std::string_view value = value_of_entry(slice.entry(i));
    const uint64_t id = id_of_entry(slice.entry(i));
    uint64_t other = kNoId;
    if (i == 0) other = writer_.other_with_key(index, value, id);
    else if (value == value_of_entry(slice.entry(i - 1))) other = id_of_entry(slice.entry(i - 1));
    if (other != kNoId) return uniqueness_.duplicate(index, other, id);
  }
  return {};
}

Status IndexBuilder::build_whole(const IndexDefinition& index) {
  uint64_t next = 0;
  return build_range(index, kNoId, &next);
}

// A change that does not concern readers of the catalog: the index serves them as before, or not yet.
void IndexBuilder::change_index(const IndexDefinition& changed) {
  catalog_.replace(*writer_.catalog().index(changed.id), changed);
}

void IndexBuilder::change_progress(IndexId index, uint64_t next) {
  uint64_t before = writer_.index_progress(index);
  if (before == next) return;
  remember({.kind = UndoRecord::Kind::kIndexProgress, .token = index, .id = before});
  writer_.set_index_progress(index, next);
}

// The index of a constraint is removed with it, and with the schema if it backs that schema's primary key; any other
// index stays, so that people can see why it failed.
void IndexBuilder::fail_index(const IndexDefinition& index, const std::string& why) {
  drop_pages(index);
  const IndexDefinition* const listed = writer_.catalog().index(index.id);
  if (listed == nullptr) return;  // a successor
  const ConstraintDefinition* const owner = writer_.catalog().constraint(listed->name);
  if (owner == nullptr || owner->backing_index != index.id) {
    IndexDefinition failed = *listed;
    failed.state = IndexState::kFailed;
    failed.failure = why;
    return change_index(failed);
  }
  const LabelSchema* const schema = writer_.catalog().schema(EntityKind::kNode, owner->label_or_type);
  if (schema != nullptr && owner->name == primary_constraint(writer_.catalog(), schema->label_or_type))
    catalog_.remove(*schema);
  catalog_.remove(*owner);
  catalog_.remove(*listed);
}

bool IndexBuilder::has_work(const IndexDefinition& listed) const {
  const IndexDefinition index = successor_of(listed).value_or(listed);
  return needs_backfill(everything(), index) || (index.state == IndexState::kPopulating && has_pages(index));
}

bool IndexBuilder::build_slice(const IndexDefinition& listed, uint64_t max_entities, std::string* failure) {
  const IndexId id = listed.id;
  IndexDefinition index = successor_of(listed).value_or(listed);
  const bool backfills = needs_backfill(everything(), index);
  if (backfills && search_terms_of(index) == SearchTerms::kAbsent) {
    set_search_terms(SearchTerms::kBackfilling, &index);
    change_index(index);
  }
  uint64_t next = writer_.index_progress(index.id);
  if (begins_sorted_build(index)) change_sorted_build(index.id, SortedBuild::first_page());
  Status status =
      sorted_build(index.id).is_merging() ? merge_runs(index, max_entities) : build_range(index, max_entities, &next);
  if (!status.ok()) {
    std::string why = status.error().message;
    for (const ConstraintDefinition& c : writer_.catalog().constraints())
      if (c.backing_index == id) why = creation_failed(writer_.catalog(), c, why).message;
    if (failure != nullptr) *failure = why;
    fail_index(index, why);
    return false;
  }
  const bool has_more = next != kNoId || sorted_build(index.id).exists();
  change_progress(index.id, has_more ? next : 0);
  if (has_more) return true;
  index.state = IndexState::kOnline;
  if (backfills) set_search_terms(SearchTerms::kComplete, &index);
  if (index.id == id) change_index(index);
  else finish_rebuild(id, index);
  return false;
}

Status IndexBuilder::begin_rebuild(IndexId id, IndexId successor, const AnalysisVersion& version) {
  const IndexDefinition* found = writer_.catalog().index(id);
  if (found == nullptr || found->kind != IndexKind::kFulltext || found->state != IndexState::kOnline)
    return Error{ErrorCode::kIndexNotFound, "no online full-text index " + std::to_string(id)};
  if (successor >= kMaxIndexes || maintained_index(successor)) return numbers_used_up("index", kUsableIndexes);
  IndexDefinition index = *found;
  drop_successor(index);
  remember({.kind = UndoRecord::Kind::kCreatedIndex, .token = successor});
  writer_.edit_meta().next_index = std::max(writer_.meta().next_index, successor + 1);
  set_successor(successor, version, &index);
  change_index(index);
  return {};
}

void IndexBuilder::finish_rebuild(IndexId id, const IndexDefinition& successor) {
  if (mode_ == WriteMode::kChecked) terms_.write_dropped_index(id);
  remember({.kind = UndoRecord::Kind::kDroppedIndex, .token = id});
  writer_.forget_index(id);
  catalog_.replace(*writer_.catalog().index(id), successor);
}

// Drops the successor's pages. The caller changes or removes the index definition.
void IndexBuilder::drop_successor(const IndexDefinition& index) {
  const std::optional<IndexDefinition> successor = successor_of(index);
  if (!successor) return;
  change_progress(successor->id, 0);
  remember({.kind = UndoRecord::Kind::kDroppedIndex, .token = successor->id});
  writer_.forget_index(successor->id);
}

std::optional<IndexDefinition> IndexBuilder::maintained_index(IndexId id) const {
  for (const IndexDefinition& index : writer_.catalog().indexes()) {
    if (index.id == id) return index;
    if (std::optional<IndexDefinition> successor = successor_of(index); successor && successor->id == id)
      return successor;
  }
  return std::nullopt;
}

void IndexBuilder::drop_pages(const IndexDefinition& index) {
  change_progress(index.id, 0);
  change_sorted_build(index.id, {});
  drop_successor(index);
  if (!has_pages(index)) return;
  remember({.kind = UndoRecord::Kind::kDroppedIndex, .token = index.id});
  writer_.forget_index(index.id);
}

void IndexBuilder::undo_entry(const UndoRecord& r) {
  IndexKey key;
  const IndexDefinition* index = writer_.catalog().index(static_cast<IndexId>(r.token));
  if (r.start != kNoToken) {
    const std::optional<IndexDefinition> successor = index == nullptr ? maintained_index(r.token) : std::nullopt;
    if (successor) index = &*successor;
    auto property = static_cast<PropertyKeyId>(r.start);
    writer_.change_search_entry(*index, r.id, property, writer_.property(index->entity, r.id, property), false);
    return;
  }
  if (has_computed_keys(index->kind))
    writer_.change_computed_entries(*index, r.id, writer_.property(index->entity, r.id, index->keys[0]), Value());
  if (writer_.index_key(*index, r.id, &key)) writer_.change_index_entry(*index, key, r.id, false);
}

}  // namespace graft::graph
