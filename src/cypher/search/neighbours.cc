#include "cypher/search/neighbours.h"

#include <algorithm>
#include <array>

namespace graft::cypher {

TypeList::TypeList(const std::vector<Token>& types) {
  for (const Token& type : types) tokens_.emplace_back(LateToken::kType, type.name, type.id);
}

bool TypeList::resolve(QueryContext& context) {
  ids_.clear();
  for (LateToken& token : tokens_) {
    graph::TypeId id = token.find(context);
    if (id != graph::kNoToken && std::find(ids_.begin(), ids_.end(), id) == ids_.end()) ids_.push_back(id);
  }
  return tokens_.empty() || !ids_.empty();
}

void Neighbours::open(graph::NodeId node, const TypeList& types) {
  context_.view().expand(node, direction_, types.ids(), &cursor_);
  begin(node);
}

// The copy then is the only run.
void Neighbours::copy_runs() {
  constexpr uint32_t kPerTick = 64;
  copied_nodes_.clear();
  copied_relationships_.clear();
  while (next(kPerTick, &copied_nodes_, &copied_relationships_) > 0) QueryContext::tick();
  copied_ = true;
  position_ = 0;
  run_ = {.direction = graph::Direction::kOutgoing,
          .count = static_cast<uint32_t>(copied_nodes_.size()),
          .wide = true,
          .neighbours = reinterpret_cast<const char*>(copied_nodes_.data()),
          .relationships = reinterpret_cast<const char*>(copied_relationships_.data())};
}

uint32_t Neighbours::next(uint32_t most, std::vector<uint64_t>* nodes, std::vector<uint64_t>* relationships) {
  uint32_t given = 0;
  while (given < most) {
    std::array<uint64_t, 64> some_nodes, some_relationships;
    const auto wanted = std::min<uint32_t>(most - given, some_nodes.size());
    const uint32_t taken =
        take(wanted, some_nodes.data(), relationships == nullptr ? nullptr : some_relationships.data());
    nodes->insert(nodes->end(), some_nodes.data(), some_nodes.data() + taken);
    if (relationships != nullptr)
      relationships->insert(relationships->end(), some_relationships.data(), some_relationships.data() + taken);
    given += taken;
    if (taken < wanted) break;
  }
  return given;
}

}  // namespace graft::cypher
