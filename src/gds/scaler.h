#pragma once

#include <span>

#include "gds/config.h"

namespace graft::cypher::gds {

// The key `scaler`: a name, or a map with `type`.
class Scaler {
 public:
  explicit Scaler(Config& config);
  // Returns the statistics that it has used, by name. NaN stays, and counts for none of them.
  graph::Map scale(std::span<double> values) const;

 private:
  enum class Kind : uint8_t { kNone, kMinMax, kMax, kMean, kLog, kStdScore, kCenter, kL1Norm, kL2Norm };
  Kind kind_ = Kind::kNone;
  double offset_ = 0;  // for kLog
};

}  // namespace graft::cypher::gds
