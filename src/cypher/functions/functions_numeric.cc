// Numeric, logarithmic and trigonometric functions.
#include <cmath>
#include <limits>
#include <numbers>

#include "cypher/functions/decimal.h"
#include "cypher/functions/function_helpers.h"
#include "cypher/functions/kernel.h"
#include "cypher/functions/unicode.h"

namespace graft::cypher {
namespace {

using graph::Value;
using graph::ValueType;

// A function of one float.
template <double (*f)(double)>
Value real(QueryContext&, Arguments args) {
  return args[0].is_null() ? Value() : Value::floating(f(number_argument(args[0])));
}

template <double (*f)(double)>
void add_real(FunctionTable& t, std::string_view signature, std::string_view category, std::string_view description) {
  t.scalar(signature, category, real<f>, description).kernel = [](KernelCall& call) {
    return map_numbers(call, [](double x) { return f(x); });
  };
}

double cotangent(double x) { return 1 / std::tan(x); }
double hyperbolic_cotangent(double x) { return x == 0 ? std::numeric_limits<double>::quiet_NaN() : 1 / std::tanh(x); }
double to_degrees(double x) { return x * 180 / std::numbers::pi; }
double to_radians(double x) { return x / 180 * std::numbers::pi; }
double haversine(double x) { return (1 - std::cos(x)) / 2; }

Value absolute(QueryContext&, Arguments args) {
  if (args[0].is_null()) return Value();
  if (args[0].type() != ValueType::kInteger) return Value::floating(std::fabs(number_argument(args[0])));
  int64_t n = args[0].as_integer();
  if (n == std::numeric_limits<int64_t>::min())
    throw_error(ErrorCode::kArithmetic, "abs() of the smallest integer does not fit into 64 bits");
  return Value::integer(n < 0 ? -n : n);
}

bool absolute_kernel(KernelCall& call) {
  return map_words<double>(call, [](double x) { return std::fabs(x); }) ||
         map_words<int64_t>(call, [&](int64_t n) { return n == INT64_MIN ? call.decline<int64_t>() : std::abs(n); });
}

int64_t sign_of(double x) { return x > 0 ? 1 : x < 0 ? -1 : 0; }
Value sign(QueryContext&, Arguments args) {
  return args[0].is_null() ? Value() : Value::integer(sign_of(number_argument(args[0])));
}
bool sign_kernel(KernelCall& call) {
  return map_numbers(call, [](double x) { return sign_of(x); });
}

Value is_nan(QueryContext&, Arguments args) {
  return args[0].is_null() ? Value() : Value::boolean(std::isnan(number_argument(args[0])));
}

Rounding rounding_mode(std::string_view text) {
  constexpr std::pair<std::string_view, Rounding> kModes[] = {{"UP", Rounding::kUp},
                                                              {"DOWN", Rounding::kDown},
                                                              {"CEILING", Rounding::kCeiling},
                                                              {"FLOOR", Rounding::kFloor},
                                                              {"HALF_UP", Rounding::kHalfUp},
                                                              {"HALF_DOWN", Rounding::kHalfDown},
                                                              {"HALF_EVEN", Rounding::kHalfEven}};
  for (auto [name, mode] : kModes) {
    if (name == text) return mode;
  }
  throw_error(ErrorCode::kArgument, "Unknown rounding mode '" + std::string(text) +
                                        "': use UP, DOWN, CEILING, FLOOR, HALF_UP, HALF_DOWN or HALF_EVEN");
}

double round_to_whole(double x) { return std::floor(x) + (x - std::floor(x) >= 0.5 ? 1.0 : 0.0); }  // halves upward

Value round(QueryContext&, Arguments args) {
  if (any_null(args)) return Value();
  double x = number_argument(args[0]);
  int64_t places = args.size() > 1 ? integer_argument(args[1]) : 0;
  if (places < 0)
    throw_error(ErrorCode::kArgument,
                "The precision of round() must not be negative, but was " + std::to_string(places));
  if (args.size() > 2)
    return Value::floating(
        round_decimal(x, static_cast<int>(std::min<int64_t>(places, 400)), rounding_mode(string_argument(args[2]))));
  if (places == 0) return Value::floating(round_to_whole(x));
  return Value::floating(round_decimal(x, static_cast<int>(std::min<int64_t>(places, 400)), Rounding::kHalfUp));
}

// Far from a half, the error of scaling cannot change the digits; and a quotient of exact numbers is the nearest float.
bool round_kernel(KernelCall& call) {
  static constexpr double kScales[] = {1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10};
  const auto to_places = [&](double x, int64_t places) {
    if (places == 0) return round_to_whole(x);
    if (places < 0 || places >= std::ssize(kScales)) return call.decline<double>();
    const double scaled = std::fabs(x) * kScales[places];
    if (scaled < 0x1p40 && std::fabs(scaled - std::floor(scaled) - 0.5) > 0.01)
      return std::copysign(std::floor(scaled + 0.5) / kScales[places], x);
    return round_decimal(x, static_cast<int>(places), Rounding::kHalfUp);
  };
  return map_numbers(call, [](double x) { return round_to_whole(x); }) || map_numbers<int64_t>(call, to_places);
}

Value arc_tangent2(QueryContext&, Arguments args) {
  return any_null(args) ? Value() : Value::floating(std::atan2(number_argument(args[0]), number_argument(args[1])));
}

Value pi(QueryContext&, Arguments) { return Value::floating(std::numbers::pi); }
Value e(QueryContext&, Arguments) { return Value::floating(std::numbers::e); }
Value random(QueryContext& context, Arguments) {
  return Value::floating(static_cast<double>(context.random() >> 11) * 0x1.0p-53);
}

}  // namespace

void add_numeric_functions(FunctionTable& t) {
  t.scalar("abs(input :: NUMBER) :: NUMBER", "Numeric", absolute, "The absolute value.").kernel = absolute_kernel;
  add_real<std::ceil>(t, "ceil(input :: NUMBER) :: FLOAT", "Numeric", "The smallest whole number not below the input.");
  add_real<std::floor>(t, "floor(input :: NUMBER) :: FLOAT", "Numeric",
                       "The largest whole number not above the input.");
  t.scalar("round(value :: NUMBER, precision = 0 :: INTEGER, mode = HALF_UP :: STRING) :: FLOAT", "Numeric", round,
           "The input rounded to so many decimal places.")
      .kernel = round_kernel;
  t.scalar("sign(input :: NUMBER) :: INTEGER", "Numeric", sign, "-1, 0 or 1.").kernel = sign_kernel;
  t.scalar("isNaN(input :: NUMBER) :: BOOLEAN", "Numeric", is_nan, "True for NaN.");
  t.scalar("rand() :: FLOAT", "Numeric", random, "A random number, 0 <= x < 1.", kDrawsRandom);
  t.scalar("e() :: FLOAT", "Logarithmic", e, "The base of natural logarithms.");
  add_real<std::exp>(t, "exp(input :: NUMBER) :: FLOAT", "Logarithmic", "e to the power of the input.");
  add_real<std::log>(t, "log(input :: NUMBER) :: FLOAT", "Logarithmic", "The natural logarithm.");
  add_real<std::log10>(t, "log10(input :: NUMBER) :: FLOAT", "Logarithmic", "The logarithm to base 10.");
  add_real<std::sqrt>(t, "sqrt(input :: NUMBER) :: FLOAT", "Logarithmic", "The square root.");
  add_real<std::acos>(t, "acos(input :: NUMBER) :: FLOAT", "Trigonometric", "The arc cosine, in radians.");
  add_real<std::asin>(t, "asin(input :: NUMBER) :: FLOAT", "Trigonometric", "The arc sine, in radians.");
  add_real<std::atan>(t, "atan(input :: NUMBER) :: FLOAT", "Trigonometric", "The arc tangent, in radians.");
  t.scalar("atan2(y :: NUMBER, x :: NUMBER) :: FLOAT", "Trigonometric", arc_tangent2,
           "The angle of the point (x, y), in radians.");
  add_real<std::cos>(t, "cos(input :: NUMBER) :: FLOAT", "Trigonometric", "The cosine.");
  add_real<std::cosh>(t, "cosh(input :: NUMBER) :: FLOAT", "Trigonometric", "The hyperbolic cosine.");
  add_real<cotangent>(t, "cot(input :: NUMBER) :: FLOAT", "Trigonometric", "The cotangent.");
  add_real<hyperbolic_cotangent>(t, "coth(input :: NUMBER) :: FLOAT", "Trigonometric", "The hyperbolic cotangent.");
  add_real<to_degrees>(t, "degrees(input :: NUMBER) :: FLOAT", "Trigonometric", "Radians to degrees.");
  add_real<haversine>(t, "haversin(input :: NUMBER) :: FLOAT", "Trigonometric", "Half the versine.");
  t.scalar("pi() :: FLOAT", "Trigonometric", pi, "The number pi.");
  add_real<to_radians>(t, "radians(input :: NUMBER) :: FLOAT", "Trigonometric", "Degrees to radians.");
  add_real<std::sin>(t, "sin(input :: NUMBER) :: FLOAT", "Trigonometric", "The sine.");
  add_real<std::sinh>(t, "sinh(input :: NUMBER) :: FLOAT", "Trigonometric", "The hyperbolic sine.");
  add_real<std::tan>(t, "tan(input :: NUMBER) :: FLOAT", "Trigonometric", "The tangent.");
  add_real<std::tanh>(t, "tanh(input :: NUMBER) :: FLOAT", "Trigonometric", "The hyperbolic tangent.");
}

}  // namespace graft::cypher
