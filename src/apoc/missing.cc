#include "apoc/missing.h"

#include <algorithm>
#include <utility>

#include "cypher/functions/registry.h"
#include "cypher/functions/unicode.h"
#include "cypher/procedures/registry.h"

namespace graft::cypher {
namespace {

// By the beginning of the name after "apoc."; the first that fits counts. Some are names of APOC 4 or APOC Extended.
constexpr std::pair<std::string_view, std::string_view> kInsteadOfApoc[] = {
    {"algo.allSimplePaths", "MATCH p = ACYCLIC (a)-[:T]-{1,5}(b)"},
    {"algo.cover", "MATCH (a)-[r]->(b) WHERE a IN nodes AND b IN nodes"},
    {"algo.", "MATCH p = SHORTEST 1 (a)-[:T]-+(b), which counts relationships and not weights"},
    {"atomic.", "SET n.key = n.key + 1, which is atomic in a serializable transaction"},
    {"coll.elements", "list[0], list[1] and so on"},
    {"coll.reverse", "reverse(list)"},
    {"convert.toBooleanList", "toBooleanList(list)"},
    {"convert.toBoolean", "toBoolean(value)"},
    {"convert.toFloat", "toFloat(value)"},
    {"convert.toIntList", "toIntegerList(list)"},
    {"convert.toInteger", "toInteger(value)"},
    {"convert.toStringList", "toStringList(list)"},
    {"convert.toString", "toString(value)"},
    {"create.clonePath", "apoc.create.vNode() and apoc.create.vRelationship()"},
    {"create.v", "apoc.create.vNode() and apoc.create.vRelationship()"},
    {"cypher.runTimeboxed", "CALL (x) { ... } in a transaction with a timeout"},
    {"cypher.", "CALL (x) { ... }"},
    {"date.expire", "a property with the time, and a statement that deletes what has expired"},
    {"date.parseAsZonedDateTime", "apoc.temporal.toZonedTemporal(text, format)"},
    {"date.toYears", "duration.between(from, to).years"},
    {"diff.nodes", "[key IN keys(a) WHERE b[key] IS NULL OR a[key] <> b[key]]"},
    {"do.", "CALL (x) { WHEN condition THEN ... ELSE ... }"},
    {"export.", "the program lgraph_export"},
    {"graph.", "apoc.agg.graph(path), or {nodes: collect(DISTINCT n), relationships: collect(DISTINCT r)}"},
    {"hashing.", "apoc.util.sha256([apoc.convert.toSortedJsonMap(n)])"},
    {"import.", "LOAD CSV, or the program lgraph_import"},
    {"load.csv", "LOAD CSV WITH HEADERS FROM url AS row"},
    {"load.json", "CALL apoc.load.json(url)"},
    {"lock.", "the statement without it, since transactions are serializable"},
    {"math.coth", "1 / apoc.math.tanh(x)"},
    {"math.csch", "1 / apoc.math.sinh(x)"},
    {"math.round", "round(number, precision, mode)"},
    {"math.sech", "1 / apoc.math.cosh(x)"},
    {"merge.node", "MERGE (n:$(labels) {key: value}) ON CREATE SET ... ON MATCH SET ..."},
    {"merge.relationship", "MERGE (a)-[r:$(type)]->(b) ON CREATE SET ... ON MATCH SET ..."},
    {"meta.isType", "value IS :: TYPE"},
    {"meta.nodes.count", "COUNT { (:Label) }"},
    {"meta.type", "valueType(value), or apoc.meta.cypher.type(value)"},
    {"neighbors.", "MATCH (n)-[:T]->{1,3}(m) RETURN DISTINCT m"},
    {"nodes.cycles", "MATCH p = (n)-[:T]->+(n)"},
    {"nodes.delete", "CALL (n) { DETACH DELETE n } IN TRANSACTIONS"},
    {"nodes.get", "MATCH (n) WHERE id(n) IN ids"},
    {"nodes.isDense", "COUNT { (n)--() } >= 50"},
    {"nodes.link", "UNWIND apoc.coll.pairsMin(nodes) AS pair WITH pair[0] AS a, pair[1] AS b CREATE (a)-[:T]->(b)"},
    {"nodes.relationship.types", "[n IN nodes | apoc.node.relationship.types(n)]"},
    {"nodes.relationships.exist", "[n IN nodes | apoc.node.relationships.exist(n, types)]"},
    {"nodes.rels", "MATCH ()-[r]->() WHERE id(r) IN ids"},
    {"number.format", "apoc.text.format('%,.2f', [number])"},
    {"number.parseFloat", "toFloat(replace(text, ',', ''))"},
    {"number.parseInt", "toInteger(replace(text, ',', ''))"},
    {"path.", "MATCH p = (a)-[:T]->{1,5}(b)"},
    {"paths.toJsonTree", "CALL apoc.convert.toTree(paths)"},
    {"periodic.truncate", "MATCH (n) CALL (n) { DETACH DELETE n } IN TRANSACTIONS"},
    {"refactor.rename.label", "MATCH (n:Old) SET n:New REMOVE n:Old"},
    {"refactor.rename.nodeProperty", "MATCH (n) SET n.new = n.old REMOVE n.old"},
    {"refactor.rename.typeProperty", "MATCH ()-[r]->() SET r.new = r.old REMOVE r.old"},
    {"refactor.rename.type", "MATCH (a)-[r:OLD]->(b) CREATE (a)-[s:NEW]->(b) SET s = properties(r) DELETE r"},
    {"refactor.from", "CREATE (start)-[s:$(type(r))]->(end) SET s = properties(r) DELETE r"},
    {"refactor.invert", "CREATE (end)-[s:$(type(r))]->(start) SET s = properties(r) DELETE r"},
    {"refactor.to", "CREATE (start)-[s:$(type(r))]->(end) SET s = properties(r) DELETE r"},
    {"schema.properties.distinctCount", "MATCH (n:Label) RETURN n.key, count(*)"},
    {"schema.", "SHOW INDEXES or SHOW CONSTRAINTS"},
    {"search.", "MATCH (n:Label) WHERE n.key CONTAINS text, or a full-text index"},
    {"spatial.sortByDistance", "ORDER BY point.distance(a, b)"},
    {"stats.degrees", "MATCH (n) RETURN apoc.agg.statistics(COUNT { (n)--() })"},
    {"text.doubleMetaphone", "apoc.text.phonetic(text), which gives Soundex codes"},
    {"uuid.", "SET n.uuid = randomUUID()"},
    {"warmup.", "nothing, since the server loads its pages after a start"},
};

}  // namespace

std::string missing_apoc_text(const UnknownName& unknown, const ProcedureRegistry& registry) {
  const auto [name, called_as, near] = unknown;
  constexpr std::string_view kPrefix = "apoc.";
  const std::string lower = to_lower(name);
  if (!lower.starts_with(kPrefix)) return "";
  if (called_as == CalledAs::kFunction && registry.find(name) != nullptr) return ": it is a procedure, so use CALL";
  if (called_as == CalledAs::kProcedure && registry.find_function(name) != nullptr)
    return ": it is a function, so use it in an expression, as after RETURN";
  const std::string text = ": this is a name of APOC that Graft does not have. ";
  const auto* instead = std::ranges::find_if(kInsteadOfApoc, [&](const auto& entry) {
    return std::string_view(lower).substr(kPrefix.size()).starts_with(to_lower(entry.first));
  });
  std::string advice = instead == std::end(kInsteadOfApoc) ? "" : "Use instead: " + std::string(instead->second) + ". ";
  if (!near.empty()) advice += "Did you mean " + std::string(near) + "? ";
  return text + advice + "CALL apoc.help('') lists those that it has";
}

}  // namespace graft::cypher
