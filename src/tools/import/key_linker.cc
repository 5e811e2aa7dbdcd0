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

std::string describe_miss(const std::string& path, uint64_t line, const SourceReference& reference,
                          const graph::Value& key) {
  if (key.is_null()) return fmt::format("{}:{}: {} is null", path, line, reference.title);
  return fmt::format("{}:{}: {} refers to {}, which is missing or not unique in {}", path, line, reference.title,
                     describe_row_key(key), reference.parent_title);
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
    if (auto before = std::exchange(index.ids_before_changes, {})) index.ids = std::move(*before);
    index.ids.forget_nodes([&](graph::NodeId node) { return node >= first_forgotten; });
    index.texts = index.had_texts;
  }
  tallies_.clear();
}

void KeyLinker::expect(const ImportSource& source) {
  for (const SourceKey& key : source.mapping.keys) ++indexes_[key.name].unfinished_sources;
}

Status KeyLinker::add_nodes(const std::vector<SourceKey>& keys, ImportBatch* batch) {
  std::vector<std::tuple<Index*, graph::Value, const ImportBatch::Row*>> properties;  // the sink takes the values
  for (auto& [name, index] : indexes_) {
    if (name.kind != IndexName::Kind::kProperty) continue;
    const auto key = static_cast<size_t>(std::ranges::find(*batch->keys, name.parts.front()) - batch->keys->begin());
    for (const ImportBatch::Row& row : batch->rows) {
      if (name.owner.empty() ? keys.empty() : std::ranges::count(batch->names[row.names], name.owner) == 0) continue;
      const size_t before = properties.size();
      for (size_t at = row.first_value; at < row.first_value + row.value_count; ++at) {
        if (batch->value_keys[at] != key) continue;
        properties.emplace_back(&index, id_key(batch->values[at]), &row);
        index.texts = batch->values[at].type() == graph::ValueType::kString;
      }
      if (properties.size() == before && row.stored != graph::kNoId && batch->has_true_nulls &&
          key < batch->keys->size())
        properties.emplace_back(&index, graph::Value(), &row);
    }
  }
  GRAFT_TRY(add_nodes_(batch));
  for (const auto& [index, key, row] : properties) {
    if (row->node == graph::kNoId) continue;
    if (row->stored != graph::kNoId && (key.is_null() || index->ids.find(key) != row->node)) {
      if (!index->ids_before_changes) index->ids_before_changes = index->ids;
      index->changed_keys[row->node] = key;
    }
    if (key.is_null()) continue;
    const Status added = add_unique_key(index->nodes, key, row->node, &index->ids);
    if (!added.ok() && std::ranges::count(constrained_keys_, index->nodes) == 0) return added;
  }
  size_t offset = 0;
  for (const SourceKey& own : keys) {
    IdSpace& ids = indexes_.at(own.name).ids;
    for (const ImportBatch::Row& row : batch->rows) {
      if (!is_column_key(own)) ids.set(row.key, row.node);  // also frees the reserved id of a rejected row
      else if (const auto& key = batch->row_keys[row.first_key + offset]; row.node != graph::kNoId && !key.is_null())
        ids.set(key, ids.find(key) == graph::kNoId || ids.find(key) == row.node ? row.node : kSeveralNodes);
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
    for (const ImportBatch::Row& row : batch.rows) {
      const graph::Value& key = batch.row_keys[row.first_key + offset];
      if (row.node == graph::kNoId) continue;
      for (const graph::Value& item : key.type() == graph::ValueType::kList ? key.items() : std::span(&key, 1))
        waiting.rows.push_back({row.node, row.line, item});
    }
    if (!source.mapping.of_table) waiting_for_all_.push_back(std::move(waiting));
    else if (indexes_.at(reference.key).unfinished_sources == 0) GRAFT_TRY(link(waiting));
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

void KeyLinker::forget_former_keys() {
  for (auto& [name, index] : indexes_) {
    const auto changed = std::exchange(index.changed_keys, {});
    if (changed.empty()) continue;
    index.ids.forget_nodes([&](graph::NodeId node) { return changed.contains(node); });
    for (const auto& [node, key] : changed)
      if (!key.is_null() && index.ids.find(key) == graph::kNoId) index.ids.set(key, node);
  }
}

void KeyLinker::for_waiting_keys(
    const std::function<void(const ImportSource&, const SourceReference&, const graph::Value&)>& use) const {
  for (const Waiting& waiting : waiting_for_all_)
    for (const Referrer& referrer : waiting.rows)
      if (!referrer.key.is_null()) use(*waiting.source, *waiting.reference, referrer.key);
}

Status KeyLinker::finish_nodes() {
  for (; !waiting_for_all_.empty(); waiting_for_all_.pop_front()) GRAFT_TRY(link(waiting_for_all_.front()));
  return {};
}

Status KeyLinker::link(const Waiting& waiting) {
  const SourceReference& reference = *waiting.reference;
  const Index& index = indexes_.at(reference.key);
  Tally& tally = tally_of(reference);
  ImportBatch batch{.keys = std::make_shared<const std::vector<std::string>>(), .names = {{reference.type}}};
  batch.rows.reserve(waiting.rows.size());
  for (const Referrer& referrer : waiting.rows) {
    const graph::NodeId parent = referenced_node(index, reference, referrer.key);
    if (referrer.key.is_null()) ++tally.null;
    else if (parent == graph::kNoId && tally.unmatched++ == 0)
      tally.first_miss = describe_miss(waiting.source->paths.front(), referrer.line, reference, referrer.key);
    if (parent == graph::kNoId && !referrer.key.is_null() && dangles_) dangles_(reference, referrer.node);
    if (parent != graph::kNoId)
      batch.rows.push_back({.line = referrer.line,
                            .place = static_cast<uint32_t>(batch.rows.size()),
                            .start = reference.reverse ? parent : referrer.node,
                            .end = reference.reverse ? referrer.node : parent});
  }
  const size_t count = batch.rows.size();
  if (count != 0) GRAFT_TRY(add_relationships_(*waiting.source, &batch));
  tally.linked += count - batch.bad.size();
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

void KeyLinker::drop_dangling(const ImportSource& source, const std::string& path, bool rejects, ImportBatch* batch) {
  if (batch->row_keys.empty()) return;
  for (const size_t side : {0U, 1U}) {
    SourceReference reference = source.mapping.references[side];
    const char* const word = side == 0 ? "start" : "end";
    if (!source.mapping.of_table) reference.title = fmt::format("the {}s of {}", word, path);
    Tally& tally = tally_of(reference);
    tally.costs_rows = source.mapping.of_table;
    for (const ImportBatch::Row& row : batch->rows) {
      if ((side == 0 ? row.start : row.end) != graph::kNoId) continue;
      const graph::Value& key = batch->row_keys[row.first_key + side];
      const auto reason = [&] {
        return fmt::format("there is no {} node with the id {}", word,
                           source.mapping.of_table ? describe_row_key(key) : to_text(key));
      };
      if (rejects) batch->reject(row, key.is_null() ? reference.title + " is null" : reason());
      else if (tally.unmatched++ == 0)
        tally.first_miss = source.mapping.of_table ? describe_miss(path, row.line, reference, key)
                                                   : fmt::format("{}:{}: {}", path, row.line, reason());
    }
  }
  std::erase_if(batch->rows, lacks_an_end);
}

Status KeyLinker::check_dangling(bool only_lost_rows) const {
  std::string lines;
  bool costs_rows = false;
  for (const auto& [names, tally] : tallies_) {
    if (tally.unmatched == 0 || (only_lost_rows && !tally.costs_rows)) continue;
    costs_rows = costs_rows || tally.costs_rows;
    lines += escape_controls(fmt::format("{} ({} in all)", abbreviated(tally.first_miss, 1000),
                                         counted(tally.unmatched, "dangling reference"))) +
             '\n';
  }
  if (lines.empty()) return {};
  if (only_lost_rows)
    lines += "To keep a join table's rows without an end, list the table among the \"nodes\" of the mapping.";
  else lines += "To leave out those relationships, give --skip-dangling.";
  if (costs_rows && !only_lost_rows) lines += " A join table with such rows then becomes nodes.";
  if (costs_rows) lines += " To skip and list those rows instead, give --continue-on-error.";
  return Error{ErrorCode::kInvalidArgument, lines};
}

void KeyLinker::report(const std::function<void(const std::string&)>& print,
                       const std::function<void(const std::string&)>& warn) const {
  for (const auto& [names, tally] : tallies_) {
    const auto& [title, parent, type] = names;
    if (!type.empty())
      print(fmt::format("{}: {}{}", title, counted(tally.linked, "relationship"),
                        tally.null == 0 ? "" : fmt::format(", and {} with a null key", counted(tally.null, "row"))));
    if (tally.unmatched != 0)
      warn(fmt::format("{}. No relationship is made for {}.", tally.first_miss,
                       counted(tally.unmatched, "dangling reference")));
  }
}

}  // namespace graft::tools
