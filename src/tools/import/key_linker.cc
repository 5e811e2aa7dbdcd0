#include "tools/import/key_linker.h"

#include <fmt/core.h>

#include "tables/progress.h"
#include "tables/row_keys.h"

namespace graft::tools {
namespace {

// Stands in an index for a key that several rows have. SQLite and mappings can reference columns that are not unique.
constexpr graph::NodeId kSeveralNodes = graph::kNoId - 1;

}  // namespace

KeyLinker::KeyLinker(const std::vector<ImportSource>& sources, AddRelationships add) : add_(std::move(add)) {
  for (const ImportSource& source : sources)
    for (const SourceKey& key : source.keys) ++indexes_[key.index].unfinished_sources;
}

Status KeyLinker::add_nodes(const ImportSource& source, const ImportBatch& batch) {
  size_t offset = 0;
  for (const SourceKey& own : source.keys) {
    IdSpace& nodes = indexes_.at(own.index).nodes;
    for (const ImportBatch::Row& row : batch.rows)
      if (const graph::Value& key = batch.row_keys[row.first_key + offset]; row.node != graph::kNoId && !key.is_null())
        nodes.set(key, nodes.find(key) == graph::kNoId ? row.node : kSeveralNodes);
    ++offset;
  }
  for (const SourceReference& reference : source.references) {
    Waiting waiting{&source, &reference};
    waiting.rows.reserve(batch.rows.size());
    for (const ImportBatch::Row& row : batch.rows)
      if (row.node != graph::kNoId)
        waiting.rows.push_back({row.node, row.line, batch.row_keys[row.first_key + offset]});
    if (indexes_.at(reference.index).unfinished_sources == 0) GRAFT_TRY(link(waiting));
    else waiting_[reference.index].push_back(std::move(waiting));
    ++offset;
  }
  return {};
}

Status KeyLinker::finish(const ImportSource& source) {
  for (const SourceKey& key : source.keys) {
    if (--indexes_.at(key.index).unfinished_sources != 0) continue;
    std::deque<Waiting>& queue = waiting_[key.index];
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

graph::NodeId KeyLinker::look_up(const Index& index, const graph::Value& key, Tally* tally) {
  GRAFT_CHECK(index.unfinished_sources == 0);
  if (key.is_null()) {
    ++tally->null;
    return graph::kNoId;
  }
  const graph::NodeId node = index.nodes.find(key);
  if (node != graph::kNoId && node != kSeveralNodes) return node;
  if (tally->unmatched++ == 0) tally->first_unmatched = describe_row_key(key);
  return graph::kNoId;
}

Status KeyLinker::link(const Waiting& waiting) {
  const SourceReference& reference = *waiting.reference;
  const Index& index = indexes_.at(reference.index);
  Tally& tally = tally_of(reference);
  ImportBatch batch{.keys = std::make_shared<const std::vector<std::string>>(), .names = {{reference.type}}};
  batch.rows.reserve(waiting.rows.size());
  for (const Referrer& referrer : waiting.rows) {
    const graph::NodeId parent = look_up(index, referrer.key, &tally);
    if (parent == graph::kNoId) continue;
    batch.rows.push_back({.line = referrer.line,
                          .place = static_cast<uint32_t>(batch.rows.size()),
                          .start = reference.reverse ? parent : referrer.node,
                          .end = reference.reverse ? referrer.node : parent});
  }
  if (!batch.rows.empty()) GRAFT_TRY(add_(*waiting.source, &batch));
  tally.linked += batch.rows.size() - batch.bad.size();
  return {};
}

void KeyLinker::find_ends(const ImportSource& source, ImportBatch* batch) {
  GRAFT_CHECK(source.keys.empty() && source.references.size() == 2);
  for (size_t side = 0; side < 2; ++side) {
    const Index& index = indexes_.at(source.references[side].index);
    Tally& tally = tally_of(source.references[side]);
    for (ImportBatch::Row& row : batch->rows)
      (side == 0 ? row.start : row.end) = look_up(index, batch->row_keys[row.first_key + side], &tally);
  }
  std::erase_if(batch->rows,
                [](const ImportBatch::Row& row) { return row.start == graph::kNoId || row.end == graph::kNoId; });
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
