#pragma once

// GRAFT_DCHECK(condition) states an invariant that is too costly to check in production. Sanitizer and debug builds
// evaluate the condition; release builds only compile it.

#include "base/check.h"

#ifdef NDEBUG
#define GRAFT_DCHECK(condition) GRAFT_CHECK(true || (condition))
#else
#define GRAFT_DCHECK(condition) GRAFT_CHECK(condition)
#endif
