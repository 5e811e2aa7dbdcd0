#include <absl/container/flat_hash_map.h>
#include <algorithm>
#include <functional>
#include <unordered_map>

#include "base/mutex.h"
#include "graph/catalog/catalog_data.h"
#include "graph/write/counter_limits.h"
#include "graph/write/id_allocator.h"

namespace graft::graph {

namespace id_allocator {  // named: members of IdAllocator::State are of these types

struct TextHash {
  using is_transparent = void;
  size_t operator()(std::string_view text) const { return checksum64(text); }
};
template <class T>
using ByText = std::unordered_map<std::string, T, TextHash, std::equal_to<>>;

class Tokens {
 public:
  void load(const TokenTable& table, uint32_t next) {
    for (const auto& [name, id] : table.by_name()) ids_.emplace(checksum64(name), id);
    next_ = std::max({next_, next, table.end()});
  }
  uint32_t get(std::string_view name, uint32_t limit, const TokenTable* taken) {
    const auto found = ids_.find(checksum64(name));
    if (found != ids_.end() && (taken == nullptr || !taken->has(found->second))) return found->second;
    if (taken != nullptr) next_ = std::max(next_, taken->end());
    if (next_ >= limit) return kNoToken;
    ids_[checksum64(name)] = next_;
    return next_++;
  }

 private:
  // By the hash of the name, since the long names of failed statements would pile up. A collision costs one conflict.
  absl::flat_hash_map<uint64_t, uint32_t> ids_;
  uint32_t next_ = 0;
};

struct OpenBlock {
  uint64_t block = 0;
  uint32_t next_slot = kSlotsPerBlock;  // full: a block is taken at first use
};

uint64_t take(OpenBlock* open, uint64_t* next_block) {
  if (open->next_slot == kSlotsPerBlock) {
    open->block = (*next_block)++;
    open->next_slot = 0;
  }
  return (open->block << kSlotBits) | open->next_slot++;
}

}  // namespace id_allocator

using namespace id_allocator;

struct IdAllocator::State {
  Mutex mutex;
  ByText<OpenBlock> node_blocks ABSL_GUARDED_BY(mutex);  // by the bytes of the label set
  std::unordered_map<TypeId, OpenBlock> relationship_blocks ABSL_GUARDED_BY(mutex);
  uint64_t next_node_block ABSL_GUARDED_BY(mutex) = 0, next_relationship_block ABSL_GUARDED_BY(mutex) = 0;
  Tokens labels ABSL_GUARDED_BY(mutex), types ABSL_GUARDED_BY(mutex), keys ABSL_GUARDED_BY(mutex);
  uint32_t next_index ABSL_GUARDED_BY(mutex) = 0;
};

IdAllocator::IdAllocator(const GraphView& view) : state_(std::make_shared<State>()) { advance_past(view); }

void IdAllocator::advance_past(const GraphView& view) {
  const Meta& meta = view.meta();
  const CatalogData& catalog = view.catalog_data();
  MutexLock lock(state_->mutex);
  state_->node_blocks.clear();
  state_->relationship_blocks.clear();
  state_->next_node_block = std::max(state_->next_node_block, meta.next_node_block);
  state_->next_relationship_block = std::max(state_->next_relationship_block, meta.next_relationship_block);
  state_->next_index = std::max(state_->next_index, meta.next_index);
  state_->labels.load(catalog.label_tokens(), meta.next_label);
  state_->types.load(catalog.type_tokens(), meta.next_type);
  state_->keys.load(catalog.key_tokens(), meta.next_key);
}

NextBlocks IdAllocator::next_blocks() const {
  MutexLock lock(state_->mutex);
  return {state_->next_node_block, state_->next_relationship_block};
}

void IdAllocator::skip_to(NextBlocks next) {
  MutexLock lock(state_->mutex);
  state_->next_node_block = std::max(state_->next_node_block, next.nodes);
  state_->next_relationship_block = std::max(state_->next_relationship_block, next.relationships);
}

NodeId IdAllocator::allocate_node(std::span<const LabelId> sorted_labels) {
  std::string_view key(reinterpret_cast<const char*>(sorted_labels.data()), sorted_labels.size_bytes());
  MutexLock lock(state_->mutex);
  auto open = state_->node_blocks.find(key);
  if (open == state_->node_blocks.end()) open = state_->node_blocks.emplace(std::string(key), OpenBlock()).first;
  return take(&open->second, &state_->next_node_block);
}

RelationshipId IdAllocator::allocate_relationship(TypeId type) {
  MutexLock lock(state_->mutex);
  return take(&state_->relationship_blocks[type], &state_->next_relationship_block);
}

uint32_t IdAllocator::label(std::string_view name, const TokenTable* taken) {
  MutexLock lock(state_->mutex);
  return state_->labels.get(name, kMaxTokens, taken);
}

uint32_t IdAllocator::type(std::string_view name, const TokenTable* taken) {
  MutexLock lock(state_->mutex);
  return state_->types.get(name, kMaxTokens, taken);
}

uint32_t IdAllocator::property_key(std::string_view name, const TokenTable* taken) {
  MutexLock lock(state_->mutex);
  return state_->keys.get(name, kMaxPropertyKeys, taken);
}

IndexId IdAllocator::index() {
  MutexLock lock(state_->mutex);
  return state_->next_index < kUsableIndexes ? state_->next_index++ : kNoToken;
}

}  // namespace graft::graph
