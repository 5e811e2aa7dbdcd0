#include "cypher/executor/seek/index_reader.h"

#include <algorithm>
#include <array>
#include <bit>
#include <string>
#include <utility>

#include "base/work_meter.h"
#include "cypher/executor/seek/search_area.h"
#include "cypher/expression/data_error.h"
#include "cypher/functions/operators.h"
#include "cypher/functions/unicode.h"
#include "graph/read/equal_seek.h"
#include "graph/search/computed_keys.h"
#include "graph/value/nested_value.h"

namespace graft::cypher {

using graph::IndexBound;
using graph::List;
using graph::Value;
using graph::ValueType;

namespace {

bool sorts_before(const Value& a, const Value& b) { return compare_order(a, b) < 0; }

// The least byte string above all that start with the prefix; null if there is none.
Value end_of_prefix(std::string prefix) {
  while (prefix.ends_with('\xff')) prefix.pop_back();
  if (prefix.empty()) return {};
  prefix.back() = static_cast<char>(static_cast<unsigned char>(prefix.back()) + 1);
  return Value::string(prefix);
}

// Sorts distinct ids in linear time. Leaves ids alone that lie so far apart that they would rarely share a page.
void sort_if_dense(std::vector<uint64_t>* ids) {
  constexpr uint64_t kWidestMeanGap = 256;
  const auto [least, greatest] = std::ranges::minmax(*ids);
  if ((greatest - least) / kWidestMeanGap > ids->size()) return;
  std::vector<uint64_t> bitmap((greatest - least) / 64 + 1);
  for (const uint64_t id : *ids) bitmap[(id - least) / 64] |= uint64_t{1} << (id - least) % 64;
  auto next = ids->begin();
  for (size_t word = 0; word < bitmap.size(); ++word)
    for (uint64_t bits = bitmap[word]; bits != 0; bits &= bits - 1)
      *next++ = least + 64 * word + std::countr_zero(bits);
  GRAFT_CHECK(next == ids->end());
}

// No stored map or list has a byte array inside, but it may have the equal list of numbers.
Value with_bytes_as_lists(const Value& value) {
  WorkMeter::steps(1);
  if (value.type() == ValueType::kBytes) return graph::other_stored_form(value);
  // Unchanged parts stay shared, because a value of shared parts can be exponentially large.
  bool changed = false;
  const auto convert = [&](Value& item) {
    const void* const before = item.address();
    item = with_bytes_as_lists(item);
    changed |= item.address() != before;
  };
  if (value.type() == ValueType::kList) {
    List items(value.items().begin(), value.items().end());
    std::ranges::for_each(items, convert);
    return changed ? Value::list(std::move(items)) : value;
  }
  if (value.type() != ValueType::kMap) return value;
  graph::Map entries = value.as_map();
  std::ranges::for_each(entries, convert, &graph::Map::value_type::second);
  return changed ? Value::map(std::move(entries)) : value;
}

class RelationshipIdCursor final : public graph::NodeCursor {
 public:
  explicit RelationshipIdCursor(std::unique_ptr<graph::RelationshipCursor> scan) : scan_(std::move(scan)) {}
  size_t next(std::span<uint64_t> out) override {
    std::vector<graph::RelationshipCursor::Item> items(out.size());
    items.resize(scan_->next(items));
    std::ranges::transform(items, out.begin(), &graph::RelationshipCursor::Item::id);
    return items.size();
  }

 private:
  std::unique_ptr<graph::RelationshipCursor> scan_;
};

class ConcatenatedCursor final : public graph::NodeCursor {
 public:
  explicit ConcatenatedCursor(std::vector<std::unique_ptr<graph::NodeCursor>> parts) : parts_(std::move(parts)) {}
  size_t next(std::span<uint64_t> out) override {
    for (; at_ < parts_.size(); ++at_) {
      if (const size_t entries = parts_[at_]->next(out)) return entries;
    }
    return 0;
  }

 private:
  std::vector<std::unique_ptr<graph::NodeCursor>> parts_;
  size_t at_ = 0;
};

}  // namespace

Value storable_equal(const Value& value) {
  if (value.depth() > graph::kMaxStoredDepth) return {};
  // A value with null or NaN inside equals nothing.
  if (is_storable(value)) return compare_equal(value, value) == 1 ? value : Value();
  if (value.depth() == 0 || compare_equal(value, value) != 1) return {};
  const Value form = with_bytes_as_lists(value);
  return is_storable(form) ? form : Value();
}

IndexReader::IndexReader(QueryContext& context, SubqueryFactory* subqueries, const PlanIndexSeek& seek)
    : context_(context), seek_(seek), nodes_(seek.op != PlanOp::kRelationshipIndexSeek) {
  const auto compiled = [&](const Expr* e) { return e == nullptr ? nullptr : compile(subqueries, context, *e); };
  for (const SeekKey& key : seek.keys) {
    if (key.kind == SeekKind::kExists) break;  // true of all entries
    each_seek_expression(key, [&](const Expr* e) { defers_errors_ |= e->defers_errors; });
    keys_.push_back({compiled(key.lower), compiled(key.upper), {}, {}});
    for (const Expr* value : key.cursor) keys_.back().cursor.push_back(compiled(value));
    for (const SeekBound& bound : key.further) keys_.back().further.push_back(compiled(bound.value));
    if (key.kind == SeekKind::kEqual || key.kind == SeekKind::kIn) choices_.emplace_back();
  }
}

bool IndexReader::open(const Frame& frame) {
  context_.note_index_read(seek_.index);
  cursor_ = nullptr;
  more_ = false;
  ahead_.clear();
  cursor_entries_ = next_ahead_ = 0;
  runs_.clear();
  merges_ = seek_.merges_list;
  bool may_match = true;
  HeldError error;
  const bool failed = !error.attempt([&] { may_match = evaluate_keys(frame); });
  if (!defers_errors_) error.throw_if_any();
  if (failed && seek_.gave_up != kNoSlot) return false;
  reads_candidates_ = !failed && graph::has_computed_keys(seek_.index_kind);
  if (reads_candidates_) open_candidates(may_match);
  else if (may_match) open_entities(failed);
  return true;
}

// The irregular entities come even if no value can match, because the predicate may fail on them.
void IndexReader::open_candidates(bool may_match) {
  const Value irregular = graph::irregular_key();
  cursor_ = context_.view().index_seek(seek_.index, {&irregular, 1});
  chosen_.assign(choices_.size(), 0);
  more_ = may_match;
  returned_ = {};
  if (may_match && seek_.keys[0].needs_all_values) keep_rarest_value();
}

// Reads the entries of all values in turns, until those of one value end.
void IndexReader::keep_rarest_value() {
  const graph::GraphView view = context_.view().unrecorded();
  List& values = choices_[0];
  // A value with two stored forms may have its entries under either.
  if (values.size() == 1 || std::ranges::any_of(values, [](const Value& v) { return v.type() == ValueType::kBytes; }))
    return;
  std::vector<std::unique_ptr<graph::NodeCursor>> cursors;
  std::array<uint64_t, 16> ids{};
  for (size_t turn = 0;; ++turn) {
    context_.tick();
    const size_t at = turn % values.size();
    if (at == cursors.size()) cursors.push_back(view.index_seek(seek_.index, {&values[at], 1}));
    if (cursors[at]->next(ids) > 0) continue;
    values = {Value(values[at])};
    return;
  }
}

size_t IndexReader::read_candidates(size_t most, std::vector<uint64_t>* ids) {
  for (;; open_next_cursor()) {
    ids->resize(most);
    const size_t entries = cursor_->next(*ids);
    ids->resize(entries);
    std::erase_if(*ids, [&](uint64_t id) { return !returned_.add(id); });
    if (entries > 0 || !more_) return entries;
  }
}

void IndexReader::open_entities(bool failed) {
  chosen_.assign(choices_.size(), 0);
  more_ = !failed && index_holds_matches();
  if (more_ && merges_) return open_runs();
  if (more_) return;
  merges_ = false;
  exact_keys_ = failed ? keys_.size() : 0;
  sorted_by_word_ = false;
  if (nodes_) cursor_ = context_.view().scan_nodes(seek_.label_or_type.id);
  else cursor_ = std::make_unique<RelationshipIdCursor>(context_.view().scan_relationships(seek_.label_or_type.id));
}

bool IndexReader::evaluate_keys(const Frame& frame) {
  for (size_t key = 0; key < choices_.size(); ++key) {
    if (!evaluate_values(key, frame)) return false;
  }
  return !has_bounds() || evaluate_bounds(frame);
}

bool IndexReader::evaluate_values(size_t key, const Frame& frame) {
  List& values = choices_[key];
  values.clear();
  const auto add = [&](Value value) {
    context_.tick();
    if (Value other = graph::other_stored_form(value); !other.is_null()) values.push_back(std::move(other));
    if (!value.is_null()) values.push_back(std::move(value));
  };
  const Value sought = keys_[key].lower->eval(frame);
  if (seek_.keys[key].kind == SeekKind::kEqual) {
    add(storable_equal(sought));
    merges_ |= seek_.ordered && values.size() > 1;
  } else if (const Value list = coerce_to_list(context_, sought); !list.is_null()) {
    for (const Value& item : list.items()) add(storable_equal(item));
  }
  std::sort(values.begin(), values.end(), sorts_before);
  values.erase(std::unique(values.begin(), values.end(),
                           [](const Value& a, const Value& b) { return compare_order(a, b) == 0; }),
               values.end());
  return !values.empty();
}

bool IndexReader::evaluate_bounds(const Frame& frame) {
  const SeekKey& planned = seek_.keys.back();
  const Key& key = keys_.back();
  lower_ = {key.lower == nullptr ? Value() : key.lower->eval(frame), planned.lower_inclusive};
  upper_ = {key.upper == nullptr ? Value() : key.upper->eval(frame), planned.upper_inclusive};
  if ((key.lower != nullptr && lower_.value.is_null()) || (key.upper != nullptr && upper_.value.is_null()))
    return false;
  if (planned.kind == SeekKind::kBox || planned.kind == SeekKind::kDistance) return true;
  if (planned.kind != SeekKind::kRange && lower_.value.type() != ValueType::kString) return false;
  if (planned.kind == SeekKind::kPrefix) upper_ = {end_of_prefix(std::string(lower_.value.as_string())), false};
  for (size_t i = 0; i < key.further.size(); ++i) {
    const SeekBound& further = planned.further[i];
    const Value value = key.further[i]->eval(frame);
    if (value.is_null()) return false;
    Bound& bound = further.upper ? upper_ : lower_;
    const graph::Comparison place = compare(value, bound.value);
    if (place == graph::Comparison::kEqual) bound.inclusive &= further.inclusive;
    if (place == (further.upper ? graph::Comparison::kLess : graph::Comparison::kGreater))
      bound = {value, further.inclusive};
  }
  evaluate_cursor(frame);
  return true;
}

// The cursor only saves work, so it ends before a value that fails, or whose place in the index is not exact.
void IndexReader::evaluate_cursor(const Frame& frame) {
  keyset_.clear();
  for (const EvaluatorPtr& evaluator : keys_.back().cursor) {
    Value value;
    if (!HeldError().attempt([&] { value = evaluator->eval(frame); }) || value.is_null() || !is_plain(value) ||
        value.type() == ValueType::kList || value.type() == ValueType::kBytes)
      break;
    keyset_.push_back(std::move(value));
  }
  const Bound& bound = seek_.keys.back().cursor_is_upper ? upper_ : lower_;
  if (keyset_.size() < 2 || !bound.inclusive || compare(keyset_[0], bound.value) != graph::Comparison::kEqual)
    keyset_.clear();
}

// A text or point index holds values of one type, and the type of a parameter is known only now.
bool IndexReader::index_holds_matches() const {
  if (seek_.index_kind == graph::IndexKind::kRange) return true;
  const ValueType held = seek_.index_kind == graph::IndexKind::kText ? ValueType::kString : ValueType::kPoint;
  const auto is_held = [held](const Value& value) { return value.type() == held; };
  if (!choices_.empty()) return std::ranges::all_of(choices_[0], is_held);
  return seek_.keys[0].kind != SeekKind::kRange || is_held(lower_.value) || is_held(upper_.value);
}

bool IndexReader::all_match(std::span<const uint64_t> entries) const {
  return sorted_by_word_ && entries.size() > 2 && matches(0, entries.front()) && matches(0, entries.back());
}

// In the order of an index, nearly every entity is on another page. So a range that turns out to be long is read in
// growing portions, each sorted by id. The plan has to allow that order. Returns whether ahead_ has entries.
bool IndexReader::read_ahead_by_id() {
  constexpr uint64_t kLongRange = 16'384, kGrowth = 8, kMostEntries = uint64_t{1} << 23, kEntriesPerCheck = 16'384;
  constexpr uint64_t kBudgetPerEntry = 256;  // an entry takes up to 40 bytes while it is sorted
  if (next_ahead_ < ahead_.size()) return true;
  if (cursor_entries_ < kLongRange || !seek_.any_order || seek_.index_kind != graph::IndexKind::kRange ||
      prefix_.size() == seek_.properties.size() || !context_.reads_one_version())
    return false;
  const uint64_t most =
      std::min({kGrowth * cursor_entries_, kMostEntries, context_.memory().budget() / kBudgetPerEntry});
  ahead_ = std::vector<uint64_t>();
  next_ahead_ = 0;
  if (most < kLongRange || !context_.memory().can_grow(most * kBudgetPerEntry / 4)) return false;
  ahead_.reserve(most);
  for (size_t entries = 1; entries > 0 && ahead_.size() < most; context_.check()) {
    const size_t before = ahead_.size();
    ahead_.resize(std::min(before + kEntriesPerCheck, most));
    entries = cursor_->next(std::span(ahead_).subspan(before));
    ahead_.resize(before + entries);
  }
  if (ahead_.empty()) {
    ahead_.shrink_to_fit();
    return false;
  }
  all_ahead_match_ = all_match(ahead_);
  sort_if_dense(&ahead_);
  return true;
}

size_t IndexReader::read(size_t most, std::vector<uint64_t>* ids) {
  if (reads_candidates_) return read_candidates(most, ids);
  for (size_t entries = 0;; open_next_cursor()) {
    ids->resize(most);
    const bool by_id = !merges_ && read_ahead_by_id();
    if (by_id) {
      entries = std::min(most, ahead_.size() - next_ahead_);
      std::ranges::copy(std::span(ahead_).subspan(next_ahead_, entries), ids->begin());
      next_ahead_ += entries;
    } else if (merges_) {
      entries = read_merged(*ids);
    } else if (cursor_ != nullptr) {
      entries = cursor_->next(*ids);
    }
    cursor_entries_ += entries;
    ids->resize(entries);
    if (by_id ? all_ahead_match_ : all_match(*ids)) return entries;
    for (size_t key = exact_keys_; key < keys_.size(); ++key)
      std::erase_if(*ids, [&](uint64_t id) { return !matches(key, id); });
    if (entries > 0 || !more_) return entries;
  }
}

void IndexReader::open_runs() {
  while (more_) {
    open_next_cursor();
    advance_run({.cursor = std::move(cursor_)});
  }
}

// Puts the run on the heap with its next entry, unless the run has ended.
void IndexReader::advance_run(Run run) {
  if (run.cursor->next({&run.id, 1}) == 0) return;
  run.sort_key.clear();
  for (size_t key = 0;; ++key) {
    for (const EqualSortKey& equal : seek_.equal_sort_keys) {
      if (equal.before != key || choices_[equal.key].size() == 1) continue;
      const bool is_bytes = stored_value_of(equal.key, run.id).type() == ValueType::kBytes;
      run.sort_key.push_back(is_bytes == (equal.descending == seek_.descending) ? '1' : '0');
    }
    if (key == seek_.properties.size()) break;
    const bool sorts = key >= choices_.size() || (seek_.keys[key].kind == SeekKind::kIn && !seek_.merges_list);
    if (sorts) encode_index_key(stored_value_of(key, run.id), &run.sort_key);
  }
  runs_.push_back(std::move(run));
  std::ranges::push_heap(runs_, ComesLater{seek_.descending});
}

size_t IndexReader::read_merged(std::span<uint64_t> out) {
  size_t count = 0;
  while (count < out.size() && !runs_.empty()) {
    std::ranges::pop_heap(runs_, ComesLater{seek_.descending});
    Run first = std::move(runs_.back());
    runs_.pop_back();
    out[count++] = first.id;
    advance_run(std::move(first));
  }
  return count;
}

void IndexReader::open_next_cursor() {
  context_.tick();
  cursor_entries_ = 0;
  prefix_.clear();
  for (size_t key = 0; key < choices_.size() && !has_fewer_entries_than_seeks(); ++key)
    prefix_.push_back(choices_[key][seek_.descending ? choices_[key].size() - 1 - chosen_[key] : chosen_[key]]);
  exact_keys_ = prefix_.size();
  sorted_by_word_ = false;
  if (prefix_.size() < choices_.size() || !has_bounds()) {
    cursor_ = all_with_prefix();
  } else if (const SeekKind kind = seek_.keys.back().kind; kind == SeekKind::kBox || kind == SeekKind::kDistance) {
    cursor_ = points_nearby();
    ++exact_keys_;  // the predicate is a filter above
  } else if (kind == SeekKind::kContains || kind == SeekKind::kEndsWith) {
    cursor_ = graph::substring_candidates(context_.view(), seek_.index, lower_.value.as_string(),
                                          kind == SeekKind::kEndsWith);
  } else {
    cursor_ = within_bounds();
    if (kind == SeekKind::kPrefix) ++exact_keys_;
    sorted_by_word_ = kind == SeekKind::kRange && prefix_.empty() && lower_.value.fits_word() &&
                      upper_.value.fits_word() && context_.reads_one_version();
  }
  size_t key = prefix_.size();
  while (key > 0 && ++chosen_[key - 1] == choices_[key - 1].size()) chosen_[--key] = 0;
  more_ = key > 0;
}

// Whether to check all entries with prefix_, rather than seek each combination of the later keys: those of two long
// lists may far outnumber the entries.
bool IndexReader::has_fewer_entries_than_seeks() const {
  constexpr size_t kFewSeeks = 16;
  if (prefix_.empty() || merges_) return false;
  double seeks = 1;
  for (size_t key = prefix_.size(); key < choices_.size(); ++key) {
    if (chosen_[key] != 0) return false;  // already decided at the first combination
    seeks *= static_cast<double>(choices_[key].size());
  }
  if (seeks <= kFewSeeks) return false;
  const graph::GraphView view = context_.view().unrecorded();
  const auto cursor = view.index_seek(seek_.index, prefix_);
  for (std::array<uint64_t, kFewSeeks> ids{}; seeks > 0; context_.tick()) {
    const size_t entries = cursor->next(ids);
    if (entries == 0) return true;
    seeks -= static_cast<double>(entries);
  }
  return false;
}

std::unique_ptr<graph::NodeCursor> IndexReader::all_with_prefix() const {
  const graph::GraphView& view = context_.view();
  if (prefix_.empty()) return view.index_range(seek_.index, nullptr, nullptr, seek_.descending);
  // Equal entries tie. They have to descend by their ids only if the rows of a fallback do.
  if (!seek_.descending || (prefix_.size() == seek_.properties.size() && seek_.gave_up == kNoSlot))
    return view.index_seek(seek_.index, prefix_);
  const IndexBound lower{prefix_, true}, upper{prefix_, true};
  return view.index_range(seek_.index, &lower, &upper, true);
}

// Behind a cursor (a, b, c) lie the entries (a, b, c...), then (a, > b), and then (> a).
std::unique_ptr<graph::NodeCursor> IndexReader::within_bounds() const {
  if (keyset_.empty()) return between(prefix_, lower_, upper_);
  const bool is_upper = seek_.keys.back().cursor_is_upper;
  std::vector<std::unique_ptr<graph::NodeCursor>> ranges;  // the farthest from the cursor first
  List prefix = prefix_;
  for (size_t i = 0; i < keyset_.size(); ++i) {
    const Bound near{keyset_[i], i + 1 == keyset_.size()}, far = i > 0 ? Bound() : is_upper ? lower_ : upper_;
    ranges.push_back(is_upper ? between(prefix, far, near) : between(prefix, near, far));
    prefix.push_back(keyset_[i]);
  }
  if (is_upper == seek_.descending) std::ranges::reverse(ranges);
  return std::make_unique<ConcatenatedCursor>(std::move(ranges));
}

std::unique_ptr<graph::NodeCursor> IndexReader::between(const List& prefix, const Bound& least,
                                                        const Bound& greatest) const {
  IndexBound lower{prefix, true}, upper{prefix, true};
  for (const auto& [bound, out] : {std::pair(&least, &lower), std::pair(&greatest, &upper)}) {
    // A list or map that equals no stored value is still comparable with some. It has no key, so that end stays open.
    Value value = bound->value.depth() > 0 ? storable_equal(bound->value) : bound->value;
    if (value.is_null()) continue;
    out->values.push_back(std::move(value));
    out->inclusive = bound->inclusive;
  }
  return context_.view().index_range(seek_.index, lower.values.empty() ? nullptr : &lower,
                                     upper.values.empty() ? nullptr : &upper, seek_.descending);
}

// Null: no point can match.
std::unique_ptr<graph::NodeCursor> IndexReader::points_nearby() const {
  const auto boxes = seek_.keys.back().kind == SeekKind::kBox ? boxes_between : boxes_around;
  return graph::area_candidates(context_.view(), seek_.index, boxes(lower_.value, upper_.value));
}

Value IndexReader::stored_value_of(size_t key, uint64_t id) const {
  const graph::PropertyKeyId property = seek_.properties[key].id;
  return nodes_ ? context_.view().node_property(id, property) : context_.view().relationship_property(id, property);
}

bool IndexReader::matches(size_t key, uint64_t id) const {
  const Value v = stored_value_of(key, id);
  if (key < choices_.size()) return std::binary_search(choices_[key].begin(), choices_[key].end(), v, sorts_before);
  const SeekKind kind = seek_.keys[key].kind;
  if (kind == SeekKind::kContains || kind == SeekKind::kEndsWith) {
    if (v.type() != ValueType::kString) return false;
    context_.reads(v.as_string().size());
    return kind == SeekKind::kContains ? find_text(v.as_string(), lower_.value.as_string()) != std::string_view::npos
                                       : v.as_string().ends_with(lower_.value.as_string());
  }
  const auto holds = [&](const Bound& bound, graph::Comparison wanted) {
    if (bound.value.is_null()) return true;
    const graph::Comparison c = compare(v, bound.value);
    return c == wanted || (bound.inclusive && c == graph::Comparison::kEqual);
  };
  return holds(lower_, graph::Comparison::kGreater) && holds(upper_, graph::Comparison::kLess);
}

}  // namespace graft::cypher
