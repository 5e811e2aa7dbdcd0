#include "server/statement/start_action.h"

namespace graft::server {
namespace {

bool newer_version_may_admit(const StartFacts& facts) {
  if (facts.refusal == Refusal::kByOwnVersion) return true;
  // A client that accepts stale reads also accepts a stale refusal, which needs no quorum.
  const bool wants_latest = facts.wants_latest || facts.needed == Freshness::kLinearizable;
  return facts.refusal == Refusal::kByRecords && wants_latest && facts.freshness < Freshness::kLinearizable;
}

}  // namespace

StartAction next_action(const StartFacts& facts) {
  using enum StartAction;
  if (facts.refusal != Refusal::kNone)
    return facts.may_restart && newer_version_may_admit(facts) ? kAwaitLinearizable : kRefuse;
  // Waits come before moves: the next attempt begins on the io role, and may not have to leave it.
  if (facts.may_restart) {
    if (facts.freshness < facts.needed)
      return facts.needed == Freshness::kLinearizable ? kAwaitLinearizable : kAwaitBookmarks;
    if (facts.needs_leadership) return kAwaitLeadership;
    if (facts.awaits_indexes) return kAwaitIndexes;
  }
  switch (facts.role) {
    case RunOn::kIo: return facts.fits_io ? kRun : facts.fits_control ? kMoveToControl : kMoveToWorker;
    case RunOn::kControl: return facts.fits_control ? kRun : kMoveToWorker;
    case RunOn::kWorker: return kRun;
  }
  return kRefuse;
}

}  // namespace graft::server
