#pragma once

#include "storage/store.h"

namespace graft::storage {

// Fork::edit for a caller that has just read the page. `bytes` is where the page begins now, in the fork's selected
// root. A page that the fork has made is then not looked up a second time.
char* edit_viewed(Fork& fork, TableId table, PageNo no, const char* bytes);

}  // namespace graft::storage
