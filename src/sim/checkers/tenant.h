#pragma once

// A model of two database names and an alias, and of the items in the databases that bear those names over time.
//
// Commands are sent one at a time. A command with an unknown outcome is the last, since it may take effect at any later
// time. The tenant therefore goes through a single sequence of states, and log indexes place the reads and writes in
// that sequence.

#include <array>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/client/driver.h"

namespace graft::sim {

inline constexpr size_t kAliasName = 2;  // names 0 and 1 are the databases'

// Distinguishes successive databases of the same name, by the number of the command that created each.
using Incarnation = size_t;

struct TenantState {
  struct Database {
    Incarnation incarnation = 0;
    bool stopped = false;
    bool operator==(const Database&) const = default;
  };
  std::array<std::optional<Database>, 2> databases;
  std::optional<size_t> alias_target;

  std::optional<Database> find(size_t name) const;
  bool operator==(const TenantState&) const = default;
};

struct TenantCommand {
  // kCopy makes the database `name` a copy of the other database. kAlias points the alias at `name`.
  enum class Kind { kCreate, kReplace, kCopy, kDrop, kDropWithAlias, kStop, kStart, kAlias, kDropAlias };
  Kind kind = Kind::kCreate;
  size_t name = 0;
};

// A client's transaction under one of the names.
struct TenantAccess {
  size_t name = 0;
  raft::LogIndex sees = 0;                                    // commits up to this index must be visible
  size_t commands_sent = std::numeric_limits<size_t>::max();  // when the transaction had chosen its database
  Outcome outcome = Outcome::kUnknown;
  raft::LogIndex index = 0;     // the log index in the transaction's bookmark
  bool not_found = false;       // the server answered that the database does not exist
  bool leader_changed = false;  // during a write: see Completion

  raft::LogIndex earliest() const { return leader_changed ? sees : index; }
};

class TenantModel {
 public:
  using Items = std::vector<int64_t>;
  // A statement may write two items in two batches. The first item commits before the bookmark's index. The second item
  // may exist only if the first exists.
  enum class Batch { kOnly, kFirst, kSecond };

  // Returns the state after a command that is sent now, or nullopt if the server must refuse the command.
  std::optional<TenantState> after(const TenantCommand& command) const;
  // Returns the command's number. acknowledged: the newest commit that any client has been told of.
  size_t send(const TenantCommand& command, raft::LogIndex acknowledged);
  // Records the answer to the last command. `refused`: the command failed because of the tenant's state, not a fault.
  void answer(Outcome outcome, raft::LogIndex index, bool refused, bool leader_changed = false);
  size_t commands_sent() const { return commands_sent_; }
  bool takes_commands() const { return takes_commands_; }
  bool is_online(size_t name) const;  // after the commands that have been answered

  void add_write(int64_t item, const TenantAccess& access, Batch batch = Batch::kOnly);
  void add_read(const TenantAccess& access, Items items);

  // Returns the violations. `items` has the final content of the two databases.
  std::vector<std::string> check(const TenantState& end, const std::array<Items, 2>& items);

 private:
  static constexpr raft::LogIndex kNever = std::numeric_limits<raft::LogIndex>::max();
  struct Step {
    TenantState state;
    size_t command = 0;
    raft::LogIndex earliest = 0, latest = 0;  // bounds on the index of the commit that led to this state
  };
  struct Copy {
    Incarnation source = 0;
    raft::LogIndex earliest = 0, latest = kNever;  // bounds on the log index of the copied version
  };
  struct Write {
    TenantAccess access;
    Batch batch = Batch::kOnly;
    std::set<Incarnation> homes;  // the databases that may have received the write
  };
  enum class Presence { kNo, kMaybe, kYes };

  raft::LogIndex end_of(size_t step) const { return step + 1 < steps_.size() ? steps_[step + 1].latest : kNever; }
  std::vector<std::optional<Incarnation>> meanings(const TenantAccess& access) const;
  std::set<Incarnation> served_by(const TenantAccess& access, bool writes) const;
  Presence presence(const Write& write, Incarnation database, raft::LogIndex index) const;
  std::string fault_of(Incarnation database, raft::LogIndex index, const Items& items) const;
  void check_not_found(const TenantAccess& access);
  void check_read(const TenantAccess& access, const Items& items);
  void check_end(const TenantState& end, const std::array<Items, 2>& items);

  std::vector<Step> steps_{Step{}};
  size_t commands_sent_ = 0;
  bool takes_commands_ = true;
  TenantCommand open_command_;
  std::optional<TenantState> open_state_;
  raft::LogIndex open_after_ = 0;
  std::map<Incarnation, Copy> copies_;
  std::map<int64_t, Write> writes_;  // by item
  std::vector<std::pair<TenantAccess, Items>> reads_;
  std::vector<std::string> violations_;
};

}  // namespace graft::sim
