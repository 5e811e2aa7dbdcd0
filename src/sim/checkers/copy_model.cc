#include "sim/checkers/copy_model.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "graph/access/kept_graphs.h"

namespace graft::sim {
namespace {

using CopyKind = CopyOperation::Kind;
using CopyStates = std::vector<CopyState>;

std::string copy_database_text(const CopyState::Database& database) {
  std::string text = database.content.to_string();
  for (size_t i = 0; i < kSnapshotNames; i++) {
    if (const auto& snapshot = database.snapshots[i]) text += fmt::format(" s{}={}", i, snapshot->to_string());
  }
  return text;
}

void extend_chain(CopyState::Database* database, const CopyOperation& operation) {
  if (operation.write == 0) return;
  CopyContent& content = database->content;
  database->before = content;
  content.digest = (content.digest * kDigestFactor + operation.write) % kDigestModulus;
  if (operation.cells != 0) content = {content.digest, content.digest, operation.cells};
}

std::optional<CopyContent> content_in(const CopyState& state, size_t name, std::optional<size_t> snapshot) {
  const std::optional<CopyState::Database>& database = state.databases.at(name);
  if (!database) return std::nullopt;
  return snapshot ? database->snapshots.at(*snapshot) : std::optional(database->content);
}

CopyStates with_dropped(const CopyState& state, size_t name, const std::optional<CopyState::Database>& database) {
  if (!database) return {state};
  CopyState keeps = state;
  std::vector<CopyState::Database>& dropped = keeps.dropped.at(name);
  dropped.push_back(*database);
  if (dropped.size() > graph::kDroppedPerName) dropped.erase(dropped.begin());
  return {keeps};
}

CopyStates after_change_of(CopyState state, CopyState::Database database, const CopyOperation& operation) {
  std::optional<CopyContent>& snapshot = database.snapshots.at(operation.snapshot.value_or(0));
  std::optional<CopyState::Database> replaced;
  if (operation.kind == CopyKind::kUndo) {
    if (!database.before) return {};
    std::swap(database.content, *database.before);
  } else if (operation.kind == CopyKind::kSnapshot) {
    if (std::exchange(snapshot, database.content)) return {};
  } else if (operation.kind == CopyKind::kDropSnapshot) {
    if (!std::exchange(snapshot, std::nullopt)) return {};
  } else if (operation.kind != CopyKind::kWrite) {
    const std::optional<CopyContent> next = operation.kind == CopyKind::kRestore ? snapshot : CopyContent();
    if (!next) return {};
    replaced = CopyState::Database{.content = std::exchange(database.content, *next), .earlier_state = true};
    database.before.reset();
  }
  extend_chain(&database, operation);
  state.databases.at(operation.name) = database;
  CopyStates states = with_dropped(state, operation.name, replaced);
  // A database without a write is kept as a dropped database only if it has a schema. Allow both outcomes.
  if (replaced == CopyState::Database{.earlier_state = true}) states.push_back(state);
  return states;
}

class CopySearch {
 public:
  CopySearch(const std::vector<CopyOperation>& operations, bool purges_early)
      : operations_(operations), purges_early_(purges_early), done_(operations.size()) {}

  bool completes(const CopyState& state, size_t depth) {
    const CopyOperation* due = nullptr;  // this operation precedes every operation that began after its answer
    for (size_t i = 0; i < operations_.size(); i++) {
      if (!done_[i] && operations_[i].answered < (due != nullptr ? due->answered : CopyOperation::kUnanswered))
        due = &operations_[i];
    }
    if (due == nullptr) return true;
    if (!tried_.emplace(done_, state).second) return false;
    if (furthest_.due == nullptr ||
        std::pair(due->answered, depth) > std::pair(furthest_.due->answered, furthest_.depth))
      furthest_ = {due, depth, state};

    std::vector<std::pair<size_t, CopyState>> steps;
    for (size_t i = 0; i < operations_.size(); i++) {
      const CopyOperation& operation = operations_[i];
      if (done_[i] || operation.began > due->answered) continue;
      for (CopyState& next : fitting_states(state, operation)) {
        // An operation that changes nothing can always be ordered first, so no alternative needs to be tried.
        if ((operation.refused || operation.kind == CopyKind::kRead) && next == state) return take(i, state, depth);
        steps.emplace_back(i, std::move(next));
      }
    }
    std::ranges::stable_sort(steps, {}, [&](const auto& step) { return operations_[step.first].answered; });
    return std::ranges::any_of(steps, [&](const auto& step) { return take(step.first, step.second, depth); });
  }

  std::string obstacle() const {
    const CopyOperation& due = *furthest_.due;
    const std::string answer = due.refused    ? "was refused"
                               : due.seen     ? "saw " + due.seen->to_string()
                               : due.all_seen ? "saw " + due.all_seen->to_string()
                                              : "succeeded";
    return fmt::format("{} {}, which fits no order of the operations; the longest leads to {}", due.text, answer,
                       furthest_.state.to_string());
  }

 private:
  bool take(size_t operation, const CopyState& next, size_t depth) {
    done_[operation] = true;
    const bool found = completes(next, depth + 1);
    done_[operation] = false;
    return found;
  }

  CopyStates fitting_states(CopyState state, const CopyOperation& operation) const {
    if (operation.all_seen) return looks_like(state, *operation.all_seen) ? CopyStates{state} : CopyStates();
    CopyStates states = states_after(state, operation);
    if (operation.refused) {
      const bool needs_dropped = operation.kind == CopyKind::kUndrop || operation.kind == CopyKind::kPurge;
      if (states.empty()) return {state};
      if (!purges_early_ || !needs_dropped) return {};
      state.dropped.at(operation.source).clear();
      return {state};
    }
    const std::optional<size_t> snapshot = operation.kind == CopyKind::kRead ? operation.snapshot : std::nullopt;
    std::erase_if(states, [&](const CopyState& next) {
      return operation.seen && content_in(next, operation.name, snapshot) != operation.seen;
    });
    return states;
  }

  bool looks_like(CopyState state, const CopyState& seen) const {
    for (size_t name = 0; name < kCopyNames; name++) {
      if (auto& database = state.databases[name]) database->before.reset();
      std::vector<CopyState::Database>& dropped = state.dropped[name];
      for (CopyState::Database& database : dropped) database = {database.content, database.snapshots};
      while (purges_early_ && dropped.size() > seen.dropped[name].size()) dropped.erase(dropped.begin());
    }
    return state == seen;
  }

  struct Progress {
    const CopyOperation* due = nullptr;
    size_t depth = 0;
    CopyState state = {};
  };

  const std::vector<CopyOperation>& operations_;
  const bool purges_early_;
  std::vector<bool> done_;
  std::set<std::pair<std::vector<bool>, CopyState>> tried_;
  Progress furthest_;
};

}  // namespace

std::string CopyContent::to_string() const { return fmt::format("{}/{}x{}", digest, base, cells); }

std::string CopyState::to_string() const {
  std::string text;
  for (size_t name = 0; name < kCopyNames; name++) {
    const std::optional<Database>& present = databases[name];
    text += fmt::format("[{}: {}", name, present ? copy_database_text(*present) : "none");
    for (const Database& database : dropped[name]) text += ", dropped " + copy_database_text(database);
    text += "]";
  }
  return text;
}

std::vector<CopyState> states_after(const CopyState& state, const CopyOperation& operation) {
  CopyState next = state;
  const std::optional<CopyState::Database>& old = state.databases.at(operation.name);
  std::optional<CopyState::Database>& database = next.databases.at(operation.name);
  switch (operation.kind) {
    case CopyKind::kLookAtAll: return {state};
    case CopyKind::kRead:
      return content_in(state, operation.name, operation.snapshot) ? CopyStates{state} : CopyStates();
    case CopyKind::kCreate:
    case CopyKind::kCopy: {
      const std::optional<CopyContent> content =
          operation.kind == CopyKind::kCopy ? content_in(state, operation.source, operation.snapshot) : CopyContent();
      if (!content || (old && !operation.replaces)) return {};
      database = CopyState::Database{.content = *content};
      std::optional<CopyState::Database> replaced = old;
      if (replaced && operation.kind == CopyKind::kCopy) {
        std::swap(database->snapshots, replaced->snapshots);
        replaced->earlier_state = true;
      }
      return with_dropped(next, operation.name, replaced);
    }
    case CopyKind::kDrop:
    case CopyKind::kDestroy:
      if (!old) return {};
      database.reset();
      for (auto& dropped = next.dropped.at(operation.name);
           operation.kind == CopyKind::kDestroy && !dropped.empty() && dropped.back().earlier_state;)
        dropped.pop_back();
      return operation.kind == CopyKind::kDrop ? with_dropped(next, operation.name, old) : CopyStates{next};
    case CopyKind::kUndrop:
    case CopyKind::kPurge: {
      std::vector<CopyState::Database>& dropped = next.dropped.at(operation.source);
      if (dropped.empty() || (old && operation.kind == CopyKind::kUndrop)) return {};
      dropped.back().earlier_state = false;
      if (operation.kind == CopyKind::kUndrop) database = dropped.back();
      dropped.pop_back();
      return {next};
    }
    default: return old ? after_change_of(state, *old, operation) : CopyStates();
  }
}

std::optional<std::string> check_copies(const std::vector<CopyOperation>& operations, bool purges_early) {
  CopySearch search(operations, purges_early);
  if (search.completes({}, 0)) return std::nullopt;
  return search.obstacle();
}

}  // namespace graft::sim
