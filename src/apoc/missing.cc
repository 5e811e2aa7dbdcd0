#include "apoc/missing.h"

#include <algorithm>
#include <utility>

#include "cypher/functions/registry.h"
#include "cypher/functions/unicode.h"
#include "cypher/procedures/registry.h"

namespace graft::cypher {
namespace {

// Replacements, keyed by a prefix of the name after "apoc.". The first matching prefix wins. Some names belong to APOC
// 4 or APOC Extended.
constexpr std::pair<std::string_view, std::string_view> kInsteadOfApoc[] = {
    {"algo.", "apoc.algo.dijkstra, or the procedures of gds"},
    {"coll.reverse", "reverse(list)"},
    {"convert.toBooleanList", "toBooleanList(list)"},
    {"convert.toBoolean", "toBoolean(value)"},
    {"convert.toFloat", "toFloat(value)"},
    {"convert.toIntList", "toIntegerList(list)"},
    {"convert.toInteger", "toInteger(value)"},
    {"convert.toStringList", "toStringList(list)"},
    {"convert.toString", "toString(value)"},
    {"create.v", "apoc.create.vNode() and apoc.create.vRelationship()"},
    {"custom.as", "apoc.custom.declareProcedure, or apoc.custom.declareFunction"},
    {"cypher.", "CALL (x) { ... }"},
    {"date.expire", "a property with the time, and a statement that deletes what has expired"},
    {"date.parseAsZonedDateTime", "apoc.temporal.toZonedTemporal(text, format)"},
    {"do.", "CALL (x) { WHEN condition THEN ... ELSE ... }"},
    {"export.", "the program lgraph_export"},
    {"import.", "LOAD CSV, or the program lgraph_import"},
    {"load.arrow", "a Parquet file and the program lgraph_import"},
    {"load.csvParams", "apoc.load.csv(url, config), which sends no headers and no payload"},
    {"math.round", "round(number, precision, mode)"},
    {"meta.isType", "value IS :: TYPE"},
    {"meta.type", "valueType(value), or apoc.meta.cypher.type(value)"},
    {"path.", "MATCH p = (a)-[:T]->{1,5}(b)"},
    {"periodic.", "apoc.periodic.repeat, apoc.periodic.schedule, or apoc.periodic.iterate"},
    {"schema.", "SHOW INDEXES or SHOW CONSTRAINTS"},
    {"uuid.", "SET n.uuid = randomUUID()"},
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
