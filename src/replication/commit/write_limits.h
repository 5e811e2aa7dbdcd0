#pragma once

// The limits that choose the route of a write (write_route.h). All writers wait for the lane, so each limit weighs one
// write's progress against the others' latency.

#include <chrono>
#include <cstddef>
#include <cstdint>

#include "env/clock.h"
#include "graph/write/replay_cost.h"

namespace graft::replication {

// ---- on the lane

// Of one write, and of one batch. About as long as the sync that the others wait for anyway.
inline constexpr env::Duration kLaneTime = std::chrono::milliseconds(2);
// The clock cannot interrupt a single change, such as indexing a long text. This refuses it beforehand.
inline constexpr graph::ReplayCost kLaneCost = std::chrono::milliseconds(100);
// Of a write of system records that has lost a conflict. It cannot reserve, so only the lane makes it sure to commit.
inline constexpr env::Duration kLaneTimeOfRecords = kLaneCost;
// A statement that brings its data along gets more time for what it writes, one unit for so much cost: moving it to a
// worker would spare the lane nothing, as it would have to replay the changes. It never runs on its client's thread.
inline constexpr int kCostPerLaneTime = 5;
// A transaction whose first run took longer is not even tried there. First runs also wait for processors.
inline constexpr env::Duration kFirstRunForLane = 10 * kLaneTime;
// Rows that a write returns are kept until its commit.
inline constexpr size_t kLaneRows = 10'000;
// One batch is one Raft entry, and heartbeats must not wait long behind it.
inline constexpr size_t kMaxBatchJobs = 256, kMaxBatchBytes = 1 << 20;

// While changed pages are beyond their memory, the lane and a follower's apply role wait for the checkpoint, but go on
// briefly after this time: a slow disk must not stop an administrator's command.
inline constexpr env::Duration kLongestPauseForMemory = std::chrono::seconds(1);

// ---- on a worker

// The fourth run has the whole database reserved. Only commits that never wait, or a silent client, can cause more.
inline constexpr int kMaxWorkerRuns = 8;

// A claim copies and validates all that the transaction has read and written. After so many claims it is cheaper to
// handle only the additions. The outcome is the same.
inline constexpr uint64_t kWholeClaims = 8;

// ---- the commit of a fork

// A change set up to this size is checked and replayed by the thread at hand, which may have clients to serve.
inline constexpr size_t kInlineBytes = 4 << 10;
inline constexpr size_t kInlineReads = 4096;  // terms
// From this size on, a replay costs more than a batch of its own for the fork as it is.
inline constexpr size_t kSealBytes = 64 << 10;
// A transaction that costs more, or exceeds ReplicaOptions::large_bytes, goes in parts and is not replayed on the lane.
inline constexpr graph::ReplayCost kMaxReplayCost = std::chrono::milliseconds(500);

// ---- in parts (ADR 0009)

// Parts in large_bytes. Other commits wait for one part, so parts are small.
inline constexpr uint64_t kPartsAtThreshold = 8;
// Of others' commits, the lane adds this much to the fork. More is left to a worker, but not for ever.
inline constexpr size_t kCatchUpBytesOnLane = 256 << 10;
inline constexpr int kMaxCatchUps = 20;
// Where the order matters a worker replays the parts, this often; then the lane does.
inline constexpr int kMaxReplaysOnWorker = 3;

// ---- through a shadow (ADR 0028)

// Writes to other databases wait for one piece, which the lane replays in slices until it has either.
inline constexpr size_t kChangesOfPiece = 2048, kChangesOfSlice = 64;
inline constexpr graph::ReplayCost kCostOfPiece = kLaneCost / 4;

static_assert(kLaneCost < kMaxReplayCost, "what ran on the lane could also be replayed there");
static_assert(kInlineBytes * graph::kCostOfByte < kLaneTime && kInlineBytes < kSealBytes);

}  // namespace graft::replication
