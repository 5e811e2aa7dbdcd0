#pragma once

#include <functional>
#include <map>

#include "tables/column_survey.h"
#include "tables/row_parser.h"
#include "tools/formats/graph_source.h"

namespace graft::tools {

// Converts and checks the records of a whole graph, as RowParser does the rows of a table. One thread.
class GraphRows {
 public:
  // options: those of the command line, and the graph's path.
  GraphRows(GraphSource& graph, const ImportSource& options) : graph_(graph), options_(options) {}

  // Reads everything once, so that a damaged file is refused before anything is written, and finds the types of
  // texts. Returns warnings.
  Result<std::vector<std::string>> survey();
  // Passes batches of nodes or relationships to `use`. Bad rows appear only in ImportBatch::bad.
  Status read(graph::EntityKind entity, const std::function<Status(ImportBatch)>& use);

 private:
  using Key = std::pair<graph::EntityKind, std::string>;
  struct TextColumn {
    ColumnSurvey survey;
    bool is_id = false;
    ColumnType type;
  };
  class Builder;

  bool is_null(const std::string& text) const;
  const std::string& names_column(graph::EntityKind entity) const;
  Status convert(GraphRecord* record) const;

  GraphSource& graph_;
  const ImportSource& options_;
  std::map<Key, TextColumn> texts_;
  std::map<graph::EntityKind, uint64_t> counts_;
};

}  // namespace graft::tools
