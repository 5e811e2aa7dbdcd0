#pragma once

#include <span>

#include "gds/config.h"

namespace graft::cypher::gds {

// Normalises scores as the configuration key `scaler` asks. Its value is a scaler's name, or a map with `type`.
class Scaler {
 public:
  explicit Scaler(Config& config);
  // Scales the values in place, and returns the statistics used, by name. NaN stays NaN, and is left out of the
  // statistics.
  graph::Map scale(std::span<double> values) const;

 private:
  enum class Kind : uint8_t { kNone, kMinMax, kMax, kMean, kLog, kStdScore, kCenter, kL1Norm, kL2Norm };
  Kind kind_ = Kind::kNone;
  double offset_ = 0;  // for kLog
};

}  // namespace graft::cypher::gds
