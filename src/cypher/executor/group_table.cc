#include "cypher/executor/group_table.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <cstring>

#include "base/checksum.h"

namespace graft::cypher {

using graph::Value;

namespace {

constexpr uint32_t kRowsPerProbe = 128;  // hashed and prefetched together
constexpr size_t kEntriesInCache = size_t{1} << 13;

constexpr uint64_t kGoldenRatio = 0x9E3779B97F4A7C15;
constexpr size_t kOutlinedBytes = 16;

template <class Word>
uint64_t load_at(const char* at) {
  Word word = 0;
  std::memcpy(&word, at, sizeof(word));
  return word;
}

// With the length, it tells strings of up to kOutlinedBytes apart.
inline GroupTable::Outline outline_of(std::string_view text) {
  const char* const at = text.data();
  const size_t size = text.size();
  if (size >= 8) return {load_at<uint64_t>(at), load_at<uint64_t>(at + size - 8)};
  if (size >= 4) return {load_at<uint32_t>(at), load_at<uint32_t>(at + size - 4)};
  if (size == 0) return {0, 0};
  return {load_at<uint8_t>(at) << 8 | load_at<uint8_t>(at + size / 2), load_at<uint8_t>(at + size - 1)};
}

inline uint64_t string_code(std::string_view text) {
  if (text.size() > kOutlinedBytes) return checksum64(text);
  const auto [begin, end] = outline_of(text);
  return std::rotl((begin + text.size()) * kGoldenRatio, 32) + end;
}

inline bool same_strings(uint64_t word, uint64_t other, const GroupTable::Outline& others_outline) {
  const std::string_view text = graph::word_string(word);
  if (text.size() != graph::word_string(other).size() || outline_of(text) != others_outline) return false;
  return text.size() <= kOutlinedBytes || text == graph::word_string(other);
}

// Equivalent values get the same code in every form of column. That of null is the word of a null id.
inline uint64_t word_code(Column::Form form, uint64_t word) {
  if (form == Column::Form::kStrings) return string_code(graph::word_string(word));
  if (form != Column::Form::kFloats) return word;
  const auto number = std::bit_cast<double>(word);
  if (std::isnan(number)) return 0;
  const bool whole = number >= -0x1p63 && number < 0x1p63 && double(static_cast<int64_t>(number)) == number;
  return whole ? static_cast<uint64_t>(static_cast<int64_t>(number)) : word;
}

uint64_t cell_code(const Column& column, uint32_t row) {
  if (column.is_null(row)) return graph::kNoId;
  if (column.form() != Column::Form::kValues) return word_code(column.form(), column.words()[row]);
  const Value& value = column.values()[row];
  if (value.type() == graph::ValueType::kString && value.as_string().size() <= kOutlinedBytes)
    return string_code(value.as_string());
  return value.fits_word() ? word_code(Column::form_of(value.type()), value.word()) : hash_equivalent(value);
}

// Whether equal words are the only equivalent ones.
bool words_identify(const Column& column) {
  using enum Column::Form;
  const Column::Form form = column.form();
  return form != kValues && form != kUnset && form != kStrings && form != kFloats && column.nulls().empty();
}

void hash_rows(GroupTable::Keys keys, uint32_t first, uint32_t count, uint64_t* hashes) {
  const auto mix = [](uint64_t hash, uint64_t code) { return (hash ^ hash >> 32 ^ code ^ code >> 32) * kGoldenRatio; };
  std::fill_n(hashes, count, 0);
  for (const Column& column : keys) {
    if (words_identify(column)) {
      for (uint32_t i = 0; i < count; ++i) hashes[i] = mix(hashes[i], column.words()[first + i]);
    } else if (column.form() == Column::Form::kStrings && column.nulls().empty()) {
      uint64_t last = 0, code = word_code(column.form(), last);  // rows of one entity follow one another
      for (uint32_t i = 0; i < count; ++i) {
        if (const uint64_t word = column.words()[first + i]; word != last) code = word_code(column.form(), last = word);
        hashes[i] = mix(hashes[i], code);
      }
    } else {
      for (uint32_t i = 0; i < count; ++i) hashes[i] = mix(hashes[i], cell_code(column, first + i));
    }
  }
}

}  // namespace

void GroupTable::hash(Keys keys, uint32_t count, uint64_t* hashes) { hash_rows(keys, 0, count, hashes); }

void GroupTable::release() {
  entries_ = std::vector<Entry>();
  clear();
}

void GroupTable::clear() {
  // A table that is used again mostly gets as many groups again.
  if (entries_.size() > 16 * size_t{size_} + 64) entries_ = std::vector<Entry>();
  std::fill(entries_.begin(), entries_.end(), Entry());
  size_ = 0;
  keys_.clear();
  outlines_.clear();
  held_.clear();
  memory_.reset();
}

std::vector<Column> GroupTable::take_keys() {
  std::vector<Column> keys = std::move(keys_);
  clear();
  return keys;
}

// missing(entry's position, hash, row) returns the group.
template <class Same, class Missing>
void GroupTable::probe(const uint64_t* hashes, uint32_t first, uint32_t count, uint32_t* groups, const Same& same,
                       const Missing& missing) const {
  const Entry* const entries = entries_.data();
  const size_t mask = entries_.size() - 1;
  const int shift = shift_;
  for (uint32_t i = 0; i < count && mask >= kEntriesInCache; ++i)
    __builtin_prefetch(entries + (hashes[i] >> 32 >> shift));
  for (uint32_t i = 0, row = first; i < count; ++i, ++row) {
    const auto hash = static_cast<uint32_t>(hashes[i] >> 32);
    size_t at = hash >> shift;
    while (entries[at].group != kNone && !(entries[at].hash == hash && same(entries[at].group, row)))
      at = (at + 1) & mask;
    groups[row] = entries[at].group != kNone ? entries[at].group : missing(at, hash, row);
  }
}

bool GroupTable::has_plain_words(Keys keys) const {
  for (size_t k = 0; k < keys.size(); ++k) {
    const bool words =
        keys[k].form() != Column::Form::kValues && keys[k].form() != Column::Form::kUnset && keys[k].nulls().empty();
    if (keys[k].form() != keys_[k].form() || !keys_[k].nulls().empty() || !words) return false;
  }
  return true;
}

template <class Missing>
void GroupTable::look_up(Keys keys, uint32_t first, uint32_t count, uint32_t* groups, const Missing& missing) const {
  std::array<uint64_t, kRowsPerProbe> hashes;
  hash_rows(keys, first, count, hashes.data());
  const bool plain = has_plain_words(keys);
  if (plain && keys.size() == 1 && words_identify(keys[0])) {
    const uint64_t* const words = keys[0].words();
    const Column& stored = keys_[0];
    for (uint32_t i = 0; i < count && entries_.size() > kEntriesInCache; ++i)
      __builtin_prefetch(&entries_[hashes[i] >> 32 >> shift_]);
    for (uint32_t i = 0; i < count && entries_.size() > kEntriesInCache; ++i) {  // the key is a cache miss of its own
      const uint32_t group = entries_[hashes[i] >> 32 >> shift_].group;
      __builtin_prefetch(stored.words() + (group == kNone ? 0 : group));
    }
    const auto same = [&](uint32_t group, uint32_t row) { return stored.words()[group] == words[row]; };
    probe(hashes.data(), first, count, groups, same, missing);
  } else if (plain && keys.size() == 1 && keys[0].form() == Column::Form::kStrings) {
    const uint64_t* const words = keys[0].words();
    const Column& stored = keys_[0];
    const std::vector<Outline>& outlines = outlines_[0];
    const auto same = [&](uint32_t group, uint32_t row) {
      const uint64_t word = stored.words()[group];
      return words[row] == word || same_strings(words[row], word, outlines[group]);
    };
    probe(hashes.data(), first, count, groups, same, missing);
  } else if (plain) {
    const auto same = [&](uint32_t group, uint32_t row) {
      for (size_t k = 0; k < keys.size(); ++k) {
        const uint64_t word = keys[k].words()[row], stored = keys_[k].words()[group];
        if (word == stored) continue;
        const Column::Form form = keys[k].form();
        if (form == Column::Form::kStrings ? !same_strings(word, stored, outlines_[k][group])
                                           : order_key(form, word) != order_key(form, stored))
          return false;
      }
      return true;
    };
    probe(hashes.data(), first, count, groups, same, missing);
  } else {
    const auto same = [&](uint32_t group, uint32_t row) {
      for (size_t k = 0; k < keys.size(); ++k) {
        if (!equivalent_cells(keys_[k], group, keys[k], row)) return false;
      }
      return true;
    };
    probe(hashes.data(), first, count, groups, same, missing);
  }
}

void GroupTable::find(Keys keys, uint32_t count, uint32_t* groups) const {
  if (size_ == 0) return static_cast<void>(std::fill_n(groups, count, kNone));
  for (uint32_t first = 0; first < count; first += kRowsPerProbe) {
    QueryContext::tick();
    look_up(keys, first, std::min(kRowsPerProbe, count - first), groups,
            [](size_t, uint32_t, uint32_t) { return kNone; });
  }
}

void GroupTable::find_or_add(Keys keys, uint32_t count, uint32_t* groups) {
  keys_.resize(keys.size());
  outlines_.resize(keys.size());
  for (uint32_t first = 0; first < count; first += kRowsPerProbe) {
    QueryContext::tick();
    const uint32_t rows = std::min(kRowsPerProbe, count - first), before = size_;
    reserve(size_t{size_} + rows);
    const bool plain = has_plain_words(keys);
    size_t bytes = 0;
    // While all keys are known, the branches of look_up() are predicted, and it does less.
    const bool by_hashes = is_growing_ && plain && std::ranges::all_of(keys, words_identify);
    if (!by_hashes || !add_by_hashes(keys, first, rows, groups)) {
      look_up(keys, first, rows, groups, [&](size_t at, uint32_t hash, uint32_t row) {
        bytes += add_key(keys, row, plain);
        entries_[at] = {hash, size_};
        return size_++;
      });
    }
    is_growing_ = size_ > before;
    memory_.charge(bytes + (size_ - before) * (3 * sizeof(Entry) + keys.size() * sizeof(uint64_t)));
  }
}

// Takes equal hashes for equal keys, and compares the keys afterwards, column by column. So no branch depends on
// whether a key is new, and the cache misses of the stored keys overlap. Returns false, and changes nothing, if two
// keys share a hash.
bool GroupTable::add_by_hashes(Keys keys, uint32_t first, uint32_t count, uint32_t* groups) {
  std::array<uint64_t, kRowsPerProbe> hashes;
  std::array<uint32_t, kRowsPerProbe> new_rows, new_places;
  hash_rows(keys, first, count, hashes.data());
  Entry* const entries = entries_.data();
  const size_t mask = entries_.size() - 1;
  const int shift = shift_;
  for (uint32_t i = 0; i < count && mask >= kEntriesInCache; ++i)
    __builtin_prefetch(entries + (hashes[i] >> 32 >> shift));
  const uint32_t before = size_;
  uint32_t added = 0;
  for (uint32_t i = 0; i < count; ++i) {
    const auto hash = static_cast<uint32_t>(hashes[i] >> 32);
    size_t at = hash >> shift;
    while (std::min(entries[at].hash ^ hash, entries[at].group ^ kNone) != 0) at = (at + 1) & mask;
    const uint32_t group = std::min(entries[at].group, before + added);  // kNone is greater
    entries[at] = {hash, group};
    groups[first + i] = group;
    new_rows[added] = first + i;
    new_places[added] = static_cast<uint32_t>(at);
    added += group == before + added ? 1 : 0;
  }
  uint64_t differences = 0;
  for (size_t k = 0; k < keys.size(); ++k) {
    if (added > 0) keys_[k].append(keys[k], std::span(new_rows).first(added), before);
    const uint64_t *const stored = keys_[k].words(), *const words = keys[k].words();
    for (uint32_t row = first; row < first + count; ++row) differences |= stored[groups[row]] ^ words[row];
  }
  if (differences != 0) {
    for (const uint32_t at : std::span(new_places).first(added)) entries[at] = Entry();
    for (Column& stored : keys_) stored.resize(before);
    return false;
  }
  size_ += added;
  return true;
}

// Returns the bytes beyond a word for each column.
inline size_t GroupTable::add_key(Keys keys, uint32_t row, bool plain) {
  size_t bytes = 0;
  for (size_t k = 0; k < keys.size(); ++k) {
    if (plain) keys_[k].push_word(keys[k], row);
    else keys_[k].append_repeated(keys[k], row, 1, size_);
    if (keys_[k].form() == Column::Form::kStrings) {
      outlines_[k].resize(size_);  // the column may have been unset
      outlines_[k].push_back(outline_of(graph::word_string(keys_[k].words()[size_])));
      bytes += sizeof(Outline) + (keys[k].owns_text() ? graph::word_string(keys_[k].words()[size_]).size() : 0);
    }
    if (keys_[k].form() == Column::Form::kValues) bytes += sizeof(uint64_t) + held_.add(keys_[k].values().back());
  }
  return bytes;
}

void GroupTable::reserve(size_t groups) {
  if (2 * groups <= entries_.size()) return;
  if (groups >= size_t{1} << 30) throw_error(ErrorCode::kQueryMemory, "The query has more than a billion groups");
  std::vector<Entry> old = std::exchange(entries_, std::vector<Entry>(std::bit_ceil(2 * groups)));
  shift_ = 32 - std::countr_zero(entries_.size());
  const size_t mask = entries_.size() - 1;
  size_t used = 0;
  for (const Entry entry : old) {  // without a branch, which a half-full table would mispredict half of the time
    old[used] = entry;
    used += entry.group != kNone ? 1 : 0;
  }
  for (size_t i = 0; i < used; ++i) {
    if (i % kRowsPerProbe == 0) QueryContext::tick();
    size_t at = old[i].hash >> shift_;
    while (entries_[at].group != kNone) at = (at + 1) & mask;
    entries_[at] = old[i];
  }
}

}  // namespace graft::cypher
