#include "tools/import/old_schema.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_replace.h>
#include <fmt/core.h>
#include <re2/re2.h>

#include <map>
#include <optional>

#include "graph/value/cypher_text.h"
#include "tools/formats/cypher_script.h"

namespace graft::tools {
namespace {

using SchemaAction = SchemaCommand::Action;

// In the pattern, NAME stands for a name and a space for any blanks.
std::string command_pattern(const char* pattern) {
  return "(?is)" + absl::StrReplaceAll(pattern, {{"NAME", kCypherNamePattern}, {" ", "\\s*"}});
}

// Extracts the names from "a, b", "n.a, n.b" or "'a', 'b'".
std::vector<std::string> names_in_list(const std::string& list) {
  static const RE2 kProperty(command_pattern(R"(NAME \. (NAME))"));
  std::vector<std::string> names = split_at_commas(list);
  for (std::string& name : names) {
    if (std::string key; RE2::FullMatch(name, kProperty, &key)) name = key;
    const bool quoted = name.size() >= 2 && (name[0] == '\'' || name[0] == '"');
    name = quoted ? name.substr(1, name.size() - 2) : without_backticks(name);
  }
  return names;
}

std::string joined_names(const std::vector<std::string>& names, const char* before, const char* between) {
  return absl::StrJoin(names, between,
                       [&](std::string* out, const std::string& name) { *out += before + graph::quoted_name(name); });
}

std::string entity_pattern(bool node, const std::string& names) {
  return node ? fmt::format("(n:{})", names) : fmt::format("()-[n:{}]-()", names);
}

// CREATE INDEX ON :Town(name), and Memgraph's EDGE and POINT indexes, and those of a label alone.
std::optional<SchemaCommand> translate_index(const std::string& statement) {
  static const RE2 kIndex(command_pattern(R"((CREATE|DROP) (EDGE|POINT|) INDEX ON : (NAME) (?:\((.*)\))?)"));
  std::string verb, kind, label, keys;
  if (!RE2::FullMatch(statement, kIndex, &verb, &kind, &label, &keys)) return std::nullopt;
  SchemaCommand command{SchemaAction::kNothing, "", without_backticks(label), names_in_list(keys)};
  if (command.keys.empty()) return command;
  const bool edge = absl::EqualsIgnoreCase(kind, "EDGE"), point = absl::EqualsIgnoreCase(kind, "POINT");
  if (absl::EqualsIgnoreCase(verb, "DROP")) {
    command.action = kind.empty() ? SchemaAction::kDropIndex : SchemaAction::kLeaveOut;
    return command;
  }
  command.action = kind.empty() ? SchemaAction::kCreateIndex : SchemaAction::kRun;
  command.statement = fmt::format("CREATE {}INDEX FOR {} ON ({})", point ? "POINT " : "", entity_pattern(!edge, label),
                                  joined_names(command.keys, "n.", ", "));
  return command;
}

// Returns the predicate that follows REQUIRE n.key, or an empty string if Graft has no such constraint.
std::string todays_predicate(std::string old) {
  static const std::map<std::string, std::string> kPredicates = {{"UNIQUE", "IS UNIQUE"},
                                                                 {"NODEKEY", "IS NODE KEY"},
                                                                 {"NOTNULL", "IS NOT NULL"},
                                                                 {"TYPEDSTRING", "IS :: STRING"},
                                                                 {"TYPEDINTEGER", "IS :: INTEGER"},
                                                                 {"TYPEDBOOL", "IS :: BOOLEAN"},
                                                                 {"TYPEDBOOLEAN", "IS :: BOOLEAN"},
                                                                 {"TYPEDFLOAT", "IS :: FLOAT"},
                                                                 {"TYPEDDATE", "IS :: DATE"},
                                                                 {"TYPEDLOCALTIME", "IS :: LOCAL TIME"},
                                                                 {"TYPEDLOCALDATETIME", "IS :: LOCAL DATETIME"},
                                                                 {"TYPEDZONEDDATETIME", "IS :: ZONED DATETIME"},
                                                                 {"TYPEDDURATION", "IS :: DURATION"},
                                                                 {"TYPEDPOINT", "IS :: POINT"}};
  std::erase_if(old, [](char c) { return absl::ascii_isspace(static_cast<unsigned char>(c)); });
  const auto found = kPredicates.find(absl::AsciiStrToUpper(old));
  return found == kPredicates.end() ? "" : found->second;
}

// CREATE CONSTRAINT ON (n:Town) ASSERT ...
std::optional<SchemaCommand> translate_constraint(const std::string& statement) {
  static const RE2 kConstraint(command_pattern(
      R"((CREATE|DROP) CONSTRAINT\s+(?:(NAME)\s+)??(?:IF NOT EXISTS )?ON (?:\( NAME : (NAME) \)|\( \) <?- \[ NAME : (NAME) \] ->? \( \)) ASSERT\b (.*?)(?:\bOPTIONS \{.*)?)"));
  static const RE2 kExists(command_pattern(R"(EXISTS \((.*)\) )")),
      kIs(command_pattern(R"(\(?(.*?)\)? \bIS\s([\w\s]+))"));
  std::string verb, name, label, type, assertion, keys, predicate = "NOT NULL";
  if (!RE2::FullMatch(statement, kConstraint, &verb, &name, &label, &type, &assertion)) return std::nullopt;
  if (!RE2::FullMatch(assertion, kExists, &keys) && !RE2::FullMatch(assertion, kIs, &keys, &predicate))
    return std::nullopt;
  SchemaCommand command{SchemaAction::kLeaveOut, "", without_backticks(label + type), names_in_list(keys)};
  predicate = todays_predicate(predicate);
  const bool unique = predicate == "IS UNIQUE" || predicate == "IS NODE KEY";
  if (absl::EqualsIgnoreCase(verb, "DROP")) {
    if (unique) command.action = SchemaAction::kDropUnique;
  } else if (!predicate.empty()) {
    command.action = unique ? SchemaAction::kCreateUnique : SchemaAction::kRun;
    const std::string properties = joined_names(command.keys, "n.", ", ");
    command.statement =
        fmt::format("CREATE CONSTRAINT {} FOR {} REQUIRE {} {}", name, entity_pattern(type.empty(), label + type),
                    command.keys.size() == 1 ? properties : '(' + properties + ')', predicate);
  }
  return command;
}

// CALL db.index.fulltext.createNodeIndex('name', ['Label'], ['key'], {analyzer: 'english'})
std::optional<SchemaCommand> translate_fulltext_call(const std::string& statement) {
  static const RE2 kCall(command_pattern(
      R"(CALL db\.index\.fulltext\.create(Node|Relationship)Index \((.*?), \[(.*?)\] , \[(.*?)\] (?:, \{(.*)\} )?\))"));
  static const RE2 kAnalyzer(command_pattern(R"(analyzer\W? : ('[^']*'|"[^"]*"))"));
  std::string entity, name, labels, keys, settings, analyzer;
  if (!RE2::FullMatch(statement, kCall, &entity, &name, &labels, &keys, &settings)) return std::nullopt;
  std::string text =
      fmt::format("CREATE FULLTEXT INDEX {} FOR {} ON EACH [{}]", joined_names(names_in_list(name), "", ""),
                  entity_pattern(absl::EqualsIgnoreCase(entity, "Node"), joined_names(names_in_list(labels), "", "|")),
                  joined_names(names_in_list(keys), "n.", ", "));
  if (RE2::PartialMatch(settings, kAnalyzer, &analyzer))
    text += fmt::format(" OPTIONS {{indexConfig: {{`fulltext.analyzer`: {}}}}}", analyzer);
  return SchemaCommand{.statement = text};
}

}  // namespace

SchemaCommand translate_schema_command(const std::string& statement) {
  static const RE2 kBtree(command_pattern(R"(CREATE BTREE (INDEX\b.*?)(?:\bOPTIONS \{.*)?)"));
  static const RE2 kAwait(command_pattern(R"(CALL db\.awaitIndex \( ['"]:.*)"));
  static const RE2 kOfMemgraph(command_pattern(
      R"(CREATE (?:TRIGGER|ENUM|GLOBAL EDGE INDEX|(?:TEXT|VECTOR) (?:EDGE )?INDEX\s+NAME\s+ON :).*|ENABLE TTL\b.*)"));
  for (const auto translate : {translate_index, translate_constraint, translate_fulltext_call})
    if (std::optional<SchemaCommand> command = translate(statement)) return *std::move(command);
  if (std::string rest; RE2::FullMatch(statement, kBtree, &rest)) return {.statement = "CREATE " + rest};
  if (RE2::FullMatch(statement, kAwait)) return {.statement = "CALL db.awaitIndexes()"};
  return {RE2::FullMatch(statement, kOfMemgraph) ? SchemaAction::kLeaveOut : SchemaAction::kRun, statement};
}

}  // namespace graft::tools
