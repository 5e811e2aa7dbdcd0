#include "env/running_statement.h"

#include <unistd.h>

#include <atomic>

namespace graft::env {

// One for each thread, on a cache line of its own. Slots are reused and never freed, so a signal handler can walk them.
struct alignas(64) RunningStatement::Slot {
  std::atomic<const std::string_view*> text{nullptr};
  std::atomic<bool> in_use{true};
  Slot* next = nullptr;
};

namespace {

using StatementSlot = RunningStatement::Slot;

std::atomic<StatementSlot*> statement_slots{nullptr};
std::atomic<bool> statements_frozen{false};
constinit thread_local StatementSlot* own_statement_slot = nullptr;

StatementSlot* find_or_add_slot() {
  for (StatementSlot* slot = statement_slots; slot != nullptr; slot = slot->next) {
    if (!slot->in_use.exchange(true)) return slot;
  }
  auto* const slot = new StatementSlot;
  slot->next = statement_slots;
  while (!statement_slots.compare_exchange_weak(slot->next, slot)) {
  }
  return slot;
}

void take_slot_until_thread_ends() {
  struct Lease {
    Lease() { own_statement_slot = find_or_add_slot(); }
    ~Lease() { own_statement_slot->in_use = false; }
  };
  thread_local const Lease lease;
}

}  // namespace

RunningStatement::RunningStatement(std::string_view text) : text_(text) {
  if (own_statement_slot == nullptr) take_slot_until_thread_ends();
  if (own_statement_slot->text.load(std::memory_order_relaxed) != nullptr) return;
  slot_ = own_statement_slot;
  slot_->text.store(&text_, std::memory_order_release);
}

// These two accesses and their counterparts in freeze_and_visit are sequentially consistent: either the visitor finds
// the slot empty, or this thread finds the flag set.
RunningStatement::~RunningStatement() {
  if (slot_ == nullptr) return;
  slot_->text = nullptr;
  while (statements_frozen) ::pause();
}

void RunningStatement::freeze_and_visit(Visitor visit) {
  statements_frozen = true;
  for (const bool own : {true, false}) {
    for (const Slot* slot = statement_slots; slot != nullptr; slot = slot->next) {
      const std::string_view* const text = slot->text;
      if (text != nullptr && (slot == own_statement_slot) == own) visit(own, *text);
    }
  }
}

}  // namespace graft::env
