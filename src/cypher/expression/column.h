#pragma once

// The values of one variable or expression in many rows. Values of one simple type are a plain array of words, over
// which loops are tight; anything else is boxed. Each operation accepts every form, so the form never changes a result.
//
// The text of a string's word either outlives the run (pages, the plan), or was computed and belongs to its column.
// Such a word is valid only until that column is cleared, so rows go to another column by the methods here, which copy
// the text.

#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "base/text_arena.h"
#include "graph/read/property_reader.h"
#include "graph/value/value.h"

namespace graft::cypher {

class Column {
 public:
  // Each unboxed form has the same numeric value as its graph::ValueType.
  enum class Form : uint8_t {
    kUnset = static_cast<uint8_t>(graph::ValueType::kNull),
    kBooleans = static_cast<uint8_t>(graph::ValueType::kBoolean),
    kIntegers = static_cast<uint8_t>(graph::ValueType::kInteger),
    kFloats = static_cast<uint8_t>(graph::ValueType::kFloat),
    kStrings = static_cast<uint8_t>(graph::ValueType::kString),  // graph::string_word()
    kNodes = static_cast<uint8_t>(graph::ValueType::kNode),
    kRelationships = static_cast<uint8_t>(graph::ValueType::kRelationship),
    kDates = static_cast<uint8_t>(graph::ValueType::kDate),
    kLocalTimes = static_cast<uint8_t>(graph::ValueType::kLocalTime),
    kLocalDateTimes = static_cast<uint8_t>(graph::ValueType::kLocalDateTime),  // graph::DateTimeWord
    kDateTimes = static_cast<uint8_t>(graph::ValueType::kDateTime),
    kValues = 0xff,
  };
  static Form form_of(graph::ValueType type) { return static_cast<Form>(type); }

  Column() = default;
  Column(const Column& other) { *this = other; }
  Column& operator=(const Column& other);
  Column(Column&&) = default;
  Column& operator=(Column&&) = default;

  Form form() const { return form_; }
  bool has_ids() const { return form_ == Form::kNodes || form_ == Form::kRelationships; }
  // Rows at or beyond size() read as null.
  uint32_t size() const { return static_cast<uint32_t>(form_ == Form::kValues ? values_.size() : words_.size()); }
  void clear() {
    form_ = Form::kUnset;
    words_.clear();
    nulls_.clear();
    values_.clear();
    if (texts_ != nullptr) texts_->clear();
  }

  graph::Value get(uint32_t row) const {
    if (form_ == Form::kValues) return row < values_.size() ? values_[row] : graph::Value();
    if (word_is_null(row)) return {};
    if (form_ == Form::kStrings) return graph::Value::string(graph::word_string(words_[row]));
    return graph::Value::from_word(static_cast<graph::ValueType>(form_), words_[row]);
  }
  // As get(), but may leave null behind, so that the caller is the value's only owner.
  graph::Value take(uint32_t row) { return row < values_.size() ? std::move(values_[row]) : get(row); }
  bool is_null(uint32_t row) const {
    return form_ == Form::kValues ? row >= values_.size() || values_[row].is_null() : word_is_null(row);
  }
  // The id of a node or relationship; kNoId for null. Throws kType for anything else.
  graph::NodeId node(uint32_t row) const {
    return form_ == Form::kNodes && row < words_.size() ? words_[row] : unboxed_id(row, graph::ValueType::kNode);
  }
  graph::RelationshipId relationship(uint32_t row) const {
    const bool plain = form_ == Form::kRelationships && row < words_.size();
    return plain ? words_[row] : unboxed_id(row, graph::ValueType::kRelationship);
  }

  // Clear the column and give it a form, to append to. A null id is kNoId.
  std::vector<uint64_t>& set_ids(Form form);
  std::vector<graph::Value>& set_values();
  // Clears the column and gives it `size` words to fill.
  uint64_t* set_words(Form form, size_t size);
  // ids() requires a column of ids, and values() a column of the form kValues.
  const std::vector<uint64_t>& ids() const { return words_; }
  const std::vector<graph::Value>& values() const { return values_; }
  // A null row holds an arbitrary valid word. nulls() is empty, or has a flag for each row. It is always empty for ids.
  const uint64_t* words() const { return words_.data(); }
  uint64_t* words() { return words_.data(); }
  const std::vector<uint8_t>& nulls() const { return nulls_; }
  std::vector<uint8_t>& nulls() { return nulls_; }
  void push_word(uint64_t word) { words_.push_back(word); }  // only without nulls()
  // Appends the word of a row of `from`, which must have the same form. Only without nulls().
  void push_word(const Column& from, uint32_t row) {
    words_.push_back(from.words_[row]);
    if (from.owns_text()) copy_texts(size() - 1);
  }
  TextArena& texts();  // for computed strings
  bool owns_text() const { return texts_ != nullptr && form_ == Form::kStrings && !texts_->empty(); }
  // For loops that replace the words in place.
  void reinterpret(Form form) { form_ = form; }
  // Rows that are null in `other`, a column of words of the same size, become null here. Not for ids.
  void add_nulls_of(const Column& other);

  // Returns the ids in the given ascending rows of a column of ids. The result may point into *scratch.
  std::span<const uint64_t> ids_at(std::span<const uint32_t> rows, std::vector<uint64_t>* scratch) const;

  // Changes the form to kValues.
  std::vector<graph::Value>& box();
  // Changes to an unboxed form, if all values fit the same one.
  void unbox();
  void resize(uint32_t size);  // new rows are null

  // Sets the value at `row`. Rows between the column's size and `row` become null.
  void set(uint32_t row, graph::Value value);
  // Sets rows[i], which ascend, to row i of `from`.
  void scatter(const Column& from, std::span<const uint32_t> rows);
  // Appends these rows of `from`. `size`: the rows that the batch has already.
  void append(const Column& from, std::span<const uint32_t> rows, uint32_t size);
  void append_range(const Column& from, uint32_t first, uint32_t count, uint32_t size);
  void append_repeated(const Column& from, uint32_t row, uint32_t times, uint32_t size);

 private:
  bool word_is_null(uint32_t row) const {
    if (row >= words_.size()) return true;
    return has_ids() ? words_[row] == graph::kNoId : !nulls_.empty() && nulls_[row] != 0;
  }
  uint64_t unboxed_id(uint32_t row, graph::ValueType type) const;
  void adopt(Form other);  // changes this column to a form that can also hold values of the form `other`
  void set_word(uint32_t row, uint64_t word, bool null);
  void copy_texts(uint32_t first);  // copies the strings that the rows from `first` on point to
  template <class Rows>
  void append_rows(const Column& from, uint32_t count, uint32_t size, Rows row_at);

  Form form_ = Form::kUnset;
  std::vector<uint64_t> words_;
  std::vector<uint8_t> nulls_;
  std::vector<graph::Value> values_;
  std::unique_ptr<TextArena> texts_;  // null until texts() is first called
};

// As graph::compare_order and graph::equivalent, without boxing where the forms are equal.
int compare_cells(const Column& a, uint32_t a_row, const Column& b, uint32_t b_row);
bool equivalent_cells(const Column& a, uint32_t a_row, const Column& b, uint32_t b_row);

// A number that ascends with the order of a column's words. Unequal strings may have the same number.
inline uint64_t order_key(Column::Form form, uint64_t word) {
  constexpr uint64_t kSign = uint64_t{1} << 63, kInfinity = uint64_t{0x7ff} << 52;
  if (form == Column::Form::kStrings) {
    const std::string_view text = graph::word_string(word);
    uint64_t key = 0;
    for (size_t i = 0; i < 8; ++i) key = key << 8 | (i < text.size() ? static_cast<uint8_t>(text[i]) : 0);
    return key;
  }
  if (form == Column::Form::kNodes || form == Column::Form::kRelationships) return word;
  if (form != Column::Form::kFloats) return word ^ kSign;
  const uint64_t magnitude = word & ~kSign;
  if (magnitude > kInfinity) return ~uint64_t{0} - 1;  // NaN is the greatest number
  return (word & kSign) != 0 ? kSign - magnitude : kSign + magnitude;
}

}  // namespace graft::cypher
