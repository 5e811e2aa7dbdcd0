#include "tables/graph_format.h"

#include <re2/re2.h>

#include <deque>
#include <string>

#include "base/check.h"

namespace graft::tools {
namespace {

using GraphKind = GraphFormat::Kind;

constexpr const char* kGiveWithFrom = "give it with --from";
constexpr const char* kConvertToGraphml =
    "convert it to GraphML, for example with NetworkX or Gephi, and give that with --from";
constexpr const char* kConvertTriples =
    "save its triples as CSV, for example with a SPARQL query, and give that with --relationships, --type-column and "
    "--create-nodes";

// Patterns for the text that may precede a format's first word, or the root element of XML.
constexpr const char* kComments = R"((?:\s|(?:#|//|%)[^\r\n]*[\r\n]|/\*(?s:.*?)\*/)*)";
constexpr const char* kXmlProlog = R"((?:\s|<\?(?s:.*?)\?>|<!--(?s:.*?)-->|<!DOCTYPE[^\[>]*(?:\[(?s:.*?)\])?\s*>)*)";

struct GraphSignature {
  const char *before, *pattern;
  GraphFormat format;
};
// The first that matches counts.
constexpr GraphSignature kGraphSignatures[] = {
    {kXmlProlog, R"(<(?:\w+:)?graphml\b)", {GraphKind::kGraphml, "XML, a graph in GraphML", kGiveWithFrom}},
    {kXmlProlog, R"(<(?:\w+:)?gexf\b)", {GraphKind::kGexf, "XML, a graph in GEXF", kGiveWithFrom}},
    {"",
     "%%?MatrixMarket",
     {GraphKind::kForeign, "a Matrix Market file",
      "give it with --relationships and --no-header, and with --skip-lines for its comments and its line of sizes"}},
    {kXmlProlog, R"(<rdf:RDF\b)", {GraphKind::kForeign, "RDF in XML", kConvertTriples}},
    {R"([\s\[]*)",
     R"re(\{\s*"type"\s*:\s*"(?:node|relationship)"\s*,\s*"id"\s*:\s*"?[\w:-]+"?\s*,\s*"(?:labels|properties)"\s*:\s*[\[{])re",
     {GraphKind::kApocJson, "APOC's JSON of nodes and relationships", kGiveWithFrom}},
    {R"(\s*)",
     R"re(\{\s*(?:"\w+"\s*:\s*(?:\w+|\{[^{}]*\})\s*,\s*)*(?:"elements"\s*:\s*\{\s*)?"(?:nodes|links|edges)"\s*:\s*\[\s*\{)re",
     {GraphKind::kJsonDocument, "a whole graph in JSON", kGiveWithFrom}},
    {R"(\s*)",
     R"("?_id(?::id)?"?.{1,3}_labels\b[^\n]*\b_start\b.{1,8}_end\b.{1,8}_type\b)",
     {GraphKind::kApocTable, "APOC's one table of nodes and relationships", kGiveWithFrom}},
    {R"(\s*)",
     R"re(\{\s*"@(?:context|graph)"\s*:\s*[\[{])re",
     {GraphKind::kForeign, "RDF in JSON-LD", kConvertTriples}},
    {kComments,
     R"((?i)(?:(?:creator|version)[ \t][^\r\n]*\s+)*graph\s*\[)",
     {GraphKind::kForeign, "a graph in GML", kConvertToGraphml}},
    {kComments,
     R"((?i)(?:strict\s+)?(?:di)?graph(?:\s+[^\s{,;"]+|\s*"[^"]*")?\s*\{)",
     {GraphKind::kForeign, "a graph in Graphviz's DOT", kConvertToGraphml}},
    {kComments, R"((?i)\*(?:vertices[ \t]+\d|network\s))", {GraphKind::kForeign, "a Pajek network", kConvertToGraphml}},
    {kComments,
     R"((?i)dl\s+n\s*=|\(tlp\s|LEDA\.GRAPH|nodedef>)",
     {GraphKind::kForeign, "a graph in the format of UCINET, Tulip, LEDA or GUESS", kConvertToGraphml}},
    {kComments,
     R"((?i)@?(?:prefix\s+[\w.-]*:|base)\s*<|(?:<[^\s<>]+>|_:\w+)\s+(?:<[^\s<>]+:[^\s<>]+>|a)\s+[<"_])",
     {GraphKind::kForeign, "RDF in Turtle or N-Triples", kConvertTriples}},
    {kComments,
     R"((?i):(?:begin|params?)\s|begin\s+(?:create|unwind|commit)\b|(?:create|merge|match)\s*\(\s*\w*\s*(?:[:{]|\)<?-)|)"
     R"(unwind\s+[\[$]|call\s+(?:db|apoc)\.|(?:create|drop)\s+(?:\w+\s+)?(?:index|constraint)\s+[^,;\r\n]*[(:])",
     {GraphKind::kCypher, "a Cypher script", "give it with --online --from"}},
};

}  // namespace

const GraphFormat* find_graph_format(std::string_view start) {
  static const auto* const kPatterns = [] {
    auto* patterns = new std::deque<RE2>;
    for (const GraphSignature& signature : kGraphSignatures) {
      patterns->emplace_back(std::string(signature.before) + "(?:" + signature.pattern + ")", RE2::Latin1);
      GRAFT_CHECK(patterns->back().ok());
    }
    return patterns;
  }();
  for (size_t i = 0; i < kPatterns->size(); ++i)
    if ((*kPatterns)[i].Match({start.data(), start.size()}, 0, start.size(), RE2::ANCHOR_START, nullptr, 0))
      return &kGraphSignatures[i].format;
  return nullptr;
}

}  // namespace graft::tools
