#include "replication/commit/conflict_memory.h"

#include <algorithm>
#include <utility>

namespace graft::replication {
namespace {

// Beyond these limits a failure is described less exactly, so that more transactions count as its retry.
constexpr size_t kMaxKeptFailures = 4096, kFailuresOfStatement = 512, kMaxContestedBytes = 4 << 10;

}  // namespace

bool ConflictMemory::Failure::matches_from_start(const Attempt& attempt) const {
  return precedes(attempt) && (matches_statement || (matches_parameters && parameters == attempt.parameters));
}

// Sharing one popular node is not enough here, or most failures on a busy graph would count as second failures. A retry
// either reads all of the contested data again, or fails earlier on a part of that data.
bool ConflictMemory::Failure::is_repeated_by(const Attempt& attempt, const Loss& loss) const {
  return matches_from_start(attempt) ||
         (precedes(attempt) && (loss.read.terms().includes(contested) || contested.includes(loss.contested)));
}

// A retry that needs width has to be recognised before it has read anything. The rules for that are given up only if
// they hold up ordinary transactions, and never where the last attempt depends on them.
void ConflictMemory::Failure::note_commit(const Attempt& attempt) {
  const bool has_same_parameters = parameters == attempt.parameters;
  if (!needs_width || (!has_varying_parameters && (attempt.is_repeatable || has_same_parameters)))
    matches_statement = false;
  if (has_same_parameters && (!needs_width || (attempt.is_repeatable && count < kMaxFailures)))
    matches_parameters = false;
}

void ConflictMemory::Failure::merge(const Failure& other) {
  number = std::min(number, other.number);
  count = std::max(count, other.count);
  contested.add(other.contested);
  needs_width |= other.needs_width;
  has_varying_parameters |= other.has_varying_parameters || parameters != other.parameters;
}

// Returns null if the table is full.
ConflictMemory::Lesson* ConflictMemory::find_or_add(uint64_t statement) {
  return lessons_.size() < kMaxStatements || lessons_.contains(statement) ? &lessons_[statement] : nullptr;
}

void ConflictMemory::keep_last(Lesson& lesson, std::shared_ptr<const Footprint> footprint) {
  bytes_ -= std::exchange(lesson.last_bytes, 0);
  lesson.last = nullptr;
  const size_t bytes = footprint->read.heap_bytes() + footprint->written.heap_bytes();
  if (bytes_ + bytes > kMaxBytes) return;
  bytes_ += lesson.last_bytes = bytes;
  lesson.last = std::move(footprint);
}

void ConflictMemory::note_failure(const Attempt& attempt, Loss loss, env::Duration now) {
  Lesson* lesson = find_or_add(attempt.statement);
  if (lesson == nullptr) return;
  lesson->kept_until = now + kKept;
  Failure failure{.number = ++failures_noted_, .parameters = attempt.parameters, .kept_until = lesson->kept_until};
  bool has_known_parameters = false;
  for (const Failure& earlier : lesson->failures) {
    if (!earlier.is_repeated_by(attempt, loss)) continue;
    failure.count = kMaxFailures;
    has_known_parameters |= earlier.parameters == attempt.parameters;
  }
  const bool is_repeated = failure.count == kMaxFailures;
  failure.has_varying_parameters = is_repeated && !has_known_parameters;
  failure.needs_width = !attempt.is_repeatable || (is_repeated && loss.was_protected);
  failure.contested = std::move(loss.contested);
  if (failure.needs_width) lesson->outlines.add(loss.outlines.read, loss.outlines.written);
  if (lesson->failures.size() >= std::min(kFailuresOfStatement, kMaxKeptFailures / lessons_.size())) {
    failure.merge(lesson->failures.back());
    lesson->failures.pop_back();
  }
  if (failure.contested.heap_bytes() > kMaxContestedBytes) failure.contested.add_everything();
  lesson->failures.push_back(std::move(failure));
}

void ConflictMemory::note_commit(const Attempt& attempt, const Commit& commit, env::Duration now) {
  const bool wasteful = commit.lost && commit.footprint->size() >= kCostlyRun;
  if (!wasteful && !lessons_.contains(attempt.statement)) return;
  Lesson* lesson = find_or_add(attempt.statement);
  if (lesson == nullptr) return;
  for (Failure& failure : lesson->failures) failure.note_commit(attempt);
  if (!commit.recalled) {
    lesson->lost_in_a_row = wasteful ? lesson->lost_in_a_row + 1 : 0;
    // A single conflict may be chance.
    lesson->runs_ahead = lesson->lost_in_a_row < 2 ? 0 : std::min(2 * lesson->lost_in_a_row, kMaxRunsAhead);
  }
  if (lesson->lost_in_a_row == 0) return;
  lesson->kept_until = now + kKept;
  keep_last(*lesson, commit.footprint);
}

ConflictMemory::Standing ConflictMemory::standing(const Attempt& attempt, const graph::ReadSet& read) const {
  Standing standing;
  const auto found = lessons_.find(attempt.statement);
  if (found == lessons_.end()) return standing;
  for (const Failure& failure : found->second.failures) {
    if (!failure.precedes(attempt) || failure.needs_width) continue;
    standing.may_be_last_attempt |= failure.count == kMaxFailures;
    if (failure.count > standing.failures &&
        (failure.matches_from_start(attempt) || read.terms().meets(failure.contested)))
      standing.failures = failure.count;
  }
  return standing;
}

std::optional<Extent> ConflictMemory::recall(const Attempt& attempt, Outlines* outlines) {
  const auto found = lessons_.find(attempt.statement);
  if (found == lessons_.end()) return std::nullopt;
  Lesson& lesson = found->second;
  int failures = 0;
  for (const Failure& failure : lesson.failures)
    if (failure.needs_width && failure.matches_from_start(attempt)) failures = std::max(failures, failure.count);
  if (failures > 0) {
    outlines->add(lesson.outlines.read, lesson.outlines.written);
    return Extent{.width = failures == kMaxFailures ? Extent::Width::kDatabase : Extent::Width::kOutline};
  }
  if (lesson.runs_ahead == 0 || lesson.last == nullptr) return std::nullopt;
  --lesson.runs_ahead;
  return Extent{.footprint = lesson.last};
}

void ConflictMemory::forget_old(env::Duration now) {
  for (auto& [statement, lesson] : lessons_)
    while (!lesson.failures.empty() && lesson.failures.front().kept_until <= now) lesson.failures.pop_front();
  std::erase_if(lessons_, [&](const auto& entry) {
    if (now < entry.second.kept_until) return false;
    bytes_ -= entry.second.last_bytes;
    return true;
  });
}

}  // namespace graft::replication
