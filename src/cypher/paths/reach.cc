#include "cypher/paths/reach.h"

#include <algorithm>
#include <bit>
#include <utility>

namespace graft::cypher {

using graph::NodeId;

namespace {

constexpr uint64_t kWordsPerHashedNode = 16;  // clearing this many words costs as much as one hash insertion
constexpr uint64_t kAlwaysListed = 4096;      // nodes of a level

}  // namespace

void Reach::start(NodeId origin) {
  const graph::GraphView& view = automaton_.context().view();
  if (const uint64_t limit = view.id_limit(graph::EntityKind::kNode); std::exchange(id_limit_, limit) != limit)
    ids_ = graph::DenseIds(view, graph::EntityKind::kNode);
  words_ = ids_.size() / 64;
  memory_.reset();
  visited_bits_.clear();
  visited_.clear();
  for (Level* level : {&frontier_, &next_}) {
    level->listed.clear();
    level->bits.clear();
  }
  next_.listed.push_back(origin);
  next_is_complete_ = true;
  depth_ = 0;
  read_ = ahead_at_ = ahead_size_ = 0;
  // If a step has to be taken, the origin is an end only when the search returns to it
  given_ = automaton_.step(0).min;
  if (given_ == 0) visit(origin);
}

SearchProgress Reach::next(End* end) {
  if (next_.read(&given_, next_is_complete_, ids_, &end->node)) {
    end->depth = depth_;
    return SearchProgress::kFound;
  }
  if (next_is_complete_) {
    if (next_.listed.empty() || depth_ >= automaton_.step(0).max) return SearchProgress::kDone;
    begin_level();
  }
  if (ahead_at_ < ahead_size_ || look_ahead()) expand(ahead_[ahead_at_++]);
  else next_is_complete_ = true;
  return SearchProgress::kPaused;
}

bool Reach::Level::read(uint64_t* position, bool with_bits, const graph::DenseIds& ids, NodeId* node) const {
  if (*position < listed.size()) {
    *node = listed[(*position)++];
    return true;
  }
  if (!with_bits) return false;
  for (uint64_t at = *position - listed.size(); at / 64 < bits.size(); at = at / 64 * 64 + 64) {
    const uint64_t rest = bits[at / 64] >> at % 64;
    if (rest == 0) continue;
    at += static_cast<uint64_t>(std::countr_zero(rest));
    *node = ids.id_at(at);
    *position = listed.size() + at + 1;
    return true;
  }
  *position = listed.size() + 64 * bits.size();
  return false;
}

void Reach::begin_level() {
  std::swap(frontier_, next_);
  next_.listed.clear();
  next_.bits.clear();
  next_is_complete_ = false;
  read_ = given_ = 0;
  ++depth_;
}

bool Reach::look_ahead() {
  ahead_at_ = ahead_size_ = 0;
  while (ahead_size_ < ahead_.size() && frontier_.read(&read_, true, ids_, &ahead_[ahead_size_])) ++ahead_size_;
  if (ahead_size_ > 1)
    automaton_.context().view().prefetch_adjacency({ahead_.data(), ahead_size_}, automaton_.step(0).pattern->direction);
  return ahead_size_ > 0;
}

bool Reach::visit(NodeId node) {
  const uint64_t at = ids_.position_of(node);
  if (at / 64 >= visited_bits_.size()) return visit_hashed(node);
  uint64_t& word = visited_bits_[at / 64];
  const uint64_t bit = uint64_t{1} << at % 64;
  return (std::exchange(word, word | bit) & bit) == 0;
}

bool Reach::visit_hashed(NodeId node) {
  if (!visited_.insert(node).second) return false;
  memory_.charge(3 * sizeof(NodeId));
  if (!visited_bits_.empty() || words_ == 0 || visited_.size() * kWordsPerHashedNode < words_) return true;
  allocate(&visited_bits_);
  for (const NodeId known : std::exchange(visited_, {})) visit(known);
  return true;
}

void Reach::allocate(std::vector<uint64_t>* bits) {
  if (bits->capacity() < words_) memory_.charge(words_ * sizeof(uint64_t));
  bits->assign(words_, 0);
}

inline void Reach::add_to_next(NodeId node) {
  const uint64_t at = ids_.position_of(node);
  if (next_.listed.size() < std::max(kAlwaysListed, words_) || at / 64 >= words_) return next_.listed.push_back(node);
  if (next_.bits.empty()) allocate(&next_.bits);
  next_.bits[at / 64] |= uint64_t{1} << at % 64;
}

void Reach::expand(NodeId from) {
  const PathAutomaton::Step& step = automaton_.step(0);
  const bool takes_all = automaton_.takes_all(step);
  nodes_.clear();
  relationships_.clear();
  automaton_.expand({from, {0, depth_ - 1, 0}}, &nodes_, takes_all ? nullptr : &relationships_);
  for (size_t i = 0; i < nodes_.size(); ++i) {
    if (!takes_all) {
      QueryContext::tick();
      if (!automaton_.may_take(step, from, relationships_[i], nodes_[i])) continue;
    }
    if (visit(nodes_[i])) add_to_next(nodes_[i]);
  }
}

}  // namespace graft::cypher
