// lgraph_import: loads files or a server's graph into a new data directory, or into a running database.
// docs/migrate/import.md

#include <absl/strings/ascii.h>
#include <absl/strings/str_join.h>
#include <re2/re2.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <csignal>
#include <cstdlib>

#include "base/error_detail.h"
#include "base/version.h"
#include "env/duration_text.h"
#include "env/posix/file_system.h"
#include "env/posix/process.h"
#include "env/posix/terminal.h"
#include "env/posix/thread_runner.h"
#include "tables/bad_input.h"
#include "tables/progress.h"
#include "tools/client/neo4j_usage.h"
#include "tools/client/tugraph_usage.h"
#include "tools/export/stored_statements.h"
#include "tools/follow/follower.h"
#include "tools/follow/messages.h"
#include "tools/formats/shell_word.h"
#include "tools/import/import_tag.h"
#include "tools/import/importer.h"
#include "tools/import/plan.h"
#include "tools/import/script_import.h"
#include "tools/import/server_copy.h"
#include "tools/import/table_import.h"

namespace graft::tools {
namespace {

constexpr const char* kExamples =
    R"(Files are CSV, JSON or Parquet; text may be compressed with gzip, zstd or ZIP.
--from takes an SQLite file, a postgresql:// URI, a folder of tables,
the URI of a running Neo4j, TuGraph or Graft, an export of lgraph_export or Kuzu,
GraphML, GEXF, the JSON of NetworkX, D3, graphology or Cytoscape, APOC's JSON or CSV,
and with --online a Cypher dump of Neo4j or Memgraph.

Examples:
  lgraph_import --to data --nodes person=person.csv --relationships KNOWS=knows.csv
  lgraph_import --to data --nodes person=person.csv --nodes city=city.jsonl.gz \
                --relationships LIVES_IN:person:city=lives_in.parquet
  lgraph_import --to data --nodes Order=orders.csv --nodes Customer=customers.csv \
                --link orders.customer=customers.code
  lgraph_import --online --merge --nodes person=today.csv
  lgraph_import --to data -c import.json
  lgraph_import --to data --from export
  lgraph_import --to data --from shop.sqlite
  lgraph_import --from postgresql://ann@192.0.2.7/shop --write-mapping shop.json
  lgraph_import --from postgresql://ann@192.0.2.7/shop --online --follow
  lgraph_import --to data --from neo4j://192.0.2.7
  lgraph_import --online --uri neo4j://192.0.2.1 --database sales --relationships KNOWS:person:person=new.csv)";

struct Arguments {
  std::string to, from, configuration, delimiter, id_type, password, url, mapping, write_mapping;
  std::string command;  // see command_for_proposals()
  std::vector<std::string> nodes, relationships, decimals;
  std::vector<EndsOption> ends;
  bool online = false, no_header = false, follow = false, resync = false, unfollow = false, resume = false;
  ImportSource defaults;
  Importer::Options importer;
  MappingOptions tables;
  Target target;
  ServerCopy copy;
  bool overwrite = false, dry_run = false;  // TuGraph's
};

// TuGraph's switches take true or false.
CLI::Option* add_switch(CLI::App& app, const std::string& names, bool& value, const std::string& help) {
  return app.add_option(names, value, help)->expected(0, 1)->default_str("true")->option_text(" ");
}

void add_options(CLI::App& app, Arguments& a) {
  app.add_option("-d,--to", a.to, "A new or empty data directory")->option_text("DATADIR");
  add_switch(app, "--online", a.online, "Add to a running database instead");
  app.add_flag("--resume", a.resume, "Continue the unfinished online import of the same command");
  app.add_flag("--merge", a.importer.merges, "With --online: update the nodes and relationships that exist");
  auto* nodes = app.add_option("--nodes", a.nodes, "May be repeated")->option_text("[LABEL[:LABEL]...=]FILE[,FILE]...");
  auto* relationships = app.add_option("--relationships", a.relationships, "May be repeated")
                            ->option_text("[TYPE[:START_LABEL:END_LABEL]=]FILE[,FILE]...");
  auto* from = app.add_option("--from", a.from, "A whole graph or database: see below")
                   ->option_text("PATH|URI")
                   ->excludes(nodes, relationships);
  auto* configuration = app.add_option("-c,--config_file", a.configuration, "TuGraph's import configuration")
                            ->option_text("FILE")
                            ->excludes(nodes, relationships, from);
  auto* mapping = app.add_option("--mapping", a.mapping, "With --from and tables: import by this mapping")
                      ->option_text("FILE")
                      ->check(refuse_empty);
  app.add_option("--write-mapping", a.write_mapping, "Write the proposed mapping for editing, and import nothing")
      ->option_text("FILE")
      ->check(refuse_empty)
      ->excludes(mapping);
  app.add_option("--delimiter", a.delimiter, "Between fields; by default the header tells: , ; | or \\t");
  app.add_option("--encoding,--input-encoding", a.defaults.text.encoding, "Of text files, such as windows-1252")
      ->option_text("NAME [utf-8]");
  app.add_option("--array-delimiter", a.defaults.array_delimiter, "Between a list's elements")->option_text("CHAR [;]");
  app.add_option("--skip-lines", a.defaults.text.skip_lines, "Lines above the header of each file")->option_text("N");
  app.add_flag("--no-header", a.no_header, "CSV files have none; the id or the ends come first");
  app.add_flag("--trust-header", a.defaults.trust_header, "Go on where the rows speak against a header");
  app.add_flag("!--no-quotes", a.defaults.text.quotes, "In CSV a quote is a character like any other");
  app.add_option("--null", a.defaults.text.nulls, "A CSV field that means no value; may be repeated")
      ->option_text("TEXT");
  const auto add_ends = [&a, relationships](const std::vector<std::string>& columns) {
    a.ends.push_back({relationships->count(), columns});
  };
  app.add_option_function<std::vector<std::string>>(
         "--ends", add_ends, "The columns of the start and the end; each of several follows its --relationships")
      ->trigger_on_parse()
      ->delimiter(',')
      ->expected(2)
      ->option_text("START,END");
  app.add_option("--link", a.tables.links,
                 "A relationship from each row to the node that a column names; may be repeated")
      ->option_text("[TYPE:]TABLE.COLUMN=TABLE.KEY")
      ->excludes(configuration, mapping);
  app.add_option("--key", a.tables.keys, "What identifies the rows of a label, type or table; may be repeated")
      ->option_text("NAME.COLUMN[,COLUMN]...")
      ->excludes(mapping);
  app.add_flag("--skip-dangling", a.importer.skips_dangling, "Leave out the relationships whose end does not exist");
  add_switch(app, "--keys-only", a.defaults.keys_only,
             "With false, relationships from a file of nodes copy its columns")
      ->excludes(from, configuration);
  app.add_option("--label-column", a.defaults.label_column, "The column with the nodes' labels")->option_text("NAME");
  app.add_option("--type-column", a.defaults.type_column, "The column with the relationships' types")
      ->option_text("NAME");
  app.add_option("--label", a.defaults.default_label, "With --from FILE: for nodes without a label")
      ->option_text("NAME")
      ->check(refuse_empty);
  app.add_option("--type", a.defaults.default_type, "With --from FILE: for relationships without a type")
      ->option_text("NAME [RELATED]")
      ->check(refuse_empty);
  app.add_option("--id-key", a.defaults.id_key, "With --from JSON: the key of the nodes that links refer to")
      ->option_text("NAME|@position")
      ->check(refuse_empty);
  app.add_option("--skip-column", a.defaults.skipped_columns, "Leave a column out; may be repeated")
      ->option_text("NAME");
  app.add_flag("--nested", a.defaults.nested, "Store objects, structs, maps and JSON columns as nested values");
  app.add_option("--rows", a.defaults.row_lists, "The list that holds the rows in a JSON object; may be repeated")
      ->option_text("NAME");
  app.add_option("--decimals", a.decimals, "For numbers whose digits a float does not keep; may be repeated")
      ->option_text("[COLUMN=]float|text");
  app.add_flag("--create-nodes", a.defaults.create_nodes, "Make a node for each end that no node has")
      ->excludes(from, configuration);
  add_switch(app, "--ignore-empty-strings", a.defaults.ignore_empty_strings, "An empty string is no value");
  add_switch(app, "--trim-strings", a.defaults.trim_strings, "Drop the blanks around a CSV field");
  app.add_option("--id-type", a.id_type, "How :ID columns are stored")
      ->transform(CLI::IsMember({"string", "integer"}, CLI::ignore_case))
      ->option_text("string|integer");
  add_switch(app, "-i,--continue-on-error", a.importer.continue_on_error,
             "Skip bad rows, and what Graft cannot hold of a server's graph");
  app.add_option("--bad-rows", a.importer.bad_rows, "Lists the skipped rows")->option_text("FILE [bad-rows.csv]");
  a.target.add_options(app, "With --online: which one; by default the user's home database");
}

void add_table_options(CLI::App& app, MappingOptions& tables) {
  app.option_defaults()->group("With --from and tables");
  const auto add_names = [&](const char* option, std::vector<std::string>& names, const char* help) {
    app.add_option(option, names, help)->option_text("NAME")->check(refuse_empty)->excludes("--mapping");
  };
  add_names("--only-schema", tables.schemas, "Import only this schema; may be repeated, like the next three");
  add_names("--only-table", tables.tables, "Import only this table");
  add_names("--skip-schema", tables.skipped_schemas, "Leave a schema out");
  add_names("--skip-table", tables.skipped_tables, "Leave a table out");
  app.add_flag("--accept-proposals", tables.accept_proposals,
               "Use the links whose names agree exactly, and the proposed join tables, points and vectors");
  app.add_flag("--enable-row-security", tables.allows_row_security, "Import only the rows that the user may see");
  app.add_flag("--uuids-as-strings", tables.uuids_as_strings, "Store PostgreSQL's UUIDs as strings");
}

void add_follow_options(CLI::App& app, Arguments& a) {
  app.option_defaults()->group("With --from postgresql://... and --online");
  auto* follow = app.add_flag("--follow", a.follow, "Load the graph, and keep it equal to the source until stopped");
  app.add_flag("--resync", a.resync, "After a gap: first make the graph equal to the source again")->needs(follow);
  app.add_flag("--unfollow", a.unfollow, "Remove the slot, the publication and the position")->excludes(follow);
}

constexpr const char* kCopyOptions = "With --from URI";

void add_copy_options(CLI::App& app, ServerCopy& copy) {
  app.option_defaults()->group(kCopyOptions);
  app.add_option(
         "--from-user", copy.source.user,
         "By default neo4j, or admin for TuGraph and Graft. The password is read from GRAFT_FROM_PASSWORD or asked for")
      ->option_text("NAME")
      ->check(refuse_empty);
  app.add_option("--from-database", copy.source.database, "By default that user's home database")
      ->option_text("NAME")
      ->check(refuse_empty);
  app.add_option("--from-client-cert", copy.source.certificate.chain, "Like --client-cert")->option_text("FILE");
  app.add_option("--from-client-key", copy.source.certificate.key, "Like --client-key")->option_text("FILE");
  copy.source.add_stale_option(app);
  app.add_option("--scratch", copy.scratch, "With --online: for temporary files; by default TMPDIR or /tmp")
      ->option_text("DIR");
}

// An option that is silently ignored would give another graph than the user expects.
Status check_copy_options(const CLI::App& app, bool copies, bool logs_in) {
  for (const CLI::Option* option : app.get_options())
    if (!logs_in && option->count() != 0 && option->get_group() == kCopyOptions)
      return bad_input("{} needs a server to copy: give --from neo4j://HOST", option->get_name());
  if (!copies && app.count("--allow-stale") != 0) return bad_input("--allow-stale is not for PostgreSQL: leave it out");
  for (const char* name :
       {"--skip-column", "--label-column", "--type-column", "--null", "--ignore-empty-strings", "--trim-strings"})
    if (copies && app.count(name) != 0) return bad_input("a server's graph is copied as it is: leave out {}", name);
  return {};
}

Status check_table_options(const CLI::App& app, TableOrigin origin) {
  const auto refuse = [&](std::initializer_list<const char*> names, const char* reason) -> Status {
    for (const char* name : names)
      if (app.count(name) != 0) return bad_input("{} {}", name, reason);
    return {};
  };
  if (origin == TableOrigin::kNone)
    return refuse({"--mapping", "--write-mapping", "--only-schema", "--only-table", "--skip-schema", "--skip-table",
                   "--accept-proposals", "--uuids-as-strings", "--enable-row-security"},
                  "needs --from with an existing SQLite file, a postgresql:// URI or a folder of tables");
  GRAFT_TRY(
      refuse({"--ends", "--label-column", "--type-column", "--label", "--type", "--id-key", "--id-type"},
             "is not for --from with tables: to change the graph, give --link or edit the file of --write-mapping"));
  if (app.count("--follow") + app.count("--unfollow") == 0)
    GRAFT_TRY(refuse({"--scratch"}, "is not for --from with tables, except with --follow: leave it out"));
  if (origin == TableOrigin::kFolder) return {};
  return refuse({"--delimiter", "--array-delimiter", "--skip-lines", "--no-header", "--null", "--ignore-empty-strings",
                 "--trim-strings"},
                "is for text files, not for a database: leave it out");
}

// A mistyped or misplaced connection string is repeated in errors about files and arguments.
std::string without_passwords(std::string message) {
  RE2::GlobalReplace(&message, R"((:/+[^\s:/]*:).*@)", R"(\1***@)");
  RE2::GlobalReplace(&message, R"((?i)(password\s*=).*)", R"(\1***)");
  return message;
}

// Left out of --help.
void add_tugraph_options(CLI::App& app, Arguments& a) {
  app.option_defaults()->group("");
  app.add_option("--dir", a.to);
  add_switch(app, "--continue_on_error", a.importer.continue_on_error, "");
  app.add_option("-u,--username", a.target.user);
  app.add_option("-p,--password", a.password);
  app.add_option("-g,--graph", a.target.database)->check(refuse_empty);
  app.add_option("-r,--url", a.url);
  add_switch(app, "--overwrite", a.overwrite, "");
  add_switch(app, "--dry_run", a.dry_run, "");
  for (const char* ignored : kIgnoredImportOptions) app.add_option(ignored)->expected(0, 1);
}

// Left out of --help, like TuGraph's.
void add_neo4j_options(CLI::App& app, Arguments& a) {
  app.add_option("--report-file", a.importer.bad_rows);
  add_switch(app, "--overwrite-destination,--force", a.overwrite, "");
  for (const char* ignored : kIgnoredNeo4jOptions) app.add_option(ignored)->expected(0, 1);
  for (const Neo4jOption& option : kOtherNeo4jOptions) app.add_option(option.name)->expected(0, 1);
}

Status check_neo4j_options(const CLI::App& app) {
  for (const auto& [name, usual, advice] : kOtherNeo4jOptions)
    for (const std::string& value : app.get_option(name)->results())
      if (absl::AsciiStrToLower(value) != usual) return bad_input("{} is neo4j-admin's: {}", name, advice);
  return {};
}

Status complete_defaults(Arguments& a) {
  GRAFT_TRY_ASSIGN(a.defaults.text.delimiter, parse_delimiter(a.delimiter));
  a.importer.has_id_type = !a.id_type.empty();
  a.defaults.integer_ids = a.id_type == "integer";
  if (a.no_header) a.defaults.header_kind = ImportSource::Header::kNone;
  for (const std::string& choice : a.decimals) GRAFT_TRY(a.defaults.decimals.choose(choice));
  for (const EndsOption& ends : a.ends) std::ranges::copy(ends.columns, std::back_inserter(a.defaults.inner_columns));
  for (const std::string& text : a.tables.keys) a.defaults.inner_columns.push_back(EndNodes::parse(text).key);
  for (const std::string& text : a.tables.links) {
    GRAFT_TRY_ASSIGN(const LinkOption link, parse_link_option(text, {}));
    a.defaults.inner_columns.insert(a.defaults.inner_columns.end(), {link.from.key, link.to.key});
  }
  std::set<std::string> inner(a.defaults.inner_columns.begin(), a.defaults.inner_columns.end());
  std::erase_if(inner, [](const std::string& name) { return name.find('.') == std::string::npos; });
  a.defaults.inner_columns.assign(inner.begin(), inner.end());
  return {};
}

// The command for a shell, without passwords, and without the --relationships and --ends that proposals replace.
std::string command_for_proposals(const CLI::App& app) {
  std::string text = "lgraph_import";
  for (const CLI::Option* option : app.get_options()) {
    const std::string name = "--" + option->get_single_name();  // get_name() is empty for a hidden option
    if (name == "--relationships" || name == "--ends" || name == "--password" || name == "--write-mapping") continue;
    for (const std::string& value : option->results()) {
      const bool has_value = option->get_expected_max() != 0 && (option->get_expected_min() != 0 || value != "true");
      text += fmt::format(" {}{}", name, has_value ? ' ' + shell_word(without_passwords(value)) : "");
    }
  }
  return text;
}

TableImport table_import(const Arguments& a, TableOrigin origin) {
  const Target& source = a.copy.source;
  const char* password = std::getenv(source.password_variable);
  TableImport import{origin,
                     a.from,
                     {a.from, source.user, password != nullptr ? password : "", source.database,
                      source.certificate.chain, source.certificate.key},
                     a.defaults,
                     a.tables,
                     a.command};
  import.mapping.decimals = a.defaults.decimals;
  import.mapping.skips_dangling = a.importer.skips_dangling;
  import.mapping.skipped_columns = a.defaults.skipped_columns;
  import.mapping.nested = a.defaults.nested;
  if (origin == TableOrigin::kPostgres) adapt_postgres_uri(&import);
  return import;
}

Result<ImportPlan> make_plan(env::FileSystem& files, const Arguments& a, TableOrigin origin) {
  if (origin != TableOrigin::kNone) return plan_tables(files, table_import(a, origin), a.mapping);
  if (!a.from.empty()) return plan_whole_graph(files, a.from, a.defaults);
  if (!a.configuration.empty()) {
    GRAFT_TRY_ASSIGN(ImportPlan plan, plan_configuration(files, a.configuration, a.defaults));
    plan.key_options = a.tables.keys;
    return plan;
  }
  if (a.nodes.empty() && a.relationships.empty())
    return bad_input("say what to import with --nodes and --relationships, -c or --from; --help has examples");
  GRAFT_TRY_ASSIGN(ImportPlan plan, plan_arguments(files, a.nodes, a.relationships, a.ends, a.defaults));
  plan.link_options = a.tables.links;
  plan.key_options = a.tables.keys;
  plan.command = a.command;
  return plan;
}

// Earlier releases accepted these options where they have no effect, so they give a warning and no error.
void warn_of_unused_options(const CLI::App& app, const Arguments& a, const ImportPlan& plan) {
  const auto warn_unless = [&](bool is_used, std::initializer_list<const char*> names, const char* reason) {
    for (const char* name : names)
      if (!is_used && app.count(name) != 0) fmt::print(stderr, "Warning: {} has no effect {}.\n", name, reason);
  };
  warn_unless(!a.relationships.empty(), {"--ends", "--keys-only"}, "without --relationships");
  warn_unless(!a.relationships.empty() || !a.tables.links.empty(), {"--create-nodes"},
              "without --relationships or --link");
  warn_unless(a.importer.continue_on_error, {"--bad-rows"}, "without --continue-on-error");
  const bool has_csv = std::ranges::count(plan.sources, TableFormat::kCsv, &ImportSource::format) != 0;
  warn_unless(has_csv || plan.graph != nullptr, {"--delimiter", "--no-header", "--no-quotes", "--null"},
              "without a CSV file");
}

// The options that a continued import must repeat: all but those that say how to reach the cluster, or what to do
// about a bad row. The user may have to skip the row that has ended the first run.
std::string options_of_import(const CLI::App& app, const Arguments& a) {
  const std::set<std::string> left_out{"--resume",
                                       "--continue-on-error",
                                       "--continue_on_error",
                                       "--bad-rows",
                                       "--online",
                                       "--uri",
                                       "--user",
                                       "--username",
                                       "--password",
                                       "--token-file",
                                       "--client-cert",
                                       "--client-key",
                                       "--ends",
                                       "--relationships",
                                       "--open"};
  std::string text = "--user " + a.target.user;
  for (const CLI::Option* option : app.get_options()) {
    const std::string name = "--" + option->get_single_name();  // get_name() is empty for a hidden option
    if (left_out.contains(name)) continue;
    for (const std::string& value : option->results())
      text += fmt::format(" {}{}", name, option->get_expected_max() == 0 ? "" : ' ' + value);
  }
  for (size_t count = 0; count <= a.relationships.size(); ++count) {
    if (count != 0) text += " --relationships " + a.relationships[count - 1];
    for (const EndsOption& ends : a.ends)
      if (a.ends.size() == 1 ? count == a.relationships.size() : ends.relationships_before == count)
        text += " --ends " + absl::StrJoin(ends.columns, ",");
  }
  return text;
}

ImportCommand command_of_import(env::FileSystem& files, const CLI::App& app, const Arguments& a, TableOrigin origin,
                                const ImportPlan& plan) {
  ImportCommand command{.uri = a.target.directory.empty() ? a.target.uri : a.target.directory,
                        .inputs = plan.graph_options.paths,
                        .resumes = a.resume,
                        .merges = a.importer.merges};
  if (origin == TableOrigin::kPostgres) {
    command.obstacle = "PostgreSQL's snapshot ends with the importer";
    return command;
  }
  command.options = options_of_import(app, a);
  const auto is_file = [&](const std::string& path) {  // a reader of SQLite may leave an empty log behind
    const auto file = files.open(path, env::OpenMode::kRead);
    const Result<uint64_t> size = file.ok() ? (*file)->size() : Result<uint64_t>(file.error());
    return size.ok() && *size != 0;
  };
  for (const ImportSource& source : plan.sources)
    if (source.format != TableFormat::kDatabase) std::ranges::copy(source.paths, std::back_inserter(command.inputs));
  // SQLite keeps recent changes in the second file. An export describes itself in one of the others.
  for (const std::string& path :
       {a.from, a.from + "-wal", a.from + "/export.json", a.from + "/schema.cypher", a.from + "/copy.cypher"})
    if (!a.from.empty() && is_file(path)) command.inputs.push_back(path);
  for (const std::string& path : {a.mapping, a.configuration}) {
    if (is_file(path)) command.inputs.push_back(path);
    else if (!path.empty()) command.obstacle = fmt::format("{} is a pipe, whose content cannot be read again", path);
  }
  return command;
}

// The journal is always ready for the end of the process, so a signal only has to print the advice.
void advise_on_interruption(const ImportJournal& journal, const ImportTag& tag) {
  static const std::string* advice = nullptr;
  advice = new std::string(
      fmt::format("\nlgraph_import: interrupted. {}\n{}", escape_controls(journal.how_to_go_on()), tag.how_to_undo()));
  for (const int number : {SIGINT, SIGTERM}) {
    const auto handler = [](int received) {
      [[maybe_unused]] const ssize_t written = ::write(STDERR_FILENO, advice->data(), advice->size());
      std::signal(received, SIG_DFL);
      std::raise(received);
    };
    if (std::signal(number, handler) == SIG_IGN) std::signal(number, SIG_IGN);  // as for a shell's background job
  }
}

Status run_script(env::FileSystem& files, const std::string& path, const Arguments& a, ImportJournal& journal) {
  if (a.importer.continue_on_error) return bad_input("a script has no rows to skip: leave out --continue-on-error");
  GRAFT_TRY_ASSIGN(const ScriptCounts counts, import_script(files, path, a.defaults.text.encoding, journal));
  fmt::print("Ran {}. The database has {} and {}.\n", counted(counts.statements, "statement"),
             counted(counts.nodes, "node"), counted(counts.relationships, "relationship"));
  return {};
}

Status print_counts(const Result<Importer::Counts>& counts, const Arguments& a, env::Duration begun) {
  if (!counts.ok()) return counts.error();
  fmt::print("Imported {} and {} in {}.\n", counted(counts->nodes, "node"),
             counted(counts->relationships, "relationship"), env::duration_text(env::PosixClock().monotonic() - begun));
  for (const size_t kind : {0U, 1U}) {
    const uint64_t all = kind == 0 ? counts->nodes : counts->relationships, changed = counts->changed[kind],
                   unchanged = counts->unchanged[kind];
    if (a.importer.merges)
      fmt::print("{}: {} created, {} changed, {} unchanged.\n", kind == 0 ? "Nodes" : "Relationships",
                 count_text(all - changed - unchanged), count_text(changed), count_text(unchanged));
  }
  if (counts->replaced != 0)
    fmt::print("Deleted {} whose foreign key has changed.\n", counted(counts->replaced, "relationship"));
  if (counts->skipped != 0)
    fmt::print("Skipped {}: see {}.\n", counted(counts->skipped, "bad row"), a.importer.bad_rows);
  return {};
}

// journal: null for an offline import.
Result<Importer::Counts> run_plan(env::FileSystem& files, ImportPlan plan, const Arguments& a, const std::string& alias,
                                  ImportJournal* journal) {
  env::ThreadRunner pool("worker", env::processor_count() + 1);  // one may be waiting for the disk
  std::unique_ptr<ImportSink> sink;
  if (journal != nullptr) {
    sink = make_online_sink(*journal);
  } else {
    GRAFT_TRY_ASSIGN(sink, make_offline_sink(files, a.to, plan, pool, alias));
  }
  return Importer(files, pool, *sink, a.importer).run(std::move(plan));
}

Status run_online(env::FileSystem& files, ImportPlan plan, const Arguments& a, ImportCommand command,
                  env::Duration begun) {
  GRAFT_TRY_ASSIGN(Client client, connect_for_import(a.target));
  const graph::DatabaseDescription description = plan.description;
  GRAFT_TRY(check_may_install(client, description));
  if (!description.denials.empty()) {
    GRAFT_TRY_ASSIGN(const auto nodes, client.rows_with_retries("MATCH (n) RETURN 1 LIMIT 1", {}));
    if (!nodes.empty() && !a.resume)
      return bad_input(
          "the export has denials, which would also hide the data that this database has already. Import into an "
          "empty database, or remove \"denials\" from export.json and write the DENY commands yourself");
    // The first run has stored the denials. If there was no such run, they would hide other data.
    if (nodes.empty())
      GRAFT_TRY(client.transaction_with_retries([&] { return run_each(client, statements_before_data(description)); }));
  }
  GRAFT_TRY_ASSIGN(const auto journal, ImportJournal::open(files, std::move(client), std::move(command)));
  GRAFT_TRY_ASSIGN(const ImportTag tag, ImportTag::attach(*journal));
  advise_on_interruption(*journal, tag);
  // The journal is removed only after the success has been reported, so a killed importer leaves no doubt.
  const auto close = [&](const Status& outcome) {
    if (outcome.ok() || journal->has_committed()) fmt::print("{}", tag.report(journal->client(), outcome));
    return journal->close(outcome);
  };
  if (!plan.script.empty()) return close(run_script(files, plan.script, a, *journal));
  const Result<Importer::Counts> counts = run_plan(files, std::move(plan), a, "", journal.get());
  const Status installed = counts.ok() ? install_definitions(journal->client(), description) : Status();
  return close(installed.ok() ? print_counts(counts, a, begun) : installed);
}

Result<Importer::Counts> run_copy(env::FileSystem& files, const CLI::App& app, Arguments& a, const std::string& alias) {
  Target& source = a.copy.source;
  source.uri = a.from;
  a.copy.continue_on_error = a.importer.continue_on_error;
  if (a.online) return copy_into_database(files, a.copy, a.target);
  // The source is the only server here, so the usual login can only be meant for it.
  if (source.user.empty() && app.count("--user") + app.count("--username") != 0) source.user = a.target.user;
  if (std::getenv(source.password_variable) == nullptr && std::getenv(a.target.password_variable) != nullptr)
    source.password_variable = a.target.password_variable;
  return copy_into_directory(files, a.copy, a.to, alias);
}

Status run_follower(const Arguments& a, TableOrigin origin) {
  if (origin != TableOrigin::kPostgres || !a.online || !a.to.empty() || !a.write_mapping.empty())
    return bad_input(
        "--follow and --unfollow need --from with a postgresql:// URI and --online, and take neither --to nor "
        "--write-mapping");
  if (a.importer.continue_on_error) return bad_input("a follower skips no rows: leave out --continue-on-error");
  const TableImport import = table_import(a, origin);
  // The follower must survive a crash at any moment, so it needs no other way to stop.
  if (a.follow)
    for (const int number : {SIGTERM, SIGINT}) std::signal(number, [](int) { std::_Exit(0); });
  Result<Client> graph = connect_for_import(a.target);
  for (bool first = true; a.follow && !graph.ok() && is_retryable(graph.error().code); first = false) {
    if (first) follow::warn("trying again after this error: " + graph.error().message);
    env::pause_for(std::chrono::seconds(1));
    graph = connect_for_import(a.target);
  }
  if (!graph.ok()) return graph.error();
  if (a.unfollow) return follow::unfollow_postgres(*graph, import.login);
  return follow::follow_postgres(*graph, {import.login, import.mapping, a.copy.scratch, a.resync});
}

Status run(const CLI::App& app, Arguments& a) {
  env::PosixFileSystem files;
  const TableOrigin origin = find_table_origin(files, a.from);
  const bool copies = origin == TableOrigin::kNone && a.from.find("://") != std::string::npos;
  if (copies && !a.from.starts_with("neo4j") && !a.from.starts_with("bolt"))
    return bad_input(
        "--from: the scheme must be postgresql, neo4j or bolt. Give an SQLite file by its path. For any other "
        "database, export each table to a CSV or Parquet file, and give that folder of tables");
  if (!a.target.directory.empty()) {
    if (!a.to.empty()) return bad_input("--open imports through the directory's server: leave out --to");
    a.online = true;
  }
  GRAFT_TRY(check_copy_options(app, copies, copies || origin == TableOrigin::kPostgres));
  GRAFT_TRY(check_table_options(app, origin));
  GRAFT_TRY(check_neo4j_options(app));
  GRAFT_TRY(complete_defaults(a));
  a.command = command_for_proposals(app);
  if (!a.mapping.empty()) {
    GRAFT_TRY_ASSIGN(a.tables.given, read_mapping(files, a.mapping));
  }
  const bool follows = a.follow || a.unfollow;
  const bool has_rows = origin != TableOrigin::kNone || a.from.empty();
  if (a.importer.merges && (!a.online || follows || !has_rows))
    return bad_input(
        "--merge updates a running database from tables: give it with --online, and with --nodes, --relationships, -c "
        "or the tables of --from");
  if (!has_rows && app.count("--link") + app.count("--key") != 0)
    return bad_input("{} says itself what its links are: leave out --link and --key", a.from);
  if (a.resume && (!a.online || copies || follows || !a.write_mapping.empty()))
    return bad_input(
        "--resume is for an online import of files. This command can be repeated as it is: leave out --resume");
  if (!a.write_mapping.empty() && !follows)
    return write_proposed_mapping(files, table_import(a, origin), a.write_mapping);
  if (a.dry_run) return bad_input("there is no dry run: import into a directory that you remove afterwards");
  if (!a.url.empty()) return bad_input("Graft imports through Bolt: give --uri neo4j://HOST:7687 in place of --url");
  if (!a.online && a.to.empty() && !a.configuration.empty()) a.to = "./db";  // TuGraph's default
  if (a.online != a.to.empty())
    return bad_input("give either --to DATADIR or --online, or --open DIRECTORY; --help has examples");
  if (const std::string problem = unexpanded_path_problem(a.to); !problem.empty())
    return bad_input("--to: {}", problem);
  if (!a.password.empty()) setenv("GRAFT_PASSWORD", a.password.c_str(), 1);
  if (follows) return run_follower(a, origin);
  const env::PosixClock clock;
  const env::Duration begun = clock.monotonic();
  GRAFT_TRY_ASSIGN(ImportPlan plan, copies ? ImportPlan() : make_plan(files, a, origin));
  for (const char* name : {"--label", "--type", "--id-key"})
    if (plan.graph == nullptr && app.count(name) != 0)
      return bad_input("{} is only for a graph in one file, such as GraphML or JSON: leave it out", name);
  warn_of_unused_options(app, a, plan);
  if (a.online && !copies) {
    ImportCommand command = command_of_import(files, app, a, origin, plan);
    return run_online(files, std::move(plan), a, std::move(command), begun);
  }
  if (!plan.script.empty())
    return bad_input("{} is a Cypher script, which needs a running server: give --online in place of --to",
                     plan.script);
  GRAFT_TRY_ASSIGN(const std::string alias, a.online ? std::string() : offline_alias(a.target.database));
  const Result<Importer::Counts> counts =
      copies ? run_copy(files, app, a, alias) : run_plan(files, std::move(plan), a, alias, nullptr);
  GRAFT_TRY(print_counts(counts, a, begun));
  if (a.online) {
    fmt::print("The copy has filled the empty database in one step, so it has no commits to undo.\n");
    return {};
  }
  if (!alias.empty()) fmt::print("A new directory has one database, \"default\". \"{}\" is an alias of it.\n", alias);
  fmt::print("Start a server with \"directory\": \"{}\". For a cluster, first copy it to each founder.\n", a.to);
  return {};
}

}  // namespace
}  // namespace graft::tools

int main(int argc, char** argv) {
  using namespace graft::tools;
  CLI::App app("Loads nodes and relationships from files, SQLite, PostgreSQL, or a running Neo4j, TuGraph or Graft.",
               "lgraph_import");
  app.footer(kExamples);
  app.set_version_flag("--version", std::string(graft::kVersion));
  app.failure_message([](const CLI::App* failed, const CLI::Error& error) {
    return without_passwords(CLI::FailureMessage::simple(failed, error));
  });
  Arguments arguments;
  add_options(app, arguments);
  add_table_options(app, arguments.tables);
  add_follow_options(app, arguments);
  add_copy_options(app, arguments.copy);
  add_tugraph_options(app, arguments);
  add_neo4j_options(app, arguments);
  CLI11_PARSE(app, argc, argv);
  std::setvbuf(stdout, nullptr, _IOLBF, 0);
  const graft::Status done = run(app, arguments);
  if (!done.ok())
    fmt::print(stderr, "lgraph_import: {}\n", graft::escape_controls_in_lines(without_passwords(done.error().message)));
  if (!done.ok() && done.error().detail == graft::ErrorDetail::kDirectoryNotEmpty) {
    if (arguments.overwrite) std::fputs(kOverwriteAdvice, stderr);
    if (!arguments.target.database.empty()) std::fputs(kSecondGraphAdvice, stderr);
  }
  return done.ok() ? 0 : 1;
}
