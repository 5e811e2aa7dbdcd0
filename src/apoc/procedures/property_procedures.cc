// apoc.meta.nodeTypeProperties and relTypeProperties. As in APOC, the nodes of each label are sampled in turn, so a
// node is observed once for each of its labels, and a property is mandatory only if a constraint says so.
#include <algorithm>
#include <map>
#include <tuple>

#include "apoc/procedures/support.h"
#include "cypher/procedures/graph_summary.h"
#include "graph/read/proven_rules.h"
#include "graph/value/nested_value.h"

namespace graft::cypher {
namespace {

using graph::EntityKind;
using graph::NodeId;
using graph::Value;
using graph::ValueType;

std::string java_type_name(const Value& v) {
  if (is_nested(v)) return std::string(graph::type_name(v.type()));
  if (v.type() == ValueType::kList) return (v.list_size() == 0 ? "String" : java_type_name(v.list_item(0))) + "Array";
  if (v.type() == ValueType::kBytes) return "ByteArray";
  return v.type() == ValueType::kInteger ? "Long"
         : v.type() == ValueType::kFloat ? "Double"
                                         : std::string(graph::type_name(v.type()));
}

template <class Texts>
Value list_of_texts(const Texts& texts) {
  graph::List list;
  for (const std::string& text : texts) list.push_back(Value::string(text));
  return Value::list(std::move(list));
}

class PropertyObservations {
 public:
  void add(const graph::PropertyList& properties) {
    WorkMeter::steps(properties.size());
    ++total_;
    for (const auto& [key, value] : properties) {
      ++properties_[key].count;
      properties_[key].types.insert(java_type_name(value));
    }
  }

  // A row for each property, or one with nulls, each beginning with `head`.
  void append(const graph::Catalog& catalog, EntityKind entity, const std::vector<uint32_t>& tokens, const Row& head,
              std::vector<Row>* rows) const {
    const auto add_row = [&](Value name, Value types, bool mandatory, uint64_t count) {
      Row& row = rows->emplace_back(head);
      row.insert(row.end(), {std::move(name), std::move(types), Value::boolean(mandatory), count_value(count),
                             count_value(total_)});
    };
    for (const auto& property : properties_) {
      WorkMeter::steps(catalog.constraints().size() + 1);
      const bool mandatory = std::ranges::any_of(catalog.constraints(), [&](const graph::ConstraintDefinition& c) {
        if (!graph::is_proven(catalog, c)) return false;
        return (c.kind == graph::ConstraintKind::kExists || c.kind == graph::ConstraintKind::kKey) &&
               c.entity == entity && std::ranges::count(tokens, c.label_or_type) > 0 &&
               std::ranges::count(c.keys, property.first) > 0;
      });
      add_row(Value::string(catalog.property_key_name(property.first)), list_of_texts(property.second.types), mandatory,
              property.second.count);
    }
    if (properties_.empty()) add_row(Value(), Value(), false, 0);
  }

 private:
  struct Property {
    uint64_t count = 0;
    std::set<std::string> types;
  };
  uint64_t total_ = 0;
  std::map<graph::PropertyKeyId, Property> properties_;
};

void for_each_sampled_node(const ProcedureCall& call, const SummaryConfig& config,
                           const std::function<void(NodeId)>& visit) {
  call.query.refuse_briefly();
  const graph::GraphView& view = *call.caller.view;
  for (const std::string& name : view.catalog().labels()) {
    const auto label = view.catalog().label(name);
    if (!label || !config.wants_label(name)) continue;
    const uint64_t step = std::max<uint64_t>(1, view.node_count(*label) / config.sample);
    const auto cursor = view.scan_nodes(*label);
    NodeId some[256];
    uint64_t at = 0;
    for (size_t n = cursor->next(some); n > 0; n = cursor->next(some)) {
      for (const NodeId node : std::span(some, n)) {
        call.query.tick();
        if (at++ % step == 0) visit(node);
      }
    }
  }
}

std::set<std::string> sorted_label_names(const graph::Catalog& catalog, const std::vector<graph::LabelId>& labels) {
  std::set<std::string> names;
  for (const graph::LabelId label : labels) names.insert(catalog.label_name(label));
  return names;
}

std::unique_ptr<ProcedureRows> apoc_node_type_properties(const ProcedureCall& call) {
  const graph::GraphView& view = *call.caller.view;
  const SummaryConfig config(call.arguments[0]);
  const auto has_any = [&](NodeId node, const std::set<std::string>& types) {
    WorkMeter::steps(types.size());
    return std::ranges::any_of(types, [&](const std::string& name) {
      const auto type = view.catalog().type(name);
      return type && view.degree(node, graph::Direction::kBoth, std::span(&*type, 1)) > 0;
    });
  };
  std::map<std::vector<graph::LabelId>, PropertyObservations> seen;
  for_each_sampled_node(call, config, [&](NodeId node) {
    if (has_any(node, config.exclude_types) || (!config.include_types.empty() && !has_any(node, config.include_types)))
      return;
    seen[view.labels(node)].add(view.node_properties(node));
  });
  std::vector<Row> rows;
  for (const auto& [labels, observations] : seen) {
    const std::set<std::string> names = sorted_label_names(view.catalog(), labels);
    std::string type;
    for (const std::string& name : names) type += ":`" + name + "`";
    observations.append(view.catalog(), EntityKind::kNode, labels, {Value::string(type), list_of_texts(names)}, &rows);
  }
  return make_rows(std::move(rows));
}

std::unique_ptr<ProcedureRows> apoc_relationship_type_properties(const ProcedureCall& call) {
  const graph::GraphView& view = *call.caller.view;
  const graph::Catalog& catalog = view.catalog();
  const SummaryConfig config(call.arguments[0]);
  using Labels = std::vector<graph::LabelId>;
  std::map<std::tuple<graph::TypeId, Labels, Labels>, PropertyObservations> seen;
  graph::NeighbourCursor cursor;
  for_each_sampled_node(call, config, [&](NodeId node) {
    view.expand(node, graph::Direction::kOutgoing, {}, &cursor);
    for (graph::NeighbourRun run; cursor.next(&run);) {
      if (!config.wants_type(catalog.type_name(run.type))) continue;
      for (uint32_t i = 0; i < run.count; ++i) {
        call.query.tick();
        seen[{run.type, view.labels(node), view.labels(run.neighbour(i))}].add(
            view.relationship_properties(run.relationship(i)));
      }
    }
  });
  std::vector<Row> rows;
  for (const auto& [key, observations] : seen) {
    const auto& [type, start, end] = key;
    const Row head = {Value::string(":`" + catalog.type_name(type) + "`"),
                      list_of_texts(sorted_label_names(catalog, start)),
                      list_of_texts(sorted_label_names(catalog, end))};
    observations.append(catalog, EntityKind::kRelationship, {type}, head, &rows);
  }
  return make_rows(std::move(rows));
}

}  // namespace

void add_apoc_property_procedures(ProcedureRegistry& r) {
  const ProcedureInput config{"config", "MAP", Value::map({})};
  const auto with_property = [](std::vector<ProcedureOutput> outputs) {
    outputs.insert(outputs.end(), {{"propertyName", "STRING"},
                                   {"propertyTypes", "LIST<STRING>"},
                                   {"mandatory", "BOOLEAN"},
                                   {"propertyObservations", "INTEGER"},
                                   {"totalObservations", "INTEGER"}});
    return outputs;
  };
  r.add_reading("apoc.meta.nodeTypeProperties", {config},
                with_property({{"nodeType", "STRING"}, {"nodeLabels", "LIST<STRING>"}}),
                "The properties of each set of labels, from a sample.", apoc_node_type_properties);
  r.add_reading(
      "apoc.meta.relTypeProperties", {config},
      with_property(
          {{"relType", "STRING"}, {"sourceNodeLabels", "LIST<STRING>"}, {"targetNodeLabels", "LIST<STRING>"}}),
      "The properties of each relationship type between two sets of labels, from a sample.",
      apoc_relationship_type_properties);
}

}  // namespace graft::cypher
