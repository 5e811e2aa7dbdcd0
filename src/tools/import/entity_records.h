#pragma once

// Decodes the nodes and relationships that a server streams. Thread-safe.

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "tables/row_parser.h"

namespace graft::tools {

const char* entity_statement(graph::EntityKind entity);

// The RECORD messages that entity_statement() returns.
struct EntityRecords {
  std::string bytes;
  std::vector<size_t> sizes;
};

// The values of one key that Graft cannot hold.
struct RefusedValues {
  uint64_t count = 0;
  std::string first;  // describes the first refused value: its entity and the reason
};

struct DecodedEntities {
  ImportBatch batch;                             // with the source's ids, as GraphDigest takes them
  std::map<std::string, RefusedValues> refused;  // the values that were left out of the batch, by property key
  std::set<std::string> zoned_keys;              // the keys that have a date-time in a named zone
};

Result<DecodedEntities> decode_entities(graph::EntityKind entity, const EntityRecords& records);

}  // namespace graft::tools
