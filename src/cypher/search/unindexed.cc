#include "cypher/search/unindexed.h"

#include <algorithm>
#include <array>
#include <span>

#include "graph/search/dictionary_words.h"
#include "graph/search/search_options.h"

namespace graft::cypher {

namespace {

constexpr size_t kScannedAtOnce = 256;

void scan_labelled(const graph::GraphView& view, std::span<const graph::LabelId> labels,
                   const std::function<void(uint64_t)>& visit) {
  std::array<graph::NodeId, kScannedAtOnce> ids{};
  for (size_t i = 0; i < labels.size(); ++i) {
    const auto cursor = view.scan_nodes(labels[i]);
    while (const size_t n = cursor->next(ids)) {
      for (const graph::NodeId id : std::span(ids).first(n)) {
        WorkMeter::steps(1 + i);
        if (std::ranges::none_of(labels.first(i), [&](graph::LabelId seen) { return view.has_label(id, seen); }))
          visit(id);
      }
    }
  }
}

void scan_typed(const graph::GraphView& view, std::span<const graph::TypeId> types,
                const std::function<void(uint64_t)>& visit) {
  std::array<graph::RelationshipCursor::Item, kScannedAtOnce> items{};
  for (size_t i = 0; i < types.size(); ++i) {
    if (std::ranges::count(types.first(i), types[i]) > 0) continue;
    const auto cursor = view.scan_relationships(types[i]);
    while (const size_t n = cursor->next(items))
      for (const auto& item : std::span(items).first(n)) visit(item.id);
  }
}

}  // namespace

void scan_indexed_properties(QueryContext& context, const graph::IndexDefinition& index,
                             const std::function<void(uint64_t, size_t, const graph::Value&)>& visit) {
  context.refuse_briefly();
  const graph::GraphView& view = context.view();
  const bool nodes = index.entity == graph::EntityKind::kNode;
  const auto visit_entity = [&](uint64_t id) {
    for (size_t field = 0; field < index.keys.size(); ++field) {
      const graph::PropertyKeyId key = index.keys[field];
      const graph::Value value = nodes ? view.node_property(id, key) : view.relationship_property(id, key);
      WorkMeter::steps(1 + value.heap_bytes() / 8);
      visit(id, field, value);
    }
  };
  if (nodes) scan_labelled(view, index.labels_or_types, visit_entity);
  else scan_typed(view, index.labels_or_types, visit_entity);
}

ScannedPostings::ScannedPostings(QueryContext& context, const graph::IndexDefinition& index,
                                 const std::function<bool(std::string_view)>& wanted)
    : memory_(context), fields_(index.keys.size()) {
  const graph::TextAnalyzer& analyzer = graph::analyzer_of(index);
  scan_indexed_properties(context, index, [&](uint64_t id, size_t number, const graph::Value& value) {
    if (!graph::is_text(value)) return;
    const std::vector<graph::TextToken> tokens = graph::tokens_of(analyzer, value);
    const uint32_t length = graph::word_count(analyzer, value, tokens);
    Field& field = fields_[number];
    memory_.charge(sizeof(id));
    field.documents.push_back(id);
    field.statistics.documents += tokens.empty() ? 0 : 1;
    field.statistics.words += length;
    for (const graph::TextToken& token : tokens) {
      if (!wanted(token.term)) continue;
      std::vector<graph::FulltextPosting>& postings = field.postings[token.term];
      if (postings.empty() || postings.back().id != id) {
        memory_.charge(sizeof(graph::FulltextPosting));
        postings.push_back({.id = id, .length = length});
      }
      memory_.charge(sizeof(token.position));
      ++postings.back().frequency;
      postings.back().positions.push_back(token.position);
    }
  });
  for (Field& field : fields_) {  // they were scanned label by label
    std::ranges::sort(field.documents);
    for (auto& [term, postings] : field.postings) std::ranges::sort(postings, {}, &graph::FulltextPosting::id);
  }
}

void ScannedPostings::postings(uint8_t field, std::string_view term, bool,
                               const std::function<bool(const graph::FulltextPosting&)>& visit) const {
  const auto found = fields_[field].postings.find(term);
  if (found == fields_[field].postings.end()) return;
  for (const graph::FulltextPosting& posting : found->second)
    if (!visit(posting)) return;
}

void ScannedPostings::documents(uint8_t field, const std::function<bool(uint64_t)>& visit) const {
  for (const uint64_t id : fields_[field].documents)
    if (!visit(id)) return;
}

void ScannedPostings::terms(uint8_t field, std::string_view from,
                            const std::function<bool(std::string_view)>& visit) const {
  const auto& postings = fields_[field].postings;
  for (auto at = postings.lower_bound(from); at != postings.end(); ++at)
    if (!visit(at->first)) return;
}

}  // namespace graft::cypher
