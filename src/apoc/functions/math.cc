// apoc.math, apoc.scoring and apoc.bitwise.
#include <absl/strings/ascii.h>

#include <cmath>
#include <limits>

#include "apoc/functions/helpers.h"
#include "base/utf8.h"

namespace graft::cypher::apoc {
namespace {

double sigmoid_of(double x) { return 1 / (1 + std::exp(-x)); }

template <double (*f)(double)>
Value of_number(QueryContext&, Arguments args) {
  return Value::floating(f(args[0].as_number()));
}
template <int64_t value>
Value integer_constant(QueryContext&, Arguments) {
  return Value::integer(value);
}
Value max_double(QueryContext&, Arguments) { return Value::floating(std::numeric_limits<double>::max()); }
Value min_double(QueryContext&, Arguments) { return Value::floating(std::numeric_limits<double>::denorm_min()); }

Value bitwise_op(QueryContext&, Arguments args) {
  const std::string op = absl::AsciiStrToLower(abbreviated(args[1].as_string(), 40));
  if (op.empty()) return {};
  const auto a = static_cast<uint64_t>(args[0].as_integer()), b = static_cast<uint64_t>(args[2].as_integer());
  const auto result = [](uint64_t bits) { return Value::integer(static_cast<int64_t>(bits)); };
  if (op == "&" || op == "and") return result(a & b);
  if (op == "|" || op == "or") return result(a | b);
  if (op == "^" || op == "xor") return result(a ^ b);
  if (op == "~" || op == "not") return result(~a);
  if (op == "<<" || op == "left shift") return result(a << b % 64);
  if (op == ">>" || op == "right shift") return Value::integer(args[0].as_integer() >> b % 64);
  if (op == ">>>" || op == "unsigned right shift") return result(a >> b % 64);
  throw_error(ErrorCode::kArgument, "'" + op + "' is not one of the operators &, |, ^, ~, <<, >> and >>>");
}

double sigmoid_prime_of(double x) { return sigmoid_of(x) * (1 - sigmoid_of(x)); }
double sinh_of(double x) { return std::sinh(x); }
double cosh_of(double x) { return std::cosh(x); }
double tanh_of(double x) { return std::tanh(x); }
double sech_of(double x) { return 1 / std::cosh(x); }

template <double (*f)(double)>
Value reciprocal_of(QueryContext&, Arguments args) {
  return args[0].as_number() == 0 ? Value() : Value::floating(1 / f(args[0].as_number()));
}

Value existence_score(QueryContext&, Arguments args) {
  return Value::floating(args[1].as_boolean() ? args[0].as_number() : 0);
}

Value pareto_score(QueryContext&, Arguments args) {
  if (args[3].as_integer() < args[0].as_integer()) return Value::floating(0);
  return Value::floating(args[2].as_number() *
                         (1 - std::exp(-std::log(5.0) / args[1].as_number() * args[3].as_number())));
}

}  // namespace

void add_math_functions(FunctionTable& table) {
  add_functions(table, "Numeric",
                {{"math.sigmoid(value :: FLOAT) :: FLOAT", of_number<sigmoid_of>, "The logistic function."},
                 {"math.sigmoidPrime(value :: FLOAT) :: FLOAT", of_number<sigmoid_prime_of>,
                  "The derivative of the logistic function."},
                 {"math.sinh(value :: FLOAT) :: FLOAT", of_number<sinh_of>, "The hyperbolic sine."},
                 {"math.cosh(value :: FLOAT) :: FLOAT", of_number<cosh_of>, "The hyperbolic cosine."},
                 {"math.tanh(value :: FLOAT) :: FLOAT", of_number<tanh_of>, "The hyperbolic tangent."},
                 {"math.coth(value :: FLOAT) :: FLOAT", reciprocal_of<tanh_of>, "The hyperbolic cotangent."},
                 {"math.csch(value :: FLOAT) :: FLOAT", reciprocal_of<sinh_of>, "The hyperbolic cosecant."},
                 {"math.sech(value :: FLOAT) :: FLOAT", of_number<sech_of>, "The hyperbolic secant."},
                 {"scoring.existence(score :: INTEGER, exists :: BOOLEAN) :: FLOAT", existence_score,
                  "The score if the condition holds, or else 0."},
                 {"scoring.pareto(minimumThreshold :: INTEGER, eightyPercentValue :: INTEGER, maximumValue :: INTEGER, "
                  "score :: INTEGER) :: FLOAT",
                  pareto_score, "A score on a curve that reaches 80 % of its maximum at the given value."},
                 {"math.maxLong() :: INTEGER", integer_constant<INT64_MAX>, "The greatest integer."},
                 {"math.minLong() :: INTEGER", integer_constant<INT64_MIN>, "The least integer."},
                 {"math.maxInt() :: INTEGER", integer_constant<INT32_MAX>, "The greatest integer of 32 bits."},
                 {"math.minInt() :: INTEGER", integer_constant<INT32_MIN>, "The least integer of 32 bits."},
                 {"math.maxByte() :: INTEGER", integer_constant<INT8_MAX>, "The greatest integer of 8 bits."},
                 {"math.minByte() :: INTEGER", integer_constant<INT8_MIN>, "The least integer of 8 bits."},
                 {"math.maxDouble() :: FLOAT", max_double, "The greatest finite float."},
                 {"math.minDouble() :: FLOAT", min_double, "The least positive float."},
                 {"bitwise.op(a :: INTEGER, operator :: STRING, b :: INTEGER) :: INTEGER", bitwise_op,
                  "Two integers combined by &, |, ^, <<, >> or >>>; ~ inverts the first."}});
}

}  // namespace graft::cypher::apoc
