#include "cypher/expression/column.h"

#include <algorithm>

#include "cypher/functions/foreign_entities.h"
#include "cypher/runtime/query_context.h"

namespace graft::cypher {

using graph::Value;
using graph::ValueType;

namespace {

// Foreign entities stay boxed, so that no column of ids leads to the pages of the wrong graph.
bool can_be_unboxed(const Value& value) { return value.fits_word() && !graph::is_foreign(value); }

Column::Form form_for(const Value& value) {
  return can_be_unboxed(value) ? Column::form_of(value.type()) : Column::Form::kValues;
}

}  // namespace

Column& Column::operator=(const Column& other) {
  if (this == &other) return *this;
  clear();
  form_ = other.form_;
  words_ = other.words_;
  nulls_ = other.nulls_;
  values_ = other.values_;
  if (other.owns_text()) copy_texts(0);
  return *this;
}

TextArena& Column::texts() {
  if (texts_ == nullptr) texts_ = std::make_unique<TextArena>();
  return *texts_;
}

void Column::copy_texts(uint32_t first) {
  TextArena& arena = texts();
  uint64_t last = 0, copy = 0;  // repeats of one source row are adjacent, and share one copy
  for (uint64_t& word : std::span(words_).subspan(first)) {
    if (word != last) copy = graph::string_word(arena.copy(graph::word_string(last = word)));
    word = copy;
  }
}

uint64_t Column::unboxed_id(uint32_t row, ValueType type) const {
  const Value value = get(row);
  if (value.is_null()) return graph::kNoId;
  if (value.type() != type) throw_type(type == ValueType::kNode ? "Node" : "Relationship", value);
  require_own(value.word());
  return value.word();
}

std::vector<uint64_t>& Column::set_ids(Form form) {
  clear();
  form_ = form;
  return words_;
}

std::vector<Value>& Column::set_values() {
  clear();
  form_ = Form::kValues;
  return values_;
}

uint64_t* Column::set_words(Form form, size_t size) {
  form_ = form;
  nulls_.clear();
  values_.clear();
  if (texts_ != nullptr) texts_->clear();
  words_.resize(size);
  return words_.data();
}

void Column::add_nulls_of(const Column& other) {
  if (other.nulls_.empty()) return;
  nulls_.resize(words_.size());
  for (size_t i = 0; i < nulls_.size(); ++i) nulls_[i] |= other.nulls_[i];
}

std::span<const uint64_t> Column::ids_at(std::span<const uint32_t> rows, std::vector<uint64_t>* scratch) const {
  if (rows.empty()) return {};
  const size_t stored = words_.size();
  if (rows.back() < stored && rows.back() - rows.front() + 1 == rows.size())
    return {words() + rows.front(), rows.size()};
  if (scratch->size() < rows.size()) scratch->resize(rows.size());
  uint64_t* const out = scratch->data();
  const uint64_t* const ids = words();
  for (size_t i = 0; i < rows.size(); ++i) out[i] = rows[i] < stored ? ids[rows[i]] : graph::kNoId;
  return {out, rows.size()};
}

std::vector<Value>& Column::box() {
  if (form_ == Form::kValues) return values_;
  std::vector<Value> values = std::move(values_);
  values.resize(words_.size());
  for (uint32_t i = 0; i < values.size(); ++i) values[i] = get(i);
  return set_values() = std::move(values);
}

void Column::unbox() {
  if (form_ != Form::kValues) return;
  Form form = Form::kUnset;
  for (const Value& value : values_) {
    if (value.is_null()) continue;
    if (!can_be_unboxed(value) || (form != Form::kUnset && form != form_for(value))) return;
    form = form_for(value);
  }
  if (form == Form::kUnset) return;
  form_ = form;
  words_.resize(values_.size());
  for (uint32_t i = 0; i < words_.size(); ++i) set_word(i, values_[i].word(), values_[i].is_null());
  values_.clear();
}

void Column::resize(uint32_t size) {
  if (form_ == Form::kUnset) return;
  if (form_ == Form::kValues) return values_.resize(size);
  if (has_ids()) return words_.resize(size, graph::kNoId);
  if (size > words_.size()) nulls_.resize(words_.size());
  if (size > words_.size() || !nulls_.empty()) nulls_.resize(size, 1);
  words_.resize(size);
}

void Column::adopt(Form other) {
  if (form_ == Form::kUnset) form_ = other;
  if (other != Form::kUnset && other != form_) box();
}

inline void Column::set_word(uint32_t row, uint64_t word, bool null) {
  words_[row] = !null ? word : has_ids() ? graph::kNoId : 0;
  if (null && !has_ids()) nulls_.resize(words_.size());
  if (!nulls_.empty()) nulls_[row] = null ? 1 : 0;
}

void Column::set(uint32_t row, Value value) {
  adopt(form_for(value));
  if (form_ == Form::kUnset) return;
  if (form_ == Form::kValues) {
    if (row >= values_.size()) values_.resize(row + 1);
    values_[row] = std::move(value);
    return;
  }
  if (row == words_.size() && nulls_.empty()) words_.push_back(0);
  else if (row >= words_.size()) resize(row + 1);
  set_word(row, value.word(), value.is_null());
}

void Column::scatter(const Column& from, std::span<const uint32_t> rows) {
  if (rows.empty()) return;
  adopt(from.form_);
  if (rows.back() >= size()) resize(rows.back() + 1);
  if (form_ == Form::kValues) {
    for (uint32_t i = 0; i < rows.size(); ++i) values_[rows[i]] = from.get(i);
  } else if (form_ != Form::kUnset) {
    const bool copies = from.owns_text();
    for (uint32_t i = 0; i < rows.size(); ++i) {
      const bool null = from.word_is_null(i);
      const uint64_t word = null ? 0 : from.words_[i];
      set_word(rows[i], copies ? graph::string_word(texts().copy(graph::word_string(word))) : word, null);
    }
  }
}

template <class Rows>
void Column::append_rows(const Column& from, uint32_t count, uint32_t size, Rows row_at) {
  adopt(from.form_);
  resize(size);
  if (form_ == Form::kUnset) return;
  if (form_ == Form::kValues) {
    // No exact reserve: repeated appends would copy the vector each time.
    for (uint32_t i = 0; i < count; ++i) values_.push_back(from.get(row_at(i)));
    return;
  }
  words_.resize(size + count);
  if (!nulls_.empty()) nulls_.resize(words_.size());
  uint64_t* const out = words_.data() + size;
  const uint64_t* const in = from.words_.data();
  const size_t stored = from.words_.size();
  const uint8_t* const nulls = from.nulls_.empty() ? nullptr : from.nulls_.data();
  for (uint32_t i = 0; i < count; ++i) {
    const uint32_t row = row_at(i);
    if (row < stored && (nulls == nullptr || nulls[row] == 0)) [[likely]]
      out[i] = in[row];
    else set_word(size + i, 0, true);
  }
  if (from.owns_text()) copy_texts(size);
}

void Column::append(const Column& from, std::span<const uint32_t> rows, uint32_t size) {
  append_rows(from, static_cast<uint32_t>(rows.size()), size, [rows](uint32_t i) { return rows[i]; });
}

void Column::append_range(const Column& from, uint32_t first, uint32_t count, uint32_t size) {
  const bool plain = (form_ == from.form_ || form_ == Form::kUnset) && size == words_.size() && nulls_.empty() &&
                     from.nulls_.empty() && count > 0 && size_t{first} + count <= from.words_.size();
  if (!plain) return append_rows(from, count, size, [first](uint32_t i) { return first + i; });
  form_ = from.form_;
  words_.insert(words_.end(), from.words() + first, from.words() + first + count);
  if (from.owns_text()) copy_texts(size);
}

void Column::append_repeated(const Column& from, uint32_t row, uint32_t times, uint32_t size) {
  append_rows(from, times, size, [row](uint32_t) { return row; });
}

int compare_cells(const Column& a, uint32_t a_row, const Column& b, uint32_t b_row) {
  const bool a_null = a.is_null(a_row), b_null = b.is_null(b_row);
  if (a_null || b_null) return static_cast<int>(a_null) - static_cast<int>(b_null);
  if (a.form() != b.form()) return compare_order(a.get(a_row), b.get(b_row));
  if (a.form() == Column::Form::kValues) return compare_order(a.values()[a_row], b.values()[b_row]);
  const uint64_t left = a.words()[a_row], right = b.words()[b_row];
  if (a.form() == Column::Form::kStrings)
    return std::clamp(graph::word_string(left).compare(graph::word_string(right)), -1, 1);
  const uint64_t left_key = order_key(a.form(), left), right_key = order_key(a.form(), right);
  return static_cast<int>(left_key > right_key) - static_cast<int>(left_key < right_key);
}

bool equivalent_cells(const Column& a, uint32_t a_row, const Column& b, uint32_t b_row) {
  if (a.is_null(a_row) || b.is_null(b_row)) return a.is_null(a_row) == b.is_null(b_row);
  if (a.form() != b.form()) return equivalent(a.get(a_row), b.get(b_row));
  if (a.form() == Column::Form::kValues) return equivalent(a.values()[a_row], b.values()[b_row]);
  const uint64_t left = a.words()[a_row], right = b.words()[b_row];
  if (left == right) return true;
  if (a.form() == Column::Form::kStrings) return graph::word_string(left) == graph::word_string(right);
  return order_key(a.form(), left) == order_key(a.form(), right);
}

}  // namespace graft::cypher
