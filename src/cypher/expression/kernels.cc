#include "cypher/expression/kernels.h"

#include <absl/container/fixed_array.h>
#include <absl/container/inlined_vector.h>

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstring>
#include <functional>

#include "cypher/expression/batch.h"
#include "cypher/functions/string_kernels.h"

// A function is compiled for each instruction set, with everything that it calls, and the loader picks one. Sanitizers
// are not ready at that time.
#if defined(__x86_64__) && !defined(__clang__) && !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)
#define GRAFT_VECTORISED [[gnu::target_clones("avx2", "default"), gnu::flatten]]
#else
#define GRAFT_VECTORISED
#endif

namespace graft::cypher {

namespace {

using Form = Column::Form;

template <class T>
T word_as(uint64_t word) {
  if constexpr (std::is_same_v<T, std::string_view>) return graph::word_string(word);
  else return std::bit_cast<T>(word);
}

// left[i] := operation(left[i], right[i]), on words that hold a T.
template <class T, class Operation>
void combine_words(uint64_t* __restrict left, const uint64_t* __restrict right, size_t count, Operation operation) {
  for (size_t i = 0; i < count; ++i) {
    const auto result = operation(word_as<T>(left[i]), word_as<T>(right[i]));
    if constexpr (std::is_same_v<decltype(result), const bool>) left[i] = result ? 1 : 0;
    else left[i] = std::bit_cast<uint64_t>(result);
  }
}

template <class T>
void compare_as(ExprKind kind, uint64_t* left, const uint64_t* right, size_t count) {
  switch (kind) {
    case ExprKind::kEqual: return combine_words<T>(left, right, count, std::equal_to<T>());
    case ExprKind::kNotEqual: return combine_words<T>(left, right, count, std::not_equal_to<T>());
    case ExprKind::kLess: return combine_words<T>(left, right, count, std::less<T>());
    case ExprKind::kLessEqual: return combine_words<T>(left, right, count, std::less_equal<T>());
    case ExprKind::kGreater: return combine_words<T>(left, right, count, std::greater<T>());
    default: return combine_words<T>(left, right, count, std::greater_equal<T>());
  }
}

GRAFT_VECTORISED void compare_numbers(ExprKind kind, bool floats, uint64_t* left, const uint64_t* right, size_t count) {
  if (floats) compare_as<double>(kind, left, right, count);
  else compare_as<int64_t>(kind, left, right, count);
}

// Whether all integers lie in [-2^bits, 2^bits).
GRAFT_VECTORISED bool all_within(int bits, const uint64_t* words, size_t count) {
  uint64_t beyond = 0;
  for (size_t i = 0; i < count; ++i) beyond |= words[i] + (uint64_t{1} << bits);
  return beyond >> (bits + 1) == 0;
}

GRAFT_VECTORISED void integers_to_floats(uint64_t* words, size_t count) {
  if (!all_within(31, words, count)) {
    for (size_t i = 0; i < count; ++i) words[i] = std::bit_cast<uint64_t>(double(word_as<int64_t>(words[i])));
    return;
  }
  // Before AVX-512, only 32-bit integers are converted several at a time.
  for (size_t i = 0; i < count; ++i) words[i] = std::bit_cast<uint64_t>(double(static_cast<int32_t>(words[i])));
}

void make_floats(Column* column) {
  if (column->form() == Form::kIntegers) integers_to_floats(column->words(), column->size());
  column->reinterpret(Form::kFloats);
}

GRAFT_VECTORISED void compute_floats(ExprKind kind, uint64_t* left, const uint64_t* right, size_t count) {
  switch (kind) {
    case ExprKind::kAdd: return combine_words<double>(left, right, count, std::plus<>());
    case ExprKind::kSubtract: return combine_words<double>(left, right, count, std::minus<>());
    case ExprKind::kMultiply: return combine_words<double>(left, right, count, std::multiplies<>());
    case ExprKind::kDivide: return combine_words<double>(left, right, count, std::divides<>());
    case ExprKind::kPower:
      return combine_words<double>(left, right, count, [](double a, double b) { return std::pow(a, b); });
    default: return combine_words<double>(left, right, count, [](double a, double b) { return std::fmod(a, b); });
  }
}

bool products_fit(const uint64_t* left, const uint64_t* right, size_t count) {
  if (all_within(31, left, count) && all_within(31, right, count)) return true;
  bool overflow = false;
  int64_t product = 0;
  for (size_t i = 0; i < count; ++i)
    overflow |= __builtin_mul_overflow(word_as<int64_t>(left[i]), word_as<int64_t>(right[i]), &product);
  return !overflow;
}

// Gives the nulls a divisor that cannot fail.
bool has_divisors(Column* divisors) {
  for (size_t i = 0; i < divisors->nulls().size(); ++i) {
    if (divisors->nulls()[i] != 0) divisors->words()[i] = 1;
  }
  bool zero = false;
  for (size_t i = 0; i < divisors->size(); ++i) zero |= divisors->words()[i] == 0;
  return !zero;
}

// Dividing floats is several times faster, and the whole part of the quotient is exact for such small numbers.
int64_t small_quotient(int64_t a, int64_t b) {
  return static_cast<int32_t>(double(static_cast<int32_t>(a)) / double(static_cast<int32_t>(b)));
}

GRAFT_VECTORISED void compute_integers(ExprKind kind, uint64_t* left, const uint64_t* right, size_t count) {
  const bool divides = kind == ExprKind::kDivide || kind == ExprKind::kModulo;
  if (divides && all_within(30, left, count) && all_within(30, right, count)) {
    return combine_words<int64_t>(left, right, count, [kind](int64_t a, int64_t b) {
      const int64_t quotient = small_quotient(a, b);
      return kind == ExprKind::kDivide ? quotient : a - quotient * b;
    });
  }
  switch (kind) {
    case ExprKind::kAdd: return combine_words<int64_t>(left, right, count, std::plus<>());
    case ExprKind::kSubtract: return combine_words<int64_t>(left, right, count, std::minus<>());
    case ExprKind::kMultiply: return combine_words<int64_t>(left, right, count, std::multiplies<>());
    case ExprKind::kDivide: return combine_words<int64_t>(left, right, count, std::divides<>());
    default: return combine_words<int64_t>(left, right, count, std::modulus<>());
  }
}

bool integers_cannot_fail(ExprKind kind, const Column& left, Column* right) {
  if (kind == ExprKind::kMultiply) return products_fit(left.words(), right->words(), left.size());
  if (!all_within(61, left.words(), left.size())) return false;
  if (kind == ExprKind::kDivide || kind == ExprKind::kModulo) return has_divisors(right);
  return all_within(61, right->words(), left.size());
}

bool holds_numbers(const Column& column) { return column.form() == Form::kIntegers || column.form() == Form::kFloats; }

bool compute_numbers(ExprKind kind, Column* left, Column* right) {
  if (!holds_numbers(*left) || !holds_numbers(*right)) return false;
  if (left->form() == Form::kIntegers && right->form() == Form::kIntegers && kind != ExprKind::kPower) {
    if (!integers_cannot_fail(kind, *left, right)) return false;
    compute_integers(kind, left->words(), right->words(), left->size());
  } else {
    make_floats(left);
    make_floats(right);
    compute_floats(kind, left->words(), right->words(), left->size());
  }
  left->add_nulls_of(*right);
  return true;
}

template <class Test>
bool test_strings(Column* left, const Column& right, Test test) {
  if (left->form() != Form::kStrings || right.form() != Form::kStrings) return false;
  combine_words<std::string_view>(left->words(), right.words(), left->size(), test);
  left->reinterpret(Form::kBooleans);
  left->add_nulls_of(right);
  return true;
}

// Tests the part's first and last character at eight places at once. The library's search is slower on short texts: it
// calls a function for each occurrence of the first character.
bool short_text_contains(std::string_view text, std::string_view part) {
  if (part.empty() || part.size() > text.size()) return part.empty();
  const auto found_in = [&](size_t begin, size_t end) {
    for (size_t at = begin; at < end; ++at) {
      if (text[at] == part.front() && std::memcmp(text.data() + at, part.data(), part.size()) == 0) return true;
    }
    return false;
  };
  const size_t places = text.size() - part.size() + 1;
  if (places < 8) return found_in(0, places);
  constexpr uint64_t kOnes = 0x0101010101010101;
  const uint64_t firsts = kOnes * static_cast<uint8_t>(part.front()), lasts = kOnes * static_cast<uint8_t>(part.back());
  for (size_t next = 0; next < places; next += 8) {
    const size_t at = std::min(next, places - 8);
    uint64_t here = 0, there = 0;
    std::memcpy(&here, text.data() + at, 8);
    std::memcpy(&there, text.data() + at + part.size() - 1, 8);
    const uint64_t differences = (here ^ firsts) | (there ^ lasts);
    const bool has_zero_byte = ((differences - kOnes) & ~differences & (kOnes << 7)) != 0;
    if (has_zero_byte && found_in(at, at + 8)) return true;
  }
  return false;
}

bool compare_ids(ExprKind kind, Column* left, const Column& right) {
  for (size_t i = 0; i < left->size(); ++i) {
    // Null (kNoId) and the ids of virtual entities would compare as negative numbers.
    if (static_cast<int64_t>(left->words()[i] | right.words()[i]) < 0) return false;
  }
  compare_numbers(kind, false, left->words(), right.words(), left->size());
  return true;
}

// Integers and floats are compared by exact value, and only integers of up to 53 bits convert to floats exactly.
bool make_comparable(Column* left, Column* right) {
  if (left->form() == right->form()) return left->form() != Form::kValues && left->form() != Form::kUnset;
  if (!holds_numbers(*left) || !holds_numbers(*right)) return false;
  Column* const integers = left->form() == Form::kIntegers ? left : right;
  if (!all_within(53, integers->words(), integers->size())) return false;
  make_floats(integers);
  return true;
}

}  // namespace

bool compute_words(ExprKind kind, Column* left, Column* right) {
  using Text = std::string_view;
  switch (kind) {
    case ExprKind::kAdd: return compute_numbers(kind, left, right) || run_kernel(add_strings_kernel, left, {right, 1});
    case ExprKind::kConcat: return run_kernel(concatenate_kernel, left, {right, 1});
    case ExprKind::kPower:
    case ExprKind::kSubtract:
    case ExprKind::kMultiply:
    case ExprKind::kDivide:
    case ExprKind::kModulo: return compute_numbers(kind, left, right);
    case ExprKind::kStartsWith: return test_strings(left, *right, [](Text a, Text b) { return a.starts_with(b); });
    case ExprKind::kEndsWith: return test_strings(left, *right, [](Text a, Text b) { return a.ends_with(b); });
    case ExprKind::kContains:
      return test_strings(left, *right, [](Text a, Text b) { return short_text_contains(a, b); });
    default: return false;
  }
}

bool compare_words(ExprKind kind, Column* left, Column* right) {
  if (!make_comparable(left, right)) return false;
  if (left->has_ids()) {
    if (!compare_ids(kind, left, *right)) return false;
  } else if (left->form() == Form::kStrings) {
    compare_as<std::string_view>(kind, left->words(), right->words(), left->size());
  } else {
    compare_numbers(kind, left->form() == Form::kFloats, left->words(), right->words(), left->size());
  }
  left->reinterpret(Form::kBooleans);
  left->add_nulls_of(*right);
  return true;
}

bool negate_words(Column* column) {
  const std::span<uint64_t> words(column->words(), holds_numbers(*column) ? column->size() : 0);
  const bool floats = column->form() == Form::kFloats;
  if (words.empty() || (!floats && !all_within(61, words.data(), words.size()))) return false;
  for (uint64_t& word : words) word = floats ? word ^ uint64_t{1} << 63 : -word;
  return true;
}

bool run_kernel(Kernel kernel, Column* left, std::span<const Column> others) {
  absl::InlinedVector<KernelCall::Argument, 4> arguments;
  const auto add = [&](const Column& column) {
    arguments.push_back({static_cast<graph::ValueType>(column.form()), column.words()});
    return column.form() != Form::kValues && column.form() != Form::kUnset && !column.has_ids();
  };
  if (!add(*left) || !std::ranges::all_of(others, add)) return false;
  constexpr size_t kMaxTextBytes = size_t{2} << 20;  // a chain of operators leaves all its steps there
  if (left->texts().most_bytes() > kMaxTextBytes) return false;
  for (const Column& other : others) GRAFT_CHECK(other.size() >= left->size());
  absl::FixedArray<uint64_t, kBatchRows> results(left->size());
  KernelCall call{.arguments = arguments, .results = results, .texts = left->texts()};
  if (!kernel(call)) return false;
  std::copy_n(results.data(), results.size(), left->words());
  left->reinterpret(Column::form_of(call.result_type));
  for (const Column& other : others) left->add_nulls_of(other);
  if (!call.nulls.empty()) left->nulls().resize(call.nulls.size());
  for (size_t i = 0; i < call.nulls.size(); ++i) left->nulls()[i] |= call.nulls[i];
  return true;
}

// Without a branch on the outcome, which the processor could not predict.
size_t keep_true_rows(const Column& booleans, std::span<uint32_t> rows) {
  const uint64_t* const words = booleans.words();
  const uint8_t* const nulls = booleans.nulls().data();
  size_t kept = 0;
  if (booleans.nulls().empty()) {
    for (size_t i = 0; i < rows.size(); ++i) {
      rows[kept] = rows[i];
      kept += words[i];
    }
    return kept;
  }
  for (size_t i = 0; i < rows.size(); ++i) {
    rows[kept] = rows[i];
    kept += words[i] & (nulls[i] ^ 1u);
  }
  return kept;
}

}  // namespace graft::cypher
