#pragma once

// Reads a whole graph as other products save it: nodes and relationships mixed, with varying keys. Not thread-safe.

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "env/file.h"
#include "graph/value/value.h"
#include "tables/source.h"

namespace graft::tools {

struct GraphRecord {
  struct Text {  // a property whose type the source does not tell
    std::string key, text;
    bool is_id = false;
  };
  graph::EntityKind entity = graph::EntityKind::kNode;
  uint64_t line = 0;
  graph::Value id, start, end;     // the source's own ids, which are not stored
  std::vector<std::string> names;  // labels, or at most one type
  graph::Map properties;
  std::vector<Text> texts;
  std::string problem;  // not empty: the record is malformed
};

class GraphSource {
 public:
  using Visit = std::function<Status(GraphRecord& record)>;

  virtual ~GraphSource() = default;
  // Visits all records from the beginning, in any order, and stops at the first error. May be called again.
  virtual Status read(const Visit& visit) = 0;
  virtual std::set<std::string> warnings() const { return {}; }  // about appearance that read() has left out
  virtual std::set<std::string> losses() const { return {}; }    // the data that read() has left out
  virtual LongDecimals long_decimals() const { return {}; }      // in typed values
  virtual std::string id_property() const { return ""; }         // the property in which nodes keep their ids, if any
};

// Source: graphml.graphdrawing.org, "GraphML Primer". Entities are refused, and nothing outside the file is read.
std::unique_ptr<GraphSource> graphml_source(env::FileSystem& files, const std::string& path,
                                            const std::string& encoding);
// Source: gexf.net, versions 1.1 to 1.3.
std::unique_ptr<GraphSource> gexf_source(env::FileSystem& files, const std::string& path, const std::string& encoding);
// apoc.export.json.all: an object for each node and relationship, in a sequence or an array.
std::unique_ptr<GraphSource> apoc_json_source(env::FileSystem& files, const ImportSource& options);
// Lists of nodes and relationships, as NetworkX, D3, graphology, Cytoscape and APOC write them. Without
// ImportSource::id_key, the conventions of json_node_ids.h apply.
Result<std::unique_ptr<GraphSource>> json_document_source(env::FileSystem& files, const ImportSource& options);
// Reads the table that apoc.export.csv.all writes without the option bulkImport.
std::unique_ptr<GraphSource> apoc_table_source(env::FileSystem& files, const std::string& path,
                                               const std::string& encoding);

}  // namespace graft::tools
