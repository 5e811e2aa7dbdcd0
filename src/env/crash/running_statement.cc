#include "env/crash/running_statement.h"

#include <unistd.h>

#include <atomic>

namespace graft::env {

// One for each thread, on a cache line of its own. Slots are reused and never freed, so a signal handler can walk them.
struct alignas(64) RunningStatement::Slot {
  std::atomic<const StatementIdentity*> identity{nullptr};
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

void mark_thread(const StatementIdentity* identity) {
  const StatementIdentity* const before = RunningStatement::current();
  if (before == identity) return;
  if (own_statement_slot == nullptr) take_slot_until_thread_ends();
  if (before == nullptr) return own_statement_slot->identity.store(identity, std::memory_order_release);
  // These two accesses and their counterparts in freeze_and_visit are sequentially consistent: either the visitor does
  // not find the former mark, or this thread finds the flag set.
  own_statement_slot->identity = identity;
  while (statements_frozen) ::pause();
}

}  // namespace

const StatementIdentity* RunningStatement::current() {
  return own_statement_slot == nullptr ? nullptr : own_statement_slot->identity.load(std::memory_order_relaxed);
}

RunningStatement::RunningStatement(const StatementIdentity& identity)
    : identity_(identity), outermost_(current() == nullptr) {
  if (outermost_) mark_thread(&identity_);
}

RunningStatement::~RunningStatement() {
  if (outermost_) mark_thread(nullptr);
}

RunningStatement::Override::Override(const StatementIdentity* identity) : outer_(current()) { mark_thread(identity); }
RunningStatement::Override::~Override() { mark_thread(outer_); }

void RunningStatement::freeze_and_visit(Visitor visit) {
  statements_frozen = true;
  for (const bool own : {true, false}) {
    for (const Slot* slot = statement_slots; slot != nullptr; slot = slot->next) {
      const StatementIdentity* const identity = slot->identity;
      if (identity != nullptr && (slot == own_statement_slot) == own) visit(own, identity->text);
    }
  }
}

}  // namespace graft::env
