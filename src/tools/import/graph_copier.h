#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "tools/export/graph_reader.h"
#include "tools/import/entity_records.h"
#include "tools/import/graph_digest.h"
#include "tools/import/importer.h"
#include "tools/import/tugraph_source.h"

namespace graft::tools {

// Copies a server's graph and schema into a sink, and compares the result with the data received. The server streams
// each entity once, while the thread pool decodes and hashes the entities.
class GraphCopier {
 public:
  // continue_on_error: leaves out the rules and values that Graft cannot hold.
  GraphCopier(Client& source, DirectorySink& sink, env::TaskRunner& pool, bool continue_on_error)
      : source_(source), sink_(sink), pool_(pool), continue_on_error_(continue_on_error) {}

  Result<Importer::Counts> run();  // does not finish the sink
  void print_comparison() const;   // after a run that has succeeded
  // Of a Graft, after such a run. The catalog is null for another source.
  const ExportManifest& source_state() const { return state_; }

 private:
  struct Prepared {
    DecodedEntities entities;
    GraphDigest digest;
  };

  Status read();
  Status read_tugraph();
  Status copy_schema(std::vector<SchemaRule> rules);
  Status copy_entities(graph::EntityKind entity, uint64_t* count);
  Result<Prepared> prepare(graph::EntityKind entity, const EntityRecords& records) const;
  Status load(graph::EntityKind entity, Prepared prepared);
  Status compare();

  Client& source_;
  TuGraphSource tugraph_{source_};  // used only if the source is a TuGraph
  DirectorySink& sink_;
  env::TaskRunner& pool_;
  const bool continue_on_error_;
  ExportManifest state_;
  Importer::Counts counts_;
  std::vector<SchemaRule> rules_;  // the rules that were created in the sink
  GraphDigest sent_;
  IdSpace nodes_;                     // maps the source's node ids to the copy's
  std::vector<uint64_t> source_ids_;  // maps the copy's node ids to the source's
  std::vector<std::string> rules_left_out_;
  std::map<std::string, RefusedValues> values_left_out_;
  std::set<std::string> zoned_keys_;
};

}  // namespace graft::tools
