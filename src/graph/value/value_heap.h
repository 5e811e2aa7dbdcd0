#pragma once

// The heap parts of values. For the files of this folder only.

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <utility>

#include "graph/value/number_array.h"
#include "graph/value/value.h"

namespace graft::graph {

struct Value::Heap {
  static constexpr uint64_t kNoHash = 0;

  std::atomic<uint32_t> references{1};
  uint32_t depth : 31 = 0;
  uint32_t is_list_view : 1 = 0;
  std::atomic<uint64_t> hash{kNoHash};  // caches the result of hash_equivalent()

  void forget_hash() { hash.store(kNoHash, std::memory_order_relaxed); }
  void set_depth(uint32_t levels) { depth = levels & 0x7fffffff; }
};

template <class T>
struct Value::HeapOf : Value::Heap {
  explicit HeapOf(T v) : content(std::move(v)) {}
  T content;
  size_t inner_bytes = 0;  // of a list or map: the sum of its values' heap_bytes(), and the sizes of its keys

  // Parts that are shared many times could otherwise make the sums overflow.
  static constexpr size_t kMaxInnerBytes = size_t{1} << 44;
  void add_bytes(size_t bytes) { inner_bytes = std::min(inner_bytes + bytes, kMaxInnerBytes); }
  void drop_bytes(size_t bytes) { inner_bytes -= std::min(inner_bytes, bytes); }
};

// Strings, bytes, vectors and UUIDs: one allocation, with the characters after the header.
struct Value::TextHeap : Value::Heap {
  size_t size = 0;
  char* data() { return reinterpret_cast<char*>(this + 1); }
};

// A list that holds no Values of its own: a slice of another list, a range of integers, or packed floats.
struct Value::ListView : Value::Heap {
  // The memory has room for `number_bytes` behind the view.
  static ListView* create(size_t number_bytes = 0);
  static void destroy(ListView* view);
  ListView() { is_list_view = 1; }
  ~ListView() { delete built.load(std::memory_order_acquire); }
  ListView(const ListView&) = delete;
  ListView& operator=(const ListView&) = delete;

  bool is_slice() const { return !whole.is_null(); }
  bool is_packed() const { return numbers != nullptr; }  // also a slice of a packed list
  bool is_range() const { return !is_slice() && !is_packed(); }
  NumberArray floats() const { return {numbers, size, number_type}; }
  // The items as a list, built by the first call.
  const List& as_list();

  Value whole;  // for a slice: the underlying list, which is neither a slice nor a range
  size_t offset = 0, size = 0;
  IntegerRange range;
  const char* numbers = nullptr;
  CoordinateType number_type = CoordinateType::kFloat64;
  std::atomic<const List*> built{nullptr};
};

}  // namespace graft::graph
