#pragma once

#include "storage/store.h"

namespace graft::storage {

// Puts a fork on top of a newer version than the one it was made from: it reads as before, and can be appended behind
// `head`. The caller must already have made the changes between the two in the fork as well. This holds for the
// selected root; all others become those of the head. Views and readers of the fork become invalid. Takes time in
// proportion to the difference between the fork and the head.
void rebase(Fork& fork, VersionRef head);

}  // namespace graft::storage
