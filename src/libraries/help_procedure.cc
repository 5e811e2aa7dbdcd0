#include "libraries/help_procedure.h"

#include <absl/strings/ascii.h>
#include <fnmatch.h>

#include <algorithm>
#include <cstring>

#include "cypher/procedures/builtin.h"
#include "cypher/procedures/stored_routines.h"
#include "cypher/runtime/query_context.h"
#include "cypher/semantic/analyzer.h"
#include "libraries/help_sections.h"

namespace graft::cypher {
namespace {

using graph::Value;

constexpr size_t kMaxHelpNameBytes = 1024;  // longer than any name, including those of stored procedures

struct HelpEntry {
  std::string_view kind, name, signature, description;
  std::string_view example;  // a procedure's example is in its sections instead
  const ProcedureInfo* procedure = nullptr;
};

bool describes(const HelpSection& section, const std::string& name) {
  bool included = false;
  for (const char* pattern : section.patterns) {
    const bool excludes = pattern[0] == '!';
    if (excludes) ++pattern;
    // The prefix keeps a server's start short, which matches every procedure with every pattern.
    if (name.starts_with(std::string_view(pattern, std::strcspn(pattern, "*"))) &&
        ::fnmatch(pattern, name.c_str(), 0) == 0)
      included = !excludes;
  }
  return included;
}

// Returns null if the procedure lacks the key's argument.
const ProcedureInput* argument_with(const HelpKey& key, const ProcedureInfo& procedure) {
  const ProcedureInput* last = nullptr;
  for (const ProcedureInput& input : procedure.inputs)
    if (key.argument.empty() ? input.type.find("MAP") != std::string::npos : input.name == key.argument) last = &input;
  return last;
}

Row help_row(const HelpEntry& entry, bool exact) {
  Value example = exact && !entry.example.empty() ? Value::string(entry.example) : Value();
  graph::List keys;
  for (const HelpSection& section : exact ? help_sections() : std::span<const HelpSection>()) {
    if (entry.procedure == nullptr || !describes(section, entry.procedure->name)) continue;
    if (!section.example.empty()) example = Value::string(section.example);
    for (const HelpKey& key : section.keys) {
      const ProcedureInput* argument = argument_with(key, *entry.procedure);
      if (argument == nullptr) continue;
      keys.push_back(Value::map({{"argument", Value::string(argument->name)},
                                 {"key", Value::string(key.key)},
                                 {"default", key.default_value.empty() ? Value() : Value::string(key.default_value)},
                                 {"meaning", Value::string(key.meaning)},
                                 {"group", Value::string(section.title)}}));
    }
  }
  return {Value::string(entry.name),
          Value::string(entry.kind),
          Value::boolean(exact),
          Value::string(entry.signature),
          Value::string(entry.description),
          example,
          exact ? Value::list(std::move(keys)) : Value()};
}

HelpEntry help_entry(const ProcedureInfo* p) { return {"procedure", p->name, p->signature, p->description, {}, p}; }
HelpEntry help_entry(const ClauseHelp& c) { return {c.kind, c.name, c.syntax, c.description, c.example}; }

HelpEntry help_entry(const FunctionInfo* f) {
  HelpEntry entry{"function", f->name, f->signature, f->description};
  for (const FunctionExample& example : function_examples())
    if (example.function == entry.name) entry.example = example.statement;
  return entry;
}

// The kind of entry that a topic such as "clauses" lists. Empty: the text is no topic.
std::string_view kind_listed_by(std::string_view topic) {
  return topic == "clauses" ? "clause" : topic == "commands" ? "command" : topic == "sql" ? "sql" : "";
}

// Lists a topic. Otherwise suggests the names that contain the text, or else the name with the nearest spelling.
std::vector<Row> help_suggestions(const ProcedureRegistry& registry, const std::string& text) {
  std::vector<HelpEntry> entries;
  for (const ClauseHelp& clause : clause_helps()) {
    entries.push_back(help_entry(clause));
    entries.back().description = clause.summary;
  }
  for (const ProcedureInfo* procedure : registry.all()) entries.push_back(help_entry(procedure));
  for (const FunctionInfo* function : registry.functions()) entries.push_back(help_entry(function));
  const std::string part = absl::AsciiStrToLower(text);
  const std::string_view listed = kind_listed_by(part);
  std::vector<Row> rows;
  std::vector<std::string> names;
  for (const HelpEntry& entry : entries) {
    names.emplace_back(entry.name);
    if (listed.empty() ? absl::AsciiStrToLower(names.back()).find(part) != std::string::npos : entry.kind == listed)
      rows.push_back(help_row(entry, false));
  }
  if (!rows.empty()) return rows;
  const std::string nearest = nearest_name(text, names);
  for (const HelpEntry& entry : entries)
    if (entry.name == nearest) rows.push_back(help_row(entry, false));
  return rows;
}

std::unique_ptr<ProcedureRows> find_help(const ProcedureCall& call) {
  call.query.check();
  // People paste a name together with its parentheses.
  const std::string_view given = call.arguments[0].as_string().substr(0, kMaxHelpNameBytes);
  std::string name(given.substr(0, given.find('(')));
  absl::RemoveExtraAsciiWhitespace(&name);
  const auto registry = callable_routines(call.query);
  std::vector<Row> rows;
  if (const ProcedureInfo* procedure = registry->find(name); procedure != nullptr && !procedure->internal)
    rows.push_back(help_row(help_entry(procedure), true));
  if (const FunctionInfo* function = registry->find_function(name))
    rows.push_back(help_row(help_entry(function), true));
  for (const ClauseHelp& clause : clause_helps())
    if (clause.name == absl::AsciiStrToUpper(name)) rows.push_back(help_row(help_entry(clause), true));
  return make_rows(rows.empty() ? help_suggestions(*registry, name) : std::move(rows));
}

}  // namespace

void declare_options(ProcedureRegistry& registry) {
  // These check their maps themselves, by rules that a list of keys cannot express.
  constexpr std::string_view kSelfChecking[] = {"gds.", "algo.", "db.cdc.", "db.index.fulltext.", "db.snapshot."};
  for (const ProcedureInfo* procedure : registry.all()) {
    const auto is_map = [](const ProcedureInput& input) { return input.type.find("MAP") != std::string::npos; };
    const auto is_prefix = [&](std::string_view prefix) { return procedure->name.starts_with(prefix); };
    if (std::ranges::none_of(procedure->inputs, is_map) || std::ranges::any_of(kSelfChecking, is_prefix)) continue;
    registry.amend(procedure->name, [](ProcedureInfo& amended) {
      for (const HelpSection& section : help_sections()) {
        if (section.keys.size() == 0 || !describes(section, amended.name)) continue;
        for (const HelpKey& key : section.keys) {
          const ProcedureInput* argument = argument_with(key, amended);
          if (argument != nullptr && !std::ranges::contains(argument->options, key.key))
            amended.inputs[static_cast<size_t>(argument - amended.inputs.data())].options.emplace_back(key.key);
        }
      }
      for (ProcedureInput& input : amended.inputs)
        if (std::ranges::count(input.options, "*") != 0) input.options.clear();
    });
  }
}

void add_help_procedure(ProcedureRegistry& registry) {
  registry.add({.name = "dbms.help",
                .inputs = {{"name", "STRING", {}}},
                .outputs = {{"name", "STRING"},
                            {"kind", "STRING"},
                            {"exact", "BOOLEAN"},
                            {"signature", "STRING"},
                            {"description", "STRING"},
                            {"example", "STRING"},
                            {"keys", "LIST<MAP>"}},
                .mode = ProcedureMode::kDbms,
                .effects = {Effect::kAsksMember},
                .description = "Describes a clause, command, procedure, function or word of SQL, with its example and "
                               "the keys of its maps. "
                               "For any other text, the rows suggest names, and `exact` is false. The texts `clauses`, "
                               "`commands` and `sql` list all entries of that kind.",
                .call = find_help});
}

}  // namespace graft::cypher
