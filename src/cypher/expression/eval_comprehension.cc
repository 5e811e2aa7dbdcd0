// [x IN list WHERE p | e], all/any/none/single(x IN list WHERE p), reduce(a = i, x IN list | e), and
// {k: v IN map WHERE p | key: e}

#include <absl/container/flat_hash_map.h>

#include "cypher/expression/accumulator.h"
#include "cypher/expression/evaluators.h"
#include "cypher/functions/operators.h"
#include "cypher/functions/repeated_search.h"

namespace graft::cypher {

using graph::List;
using graph::Value;
using graph::ValueType;

namespace {

class ListComprehension final : public Evaluator {
 public:
  ListComprehension(Compiler& compiler, const Expr& e) : slot_(static_cast<size_t>(e.slot)) {
    list_ = compiler.compile(*e.children[0]);
    if (e.children.size() > 1) predicate_ = compiler.compile_with_local(e.children[1], e.slot);
    if (e.children.size() > 2) projection_ = compiler.compile_with_local(e.children[2], e.slot);
  }

  Value eval(const Frame& frame) override {
    Value list = coerce_to_list(frame.context, list_->eval(frame));
    if (list.is_null()) return {};
    List out;
    if (predicate_ == nullptr) {
      frame.context.room_for(bytes_to_copy(list));
      out.reserve(list.list_size());
    }
    for (size_t i = 0, size = list.list_size(); i < size; ++i) {
      frame.context.tick();
      frame.locals[slot_] = list.list_item(i);
      if (predicate_ != nullptr && truth(predicate_->eval(frame)) != 1) continue;
      if (out.size() == out.capacity()) frame.context.room_for(2 * out.size() * sizeof(Value));
      out.push_back(projection_ == nullptr ? frame.locals[slot_] : projection_->eval(frame));
    }
    Value made = make_list(std::move(out));
    frame.context.note_long(made);
    return made;
  }

 private:
  size_t slot_;
  EvaluatorPtr list_, predicate_, projection_;
};

class MapComprehension final : public Evaluator {
 public:
  MapComprehension(Compiler& compiler, const Expr& e)
      : slot_(e.slot),
        value_slot_(e.slot2),
        source_(compiler.compile(*e.children[0])),
        predicate_(compiler.compile_with_locals(e.children[1], e.slot, e.slot2)),
        key_(compiler.compile_with_locals(e.children[2], e.slot, e.slot2)),
        value_(compiler.compile_with_locals(e.children[3], e.slot, e.slot2)) {}

  Value eval(const Frame& frame) override {
    const bool over_map = value_slot_ != kNoSlot;
    const Value source = over_map ? source_->eval(frame) : coerce_to_list(frame.context, source_->eval(frame));
    if (source.is_null()) return {};
    if (over_map && source.type() != ValueType::kMap) throw_type("Map", source);
    graph::Map entries;
    absl::flat_hash_map<std::string, size_t> places;
    for (size_t i = 0, size = over_map ? source.as_map().size() : source.list_size(); i < size; ++i) {
      frame.context.tick();
      frame.locals[slot_] = over_map ? Value::string(source.as_map()[i].first) : source.list_item(i);
      if (over_map) frame.locals[value_slot_] = source.as_map()[i].second;
      if (predicate_ != nullptr && truth(predicate_->eval(frame)) != 1) continue;
      const Value key = key_->eval(frame);
      if (key.type() != ValueType::kString) throw_type("String", key);
      frame.context.reads(key.as_string().size());
      if (entries.size() == entries.capacity()) frame.context.room_for(4 * entries.size() * sizeof(entries[0]));
      const auto [place, is_new] = places.try_emplace(std::string(key.as_string()), entries.size());
      if (is_new) entries.emplace_back(key.as_string(), Value());
      entries[place->second].second = value_->eval(frame);
    }
    Value made = make_map(std::move(entries));
    frame.context.note_long(made);
    return made;
  }

 private:
  Slot slot_, value_slot_;
  EvaluatorPtr source_, predicate_, key_, value_;
};

class QuantifierTest final : public Evaluator {
 public:
  QuantifierTest(Compiler& compiler, const Expr& e) : kind_(e.kind), slot_(static_cast<size_t>(e.slot)) {
    list_ = compiler.compile(*e.children[0]);
    predicate_ = compiler.compile_with_local(e.children[1], e.slot);
  }

  Value eval(const Frame& frame) override {
    Value list = coerce_to_list(frame.context, list_->eval(frame));
    if (list.is_null()) return {};
    uint64_t trues = 0, unknowns = 0, falses = 0;
    for (size_t i = 0, size = list.list_size(); i < size; ++i) {
      frame.context.tick();
      frame.locals[slot_] = list.list_item(i);
      int t = truth(predicate_->eval(frame));
      ++(t == 1 ? trues : t == 0 ? falses : unknowns);
      if (decided(trues, falses)) break;
    }
    return answer(trues, falses, unknowns);
  }

 private:
  bool decided(uint64_t trues, uint64_t falses) const {
    if (kind_ == ExprKind::kAll) return falses > 0;
    if (kind_ == ExprKind::kSingle) return trues > 1;
    return trues > 0;
  }
  Value answer(uint64_t trues, uint64_t falses, uint64_t unknowns) const {
    if (decided(trues, falses)) return Value::boolean(kind_ == ExprKind::kAny);
    if (unknowns > 0) return {};
    if (kind_ == ExprKind::kSingle) return Value::boolean(trues == 1);
    return Value::boolean(kind_ != ExprKind::kAny);
  }

  ExprKind kind_;
  size_t slot_;
  EvaluatorPtr list_, predicate_;
};

// any(x IN a WHERE x IN b) and none(), where b is a stored list. The answer is the same with the lists exchanged, and a
// long list that stays the same from row to row is searched by its hash table.
class ListOverlap final : public Evaluator {
 public:
  static bool covers(const Expr& e) {
    if ((e.kind != ExprKind::kAny && e.kind != ExprKind::kNone) || e.children[1]->kind != ExprKind::kIn) return false;
    const Expr &item = *e.children[1]->children[0], &list = *e.children[1]->children[1];
    const ExprKind given = e.children[0]->kind;
    const Expr* owner = &list;
    while (owner->kind == ExprKind::kProperty) owner = owner->children[0];
    return (given == ExprKind::kParameter || given == ExprKind::kLiteral || given == ExprKind::kVariable) &&
           item.kind == ExprKind::kVariable && item.slot == e.slot && owner != &list &&
           owner->kind == ExprKind::kVariable && owner->slot != e.slot;
  }

  ListOverlap(Compiler& compiler, const Expr& e)
      : wants_overlap_(e.kind == ExprKind::kAny),
        given_(compiler.compile(*e.children[0])),
        stored_(compiler.compile(*e.children[1]->children[1])),
        as_written_(compiler, e),
        search_(compiler.context()) {}

  Value eval(const Frame& frame) override {
    const Value given = given_->eval(frame);
    if (given.type() != ValueType::kList || given.list_size() <= 1) return as_written_.eval(frame);
    const Value stored = stored_->eval(frame);
    if (stored.type() != ValueType::kList) return as_written_.eval(frame);
    const bool exchanges = stored.list_size() < given.list_size();
    const Value &items = exchanges ? stored : given, &list = exchanges ? given : stored;
    bool is_unknown = false;
    for (size_t i = 0, size = items.list_size(); i < size; ++i) {
      frame.context.tick();
      const int found = truth(search_.contains(items.list_item(i), list));
      if (found == 1) return Value::boolean(wants_overlap_);
      is_unknown |= found != 0;
    }
    return is_unknown ? Value() : Value::boolean(!wants_overlap_);
  }

 private:
  const bool wants_overlap_;
  EvaluatorPtr given_, stored_;
  QuantifierTest as_written_;
  ListSearch search_;
};

class Reduce final : public Evaluator {
 public:
  Reduce(Compiler& compiler, const Expr& e)
      : accumulator_(static_cast<size_t>(e.slot)), variable_(static_cast<size_t>(e.slot2)) {
    initial_ = compiler.compile(*e.children[0]);
    list_ = compiler.compile(*e.children[1]);
    const Expr& step = *e.children[2];
    const bool in_front = step.kind == ExprKind::kAdd && step.children[1]->kind == ExprKind::kVariable &&
                          step.children[1]->slot == e.slot && !may_read(*step.children[0], e.slot);
    if (in_front) {
      front_ = compiler.compile_with_locals(step.children[0], e.slot, e.slot2);
    } else {
      step_ = compiler.compile_step(e, &rounds_);
    }
  }

  Value eval(const Frame& frame) override {
    Value list = coerce_to_list(frame.context, list_->eval(frame));
    if (list.is_null()) return {};
    ++rounds_;
    Value result = initial_->eval(frame);
    if (front_ != nullptr) return add_in_front(frame, list, std::move(result));
    for (size_t i = 0, size = list.list_size(); i < size; ++i) {
      frame.context.tick();
      frame.locals[accumulator_] = Value(std::move(result));  // now the only reference to the value
      frame.locals[variable_] = list.list_item(i);
      result = step_->eval(frame);
    }
    return result;
  }

 private:
  // x + acc: the list is assembled once, at the end.
  Value add_in_front(const Frame& frame, const Value& list, Value result) {
    List pieces;
    for (size_t i = 0, size = list.list_size(); i < size; ++i) {
      frame.context.tick();
      frame.locals[variable_] = list.list_item(i);
      Value piece = front_->eval(frame);
      const bool joins = result.type() == ValueType::kList
                             ? !piece.is_null()
                             : result.type() == ValueType::kString && piece.type() == ValueType::kString;
      if (joins) {
        pieces.push_back(std::move(piece));
      } else {
        result = add(piece, join(frame.context, &pieces, std::move(result)));
      }
    }
    return join(frame.context, &pieces, std::move(result));
  }

  // Joins the pieces, the last one first, with what follows them.
  static Value join(QueryContext& context, List* pieces, Value behind) {
    if (pieces->empty()) return behind;
    Value out = behind.type() == ValueType::kList ? Value::list({}) : Value::string("");
    pieces->insert(pieces->begin(), std::move(behind));
    for (auto piece = pieces->rbegin(); piece != pieces->rend(); ++piece) {
      context.tick();
      if (!add_in_place(context, &out, *piece)) out = add(out, *piece);
    }
    pieces->clear();
    return out;
  }

  size_t accumulator_, variable_;
  uint64_t rounds_ = 0;
  EvaluatorPtr initial_, list_, step_;
  EvaluatorPtr front_;  // x, where the step is x + accumulator
};

// allReduce(a = i, x IN list | e, p): whether p holds after each step.
class AllReduce final : public Evaluator {
 public:
  AllReduce(Compiler& compiler, const Expr& e)
      : accumulator_(static_cast<size_t>(e.slot)),
        variable_(static_cast<size_t>(e.slot2)),
        initial_(compiler.compile(*e.children[0])),
        list_(compiler.compile(*e.children[1])),
        step_(compiler.compile_with_locals(e.children[2], e.slot, e.slot2)),
        predicate_(compiler.compile_with_locals(e.children[3], e.slot, e.slot2)) {}

  Value eval(const Frame& frame) override {
    const Value list = coerce_to_list(frame.context, list_->eval(frame));
    if (list.is_null()) return {};
    frame.locals[accumulator_] = initial_->eval(frame);
    bool unknown = false;
    for (size_t i = 0, size = list.list_size(); i < size; ++i) {
      frame.context.tick();
      frame.locals[variable_] = list.list_item(i);
      frame.locals[accumulator_] = step_->eval(frame);
      const int holds = truth(predicate_->eval(frame));
      if (holds == 0) return Value::boolean(false);
      unknown |= holds != 1;
    }
    return unknown ? Value() : Value::boolean(true);
  }

 private:
  size_t accumulator_, variable_;
  EvaluatorPtr initial_, list_, step_, predicate_;
};

}  // namespace

EvaluatorPtr make_comprehension(Compiler& compiler, const Expr& e) {
  switch (e.kind) {
    case ExprKind::kMapComprehension: return std::make_unique<MapComprehension>(compiler, e);
    case ExprKind::kListComprehension: return std::make_unique<ListComprehension>(compiler, e);
    case ExprKind::kReduce:
      if (e.children.size() > 3) return std::make_unique<AllReduce>(compiler, e);
      return std::make_unique<Reduce>(compiler, e);
    default:
      if (ListOverlap::covers(e) && !compiler.context().options().row_by_row)
        return std::make_unique<ListOverlap>(compiler, e);
      return std::make_unique<QuantifierTest>(compiler, e);
  }
}

}  // namespace graft::cypher
