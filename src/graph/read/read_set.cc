#include "graph/read/read_set.h"

#include <algorithm>
#include <utility>

#include "base/checksum.h"
#include "graph/read/relabelling.h"

namespace graft::graph {

namespace {

enum TermKind : uint64_t {
  kEntity = 1,
  kProperty,
  kAllProperties,
  kLabels,
  kAdjacency,
  kBetween,
  kBetweenAny,  // a large write set's kBetween, for any end node
  kLabelScan,
  kTypeScan,
  kIndexValue,
  kIndexWhole,   // read: any value; written: some value
  kIndexExists,  // read: some value; written: any value, or the index itself
  kIndexes,
  kName,
  kNames,
  kRules,
  kSystemRecords,
  kReceipt,
  kHistory,
  kIndexRange,       // never written: only identifies a range that was read
  kPropertyRemoval,  // read by an increment, whose outcome differs if there is no number to add to
  kLock,             // never written by a commit, but only reserved
  kPropertyLock,     // likewise
};

constexpr size_t kMaxRanges = 64;
constexpr size_t kMaxIncrements = 64;
constexpr size_t kMaxLoggedReads = 1024, kLoggedReadsPerCheck = 128;
constexpr size_t kMaxIndexKeys = 4096;
constexpr size_t kFirstWords = 16, kFirstLoggedReads = 12;  // enough for most transactions
constexpr size_t kFastGrowthWords = 1 << 14;
// A write set of this size names a relationship's start node in place of its pair of nodes: pairs would take more
// memory than all else that a large transaction holds.
constexpr size_t kBytesWithPairs = 2 << 20;
constexpr uint64_t kInWord = (uint64_t{1} << TermSet::kWordBits) - 1;

// Each bit of the result depends on all bits of x.
constexpr uint64_t mix_bits(uint64_t x) {
  x = (x ^ (x >> 32)) * 0xd6e8feb86659fd93;
  x = (x ^ (x >> 32)) * 0xd6e8feb86659fd93;
  return x ^ (x >> 32);
}

// Inline, since a write makes a dozen terms, and most parts of them are constants.
constexpr uint64_t term(TermKind kind, uint64_t a, uint64_t b = 0, uint64_t c = 0) {
  return mix_bits(mix_bits(mix_bits(kind + (c << 8)) + b) + a);
}

uint64_t index_value_term(IndexId index, std::string_view key) { return term(kIndexValue, index, checksum64(key)); }
uint64_t name_term(NameKind kind, std::string_view name) {
  return term(kName, static_cast<uint64_t>(kind), checksum64(name));
}

uint64_t range_term(const IndexRangeRead& range) {
  return term(kIndexRange, checksum64(range.low), checksum64(range.high), range.index);
}

// For outlines. A term that names no entity or value stands for itself there.
uint64_t kind_of(TermKind kind, uint64_t of = 0, uint64_t more = 0) { return uint64_t{kind} << 56 | more << 40 | of; }

uint64_t entity_term(TermKind kind, uint64_t id, uint64_t b = 0, uint64_t c = 0) {
  return (term(kind, id >> TermSet::kWordBits, b, c) & ~kInWord) | (id & kInWord);
}

uint64_t adjacency_term(NodeId id, Direction direction, TypeId type_or_none) {
  return entity_term(kAdjacency, id, static_cast<uint64_t>(direction), type_or_none);
}

}  // namespace

size_t TermSet::place_of(uint64_t key) const {
  const size_t mask = words_.size() - 1;
  size_t at = key & mask;
  while (words_[at].bits != 0 && words_[at].key != key) at = (at + 1) & mask;
  return at;
}

void TermSet::grow() {
  // Small sets grow faster: moving their words costs more than the memory.
  const size_t size = words_.empty() ? kFirstWords : words_.size() * (words_.size() < kFastGrowthWords ? 4 : 2);
  for (const Word& word : std::exchange(words_, std::vector<Word>(size)))
    if (word.bits != 0) words_[place_of(word.key)] = word;
}

void TermSet::add_word(uint64_t key, uint64_t bits) {
  if (everything_ || bits == 0) return;
  if (used_ * 4 >= words_.size() * 3) [[unlikely]] {
    if (used_ >= kMaxWords) return add_everything();
    grow();
  }
  Word& word = words_[place_of(key)];
  if (word.bits == 0) {
    word.key = key;
    ++used_;
    const uint64_t mixed = key * 0x9e3779b97f4a7c15 >> 55;  // nine bits
    filter_[mixed >> 6] |= uint64_t{1} << (mixed & 63);
  }
  if (keeps_news_ && (bits & ~word.bits) != 0) [[unlikely]] {
    news_.reserve(kFirstWords);
    news_.push_back({key, bits});
    keeps_news_ = news_.size() < words_.size();  // otherwise a copy of all words is cheaper
  }
  for (uint64_t added = bits & ~word.bits; added != 0; added &= added - 1) ++size_;
  word.bits |= bits;
}

void TermSet::add_everything() {
  everything_ = true;
  ++size_;
  words_ = decltype(words_)();
  used_ = 0;
}

bool TermSet::contains(uint64_t term) const {
  if (used_ == 0) return everything_;
  return (words_[place_of(term >> kWordBits)].bits >> (term & kInWord) & 1) != 0;
}

bool TermSet::meets(const TermSet& other) const {
  if (empty() || other.empty()) return false;
  if (everything_ || other.everything_) return true;
  if (used_ > other.used_) return other.meets(*this);
  uint64_t common = 0;
  for (size_t i = 0; i < filter_.size(); ++i) common |= filter_[i] & other.filter_[i];
  if (common == 0) return false;
  return std::ranges::any_of(words_, [&](const Word& word) {
    return word.bits != 0 && (other.words_[other.place_of(word.key)].bits & word.bits) != 0;
  });
}

size_t TermSet::heap_bytes() const { return words_.capacity() * sizeof(Word); }

void Outline::add(uint64_t kind) {
  if (everything_ || std::ranges::find(kinds_, kind) != kinds_.end()) return;
  kinds_.push_back(kind);
  everything_ = kinds_.size() > kMaxKinds;
}

void Outline::add(const Outline& other) {
  for (const uint64_t kind : other.kinds_) add(kind);
  everything_ |= other.everything_;
}

bool Outline::meets(const Outline& other) const {
  if (empty() || other.empty()) return false;
  return everything_ || other.everything_ || std::ranges::find_first_of(kinds_, other.kinds_) != kinds_.end();
}

// Returns true if the read has become the last entry of the log.
inline bool ReadSet::read(uint64_t term, uint64_t kind) {
  const size_t known = terms_.size();
  terms_.add(term);
  outline_.add(kind);
  return is_interactive_ && terms_.size() != known && try_log(term, kind);
}

// A scan reads one key of many nodes, and must leave room in the log for the reads of the node that it finds.
bool ReadSet::try_log(uint64_t term, uint64_t kind) {
  if (log_.size() == kMaxLoggedReads || std::ranges::find(full_kinds_, kind) != full_kinds_.end()) return false;
  log_.reserve(kFirstLoggedReads);
  log_.push_back({.term = term, .kind = kind});
  if (log_.size() % kLoggedReadsPerCheck == 0 &&
      std::cmp_greater_equal(std::ranges::count(log_, kind, &LoggedRead::kind), kLoggedReadsPerCheck))
    full_kinds_.push_back(kind);
  return true;
}

std::vector<LoggedRead> ReadSet::take_log() {
  full_kinds_.clear();
  return std::exchange(log_, {});
}

ReadSet ReadSet::branch() const {
  ReadSet branch;
  branch.is_interactive_ = is_interactive_;
  branch.earlier_words_ = earlier_words_ + terms_.words();
  branch.earlier_ranges_ = earlier_ranges_ + ranges_.size();
  return branch;
}

void ReadSet::adopt(ReadSet branch) {
  for (const IndexRangeRead& range : std::exchange(branch.ranges_, {}))
    read_index_range(range.index, range.low, range.high);
  for (LoggedRead& logged : branch.log_) {
    if (!terms_.contains(logged.term) && try_log(logged.term, logged.kind)) log_.back() = std::move(logged);
  }
  add(branch);
}

void ReadSet::read_whole(uint64_t term) { read(term, term); }

void ReadSet::read_entity(uint64_t id, bool relationship) {
  read(entity_term(kEntity, id, relationship), kind_of(kEntity, 0, relationship));
}

void ReadSet::read_property(uint64_t id, bool relationship, PropertyKeyId key) {
  const uint64_t kind = kind_of(kProperty, key, relationship);
  const uint64_t property =
      key == kNoToken ? entity_term(kAllProperties, id, relationship) : entity_term(kProperty, id, relationship, key);
  if (property == expected_increment_.property) [[unlikely]] {
    if (!is_counter(property)) increments_.push_back(expected_increment_);
    end_increment();
    read(entity_term(kPropertyRemoval, id, relationship, key), kind);
  } else if (read(property, kind)) {
    log_.back().wider_term = entity_term(kAllProperties, id, relationship);
  }
}

bool ReadSet::is_counter(uint64_t property) const {
  return std::ranges::find(increments_, property, &Increment::property) != increments_.end();
}

bool ReadSet::begin_increment(uint64_t id, bool relationship, PropertyKeyId key) {
  if (!is_interactive_) return false;
  const uint64_t property = entity_term(kProperty, id, relationship, key);
  if (increments_.size() == kMaxIncrements && !is_counter(property)) return false;
  expected_increment_ = {property, entity_term(kAllProperties, id, relationship), key};
  return true;
}

bool ReadSet::increments_key(PropertyKeyId key) const {
  return std::ranges::find(increments_, key, &Increment::key) != increments_.end();
}

TermSet ReadSet::counters() const {
  TermSet written;
  for (const Increment& increment : increments_) {
    written.add(increment.property);
    written.add(increment.all_properties);
  }
  return written;
}

void ReadSet::read_counters() {
  for (const Increment& increment : increments_) terms_.add(increment.property);
}

bool ReadSet::has_read_index(IndexId index) const { return terms_.contains(term(kIndexExists, index)); }

void ReadSet::add_lock_term(uint64_t id, bool relationship, bool exclusive) {
  has_locks_ = true;
  terms_.add(entity_term(kLock, id, relationship));
  if (exclusive) exclusive_locks_.add(entity_term(kLock, id, relationship));
}

void ReadSet::lock(uint64_t id, bool relationship, bool exclusive) {
  add_lock_term(id, relationship, exclusive);
  read_entity(id, relationship);
  read_property(id, relationship, kNoToken);
  if (relationship) return;
  read_labels(id);
  read_adjacency(id, Direction::kBoth, kNoToken);
}

// Applications lock a node by setting a property, often to the value that it has. Every store therefore takes the
// property's lock. A store of the present value is a read instead of a write, since that value has to stay.
bool ReadSet::note_store(uint64_t id, bool relationship, PropertyKeyId key, bool changes_value) {
  if (changes_value && !is_interactive_) return true;
  const uint64_t property = entity_term(kProperty, id, relationship, key);
  if (!is_interactive_) return !terms_.contains(property);
  if (is_counter(property)) return true;  // an increment is no lock, and no read either if its amount is 0
  terms_.add(entity_term(kPropertyLock, id, relationship, key));
  exclusive_locks_.add(entity_term(kPropertyLock, id, relationship, key));
  outline_.add(kind_of(kProperty, key, relationship));
  if (changes_value) return true;
  terms_.add(property);
  add_lock_term(id, relationship, false);  // a lock of the whole entity stops this store too
  return false;
}

void ReadSet::read_labels(NodeId id) { read(entity_term(kLabels, id), kind_of(kLabels)); }

void ReadSet::read_adjacency(NodeId id, Direction direction, TypeId type) {
  if (direction == Direction::kBoth) {
    read_adjacency(id, Direction::kOutgoing, type);
    read_adjacency(id, Direction::kIncoming, type);
    return;
  }
  if (read(adjacency_term(id, direction, type), kind_of(kAdjacency, type)))
    log_.back().wider_term = adjacency_term(id, direction, kNoToken);
}

void ReadSet::read_between(NodeId start, NodeId end, TypeId type) {
  if (crowded()) return read_adjacency(start, Direction::kOutgoing, type);
  read(term(kBetween, start, end, type), kind_of(kAdjacency, type));
  terms_.add(entity_term(kBetweenAny, start, type));
}

void ReadSet::read_label_scan(LabelId label) { read_whole(term(kLabelScan, label)); }
void ReadSet::read_type_scan(TypeId type) { read_whole(term(kTypeScan, type)); }

// The index itself counts as read: after it is dropped, writes no longer leave terms for it.
void ReadSet::read_index(IndexId index) {
  if (std::exchange(last_index_, index) == index) return;
  terms_.add(term(kIndexExists, index));
  outline_.add(kind_of(kIndexWhole, index));
}

// An application does other things after finding a key than after missing it, so the log tells the two apart.
void ReadSet::read_index_value(IndexId index, std::string_view key, bool found) {
  read_index(index);
  if (read(crowded() ? term(kIndexWhole, index) : index_value_term(index, key), kind_of(kIndexWhole, index)))
    log_.back().found = found;
}

void ReadSet::read_index_range(IndexId index, std::string_view low, std::string_view high) {
  read_index(index);
  // A scan reports its range again whenever it has come further.
  std::erase_if(ranges_, [&](const IndexRangeRead& part) {
    return part.index == index && part.low >= low && (high.empty() || (!part.high.empty() && part.high <= high));
  });
  if (earlier_ranges_ + ranges_.size() >= kMaxRanges) return terms_.add(term(kIndexWhole, index));
  ranges_.push_back({index, std::string(low), std::string(high)});
  if (read(range_term(ranges_.back()), kind_of(kIndexWhole, index)))
    log_.back().range = std::make_shared<const IndexRangeRead>(ranges_.back());
}

void ReadSet::read_missing_name(NameKind kind, std::string_view name) { read_whole(name_term(kind, name)); }
void ReadSet::read_names() { read_whole(term(kNames, 0)); }
void ReadSet::read_indexes() { read_whole(term(kIndexes, 0)); }
// Not in the outline: every run of a transaction has the same key.
void ReadSet::read_receipt(std::string_view id) { terms_.add(term(kReceipt, checksum64(id))); }
void ReadSet::read_system_records() {
  system_records_read_ = true;
  read_whole(term(kSystemRecords, 0));
}

void ReadSet::read_whole_graph() {
  whole_graph_ = true;
  terms_.add_everything();
  outline_.add_everything();
  ranges_.clear();
}

void ReadSet::read_rules() {
  if (!std::exchange(rules_read_, true)) read_whole(term(kRules, 0));
}

size_t ReadSet::heap_bytes() const {
  size_t bytes = terms_.heap_bytes() + exclusive_locks_.heap_bytes() + earlier_words_ * 2 * sizeof(uint64_t);
  for (const IndexRangeRead& range : ranges_) bytes += sizeof(range) + range.low.size() + range.high.size();
  return bytes;
}

void WriteSet::write_whole(uint64_t term) {
  terms_.add(term);
  outline_.add(term);
}

void WriteSet::write_everything() {
  terms_.add_everything();
  outline_.add_everything();
}

void WriteSet::write_entity(uint64_t id, bool relationship) {
  terms_.add(entity_term(kEntity, id, relationship));
  if (id != created_[relationship]) outline_.add(kind_of(kEntity, 0, relationship));
}

bool WriteSet::wrote_entity(uint64_t id, bool relationship) const {
  return wrote(entity_term(kEntity, id, relationship));
}

void WriteSet::write_property(uint64_t id, bool relationship, PropertyKeyId key) {
  terms_.add(entity_term(kProperty, id, relationship, key));
  terms_.add(entity_term(kAllProperties, id, relationship));
  if (id == created_[relationship]) return;
  outline_.add(kind_of(kProperty, key, relationship));
  outline_.add(kind_of(kProperty, kNoToken, relationship));
}

void WriteSet::note_removed(uint64_t id, bool relationship, PropertyKeyId key) {
  terms_.add(entity_term(kPropertyRemoval, id, relationship, key));
}

void WriteSet::write_labels(NodeId id) {
  terms_.add(entity_term(kLabels, id));
  if (id != created_[0]) outline_.add(kind_of(kLabels));
}

void WriteSet::write_label(NodeId id, LabelId label) {
  write_labels(id);
  write_label_membership(label);
  write_label_membership(relabelling_of(label));
}

void WriteSet::write_adjacency(NodeId id, Direction direction, TypeId type) {
  terms_.add(adjacency_term(id, direction, type));
  terms_.add(adjacency_term(id, direction, kNoToken));
}

void WriteSet::write_relationship(TypeId type, NodeId start, NodeId end) {
  write_adjacency(start, Direction::kOutgoing, type);
  const bool large = terms_.heap_bytes() >= kBytesWithPairs;
  terms_.add(large ? entity_term(kBetweenAny, start, type) : term(kBetween, start, end, type));
  write_adjacency(end, Direction::kIncoming, type);
  outline_.add(kind_of(kAdjacency, type));
  outline_.add(kind_of(kAdjacency, kNoToken));
}

void WriteSet::write_label_membership(LabelId label) { write_whole(term(kLabelScan, label)); }
void WriteSet::write_any_node() { write_whole(term(kLabelScan, kNoToken)); }

void WriteSet::write_type_membership(TypeId type) {
  write_whole(term(kTypeScan, type));
  write_whole(term(kTypeScan, kNoToken));
}

void WriteSet::write_index_key(IndexId index, std::string_view key, std::span<const size_t> prefix_lengths) {
  outline_.add(kind_of(kIndexWhole, index));
  if (terms_.crowded()) return terms_.add(term(kIndexExists, index));
  for (size_t length : prefix_lengths) terms_.add(index_value_term(index, key.substr(0, length)));
  terms_.add(term(kIndexWhole, index));
  index_keys_lost_ |= index_keys_.size() == kMaxIndexKeys;
  if (index_keys_lost_) return;
  index_key_bytes_ += key;
  index_keys_.push_back({index, static_cast<uint32_t>(index_key_bytes_.size())});
}

void WriteSet::write_name(NameKind kind, std::string_view name) {
  write_whole(name_term(kind, name));
  write_whole(term(kNames, 0));
}

void WriteSet::write_history() { terms_.add(term(kHistory, 0)); }
void WriteSet::write_receipt(std::string_view id) { terms_.add(term(kReceipt, checksum64(id))); }

void WriteSet::write_indexes() { write_whole(term(kIndexes, 0)); }

void WriteSet::write_dropped_index(IndexId index) {
  terms_.add(term(kIndexExists, index));
  outline_.add(kind_of(kIndexWhole, index));
  write_indexes();
}

void WriteSet::write_rules() { write_whole(term(kRules, 0)); }
void WriteSet::write_system_records() {
  system_records_written_ = true;
  write_whole(term(kSystemRecords, 0));
}

size_t WriteSet::heap_bytes() const {
  return terms_.heap_bytes() + index_keys_.capacity() * sizeof(index_keys_[0]) + index_key_bytes_.size();
}

bool WriteSet::may_have_written(IndexId index, std::string_view key) const {
  return wrote(index_value_term(index, key)) || wrote(term(kIndexExists, index));
}

// Of two ranges that overlap, one contains the other's lowest key.
void WriteSet::add_intent(const LoggedRead& read) {
  if (read.range != nullptr) return write_index_key(read.range->index, read.range->low, {});
  terms_.add(read.term);
  if (read.wider_term != 0) terms_.add(read.wider_term);
  outline_.add(read.kind);
}

bool WriteSet::overwrites(const LoggedRead& read) const {
  return read.range != nullptr ? wrote_within(*read.range) : wrote(read.term);
}

bool WriteSet::wrote_within(const IndexRangeRead& range) const {
  if (!wrote(term(kIndexWhole, range.index))) return false;
  if (index_keys_lost_) return true;
  uint32_t begin = 0;
  for (const auto& [index, end] : index_keys_) {
    const std::string_view key = std::string_view(index_key_bytes_).substr(begin, end - begin);
    if (range.index == index && key >= range.low && (range.high.empty() || key < range.high)) return true;
    begin = end;
  }
  return false;
}

bool conflicts(const ReadSet& read, const WriteSet& written) {
  const bool only_records = written.system_records_written_ && written.size() == 1 && !written.has_written_everything();
  if (read.whole_graph_ && only_records) return read.system_records_read_;
  return read.terms_.meets(written.terms_) ||
         std::ranges::any_of(read.ranges_, [&](const IndexRangeRead& range) { return written.wrote_within(range); });
}

void ReadSet::for_each_word(TermSet::WordVisitor visit) const {
  terms_.for_each_word(visit);
  for (const IndexRangeRead& range : ranges_) {
    const uint64_t any_key = term(kIndexWhole, range.index);
    visit(any_key >> TermSet::kWordBits, uint64_t{1} << (any_key & kInWord));
  }
}

WriteSet WriteSet::take_news() {
  WriteSet news;
  news.terms_ = terms_.take_news();
  news.add_all_but_terms(*this, std::exchange(taken_index_keys_, index_keys_.size()));
  // wrote_within() needs the term of a key's index, even if that term is not new.
  for (const IndexKeyWritten& key : news.index_keys_) news.terms_.add(term(kIndexWhole, key.index));
  if (index_keys_lost_ && !std::exchange(has_taken_loss_, true)) news.terms_.add(terms_);
  return news;
}

void ReadSet::read_properties(std::span<const uint64_t> ids, bool relationship, PropertyKeyId key) {
  for (size_t i = 0; i < ids.size();) {
    const uint64_t id = ids[i++], first = id & ~kInWord;
    if (id == kNoId) continue;
    const size_t logged = log_.size();
    read_property(id, relationship, key);
    if (log_.size() != logged) continue;  // the log needs each entity by itself
    uint64_t others = 0;
    for (; i < ids.size() && (ids[i] & ~kInWord) == first; ++i) others |= uint64_t{1} << (ids[i] & kInWord);
    if (others == 0) continue;
    const uint64_t word =
        key == kNoToken ? entity_term(kAllProperties, id, relationship) : entity_term(kProperty, id, relationship, key);
    terms_.add_word(word >> TermSet::kWordBits, others);
  }
}

}  // namespace graft::graph
