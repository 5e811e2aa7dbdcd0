#pragma once

#include <cstdint>

namespace graft::cypher {

struct PlannerOptions {
  // For tests, which compare the answers of different plans.
  bool optimise = true;  // false: no indexes, hash joins, multiway joins, or order from an index
  uint32_t shake = 0;    // not 0: a seed; costs are multiplied by random factors, so that any plan may be chosen

  // Parameters may hold nodes and relationships. A client's never do, but those of a nested statement may.
  bool entity_parameters = false;
};

}  // namespace graft::cypher
