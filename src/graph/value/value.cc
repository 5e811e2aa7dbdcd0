#include "graph/value/value.h"

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <new>

#include "base/check.h"
#include "env/memory_shortage.h"
#include "graph/value/date_time_word.h"
#include "graph/value/made_entities.h"
#include "graph/value/value_heap.h"
#include "graph/value/vector.h"

namespace graft::graph {

namespace {

template <class T>
uint64_t to_bits(T* p) {
  return static_cast<uint64_t>(reinterpret_cast<uintptr_t>(p));
}

// Builds the items of a range, so that only a whole value can be one that is not built yet.
uint32_t depth_as_item(const Value& v) {
  if (v.type() == ValueType::kList && v.as_range() != nullptr) v.items();
  return v.depth();
}

}  // namespace

void Value::retain() const { header()->references.fetch_add(1, std::memory_order_relaxed); }

Value& Value::operator=(const Value& o) {
  if (this != &o) {
    Value copy(o);
    *this = std::move(copy);
  }
  return *this;
}

void Value::release() {
  Heap* heap = reinterpret_cast<Heap*>(bits_);
  if (heap->references.fetch_sub(1, std::memory_order_acq_rel) != 1) return;
  switch (type_) {
    case ValueType::kString:
    case ValueType::kBytes:
    case ValueType::kVector:
    case ValueType::kUuid:
      static_cast<TextHeap*>(heap)->~TextHeap();
      std::free(heap);
      break;
    case ValueType::kList:
      if (heap->is_list_view) {
        ListView::destroy(static_cast<ListView*>(heap));
      } else {
        delete static_cast<HeapOf<List>*>(heap);
      }
      break;
    case ValueType::kMap: delete static_cast<HeapOf<Map>*>(heap); break;
    case ValueType::kPath: delete static_cast<HeapOf<Path>*>(heap); break;
    case ValueType::kTime: delete static_cast<HeapOf<Time>*>(heap); break;
    case ValueType::kLocalDateTime: delete static_cast<HeapOf<LocalDateTime>*>(heap); break;
    case ValueType::kDateTime: delete static_cast<HeapOf<DateTime>*>(heap); break;
    case ValueType::kDuration: delete static_cast<HeapOf<Duration>*>(heap); break;
    case ValueType::kPoint: delete static_cast<HeapOf<Point>*>(heap); break;
    default: break;
  }
}

template <class T>
Value Value::make(ValueType t, T v) {
  return Value(t, to_bits<Heap>(new HeapOf<T>(std::move(v))));
}

template <class T>
const T& Value::heap(ValueType t) const {
  GRAFT_CHECK(type_ == t);
  return static_cast<HeapOf<T>*>(reinterpret_cast<Heap*>(bits_))->content;
}

Value Value::text(ValueType t, std::string_view s) {
  void* memory = env::allocate(sizeof(TextHeap) + s.size());
  auto* heap = new (memory) TextHeap();
  heap->size = s.size();
  if (!s.empty()) std::memcpy(heap->data(), s.data(), s.size());
  return Value(t, to_bits<Heap>(heap));
}

std::string_view Value::text() const {
  auto* heap = static_cast<TextHeap*>(reinterpret_cast<Heap*>(bits_));
  return {heap->data(), heap->size};
}

Value Value::string(std::string_view s) { return text(ValueType::kString, s); }
Value Value::bytes(std::string_view b) { return text(ValueType::kBytes, b); }
Value Value::list(List l) {
  Value made = make(ValueType::kList, std::move(l));
  auto* heap = static_cast<HeapOf<List>*>(made.header());
  uint32_t depth = 0;
  for (const Value& item : heap->content) {
    if (!item.on_heap()) continue;
    depth = std::max(depth, depth_as_item(item));
    heap->add_bytes(item.heap_bytes());
  }
  heap->set_depth(depth + 1);
  return made;
}
Value Value::map(Map m) {
  Value made = make(ValueType::kMap, std::move(m));
  auto* heap = static_cast<HeapOf<Map>*>(made.header());
  uint32_t depth = 0;
  for (const auto& [key, item] : heap->content) {
    depth = std::max(depth, depth_as_item(item));
    heap->add_bytes(key.size() + item.heap_bytes());
  }
  heap->set_depth(depth + 1);
  return made;
}
Value Value::path(Path p) { return make(ValueType::kPath, std::move(p)); }
Value Value::time(Time t) { return make(ValueType::kTime, t); }
Value Value::local_date_time(LocalDateTime t) {
  const auto word = DateTimeWord::encode(t.seconds, t.nanos, 0, {});
  return word ? Value(ValueType::kLocalDateTime, *word) : make(ValueType::kLocalDateTime, t);
}
Value Value::date_time(DateTime t) {
  const auto word = DateTimeWord::encode(t.seconds, t.nanos, t.offset_seconds, t.zone);
  return word ? Value(ValueType::kDateTime, *word) : make(ValueType::kDateTime, std::move(t));
}
Value Value::duration(Duration d) { return make(ValueType::kDuration, d); }
Value Value::point(Point p) { return make(ValueType::kPoint, p); }
Value Value::vector(const Vector& v) {
  return text(ValueType::kVector, std::string(1, static_cast<char>(v.type)).append(v.bytes));
}
Value Value::uuid(std::string_view bytes) {
  GRAFT_CHECK(bytes.size() == kUuidBytes);
  return text(ValueType::kUuid, bytes);
}

std::string_view Value::as_string() const {
  GRAFT_CHECK(type_ == ValueType::kString);
  return text();
}
std::string_view Value::as_bytes() const {
  GRAFT_CHECK(type_ == ValueType::kBytes);
  return text();
}
const Map& Value::as_map() const { return heap<Map>(ValueType::kMap); }
NodeId Value::as_node() const {
  GRAFT_CHECK(type_ == ValueType::kNode && !is_foreign(bits_));
  return bits_;
}
RelationshipId Value::as_relationship() const {
  GRAFT_CHECK(type_ == ValueType::kRelationship && !is_foreign(bits_));
  return bits_;
}
const Path& Value::as_path() const { return heap<Path>(ValueType::kPath); }
Date Value::as_date() const {
  GRAFT_CHECK(type_ == ValueType::kDate);
  return {static_cast<int64_t>(bits_)};
}
LocalTime Value::as_local_time() const {
  GRAFT_CHECK(type_ == ValueType::kLocalTime);
  return {static_cast<int64_t>(bits_)};
}
Time Value::as_time() const { return heap<Time>(ValueType::kTime); }
LocalDateTime Value::as_local_date_time() const {
  if (on_heap()) return heap<LocalDateTime>(ValueType::kLocalDateTime);
  const DateTimeWord t{bits_of(ValueType::kLocalDateTime)};
  return {t.seconds(), t.nanos()};
}
DateTime Value::as_date_time() const {
  if (on_heap()) return heap<DateTime>(ValueType::kDateTime);
  const DateTimeWord t{bits_of(ValueType::kDateTime)};
  return {t.seconds(), t.nanos(), t.offset_seconds(), t.zone()};
}
Duration Value::as_duration() const { return heap<Duration>(ValueType::kDuration); }
Point Value::as_point() const { return heap<Point>(ValueType::kPoint); }
Vector Value::as_vector() const {
  GRAFT_CHECK(type_ == ValueType::kVector);
  return {static_cast<CoordinateType>(text()[0]), text().substr(1)};
}
std::string_view Value::as_uuid() const {
  GRAFT_CHECK(type_ == ValueType::kUuid);
  return text();
}

const Value* Value::find(std::string_view key) const {
  for (const auto& entry : as_map()) {
    if (entry.first == key) return &entry.second;
  }
  return nullptr;
}

bool Value::alone() const { return reinterpret_cast<Heap*>(bits_)->references.load(std::memory_order_acquire) == 1; }

bool Value::append(std::string_view s) {
  GRAFT_CHECK(type_ == ValueType::kString);
  if (!alone()) return false;
  const size_t size = text().size();
  // The allocator's sizes grow by a quarter each, so the text is seldom moved.
  void* memory = env::reallocate(reinterpret_cast<void*>(bits_), sizeof(TextHeap) + size + s.size());
  bits_ = static_cast<uint64_t>(reinterpret_cast<uintptr_t>(memory));
  auto* heap = static_cast<TextHeap*>(memory);
  if (!s.empty()) std::memcpy(heap->data() + size, s.data(), s.size());
  heap->size = size + s.size();
  heap->forget_hash();
  return true;
}

bool Value::append(const Value* items, size_t count) {
  if (!take_over_items()) return false;
  uint32_t levels = depth();
  for (size_t i = 0; i < count; ++i) levels = std::max(levels, depth_as_item(items[i]) + 1);
  header()->set_depth(levels);
  header()->forget_hash();
  if (ListView* view = list_view()) {
    view->size += count;
    return view->whole.append(items, count);
  }
  auto* heap = static_cast<HeapOf<List>*>(header());
  for (const Value& item : std::span(items, count)) heap->add_bytes(item.heap_bytes());
  heap->content.insert(heap->content.end(), items, items + count);
  return true;
}

Value Value::take(std::string_view key) {
  const Value* found = find(key);
  if (found == nullptr) return {};
  if (!alone()) return *found;
  header()->forget_hash();
  static_cast<HeapOf<Map>*>(header())->drop_bytes(found->heap_bytes());
  return std::move(const_cast<Value&>(*found));
}

uint32_t Value::depth() const {
  if (type_ != ValueType::kList && type_ != ValueType::kMap) return 0;
  return reinterpret_cast<Heap*>(bits_)->depth;
}

size_t Value::heap_bytes() const {
  switch (type_) {
    case ValueType::kString:
    case ValueType::kVector:
    case ValueType::kBytes: return sizeof(TextHeap) + text().size();
    case ValueType::kList: {
      const ListView* view = list_view();
      if (view == nullptr) {
        const auto* heap = static_cast<const HeapOf<List>*>(header());
        return sizeof(*heap) + heap->content.capacity() * sizeof(Value) + heap->inner_bytes;
      }
      size_t item_bytes = sizeof(Value);
      if (view->is_slice() && !view->is_packed()) {  // its items count as the average of the whole list
        const auto* whole = static_cast<const HeapOf<List>*>(view->whole.header());
        item_bytes += whole->inner_bytes / whole->content.size();
      }
      return sizeof(HeapOf<List>) + std::min(view->size, HeapOf<List>::kMaxInnerBytes / sizeof(Value)) * item_bytes;
    }
    case ValueType::kMap: {
      const auto* heap = static_cast<const HeapOf<Map>*>(header());
      return sizeof(*heap) + heap->content.size() * sizeof(Map::value_type) + heap->inner_bytes;
    }
    case ValueType::kPath: return sizeof(HeapOf<Path>) + as_path().nodes.size() * 16;
    default: return on_heap() ? 64 : 0;
  }
}

}  // namespace graft::graph
