#pragma once

// Tarjan's algorithm for a graph that is discovered on the way. It can pause between two vertices.

#include <algorithm>
#include <cstdint>
#include <vector>

#include "base/work_meter.h"

namespace graft::cypher {

class StrongComponents {
 public:
  static constexpr uint32_t kUnknown = ~uint32_t{0};
  static constexpr size_t kBytesPerVertex = 32;

  // The vertices are numbered from 0. Call this before a new one is used.
  void set_vertex_count(size_t count) { vertices_.resize(count); }
  uint32_t component_of(uint32_t vertex) const { return vertices_[vertex].component; }
  // Whether a cycle passes through the vertex. Its component must be known.
  bool is_on_cycle(uint32_t vertex) const { return vertices_[vertex].on_cycle; }
  bool has_cycle() const { return has_cycle_; }

  // Finds the components that `root` leads to, after those of an earlier root whose search has paused.
  // successors(vertex, &list) appends to the list. Returns false if pause() has returned true before the end.
  template <class Successors, class Pause>
  bool search(uint32_t root, const Successors& successors, const Pause& pause) {
    while (!path_.empty() || vertices_[root].number == kUnknown) {
      WorkMeter::steps(1);
      if (!path_.empty() && path_.back().first_successor == successors_.size()) {
        leave();
        continue;
      }
      const uint32_t next = path_.empty() ? root : successors_.back();
      const bool is_new = vertices_[next].number == kUnknown;
      if (is_new && pause()) return false;
      if (!path_.empty()) successors_.pop_back();
      if (is_new) {
        vertices_[next].number = visited_;
        path_.push_back({next, visited_++, successors_.size()});
        open_.push_back(next);
        successors(next, &successors_);
      } else if (vertices_[next].component == kUnknown) {
        path_.back().low = std::min(path_.back().low, vertices_[next].number);
        has_cycle_ = vertices_[next].on_cycle = true;
      }
    }
    return true;
  }

 private:
  struct Vertex {
    uint32_t number = kUnknown;
    uint32_t component = kUnknown;
    bool on_cycle = false;
  };
  struct Visit {
    uint32_t vertex;
    uint32_t low;
    size_t first_successor;
  };

  void leave() {
    const Visit visit = path_.back();
    path_.pop_back();
    if (visit.low < vertices_[visit.vertex].number) {
      vertices_[visit.vertex].on_cycle = true;
      path_.back().low = std::min(path_.back().low, visit.low);
      return;
    }
    for (; vertices_[visit.vertex].component == kUnknown; open_.pop_back())
      vertices_[open_.back()].component = visit.low;
  }

  std::vector<Vertex> vertices_;
  std::vector<Visit> path_;
  std::vector<uint32_t> successors_;  // of the vertices on the path that have not been followed yet
  std::vector<uint32_t> open_;        // visited vertices without a component
  uint32_t visited_ = 0;
  bool has_cycle_ = false;
};

}  // namespace graft::cypher
