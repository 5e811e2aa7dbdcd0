// Aggregating functions. They ignore nulls. An empty group has count and sum 0, collect an empty list, others null.
#include <algorithm>
#include <cmath>
#include <optional>
#include <vector>

#include "cypher/functions/function_helpers.h"

namespace graft::cypher {
namespace {

using graph::List;
using graph::Value;

// Welford, "Note on a method for calculating corrected sums of squares" (1962).
template <bool of_population>
class StandardDeviation final : public Aggregator {
 public:
  void add(QueryContext&, Arguments args) override {
    if (args[0].is_null()) return;
    double x = number_argument(args[0]), delta = x - mean_;
    ++n_;
    mean_ += delta / static_cast<double>(n_);
    squares_ += delta * (x - mean_);
  }
  Value finish(QueryContext&) override {
    if (n_ == 0) return Value();
    int64_t divisor = of_population ? n_ : n_ - 1;
    return Value::floating(divisor <= 0 ? 0.0 : std::sqrt(squares_ / static_cast<double>(divisor)));
  }

 private:
  int64_t n_ = 0;
  double mean_ = 0, squares_ = 0;
};

template <bool continuous>
class Percentile final : public Aggregator {
 public:
  void add(QueryContext& context, Arguments args) override {
    if (!at_) {
      at_ = number_argument(args[1]);
      if (!(*at_ >= 0 && *at_ <= 1))
        throw_error(ErrorCode::kArgument,
                    "The percentile must be between 0.0 and 1.0, but was " + graph::to_text(args[1]));
    }
    if (args[0].is_null()) return;
    number_argument(args[0]);
    context.memory().charge(sizeof(Value));
    values_.push_back(args[0]);
  }
  Value finish(QueryContext& context) override {
    context.memory().release(values_.size() * sizeof(Value));
    if (values_.empty()) return Value();
    auto n = static_cast<double>(values_.size());
    if (!continuous) {
      auto rank = static_cast<size_t>(std::ceil(*at_ * n));
      return smallest(context, rank == 0 ? 0 : rank - 1);
    }
    double position = *at_ * (n - 1);
    auto low = static_cast<size_t>(position);
    const Value below = smallest(context, low);
    if (low + 1 == values_.size() || position == std::floor(position)) return below;  // stays an integer, as in Neo4j
    const auto behind = values_.begin() + static_cast<ptrdiff_t>(low) + 1;
    double a = below.as_number(), b = std::min_element(behind, values_.end(), Before{context})->as_number();
    return Value::floating(a + (b - a) * (position - std::floor(position)));
  }

 private:
  struct Before {
    QueryContext& context;
    bool operator()(const Value& a, const Value& b) const {
      context.tick();
      return graph::compare_order(a, b) < 0;
    }
  };
  // The value at this position in sorted order. Moves smaller values before it.
  Value smallest(QueryContext& context, size_t place) {
    const auto at = values_.begin() + static_cast<ptrdiff_t>(place);
    std::nth_element(values_.begin(), at, values_.end(), Before{context});
    return *at;
  }

  std::optional<double> at_;
  List values_;
};

template <class A>
std::unique_ptr<Aggregator> make() {
  return std::make_unique<A>();
}

}  // namespace

void add_aggregation_functions(FunctionTable& t) {
  t.aggregation("count(input :: ANY) :: INTEGER", nullptr, "How many values are not null.", AggregateKind::kCount);
  t.aggregation("collect(input :: ANY) :: LIST<ANY>", nullptr, "The values, as a list.", AggregateKind::kCollect);
  t.aggregation("min(input :: ANY) :: ANY", nullptr, "The smallest value.", AggregateKind::kMin);
  t.aggregation("max(input :: ANY) :: ANY", nullptr, "The largest value.", AggregateKind::kMax);
  t.aggregation("sum(input :: NUMBER | DURATION) :: NUMBER | DURATION", nullptr, "The sum of numbers or durations.",
                AggregateKind::kSum);
  t.aggregation("avg(input :: NUMBER | DURATION) :: NUMBER | DURATION", nullptr, "The average of numbers or durations.",
                AggregateKind::kAverage);
  t.aggregation("stDev(input :: NUMBER) :: FLOAT", make<StandardDeviation<false>>,
                "The standard deviation of a sample.");
  t.aggregation("stDevP(input :: NUMBER) :: FLOAT", make<StandardDeviation<true>>,
                "The standard deviation of a population.");
  t.aggregation("percentileCont(input :: NUMBER, percentile :: NUMBER) :: FLOAT", make<Percentile<true>>,
                "A percentile, interpolated between values.", AggregateKind::kAllValues);
  t.aggregation("percentileDisc(input :: NUMBER, percentile :: NUMBER) :: NUMBER", make<Percentile<false>>,
                "A percentile: the nearest value.", AggregateKind::kAllValues);
}

}  // namespace graft::cypher
