#pragma once

#include <set>
#include <string>
#include <vector>

#include "cypher/query.h"

namespace graft::server {

struct AdvisedIndex {
  std::string create_statement;
  std::set<std::string> queries;
  uint64_t scanned = 0, kept = 0;
};

// Suggests missing indexes, ordered by the number of scanned rows that each would have saved. `view` must be
// unrestricted.
std::vector<AdvisedIndex> advise_indexes(const graph::GraphView& view,
                                         const std::vector<cypher::ScanTallies::Tally>& tallies);

}  // namespace graft::server
