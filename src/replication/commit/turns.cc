#include "replication/commit/turns.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/checksum.h"

namespace graft::replication {
namespace {

constexpr env::Duration kLately = std::chrono::seconds(10);
constexpr env::Duration kJoinedFor = std::chrono::seconds(60);  // without a clash
constexpr size_t kMaxRemembered = 4096;                         // changes, readings, joined places
constexpr size_t kMaxReads = 1024;                              // of one transaction
constexpr int kSure = 2, kMaxSure = 8;

uint64_t reading_of(uint64_t statement, uint64_t kind) {
  const uint64_t words[2] = {statement, kind};
  return checksum64({reinterpret_cast<const char*>(words), sizeof(words)});
}

template <class Set>
void make_room(Set* set) {
  if (set->size() >= kMaxRemembered) set->clear();  // at worst, some transactions do not wait
}

// Adds the place without creating duplicates.
void unite(std::vector<Turns::Place>* places, const Turns::Place& place) {
  const auto same =
      std::find_if(places->begin(), places->end(), [&](const Turns::Place& p) { return p.id == place.id; });
  if (same == places->end()) {
    places->push_back(place);
  } else {
    same->exclusive |= place.exclusive;
    same->changed |= place.changed;
  }
}

}  // namespace

uint64_t Turns::enter() {
  MutexLock lock(mutex_);
  return ++last_transaction_;
}

uint64_t Turns::ended() const {
  MutexLock lock(mutex_);
  return ended_;
}

void Turns::learn(uint64_t reading) {
  MutexLock lock(mutex_);
  if (!learned_.contains(reading)) make_room(&learned_);
  int& sure = learned_[reading];
  sure = std::min(sure + 1, kMaxSure);
}

// After some statements a change follows only occasionally. For those, the place must have been changed recently.
bool Turns::expected(const Place& place) const {
  const auto learned = learned_.find(place.reading);
  if (learned == learned_.end() || learned->second >= kSure) return learned != learned_.end();
  const auto change = changes_.find(place.id);
  return change != changes_.end() && clock_.monotonic() - change->second.at < kLately;
}

uint64_t Turns::group(uint64_t place) const {
  for (auto at = joined_.find(place); at != joined_.end(); at = joined_.find(place)) place = at->second;
  return place;
}

void Turns::join(const std::vector<Place>& a, const std::vector<Place>& b) {
  make_room(&joined_);
  const uint64_t into = group(a.front().id);
  for (const std::vector<Place>* places : {&a, &b}) {
    for (const Place& place : *places) {
      if (const uint64_t from = group(place.id); from != into) joined_[from] = into;
    }
  }
}

bool Turns::clash(const std::vector<Place>& a, const std::vector<Place>& b) const {
  for (const Place& p : a) {
    for (const Place& q : b) {
      if ((p.exclusive || q.exclusive) && (p.id == q.id || (!joined_.empty() && group(p.id) == group(q.id))))
        return true;
    }
  }
  return false;
}

void Turns::hold(Transaction& transaction, const std::vector<Place>& places) {
  transaction.last_use = clock_.monotonic();
  for (const Place& place : places) unite(&transaction.held, place);
  if (transaction.held.size() > kMaxPlaces) transaction.held.resize(kMaxPlaces);
}

bool Turns::taken(uint64_t transaction, const std::vector<Place>& places, std::vector<Place>* by, bool* waits) const {
  bool found = false;
  for (const auto& [number, other] : transactions_) {
    if (number == transaction || clock_.monotonic() - other.last_use > kLongest || !clash(places, other.held)) continue;
    found = true;
    if (by != nullptr) by->insert(by->end(), other.held.begin(), other.held.end());
    if (waits != nullptr) *waits |= !other.wanted.empty();
  }
  return found;
}

Turns::Answer Turns::take(uint64_t number, const std::vector<Place>& used, uint64_t statement, uint64_t began) {
  MutexLock lock(mutex_);
  std::vector<Place> places;
  const auto trials = trials_.find(statement);
  const bool trial = statement != 0 && (trials == trials_.end() || trials->second < kTrials);
  if (trial) places.push_back({statement, 0, true, false});
  for (const Place& place : used) {
    if (places.size() < kMaxPlaces && (place.changed || expected(place))) unite(&places, place);
  }
  auto mine = transactions_.find(number);
  if (places.empty() || (mine == transactions_.end() && transactions_.size() >= kMaxTransactions)) return Answer::kFree;
  if (mine == transactions_.end()) mine = transactions_.emplace(number, Transaction()).first;
  mine->second.wanted.clear();
  if (trial && std::ranges::find(mine->second.tried, statement) == mine->second.tried.end())
    mine->second.tried.push_back(statement);
  if (!joined_.empty() && clock_.monotonic() - last_clash_ > kJoinedFor) joined_.clear();

  std::vector<Place> others;
  bool other_waits = false;
  const bool was_taken = taken(number, places, &others, &other_waits);
  const bool holds = !mine->second.held.empty();
  if (was_taken) last_clash_ = clock_.monotonic();
  if (was_taken && holds) join(mine->second.held, others);
  // A transaction that holds a place does not wait for one that holds a place and waits itself: this prevents deadlock
  // cycles.
  if (was_taken && !(holds && other_waits)) {
    mine->second.wanted = std::move(places);
    return Answer::kTaken;
  }
  bool changed = false;
  for (const Place& place : places) {
    const auto change = changes_.find(place.id);
    changed = changed || (place.exclusive && change != changes_.end() && change->second.ended > began);
  }
  hold(mine->second, places);
  return changed ? Answer::kChanged : Answer::kFree;
}

uint64_t Turns::wait(uint64_t number, std::function<void()> done) {
  std::vector<std::function<void()>> ready;
  uint64_t wait = 0;
  {
    MutexLock lock(mutex_);
    const auto mine = transactions_.find(number);
    if (mine == transactions_.end() || mine->second.wanted.empty()) {
      ready.push_back(std::move(done));
    } else {
      mine->second.done = std::move(done);
      mine->second.wait = wait = ++last_wait_;
      waiting_.push_back(number);
      ready = settle();
    }
  }
  for (const auto& go_on : ready) go_on();
  return wait;
}

// The waiters whose turn has come: nobody holds what they want, and no earlier waiter wants it. A waiter that holds a
// place jumps the queue: the others may wait for just that place.
std::vector<std::function<void()>> Turns::settle() {
  std::vector<std::function<void()>> ready;
  std::vector<Place> wanted_before;
  std::deque<uint64_t> still;
  for (const uint64_t number : waiting_) {
    Transaction& waiter = transactions_.at(number);
    std::erase_if(waiter.wanted, [&](const Place& place) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
      const auto trials = trials_.find(place.id);
      return trials != trials_.end() && trials->second >= kTrials;
    });
    if (taken(number, waiter.wanted, nullptr, nullptr) ||
        (waiter.held.empty() && clash(waiter.wanted, wanted_before))) {
      wanted_before.insert(wanted_before.end(), waiter.wanted.begin(), waiter.wanted.end());
      still.push_back(number);
      continue;
    }
    hold(waiter, std::exchange(waiter.wanted, {}));
    ready.push_back(std::exchange(waiter.done, nullptr));
  }
  waiting_ = std::move(still);
  return ready;
}

void Turns::stop_waiting(uint64_t wait) {
  std::function<void()> done;
  {
    MutexLock lock(mutex_);
    const auto found = std::find_if(
        waiting_.begin(), waiting_.end(),
        [&](uint64_t number) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) { return transactions_.at(number).wait == wait; });
    if (found == waiting_.end()) return;
    Transaction& waiter = transactions_.at(*found);
    waiting_.erase(found);
    hold(waiter, std::exchange(waiter.wanted, {}));
    done = std::exchange(waiter.done, nullptr);
  }
  done();
}

// The places that transactions change after a new statement are joined from the beginning, so that nobody takes them in
// another order.
void Turns::end_trials(const Transaction& transaction) {
  std::vector<Place> changed;
  std::copy_if(transaction.held.begin(), transaction.held.end(), std::back_inserter(changed),
               [](const Place& place) { return place.changed; });
  for (const uint64_t statement : transaction.tried) {
    if (!trials_.contains(statement)) make_room(&trials_);
    uint32_t& trials = trials_[statement];
    trials = changed.empty() ? kTrials : trials + 1;
  }
  if (!transaction.tried.empty() && changed.size() > 1) {
    join(changed, {});
    last_clash_ = clock_.monotonic();
  }
}

void Turns::leave(uint64_t number, const std::vector<uint64_t>& unchanged) {
  std::vector<std::function<void()>> ready;
  {
    MutexLock lock(mutex_);
    for (const uint64_t reading : unchanged) {
      if (const auto learned = learned_.find(reading); learned != learned_.end() && learned->second > 0)
        --learned->second;
    }
    const auto mine = transactions_.find(number);
    if (mine == transactions_.end()) return;
    ++ended_;
    hold(mine->second, mine->second.wanted);  // it may have proceeded without its turn
    end_trials(mine->second);
    for (const Place& place : mine->second.held) {
      if (!place.changed) continue;
      make_room(&changes_);
      changes_[place.id] = {ended_, clock_.monotonic()};
    }
    std::function<void()> done = std::move(mine->second.done);
    std::erase(waiting_, number);
    transactions_.erase(mine);
    ready = settle();
    if (done) ready.push_back(std::move(done));  // wakes a pending waiter
  }
  for (const auto& go_on : ready) go_on();
}

Turn::~Turn() {
  std::vector<uint64_t> unchanged;
  for (const Read& read : reads_) {
    if (!read.changed) unchanged.push_back(read.reading);
  }
  turns_->leave(number_, unchanged);
}

Turns::Answer Turn::take(std::string_view statement, bool shown, std::vector<graph::Use> uses,
                         const graph::WriteSet& written, uint64_t began) {
  if (statement.empty()) return Turns::Answer::kFree;
  std::vector<Turns::Place> places;
  for (Read& read : reads_) {
    if (read.changed || !written.wrote(read.term)) continue;
    read.changed = true;
    places.push_back({read.place, read.reading, read.shown, true});
    turns_->learn(read.reading);
  }
  const uint64_t text = checksum64(statement);
  bool writes = !places.empty();
  for (graph::Use& use : uses) {
    use.place ^= salt_;
    const uint64_t reading = reading_of(text, use.kind);
    const bool changed = written.wrote(use.term);
    if (reads_.size() < kMaxReads && !changed) reads_.push_back({use.term, reading, use.place, shown, false});
    const bool beside =
        !changed && use.change != 0 && written.wrote(use.change);  // another value of the entity was changed
    places.push_back({use.place, reading, (changed && use.exact) || (shown && !beside), changed || beside});
    writes = writes || changed || beside;
  }
  return places.empty() ? Turns::Answer::kFree
                        : turns_->take(number_, places, shown && !writes ? text ^ salt_ : 0, began);
}

}  // namespace graft::replication
