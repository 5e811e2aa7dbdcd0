#include "tools/import/server_copy.h"

#include <absl/strings/str_replace.h>

#include <cstdlib>

#include "env/ordered_tasks.h"
#include "env/posix/process.h"
#include "env/posix/temporary.h"
#include "env/posix/thread_runner.h"
#include "tables/answer_parts.h"
#include "tables/bad_input.h"
#include "tools/backup/database_restore.h"
#include "tools/export/stored_statements.h"
#include "tools/import/graph_copier.h"

namespace graft::tools {
namespace {

// The client's error messages name the target's options, so replace those by the source's options.
Result<Client> connect_to_source(const Target& source) {
  Result<Client> client = Client::connect(source, Client::Mode::kRead);
  if (client.ok()) return client;
  return Error{client.error().code,
               "--from: " + absl::StrReplaceAll(client.error().message, {{"--uri", "--from"},
                                                                         {"--user", "--from-user"},
                                                                         {"--database", "--from-database"},
                                                                         {"--client-", "--from-client-"},
                                                                         {"GRAFT_PASSWORD", "GRAFT_FROM_PASSWORD"}})};
}

// Builds and compares the copy in the directory, then lets `keep` make it last.
Result<Importer::Counts> copy_through(env::FileSystem& files, Client& source, const ServerCopy& copy,
                                      const std::string& directory, const std::string& alias,
                                      const std::function<Status(DirectorySink&, const ExportManifest&)>& keep) {
  env::ThreadRunner pool("worker", env::processor_count() + 1);  // one may be waiting for the disk
  GRAFT_TRY_ASSIGN(const auto sink, make_offline_sink(files, directory, {}, pool, alias));
  warn_of_definitions_in_neo4j(source);
  GraphCopier copier(source, *sink, pool, copy.continue_on_error);
  Result<Importer::Counts> counts = copier.run();
  if (const Status kept = counts.ok() ? keep(*sink, copier.source_state()) : counts.error(); !kept.ok()) {
    const bool in_doubt = kept.error().code == ErrorCode::kUnknownOutcome;
    return Error{kept.error().code, kept.error().message + (in_doubt ? "\nThe database has all of the copy, or none."
                                                                     : "\nNothing was imported.")};
  }
  copier.print_comparison();
  return counts;
}

// Removes a directory at the end of its scope, and also if SIGINT or SIGTERM ends the program. After env::take_signals.
class ScratchRemover {
 public:
  ScratchRemover(env::FileSystem& files, const std::string& path) {
    waiting_.add([&files, path] {
      const bool stopped = env::wait_for_signal({}) == env::Signal::kStop;
      if (const Status removed = files.remove_tree(path); !removed.ok())
        fmt::print(stderr, "Warning: {}\n", removed.error().message);
      if (stopped) std::_Exit(1);
    });
  }
  ~ScratchRemover() { env::wake_up(); }

 private:
  env::ThreadRunner thread_{"signals"};
  env::OrderedTasks<void> waiting_{thread_};
};

Result<std::string> name_of_writable_database(Client& client) {
  GRAFT_TRY_ASSIGN(const auto info, client.rows("CALL db.info() YIELD name"));
  const graph::Value name = info.at(0).at(0);
  GRAFT_TRY_ASSIGN(const auto access, client.rows("SHOW DATABASE $name YIELD access", {{"name", name}}));
  if (!access.empty() && text_of(access[0].at(0)) == "read-only")
    return bad_input("the database {} is read-only: give another as --database", text_of(name));
  return std::string(text_of(name));
}

Status check_database_empty(Client& client, const std::string& name) {
  ExportManifest state;
  const auto rules = read_schema(client, &state);
  if (!rules.ok() && rules.error().code == ErrorCode::kForbidden)
    return bad_input("--user must be an administrator for a copy: {}", rules.error().message);
  if (!rules.ok()) return rules.error();
  GRAFT_TRY_ASSIGN(const uint64_t nodes, count_entities(client, graph::EntityKind::kNode));
  if (nodes == 0 && rules->empty()) return {};
  return bad_input(
      "a copy needs an empty database, and {} has {}: run CREATE DATABASE NAME in lgraph_cli, and give --database "
      "NAME. "
      "To add to a graph, import the files of lgraph_export",
      name, nodes != 0 ? "nodes" : "a schema");
}

}  // namespace

Result<Importer::Counts> copy_into_directory(env::FileSystem& files, const ServerCopy& copy,
                                             const std::string& directory, const std::string& alias) {
  GRAFT_TRY_ASSIGN(Client source, connect_to_source(copy.source));
  return copy_through(files, source, copy, directory, alias, [](DirectorySink& sink, const ExportManifest& state) {
    sink.set_description(state.description);
    return sink.finish();
  });
}

Result<Importer::Counts> copy_into_database(env::FileSystem& files, const ServerCopy& copy, const Target& target) {
  GRAFT_TRY_ASSIGN(Client source, connect_to_source(copy.source));
  GRAFT_TRY_ASSIGN(Client named, connect_for_import(target));
  GRAFT_TRY_ASSIGN(const std::string name, name_of_writable_database(named));
  Client database = named.session_in(name);  // an alias or the user's home may move meanwhile
  const auto check_empty = [&] { return check_database_empty(database, name); };
  GRAFT_TRY(check_empty());
  const auto new_restore = [&] { return DatabaseRestore(named.session_in(graph::kSystemDatabase), true); };
  GRAFT_TRY(new_restore().begin(name));  // a trial, so that a refusal does not come after hours
  env::take_signals();
  GRAFT_TRY_ASSIGN(const std::string scratch, env::make_scratch_directory(copy.scratch, "lgraph_import", "--scratch"));
  const ScratchRemover remover(files, scratch);
  auto description = graph::DatabaseDescription::data_alone();
  const auto send = [&](DirectorySink& sink, const ExportManifest& state) -> Status {
    description = state.description;
    GRAFT_TRY(check_may_install(database, description));
    DatabaseRestore restore = new_restore();
    GRAFT_TRY(restore.begin(name));
    GRAFT_TRY(restore.send(sink.seed(), 0));
    GRAFT_TRY(restore.finish(description, graph::Lineage(), &database, check_empty));
    return {};
  };
  GRAFT_TRY_ASSIGN(const Importer::Counts counts, copy_through(files, source, copy, scratch, "", send));
  GRAFT_TRY(install_definitions(database, description));
  return counts;
}

}  // namespace graft::tools
