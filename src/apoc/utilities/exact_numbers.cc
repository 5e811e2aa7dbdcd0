// apoc.number.exact: decimal arithmetic by the rules of Java's BigDecimal, on OpenSSL's big integers.
#include <absl/strings/numbers.h>
#include <openssl/bn.h>
#include <re2/re2.h>

#include "apoc/functions/helpers.h"
#include "base/utf8.h"

namespace graft::cypher::apoc {
namespace {

constexpr int64_t kMaxExactDigits = 10'000;  // keeps each operation short, since none can be interrupted

// The value is digits / 10^scale.
struct Decimal {
  bool negative = false;
  std::string digits;  // without leading zeros, except for "0"
  int64_t scale = 0;
};

void require_allocated(bool succeeded) {
  if (!succeeded) throw std::bad_alloc();
}

class BigInteger {
 public:
  // The digits of the number, followed by further zeros.
  explicit BigInteger(const Decimal& number, int64_t zeros = 0) {
    const std::string text = (number.negative ? "-" : "") + number.digits + std::string(zeros, '0');
    WorkMeter::steps(text.size());
    require_allocated(BN_dec2bn(&value_, text.c_str()) != 0);
  }
  BigInteger(const BigInteger&) = delete;
  ~BigInteger() { BN_free(value_); }
  BIGNUM* operator*() const { return value_; }

  Decimal scaled(int64_t scale) const {
    const std::unique_ptr<char, void (*)(char*)> text(BN_bn2dec(value_), [](char* p) { OPENSSL_free(p); });
    require_allocated(text != nullptr);
    return {*text == '-', text.get() + (*text == '-' ? 1 : 0), scale};
  }

 private:
  BIGNUM* value_ = nullptr;
};

std::shared_ptr<BN_CTX> big_scratch() {
  std::shared_ptr<BN_CTX> scratch(BN_CTX_new(), BN_CTX_free);
  require_allocated(scratch != nullptr);
  return scratch;
}

Decimal parse_decimal(const Value& value) {
  static const RE2 form(R"(([-+]?)(\d*)\.?(\d*)(?:[eE]([-+]?\d{1,4}))?)");
  const std::string_view text = value.as_string();
  std::string sign, whole, fraction, exponent;
  if (std::ssize(text) > kMaxExactDigits ||
      !RE2::FullMatch({text.data(), text.size()}, form, &sign, &whole, &fraction, &exponent) ||
      (whole + fraction).empty())
    throw_error(ErrorCode::kArgument,
                "'" + abbreviated(text, 100) + "' is not a decimal number of at most 10000 digits");
  return BigInteger({sign == "-", whole + fraction})
      .scaled(std::ssize(fraction) - (exponent.empty() ? 0 : std::stoi(exponent)));
}

std::string plain_text(Decimal number) {
  std::string& text = number.digits;
  if (number.scale < 0 && text != "0") text.append(-number.scale, '0');
  if (number.scale >= std::ssize(text)) text.insert(0, number.scale + 1 - text.size(), '0');
  if (number.scale > 0) text.insert(text.size() - number.scale, 1, '.');
  return (number.negative ? "-" : "") + text;
}

// The arguments precision, in significant digits or 0 for all, and roundingMode.
struct Precision {
  explicit Precision(Arguments args)
      : digits(value_at(args, 0).is_null() ? 0 : args[0].as_integer()), mode(string_at(args, 1, "HALF_UP")) {
    constexpr std::string_view kModes = "UP, DOWN, CEILING, FLOOR, HALF_UP, HALF_DOWN, HALF_EVEN, UNNECESSARY";
    if (digits < 0 || digits > kMaxExactDigits)
      throw_error(ErrorCode::kArgument, "The precision must be from 0 to 10000");
    if (std::ranges::count(split_text(kModes, ", "), mode) == 0)
      throw_error(ErrorCode::kArgument, "The rounding mode must be one of these: " + std::string(kModes));
  }

  Decimal round(Decimal number) const {
    if (digits == 0 || std::ssize(number.digits) <= digits) return number;
    std::string rest = number.digits.substr(digits);
    number.digits.resize(digits);
    number.scale -= std::ssize(rest);
    rest.erase(rest.find_last_not_of('0') + 1);
    if (rest.empty()) return number;
    if (mode == "UNNECESSARY") throw_error(ErrorCode::kArithmetic, "Rounding necessary");
    const bool tie_goes_up = mode == "HALF_UP" || (mode == "HALF_EVEN" && number.digits.back() % 2 == 1);
    const bool up = mode.starts_with("HALF") ? rest > "5" || (rest == "5" && tie_goes_up)
                                             : mode == "UP" || mode == (number.negative ? "FLOOR" : "CEILING");
    const BigInteger sum(number);
    require_allocated(BN_add(*sum, *sum, *BigInteger({number.negative, up ? "1" : "0"})) != 0);
    return round(sum.scaled(number.scale));  // 99 may have become 100
  }

  int64_t digits;
  std::string_view mode;
};

template <int (*operation)(BIGNUM*, const BIGNUM*, const BIGNUM*)>
Decimal exact_sum(const Decimal& a, const Decimal& b, int64_t) {
  const int64_t scale = std::max(a.scale, b.scale);
  const BigInteger sum(a, scale - a.scale);
  require_allocated(operation(*sum, *sum, *BigInteger(b, scale - b.scale)) != 0);
  return sum.scaled(scale);
}

Decimal exact_product(const Decimal& a, const Decimal& b, int64_t) {
  const BigInteger product(a);
  require_allocated(BN_mul(*product, *product, *BigInteger(b), big_scratch().get()) != 0);
  return product.scaled(a.scale + b.scale);
}

Decimal exact_quotient(const Decimal& a, const Decimal& b, int64_t precision) {
  if (b.digits == "0") throw_error(ErrorCode::kArithmetic, "Division by zero");
  if (a.digits == "0") return {false, "0", a.scale - b.scale};
  // A terminating quotient needs fewer than four extra decimal places for each digit of the divisor.
  const int64_t places = precision + 4 * std::ssize(b.digits);
  const BigInteger quotient(b), remainder(b);
  require_allocated(BN_div(*quotient, *remainder, *BigInteger(a, places), *BigInteger(b), big_scratch().get()) != 0);
  Decimal result = quotient.scaled(a.scale - b.scale + places);
  if (BN_is_zero(*remainder) == 0) {
    if (precision == 0) throw_error(ErrorCode::kArithmetic, "Non-terminating decimal expansion: give a precision");
    return {result.negative, result.digits + '1', result.scale + 1};  // so that rounding sees no tie
  }
  for (; result.scale > a.scale - b.scale && result.digits.back() == '0'; --result.scale) result.digits.pop_back();
  return result;
}

template <Decimal (*operation)(const Decimal&, const Decimal&, int64_t precision)>
Value exact(QueryContext&, Arguments args) {
  if (string_at(args, 0, "").empty() || string_at(args, 1, "").empty()) return {};
  const Precision precision(args.subspan(2));
  return Value::string(
      plain_text(precision.round(operation(parse_decimal(args[0]), parse_decimal(args[1]), precision.digits))));
}

Value exact_to_float(QueryContext& context, Arguments args) {
  if (string_at(args, 0, "").empty()) return {};
  return call_function(context, "toFloat",
                       {Value::string(plain_text(Precision(args.subspan(1)).round(parse_decimal(args[0]))))});
}

// APOC cuts the fraction off, whatever the rounding mode.
Value exact_to_integer(QueryContext&, Arguments args) {
  if (string_at(args, 0, "").empty()) return {};
  const std::string text = plain_text(parse_decimal(args[0]));
  int64_t whole = 0;
  if (!absl::SimpleAtoi(text.substr(0, text.find('.')), &whole)) throw_error(ErrorCode::kArithmetic, "long overflow");
  return Value::integer(whole);
}

}  // namespace

void add_exact_number_functions(FunctionTable& table) {
  const std::string two = "(stringA :: STRING, stringB :: STRING",
                    rounded = ", precision = 0 :: INTEGER, roundingMode = HALF_UP :: STRING) :: ";
  add_functions(
      table, "Numeric",
      {{"number.exact.add" + two + ") :: STRING", exact<exact_sum<BN_add>>, "The exact sum of two decimals."},
       {"number.exact.sub" + two + ") :: STRING", exact<exact_sum<BN_sub>>, "The exact difference of two decimals."},
       {"number.exact.mul" + two + rounded + "STRING", exact<exact_product>, "The product of two decimals.", kSeesNull},
       {"number.exact.div" + two + rounded + "STRING", exact<exact_quotient>, "The quotient of two decimals.",
        kSeesNull},
       {"number.exact.toFloat(string :: STRING" + rounded + "FLOAT", exact_to_float, "A decimal as a float.",
        kSeesNull},
       {"number.exact.toInteger(string :: STRING" + rounded + "INTEGER", exact_to_integer,
        "The whole part of a decimal.", kSeesNull},
       {"number.exact.toExact(number :: INTEGER) :: INTEGER", [](QueryContext&, Arguments args) { return args[0]; },
        "The integer itself."}});
}

}  // namespace graft::cypher::apoc
