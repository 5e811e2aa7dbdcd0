#pragma once

// For a file of relationships that no convention links: finds the options that would declare its ends.

#include <array>

#include "tables/conventions.h"
#include "tools/import/known_nodes.h"
#include "tools/relational/table_links.h"

namespace graft::tools {

struct EndProposal {
  size_t column = 0;
  EndNodes nodes;
  LinkCounts counts;
  bool is_exact = false;  // the names leave no doubt
};
using EndProposals = std::array<EndProposal, 2>;

// Returns the pairs of columns and unique keys that find nodes, the best first. A key in `ends` is settled, and so are
// the columns if the source has ends. Reads the file and the nodes.
Result<std::vector<EndProposals>> propose_ends(env::FileSystem& files, KnownNodes& known, const ImportSource& source,
                                               const std::array<KnownEnd, 2>& ends);

// The file's --relationships and --ends for a shell, as they are or as proposed.
std::string options_of_ends(const ImportSource& source);
std::string options_of_ends(const ImportSource& source, const EndProposals& ends);

}  // namespace graft::tools
