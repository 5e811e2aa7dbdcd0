#include <absl/strings/ascii.h>
#include <re2/re2.h>

#include "tables/bad_input.h"
#include "tables/graph_format.h"
#include "tables/json_text.h"
#include "tables/table.h"
#include "tables/text_blocks.h"

namespace graft::tools {
namespace {

bool is_networkx_edge_list(std::string_view start) {
  static const RE2 kFirstEdge(R"re(^(?:#[^\r\n]*[\r\n]+)*(?:[^\r\n\t{",;|]+ \{\}|)re"
                              R"re((?:[^\r\n\t{",;|]+[ \t,;|]){2}\{'[^\r\n]*': [^\r\n]*\})[ \t]*(?:[\r\n]|$))re",
                              RE2::Latin1);
  return RE2::PartialMatch({start.data(), start.size()}, kFirstEdge);
}

// An object with only nodes, or with only edges, is a table.
bool has_nodes_and_edges(std::string_view start) {
  static const RE2 kNodes(R"("nodes"\s*:)", RE2::Latin1), kEdges(R"re("(?:links|edges|elements)"\s*:)re", RE2::Latin1);
  const re2::StringPiece text(start.data(), start.size());
  return RE2::PartialMatch(text, kNodes) && RE2::PartialMatch(text, kEdges);
}

}  // namespace

Result<TableFormat> detect_table_format(env::FileSystem& files, const std::string& path, bool is_table,
                                        const std::string& encoding) {
  std::string name = absl::AsciiStrToLower(path);
  GRAFT_TRY_ASSIGN(const auto file, files.open(path, env::OpenMode::kRead));
  GRAFT_TRY_ASSIGN(const uint64_t size, file->size());
  std::string magic(5, '\0');  // a byte of Thrift follows, which no text has
  if (size >= magic.size()) GRAFT_TRY(file->read_at(0, magic.data(), magic.size()));
  if (magic == "PAR1\x15" || name.ends_with(".parquet")) return TableFormat::kParquet;

  GRAFT_TRY_ASSIGN(TextBlocks text, TextBlocks::open(files, path, 0, encoding));
  GRAFT_TRY_ASSIGN(const std::string_view start, text.peek());
  const GraphFormat* graph = find_graph_format(start);
  if (graph != nullptr && graph->kind == GraphFormat::Kind::kJsonDocument && !has_nodes_and_edges(start))
    graph = nullptr;
  if (graph != nullptr && (!is_table || graph->kind == GraphFormat::Kind::kApocTable))
    return bad_input("{} is {}: {}", path, graph->name, graph->remedy);
  if (json_layout(start) != JsonLayout::kNone) return TableFormat::kJsonLines;
  if (is_networkx_edge_list(start)) return TableFormat::kNetworkxEdges;
  const std::string tag = absl::AsciiStrToLower(std::string(start.substr(0, 16)));
  for (const char* markup : {"<?xml", "<!doctype", "<html"})
    if (tag.starts_with(markup)) return bad_input("{} is XML or HTML, not CSV, JSON or Parquet", path);
  if (name.ends_with(".gz") || name.ends_with(".zst") || name.ends_with(".zip")) name.erase(name.rfind('.'));
  const bool json = name.ends_with(".jsonl") || name.ends_with(".ndjson") || name.ends_with(".json");
  return json ? TableFormat::kJsonLines : TableFormat::kCsv;
}

}  // namespace graft::tools
