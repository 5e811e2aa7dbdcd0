#include "replication/commit/contention/write_predictor.h"

#include <algorithm>
#include <utility>

#include <absl/container/inlined_vector.h>

#include "base/codec.h"
#include "replication/commit/contention/rules.h"

namespace graft::replication {
namespace {

// How often a needless intent on one piece of data may meet contention, at first and after that data was written. A
// needless wait costs a round trip, whereas a failure costs a driver's pause of a second.
constexpr int8_t kFirstCredit = 4, kCreditOfWrite = 32;
constexpr int8_t kMaxVainWaits = 5;
// A statement's first reads of one kind each have a lesson of their own. That tells an account from its shared tenant.
constexpr uint64_t kReadsToldApart = 4;
// A transaction learns from its first statements only, which bounds its memory.
constexpr size_t kMaxKeptReads = 4096;
constexpr size_t kMaxLessonBytes = 32 << 10;  // that a handover passes on, which are about 3,000 lessons

// The lowest bit of a key tells the two kinds of lessons apart.
uint64_t key_of_statement(uint64_t first, uint64_t second) { return hash_of_pair(first, second) & ~uint64_t{1}; }
uint64_t key_of_data(uint64_t statement, uint64_t term) { return hash_of_pair(statement, term) | 1; }

Footprint intents_among(const auto& reads) {
  Footprint intents;
  for (const auto& read : reads) {
    if (!read.is_intent) continue;
    intents.read.add(read.data);
    intents.written.add_intent(read.data);
  }
  return intents;
}

}  // namespace

int8_t* WritePredictor::Lessons::find(uint64_t key) {
  if (const auto found = young.find(key); found != young.end()) return &found->second;
  const auto known = old.extract(key);
  return known ? &(young[key] = known.mapped()) : nullptr;
}

int8_t& WritePredictor::Lessons::find_or_add(uint64_t key, int8_t first) {
  int8_t* const known = find(key);
  return known != nullptr ? *known : (young[key] = first);
}

// A database with a full young generation forgets the lessons that it has not used since the last time.
WritePredictor::Lessons& WritePredictor::make_room(graph::DatabaseNo database) {
  if (databases_.size() == kMaxDatabases && !databases_.contains(database))
    databases_.erase(std::ranges::min_element(databases_, {}, [](const auto& each) { return each.second.last_use; }));
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wfree-nonheap-object"  // GCC overlooks that an empty flat_hash_map frees nothing
  Lessons& lessons = databases_[database];
#pragma GCC diagnostic pop
  lessons.last_use = ++uses_;
  if (lessons.young.size() >= std::min(kGeneration, kAllGenerations / databases_.size()))
    lessons.old = std::exchange(lessons.young, {});
  return lessons;
}

// The order is that of the keys, so that the same lessons give the same record.
std::string WritePredictor::encode_lessons() {
  std::string encoded;
  ByteWriter out(&encoded);
  const MutexLock lock(mutex_);
  for (const auto& [database, lessons] : databases_) {
    std::map<uint64_t, int8_t> sorted;
    for (const auto* generation : {&lessons.young, &lessons.old}) {
      for (const auto& [key, value] : *generation)
        if (key % 2 == 0) sorted.emplace(key, value);
    }
    for (const auto& [key, value] : sorted) {
      if (encoded.size() >= kMaxLessonBytes) return encoded;
      out.varint(database);
      out.u64(key);
      out.u8(static_cast<uint8_t>(value));
    }
  }
  return encoded;
}

void WritePredictor::adopt_lessons(std::string_view encoded) {
  const MutexLock lock(mutex_);
  for (ByteReader in(encoded); !in.done();) {
    const auto database = static_cast<graph::DatabaseNo>(in.varint());
    const uint64_t key = in.u64();
    const uint8_t value = in.u8();
    if (!in.ok()) return;
    make_room(database).find_or_add(key, 0) = static_cast<int8_t>(std::min<uint8_t>(value, kMaxVainWaits));
  }
}

// The same statement may load an account in one place and a shared node in another, so its predecessor counts too.
void TransactionIntents::begin_statement(uint64_t key) {
  earlier_reads_ = std::min(reads_.size(), kMaxKeptReads);
  statement_ = key_of_statement(std::exchange(last_key_, key), key);
}

std::shared_ptr<Footprint> TransactionIntents::predict(const std::vector<graph::LoggedRead>& log,
                                                       const graph::WriteSet& written) {
  reads_.resize(earlier_reads_);
  absl::InlinedVector<std::pair<uint64_t, uint64_t>, 8> counts;  // by kind
  for (const graph::LoggedRead& read : log) {
    auto count = std::ranges::find(counts, read.kind, [](const auto& each) { return each.first; });
    if (count == counts.end()) count = counts.emplace(count, read.kind, 0);
    const uint64_t place = 2 * std::min(count->second++, kReadsToldApart) + (read.found ? 1 : 0);
    if (!written.overwrites(read))
      reads_.push_back({read, statement_, key_of_statement(statement_ + place, read.kind)});
  }
  const MutexLock lock(predictor_.mutex_);
  const auto lessons = predictor_.databases_.find(database_);
  const int8_t* const known = lessons == predictor_.databases_.end() ? nullptr : lessons->second.find(statement_);
  vain_waits_ = known == nullptr ? int8_t{0} : *known;
  if (known == nullptr) return nullptr;
  const std::span<Read> own = std::span(reads_).subspan(earlier_reads_);
  for (Read& read : own) {
    if (lessons->second.find(read.lesson) == nullptr) continue;
    const int8_t* const credit = lessons->second.find(key_of_data(read.statement, read.data.term));
    read.is_intent = credit == nullptr || *credit > 0;
    read.vain_waits = vain_waits_;
    trace_rule(read.is_intent ? ContentionRule::kIntent : ContentionRule::kExemption);
  }
  return std::ranges::any_of(own, &Read::is_intent) ? std::make_shared<Footprint>(intents_among(own)) : nullptr;
}

bool TransactionIntents::has_any() const { return std::ranges::any_of(reads_, &Read::is_intent); }

Footprint TransactionIntents::all() const { return intents_among(reads_); }

void TransactionIntents::learn(const graph::WriteSet& written, Outcome outcome) {
  std::vector<Read> reads = std::exchange(reads_, {});
  earlier_reads_ = 0;
  std::erase_if(reads, [&](const Read& read) {
    return !written.overwrites(read.data) && !(read.is_intent && outcome.was_contended && outcome.shows_harm);
  });
  // The write set of a huge transaction does not say which data was written.
  if (reads.empty() || written.has_written_everything()) return;
  const MutexLock lock(predictor_.mutex_);
  WritePredictor::Lessons& lessons = predictor_.make_room(database_);
  for (const Read& read : reads) {
    const uint64_t data = key_of_data(read.statement, read.data.term);
    int8_t& vain_waits = lessons.find_or_add(read.statement, 0);
    if (written.overwrites(read.data)) {
      if (!outcome.shows_harm && outcome.was_contended) vain_waits = 0;
      lessons.find_or_add(read.lesson, 0);
      if (outcome.was_contended || lessons.find(data) != nullptr) lessons.find_or_add(data, 0) = kCreditOfWrite;
      continue;
    }
    if (written.empty() && read.vain_waits < kMaxVainWaits &&
        outcome.longest_wait >= patience_after(read.vain_waits + 1))
      vain_waits = static_cast<int8_t>(read.vain_waits + 1);
    if (int8_t& credit = lessons.find_or_add(data, kFirstCredit); credit > 0) --credit;
  }
}

}  // namespace graft::replication
