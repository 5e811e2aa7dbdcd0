#pragma once

// The output of one call of apoc.export.*. The code of a format writes text to an Export, which sends the text to a
// file or returns it as result rows.

#include <map>
#include <optional>

#include "apoc/files/export_file.h"
#include "apoc/procedures/subgraph.h"
#include "cypher/runtime/nested_statement.h"

namespace graft::cypher::apoc {

class Export {
 public:
  // The call's last two arguments must be the file and the options. `source` becomes the result column of that name.
  Export(const ProcedureCall& call, std::string_view format, std::string source);

  void write(std::string_view text) { append(context, text, &text_); }
  void end_row();  // the text is passed on after batchSize rows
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
  std::optional<ExportFile> file_;
  int64_t rows_ = 0;
  std::vector<Row> batches_;
};

// A value as the text of a CSV field or an XML element: JSON for entities, lists, maps and points.
std::string field_text(QueryContext& context, const Value& value);
// Joins the labels of a node. For a relationship, returns its type.
std::string joined_labels(QueryContext& context, const Value& entity, std::string_view separator);
inline int64_t signed_id(const Value& entity) {
  return static_cast<int64_t>(entity.type() == ValueType::kNode ? entity.as_node() : entity.as_relationship());
}
// The properties of the entities with their types, such as long or date[]. A property of several types is a string.
std::map<std::string, std::string> property_types(QueryContext& context, const List& entities);

void write_csv_graph(const Subgraph& graph, Export& out);
void write_csv_rows(NestedStatement& statement, Export& out);
void write_json_graph(const Subgraph& graph, Export& out);
void write_json_rows(NestedStatement& statement, Export& out);
void write_graphml(const Subgraph& graph, Export& out);

}  // namespace graft::cypher::apoc
