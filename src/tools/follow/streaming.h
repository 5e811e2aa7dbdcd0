#pragma once

#include "tools/follow/position.h"
#include "tools/follow/source.h"

namespace graft::tools::follow {

enum class Interruption : uint8_t {
  kCatalogChanged,   // the model is out of date
  kNeedsComparison,  // the stream cannot bring the graph up to date
};

using ReadModel = std::function<Result<Model>()>;

// Applies the slot's transactions from the stored position on, and prints the lag now and then.
Result<Interruption> stream_changes(Source& source, const Model& model, PositionStore& store,
                                    const std::string& scratch, const ReadModel& read_model);

}  // namespace graft::tools::follow
