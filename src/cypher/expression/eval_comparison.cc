// = <> < <= > >= IN

#include <absl/container/inlined_vector.h>

#include <algorithm>

#include "cypher/expression/evaluators.h"
#include "cypher/expression/kernels.h"
#include "cypher/expression/shared_list.h"
#include "cypher/functions/operators.h"
#include "cypher/functions/repeated_search.h"

namespace graft::cypher {

using graph::Comparison;
using graph::Value;

namespace {

Value equal(const Value& a, const Value& b) { return from_truth(compare_equal(a, b)); }

Value not_equal(const Value& a, const Value& b) {
  int c = compare_equal(a, b);
  return c < 0 ? Value() : Value::boolean(c == 0);
}

template <bool kLess, bool kOrEqual>
Value ordered(const Value& a, const Value& b) {
  Comparison c = compare(a, b);
  switch (c) {
    case Comparison::kNull: return {};
    case Comparison::kUnordered: return Value::boolean(false);
    case Comparison::kEqual: return kOrEqual ? Value::boolean(true) : Value::boolean(false);
    default: return Value::boolean((c == Comparison::kLess) == kLess);
  }
}

// For values that have equality but no order, < is null even if they are equal.
template <bool kLess>
Value strictly(const Value& a, const Value& b) {
  Value v = ordered<kLess, false>(a, b);
  switch (a.type()) {
    case graph::ValueType::kPoint:
    case graph::ValueType::kDuration: return {};
    default: return v;
  }
}

using Compare = Value (*)(const Value&, const Value&);

Compare comparison_of(ExprKind kind) {
  switch (kind) {
    case ExprKind::kEqual: return equal;
    case ExprKind::kNotEqual: return not_equal;
    case ExprKind::kLess: return strictly<true>;
    case ExprKind::kLessEqual: return ordered<true, true>;
    case ExprKind::kGreater: return strictly<false>;
    default: return ordered<false, true>;
  }
}

class ComparisonOf final : public Evaluator {
 public:
  ComparisonOf(EvaluatorPtr left, EvaluatorPtr right, ExprKind kind)
      : left_(std::move(left)), right_(std::move(right)), kind_(kind), compare_(comparison_of(kind)) {}
  Value eval(const Frame& frame) override {
    Value a = left_->eval(frame);
    return compare_(a, right_.evaluator().eval(frame));
  }
  void eval_rows(const Frame& frame, std::span<const uint32_t> rows, Column* out) override {
    left_->eval_rows(frame, rows, out);
    right_.apply(
        frame, rows, out, [&](Column* left, Column* right) { return compare_words(kind_, left, right); }, compare_);
  }

 private:
  EvaluatorPtr left_;
  RightOperand right_;
  ExprKind kind_;
  Compare compare_;
};

class In final : public Evaluator {
 public:
  In(QueryContext& context, EvaluatorPtr item, EvaluatorPtr list)
      : item_(std::move(item)), list_(std::move(list)), search_(context) {}
  Value eval(const Frame& frame) override {
    const Value item = item_->eval(frame);
    const Value* constant = list_.evaluator().constant();
    return search_.contains(item, constant != nullptr ? *constant : list_.evaluator().eval(frame));
  }
  void eval_rows(const Frame& frame, std::span<const uint32_t> rows, Column* out) override {
    const Value* constant = item_->constant();
    if (constant != nullptr && search_stored(frame, rows, constant, out)) return;
    item_->eval_rows(frame, rows, out);
    if (constant == nullptr && search_stored(frame, rows, nullptr, out)) return;
    if (search_words(frame, rows, out) || search_ids(frame, rows, out)) return;
    list_.apply(
        frame, rows, out, [](Column*, Column*) { return false; },
        [&](const Value& item, const Value& list) { return search_.contains(item, list); });
  }

 private:
  bool search_stored(const Frame& frame, std::span<const uint32_t> rows, const Value* constant, Column* items) {
    if (!list_.evaluator().eval_contains(frame, rows, constant, *items, &found_)) return false;
    std::swap(*items, found_);
    return true;
  }

  // Looks for entities in a list variable without boxing them. Consecutive rows mostly have the same list.
  bool search_ids(const Frame& frame, std::span<const uint32_t> rows, Column* items) {
    constexpr size_t kFewIds = 32;
    const Slot slot = list_.evaluator().plain_slot();
    if (!items->has_ids() || slot == kNoSlot || rows.empty()) return false;
    const std::vector<Value>& lists = frame.batch->column(slot).values();
    if (rows.back() >= lists.size()) return false;
    const auto type = static_cast<graph::ValueType>(items->form());
    const void* unfit = nullptr;  // the last list that sort_ids() has refused
    const size_t max_ids =
        lists[rows.front()].address() == lists[rows.back()].address() ? kFewIds + 2 * rows.size() : kFewIds;
    items->reinterpret(Column::Form::kBooleans);
    for (uint32_t i = 0; i < rows.size(); ++i) {
      const uint64_t id = std::exchange(items->words()[i], 0);
      if (id != graph::kNoId && lists[rows[i]].address() != unfit && sort_ids(lists[rows[i]], type, max_ids)) {
        items->words()[i] = has_id(id) ? 1 : 0;
        continue;
      }
      if (id != graph::kNoId) unfit = lists[rows[i]].address();
      items->set(i, search_.contains(id == graph::kNoId ? Value() : Value::from_word(type, id), lists[rows[i]]));
    }
    return true;
  }

  // A binary search without branches, half of which would be mispredicted.
  bool has_id(uint64_t id) const {
    size_t at = 0;
    for (size_t left = ids_.size(); left > 1; left -= left / 2) at += ids_[at + left / 2] <= id ? left / 2 : 0;
    return !ids_.empty() && ids_[at] == id;
  }

  // Puts the ids of a short list into ids_. Returns false unless all items have the type.
  bool sort_ids(const Value& list, graph::ValueType type, size_t max_ids) {
    if (list.type() != graph::ValueType::kList) return false;
    if (list.address() == sorted_list_.address() && type == sorted_type_) return true;
    if (list.list_size() > max_ids ||
        std::ranges::any_of(list.items(), [&](const Value& item) { return item.type() != type; }))
      return false;
    ids_.clear();
    for (const Value& item : list.items()) ids_.push_back(item.word());
    std::ranges::sort(ids_);
    sorted_list_ = list;
    sorted_type_ = type;
    return true;
  }

  // A shared list of a few values of the items' own type is compared with each item in turn.
  bool search_words(const Frame& frame, std::span<const uint32_t> rows, Column* items) const {
    constexpr size_t kFew = 16;
    const bool strings = items->form() == Column::Form::kStrings;
    if (!strings && items->form() != Column::Form::kIntegers) return false;
    const Value* list = shared_list(list_.evaluator(), frame, rows);
    if (list == nullptr || list->list_size() == 0 || list->list_size() > kFew) return false;
    absl::InlinedVector<std::string_view, kFew> texts;
    absl::InlinedVector<uint64_t, kFew> numbers;
    for (const Value& value : list->items()) {
      if (Column::form_of(value.type()) != items->form()) return false;
      if (strings) texts.push_back(value.as_string());
      else numbers.push_back(value.word());
    }
    for (uint64_t& word : std::span(items->words(), items->size())) {
      const auto found =
          strings ? std::ranges::count(texts, graph::word_string(word)) : std::ranges::count(numbers, word);
      word = found > 0 ? 1 : 0;
    }
    items->reinterpret(Column::Form::kBooleans);
    return true;
  }

  EvaluatorPtr item_;
  RightOperand list_;
  ListSearch search_;
  Column found_;
  Value sorted_list_;
  graph::ValueType sorted_type_ = graph::ValueType::kNull;
  std::vector<uint64_t> ids_;
};

// x IN acc, where the accumulator of a reduce() only grows: its item set stays valid.
class InAccumulator final : public Evaluator {
 public:
  InAccumulator(QueryContext& context, EvaluatorPtr item, Slot accumulator, const uint64_t* rounds)
      : item_(std::move(item)), accumulator_(static_cast<size_t>(accumulator)), rounds_(rounds), items_(context) {}
  Value eval(const Frame& frame) override {
    const Value item = item_->eval(frame);
    const Value& list = frame.locals[accumulator_];
    if (list.type() != graph::ValueType::kList) return in_list(frame.context, item, list);
    if (round_ != *rounds_) items_.clear();
    round_ = *rounds_;
    items_.follow(list.items());
    return items_.contains(item, list.items());
  }

 private:
  EvaluatorPtr item_;
  size_t accumulator_;
  const uint64_t* rounds_;
  uint64_t round_ = 0;
  ItemSet items_;
};

void limit_count(Evaluator& count, const Evaluator& other) {
  const Value* constant = other.constant();
  if (constant != nullptr && constant->type() == graph::ValueType::kInteger)
    count.only_compared_with(constant->as_integer());
}

}  // namespace

EvaluatorPtr make_comparison(Compiler& compiler, const Expr& e) {
  EvaluatorPtr left = compiler.compile(*e.children[0]);
  const Expr& list = *e.children[1];
  if (const uint64_t* rounds =
          e.kind == ExprKind::kIn && list.kind == ExprKind::kVariable ? compiler.rounds_of(list.slot) : nullptr) {
    return std::make_unique<InAccumulator>(compiler.context(), std::move(left), list.slot, rounds);
  }
  EvaluatorPtr right = compiler.compile(list);
  if (e.kind == ExprKind::kIn) return std::make_unique<In>(compiler.context(), std::move(left), std::move(right));
  limit_count(*left, *right);
  limit_count(*right, *left);
  return with_text_comparison(compiler, e, std::make_unique<ComparisonOf>(std::move(left), std::move(right), e.kind));
}

}  // namespace graft::cypher
