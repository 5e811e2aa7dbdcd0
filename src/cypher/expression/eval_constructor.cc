// [a, b], {a: b}, n {.a, b: c, .*}

#include <absl/container/flat_hash_map.h>

#include <algorithm>

#include "cypher/expression/evaluators.h"
#include "cypher/functions/entities.h"
#include "cypher/functions/operators.h"

namespace graft::cypher {

using graph::Map;
using graph::Value;
using graph::ValueType;

namespace {

// Collects the entries of a map. A repeated key replaces the earlier value.
class MapBuilder {
 public:
  // At most this many entries will be added.
  explicit MapBuilder(size_t most) { map_.reserve(most); }
  void put(const std::string& key, Value value) {
    if (map_.size() < kSearched) {
      for (auto& entry : map_) {
        if (entry.first == key) return static_cast<void>(entry.second = std::move(value));
      }
      map_.emplace_back(key, std::move(value));
      return;
    }
    if (places_.empty()) {
      for (size_t i = 0; i < map_.size(); ++i) places_.emplace(map_[i].first, i);
    }
    const auto [at, fresh] = places_.try_emplace(key, map_.size());
    if (!fresh) return static_cast<void>(map_[at->second].second = std::move(value));
    map_.emplace_back(key, std::move(value));
  }
  Map take() { return std::move(map_); }

 private:
  static constexpr size_t kSearched = 32;
  Map map_;
  absl::flat_hash_map<std::string, size_t> places_;
};

// A list or a map of the values of some expressions.
class Constructor final : public Evaluator {
 public:
  // names: the keys of a map; null for a list.
  Constructor(const std::vector<std::string>* names, std::vector<EvaluatorPtr> items)
      : names_(names), items_(std::move(items)) {}
  Value eval(const Frame& frame) override {
    return build([&](size_t i) { return items_[i]->eval(frame); });
  }

  void eval_rows(const Frame& frame, std::span<const uint32_t> rows, Column* out) override {
    constexpr size_t kMaxColumns = 32, kFewRows = 8;
    if (items_.size() > kMaxColumns || rows.size() < kFewRows) return Evaluator::eval_rows(frame, rows, out);
    columns_.resize(items_.size());
    for (size_t i = 0; i < items_.size(); ++i) {
      if (items_[i]->constant() == nullptr) items_[i]->eval_rows(frame, rows, &columns_[i]);
    }
    std::vector<Value>& values = out->set_values();
    values.resize(rows.size());
    for (uint32_t row = 0; row < rows.size(); ++row) {
      QueryContext::tick();
      values[row] = build([&](size_t i) {
        const Value* constant = items_[i]->constant();
        return constant != nullptr ? *constant : columns_[i].take(row);
      });
    }
  }

 private:
  template <class Item>
  Value build(const Item& item) const {
    if (names_ != nullptr) {
      MapBuilder map(names_->size());
      for (size_t i = 0; i < names_->size(); ++i) map.put((*names_)[i], item(i));
      return make_map(map.take());
    }
    graph::List list;
    list.reserve(items_.size());
    for (size_t i = 0; i < items_.size(); ++i) list.push_back(item(i));
    return make_list(std::move(list));
  }

  const std::vector<std::string>* names_;
  std::vector<EvaluatorPtr> items_;
  std::vector<Column> columns_;
};

class MapProjection final : public Evaluator {
 public:
  MapProjection(Compiler& compiler, const Expr& e)
      : names_(e.names), children_(compiler.compile_all(e.children)), all_(e.all_properties) {}

  Value eval(const Frame& frame) override {
    Value subject = children_[0]->eval(frame);
    if (subject.is_null()) return {};
    if (subject.type() != ValueType::kMap && subject.type() != ValueType::kNode &&
        subject.type() != ValueType::kRelationship) {
      throw_type("Map, Node or Relationship", subject);
    }
    const Value all = all_ ? properties_of(frame.context, subject) : Value();
    MapBuilder map(names_.size() + (all_ ? all.as_map().size() : 0));
    if (all_) {
      for (const auto& [key, value] : all.as_map()) map.put(key, value);
    }
    size_t shift = children_.size() - names_.size();  // `names` may have an entry for the subject or not
    for (size_t i = 1 - shift; i < names_.size(); ++i) map.put(names_[i], children_[i + shift]->eval(frame));
    Value made = make_map(map.take());
    frame.context.note_long_in_column(made, frame.batch);
    return made;
  }

 private:
  const std::vector<std::string>& names_;
  std::vector<EvaluatorPtr> children_;
  bool all_;
};

}  // namespace

EvaluatorPtr make_constructor(Compiler& compiler, const Expr& e) {
  if (e.kind == ExprKind::kMapProjection) return std::make_unique<MapProjection>(compiler, e);
  std::vector<EvaluatorPtr> items = compiler.compile_all(e.children);
  // A literal table in a loop is built once.
  const bool constant = std::ranges::all_of(items, [](const EvaluatorPtr& item) {
    return item->constant() != nullptr && item->constant()->depth() < graph::kMaxValueDepth;
  });
  EvaluatorPtr made = std::make_unique<Constructor>(e.kind == ExprKind::kList ? nullptr : &e.names, std::move(items));
  return constant ? make_constant(made->eval(Frame{compiler.context()})) : std::move(made);
}

}  // namespace graft::cypher
