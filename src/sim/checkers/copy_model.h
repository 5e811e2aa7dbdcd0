#pragma once

// A reference for a few databases with their snapshots and dropped predecessors. What the clients were told has to fit
// some order of their operations, in which none overtakes one that was answered before it began: a search after Wing
// and Gong. An operation whose outcome is unknown may take effect at any later time, or never.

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

// All that a graph holds follows from this.
struct CopyContent {
  int64_t digest = 0;           // of the chain of writes that led to it; 0: none
  int64_t base = 0, cells = 0;  // the digest after the last write that changed the cells, and their number
  auto operator<=>(const CopyContent&) const = default;
  std::string to_string() const;
};

struct CopyState {
  struct Database {
    CopyContent content = {};
    std::array<std::optional<CopyContent>, kSnapshotNames> snapshots = {};
    std::optional<CopyContent> before = {};  // the last commit, if its history has that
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
    kUndo,  // of the last commit
    kRead,
    kCreate,
    kCopy,
    kSnapshot,  // then it writes, if it has a number for that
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
  int64_t write = 0, cells = 0;  // the number of a write, from 1; 0 cells: it leaves them alone

  uint64_t began = 0, answered = kUnanswered;  // by any one clock
  bool refused = false;                        // because of the state, not of a fault
  std::optional<CopyContent> seen = {};        // by a read, or after a write
  std::optional<CopyState> all_seen = {};      // without `before`
  std::string text = {};
};

// The states that an operation may lead to, whatever its answer was. None: it has to be refused.
std::vector<CopyState> states_after(const CopyState& state, const CopyOperation& operation);

// The violation, if there is one. Leave out operations that have failed because of a fault.
// purges_early: the oldest dropped databases may vanish at any time, as they do on a full disk.
std::optional<std::string> check_copies(const std::vector<CopyOperation>& operations, bool purges_early);

}  // namespace graft::sim
