#pragma once

// Threads and memory for the algorithms ("kernels"). Work is cut into chunks whose bounds depend on the input alone,
// and results are combined in the order of the chunks, so the number of threads cannot change a result. Kernels report
// their steps and allocations to base/work_meter.h, which throws when a limit of the statement is exceeded.

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "base/work_meter.h"
#include "env/processors.h"

namespace graft::algorithms {

// A node's position in a graph, from 0.
using Node = uint32_t;
inline constexpr Node kNoNode = ~Node{0};

struct Chunk {
  size_t thread = 0;  // below Workers::threads(); chunks with the same `thread` never run at once
  size_t number = 0;
  Node begin = 0, end = 0;
};

inline constexpr Node kChunkNodes = 2048;  // for work of a few steps for each relationship

class Workers {
 public:
  explicit Workers(env::Processors* processors = nullptr) : processors_(processors) {}  // null: only the caller works
  virtual ~Workers() = default;

  size_t threads() const { return processors_ == nullptr ? 1 : processors_->threads_per_loop(); }
  static size_t chunks(size_t count, size_t size) { return (count + size - 1) / size; }

  // Divides the range [0, count) into chunks of `size`. Calls `produce` for each chunk on any thread. Calls `consume`
  // with each chunk's number, in order and on the caller's thread.
  void for_chunks(Node count, Node size, const std::function<void(const Chunk&)>& produce,
                  const std::function<void(size_t)>& consume = nullptr);

  // Reports the finished fraction of the whole kernel, from 0 to 1. Called on the caller's thread.
  virtual void progress(double /*fraction*/) {}

 protected:
  virtual void run(env::ParallelLoop loop) { env::Processors::run(processors_, loop); }

 private:
  env::Processors* const processors_;
};

// Scratch space for the threads that take part.
template <class T>
class PerThread {
 public:
  explicit PerThread(const Workers& workers) : all_(workers.threads()) {}
  template <class... Arguments>
  T& get(const Chunk& chunk, const Arguments&... arguments) {
    std::unique_ptr<T>& own = all_[chunk.thread];
    if (own == nullptr) own = std::make_unique<T>(arguments...);
    return *own;
  }

 private:
  std::vector<std::unique_ptr<T>> all_;
};

template <class T>
void reserve_room(std::vector<T>* items, size_t count) {
  WorkMeter::room_for(count * sizeof(T));
  items->reserve(count);
}

// Fills the vector in slices: touching fresh memory is slow, so the statement's limits are checked in between.
template <class T>
std::vector<T> filled(size_t count, T value = T()) {
  constexpr size_t kSlice = 1 << 16;
  std::vector<T> items;
  reserve_room(&items, count);
  while (items.size() < count) {
    const size_t more = std::min(kSlice, count - items.size());
    WorkMeter::steps(more);
    items.insert(items.end(), more, value);
  }
  return items;
}

template <class T>
std::vector<T> tabulate(size_t count, const auto& value_of) {
  std::vector<T> items = filled<T>(count);
  for (size_t i = 0; i < count; ++i) {
    WorkMeter::steps(1);
    items[i] = static_cast<T>(value_of(i));
  }
  return items;
}

inline std::vector<Node> all_nodes(Node count) {
  return tabulate<Node>(count, [](size_t i) { return i; });
}

// Wraps a comparator, such as that of std::sort, so that each comparison counts as a step of work.
inline auto metered(auto less) {
  return [less](const auto& a, const auto& b) {
    WorkMeter::steps(1);
    return less(a, b);
  };
}

// SplitMix64 (Steele, Lea and Flood 2014). Each item of work has its own stream, whichever thread takes it.
class SplitMix {
 public:
  SplitMix(uint64_t seed, uint64_t stream) : state_(mix(mix(seed) + stream)) {}
  uint64_t next() { return mix(state_ += 0x9e3779b97f4a7c15); }
  uint32_t below(uint32_t bound) { return static_cast<uint32_t>((next() >> 32) * bound >> 32); }
  double fraction() { return static_cast<double>(next() >> 11) * 0x1p-53; }  // uniform in [0, 1)

 private:
  static uint64_t mix(uint64_t x) {
    x = (x ^ x >> 30) * 0xbf58476d1ce4e5b9;
    x = (x ^ x >> 27) * 0x94d049bb133111eb;
    return x ^ x >> 31;
  }
  uint64_t state_;
};

}  // namespace graft::algorithms
