#include "gds/scaler.h"

#include <algorithm>
#include <cmath>
#include <limits>

#include "base/work_meter.h"

namespace graft::cypher::gds {

Scaler::Scaler(Config& config) {
  const Names names{"NONE", "MINMAX", "MAX", "MEAN", "LOG", "STDSCORE", "CENTER", "L1NORM", "L2NORM"};
  const Value given = config.any("scaler");
  if (given.type() != ValueType::kMap) {
    kind_ = static_cast<Kind>(config.choice("scaler", names));
    return;
  }
  Config inner(given);
  kind_ = static_cast<Kind>(inner.choice("type", names));
  if (kind_ == Kind::kLog) offset_ = inner.number("offset", 0);
  inner.finish();
}

graph::Map Scaler::scale(std::span<double> values) const {
  if (kind_ == Kind::kNone) return {};
  const auto sum_of = [&](const auto& term) {
    WorkMeter::steps(values.size());
    double sum = 0;
    for (const double x : values) sum += std::isnan(x) ? 0 : term(x);
    return sum;
  };
  double low = std::numeric_limits<double>::quiet_NaN(), high = low;
  for (const double x : values) {
    low = std::fmin(low, x);
    high = std::fmax(high, x);
  }
  const double count = sum_of([](double) { return 1.0; }), mean = sum_of([](double x) { return x; }) / count;
  const auto rescale = [&](double origin, double unit, std::initializer_list<std::pair<const char*, double>> used) {
    for (double& x : values) x = unit < 1e-15 && !std::isnan(x) ? 0 : (x - origin) / unit;
    graph::Map statistics;
    for (const auto& [name, value] : used) statistics.emplace_back(name, Value::floating(value));
    return statistics;
  };
  switch (kind_) {
    case Kind::kMinMax: return rescale(low, high - low, {{"min", low}, {"max", high}});
    case Kind::kMax: return rescale(0, std::max(high, -low), {{"absMax", std::max(high, -low)}});
    case Kind::kMean: return rescale(mean, high - low, {{"min", low}, {"avg", mean}, {"max", high}});
    case Kind::kStdScore: {
      const double deviation = std::sqrt(sum_of([&](double x) { return (x - mean) * (x - mean); }) / count);
      return rescale(mean, deviation, {{"avg", mean}, {"std", deviation}});
    }
    case Kind::kCenter: return rescale(mean, 1, {{"avg", mean}});
    case Kind::kL1Norm: return rescale(0, sum_of([](double x) { return std::abs(x); }), {});
    case Kind::kL2Norm: return rescale(0, std::sqrt(sum_of([](double x) { return x * x; })), {});
    default:
      for (double& x : values) x = std::log(x + offset_);
      return {};
  }
}

}  // namespace graft::cypher::gds
