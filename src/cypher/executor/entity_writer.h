#pragma once

// Writes entities from expressions, for CREATE, MERGE and SET.

#include <memory>
#include <optional>
#include <vector>

#include <absl/container/flat_hash_map.h>

#include "cypher/executor/increment.h"
#include "cypher/executor/set_target.h"
#include "cypher/expression/evaluator.h"
#include "cypher/functions/entities.h"
#include "cypher/functions/stored_values.h"
#include "cypher/plan/plan.h"

namespace graft::cypher {

class Executor;

// The keys of the maps that a statement stores: most rows have the same ones.
class PropertyKeys {
 public:
  LateToken& token(std::string_view name);  // valid until the next call

 private:
  absl::flat_hash_map<std::string_view, std::unique_ptr<LateToken>> tokens_;
  std::unique_ptr<LateToken> other_;
};

// Labels named in the query and labels computed by expressions (a string or a list of strings).
class LabelNames {
 public:
  LabelNames(Executor& executor, QueryContext& context, const std::vector<std::string>& names,
             const std::vector<Expr*>& dynamic);
  std::vector<graph::LabelId> make(const Frame& frame);  // created where missing
  std::vector<graph::LabelId> find(const Frame& frame);  // without those that do not exist

 private:
  template <class F>
  std::vector<graph::LabelId> collect(const Frame& frame, F&& id);
  std::vector<LateToken> names_;
  std::vector<EvaluatorPtr> dynamic_;
};

// Creates the nodes and relationships of a CREATE, or of a MERGE without a match. Sets the row's columns in *batch.
class PatternCreator {
 public:
  // merge: a null property is an error.
  PatternCreator(Executor& executor, QueryContext& context, const std::vector<CreateNodeItem>& nodes,
                 const std::vector<CreateRelationshipItem>& relationships, bool merge);
  void create(Batch* batch, uint32_t row);

 private:
  // Either the entries of a map that is written out, which then need not be built for each row, or any other map.
  struct Properties {
    std::vector<std::pair<LateToken, EvaluatorPtr>> entries;
    EvaluatorPtr map;
  };
  struct NodeItem {
    const CreateNodeItem* item;
    LabelNames labels;
    Properties properties;
  };
  struct RelationshipItem {
    const CreateRelationshipItem* item;
    LateToken type;
    EvaluatorPtr dynamic_type;
    Properties properties;
  };
  Properties compile_properties(const Expr* map) const;
  graph::PropertyList properties(const Frame& frame, Properties& source);
  graph::PropertyList properties_in(const graph::Value& map);
  void check_mergeable(const std::string& key, const graph::Value& value) const;
  void check_found_again(const graph::PropertyList& stored) const;
  void create_relationship(const Frame& frame, RelationshipItem& item, Batch* batch, uint32_t row);
  graph::TypeId type_of(const Frame& frame, RelationshipItem& item) const;
  graph::NodeId end_of(const Batch& batch, uint32_t row, Slot slot) const;

  Executor& executor_;
  QueryContext& context_;
  bool merge_;
  std::vector<NodeItem> nodes_;
  std::vector<RelationshipItem> relationships_;
  PropertyKeys keys_;
};

// Items of SET and REMOVE, applied to one row in order.
class SetWriter {
 public:
  // remove: removes labels (REMOVE n:Label) instead of adding them.
  SetWriter(Executor& executor, QueryContext& context, const std::vector<SetItem>& items, bool remove = false);
  void apply(const Batch& batch, uint32_t row);
  // The same, but may leave a part of the work to the call for `next_row`, which has to follow.
  void apply_before(const Batch& batch, uint32_t row, uint32_t next_row);
  void forget_unfinished() { labels_.clear(); }  // after a row has failed
  void prefetch(const Batch& batch);  // reads the pages of the properties that the rows will change from the disk
  bool empty() const { return items_.empty(); }

 private:
  struct Item {
    const SetItem* item;
    SetTarget target;
    EvaluatorPtr key, value;
    LabelNames labels;
    LateToken property;
    std::optional<std::unique_ptr<Increment>> increment{};  // compiled at its first use; null: the item is none
  };
  Increment::Sum evaluate(const Frame& frame, const graph::Value& entity, Item& item);
  void change_inside(const Frame& frame, const SetTarget::Place& place, Item& item);
  void increment(const graph::Value& entity, graph::PropertyKeyId key, const Increment::Sum& sum);
  size_t set_together(const Frame& frame, const graph::Value& entity, size_t first);
  void set_dynamic(const graph::Value& entity, const graph::Value& key, const graph::Value& value);
  void set_property(const graph::Value& entity, LateToken& key, const graph::Value& value);
  void set_properties(const graph::Value& entity, const graph::Value& map, bool replace);
  void set_labels(const Frame& frame, const graph::Value& entity, Item& item);
  void write(const graph::Value& entity, graph::PropertyKeyId key, const graph::Value& value);

  Executor& executor_;
  QueryContext& context_;
  const std::vector<SetItem>& set_items_;
  bool remove_;
  std::vector<Item> items_;
  bool gathers_labels_ = false;         // the next row has the same node
  std::vector<graph::LabelId> labels_;  // that have been gathered
  PropertyKeys keys_;
};

}  // namespace graft::cypher
