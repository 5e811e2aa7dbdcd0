#pragma once

#include "base/checksum.h"
#include "tools/import/tugraph_schema.h"

namespace graft::tools {

// Reads one graph of a running TuGraph label by label, and presents it in the form in which a Neo4j sends a graph.
class TuGraphSource {
 public:
  explicit TuGraphSource(Client& client) : client_(client) {}

  // Must be called first. `losses` gets a line for each field whose values or type cannot be copied exactly.
  Result<std::vector<SchemaRule>> read_schema(std::vector<std::string>* losses);
  Result<uint64_t> count(graph::EntityKind entity);
  // The records have the columns of entity_statement().
  Status read(graph::EntityKind entity, const RecordHandler& on_record);
  // TuGraph has neither transactions nor bookmarks over Bolt, so only a second reading reveals a concurrent write.
  Status check_unchanged();

 private:
  struct Scan {
    graph::EntityKind entity;
    std::string label, match, columns;
    std::vector<graph::SchemaField> fields;         // the columns that follow the ids
    std::vector<graph::SchemaField> entity_fields;  // if there are any, a last column has the whole entity
    Sum128 received;
  };
  Status plan_scan(TuGraphLabel* label, std::vector<std::string>* losses);
  static Status translate(const Scan& scan, std::string_view record, std::string* translated);

  Client& client_;
  std::vector<Scan> scans_;
  std::vector<std::string> definitions_;
};

}  // namespace graft::tools
