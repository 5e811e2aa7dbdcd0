#include "cypher/procedures/graph_summary.h"

#include <algorithm>

#include "cypher/runtime/query_context.h"

namespace graft::cypher {
namespace {

using graph::GraphView;
using graph::Value;
using graph::ValueType;

constexpr uint64_t kRelationshipsPerNode = 10;  // of the sample's size

void add_names(const Value& config, const char* key, std::set<std::string>* names) {
  const Value* given = config.find(key);
  if (given == nullptr || given->is_null()) return;
  const bool list = given->type() == ValueType::kList;
  if (!list || std::any_of(given->as_list().begin(), given->as_list().end(),
                           [](const Value& v) { return v.type() != ValueType::kString; }))
    throw_error(ErrorCode::kArgument, std::string(key) + " must be a list of strings");
  for (const Value& name : given->as_list()) {
    WorkMeter::steps(name.as_string().size());
    names->emplace(name.as_string());
  }
}

// Which types the values of each property have, and how often.
class PropertyTally {
 public:
  void add(const graph::PropertyList& properties) {
    WorkMeter::steps(properties.size());
    for (const auto& [key, value] : properties) ++seen_[key][value.type()];
  }
  GraphSummary::PropertyTypes types(const graph::Catalog& catalog) const {
    GraphSummary::PropertyTypes out;
    for (const auto& [key, types] : seen_) {
      auto most = std::max_element(types.begin(), types.end(),
                                   [](const auto& a, const auto& b) { return a.second < b.second; });
      out.emplace(catalog.property_key_name(key), most->first);
    }
    return out;
  }

 private:
  std::map<graph::PropertyKeyId, std::map<ValueType, uint64_t>> seen_;
};

// Takes every n-th of `all`, so that about `wanted` are taken.
class EvenSample {
 public:
  EvenSample(uint64_t all, uint64_t wanted) : step_(std::max<uint64_t>(1, all / std::max<uint64_t>(1, wanted))) {}
  bool takes_next() { return at_++ % step_ == 0; }

 private:
  const uint64_t step_;
  uint64_t at_ = 0;
};

class Summarizer {
 public:
  Summarizer(const ProcedureCall& call, const SummaryConfig& config)
      : context_(call.query), view_(*call.caller.view), catalog_(view_.catalog()), config_(config) {}

  GraphSummary run() {
    GraphSummary summary;
    for (const std::string& name : catalog_.labels()) {
      const graph::LabelId id = *catalog_.label(name);
      if (config_.wants_label(name) && view_.node_count(id) > 0) summary.labels.emplace(name, label(id));
    }
    for (const std::string& name : catalog_.types()) {
      const graph::TypeId id = *catalog_.type(name);
      if (config_.wants_type(name) && view_.relationship_count(id) > 0) summary.types.emplace(name, type(id));
    }
    return summary;
  }

 private:
  GraphSummary::Label label(graph::LabelId id) {
    GraphSummary::Label out{id, view_.node_count(id), {}, {}};
    PropertyTally properties;
    std::set<graph::LabelId> others;
    EvenSample sample(out.count, config_.sample);
    const auto cursor = view_.scan_nodes(id);
    graph::NodeId some[256];
    while (size_t n = cursor->next(some)) {
      context_.tick();
      for (size_t i = 0; i < n; ++i) {
        if (!sample.takes_next()) continue;
        context_.tick();
        properties.add(view_.node_properties(some[i]));
        for (graph::LabelId other : view_.labels(some[i])) others.insert(other);
      }
    }
    WorkMeter::steps(others.size());
    others.erase(id);
    for (graph::LabelId other : others) out.others.insert(catalog_.label_name(other));
    out.properties = properties.types(catalog_);
    return out;
  }

  GraphSummary::Type type(graph::TypeId id) {
    GraphSummary::Type out{id, view_.relationship_count(id), {}, {}};
    PropertyTally properties;
    std::set<std::pair<graph::LabelId, graph::LabelId>> ends;
    EvenSample sample(out.count, config_.sample * kRelationshipsPerNode);
    const auto cursor = view_.scan_relationships(id);
    graph::RelationshipCursor::Item some[256];
    while (size_t n = cursor->next(some)) {
      context_.tick();
      for (size_t i = 0; i < n; ++i) {
        if (!sample.takes_next()) continue;
        context_.tick();
        properties.add(view_.relationship_properties(some[i].id));
        const std::vector<graph::LabelId> end_labels = view_.labels(some[i].end);
        for (graph::LabelId start : view_.labels(some[i].start)) {
          WorkMeter::steps(end_labels.size());
          for (graph::LabelId end : end_labels) ends.emplace(start, end);
        }
      }
    }
    for (const auto& [start, end] : ends) {
      context_.tick();
      const std::string &from = catalog_.label_name(start), &to = catalog_.label_name(end);
      if (config_.wants_label(from) && config_.wants_label(to)) out.ends[from].insert(to);
    }
    out.properties = properties.types(catalog_);
    return out;
  }

  QueryContext& context_;
  const GraphView& view_;
  const graph::Catalog& catalog_;
  const SummaryConfig& config_;
};

}  // namespace

SummaryConfig::SummaryConfig(const Value& config) {
  for (const char* key : {"includeLabels", "labels"}) add_names(config, key, &include_labels);
  for (const char* key : {"includeRels", "rels"}) add_names(config, key, &include_types);
  for (const char* key : {"excludeLabels", "excludes"}) add_names(config, key, &exclude_labels);
  for (const char* key : {"excludeRels", "excludes"}) add_names(config, key, &exclude_types);
  const Value* size = config.find("sample");
  if (size == nullptr || size->is_null()) return;
  if (size->type() != ValueType::kInteger) throw_error(ErrorCode::kArgument, "sample must be an integer");
  // APOC reads everything for a number below 1.
  constexpr uint64_t kEverything = uint64_t{1} << 48;
  sample = size->as_integer() < 1 ? kEverything : std::min(kEverything, static_cast<uint64_t>(size->as_integer()));
}

EndCounts count_ends(const ProcedureCall& call, graph::TypeId type, const std::vector<std::string>& labels) {
  const GraphView& view = *call.caller.view;
  EndCounts out;
  if (view.everything().relationship_count(type) >= labels.size()) {
    for (const std::string& name : labels) {
      call.query.tick();
      const graph::LabelId label = *view.catalog().label(name);
      if (const uint64_t n = view.relationship_count(label, type, graph::Direction::kOutgoing)) out.starts[label] = n;
      if (const uint64_t n = view.relationship_count(label, type, graph::Direction::kIncoming)) out.ends[label] = n;
    }
    return out;
  }
  const auto cursor = view.scan_relationships(type);
  graph::RelationshipCursor::Item some[256];
  while (const size_t n = cursor->next(some)) {
    for (size_t i = 0; i < n; ++i) {
      call.query.tick();
      for (graph::LabelId label : view.labels(some[i].start)) ++out.starts[label];
      for (graph::LabelId label : view.labels(some[i].end)) ++out.ends[label];
    }
  }
  return out;
}

GraphSummary summarize_graph(const ProcedureCall& call, const SummaryConfig& config) {
  call.query.refuse_briefly();
  return Summarizer(call, config).run();
}

}  // namespace graft::cypher
