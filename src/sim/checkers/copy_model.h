#pragma once

// A reference model of a few databases with their snapshots and dropped predecessors, and a linearizability check after
// Wing and Gong. The clients' answers must fit some serial order in which each operation follows all operations that
// were answered before it began. An operation with an unknown outcome may take effect at any later time, or never.

#include <array>
#include <compare>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <vector>

namespace graft::sim {

inline constexpr size_t kCopyNames = 3, kSnapshotNames = 2;
inline constexpr int64_t kDigestFactor = 48'271, kDigestModulus = 2'147'483'647;

// These numbers determine the whole content of a graph in the workload.
struct CopyContent {
  int64_t digest = 0;           // a digest of the sequence of writes so far; 0: no write
  int64_t base = 0, cells = 0;  // the digest after the last write that changed the cells, and their number
  auto operator<=>(const CopyContent&) const = default;
  std::string to_string() const;
};

struct CopyState {
  struct Database {
    CopyContent content = {};
    std::array<std::optional<CopyContent>, kSnapshotNames> snapshots = {};
    std::optional<CopyContent> before = {};  // the content before the last commit, if that commit can be undone
    bool earlier_state = false;              // a dropped former state of a database that still exists
    auto operator<=>(const Database&) const = default;
  };
  std::array<std::optional<Database>, kCopyNames> databases = {};
  std::array<std::vector<Database>, kCopyNames> dropped = {};  // oldest first
  auto operator<=>(const CopyState&) const = default;
  std::string to_string() const;
};

struct CopyOperation {
  enum class Kind {
    kWrite,
    kUndo,  // undoes the last commit
    kRead,
    kCreate,
    kCopy,
    kSnapshot,  // followed by a write if `write` is not 0
    kDropSnapshot,
    kRestore,
    kDrop,
    kDestroy,
    kClear,  // db.dropDB
    kUndrop,
    kPurge,
    kLookAtAll
  };
  static constexpr uint64_t kUnanswered = std::numeric_limits<uint64_t>::max();

  Kind kind = Kind::kWrite;
  size_t name = 0;
  size_t source = 0;  // the name that is copied or undropped
  std::optional<size_t> snapshot = {};
  bool replaces = false;
  int64_t write = 0, cells = 0;  // writes are numbered from 1; with cells == 0 the cells stay unchanged

  uint64_t began = 0, answered = kUnanswered;  // all operations must use the same clock
  bool refused = false;                        // because of the state, not of a fault
  std::optional<CopyContent> seen = {};        // by a read, or after a write
  std::optional<CopyState> all_seen = {};      // without `before`
  std::string text = {};
};

// Returns the states that the operation may lead to, regardless of its answer. If there is none, the server must refuse
// the operation.
std::vector<CopyState> states_after(const CopyState& state, const CopyOperation& operation);

// The violation, if there is one. Leave out operations that have failed because of a fault.
// purges_early: the oldest dropped databases may vanish at any time, as they do on a full disk.
std::optional<std::string> check_copies(const std::vector<CopyOperation>& operations, bool purges_early);

}  // namespace graft::sim
