#include <algorithm>
#include <utility>

#include "cypher/procedures/restore.h"
#include "cypher/query.h"
#include "env/posix/machine.h"
#include "env/posix/random.h"
#include "graph/access/database_records.h"
#include "graph/catalog/stored_statement.h"
#include "graph/search/analysis_version.h"
#include "graph/search/search_terms.h"
#include "graph/value/nested_value.h"
#include "graph/write/bulk_loader.h"
#include "graph/write/databases/database_changes.h"
#include "libraries/libraries.h"
#include "replication/members/member_records.h"
#include "replication/recovery/seed.h"
#include "server/auth/users.h"
#include "tables/bad_input.h"
#include "tables/progress.h"
#include "tools/export/stored_statements.h"
#include "tools/import/sink.h"

namespace graft::tools {
namespace {

using graph::BulkLoader;

// The format comes before the indexes, whose analyzers depend on it. It also keeps older programs off.
Status write_system_records(replication::SeedWriter& seed, const std::string& alias) {
  graph::IdAllocator ids{graph::GraphView(seed.store().applied())};
  graph::GraphTransaction transaction(seed.fork(), ids, nullptr);
  replication::set_cluster_format(transaction, replication::kNewestFormat);
  if (!alias.empty()) transaction.set_system_record(graph::alias_key(alias), graph::kDefaultDatabase);
  return seed.commit(transaction.release_fork());
}

class OfflineSink final : public DirectorySink {
 public:
  OfflineSink(std::unique_ptr<replication::SeedWriter> seed, const ImportPlan& plan, env::TaskRunner& pool)
      : seed_(std::move(seed)),
        exported_catalog_(plan.description.catalog),
        description_(plan.description),
        exported_sums_(plan.state_sums),
        pool_(pool) {}

  Status change_schema(const std::string& statement) override {
    GRAFT_CHECK(!loader_);
    if (exported_catalog_ != nullptr) return {};  // it has the schema
    graph::IdAllocator ids(view());
    graph::GraphTransaction transaction(seed_->fork(), ids, nullptr);
    GRAFT_TRY(run(statement, cypher::QueryType::kSchema, transaction));
    return seed_->commit(transaction.release_fork());
  }

  Result<std::shared_ptr<const graph::CatalogData>> catalog() override {
    return exported_catalog_ != nullptr ? exported_catalog_
                                        : std::make_shared<const graph::CatalogData>(view().catalog_data());
  }

  Status add(graph::EntityKind entity, ImportBatch* batch, bool) override {
    const bool nodes = entity == graph::EntityKind::kNode;
    BulkLoader& graph = loader();
    has_nested_values_ = has_nested_values_ || std::ranges::any_of(batch->values, graph::is_nested);
    if (batch->keys != key_names_) {
      key_names_ = batch->keys;
      key_tokens_.clear();
      for (const std::string& key : *key_names_) {
        GRAFT_TRY_ASSIGN(key_tokens_.emplace_back(), graph.property_key(key));
      }
    }
    std::vector<graph::PropertyKeyId> all_keys;
    all_keys.reserve(batch->value_keys.size());
    for (const uint32_t key : batch->value_keys) all_keys.push_back(key_tokens_[key]);
    std::vector<uint32_t> tokens(batch->names.size(), graph::kNoToken);
    for (ImportBatch::Row& row : batch->rows) {
      uint32_t& token = tokens[row.names];
      if (token == graph::kNoToken) {
        const std::vector<std::string>& names = batch->names[row.names];
        GRAFT_TRY_ASSIGN(token, nodes ? graph.label_set(names) : graph.type(names.front()));
      }
      const bool keeps_id = exported_catalog_ != nullptr && row.key.type() == graph::ValueType::kInteger;
      const uint64_t id = keeps_id ? static_cast<uint64_t>(row.key.as_integer()) : graph::kNoId;
      const auto keys = std::span(all_keys).subspan(row.first_value, row.value_count);
      if (nodes) {
        GRAFT_TRY_ASSIGN(row.node, graph.add_node(id, token, {keys, batch->properties(row)}));
      } else {
        GRAFT_TRY(graph.add_relationship(id, token, row.start, row.end, {keys, batch->properties(row)}));
      }
    }
    return {};
  }

  void set_description(graph::DatabaseDescription description) override { description_ = std::move(description); }

  Status build() override {
    if (std::exchange(built_, true)) return {};
    GRAFT_TRY(with_progress("linking", &BulkLoader::link));
    GRAFT_TRY(with_progress("indexing", &BulkLoader::build_indexes));
    return exported_catalog_ == nullptr ? prove_constraints() : Status();  // an export is compared with its sums
  }
  replication::SeedWriter& seed() override { return *seed_; }

  Result<graph::List> named_rows(const std::string& statement) override {
    graph::IdAllocator ids(view());
    graph::GraphTransaction transaction(seed_->fork(), ids, nullptr);
    return run(statement, cypher::QueryType::kRead, transaction);
  }

  Status finish() override {
    GRAFT_TRY(build());
    if (exported_catalog_ != nullptr) GRAFT_TRY(compare_sums());
    GRAFT_TRY(open_database());
    return seed_->finish();
  }

 private:
  graph::GraphView view() const { return graph::GraphView(seed_->store().applied()); }

  // The bulk loader checks only uniqueness.
  Status prove_constraints() {
    const graph::GraphView loaded = view();
    graph::IdAllocator ids(loaded);
    graph::GraphTransaction probe(seed_->fork(), ids, nullptr);
    for (const graph::ConstraintDefinition& rule : loaded.catalog().constraints()) {
      const graph::SchemaTask task{.kind = graph::SchemaTask::Kind::kCheckConstraint, .constraint = rule.name};
      GRAFT_TRY(probe.check_existing(task, 0, graph::kNoId));
    }
    return {};
  }

  Status open_database() {
    graph::IdAllocator ids(view());
    graph::GraphTransaction transaction(seed_->fork(), ids, nullptr);
    // Without the option, the application could read the imported values but not change them.
    description_.options.nested_properties = has_nested_values_;
    GRAFT_TRY(graph::open_database(transaction, {}, description_));
    // An export's catalog has brought its triggers along, but with the owners of another cluster and without progress.
    for (const graph::StoredStatementPtr& old : std::vector(view().catalog_data().stored_statements()))
      transaction.drop_stored_statement(old);
    for (const std::string& statement : statements_after_data(description_))
      GRAFT_TRY(run(statement, std::nullopt, transaction));
    GRAFT_TRY(seed_->commit(transaction.release_fork()));
    if (has_nested_values_)
      fmt::print("The graph has nested values, so its database has the option nestedProperties 'ON'.\n");
    print_installed(description_);
    return {};
  }

  BulkLoader& loader() {
    if (!loader_)
      loader_.emplace(seed_->store(), **catalog(), pool_, BulkLoader::Options{.sort_bytes = env::memory_bytes() / 4});
    return *loader_;
  }

  Result<graph::List> run(const std::string& statement, std::optional<cypher::QueryType> type,
                          graph::GraphTransaction& transaction) {
    const auto prepared = engine_->prepare(statement, transaction.view());
    if (const auto* error = std::get_if<cypher::QueryError>(&prepared)) return Error{error->code, error->message};
    if (type && std::get<0>(prepared)->type() != *type) return bad_input("this is not a schema statement");
    const env::PosixClock clock;
    env::KernelRandom random;
    cypher::ExecutionOptions options;
    options.clock = &clock;
    options.random = &random;
    options.procedure_context = {&transaction.view(), &transaction, std::string(server::kDefaultUser)};
    const auto execution = engine_->start(std::get<0>(prepared), transaction.view(), &transaction, std::move(options));
    graph::List rows;
    for (bool done = false; !done;) {
      GRAFT_TRY_ASSIGN(const cypher::RowBatch batch, execution->next(1, &done));
      for (auto value = batch.values.begin(); value != batch.values.end();) {
        graph::Map row;
        for (const std::string& column : std::get<0>(prepared)->columns()) row.emplace_back(column, *value++);
        rows.push_back(graph::Value::map(std::move(row)));
      }
    }
    return rows;
  }

  Status with_progress(const char* title, Status (BulkLoader::*step)(const BulkLoader::OnProgress&)) {
    // A step sorts for a long time before its first report. That time must not count towards the pace.
    std::unique_ptr<Progress> progress;
    return (loader().*step)([&](uint64_t more, uint64_t total) {
      if (!progress) progress = std::make_unique<Progress>(title, Progress::Unit::kRows, total);
      progress->advance(more);
    });
  }

  // System records are the users and the members, which are not exported. An index that was being built is whole now.
  Status compare_sums() const {
    const bool settled =
        graph::schema_tasks(*exported_catalog_).empty() &&
        std::ranges::none_of(exported_catalog_->indexes(), [](const auto& index) {
          return graph::successor_of(index) || graph::search_terms_of(index) == graph::SearchTerms::kBackfilling;
        });
    const std::string sums = graph::state_sums(view()).to_string();
    if (!exported_sums_.starts_with(sums.substr(0, sums.find(settled ? " system=" : " indexes="))))
      return bad_input(
          "the state sums differ from the export's, so its files have changed: export again, or load "
          "edited files with --online, or with --nodes and --relationships");
    fmt::print("The state sums equal the export's.\n");
    return {};
  }

  const std::unique_ptr<replication::SeedWriter> seed_;
  const std::shared_ptr<const graph::CatalogData> exported_catalog_;
  graph::DatabaseDescription description_;
  const std::string exported_sums_;
  env::TaskRunner& pool_;
  const std::unique_ptr<cypher::QueryEngine> engine_ = cypher::QueryEngine::create(cypher::make_procedure_registry());
  std::optional<BulkLoader> loader_;                           // once the schema is complete
  std::shared_ptr<const std::vector<std::string>> key_names_;  // of the last batch
  std::vector<graph::PropertyKeyId> key_tokens_;
  bool built_ = false, has_nested_values_ = false;
};

}  // namespace

Result<std::unique_ptr<DirectorySink>> make_offline_sink(env::FileSystem& files, const std::string& directory,
                                                         const ImportPlan& plan, env::TaskRunner& pool,
                                                         const std::string& alias) {
  GRAFT_TRY_ASSIGN(auto seed, replication::SeedWriter::create(files, directory));
  GRAFT_TRY(write_system_records(*seed, alias));
  return {std::make_unique<OfflineSink>(std::move(seed), plan, pool)};
}

Result<std::string> offline_alias(const std::string& database) {
  if (database.empty()) return database;
  GRAFT_TRY_ASSIGN(const std::string name, cypher::stored_database_name(database));
  const bool built_in =
      name == graph::kDefaultDatabase || graph::alias_key(name) == graph::alias_key(graph::kDefaultAlias);
  return built_in ? std::string() : name;
}

}  // namespace graft::tools
