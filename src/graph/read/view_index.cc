// Index look-ups.

#include <algorithm>
#include <cmath>
#include <cstring>
#include <limits>
#include <optional>
#include <utility>

#include "base/check.h"
#include "base/work_meter.h"
#include "graph/catalog/catalog_data.h"
#include "graph/pages/index_cursor.h"
#include "graph/pages/key_order.h"
#include "graph/pages/sorted_build.h"
#include "graph/read/dense_ids.h"
#include "graph/read/open_graph.h"
#include "graph/read/read_set.h"
#include "graph/read/restricted_reads.h"
#include "graph/read/unrecorded_counts.h"
#include "graph/read/view.h"
#include "graph/value/nested_value.h"

namespace graft::graph {

namespace {

// The smallest key above all keys that start with `prefix`; empty if there is none.
std::string after_prefix(std::string prefix) {
  while (!prefix.empty() && static_cast<unsigned char>(prefix.back()) == 0xff) prefix.pop_back();
  if (!prefix.empty()) prefix.back() = static_cast<char>(static_cast<unsigned char>(prefix.back()) + 1);
  return prefix;
}

// An index that is not unique keeps this much of a longer key.
constexpr size_t kMaxIndexedBytes = kMaxTreeKeyBytes - sizeof(uint64_t);

// The keys in [low, high). high empty: no bound.
struct KeyRange {
  std::string low, high;

  bool is_long() const { return low.size() > kMaxIndexedBytes || high.size() > kMaxIndexedBytes; }
  bool contains(const std::string& key) const { return key >= low && (high.empty() || key < high); }
  // Where the index has the entries for these keys.
  KeyRange cut() const {
    return {low.substr(0, kMaxIndexedBytes),
            high.size() > kMaxIndexedBytes ? after_prefix(high.substr(0, kMaxIndexedBytes)) : high};
  }
};

// The entries of a range of keys, in their order. Seeks again for each batch: the tree may have changed.
class IndexScan final : public NodeCursor {
 public:
  // one_value: the range is that of the entries that begin with the values in range.low.
  IndexScan(const GraphView& view, const OpenGraph* open, ReadSet* reads, IndexId index, KeyRange range,
            bool descending, bool one_value)
      : view_(view),
        pending_(open == nullptr ? nullptr : open->pending),
        reads_(reads),
        index_(index),
        generation_(view.meta().generation),
        entries_(std::move(range)),
        descending_(descending),
        one_value_(one_value) {
    if (entries_.is_long()) long_range_ = std::exchange(entries_, entries_.cut());
  }

  size_t next(std::span<NodeId> out) override {
    if (view_.meta().generation != generation_) return 0;
    size_t n = take_waiting(out);
    if (done_ || n == out.size()) return n;
    if (pending_ != nullptr && one_value_) pending_->write_index_entries(index_, entries_.low);
    else if (pending_ != nullptr) pending_->write_index(index_);
    IndexCursor cursor(view_.reader(), index_table(generation_, index_));
    bool more = position(&cursor);
    // A long scan searches each leaf for its bound, instead of comparing every entry.
    constexpr size_t kLongScanEntries = 8;
    for (uint32_t known_inside = 0; more && n < out.size();) {
      if (known_inside != 0) --known_inside;
      else if (!inside(cursor)) break;
      else if (n >= kLongScanEntries)
        known_inside = descending_ ? cursor.steps_down_to(entries_.low) : cursor.steps_up_to(entries_.high);
      if (cursor.key_size() == kMaxTreeKeyBytes) [[unlikely]] {
        known_inside = 0;
        more = read_cut_entries(&cursor);
        n += take_waiting(out.subspan(n));
        continue;
      }
      out[n++] = cursor.id();
      if (n == out.size()) last_ = cursor.key();
      more = descending_ ? cursor.previous() : cursor.next();
    }
    done_ = n < out.size();
    if (reads_ != nullptr) record_read(n != 0);
    return n;
  }

 private:
  // A scan that stops early does not depend on the rest of its range.
  void record_read(bool found) {
    if (one_value_) return std::exchange(reads_, nullptr)->read_index_value(index_, entries_.low, found);
    if (done_) return reads_->read_index_range(index_, entries_.low, entries_.high);
    const std::string values = last_.substr(0, last_.size() - sizeof(uint64_t));
    descending_ ? reads_->read_index_range(index_, values, entries_.high)
                : reads_->read_index_range(index_, entries_.low, after_prefix(values));
  }

  bool position(IndexCursor* cursor) {
    if (!descending_) {
      if (last_.empty()) return cursor->seek(entries_.low);
      return cursor->seek(last_ + '\0');
    }
    if (!last_.empty()) return cursor->seek_before(last_);
    return entries_.high.empty() ? cursor->seek_last() : cursor->seek_before(entries_.high);
  }
  bool inside(const IndexCursor& cursor) const {
    return descending_ ? !cursor.is_below(entries_.low) : entries_.high.empty() || cursor.is_below(entries_.high);
  }

  // Moves past all entries with the cursor's cut key. Their whole keys decide which of them are in the range, and in
  // which order. Returns whether the tree has more entries.
  bool read_cut_entries(IndexCursor* cursor) {
    const std::string cut(cursor->key().substr(0, kMaxIndexedBytes));
    std::vector<std::pair<std::string, uint64_t>> group;
    bool more = true;
    for (; more && cursor->starts_with(cut); more = descending_ ? cursor->previous() : cursor->next()) {
      WorkMeter::steps(kMaxIndexedBytes / 64);
      last_ = cursor->key();
      group.emplace_back("", id_of_entry(last_));
    }
    if (group.size() > 1 || long_range_) {
      for (auto& [key, id] : group) key = whole_key(id);
      std::erase_if(group, [&](const auto& entry) { return long_range_ && !long_range_->contains(entry.first); });
      std::ranges::sort(group);
    }
    if (!descending_) std::ranges::reverse(group);
    for (const auto& entry : group) waiting_.push_back(entry.second);
    return more;
  }

  std::string whole_key(uint64_t id) const {
    std::string key;
    const IndexDefinition* index = view_.catalog_data().index(index_);
    if (index == nullptr) return key;  // the transaction has dropped it
    for (const PropertyKeyId property : index->keys) {
      encode_index_key(index->entity == EntityKind::kNode ? view_.node_property(id, property)
                                                          : view_.relationship_property(id, property),
                       &key);
    }
    WorkMeter::steps(key.size() / 64);
    return key;
  }

  size_t take_waiting(std::span<NodeId> out) {
    size_t n = 0;
    for (; n < out.size() && !waiting_.empty(); waiting_.pop_back()) out[n++] = waiting_.back();
    return n;
  }

  const GraphView& view_;
  PendingWrites* pending_;  // null: the view is of a version
  ReadSet* reads_;          // null: nothing is left to record
  IndexId index_;
  uint32_t generation_;
  KeyRange entries_;
  std::optional<KeyRange> long_range_;  // the range that was asked for, if it differs
  std::string last_;
  std::vector<uint64_t> waiting_;  // ids of cut entries, the next one last
  bool descending_, one_value_;
  bool done_ = false;
};

std::string encode_values(std::span<const Value> values) {
  std::string key;
  for (const Value& v : values) encode_index_key(v, &key);
  return key;
}

class NoEntries final : public NodeCursor {
 public:
  size_t next(std::span<NodeId>) override { return 0; }
};

// True if no comparison can match these values.
bool incomparable(std::span<const Value> values) {
  for (const Value& v : values)
    if (!is_storable(v) || (v.type() == ValueType::kFloat && std::isnan(v.as_float()))) return true;
  return false;
}

// The keys comparable with a bound's last value: [low, high) around all values of its type.
void comparable_range(const IndexBound& bound, std::string* low, std::string* high) {
  std::span<const Value> values(bound.values);
  std::string head = encode_values(values.first(values.size() - 1));
  std::string last;
  encode_index_key(values.back(), &last);
  *low = head + last[0];
  *high = after_prefix(*low);
  if (values.back().is_number()) {
    *high = head;
    encode_index_key(Value::floating(std::numeric_limits<double>::quiet_NaN()), high);
  }
}

// Null bounds are open. Returns nullopt if no key can lie between the bounds.
std::optional<KeyRange> range_between(const IndexBound* lower, const IndexBound* upper) {
  std::string low, high;  // high empty: no bound
  auto narrow = [&](const std::string& from, const std::string& to) {
    low = std::max(low, from);
    if (high.empty() || (!to.empty() && to < high)) high = to;
  };
  for (const bool is_lower : {true, false}) {
    const IndexBound* const bound = is_lower ? lower : upper;
    if (bound == nullptr) continue;
    if (incomparable(bound->values)) return std::nullopt;
    std::string from, to;
    comparable_range(*bound, &from, &to);
    narrow(from, to);
    std::string key = encode_values(bound->values);
    if (is_lower) narrow(bound->inclusive ? key : after_prefix(key), {});
    else narrow({}, bound->inclusive ? after_prefix(key) : key);
  }
  if (!high.empty() && high <= low) return std::nullopt;
  return KeyRange{std::move(low), std::move(high)};
}

}  // namespace

std::unique_ptr<NodeCursor> GraphView::index_seek(IndexId index, std::span<const Value> values) const {
  if (restriction_ != nullptr) return restriction_->visible_entries(index, everything().index_seek(index, values));
  for (const Value& v : values)
    if (!is_storable(v)) return std::make_unique<NoEntries>();
  std::string key = encode_values(values);
  std::string high = after_prefix(key);
  return std::make_unique<IndexScan>(*this, open_, read_set_.get(), index, KeyRange{std::move(key), std::move(high)},
                                     false, !values.empty());
}

void GraphView::index_seeks(IndexId index, std::span<const Value> values, size_t width, size_t most,
                            std::vector<uint64_t>* ids, std::vector<uint32_t>* ends) const {
  struct Seek {
    uint64_t head;
    uint32_t begin, end, place;  // its key in `keys`, and its number
  };
  GRAFT_CHECK(width != 0 && values.size() % width == 0);
  if (restriction_ != nullptr) return;                                        // it decides on each entry by itself
  std::vector<std::pair<uint32_t, uint32_t>> matches(values.size() / width);  // of each seek, in `found`
  std::vector<uint64_t> found = {kNoId};
  std::vector<Seek> seeks;
  std::string keys;
  for (uint32_t place = 0; place < matches.size(); ++place) {
    const std::span<const Value> own = values.subspan(place * width, width);
    if (!std::ranges::all_of(own, [](const Value& v) { return is_storable(v); })) continue;
    const size_t begin = keys.size();
    for (const Value& v : own) encode_index_key(v, &keys);
    const std::string_view key = std::string_view(keys).substr(begin);
    if (key.size() >= kMaxIndexedBytes) {
      matches[place] = {0, 1};
      keys.resize(begin);
      continue;
    }
    if (open_ != nullptr) open_->pending->write_index_entries(index, key);
    seeks.push_back({key_head(key), static_cast<uint32_t>(begin), static_cast<uint32_t>(keys.size()), place});
  }
  const auto key_of = [&](const Seek& seek) { return std::string_view(&keys[seek.begin], seek.end - seek.begin); };
  std::ranges::sort(seeks, [&](const Seek& a, const Seek& b) {
    return a.head != b.head ? a.head < b.head : key_below(key_of(a), key_of(b));
  });
  if (reader_.is_cold() && seeks.size() > 1) {
    std::vector<std::string_view> sought(seeks.size());
    std::ranges::transform(seeks, sought.begin(), key_of);
    storage::PageBatch batch(reader_);
    fetch_tree_paths(batch, index_table(meta_->generation, index), sought);
  }
  IndexCursor cursor(reader_, index_table(meta_->generation, index));
  for (size_t i = 0; i < seeks.size(); ++i) {
    const std::string_view key = key_of(seeks[i]);
    auto& [begin, end] = matches[seeks[i].place];
    if (i > 0 && key == key_of(seeks[i - 1])) {
      std::tie(begin, end) = matches[seeks[i - 1].place];
      continue;
    }
    begin = static_cast<uint32_t>(found.size());
    bool answered = true;
    const bool is_next = cursor.valid() && cursor.starts_with(key);  // consecutive keys need no search
    for (bool more = is_next || cursor.seek_ahead(key); answered && more && cursor.starts_with(key);
         more = cursor.next()) {
      answered = found.size() - begin < most && cursor.key_size() < kMaxTreeKeyBytes;  // cut keys need sorting
      found.push_back(cursor.id());
    }
    end = static_cast<uint32_t>(found.size());
    if (read_set_ != nullptr) read_set_->read_index_value(index, key, end != begin);
    if (!answered) std::tie(begin, end) = std::pair(0, 1);
  }
  for (const auto& [begin, end] : matches) {
    ids->insert(ids->end(), found.begin() + begin, found.begin() + end);
    ends->push_back(static_cast<uint32_t>(ids->size()));
  }
}

std::unique_ptr<NodeCursor> GraphView::index_range(IndexId index, const IndexBound* lower, const IndexBound* upper,
                                                   bool descending) const {
  if (restriction_ != nullptr)
    return restriction_->visible_entries(index, everything().index_range(index, lower, upper, descending));
  std::optional<KeyRange> range = range_between(lower, upper);
  if (!range) return std::make_unique<NoEntries>();
  return std::make_unique<IndexScan>(*this, open_, read_set_.get(), index, *std::move(range), descending, false);
}

RecordedRead GraphView::record_index_range(IndexId index, const IndexBound& lower, const IndexBound& upper) const {
  if (const auto range = read_set_ == nullptr ? std::nullopt : range_between(&lower, &upper)) {
    const KeyRange entries = range->cut();
    read_set_->read_index_range(index, entries.low, entries.high);
  }
  return RecordedRead();
}

std::unique_ptr<NodeCursor> GraphView::index_prefix(IndexId index, std::string_view prefix) const {
  if (restriction_ != nullptr) return restriction_->visible_entries(index, everything().index_prefix(index, prefix));
  std::string low;
  encode_index_string_prefix(prefix, &low);
  std::string high = after_prefix(low);
  return std::make_unique<IndexScan>(*this, open_, read_set_.get(), index, KeyRange{std::move(low), std::move(high)},
                                     false, false);
}

uint64_t GraphView::index_progress(IndexId index) const {
  storage::PageView page = reader_.page(table_of(meta_->generation, LocalTable::kIndexProgress), index);
  uint64_t next = 0;
  if (page.data() != nullptr) std::memcpy(&next, page.data(), sizeof(next));
  return next;
}

double GraphView::index_populated_percent(const IndexDefinition& index) const {
  if (index.state == IndexState::kOnline) return 100.0;
  const DenseIds ids(*this, index.entity);
  if (index.state == IndexState::kFailed || ids.size() == 0) return 0.0;
  const SortedBuild build(reader_, *meta_, index.id);
  if (build.is_merging()) return 50.0 + 49.9 * build.merged_share(UnrecordedCounts(*this).index_entries(index.id));
  return (build.exists() ? 50.0 : 100.0) * static_cast<double>(ids.positions_below(index_progress(index.id))) /
         static_cast<double>(ids.size());
}

}  // namespace graft::graph
