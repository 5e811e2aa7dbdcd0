#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

namespace graft::graph {

// The ids that a transaction assigned, in order and run-length encoded, so that a rerun can assign the same ids. Each
// id has a key that identifies the names of the entity's labels or type, since another leader may number them
// otherwise.
class IdRuns {
 public:
  struct Run {
    uint64_t key, begin, end;
  };
  struct Position {
    size_t run = 0;
    uint64_t offset = 0;
  };

  void add(uint64_t key, uint64_t id) {
    ++size_;
    if (!runs_.empty() && runs_.back().key == key && runs_.back().end == id) ++runs_.back().end;
    else runs_.push_back({key, id, id + 1});
  }

  // If the id at *at was assigned for `key`, returns that id and advances *at. Otherwise returns nullopt.
  std::optional<uint64_t> take(uint64_t key, Position* at) const {
    if (at->run == runs_.size() || runs_[at->run].key != key) return std::nullopt;
    const uint64_t id = runs_[at->run].begin + at->offset++;
    if (id + 1 == runs_[at->run].end) *at = {at->run + 1, 0};
    return id;
  }

  Position position_after(uint64_t ids) const {
    Position at{0, ids};
    for (; at.run < runs_.size() && at.offset >= runs_[at.run].end - runs_[at.run].begin; ++at.run)
      at.offset -= runs_[at.run].end - runs_[at.run].begin;
    return at;
  }

  void add(const Run& run) {
    size_ += run.end - run.begin;
    runs_.push_back(run);
  }
  const std::vector<Run>& runs() const { return runs_; }

  // Returns the ids that follow the first `skipped` ids.
  IdRuns after(uint64_t skipped) const {
    IdRuns later;
    for (auto run = runs_.rbegin(); run != runs_.rend() && skipped + later.size_ < size_; ++run)
      later.add({run->key, run->end - std::min(run->end - run->begin, size_ - skipped - later.size_), run->end});
    std::ranges::reverse(later.runs_);
    return later;
  }

  uint64_t size() const { return size_; }
  void truncate(uint64_t size) {
    while (size_ > size) {
      Run& last = runs_.back();
      const uint64_t dropped = std::min(size_ - size, last.end - last.begin);
      size_ -= dropped;
      last.end -= dropped;
      if (last.end == last.begin) runs_.pop_back();
    }
  }
  size_t heap_bytes() const { return runs_.capacity() * sizeof(Run); }

 private:
  std::vector<Run> runs_;
  uint64_t size_ = 0;
};

struct GivenIds {
  IdRuns nodes, relationships;
  size_t heap_bytes() const { return nodes.heap_bytes() + relationships.heap_bytes(); }
};

}  // namespace graft::graph
