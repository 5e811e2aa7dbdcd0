#include "tools/import/key_linker.h"

#include <fmt/core.h>

#include "tables/bad_input.h"
#include "tables/progress.h"
#include "tables/row_keys.h"

namespace graft::tools {
namespace {

// Stands in an index for a key that several rows have. SQLite and mappings can reference columns that are not unique.
constexpr graph::NodeId kSeveralNodes = graph::kNoId - 1;

graph::NodeId referenced_node(const KeyLinker::Index& index, const SourceReference& reference,
                              const graph::Value& key) {
  GRAFT_CHECK(index.unfinished_sources == 0);
  if (key.is_null()) return graph::kNoId;
  const graph::NodeId node = reference.lenient ? index.ids.find_end(key) : index.ids.find(key);
  return node == kSeveralNodes ? graph::kNoId : node;
}

bool lacks_an_end(const ImportBatch::Row& row) { return row.start == graph::kNoId || row.end == graph::kNoId; }
bool is_column_key(const SourceKey& key) { return key.name.kind == IndexName::Kind::kColumns; }

}  // namespace

Status add_unique_key(const EndNodes& nodes, const graph::Value& key, graph::NodeId node, IdSpace* ids) {
  if (const graph::NodeId other = ids->find(key); other != graph::kNoId && other != node)
    return bad_input(
        "{} cannot serve as an id: several nodes have the value {}. Make that property unique, or refer to "
        "the nodes by another one, as in TYPE:LABEL.PROPERTY:LABEL.PROPERTY=FILE",
        key_title(nodes), excerpt(to_text(key)));
  ids->set(key, node);
  return {};
}

bool KeyLinker::has_index_of(const EndNodes& nodes) const {
  return std::ranges::any_of(indexes_, [&](const auto& entry) { return entry.second.nodes == nodes; });
}

void KeyLinker::start_over(graph::NodeId first_forgotten) {
  GRAFT_CHECK(first_forgotten < kSeveralNodes);
  for (auto& [name, index] : indexes_) {
    GRAFT_CHECK(index.unfinished_sources == 0);
    index.ids.forget_nodes_from(first_forgotten);
    index.texts = index.had_texts;
  }
  tallies_.clear();
}

void KeyLinker::expect(const ImportSource& source) {
  for (const SourceKey& key : source.mapping.keys) ++indexes_[key.name].unfinished_sources;
}

Status KeyLinker::add_nodes(const std::vector<SourceKey>& keys, ImportBatch* batch) {
  if (!keys.empty())
    for (const std::vector<std::string>& names : batch->names) labels_of_files_.insert(names.begin(), names.end());
  std::vector<std::tuple<Index*, graph::Value, const ImportBatch::Row*>> properties;  // the sink takes the values
  for (auto& [name, index] : indexes_) {
    if (name.kind != IndexName::Kind::kProperty) continue;
    const auto key = static_cast<size_t>(std::ranges::find(*batch->keys, name.parts.front()) - batch->keys->begin());
    for (const ImportBatch::Row& row : batch->rows) {
      if (name.owner.empty() ? keys.empty() : std::ranges::count(batch->names[row.names], name.owner) == 0) continue;
      for (size_t at = row.first_value; at < row.first_value + row.value_count; ++at) {
        if (batch->value_keys[at] != key) continue;
        properties.emplace_back(&index, id_key(batch->values[at]), &row);
        index.texts = batch->values[at].type() == graph::ValueType::kString;
      }
    }
  }
  GRAFT_TRY(add_nodes_(batch));
  for (const auto& [index, key, row] : properties) {
    if (row->node == graph::kNoId) continue;
    const Status added = add_unique_key(index->nodes, key, row->node, &index->ids);
    if (!added.ok() && std::ranges::count(constrained_keys_, index->nodes) == 0) return added;
  }
  size_t offset = 0;
  for (const SourceKey& own : keys) {
    IdSpace& ids = indexes_.at(own.name).ids;
    for (const ImportBatch::Row& row : batch->rows) {
      if (!is_column_key(own)) ids.set(row.key, row.node);  // also frees the reserved id of a rejected row
      else if (const auto& key = batch->row_keys[row.first_key + offset]; row.node != graph::kNoId && !key.is_null())
        ids.set(key, ids.find(key) == graph::kNoId ? row.node : kSeveralNodes);
    }
    if (is_column_key(own)) ++offset;
  }
  return {};
}

Status KeyLinker::link_nodes(const ImportSource& source, const ImportBatch& batch) {
  auto offset = static_cast<size_t>(std::ranges::count_if(source.mapping.keys, is_column_key));
  for (const SourceReference& reference : source.mapping.references) {
    Waiting waiting{&source, &reference};
    waiting.rows.reserve(batch.rows.size());
    for (const ImportBatch::Row& row : batch.rows)
      if (row.node != graph::kNoId)
        waiting.rows.push_back({row.node, row.line, batch.row_keys[row.first_key + offset]});
    if (indexes_.at(reference.key).unfinished_sources == 0) GRAFT_TRY(link(waiting));
    else waiting_[reference.key].push_back(std::move(waiting));
    ++offset;
  }
  return {};
}

Status KeyLinker::finish(const ImportSource& source) {
  for (const SourceKey& key : source.mapping.keys) {
    if (--indexes_.at(key.name).unfinished_sources != 0 || !waiting_.contains(key.name)) continue;
    std::deque<Waiting>& queue = waiting_[key.name];
    uint64_t total = 0;
    for (const Waiting& waiting : queue) total += waiting.rows.size();
    Progress progress("references to " + source.paths.front(), Progress::Unit::kRows, total);
    for (; !queue.empty(); queue.pop_front()) {
      GRAFT_TRY(link(queue.front()));
      progress.advance(queue.front().rows.size());
    }
  }
  return {};
}

void KeyLinker::Tally::count_miss(const graph::Value& key) {
  if (key.is_null()) ++null;
  else if (unmatched++ == 0) first_unmatched = describe_row_key(key);
}

Status KeyLinker::link(const Waiting& waiting) {
  const SourceReference& reference = *waiting.reference;
  const Index& index = indexes_.at(reference.key);
  Tally& tally = tally_of(reference);
  ImportBatch batch{.keys = std::make_shared<const std::vector<std::string>>(), .names = {{reference.type}}};
  batch.rows.reserve(waiting.rows.size());
  for (const Referrer& referrer : waiting.rows) {
    const graph::NodeId parent = referenced_node(index, reference, referrer.key);
    if (parent == graph::kNoId) tally.count_miss(referrer.key);
    else
      batch.rows.push_back({.line = referrer.line,
                            .place = static_cast<uint32_t>(batch.rows.size()),
                            .start = reference.reverse ? parent : referrer.node,
                            .end = reference.reverse ? referrer.node : parent});
  }
  if (!batch.rows.empty()) GRAFT_TRY(add_relationships_(*waiting.source, &batch));
  tally.linked += batch.rows.size() - batch.bad.size();
  return {};
}

// The lookups have a loop of their own, so that their cache misses overlap.
ImportBatch KeyLinker::find_ends(const ImportSource& source, ImportBatch batch) const {
  if (source.nodes()) return batch;
  GRAFT_CHECK(source.mapping.keys.empty() && source.mapping.references.size() == 2);
  const SourceReference &start = source.mapping.references[0], &end = source.mapping.references[1];
  const Index &starts = indexes_.at(start.key), &ends = indexes_.at(end.key);
  bool dangling = false;
  for (ImportBatch::Row& row : batch.rows) {
    row.start = referenced_node(starts, start, batch.row_keys[row.first_key]);
    row.end = referenced_node(ends, end, batch.row_keys[row.first_key + 1]);
    dangling |= lacks_an_end(row);
  }
  if (!dangling) batch.row_keys = std::vector<graph::Value>();  // frees the keys before the batch waits for the sink
  return batch;
}

void KeyLinker::drop_dangling(const ImportSource& source, ImportBatch* batch) {
  if (batch->row_keys.empty()) return;
  for (const size_t side : {0U, 1U}) {
    Tally* const tally =
        source.mapping.references[side].required ? nullptr : &tally_of(source.mapping.references[side]);
    for (const ImportBatch::Row& row : batch->rows) {
      if ((side == 0 ? row.start : row.end) != graph::kNoId) continue;
      const graph::Value& key = batch->row_keys[row.first_key + side];
      if (tally != nullptr) tally->count_miss(key);
      else
        batch->reject(row, fmt::format("there is no {} node with the id {}", side == 0 ? "start" : "end", to_text(key)),
                      true);
    }
  }
  std::erase_if(batch->rows, lacks_an_end);
}

void KeyLinker::report(const std::function<void(const std::string&)>& print,
                       const std::function<void(const std::string&)>& warn) const {
  for (const auto& [names, tally] : tallies_) {
    const auto& [title, parent, type] = names;
    const bool of_join_table = type.empty();
    const char* const remedy =
        of_join_table ? " To keep such rows, list the table among the \"nodes\" of a mapping." : "";
    const std::string nulls = counted(tally.null, "row") + " with a null key";
    if (!of_join_table)
      print(fmt::format("{}: {}{}", title, counted(tally.linked, "relationship"),
                        tally.null == 0 ? "" : ", and " + nulls));
    else if (tally.null != 0) warn(fmt::format("{}: no relationship for {}.{}", title, nulls, remedy));
    if (tally.unmatched != 0)
      warn(fmt::format(
          "{}: no relationship for {} with a dangling key, such as {}, which is missing or not unique in {}.{}", title,
          counted(tally.unmatched, "row"), tally.first_unmatched, parent, remedy));
  }
}

}  // namespace graft::tools
