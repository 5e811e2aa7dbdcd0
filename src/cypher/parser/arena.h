#pragma once

// Owns the nodes of a syntax tree, or those of a plan with its copy of that tree. Nodes may share others. They are
// destroyed together and without recursion, however deep the tree is.

#include <utility>
#include <vector>

#include "base/work_meter.h"

namespace graft::cypher {

class Arena {
 public:
  Arena() = default;
  Arena(const Arena&) = delete;
  Arena& operator=(const Arena&) = delete;
  ~Arena() {
    for (auto it = owned_.rbegin(); it != owned_.rend(); ++it) it->second(it->first);
  }

  template <class T, class... Args>
  T* make(Args&&... args) {
    WorkMeter::steps(kStepsPerNode);
    T* p = new T(std::forward<Args>(args)...);
    owned_.emplace_back(p, [](void* q) { delete static_cast<T*>(q); });
    return p;
  }

 private:
  static constexpr size_t kStepsPerNode = 16;
  std::vector<std::pair<void*, void (*)(void*)>> owned_;
};

}  // namespace graft::cypher
