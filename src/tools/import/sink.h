#pragma once

// The destination of imported rows. One thread; methods are called in declaration order.

#include "env/task_runner.h"
#include "replication/recovery/seed.h"
#include "tables/row_parser.h"
#include "tools/import/import_journal.h"
#include "tools/import/plan.h"

namespace graft::tools {

class ImportSink {
 public:
  virtual ~ImportSink() = default;

  virtual Status change_schema(const std::string& statement) = 0;
  virtual Result<std::shared_ptr<const graph::CatalogData>> catalog() = 0;
  // A running database may have nodes already, and keeps each batch even if a later one fails. Otherwise null.
  virtual ImportJournal* journal() { return nullptr; }
  Client* database() { return online() ? &journal()->client() : nullptr; }
  bool online() { return journal() != nullptr; }
  // Whether rows may stay although the import fails.
  bool has_committed() { return online() && journal()->has_committed(); }
  // Sets Row::node. It may reject rows; unless continue_on_error is set, it then adds none after the first.
  virtual Status add(graph::EntityKind entity, ImportBatch* batch, bool continue_on_error) = 0;
  virtual Status finish() = 0;
};

// A sink whose graph can be examined before it is kept.
class DirectorySink : public ImportSink {
 public:
  // finish() installs the triggers, jobs, named routines and denials of this description. By default, the plan's.
  virtual void set_description(graph::DatabaseDescription description) = 0;
  // After the last add(): makes the graph the seed's applied version. finish() does so if nobody has.
  virtual Status build() = 0;
  virtual replication::SeedWriter& seed() = 0;
  virtual Result<graph::List> named_rows(const std::string& statement) = 0;  // of a read, like Client's
};

// A new data directory, which is removed again unless finish() succeeds. With the plan's catalog the entities keep
// their ids, and finish() compares the state sums. alias: a further name of its database, or empty.
Result<std::unique_ptr<DirectorySink>> make_offline_sink(env::FileSystem& files, const std::string& directory,
                                                         const ImportPlan& plan, env::TaskRunner& pool,
                                                         const std::string& alias = {});
// The alias under which a new directory's database answers to that name; empty if it needs none.
Result<std::string> offline_alias(const std::string& database);
// Fails unless the target's database exists and is the present.
Result<Client> connect_for_import(const Target& target);
// A transaction for each batch. The journal must outlive the sink.
std::unique_ptr<ImportSink> make_online_sink(ImportJournal& journal);

}  // namespace graft::tools
