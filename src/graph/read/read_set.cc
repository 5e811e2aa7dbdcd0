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
  kAllAdjacency,
  kBetween,
  kLabelScan,
  kTypeScan,
  kIndexValue,
  kIndexWhole,
  kIndexExists,
  kIndexes,
  kName,
  kNames,
  kRules,
  kSystemRecords,
  kBlock,
  kPlace,
};

constexpr size_t kMaxRanges = 64;
constexpr size_t kMaxIndexKeys = 4096;
constexpr size_t kMaxLookedThrough = 1024;

uint64_t term(TermKind kind, uint64_t a, uint64_t b = 0, uint64_t c = 0) {
  uint64_t words[4] = {kind, a, b, c};
  return checksum64({reinterpret_cast<const char*>(words), sizeof(words)});
}

uint64_t index_value_term(IndexId index, std::string_view key) { return term(kIndexValue, index, checksum64(key)); }
uint64_t name_term(NameKind kind, std::string_view name) {
  return term(kName, static_cast<uint64_t>(kind), checksum64(name));
}

uint64_t kind_of(TermKind kind, uint64_t of = 0, uint64_t more = 0) { return uint64_t{kind} << 56 | more << 40 | of; }

// The coarse form of an entity's term. It keeps the kind and the key, so that bulk work on one property does not
// conflict with writes of another.
uint64_t block_term(TermKind kind, uint64_t id, bool relationship = false, PropertyKeyId key = kNoToken) {
  return term(kBlock, id >> kSlotBits, kind_of(kind, key, relationship));
}

// Reads one property or the labels of an entity. Changes of its other values share the same place.
Use value_use(uint64_t term_read, TermKind kind, uint64_t id, bool relationship, uint64_t of = 0) {
  return {term_read, term(kAllProperties, id, relationship), kind_of(kind, of, relationship),
          term(kPlace, id, relationship), false};
}

Use use_of(uint64_t term_read, TermKind kind, uint64_t of, uint64_t more = 0) {
  return {term_read, 0, kind_of(kind, of, more), term_read, kind == kIndexValue || kind == kBetween};
}

bool meet(const std::vector<uint64_t>& a, const std::vector<uint64_t>& b) {
  const auto& small = a.size() < b.size() ? a : b;
  const auto& large = a.size() < b.size() ? b : a;
  auto from = large.begin();
  for (uint64_t t : small) {
    from = std::lower_bound(from, large.end(), t);
    if (from == large.end()) return false;
    if (*from == t) return true;
  }
  return false;
}

// Bulk work repeats a few terms for each entity. Skipping them here is cheaper than sorting them out later.
bool is_recent(const std::vector<uint64_t>& terms, uint64_t wanted) {
  constexpr size_t kRecentTerms = 8;
  return std::find(terms.end() - std::min(terms.size(), kRecentTerms), terms.end(), wanted) != terms.end();
}

}  // namespace

void TermSet::compact(std::vector<uint64_t>* terms, size_t* next) {
  std::sort(terms->begin(), terms->end());
  terms->erase(std::unique(terms->begin(), terms->end()), terms->end());
  *next = std::max<size_t>(1024, terms->size() * 2);
}

void TermSet::add(uint64_t fine, uint64_t coarse) {
  if (everything_) return;
  sealed_ = false;
  if (!fine_overflow_ && !is_recent(fine_, fine)) {
    fine_.push_back(fine);
    if (fine_.size() > compact_fine_at_) {
      compact(&fine_, &compact_fine_at_);
      if (fine_.size() > fine_limit_) {
        fine_overflow_ = true;
        fine_ = {};
      }
    }
  }
  if (is_recent(coarse_, coarse)) return;
  coarse_.push_back(coarse);
  if (coarse_.size() > compact_coarse_at_) {
    compact(&coarse_, &compact_coarse_at_);
    if (coarse_.size() > coarse_limit_) {
      everything_ = true;
      coarse_ = {};
      fine_ = {};
    }
  }
}

void TermSet::seal() {
  if (sealed_) return;
  compact(&fine_, &compact_fine_at_);
  compact(&coarse_, &compact_coarse_at_);
  sealed_ = true;
}

std::vector<Use> ReadSet::take_uses() {
  if (uses_.size() > kMaxUses) uses_.clear();
  return std::exchange(uses_, {});
}

void ReadSet::read_entity(uint64_t id, bool relationship) {
  uint64_t t = term(kEntity, id, relationship);
  terms_.add(t, block_term(kEntity, id, relationship));
  if (notes_uses()) uses_.push_back(value_use(t, kEntity, id, relationship));
}

void ReadSet::read_property(uint64_t id, bool relationship, PropertyKeyId key) {
  TermKind kind = key == kNoToken ? kAllProperties : kProperty;
  uint64_t t = key == kNoToken ? term(kind, id, relationship) : term(kind, id, relationship, key);
  terms_.add(t, block_term(kProperty, id, relationship, key));
  if (notes_uses()) uses_.push_back(value_use(t, kind, id, relationship, key));
}

void ReadSet::read_labels(NodeId id) {
  uint64_t t = term(kLabels, id);
  terms_.add(t, block_term(kLabels, id));
  if (notes_uses()) uses_.push_back(value_use(t, kLabels, id, false));
}

void ReadSet::read_adjacency(NodeId id, Direction direction, TypeId type) {
  if (direction == Direction::kBoth) {
    read_adjacency(id, Direction::kOutgoing, type);
    read_adjacency(id, Direction::kIncoming, type);
    return;
  }
  uint64_t d = static_cast<uint64_t>(direction);
  uint64_t t = type == kNoToken ? term(kAllAdjacency, id, d) : term(kAdjacency, id, d, type);
  terms_.add(t, block_term(kAdjacency, id));
  if (notes_uses()) uses_.push_back(use_of(t, kAdjacency, type, d));
}

void ReadSet::read_between(NodeId start, NodeId end, TypeId type) {
  uint64_t t = term(kBetween, start, end, type);
  terms_.add(t, block_term(kAdjacency, start));
  if (notes_uses()) uses_.push_back(use_of(t, kBetween, type));
}

void ReadSet::read_label_scan(LabelId label) {
  uint64_t t = term(kLabelScan, label);
  terms_.add(t, t);
  if (notes_uses()) uses_.push_back(use_of(t, kLabelScan, label));
}

void ReadSet::read_type_scan(TypeId type) {
  uint64_t t = term(kTypeScan, type);
  terms_.add(t, t);
  if (notes_uses()) uses_.push_back(use_of(t, kTypeScan, type));
}

// The index itself counts as read: after it is dropped, writes no longer leave terms for it.
void ReadSet::read_index(IndexId index) {
  if (index == last_index_) return;
  last_index_ = index;
  uint64_t t = term(kIndexExists, index);
  terms_.add(t, t);
}

void ReadSet::read_index_value(IndexId index, std::string_view key) {
  read_index(index);
  uint64_t t = index_value_term(index, key);
  terms_.add(t, term(kIndexWhole, index));
  if (notes_uses()) uses_.push_back(use_of(t, kIndexValue, index));
}

void ReadSet::read_index_range(IndexId index, std::string_view low, std::string_view high) {
  read_index(index);
  uint64_t whole = term(kIndexWhole, index);
  if (ranges_.size() < kMaxRanges) {
    ranges_.push_back({index, std::string(low), std::string(high)});
    terms_.add(term(kIndexValue, index, ~uint64_t{0}, ranges_.size()), whole);  // keeps the coarse set complete
  } else {
    terms_.add(whole, whole);
  }
}

void ReadSet::read_missing_name(NameKind kind, std::string_view name) {
  uint64_t t = name_term(kind, name);
  terms_.add(t, t);
}

void ReadSet::read_names() {
  uint64_t t = term(kNames, 0);
  terms_.add(t, t);
}

void ReadSet::read_indexes() {
  uint64_t t = term(kIndexes, 0);
  terms_.add(t, t);
}

void ReadSet::read_rules() {
  if (rules_read_) return;
  rules_read_ = true;
  uint64_t t = term(kRules, 0);
  terms_.add(t, t);
}

void ReadSet::read_system_records() {
  uint64_t t = term(kSystemRecords, 0);
  terms_.add(t, t);
}

void WriteSet::write_entity(uint64_t id, bool relationship) {
  terms_.add(term(kEntity, id, relationship), block_term(kEntity, id, relationship));
}

void WriteSet::write_property(uint64_t id, bool relationship, PropertyKeyId key) {
  terms_.add(term(kProperty, id, relationship, key), block_term(kProperty, id, relationship, key));
  terms_.add(term(kAllProperties, id, relationship), block_term(kProperty, id, relationship));
}

void WriteSet::write_labels(NodeId id) { terms_.add(term(kLabels, id), block_term(kLabels, id)); }

void WriteSet::write_adjacency(NodeId id, Direction direction, TypeId type) {
  uint64_t d = static_cast<uint64_t>(direction), block = block_term(kAdjacency, id);
  terms_.add(term(kAdjacency, id, d, type), block);
  terms_.add(term(kAllAdjacency, id, d), block);
}

void WriteSet::write_relationship(TypeId type, NodeId start, NodeId end) {
  write_adjacency(start, Direction::kOutgoing, type);
  terms_.add(term(kBetween, start, end, type), block_term(kAdjacency, start));
  write_adjacency(end, Direction::kIncoming, type);
}

void WriteSet::write_label_membership(LabelId label) {
  uint64_t t = term(kLabelScan, label);
  terms_.add(t, t);
}

void WriteSet::write_any_node() {
  uint64_t t = term(kLabelScan, kNoToken);
  terms_.add(t, t);
}

void WriteSet::write_type_membership(TypeId type) {
  uint64_t t = term(kTypeScan, type), any = term(kTypeScan, kNoToken);
  terms_.add(t, t);
  terms_.add(any, any);
}

void WriteSet::write_index_key(IndexId index, std::string_view key, const std::vector<size_t>& prefix_lengths) {
  uint64_t whole = term(kIndexWhole, index);
  for (size_t length : prefix_lengths) terms_.add(index_value_term(index, key.substr(0, length)), whole);
  terms_.add(whole, whole);
  if (index_keys_.size() < kMaxIndexKeys) index_keys_.emplace_back(index, key);
  else index_keys_lost_ = true;
}

void WriteSet::write_name(NameKind kind, std::string_view name) {
  uint64_t t = name_term(kind, name), any = term(kNames, 0);
  terms_.add(t, t);
  terms_.add(any, any);
}

void WriteSet::write_indexes() {
  uint64_t t = term(kIndexes, 0);
  terms_.add(t, t);
}

void WriteSet::write_dropped_index(IndexId index) {
  uint64_t t = term(kIndexExists, index);
  terms_.add(t, t);
  write_indexes();
}

void WriteSet::write_rules() {
  uint64_t t = term(kRules, 0);
  terms_.add(t, t);
}

void WriteSet::write_system_records() {
  uint64_t t = term(kSystemRecords, 0);
  terms_.add(t, t);
}

bool WriteSet::wrote(uint64_t term) const {
  const std::vector<uint64_t>& terms = terms_.fine_terms();
  return terms.size() <= kMaxLookedThrough && std::find(terms.begin(), terms.end(), term) != terms.end();
}

bool conflicts(const ReadSet& read, const WriteSet& written) {
  if (written.empty() || read.terms_.empty()) return false;
  if (written.everything_ || read.terms_.everything() || written.terms_.everything()) return true;
  read.terms_.seal();
  written.terms_.seal();
  if (!read.terms_.fine() || !written.terms_.fine())
    return meet(read.terms_.coarse_terms(), written.terms_.coarse_terms());
  if (meet(read.terms_.fine_terms(), written.terms_.fine_terms())) return true;
  if (read.ranges_.empty()) return false;
  if (written.index_keys_lost_) return meet(read.terms_.coarse_terms(), written.terms_.coarse_terms());
  for (const auto& [index, key] : written.index_keys_)
    for (const IndexRangeRead& range : read.ranges_)
      if (range.index == index && key >= range.low && (range.high.empty() || key < range.high)) return true;
  return false;
}

}  // namespace graft::graph
