#pragma once

// What happens next to a statement that has not begun to run, in either kind of transaction. statement_start.cc gathers
// the facts and carries the decision out.
//
//          ┌───────────── wait: for a version, the leadership, an index ──┐
//          ▼                                                              │
//     choose the database ──► plan ──► admit ──► next_action ─────────────┼──► refuse
//          ▲                                                              │
//          └───────────── move: to the control role, to a worker ─────────┴──► run
//
// Every attempt starts from the beginning, so nothing that was found out on an older version is relied on.

#include <cstdint>

namespace graft::server {

// An io role serves many clients, and the control role has to answer when all workers are busy. So both run only what
// is short. The lane counts as a worker.
enum class RunOn : uint8_t { kIo, kControl, kWorker };

// What a version is known to contain. Each includes the one before it.
enum class Freshness : uint8_t { kUnknown, kBookmarks, kLinearizable };

enum class Refusal : uint8_t {
  kNone,
  kFinal,
  kByRecords,     // a commit that this member has yet to apply may have created, started or opened the database
  kByOwnVersion,  // this member has applied such a commit since the transaction began
};

struct StartFacts {
  RunOn role = RunOn::kIo;
  Refusal refusal = Refusal::kNone;

  // Of the transaction.
  Freshness freshness = Freshness::kUnknown;
  bool may_restart = false;   // it has read nothing yet, so it can move to a newer version
  bool wants_latest = false;  // its access mode is WRITE, or it has bookmarks

  // Of the statement. One that could not be planned on this role fits nothing but, perhaps, the control role.
  Freshness needed = Freshness::kUnknown;
  bool needs_leadership = false;  // a write that was not planned on a leader's version
  bool awaits_indexes = false;    // it searches one that is being built, and has not waited yet
  bool fits_io = false, fits_control = false;
};

enum class StartAction : uint8_t {
  kRun,
  kRefuse,
  kMoveToControl,
  kMoveToWorker,
  kAwaitBookmarks,
  kAwaitLinearizable,
  kAwaitLeadership,
  kAwaitIndexes,
  kAwaitCommit,  // only after a run, in which db.cdc.wait has found nothing
};

StartAction next_action(const StartFacts& facts);

}  // namespace graft::server
