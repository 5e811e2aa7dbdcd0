#pragma once

// Decides the next step for a statement that has not started to run, in an auto-commit or explicit transaction.
// statement_start.cc gathers the facts and carries out the decision.
//
//          ┌───────────── wait: for a version, the leadership, an index ──┐
//          ▼                                                              │
//     choose the database ──► plan ──► admit ──► next_action ─────────────┼──► refuse
//          ▲                                                              │
//          └───────────── move: to the control role, to a worker ─────────┴──► run
//
// Every attempt starts from the beginning, so no decision relies on an older version.

#include <cstdint>

namespace graft::server {

// Where a statement runs. An io role serves many clients, and the control role must respond even when all workers are
// busy, so both run only short statements. The lane counts as a worker.
enum class RunOn : uint8_t { kIo, kControl, kWorker };

// How recent a version is known to be. Each level implies the previous one.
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

  // Facts about the transaction.
  Freshness freshness = Freshness::kUnknown;
  bool may_restart = false;   // the transaction has not read yet, and can move to a newer version
  bool wants_latest = false;  // the access mode is WRITE, or the client sent bookmarks

  // Facts about the statement. If it could not be planned on this role, only `needed` and fits_control can be set.
  Freshness needed = Freshness::kUnknown;
  bool needs_leadership = false;  // a write that was not planned on a leader's version
  bool awaits_indexes = false;    // the statement searches an index that is being built, and has not waited for it yet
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
  kCallServer,   // only after a run, which has reached a procedure that the server runs
};

StartAction next_action(const StartFacts& facts);

}  // namespace graft::server
