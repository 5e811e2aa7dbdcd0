#include "replication/commit/conflict_memory.h"

#include <algorithm>
#include <utility>

namespace graft::replication {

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

void ConflictMemory::note_failure(uint64_t statement, const Extent& extent, Extent::Width began_with,
                                  env::Duration now) {
  Lesson* lesson = find_or_add(statement);
  if (lesson == nullptr) return;
  lesson->read.add(extent.read);
  lesson->written.add(extent.written);
  lesson->kept_until = lesson->outline_until = now + kKept;
  if (began_with != Extent::Width::kExact) lesson->database_until = now + kKept;
}

void ConflictMemory::note_commit(uint64_t statement, const Commit& commit, env::Duration now) {
  const bool wasteful = commit.lost && commit.footprint->size() >= kCostlyRun;
  if (!wasteful && !lessons_.contains(statement)) return;
  Lesson* lesson = find_or_add(statement);
  if (lesson == nullptr) return;
  // The commit would have conflicted had it not waited, so keep reserving the outline.
  if (now < lesson->outline_until && commit.waited && lesson->last != nullptr &&
      conflicts(commit.footprint->read, lesson->last->written))
    lesson->outline_until = now + kKept;
  if (!commit.recalled) {
    lesson->lost_in_a_row = wasteful ? lesson->lost_in_a_row + 1 : 0;
    // A single conflict may be chance.
    lesson->runs_ahead = lesson->lost_in_a_row < 2 ? 0 : std::min(2 * lesson->lost_in_a_row, kMaxRunsAhead);
  }
  if (lesson->lost_in_a_row == 0 && now >= lesson->outline_until) return;
  lesson->kept_until = now + kKept;
  keep_last(*lesson, commit.footprint);
}

std::optional<Extent> ConflictMemory::recall(uint64_t statement, env::Duration now) {
  const auto found = lessons_.find(statement);
  if (found == lessons_.end() || now >= found->second.kept_until) return std::nullopt;
  Lesson& lesson = found->second;
  if (now < lesson.outline_until) {
    const auto width = now < lesson.database_until ? Extent::Width::kDatabase : Extent::Width::kOutline;
    return Extent{.width = width, .read = lesson.read, .written = lesson.written};
  }
  if (lesson.runs_ahead == 0 || lesson.last == nullptr) return std::nullopt;
  --lesson.runs_ahead;
  return Extent{.footprint = lesson.last};
}

void ConflictMemory::forget_old(env::Duration now) {
  std::erase_if(lessons_, [&](const auto& entry) {
    if (now < entry.second.kept_until) return false;
    bytes_ -= entry.second.last_bytes;
    return true;
  });
}

}  // namespace graft::replication
