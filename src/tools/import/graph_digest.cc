#include "tools/import/graph_digest.h"

#include <absl/container/flat_hash_map.h>
#include <fmt/core.h>

#include <algorithm>
#include <array>

#include "env/ordered_tasks.h"
#include "graph/history/event.h"
#include "graph/read/block_sequence.h"
#include "tables/progress.h"
#include "tools/formats/cypher_text.h"

namespace graft::tools {
namespace {

Sum128 hash_of_words(const std::array<uint64_t, 4>& words) {
  return hash128({reinterpret_cast<const char*>(words.data()), sizeof words});
}

// Reads stored entities into the form in which they came.
class StoredBatch {
 public:
  StoredBatch(const graph::GraphView& view, std::span<const uint64_t> source_ids)
      : view_(view), source_ids_(source_ids) {
    batch_.keys = keys_;
  }
  const ImportBatch& batch() const { return batch_; }
  size_t bytes() const { return bytes_; }

  void add(graph::EntityRef entity) {
    ImportBatch::Row& row = batch_.rows.emplace_back();
    if (entity.is_node()) {
      row.start = entity.id();
      tokens_ = view_.labels(entity.id());
    } else {
      const graph::RelationshipRecord record = view_.relationship(entity.id());
      row.start = record.start;
      row.end = record.end;
      tokens_.assign(1, record.type);
    }
    for (graph::NodeId* node : {&row.start, &row.end})
      *node = *node < source_ids_.size() ? source_ids_[*node] : graph::kNoId;
    row.names = place_of_names(entity.is_node());
    row.first_value = static_cast<uint32_t>(batch_.values.size());
    for (auto& [key, value] : properties_of(view_, entity)) {
      const auto [place, is_new] = key_places_.try_emplace(key, static_cast<uint32_t>(keys_->size()));
      if (is_new) keys_->push_back(view_.catalog().property_key_name(key));
      bytes_ += sizeof value + value.heap_bytes();
      batch_.value_keys.push_back(place->second);
      batch_.values.push_back(std::move(value));
      ++row.value_count;
    }
  }

 private:
  uint32_t place_of_names(bool labels) {
    const auto [place, is_new] = name_places_.try_emplace(tokens_, static_cast<uint32_t>(batch_.names.size()));
    if (!is_new) return place->second;
    std::vector<std::string>& names = batch_.names.emplace_back();
    for (const uint32_t token : tokens_)
      names.push_back(labels ? view_.catalog().label_name(token) : view_.catalog().type_name(token));
    return place->second;
  }

  const graph::GraphView& view_;
  const std::span<const uint64_t> source_ids_;
  const std::shared_ptr<std::vector<std::string>> keys_ = std::make_shared<std::vector<std::string>>();
  ImportBatch batch_;
  size_t bytes_ = 0;
  std::vector<uint32_t> tokens_;  // of the last entity
  absl::flat_hash_map<std::vector<uint32_t>, uint32_t> name_places_;
  absl::flat_hash_map<graph::PropertyKeyId, uint32_t> key_places_;
};

GraphDigest digest_of_stored(const graph::GraphView& view, std::span<const uint64_t> source_ids,
                             graph::EntityKind entity, const std::vector<uint64_t>& ids) {
  constexpr size_t kBytesAtOnce = size_t{1} << 20;
  GraphDigest digest;
  for (auto id = ids.begin(); id != ids.end();) {
    StoredBatch stored(view, source_ids);
    while (id != ids.end() && stored.bytes() < kBytesAtOnce) stored.add({entity, *id++});
    digest.add({entity, stored.batch()});
  }
  return digest;
}

}  // namespace

GraphDigest::GraphDigest(graph::EntityKind entity, const ImportBatch& batch) {
  const char* const kind = entity == graph::EntityKind::kNode ? "nodes" : "relationships";
  std::vector<Part*> of_names, of_keys;
  std::vector<uint64_t> key_hashes;
  for (std::vector<std::string> names : batch.names) {
    std::ranges::sort(names);
    of_names.push_back(&parts_[fmt::format("{} {}", kind, names.empty() ? "without a label" : cypher_labels(names))]);
  }
  for (const std::string& key : *batch.keys) {
    of_keys.push_back(&parts_[fmt::format("property {} of {}", graph::quoted_name(key), kind)]);
    key_hashes.push_back(checksum64(key));
  }
  std::string bytes;
  for (const ImportBatch::Row& row : batch.rows) {
    Sum128 properties;
    for (size_t at = row.first_value; at < row.first_value + row.value_count; ++at) {
      bytes.clear();
      graph::encode_value(batch.values[at], &bytes);
      const Sum128 hash = hash128(bytes, key_hashes[batch.value_keys[at]]);
      of_keys[batch.value_keys[at]]->add({1, hash});
      properties += hash;
    }
    of_names[row.names]->add({1, hash_of_words({row.start, row.end, properties.low, properties.high})});
  }
}

GraphDigest GraphDigest::of_graph(const graph::GraphView& view, std::span<const uint64_t> source_ids,
                                  env::TaskRunner& pool) {
  constexpr uint64_t kEntitiesPerTask = 4096;
  GraphDigest digest;
  Progress progress("comparing", Progress::Unit::kRows, view.node_count() + view.relationship_count());
  env::OrderedTasks<GraphDigest> tasks(pool);
  for (const graph::EntityKind entity : {graph::EntityKind::kNode, graph::EntityKind::kRelationship}) {
    for (uint64_t next = 0; next != graph::kNoId;) {
      std::vector<uint64_t> ids;
      const auto collect = [&ids](uint64_t id) {
        ids.push_back(id);
        return Status();
      };
      graph::walk_entities(view, entity, graph::kNoToken, kEntitiesPerTask, &next, collect).value();
      progress.advance(ids.size());
      tasks.add([&, entity, own = std::move(ids)] { return digest_of_stored(view, source_ids, entity, own); });
      if (tasks.full()) digest.add(tasks.take());
    }
  }
  while (!tasks.empty()) digest.add(tasks.take());
  return digest;
}

void GraphDigest::add(const GraphDigest& other) {
  for (const auto& [name, part] : other.parts_) parts_[name].add(part);
}

std::vector<std::string> GraphDigest::differences(const GraphDigest& copy) const {
  std::map<std::string, std::array<Part, 2>> both;
  for (const auto& [name, part] : parts_) both[name][0] = part;
  for (const auto& [name, part] : copy.parts_) both[name][1] = part;
  std::vector<std::string> lines;
  for (const auto& [name, sides] : both) {
    if (sides[0].count != sides[1].count)
      lines.push_back(fmt::format("{}: {} in the source, {} in the copy", name, count_text(sides[0].count),
                                  count_text(sides[1].count)));
    else if (sides[0].sum != sides[1].sum) lines.push_back(name + ": as many, but not the same");
  }
  return lines;
}

}  // namespace graft::tools
