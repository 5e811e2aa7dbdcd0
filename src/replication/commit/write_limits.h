#pragma once

// The limits that choose the route of a write (write_route.h). All writers wait for the lane, so each limit weighs one
// write's progress against the latency of all other writes.

#include <chrono>
#include <cstddef>
#include <cstdint>

#include "env/clock.h"
#include "graph/write/replay_cost.h"

namespace graft::replication {

// ---- on the lane

// The time budget of one write, and of one batch. Roughly the duration of the fsync that writers wait for anyway.
inline constexpr env::Duration kLaneTime = std::chrono::milliseconds(2);
// A timeout cannot interrupt a single change, such as indexing a long text. A write whose estimated cost would exceed
// this limit therefore leaves the lane before making the change.
inline constexpr graph::ReplayCost kLaneCost = std::chrono::milliseconds(100);
// The time budget for retrying a write of system records after a conflict. Such a write cannot hold a reservation, so
// only running on the lane guarantees that it commits.
inline constexpr env::Duration kLaneTimeOfRecords = kLaneCost;
// A statement with large parameters gets extra time: the replay cost of its changes divided by this number. Moving the
// statement to a worker would not relieve the lane, which would still have to replay the changes. Such a statement
// never runs on its client's io thread.
inline constexpr int kCostPerLaneTime = 5;
// A transaction whose first run took longer than this is not retried on the lane. The limit is generous because the
// first run's time includes waiting for a CPU.
inline constexpr env::Duration kFirstRunForLane = 10 * kLaneTime;
// The most rows that a write on the lane may return. The rows are buffered until the commit.
inline constexpr size_t kLaneRows = 10'000;
// One batch is one Raft entry, and heartbeats must not wait long behind it.
inline constexpr size_t kMaxBatchJobs = 256, kMaxBatchBytes = 1 << 20;

// ---- under back-pressure (back_pressure.h)

// While dirty pages exceed their memory limit, bulk writes and a follower's apply role pause for the checkpoint. They
// resume briefly after this time, since open transactions may hold the memory.
inline constexpr env::Duration kLongestPauseForMemory = std::chrono::seconds(1);
// A write above this cost, which is about a hundred changes, is a bulk write.
inline constexpr graph::ReplayCost kSmallWriteCost = std::chrono::milliseconds(2);
// A rate-limited database waits this many times the cost of its small writes. That allows about 1,500 changes a second,
// which a cloud's default volume can serve from an empty cache.
inline constexpr int kRateLimitFactor = 50;
// The weight of a changed page's byte in a database's load: the time in which such a volume writes that byte.
inline constexpr graph::ReplayCost kCostOfPageByte{8};

// ---- while pages are missing from memory (write_prefetch.h)

struct ColdWriteLimits {
  // A database's writes start on the lane again after this many in a row have found all their pages in memory.
  uint32_t writes_until_warm = 1000;
  // A commit that touches this many stored pages waits until a majority has read them. Fewer pages take a cloud's
  // default volume less than ApplyLag::kSlowAt.
  uint64_t min_announced_pages = 512;
};

// ---- on a worker

// The most reruns of one statement or commit after conflicts. The fifth rerun at the latest reserves the whole
// database, and can conflict only with commits that ignore reservations, or after an idle timeout.
inline constexpr int kMaxReruns = 8;
// A small write is cheap to repeat, so it loses this often before its reservation is widened to unrelated data.
inline constexpr int kExactRerunsOfSmallWrite = 3;
static_assert(kExactRerunsOfSmallWrite + 2 < kMaxReruns);
inline constexpr size_t kTermsOfCostlyRun = 1000;  // a write that reads and writes fewer terms counts as small

// A transaction validates so many statements against each recent commit, and later ones against their union.
inline constexpr uint64_t kValidationsWithoutUnion = 16;

// ---- the commit of a fork

// A change set up to this size is checked and replayed on the calling thread, which may have other clients to serve.
inline constexpr size_t kInlineBytes = 4 << 10;
inline constexpr size_t kInlineReads = 4096;  // the corresponding limit on the entries of the read set
// From this change set size on, sealing the fork as a batch of its own is cheaper than replaying its changes.
inline constexpr size_t kSealBytes = 64 << 10;
// A transaction above this cost, or above ReplicaOptions::large_bytes, is sent in parts instead of being replayed on
// the lane.
inline constexpr graph::ReplayCost kMaxReplayCost = std::chrono::milliseconds(500);

// ---- in parts (ADR 0009)

// The size of a part is large_bytes divided by this number. Parts are small because other commits wait behind them.
inline constexpr uint64_t kPartsAtThreshold = 8;
// A large transaction's fork must catch up with concurrent commits. The lane applies up to this many bytes of them. A
// larger backlog goes to a worker, at most kMaxCatchUps times.
inline constexpr size_t kCatchUpBytesOnLane = 256 << 10;
inline constexpr int kMaxCatchUps = 20;
// If concurrent commits cannot be applied after the transaction's changes, a worker replays the parts on a newer
// version. After this many attempts the lane replays them itself.
inline constexpr int kMaxReplaysOnWorker = 3;

// ---- through a shadow (ADR 0028)

// A piece is one log entry of a huge commit, and blocks writes to other databases while the lane builds it. The lane
// adds slices of kChangesOfSlice changes until the piece reaches kChangesOfPiece or kCostOfPiece.
inline constexpr size_t kChangesOfPiece = 2048, kChangesOfSlice = 64;
inline constexpr graph::ReplayCost kCostOfPiece = kLaneCost / 4;

static_assert(kLaneCost < kMaxReplayCost, "what ran on the lane could also be replayed there");
static_assert(kInlineBytes * graph::kCostOfByte < kLaneTime && kInlineBytes < kSealBytes);

}  // namespace graft::replication
