#pragma once

#include "tools/follow/batch.h"
#include "tools/follow/statements.h"

namespace graft::tools::follow {

// Writes a batch in phases, so that the order of the changes within the batch does not matter. `run` must use one
// transaction. The same batch can be applied again after a rollback.
Status apply_batch(const Model& model, Batch& batch, const RunStatement& run);

}  // namespace graft::tools::follow
