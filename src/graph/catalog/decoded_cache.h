#pragma once

namespace graft::graph {

// Empties the process's caches of decoded catalogs and label sets, so that a simulated run begins like the first one.
void forget_decoded_catalogs();

}  // namespace graft::graph
