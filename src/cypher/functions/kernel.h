#pragma once

// A kernel computes a function for a whole column of unboxed values, stored as words (expression/column.h). A kernel
// returns false if it does not support the argument types, or if a row would fail. The caller then evaluates each row
// with the ordinary function, which defines the results and errors.

#include <bit>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "base/text_arena.h"
#include "graph/read/property_reader.h"
#include "graph/value/value.h"

namespace graft::cypher {

// A null argument is passed as an arbitrary valid word, and the caller discards that row's result.
struct KernelCall {
  struct Argument {
    graph::ValueType type;
    const uint64_t* words;
  };
  std::span<const Argument> arguments;
  std::span<uint64_t> results;
  TextArena& texts;  // owns the result strings, unless they point into the first argument
  graph::ValueType result_type = graph::ValueType::kNull;
  std::vector<uint8_t> nulls;  // empty, or for each row whether its result is null
  bool declined = false;

  // The callback of map_words() returns this for a row that the kernel cannot compute.
  template <class T>
  T decline() {
    declined = true;
    return T();
  }
};

// The encoding of a value of type T in a column's word.
template <class T>
struct Word {
  static constexpr graph::ValueType kType = std::is_same_v<T, int64_t>  ? graph::ValueType::kInteger
                                            : std::is_same_v<T, double> ? graph::ValueType::kFloat
                                                                        : graph::ValueType::kBoolean;
  static T read(uint64_t word) { return std::bit_cast<T>(word); }
  static uint64_t write(KernelCall&, size_t, T value) {
    if constexpr (std::is_same_v<T, bool>) return value ? 1 : 0;
    else return std::bit_cast<uint64_t>(value);
  }
};
template <>
struct Word<std::string_view> {
  static constexpr graph::ValueType kType = graph::ValueType::kString;
  static std::string_view read(uint64_t word) { return graph::word_string(word); }
  static uint64_t write(KernelCall& call, size_t, std::string_view text) {
    return text.size() <= graph::kMaxWordStringBytes ? graph::string_word(text) : call.decline<uint64_t>();
  }
};
template <class T>
struct Word<std::optional<T>> {
  static constexpr graph::ValueType kType = Word<T>::kType;
  static uint64_t write(KernelCall& call, size_t row, const std::optional<T>& value) {
    if (value) return Word<T>::write(call, row, *value);
    call.nulls.resize(call.results.size());
    call.nulls[row] = 1;
    return 0;
  }
};

// Applies function(Types...) to each row. Returns false if the arguments have other types, or if the function declines
// a row.
template <class... Types, class Function>
bool map_words(KernelCall& call, const Function& function) {
  using Result = Word<std::invoke_result_t<Function, Types...>>;
  return [&]<size_t... k>(std::index_sequence<k...>) {
    if (call.arguments.size() != sizeof...(k) || ((call.arguments[k].type != Word<Types>::kType) || ...)) return false;
    const uint64_t* const words[] = {call.arguments[k].words...};
    const std::span<uint64_t> results = call.results;
    for (size_t row = 0; row < results.size(); ++row)
      results[row] = Result::write(call, row, function(Word<Types>::read(words[k][row])...));
    call.result_type = Result::kType;
    return !call.declined;
  }(std::index_sequence_for<Types...>());
}

// Like map_words(), but the first argument may be an integer or a float. The function receives it as a float.
template <class... Others, class Function>
bool map_numbers(KernelCall& call, const Function& function) {
  return map_words<double, Others...>(call, function) ||
         map_words<int64_t, Others...>(
             call, [&](int64_t n, Others... others) { return function(static_cast<double>(n), others...); });
}

}  // namespace graft::cypher
