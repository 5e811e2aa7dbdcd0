#include "replication/members/format.h"

// The upgrade tests compile this file once more, to simulate the next version.
#ifndef GRAFT_FORMATS_AHEAD
#define GRAFT_FORMATS_AHEAD 0
#endif

namespace graft::replication {

const FormatVersion kNewestFormat = 10 + GRAFT_FORMATS_AHEAD;

}  // namespace graft::replication
