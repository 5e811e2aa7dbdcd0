#pragma once

// The output of one call of apoc.export.*. The code of a format writes text to an Export, which sends the text to a
// file or returns it as result rows.

#include <list>
#include <map>
#include <optional>

#include "apoc/files/contents.h"
#include "apoc/files/export_file.h"
#include "apoc/files/exported_graph.h"
#include "cypher/runtime/nested_statement.h"
#include "graph/value/made_entities.h"

namespace graft::cypher::apoc {

class Export {
 public:
  // The call's last two arguments must be the file and the options. `source` becomes the result column of that name.
  Export(const ProcedureCall& call, std::string_view format, std::string source);

  void write(std::string_view text);
  void end_row();  // streamed CSV gets a result row for each batchSize rows
  std::string take_text() { return std::exchange(text_, {}); }  // removes the streamed text written so far
  // Tells the client of data that a reader would misread. Each `problem`, a literal, is reported once.
  void warn(std::string_view problem, std::string_view example);
  // Adds an entity and its properties to the totals. Any other value counts as one property.
  void count(const Value& value);
  // Sends further text to another file. For the file name g.csv and the part "nodes", that file is g.nodes.csv.
  void begin_file(std::string_view part);
  bool streams() const { return file_name_.empty(); }
  std::vector<Row> finish();  // returns the procedure's rows, which have kProgressColumns

  QueryContext& context;
  const ApocConfig config;
  const int64_t batch_size = config.integer("batchSize", 20'000);
  uint64_t nodes = 0, relationships = 0, properties = 0;

 private:
  void flush(bool ends_file);
  Row progress(bool done, const Value& data) const;

  const std::string format_, source_, compression_ = config.text("compression", "NONE");
  const bool has_batches_ = format_ == "csv";  // APOC returns the other formats in one row
  const env::Duration begun_ = context.monotonic();
  std::string file_name_, part_, text_;
  std::list<ExportFile> files_;                 // published together, so that a failure mixes no old and new parts
  std::optional<StreamCompressor> compressor_;  // of the last file, while that file is open
  std::set<std::string_view> warned_;
  int64_t rows_ = 0;
  std::vector<Row> batches_;
};

// A value as the text of a CSV field or an XML element: JSON for entities, lists, maps and points.
std::string field_text(QueryContext& context, const Value& value);
// Joins the labels of a node. For a relationship, returns its type.
std::string joined_labels(QueryContext& context, const Value& entity, std::string_view separator);
inline int64_t signed_id(const Value& entity) { return static_cast<int64_t>(graph::entity_id(entity)); }
std::string exported_type(const Value& value);
// The properties of the entities with their types, such as long or date[]. A property of several types is a string.
std::map<std::string, std::string> property_types(QueryContext& context, const EntitySequence& entities);
inline bool is_empty_list(const Value& value) { return value.type() == ValueType::kList && value.list_size() == 0; }

void write_csv_graph(const ExportedGraph& graph, Export& out);
void write_csv_rows(NestedStatement& statement, Export& out);
void write_json_graph(const ExportedGraph& graph, Export& out);
void write_json_rows(NestedStatement& statement, Export& out);
void write_graphml(const ExportedGraph& graph, Export& out);

}  // namespace graft::cypher::apoc
