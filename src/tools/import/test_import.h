#pragma once

// An import from memory into lines of text, for fuzzers.

#include <absl/strings/str_join.h>
#include <gtest/gtest.h>

#include "graph/value/nested_value.h"
#include "tables/bad_input.h"
#include "tables/in_memory.h"
#include "testing/memory_file_system.h"
#include "tools/import/importer.h"
#include "tools/import/plan.h"

namespace graft::tools {

// Keeps each entity as a line of text.
class TextSink final : public ImportSink {
 public:
  Status change_schema(const std::string&) override { return {}; }
  Result<std::shared_ptr<const graph::CatalogData>> catalog() override { return bad_input("no catalog"); }
  Status add(graph::EntityKind entity, ImportBatch* batch, bool) override {
    for (ImportBatch::Row& row : batch->rows) {
      std::map<std::string, std::string> properties;
      for (size_t at = row.first_value; at < row.first_value + row.value_count; ++at) {
        EXPECT_TRUE(is_storable(batch->values[at]));
        properties[(*batch->keys)[batch->value_keys[at]]] = to_text(batch->values[at]);
      }
      row.node = lines.size();
      lines.push_back(absl::StrJoin(batch->names[row.names], ":") +
                      absl::StrJoin(properties, ",", absl::PairFormatter("=")));
      if (entity == graph::EntityKind::kRelationship) lines.back() += fmt::format(" {}->{}", row.start, row.end);
      EXPECT_EQ(valid_utf8_bytes(lines.back()), lines.back().size());
    }
    return {};
  }
  Status finish() override { return {}; }

  std::vector<std::string> lines;
};

inline Result<std::vector<std::string>> imported(env::FileSystem& files, ImportPlan plan, bool continue_on_error) {
  AtOnceRunner pool;
  TextSink sink;
  GRAFT_TRY(Importer(files, pool, sink, {continue_on_error, "bad-rows.csv", nullptr, nullptr}).run(std::move(plan)));
  return sink.lines;
}

// relationships: empty for none.
inline Result<std::vector<std::string>> imported(const std::string& nodes, const std::string& relationships,
                                                 bool continue_on_error = false) {
  MemoryFileSystem files(512, 1 << 20);
  ImportPlan plan;
  for (const bool is_nodes : {true, false}) {
    if (!is_nodes && relationships.empty()) break;
    const std::string path = is_nodes ? "nodes" : "relationships";
    files.put(path, is_nodes ? nodes : relationships);
    GRAFT_TRY_ASSIGN(const TableFormat format, detect_table_format(files, path));
    plan.sources.push_back({.entity = is_nodes ? graph::EntityKind::kNode : graph::EntityKind::kRelationship,
                            .names = {"N"},
                            .paths = {path},
                            .format = format});
  }
  return imported(files, std::move(plan), continue_on_error);
}

inline void expect_printable(const Error& error) {
  EXPECT_FALSE(error.message.empty());
  EXPECT_EQ(error.message, escape_controls_in_lines(error.message));
}

}  // namespace graft::tools
