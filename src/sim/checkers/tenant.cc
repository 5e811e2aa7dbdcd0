#include "sim/checkers/tenant.h"

#include <algorithm>

#include <fmt/format.h>

namespace graft::sim {

std::optional<TenantState::Database> TenantState::find(size_t name) const {
  if (name != kAliasName) return databases.at(name);
  return alias_target ? databases.at(*alias_target) : std::nullopt;
}

// ---- commands

std::optional<TenantState> TenantModel::after(const TenantCommand& command) const {
  using enum TenantCommand::Kind;
  TenantState state = steps_.back().state;
  std::optional<TenantState::Database>& database = state.databases.at(command.name);
  switch (command.kind) {
    case kCreate:
    case kReplace:
    case kCopy:
      if (database && command.kind != kReplace) return std::nullopt;
      if (command.kind == kCopy && !state.find(1 - command.name)) return std::nullopt;
      database = {.incarnation = commands_sent_ + 1};
      break;
    case kDrop:
    case kDropWithAlias:
      if (!database || (state.alias_target == command.name && command.kind == kDrop)) return std::nullopt;
      if (state.alias_target == command.name) state.alias_target.reset();
      database.reset();
      break;
    case kStop:
    case kStart:
      if (!database) return std::nullopt;
      database->stopped = command.kind == kStop;
      break;
    case kAlias:
      if (!database) return std::nullopt;
      state.alias_target = command.name;
      break;
    case kDropAlias:
      if (!state.alias_target) return std::nullopt;
      state.alias_target.reset();
  }
  return state;
}

bool TenantModel::is_online(size_t name) const {
  const std::optional<TenantState::Database> database = steps_.back().state.find(name);
  return database && !database->stopped;
}

size_t TenantModel::send(const TenantCommand& command, raft::LogIndex acknowledged) {
  GRAFT_CHECK(takes_commands_);
  takes_commands_ = false;
  open_command_ = command;
  open_state_ = after(command);
  open_after_ = acknowledged;
  return ++commands_sent_;
}

void TenantModel::answer(Outcome outcome, raft::LogIndex index, bool refused, bool leader_changed) {
  const bool committed = outcome == Outcome::kCommitted;
  takes_commands_ = outcome != Outcome::kUnknown;
  if (open_state_ ? refused : committed)
    violations_.push_back(fmt::format("command {} was wrongly {}", commands_sent_, refused ? "refused" : "accepted"));
  // A command that changes nothing has no commit: its bookmark names an earlier one.
  if (!open_state_ || outcome == Outcome::kFailed || *open_state_ == steps_.back().state) return;
  const raft::LogIndex latest = committed ? index : kNever;
  const std::optional<TenantState::Database> other = open_state_->find(1 - open_command_.name);
  if (open_command_.kind == TenantCommand::Kind::kCopy && other)
    copies_[commands_sent_] = {other->incarnation, open_after_, latest};
  steps_.push_back({*open_state_, commands_sent_, committed && !leader_changed ? index : open_after_, latest});
}

// ---- reads and writes

void TenantModel::add_write(int64_t item, const TenantAccess& access, Batch batch) {
  writes_[item] = {access, batch, {}};
}

void TenantModel::add_read(const TenantAccess& access, Items items) { reads_.emplace_back(access, std::move(items)); }

// Returns the databases to which the access's name may have referred when the server resolved that name.
std::vector<std::optional<Incarnation>> TenantModel::meanings(const TenantAccess& access) const {
  std::vector<std::optional<Incarnation>> found;
  for (size_t i = 0; i < steps_.size() && steps_[i].command <= access.commands_sent; i++) {
    if (end_of(i) <= access.sees) continue;
    if (access.outcome == Outcome::kCommitted && steps_[i].earliest > access.index) break;
    const std::optional<TenantState::Database> database = steps_[i].state.find(access.name);
    found.push_back(database ? std::optional(database->incarnation) : std::nullopt);
  }
  return found;
}

// Returns the databases that had the access's name at its log index, and were online.
std::set<Incarnation> TenantModel::served_by(const TenantAccess& access, bool writes) const {
  const auto was_online = [&](Incarnation incarnation) {
    bool existed = false;
    for (size_t i = 0; i < steps_.size(); i++) {
      // A write may come before a command in the same log entry. A read sees the whole entry.
      if (end_of(i) < access.earliest() || (end_of(i) == access.index && !writes)) continue;
      // A reader's transaction may begin before START DATABASE.
      const bool is_later = steps_[i].earliest > access.index;
      if (is_later && (writes || !existed || steps_[i].command > access.commands_sent)) break;
      for (const std::optional<TenantState::Database>& database : steps_[i].state.databases) {
        if (!database || database->incarnation != incarnation) continue;
        if (!database->stopped) return true;
        existed = true;
      }
    }
    return false;
  };
  std::set<Incarnation> found;
  if (access.outcome == Outcome::kFailed) return found;
  for (const std::optional<Incarnation>& meaning : meanings(access)) {
    if (meaning && (access.outcome == Outcome::kUnknown || was_online(*meaning))) found.insert(*meaning);
  }
  return found;
}

TenantModel::Presence TenantModel::presence(const Write& write, Incarnation database, raft::LogIndex index) const {
  Presence own = Presence::kNo;
  if (write.homes.contains(database)) {
    const bool committed = write.access.outcome == Outcome::kCommitted;
    if (committed && write.access.index <= index && write.homes.size() == 1) return Presence::kYes;
    if (!committed || write.access.earliest() <= index || write.batch == Batch::kFirst) own = Presence::kMaybe;
  }
  const auto found = copies_.find(database);
  if (found == copies_.end()) return own;
  const Copy& copy = found->second;
  if (presence(write, copy.source, copy.earliest) == Presence::kYes) return Presence::kYes;
  return presence(write, copy.source, copy.latest) == Presence::kNo ? own : Presence::kMaybe;
}

// Explains why the database cannot have held exactly these items at `index`. Returns an empty string if it can have.
std::string TenantModel::fault_of(Incarnation database, raft::LogIndex index, const Items& items) const {
  const std::multiset<int64_t> there(items.begin(), items.end());
  for (const int64_t item : items) {
    const auto write = writes_.find(item);
    if (write == writes_.end() || presence(write->second, database, index) == Presence::kNo)
      return fmt::format("the database of command {} has item {}, which was not written there", database, item);
    if (there.count(item) > 1) return fmt::format("item {} is there twice", item);
    if (write->second.batch == Batch::kSecond && !there.contains(item - 1))
      return fmt::format("item {} is there without the batch before it", item);
  }
  for (const auto& [item, write] : writes_) {
    if (there.contains(item) || presence(write, database, index) != Presence::kYes) continue;
    return fmt::format("the database of command {} has lost item {} of log index {}", database, item,
                       write.access.index);
  }
  return {};
}

// ---- checks

void TenantModel::check_not_found(const TenantAccess& access) {
  if (!access.not_found) return;
  const std::vector<std::optional<Incarnation>> all = meanings(access);
  if (all.empty() || !all[0] || std::ranges::count(all, all[0]) < std::ssize(all)) return;
  violations_.push_back(fmt::format("name {} was not found after log index {} and command {}, though it existed",
                                    access.name, access.sees, access.commands_sent));
}

void TenantModel::check_read(const TenantAccess& access, const Items& items) {
  if (access.outcome != Outcome::kCommitted) return;
  std::string fault = "no such database was online";
  for (const Incarnation database : served_by(access, false)) {
    fault = fault_of(database, access.index, items);
    if (fault.empty()) return;
  }
  violations_.push_back(fmt::format("a read of name {} at log index {}: {}", access.name, access.index, fault));
}

void TenantModel::check_end(const TenantState& end, const std::array<Items, 2>& items) {
  const bool last_is_doubtful = steps_.back().latest == kNever;
  if (end != steps_.back().state && !(last_is_doubtful && end == steps_[steps_.size() - 2].state))
    return violations_.push_back(fmt::format("the end is not the state after command {}", steps_.back().command));
  std::set<Incarnation> alive;
  for (size_t name = 0; name < items.size(); name++) {
    const std::optional<TenantState::Database> database = end.find(name);
    if (!database) continue;
    alive.insert(database->incarnation);
    const std::string fault = fault_of(database->incarnation, kNever, items[name]);
    if (!fault.empty()) violations_.push_back("at the end: " + fault);
  }
  for (const auto& [item, write] : writes_) {
    const bool may_be_in_either = write.access.outcome == Outcome::kCommitted && alive.size() == 2;
    if (may_be_in_either && write.homes == alive &&
        std::ranges::count(items[0], item) + std::ranges::count(items[1], item) == 0)
      violations_.push_back(fmt::format("at the end: both databases have lost item {}", item));
  }
}

std::vector<std::string> TenantModel::check(const TenantState& end, const std::array<Items, 2>& items) {
  for (auto& [item, write] : writes_) {
    check_not_found(write.access);
    write.homes = served_by(write.access, true);
    if (write.access.outcome != Outcome::kCommitted || !write.homes.empty()) continue;
    violations_.push_back(
        fmt::format("item {} was committed under name {} at log index {}: no such database was online", item,
                    write.access.name, write.access.index));
  }
  for (const auto& [access, seen] : reads_) {
    check_not_found(access);
    check_read(access, seen);
  }
  check_end(end, items);
  return violations_;
}

}  // namespace graft::sim
