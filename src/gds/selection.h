#pragma once

// The part of a projection that one call works on: some labels, some types, perhaps a weight. Its nodes are numbered
// from 0. Throws QueryError.

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "gds/catalog.h"

namespace graft::cypher::gds {

enum class Weights : uint8_t { kNone, kNotNegative, kNegativeAsZero, kAny };

class Selection {
 public:
  struct Choice {
    Names labels{std::string(kEverything)}, types{std::string(kEverything)};
    std::string weight;  // empty: none
    Weights weights = Weights::kNotNegative;
    bool operator==(const Choice&) const = default;
  };
  // `source` is given if the projection was made for this call alone. Node properties are then read from that view.
  Selection(QueryContext& query, SharedProjection projection, Choice choice,
            std::optional<graph::GraphView> source = {});

  QueryContext& query() const { return query_; }
  bool is_for_one_call() const { return source_.has_value(); }
  bool is_same(const Selection& other) const { return projection_ == other.projection_ && choice_ == other.choice_; }
  const Projection& projection() const { return *projection_; }
  Node nodes() const { return static_cast<Node>(ids().size()); }
  uint64_t relationships() const;  // an upper bound
  std::span<const uint64_t> ids() const { return all_ ? *projection_->ids : ids_; }
  Value id(Node node) const { return count_value(ids()[node]); }
  Node node(uint64_t id, std::string_view key) const;  // key: of the configuration, for the error
  std::vector<Node> node_set(std::span<const uint64_t> ids, std::string_view key) const;  // sorted, each once
  Node in_projection(Node node) const { return all_ ? node : kept_[node]; }
  Names labels() const;
  std::vector<bool> with_label(const std::string& name) const;  // by node
  std::span<const ProjectedType* const> types() const { return types_; }
  Selection of_type(const std::string& name) const { return {query_, projection_, {choice_.labels, {name}}}; }

  bool weighted() const { return !choice_.weight.empty(); }
  Names directed_types() const;
  bool undirected() const { return directed_types().empty(); }
  // The returned graphs stay valid for the lifetime of the selection.
  algorithms::Graph outgoing(algorithms::Workers& workers);
  algorithms::Graph incoming(algorithms::Workers& workers);
  algorithms::Graph both_ways(algorithms::Workers& workers);  // undirected

  std::shared_ptr<const Column> property(const std::string& name) const;
  // Like property(), but throws unless every node has a value and all lists have the same length.
  std::shared_ptr<const Column> complete_property(const std::string& name) const;
  Column for_projection(Column values, const std::vector<bool>& omitted) const;  // omitted: by node, or empty

 private:
  algorithms::Graph derived(std::string_view kind, const std::function<Adjacency()>& make);
  bool check_weights(const algorithms::Graph& graph) const;  // returns whether any weight is negative

  QueryContext& query_;
  const SharedProjection projection_;
  const Choice choice_;
  const std::optional<graph::GraphView> source_;
  const std::vector<const ProjectedLabel*> labels_;
  const std::vector<const ProjectedType*> types_;
  bool all_ = true;
  std::vector<Node> kept_;
  std::vector<uint64_t> ids_;
  std::optional<algorithms::Graph> outgoing_;
  std::vector<std::shared_ptr<const Adjacency>> held_;
};

}  // namespace graft::cypher::gds
