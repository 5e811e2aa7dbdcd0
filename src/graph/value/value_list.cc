// The forms of a list: its own items, a slice that shares those of another list, a range of integers, and packed
// floats.

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <new>

#include "base/check.h"
#include "base/work_meter.h"
#include "env/memory_shortage.h"
#include "graph/value/value.h"
#include "graph/value/value_heap.h"

namespace graft::graph {

namespace {

// A shorter slice is copied: that costs little, and does not keep a long list alive.
constexpr size_t kMinSharedItems = 64;

List items_of_range(const IntegerRange& range) {
  const size_t reserved = std::min<size_t>(range.count, size_t{1} << 40);  // more than any memory, without overflow
  WorkMeter::room_for(reserved * sizeof(Value));
  List items;
  items.reserve(reserved);
  for (uint64_t i = 0; i < range.count; ++i) {
    WorkMeter::steps(1);
    items.push_back(Value::integer(range.at(i)));
  }
  return items;
}

}  // namespace

Value::ListView* Value::ListView::create(size_t number_bytes) {
  return new (env::allocate(sizeof(ListView) + number_bytes)) ListView();
}

void Value::ListView::destroy(ListView* view) {
  view->~ListView();
  std::free(view);
}

const List& Value::ListView::as_list() {
  const List* known = built.load(std::memory_order_acquire);
  if (known != nullptr) return *known;
  auto items = std::make_unique<List>();
  if (is_range()) {
    *items = items_of_range(range);
  } else if (is_packed()) {
    items->reserve(size);
    floats().for_each([&](size_t, double number) { items->push_back(floating(number)); });
  } else {
    const std::span<const Value> part = whole.items().subspan(offset, size);
    items->assign(part.begin(), part.end());
  }
  // Another thread may have been faster.
  return built.compare_exchange_strong(known, items.get(), std::memory_order_acq_rel) ? *items.release() : *known;
}

Value Value::range(const IntegerRange& r) {
  auto* view = ListView::create();
  view->set_depth(1);
  view->size = r.count;
  view->range = r;
  return {ValueType::kList, reinterpret_cast<uintptr_t>(static_cast<Heap*>(view))};
}

Value Value::packed(size_t size, CoordinateType type, char** numbers) {
  GRAFT_CHECK(size != 0 && type >= CoordinateType::kFloat32);
  auto* view = ListView::create(size * coordinate_bytes(type));
  view->set_depth(1);
  view->size = size;
  view->numbers = *numbers = reinterpret_cast<char*>(view + 1);
  view->number_type = type;
  return {ValueType::kList, reinterpret_cast<uintptr_t>(static_cast<Heap*>(view))};
}

bool Value::is_packed() const {
  return type_ == ValueType::kList && header()->is_list_view && static_cast<ListView*>(header())->is_packed();
}

NumberArray Value::packed_floats() const { return is_packed() ? list_view()->floats() : NumberArray(); }

Value::ListView* Value::list_view() const {
  GRAFT_CHECK(type_ == ValueType::kList);
  return header()->is_list_view ? static_cast<ListView*>(header()) : nullptr;
}

const List& Value::as_list() const {
  ListView* view = list_view();
  return view != nullptr ? view->as_list() : static_cast<HeapOf<List>*>(header())->content;
}

std::span<const Value> Value::items() const {
  const ListView* view = list_view();
  if (view == nullptr || !view->is_slice()) return as_list();
  return std::span(view->whole.as_list()).subspan(view->offset, view->size);
}

size_t Value::list_size() const {
  const ListView* view = list_view();
  return view != nullptr ? view->size : as_list().size();
}

const IntegerRange* Value::as_range() const {
  const ListView* view = list_view();
  return view != nullptr && view->is_range() ? &view->range : nullptr;
}

Value Value::list_item(size_t i) const {
  const ListView* view = list_view();
  if (view == nullptr) return as_list()[i];
  if (view->is_packed()) return floating(view->floats()[i]);
  return view->is_range() ? integer(view->range.at(i)) : items()[i];
}

Value Value::slice(size_t begin, size_t end) const {
  GRAFT_CHECK(begin <= end && end <= list_size());
  if (end - begin == list_size()) return *this;
  if (const IntegerRange* integers = as_range()) return range({integers->at(begin), integers->step, end - begin});
  const size_t size = end - begin;
  if (size == 0) return list({});
  NumberArray floats = packed_floats();
  if (!floats.empty()) floats = {floats.data + begin * coordinate_bytes(floats.type), size, floats.type};
  if (size < kMinSharedItems) {
    if (!floats.empty()) return packed_list(floats);
    const std::span<const Value> part = items().subspan(begin, size);
    return list(List(part.begin(), part.end()));
  }
  const ListView* outer = list_view();
  const bool is_slice = outer != nullptr && outer->is_slice();
  auto* view = ListView::create();
  view->set_depth(depth());
  view->whole = is_slice ? outer->whole : *this;
  view->offset = begin + (is_slice ? outer->offset : 0);
  view->size = size;
  view->numbers = floats.data;
  view->number_type = floats.type;
  return {ValueType::kList, reinterpret_cast<uintptr_t>(static_cast<Heap*>(view))};
}

// Prepares for appending in place. Returns false if another value shares the items. A slice drops the items after its
// end. It drops the items before its start once they are the majority, so that a queue (`tail(acc) + x`) takes
// amortised constant time for each step.
bool Value::take_over_items() {
  ListView* view = list_view();
  if (!alone()) return false;
  if (view == nullptr) return true;
  if (view->is_range() || view->is_packed() || !view->whole.alone()) return false;
  delete view->built.exchange(nullptr, std::memory_order_acq_rel);
  auto* whole = static_cast<HeapOf<List>*>(view->whole.header());
  const auto erase = [whole](size_t from, size_t to) {
    List& all = whole->content;
    for (size_t i = from; i < to; ++i) whole->drop_bytes(all[i].heap_bytes());
    all.erase(all.begin() + static_cast<ptrdiff_t>(from), all.begin() + static_cast<ptrdiff_t>(to));
  };
  erase(view->offset + view->size, whole->content.size());
  if (view->offset > view->size) {
    erase(0, view->offset);
    view->offset = 0;
  }
  return true;
}

}  // namespace graft::graph
