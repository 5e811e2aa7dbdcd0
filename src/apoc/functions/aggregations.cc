// apoc.agg. All ignore nulls.
#include <cmath>

#include "apoc/functions/helpers.h"
#include "cypher/functions/entities.h"
#include "cypher/runtime/distinct_values.h"

namespace graft::cypher::apoc {
namespace {

// These aggregators charge no memory themselves, because the growth of the statement's heap is measured.

template <bool last>
class FirstOrLast final : public Aggregator {
 public:
  void add(QueryContext&, Arguments args) override {
    if (!args[0].is_null() && (last || value_.is_null())) value_ = args[0];
  }
  Value finish(QueryContext&) override { return value_; }

 private:
  Value value_;
};

class Nth final : public Aggregator {
 public:
  void add(QueryContext&, Arguments args) override {
    if (args[0].is_null()) return;
    const int64_t offset = integer_argument(args[1]);
    if (seen_++ == offset || offset == -1) value_ = args[0];
  }
  Value finish(QueryContext&) override { return value_; }

 private:
  int64_t seen_ = 0;
  Value value_;
};

class Slice final : public Aggregator {
 public:
  void add(QueryContext& context, Arguments args) override {
    if (args[0].is_null()) return;
    const int64_t length = integer_at(args, 2, -1);
    if (seen_++ >= integer_at(args, 1, 0) && (length == -1 || std::ssize(items_) < length))
      push(context, args[0], &items_);
  }
  Value finish(QueryContext&) override { return make_list(std::move(items_)); }

 private:
  int64_t seen_ = 0;
  List items_;
};

template <int sign>  // 1: the greatest
class ExtremeItems final : public Aggregator {
 public:
  void add(QueryContext& context, Arguments args) override {
    if (any_null(args.first(2))) return;
    const int order = value_.is_null() ? 1 : sign * compare_order(args[1], value_);
    if (order > 0) {
      value_ = args[1];
      items_.clear();
    }
    const int64_t limit = integer_at(args, 2, -1);
    if (order >= 0 && (limit < 0 || std::ssize(items_) < limit)) push(context, args[0], &items_);
  }
  Value finish(QueryContext&) override {
    return make_map({{"items", make_list(std::move(items_))}, {"value", value_}});
  }

 private:
  Value value_;
  List items_;
};

// The product stays an integer while all factors are integers and it does not overflow.
class Product final : public Aggregator {
 public:
  void add(QueryContext&, Arguments args) override {
    if (args[0].is_null()) return;
    any_ = true;
    rounded_ *= number_argument(args[0]);
    whole_ = whole_ && args[0].type() == ValueType::kInteger &&
             !__builtin_mul_overflow(exact_, args[0].as_integer(), &exact_);
  }
  Value finish(QueryContext&) override {
    return any_ && whole_ ? Value::integer(exact_) : Value::floating(any_ ? rounded_ : 0);
  }

 private:
  bool any_ = false, whole_ = true;
  int64_t exact_ = 1;
  double rounded_ = 1;
};

class Subgraph final : public Aggregator {
 public:
  void add(QueryContext& context, Arguments args) override {
    for (List pending{args[0]}; !pending.empty();) {
      Value value = std::move(pending.back());
      pending.pop_back();
      if (value.type() == ValueType::kPath) value = path_elements(value.as_path());
      const auto before = std::ssize(pending);
      if (value.type() == ValueType::kList)
        for (const Value& item : value.items()) push(context, item, &pending);
      if (value.type() == ValueType::kMap)
        for (const auto& entry : value.as_map()) push(context, entry.second, &pending);
      std::reverse(pending.begin() + before, pending.end());
      const bool node = value.type() == ValueType::kNode;
      if ((node || value.type() == ValueType::kRelationship) && seen_.insert(value))
        push(context, value, node ? &nodes_ : &relationships_);
    }
  }
  Value finish(QueryContext&) override {
    return Value::map(
        {{"nodes", Value::list(std::move(nodes_))}, {"relationships", Value::list(std::move(relationships_))}});
  }

 private:
  DistinctValues seen_;
  List nodes_, relationships_;
};

// Keeps all numbers, so that the statistics are exact. The results are floats if any input is a float.
class Distribution {
 public:
  void add(QueryContext& context, Arguments args) {
    if (args[0].is_null()) return;
    if (!args[0].is_number()) throw_type("Integer or Float", args[0]);
    whole_ = whole_ && args[0].type() == ValueType::kInteger;
    push(context, args[0], &numbers_);
    if (args.size() > 1) wanted_ = args[1];
    has_wanted_ = args.size() > 1;
  }
  void sort(QueryContext& context) {
    sort_stably(context, &numbers_, [](const Value& a, const Value& b) { return compare_order(a, b) < 0; });
  }

  Value median() const {
    if (numbers_.empty()) return {};
    const double low = numbers_[(numbers_.size() - 1) / 2].as_number(),
                 high = numbers_[numbers_.size() / 2].as_number();
    return Value::floating(low / 2 + high / 2);
  }

  Value percentiles(QueryContext& context) const {
    if (numbers_.empty()) return Value::list(List(6));  // APOC's answer, whatever was asked for
    const Value shares = wanted();
    List out;
    for (const Value& share : items_of(shares)) push(context, percentile(share), &out);
    return Value::list(std::move(out));
  }

  Value statistics(QueryContext& context) const {
    const auto count = static_cast<double>(std::max<size_t>(numbers_.size(), 1));
    double sum = 0, squares = 0;
    for (const Value& number : numbers_) sum += number.as_number();
    for (const Value& number : numbers_) squares += std::pow(number.as_number() - sum / count, 2);
    const auto non_zero = std::ranges::find_if(numbers_, [](const Value& v) { return v.as_number() != 0; });
    MapBuilder out(context);
    out.set("total", count_value(numbers_.size()));
    out.set("min", numbers_.empty() ? Value() : at(0));
    out.set("max", numbers_.empty() ? Value() : at(numbers_.size() - 1));
    out.set("minNonZero", Value::floating(non_zero == numbers_.end() ? 0x1p63 : non_zero->as_number()));
    out.set("mean", Value::floating(sum / count));
    out.set("stdev", Value::floating(std::sqrt(squares / count)));
    const Value shares = numbers_.empty() ? Value() : wanted();
    for (const Value& share : items_of(shares))
      if (!share.is_null()) out.set(graph::to_text(Value::floating(number_argument(share))), percentile(share));
    return out.build();
  }

 private:
  Value at(size_t i) const { return whole_ ? numbers_[i] : Value::floating(numbers_[i].as_number()); }
  Value wanted() const {
    if (has_wanted_) return wanted_;
    List usual;
    for (const double share : {0.5, 0.75, 0.9, 0.95, 0.99}) usual.push_back(Value::floating(share));
    return Value::list(std::move(usual));
  }
  // Uses the nearest-rank method.
  Value percentile(const Value& share) const {
    if (share.is_null()) return {};
    if (!(number_argument(share) >= 0 && share.as_number() <= 1))
      throw_error(ErrorCode::kArgument, "A percentile must be between 0.0 and 1.0, unlike " + graph::to_text(share));
    // One step down, since a product such as 0.07 * 100 comes out a little too large.
    const double rank = std::ceil(std::nextafter(share.as_number() * static_cast<double>(numbers_.size()), 0));
    return at(std::max<size_t>(static_cast<size_t>(rank), 1) - 1);
  }

  List numbers_;
  Value wanted_;
  bool has_wanted_ = false, whole_ = true;
};

enum class Summary : uint8_t { kMedian, kPercentiles, kStatistics };

template <Summary summary>
class Summarize final : public Aggregator {
 public:
  void add(QueryContext& context, Arguments args) override { numbers_.add(context, args); }
  Value finish(QueryContext& context) override {
    numbers_.sort(context);
    if (summary == Summary::kMedian) return numbers_.median();
    return summary == Summary::kPercentiles ? numbers_.percentiles(context) : numbers_.statistics(context);
  }

 private:
  Distribution numbers_;
};

template <class T>
std::unique_ptr<Aggregator> new_aggregator() {
  return std::make_unique<T>();
}

}  // namespace

void add_aggregations(FunctionTable& t) {
  t.aggregation("apoc.agg.first(value :: ANY) :: ANY", new_aggregator<FirstOrLast<false>>, "The first value.");
  t.aggregation("apoc.agg.last(value :: ANY) :: ANY", new_aggregator<FirstOrLast<true>>, "The last value.");
  t.aggregation("apoc.agg.nth(value :: ANY, offset :: INTEGER) :: ANY", new_aggregator<Nth>,
                "The value at an offset; the last for -1.");
  t.aggregation("apoc.agg.slice(value :: ANY, from = 0 :: INTEGER, to = -1 :: INTEGER) :: LIST<ANY>",
                new_aggregator<Slice>, "The values from an offset on; `to` is how many.");
  t.aggregation("apoc.agg.maxItems(item :: ANY, value :: ANY, groupLimit = -1 :: INTEGER) :: ANY",
                new_aggregator<ExtremeItems<1>>, "A map of the greatest value and the items that have it.");
  t.aggregation("apoc.agg.minItems(item :: ANY, value :: ANY, groupLimit = -1 :: INTEGER) :: ANY",
                new_aggregator<ExtremeItems<-1>>, "A map of the least value and the items that have it.");
  t.aggregation("apoc.agg.product(value :: INTEGER | FLOAT) :: INTEGER | FLOAT", new_aggregator<Product>,
                "The product of the numbers.");
  t.aggregation("apoc.agg.graph(path :: ANY) :: MAP", new_aggregator<Subgraph>,
                "A map of the different nodes and relationships in the values.");
  t.aggregation("apoc.agg.median(value :: ANY) :: ANY", new_aggregator<Summarize<Summary::kMedian>>,
                "The median of the numbers.");
  t.aggregation("apoc.agg.percentiles(value :: INTEGER | FLOAT, percentiles = usual :: LIST<FLOAT>) :: LIST<ANY>",
                new_aggregator<Summarize<Summary::kPercentiles>>,
                "Percentiles of the numbers; the usual ones are 0.5, 0.75, 0.9, 0.95 and 0.99.");
  t.aggregation("apoc.agg.statistics(value :: INTEGER | FLOAT, percentiles = usual :: LIST<FLOAT>) :: MAP",
                new_aggregator<Summarize<Summary::kStatistics>>,
                "A map of total, min, minNonZero, max, mean, stdev and percentiles as by apoc.agg.percentiles.");
}

}  // namespace graft::cypher::apoc
