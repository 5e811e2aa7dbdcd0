#include "graph/history/difference.h"

#include <algorithm>

#include "base/check.h"
#include "base/work_meter.h"
#include "graph/catalog/catalog_data.h"
#include "graph/history/later_events.h"
#include "graph/history/unshared_entities.h"

namespace graft::graph {

// The vector may take an eighth of the memory, and up to three times as much while it grows.
Difference::Difference(const GraphView& present, DatabaseState from, DatabaseState to, uint64_t memory_bytes)
    : present_(present),
      from_(std::move(from)),
      to_(std::move(to)),
      most_events_(std::max<uint64_t>(memory_bytes / 8 / sizeof(SortedEvent), 2)) {}

Result<std::unique_ptr<Difference>> Difference::make(const GraphView& present, DatabaseState from, DatabaseState to,
                                                     uint64_t memory_bytes) {
  GRAFT_CHECK(present.is_version() && present.access() == nullptr);
  const HistoryState window = read_history_state(present.reader());
  // A snapshot is compared with the present, which in turn differs from a moment by the later commits.
  const TxId from_tx = from.snapshot ? window.last_tx : from.tx, to_tx = to.snapshot ? window.last_tx : to.tx;
  const auto [oldest_tx, newest_tx] = std::minmax(from_tx, to_tx);
  GRAFT_CHECK(oldest_tx >= window.base_tx && newest_tx <= window.last_tx);

  std::unique_ptr<Difference> self(new Difference(present, std::move(from), std::move(to), memory_bytes));
  self->oldest_tx_ = oldest_tx;
  add_unshared_entities(self->from_.snapshot.value_or(present), self->to_.snapshot.value_or(present),
                        &self->candidates_);
  GRAFT_TRY(for_each_recorded_event(present.reader(), oldest_tx, newest_tx, [&](const EncodedEvent& event, TxId) {
    self->candidates_.insert(event.entity());
    return Status();
  }));
  return self;
}

Result<bool> Difference::next(EntityDifference* out) {
  // The present state is rewound to the later moment first, and from there to the earlier moment.
  std::pair<const DatabaseState*, Value*> sides[] = {{&from_, &out->before}, {&to_, &out->after}};
  if (from_.tx < to_.tx) std::swap(sides[0], sides[1]);
  while (!candidates_.empty()) {
    WorkMeter::steps(64);  // reading an entity twice takes about as long as that many simple steps
    const EntityRef entity = candidates_.front();
    EntityState rewound = from_.snapshot && to_.snapshot ? EntityState() : EntityState::read(present_, entity);
    for (const auto& [side, value] : sides) {
      if (side->snapshot) {
        const GraphView& view = *side->snapshot;
        *value = state_value(view.catalog_data(), present_.database(), entity.kind(), EntityState::read(view, entity));
      } else {
        GRAFT_TRY(rewind(entity, side->tx, &rewound));
        *value = state_value(present_.catalog_data(), present_.database(), entity.kind(), rewound);
      }
    }
    candidates_.pop_front();
    out->entity = entity;
    if (!identical(out->before, out->after)) return true;
  }
  return false;
}

// Undoes the entity's events after commit `tx`. All events of the earlier candidates have been consumed.
Status Difference::rewind(EntityRef entity, TxId tx, EntityState* state) {
  for (Event event;; ++next_event_) {
    if (next_event_ == events_.size() && next_portion_) GRAFT_TRY(sort_next_events(*next_portion_));
    if (next_event_ == events_.size()) return {};
    const SortedEvent& next = events_[next_event_];
    GRAFT_CHECK(next.key.entity >= entity);
    if (next.key.entity != entity || ~next.key.inverted_tx <= tx) return {};
    WorkMeter::steps(1);
    if (!decode_event({next.type, entity.id(), next.body}, Enrichment::kOff, &event)) return damaged_history();
    state->rewind(event);
  }
}

// Reads the history once more. Whenever the portion is full, its upper half is left to the next portion.
Status Difference::sort_next_events(EventKey first) {
  const auto is_less = [](const SortedEvent& a, const SortedEvent& b) {
    WorkMeter::steps(1);
    return a.key < b.key;
  };
  events_.clear();
  next_event_ = 0;
  next_portion_.reset();
  const auto collect = [&](const EncodedEvent& event, TxId tx) -> Status {
    const EventKey key{event.entity(), ~tx};
    if (key < first || (next_portion_ && key >= *next_portion_) || !candidates_.contains(key.entity)) return {};
    events_.push_back({key, event.type, event.body});
    if (events_.size() < most_events_) return {};
    const auto middle = events_.begin() + std::ssize(events_) / 2;
    std::ranges::nth_element(events_, middle, is_less);
    next_portion_ = middle->key;
    events_.erase(middle, events_.end());
    return {};
  };
  const TxId last_tx = read_history_state(present_.reader()).last_tx;
  GRAFT_TRY(for_each_recorded_event(present_.reader(), oldest_tx_, last_tx, collect));
  std::ranges::sort(events_, is_less);
  return {};
}

}  // namespace graft::graph
