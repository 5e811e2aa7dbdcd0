#include "graph/read/read_set.h"

#include <algorithm>
#include <utility>

#include "base/checksum.h"

namespace graft::graph {

namespace {

enum TermKind : uint64_t {
  kEntity = 1,
  kProperty,
  kAllProperties,
  kLabels,
  kAdjacency,
  kBetween,
  kBetweenAny,  // a crowded write set's kBetween, for any end node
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
};

constexpr size_t kMaxRanges = 64;
constexpr size_t kMaxIndexKeys = 4096;
constexpr size_t kFirstWords = 14;  // enough for most transactions
constexpr uint64_t kInWord = (uint64_t{1} << TermSet::kWordBits) - 1;

uint64_t term(TermKind kind, uint64_t a, uint64_t b = 0, uint64_t c = 0) {
  uint64_t words[4] = {kind, a, b, c};
  return checksum64({reinterpret_cast<const char*>(words), sizeof(words)});
}

uint64_t index_value_term(IndexId index, std::string_view key) { return term(kIndexValue, index, checksum64(key)); }
uint64_t name_term(NameKind kind, std::string_view name) {
  return term(kName, static_cast<uint64_t>(kind), checksum64(name));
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

void TermSet::add(uint64_t term) {
  if (everything_) return;
  if (words_.empty()) words_.reserve(kFirstWords);
  uint64_t& word = words_[term >> kWordBits];
  const uint64_t bit = uint64_t{1} << (term & kInWord);
  if ((word & bit) != 0) return;
  word |= bit;
  ++size_;
  const uint64_t mixed = term * 0x9e3779b97f4a7c15 >> 55;  // nine bits
  filter_[mixed >> 6] |= uint64_t{1} << (mixed & 63);
  if (words_.size() > kMaxWords) add_everything();
}

void TermSet::add_everything() {
  everything_ = true;
  ++size_;
  words_ = decltype(words_)();
}

bool TermSet::contains(uint64_t term) const {
  const auto word = words_.find(term >> kWordBits);
  return word == words_.end() ? everything_ : (word->second >> (term & kInWord) & 1) != 0;
}

bool TermSet::meets(const TermSet& other) const {
  if (empty() || other.empty()) return false;
  if (everything_ || other.everything_) return true;
  if (words_.size() > other.words_.size()) return other.meets(*this);
  uint64_t common = 0;
  for (size_t i = 0; i < filter_.size(); ++i) common |= filter_[i] & other.filter_[i];
  if (common == 0) return false;
  return std::any_of(words_.begin(), words_.end(), [&](const auto& word) {
    const auto others = other.words_.find(word.first);
    return others != other.words_.end() && (others->second & word.second) != 0;
  });
}

size_t TermSet::heap_bytes() const { return words_.capacity() * (sizeof(*words_.begin()) + 1); }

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

void ReadSet::read_whole(uint64_t term) {
  terms_.add(term);
  outline_.add(term);
}

void ReadSet::read_entity(uint64_t id, bool relationship) {
  terms_.add(entity_term(kEntity, id, relationship));
  outline_.add(kind_of(kEntity, 0, relationship));
}

void ReadSet::read_property(uint64_t id, bool relationship, PropertyKeyId key) {
  const bool all = key == kNoToken;
  terms_.add(all ? entity_term(kAllProperties, id, relationship) : entity_term(kProperty, id, relationship, key));
  outline_.add(kind_of(kProperty, key, relationship));
}

void ReadSet::read_labels(NodeId id) {
  terms_.add(entity_term(kLabels, id));
  outline_.add(kind_of(kLabels));
}

void ReadSet::read_adjacency(NodeId id, Direction direction, TypeId type) {
  if (direction == Direction::kBoth) {
    read_adjacency(id, Direction::kOutgoing, type);
    read_adjacency(id, Direction::kIncoming, type);
    return;
  }
  terms_.add(adjacency_term(id, direction, type));
  outline_.add(kind_of(kAdjacency, type));
}

void ReadSet::read_between(NodeId start, NodeId end, TypeId type) {
  if (terms_.crowded()) return read_adjacency(start, Direction::kOutgoing, type);
  terms_.add(term(kBetween, start, end, type));
  terms_.add(entity_term(kBetweenAny, start, type));
  outline_.add(kind_of(kAdjacency, type));
}

void ReadSet::read_label_scan(LabelId label) { read_whole(term(kLabelScan, label)); }
void ReadSet::read_type_scan(TypeId type) { read_whole(term(kTypeScan, type)); }

// The index itself counts as read: after it is dropped, writes no longer leave terms for it.
void ReadSet::read_index(IndexId index) {
  if (std::exchange(last_index_, index) == index) return;
  terms_.add(term(kIndexExists, index));
  outline_.add(kind_of(kIndexWhole, index));
}

void ReadSet::read_index_value(IndexId index, std::string_view key) {
  read_index(index);
  terms_.add(terms_.crowded() ? term(kIndexWhole, index) : index_value_term(index, key));
}

void ReadSet::read_index_range(IndexId index, std::string_view low, std::string_view high) {
  read_index(index);
  if (ranges_.size() < kMaxRanges) ranges_.push_back({index, std::string(low), std::string(high)});
  else terms_.add(term(kIndexWhole, index));
}

void ReadSet::read_missing_name(NameKind kind, std::string_view name) { read_whole(name_term(kind, name)); }
void ReadSet::read_names() { read_whole(term(kNames, 0)); }
void ReadSet::read_indexes() { read_whole(term(kIndexes, 0)); }
void ReadSet::read_system_records() {
  system_records_read_ = true;
  read_whole(term(kSystemRecords, 0));
}

void ReadSet::read_rules() {
  if (!std::exchange(rules_read_, true)) read_whole(term(kRules, 0));
}

size_t ReadSet::heap_bytes() const {
  size_t bytes = terms_.heap_bytes();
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

void WriteSet::write_property(uint64_t id, bool relationship, PropertyKeyId key) {
  terms_.add(entity_term(kProperty, id, relationship, key));
  terms_.add(entity_term(kAllProperties, id, relationship));
  if (id == created_[relationship]) return;
  outline_.add(kind_of(kProperty, key, relationship));
  outline_.add(kind_of(kProperty, kNoToken, relationship));
}

void WriteSet::write_labels(NodeId id) {
  terms_.add(entity_term(kLabels, id));
  if (id != created_[0]) outline_.add(kind_of(kLabels));
}

void WriteSet::write_label(NodeId id, LabelId label) {
  write_labels(id);
  write_label_membership(label);
}

void WriteSet::write_adjacency(NodeId id, Direction direction, TypeId type) {
  terms_.add(adjacency_term(id, direction, type));
  terms_.add(adjacency_term(id, direction, kNoToken));
}

void WriteSet::write_relationship(TypeId type, NodeId start, NodeId end) {
  write_adjacency(start, Direction::kOutgoing, type);
  terms_.add(terms_.crowded() ? entity_term(kBetweenAny, start, type) : term(kBetween, start, end, type));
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

void WriteSet::write_index_key(IndexId index, std::string_view key, const std::vector<size_t>& prefix_lengths) {
  outline_.add(kind_of(kIndexWhole, index));
  if (terms_.crowded()) return terms_.add(term(kIndexExists, index));
  for (size_t length : prefix_lengths) terms_.add(index_value_term(index, key.substr(0, length)));
  terms_.add(term(kIndexWhole, index));
  if (index_keys_.size() < kMaxIndexKeys) index_keys_.emplace_back(index, key);
  else index_keys_lost_ = true;
}

void WriteSet::write_name(NameKind kind, std::string_view name) {
  write_whole(name_term(kind, name));
  write_whole(term(kNames, 0));
}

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
  size_t bytes = terms_.heap_bytes() + index_keys_.capacity() * sizeof(index_keys_[0]);
  for (const auto& [index, key] : index_keys_) bytes += key.size();
  return bytes;
}

bool conflicts(const ReadSet& read, const WriteSet& written) {
  if (read.terms_.meets(written.terms_)) return true;
  for (const IndexRangeRead& range : read.ranges_) {
    if (!written.wrote(term(kIndexWhole, range.index))) continue;
    if (written.index_keys_lost_) return true;
    for (const auto& [index, key] : written.index_keys_)
      if (range.index == index && key >= range.low && (range.high.empty() || key < range.high)) return true;
  }
  return false;
}

}  // namespace graft::graph
