#pragma once

#include "tools/client/client.h"

namespace graft::tools {

// Exports and copies from a server hold data and schema only. This prints a warning for each kind of stored statement
// that the source has. Call outside a transaction, because the source may lack or refuse the listings.
void warn_of_stored_statements(Client& source);

}  // namespace graft::tools
