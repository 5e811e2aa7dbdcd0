#pragma once

// The heap parts of values. For the files of this folder only.

#include <atomic>
#include <cstdint>
#include <utility>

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
};

// Strings, bytes, vectors and UUIDs: one allocation, with the characters after the header.
struct Value::TextHeap : Value::Heap {
  size_t size = 0;
  char* data() { return reinterpret_cast<char*>(this + 1); }
};

// A list that holds no items of its own: a slice of another list, or a range of integers.
struct Value::ListView : Value::Heap {
  ListView() { is_list_view = 1; }
  ~ListView() { delete built.load(std::memory_order_acquire); }
  ListView(const ListView&) = delete;
  ListView& operator=(const ListView&) = delete;

  bool is_range() const { return whole.is_null(); }
  // The items as a list, built by the first call.
  const List& as_list();

  Value whole;  // for a slice: the underlying list, which is never a view itself
  size_t offset = 0, size = 0;
  IntegerRange range;
  std::atomic<const List*> built{nullptr};
};

}  // namespace graft::graph
