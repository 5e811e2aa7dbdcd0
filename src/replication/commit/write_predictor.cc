#include "replication/commit/write_predictor.h"

#include <algorithm>
#include <utility>

#include "base/checksum.h"

namespace graft::replication {
namespace {

// An intent on data that nobody else wants costs nothing, whereas a failure costs a driver's pause of a second. So a
// low rate is enough, and the scores protect the popular data.
constexpr float kLeastRateForIntents = 0.125F;
// A read whose score is negative gets no intent. One needless intent on shared data is enough for that.
constexpr int kFirstScore = 3, kLowestScore = -12, kHighestScore = 15;
constexpr int kScoreOfWrite = 8, kScoreOfNeedlessIntent = -1, kScoreOfHarmfulIntent = -4;
constexpr size_t kScores = 1 << 16;
// A transaction learns from its first statements only, which bounds its memory.
constexpr size_t kMaxKeptReads = 4096;

uint64_t hash_of_pair(uint64_t first, uint64_t second) {
  return checksum64({reinterpret_cast<const char*>(&second), sizeof(second)}, first);
}

void add_intents(const StatementReads& statement, graph::WriteSet* written) {
  for (const uint32_t position : statement.intents) written->add_intent(statement.reads[position]);
}

}  // namespace

WritePredictor::Lesson* WritePredictor::find(uint64_t key, bool adds) {
  if (const auto found = young_.find(key); found != young_.end()) return &found->second;
  auto known = old_.extract(key);
  if (!known && !adds) return nullptr;
  if (young_.size() == kLessonsPerGeneration) old_ = std::exchange(young_, {});
  return known ? &young_.insert(std::move(known)).position->second : &young_[key];
}

int8_t& WritePredictor::score_of(uint64_t key, uint64_t term) {
  scores_.resize(kScores);
  const uint64_t hash = hash_of_pair(key, term);
  Score& score = scores_[hash % kScores];
  if (const auto tag = static_cast<uint32_t>(hash >> 32); score.tag != tag) score = {tag, kFirstScore};
  return score.value;
}

bool WritePredictor::expects_write(uint64_t key) {
  MutexLock lock(mutex_);
  const Lesson* lesson = find(key, false);
  return lesson != nullptr && lesson->expects_write();
}

bool WritePredictor::predict(StatementReads* statement) {
  statement->intents.clear();
  MutexLock lock(mutex_);
  const Lesson* lesson = find(statement->key, false);
  if (lesson == nullptr || lesson->is_muted) return false;
  for (uint32_t position = 0; position < statement->reads.size(); ++position) {
    const graph::LoggedRead& read = statement->reads[position];
    const auto kind = std::ranges::find(lesson->kinds, read.kind, &KindLesson::kind);
    if (kind == lesson->kinds.end() || kind->overwritten.value < kLeastRateForIntents) continue;
    // Scores mislead if a transaction writes any one of many entities that it reads, as when it picks a free seat.
    if (kind->scores_misled.value > 0.5F || score_of(statement->key, read.term) >= 0)
      statement->intents.push_back(position);
  }
  return !statement->intents.empty() || lesson->expects_write();
}

void WritePredictor::learn(std::span<const StatementReads> statements, const graph::WriteSet& written,
                           Outcome outcome) {
  MutexLock lock(mutex_);
  for (const StatementReads& statement : statements) {
    Lesson* lesson = find(statement.key, statement.precedes_writes && !written.empty());
    for (const graph::LoggedRead& read : statement.reads) {
      if (!written.overwrites(read)) continue;
      if (lesson == nullptr) lesson = find(statement.key, true);
      if (std::ranges::find(lesson->kinds, read.kind, &KindLesson::kind) != lesson->kinds.end()) continue;
      if (lesson->kinds.size() == graph::Outline::kMaxKinds) lesson->kinds.erase(lesson->kinds.begin());
      lesson->kinds.push_back({.kind = read.kind});
    }
    if (lesson == nullptr) continue;
    lesson->writes.add(!written.empty());
    for (KindLesson& kind : lesson->kinds) learn_kind(kind, statement, written, outcome);
  }
}

void WritePredictor::learn_kind(KindLesson& lesson, const StatementReads& statement, const graph::WriteSet& written,
                                Outcome outcome) {
  const bool wrote_any = std::ranges::any_of(statement.reads, [&](const graph::LoggedRead& read) {
    return read.kind == lesson.kind && written.overwrites(read);
  });
  if (!wrote_any && !outcome.is_complete) return;
  // Data that is read along with the data to be changed is probably shared by many such transactions.
  const int penalty = wrote_any || outcome.was_contended ? kScoreOfHarmfulIntent : kScoreOfNeedlessIntent;
  bool misled = false;
  for (const graph::LoggedRead& read : statement.reads) {
    if (read.kind != lesson.kind) continue;
    const bool wrote = written.overwrites(read);
    if (!wrote && !outcome.is_complete) continue;
    int8_t& score = score_of(statement.key, read.term);
    misled |= wrote && score < 0;
    score = static_cast<int8_t>(std::clamp(score + (wrote ? kScoreOfWrite : penalty), kLowestScore, kHighestScore));
  }
  lesson.overwritten.add(wrote_any);
  lesson.scores_misled.add(misled);
}

void WritePredictor::set_muted(std::span<const StatementReads> statements, bool muted) {
  MutexLock lock(mutex_);
  for (const StatementReads& statement : statements)
    if (Lesson* lesson = find(statement.key, false)) lesson->is_muted = muted;
}

void TransactionIntents::keep_current() {
  StatementReads ended = std::exchange(current_, {});
  if (ended.key == 0 || earlier_size_ >= kMaxKeptReads) return;
  earlier_size_ += 1 + ended.reads.size();
  earlier_.push_back(std::move(ended));
}

void TransactionIntents::begin_statement(uint64_t shape) {
  keep_current();
  current_.key = hash_of_pair(std::exchange(last_shape_, shape), shape);
}

bool TransactionIntents::predict(std::vector<graph::LoggedRead> reads, const graph::WriteSet& written) {
  if (!reads.empty()) {  // otherwise the same run is being claimed again
    std::erase_if(reads, [&](const graph::LoggedRead& read) { return written.overwrites(read); });
    current_.reads = std::move(reads);
  }
  current_.precedes_writes = written.empty();
  return predictor_.predict(&current_);
}

void TransactionIntents::add_current_to(graph::WriteSet* written) const { add_intents(current_, written); }

void TransactionIntents::add_all_to(graph::WriteSet* written) const {
  for (const StatementReads& statement : earlier_) add_intents(statement, written);
  add_current_to(written);
}

void TransactionIntents::learn(const graph::WriteSet& written, WritePredictor::Outcome outcome) {
  if (std::exchange(has_learned_, true)) return;
  keep_current();
  // The write set of a huge transaction does not say which data was written.
  if (!written.has_written_everything()) predictor_.learn(earlier_, written, outcome);
}

}  // namespace graft::replication
