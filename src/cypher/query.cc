#include "cypher/query.h"

#include "cypher/default_language.h"
#include "cypher/executor/nested_execution.h"
#include "cypher/executor/parallel/morsels.h"
#include "cypher/executor/plan_execution.h"
#include "cypher/functions/foreign_entities.h"
#include "cypher/parser/copy_tree.h"
#include "cypher/parser/database_command.h"
#include "cypher/parser/parser.h"
#include "cypher/plan/describe.h"
#include "cypher/plan/determinism.h"
#include "cypher/plan/plan_writes.h"
#include "cypher/plan_cache.h"
#include "cypher/planner/informed_plan.h"
#include "cypher/planner/planner.h"
#include "cypher/procedures/registry.h"
#include "cypher/procedures/stored_routines.h"
#include "cypher/procedures/used_database.h"
#include "cypher/runtime/quarantine_check.h"
#include "cypher/semantic/analyzer.h"
#include "cypher/semantic/condition.h"
#include "cypher/semantic/notifications.h"
#include "cypher/server_command.h"
#include "env/crash/running_statement.h"
#include "env/heap.h"
#include "graph/access/access_rights.h"
#include "graph/access/database_records.h"
#include "graph/read/read_access.h"
#include "graph/read/relabelling.h"
#include "graph/value/cypher_text.h"

namespace graft::cypher {
namespace {

const DatabaseCommand* database_command_of(const Statement& statement) {
  if (statement.command == nullptr || statement.command->kind != CommandKind::kDatabase) return nullptr;
  return &statement.command->as<DatabaseCommand>();
}

bool is_dropping_command(const Statement& statement) {
  if (const DatabaseCommand* command = database_command_of(statement))
    return command->verb == DatabaseVerb::kDrop || command->verb == DatabaseVerb::kPurge;
  return statement.command != nullptr && statement.command->kind == CommandKind::kDropIndex;
}

IsOwnGraph own_graph_of(const graph::GraphView& view, const FilterSampler* sampler) {
  return std::bind_front(is_own_graph, std::cref(view), sampler == nullptr ? nullptr : sampler->call());
}

// Without the option such an item is a mistake, even if no row reaches it. A plan may serve several databases, so each
// run checks this.
Status check_change_inside(const std::string& property, const graph::GraphView& view) {
  if (property.empty()) return {};
  const graph::DatabaseRecord database = graph::database_of(view.everything()).value_or(graph::DatabaseRecord());
  if (database.options.nested_properties) return {};
  return Error{ErrorCode::kSyntax,
               fmt::format("SET or REMOVE would change entries inside `{0}`, but this database stores no maps. Change "
                           "that property as a whole, as in SET {0} = {0} + 1, or run ALTER DATABASE {1} SET OPTION "
                           "nestedProperties 'ON'.",
                           property, graph::cypher_name(database.name))};
}

// What the engine is asked to plan.
struct StatementSource {
  std::string_view text;
  bool entity_parameters = false;   // see PlannerOptions
  const GraphPart* part = nullptr;  // has the tree of `text`; null for a whole statement
};

// A statement after its analysis. It is immutable, and all plans of the statement share it.
struct AnalysedStatement {
  std::string text;
  StatementSource source;  // a part is valid while it runs, because the statement around it is running too
  PlanBasis basis;
  std::shared_ptr<const ProcedureRegistry> registry;  // with the stored procedures and functions that it calls
  Arena arena;
  Statement statement;
  Analysis analysis;
  std::string shape;
  uint64_t bytes = 0;

  // Whether each USE that was taken for the statement's own graph, or for another one, still is that.
  // sampler: null if the parameters are not known yet.
  bool has_same_graphs(const graph::GraphView& view, const FilterSampler* sampler) const {
    return std::ranges::all_of(analysis.graph_names, [&](const auto& entry) {
      const auto& [used, is_own] = entry;
      return (!used.is_parameter || sampler != nullptr) && own_graph_of(view, sampler)(used) == is_own;
    });
  }
};

uint64_t heap_bytes_since(int64_t before) {
  return static_cast<uint64_t>(std::max<int64_t>(env::thread_heap_bytes() - before, 0));
}

// A statement whose analysis has failed, perhaps for want of a stored routine. The routine may be missing only from
// this view, because a server plans before it follows USE or waits for the client's bookmarks. So the statement counts
// as a read, which takes the server through those steps, and it fails only when it is started.
class Unresolved final : public PreparedQuery {
 public:
  Unresolved(const AnalysedStatement& failed, Error why) : error(std::move(why)) {
    if (!failed.statement.used_databases.empty()) used_ = failed.statement.used_databases.front();
    fingerprint_ = statement_fingerprint(failed.text);
    shape_ = {failed.shape, checksum64(failed.shape)};
  }
  const std::vector<std::string>& columns() const override { return columns_; }
  QueryMode mode() const override { return QueryMode::kNormal; }
  QueryType type() const override { return QueryType::kRead; }
  bool is_server_call() const override { return false; }
  bool expects_large_write() const override { return false; }
  Effects effects() const override { return {}; }
  const std::vector<Notification>& notifications() const override { return notifications_; }
  PlanDescription plan() const override { return {.operator_name = "Unresolved"}; }
  Result<std::string> used_database(const graph::Map& parameters) const override {
    return used_ ? used_name(*used_, parameters) : std::string();
  }

  const Error error;

 private:
  std::optional<UsedDatabase> used_;
  const std::vector<std::string> columns_;
  const std::vector<Notification> notifications_;
};

const Error* error_of_unresolved(const PreparedQuery& query) {
  return typeid(query) == typeid(Unresolved) ? &static_cast<const Unresolved&>(query).error : nullptr;
}

class Prepared final : public PreparedQuery {
 public:
  // unproved: the plan for versions in which a proof of `planned` fails; null if it has none.
  Prepared(std::shared_ptr<const AnalysedStatement> analysed, PlannedStatement planned,
           std::shared_ptr<const Plan> unproved, std::vector<Notification> notifications, bool restricted,
           uint64_t bytes)
      : analysed_(std::move(analysed)),
        statement_(analysed_->statement),
        analysis_(analysed_->analysis),
        planned_(std::move(planned)),
        unproved_(std::move(unproved)),
        notifications_(std::move(notifications)),
        bytes_(bytes + analysed_->bytes),
        restricted_(restricted),
        begins_with_batches_(begins_with_batches(*planned_.plan->root)),
        depends_on_call_(std::ranges::any_of(planned_.samples_used, &SampleUsed::each_call)) {
    fingerprint_ = statement_fingerprint(analysed_->text);
    shape_ = {analysed_->shape, checksum64(analysed_->shape)};
    GRAFT_CHECK(planned_.type == QueryType::kRead || effects().writes());
    if (waits_for_members()) columns_ = {"address", "state", "message", "success"};
    if (planned_.plan->root->op != PlanOp::kProduceResults) return;
    for (const auto& column : planned_.plan->root->as<PlanResults>().columns) columns_.push_back(column.first);
  }
  const std::vector<std::string>& columns() const override { return columns_; }
  QueryMode mode() const override { return statement_.mode; }
  QueryType type() const override { return planned_.type; }
  bool calls_server() const override { return analysis_.calls_server; }
  bool is_server_call() const override { return analysis_.calls_server && analysis_.standalone_call; }
  bool only_frees_space() const override {
    return is_dropping_command(statement_) || (analysis_.standalone_call && effects().has(Effect::kFreesSpace));
  }
  bool needs_dialect() const override { return analysis_.needs_dialect; }
  bool expects_large_write() const override { return planned_.expects_large_write; }
  const std::vector<Notification>& notifications() const override { return notifications_; }
  PlanDescription plan() const override {
    PlanDescription plan = describe_plan(*planned_.plan, !restricted_);
    if (planned_.corrected) plan.arguments.emplace_back(kCorrectedArgument, graph::Value::boolean(true));
    return plan;
  }
  uint64_t memory_bytes() const override { return bytes_; }

  bool commits_in_batches() const override { return effects().has(Effect::kCommitsBatches) || begins_with_batches_; }
  Effects effects() const override { return analysis_.effects; }
  std::vector<std::string> searched_indexes(const graph::Map& parameters) const override {
    std::vector<std::string> names;
    for (const GivenName& given : analysis_.searched_indexes) {
      if (!given.is_parameter) names.push_back(given.text);
      for (const auto& [name, value] : parameters) {
        if (given.is_parameter && name == given.text && value.type() == graph::ValueType::kString)
          names.emplace_back(value.as_string());
      }
    }
    return names;
  }
  Effects effects_outside_use() const override { return analysis_.effects_outside_use; }
  Result<PartGraphs> part_graphs(const graph::Map& parameters, const graph::GraphView& view,
                                 std::string_view moment) const override {
    return graphs_of_parts(analysis_.parts, parameters, view, moment);
  }
  // A subquery that writes chooses the database too, unless the clauses around it need that of the session.
  Result<std::string> used_database(const graph::Map& parameters) const override {
    const std::vector<UsedDatabase>& used = used_databases();
    if (used.empty() || (!used.front().leading && effects_outside_use().uses_graph())) return std::string();
    return used_name(used.front(), parameters);
  }
  Result<std::string> copied_database(const graph::Map& parameters) const override {
    const DatabaseCommand* command = database_command_of(statement_);
    return command != nullptr && command->source ? used_name(*command->source, parameters) : std::string();
  }
  std::optional<env::Duration> waits_for_members() const override {
    constexpr uint64_t kLongestSeconds = 86'400;
    const DatabaseCommand* command = database_command_of(statement_);
    if (command == nullptr || !command->wait_seconds) return std::nullopt;
    return std::chrono::seconds(std::min(*command->wait_seconds, kLongestSeconds));
  }
  bool is_large_pure_read(const graph::GraphView& view) const override {
    return Morsels::any_in(*planned_.plan->root, view) && is_pure_read();
  }

  bool is_pure_read() const { return effects().only({Effect::kReadsGraph}) && is_deterministic(*planned_.plan->root); }
  // Users share plans, so each execution checks its own user.
  Status check_functions(const graph::AccessRights* rights) const {
    if (rights == nullptr || rights->unlimited()) return {};
    for (const std::string& name : analysis_.library_functions) {
      if (rights->is_denied(graph::PrivilegeAction::kExecuteFunction, name))
        return Error{ErrorCode::kForbidden,
                     "Executing the function '" + name + "' is not allowed for " + rights->description() + "."};
    }
    return {};
  }
  const PlannedStatement& planned() const { return planned_; }
  const std::shared_ptr<const AnalysedStatement>& analysed() const { return analysed_; }
  const std::vector<UsedDatabase>& used_databases() const { return statement_.used_databases; }
  std::string_view text() const { return std::string_view(analysed_->text).substr(0, kMaxTextBytes); }
  LanguageVersion language() const { return statement_.language; }

  // The version may be another than the one that the statement was prepared on.
  const Plan* plan_for(const graph::GraphView& view) const {
    if (!proofs_hold(planned_, view)) return unproved_.get();
    for (const LabelProof& proof : planned_.proofs_used) {
      view.record_label_read(graph::relabelling_of(proof.label));
      if (proof.replaces_type_scan) view.record_type_read(proof.type);
    }
    return planned_.plan.get();
  }
  // sampler: null if the parameters are not known yet.
  bool holds_in(const graph::GraphView& view, const FilterSampler* sampler) const {
    return analysed_->has_same_graphs(view, sampler) && still_hold(planned_.counts_used, view.everything()) &&
           proofs_hold(planned_, view);
  }
  bool depends_on_call() const { return depends_on_call_; }
  // Counts a use of the plan. False: it takes a look at the data to tell whether the plan is good. sampler: null if
  // there is no time for that.
  bool use(FilterSampler* sampler) const {
    if (planned_.samples_used.empty()) return true;
    const bool due = uses_.load(std::memory_order_relaxed) >= kUsesPerSampling;
    if ((due || depends_on_call_) && (sampler == nullptr || !suits_call(planned_, sampler, due))) return false;
    if (due) uses_.store(0, std::memory_order_relaxed);
    else uses_.fetch_add(1, std::memory_order_relaxed);
    return true;
  }

  mutable std::atomic<uint64_t> work_limit{UINT64_MAX};  // see PlanReview

 private:
  static constexpr size_t kMaxTextBytes = 2048;     // more than a crash report shows
  static constexpr uint32_t kUsesPerSampling = 32;  // values may change while all counts stay

  const std::shared_ptr<const AnalysedStatement> analysed_;
  const Statement& statement_;
  const Analysis& analysis_;
  PlannedStatement planned_;
  std::shared_ptr<const Plan> unproved_;
  std::vector<Notification> notifications_;
  uint64_t bytes_;
  bool restricted_, begins_with_batches_, depends_on_call_;
  mutable std::atomic<uint32_t> uses_{0};  // since all samples were last checked
  std::vector<std::string> columns_;
};

// What the server has to do, or to record, for a statement cannot be hidden in a text that a procedure runs.
void check_may_be_nested(const PreparedQuery& query, QueryType allowed, const ProcedureRegistry& registry) {
  if (query.effects().has(Effect::kCommitsBatches)) {
    throw_error(ErrorCode::kTransactionStartFailed,
                "A query with 'CALL { ... } IN TRANSACTIONS' can only be executed in an implicit transaction, not by a "
                "procedure or function.");
  }
  if (query.effects().changes_records() || query.calls_server()) {
    throw_error(ErrorCode::kForbidden,
                "A statement that changes users, roles, databases or the cluster, or one that waits for the cluster, "
                "cannot be run by a procedure or function: run it on its own.");
  }
  if (query.mode() == QueryMode::kExplain || query.type() == QueryType::kRead || allowed == QueryType::kSchema) return;
  const auto refuse = [&](std::string cause, std::string_view Library::* advice) {
    for (const Library& library : registry.libraries()) {
      if (!(library.*advice).empty()) cause.append(": ").append(library.*advice);
    }
    throw_error(ErrorCode::kForbidden, cause + ".");
  };
  if (query.type() == QueryType::kSchema)
    refuse("Schema operations are not allowed here", &Library::nested_schema_advice);
  if (allowed == QueryType::kRead)
    refuse("Writing is not allowed in a statement that may only read", &Library::nested_write_advice);
}

env::StatementIdentity identify_statement(std::string_view text, uint64_t fingerprint,
                                          const ExecutionOptions& options) {
  return {text, fingerprint, options.procedure_context.user, options.client, options.database};
}

class Engine final : public QueryEngine, public NestedStatements {
 public:
  Engine(std::shared_ptr<const ProcedureRegistry> procedures, PlannerOptions options, MemoryPool* plans)
      : procedures_(std::move(procedures)), options_(options), cache_(plans) {}

  using QueryOrError = std::variant<std::shared_ptr<const PreparedQuery>, QueryError>;
  QueryOrError prepare(std::string_view text, const graph::GraphView& view, Planning* limits,
                       bool entity_parameters) override {
    if (auto cached = find_prepared(text, view, entity_parameters)) return cached;
    return prepare_source({text, entity_parameters}, view, limits);
  }

  std::shared_ptr<const PreparedQuery> find_prepared(std::string_view text, const graph::GraphView& view,
                                                     bool entity_parameters) override {
    return find_cached({text, entity_parameters}, view);
  }

  bool begins_with_server_command(std::string_view text) const override {
    return cypher::begins_with_server_command(text, *procedures_);
  }

  PlanUse plan_use() const override {
    return {cached_.load(std::memory_order_relaxed), made_.load(std::memory_order_relaxed)};
  }

  std::unique_ptr<Execution> start(std::shared_ptr<const PreparedQuery> query, const graph::GraphView& view,
                                   graph::GraphMutations* transaction, ExecutionOptions options) override {
    if (const Error* error = error_of_unresolved(*query)) return refused_execution(*error);
    const auto& prepared = static_cast<const Prepared&>(*query);
    if (Status allowed = prepared.check_functions(options.procedure_context.rights); !allowed.ok())
      return refused_execution(std::move(allowed).error());
    if (Status allowed = check_change_inside(prepared.analysed()->analysis.changed_inside, view); !allowed.ok())
      return refused_execution(std::move(allowed).error());
    const bool needs_graph = prepared.effects().needs_graph();
    const graph::DatabaseNo database = needs_graph ? view.database() : options.procedure_context.database;
    if (Status used =
            check_used_databases(prepared.used_databases(), options.parameters, view, database, options.moment, false);
        !used.ok())
      return refused_execution(std::move(used).error());
    if (options.server_calls != nullptr) options.server_calls->begin_run();
    options.procedures = procedures_.get();
    options.nested = this;
    options.language = prepared.language();
    options.statement = prepared.text();
    options.fingerprint = prepared.fingerprint();
    options.shape = prepared.shape().text;
    for (const Library& library : procedures_->libraries()) {
      if (library.convert_parameter == nullptr) continue;
      for (auto& [name, value] : options.parameters) value = library.convert_parameter(value);
    }
    std::shared_ptr<const Plan> plan(std::move(query), prepared.plan_for(view));  // keeps the text alive too
    if (needs_graph) {
      // Others wait for the thread of a brief run. If that run takes too long, it is repeated where it can be reviewed.
      PlanReview review{options.brief ? UINT64_MAX : prepared.work_limit.load(std::memory_order_relaxed),
                        [this, &prepared](QueryContext& context, uint64_t work, bool may_start_over) {
                          return review_plan(prepared, context, work, may_start_over);
                        },
                        prepared.planned().corrected};
      return start_execution(std::move(plan), prepared.text(), prepared.mode(), view, transaction, std::move(options),
                             std::move(review));
    }
    // Nobody has checked whether the user may read this graph now, so the statement sees an empty one.
    const auto both = std::make_shared<std::pair<std::shared_ptr<const Plan>, graph::GraphView>>(
        std::move(plan), view.everything().restricted(sees_nothing_));
    return start_execution({both, both->first.get()}, prepared.text(), prepared.mode(), both->second, transaction,
                           std::move(options));
  }

  std::unique_ptr<NestedStatement> start_nested(QueryContext& context, std::string_view text, graph::Map parameters,
                                                QueryType allowed) override {
    const bool entity_parameters =
        allowed != QueryType::kRead &&
        std::ranges::any_of(parameters, [](const auto& parameter) { return holds_entity(parameter.second); });
    const std::shared_ptr<const PreparedQuery> query = prepare_within(context, {text, entity_parameters});
    if (const Error* error = error_of_unresolved(*query)) throw_error(*error);
    check_may_be_nested(*query, allowed, *procedures_);
    const auto& prepared = static_cast<const Prepared&>(*query);
    unwrap(prepared.check_functions(context.options().procedure_context.rights));
    if (const Status used = check_used_databases(prepared.used_databases(), parameters, context.view(),
                                                 context.view().database(), context.options().moment, true);
        !used.ok())
      throw_error(used.error());
    return start_nested_execution({query, prepared.plan_for(context.view())}, prepared.mode(), prepared.language(),
                                  context, std::move(parameters), prepared.fingerprint());
  }

  std::shared_ptr<const PreparedQuery> prepare_nested(QueryContext& context, std::string_view text) override {
    return prepare_within(context, {text});
  }

  bool may_write(QueryContext& context, std::string_view text) override {
    return prepare_within(context, {text})->effects().writes();
  }

  Part start_part(QueryContext& caller, const GraphPart& part, const graph::GraphView& view,
                  ExecutionOptions options) override {
    const StatementSource source{.text = part.text, .part = &part};
    std::shared_ptr<const PreparedQuery> query = find_cached(source, view);
    if (query == nullptr) {
      caller.refuse_briefly();
      const NestedMark mark(caller.options(), statement_fingerprint(part.text));
      Planning limits(options);
      QueryOrError made;
      caller.run_stoppable([&] { made = prepare_source(source, view, &limits); },
                           [&] { limits.cancel(ErrorCode::kCancelled); });
      if (const auto* error = std::get_if<QueryError>(&made)) throw_error(error->error());
      query = std::get<std::shared_ptr<const PreparedQuery>>(std::move(made));
    }
    if (const Error* error = error_of_unresolved(*query)) throw_error(*error);
    check_may_be_nested(*query, QueryType::kRead, *procedures_);
    return {query, start(query, view, nullptr, std::move(options)), query->columns(), query->notifications()};
  }

  size_t clear_plans() override { return cache_.clear(); }

 private:
  PlanBasis basis_of(const StatementSource& source, const graph::GraphView& view) const {
    const auto access = view.access();
    return {view.catalog().version(),
            procedures_->version(),
            access == nullptr ? 0 : access->id(),
            view.database(),
            default_language(view),
            source.entity_parameters,
            source.part == nullptr ? 0 : source.part->id};
  }

  std::shared_ptr<const PreparedQuery> find_cached(const StatementSource& source, const graph::GraphView& view) {
    const PlanBasis basis = basis_of(source, view);
    auto cached = cache_.find(source.text, basis);
    if (cached == nullptr && view.database() != 0) cached = cache_.find(source.text, basis.shared());
    const auto* prepared = static_cast<const Prepared*>(cached.get());
    if (prepared == nullptr || !prepared->holds_in(view, nullptr) || !prepared->use(nullptr)) return nullptr;
    cached_.fetch_add(1, std::memory_order_relaxed);
    return cached;
  }

  QueryOrError prepare_source(const StatementSource& source, const graph::GraphView& view, Planning* limits) {
    const std::string_view text = source.text;
    const env::RunningStatement running(limits == nullptr
                                            ? env::StatementIdentity{.text = text}
                                            : identify_statement(text, statement_fingerprint(text), limits->options()));
    try {
      FilterSampler sampler(view, limits == nullptr ? nullptr : &limits->options());
      const auto work = [&] { return choose_or_make(source, view, &sampler); };
      return limits == nullptr ? work() : limits->run(work);
    } catch (QueryError& error) {
      return with_picture(std::move(error), source.part != nullptr ? source.part->statement.text : text);
    } catch (Planning::Ended& ended) {
      return std::move(ended.why);
    } catch (const std::bad_alloc&) {
      throw;  // for the caller's env::expendable
    } catch (const std::exception& exception) {
      if (!running.is_outermost()) throw;  // the procedure that runs a nested statement might swallow a QueryError
      return QueryError{ErrorCode::kInternal, internal_error(exception).message, {}};
    }
  }

  std::shared_ptr<const PreparedQuery> prepare_within(QueryContext& context, const StatementSource& source) {
    if (auto cached = find_cached(source, context.view())) return cached;
    context.refuse_briefly();
    const NestedMark mark(context.options(), statement_fingerprint(source.text));
    QueryOrError made = prepare_source(source, context.view(), nullptr);  // the caller's WorkMeter applies its limits
    context.check();
    if (const auto* error = std::get_if<QueryError>(&made)) throw_error(error->error());
    return std::get<std::shared_ptr<const PreparedQuery>>(std::move(made));
  }

  // A failure of this planning is no failure of the statement, unless the statement itself has reached a limit.
  PlanReview::Verdict review_plan(const Prepared& running, QueryContext& context, uint64_t work, bool may_start_over) {
    PlanReview::Verdict verdict{work_limit_after(static_cast<double>(work))};
    const size_t heap_before = context.memory().heap_held();
    std::shared_ptr<const PreparedQuery> better;
    try {
      better = better_plan(running, context, work, &verdict.work_limit);
    } catch (const QueryError&) {
      context.check();
    }
    if (const size_t heap = context.memory().heap_held(); heap > heap_before)
      context.memory().hand_over(heap - heap_before);  // the cache holds the plan
    if (better == nullptr) {
      // The same run must not be reviewed again, not even with the extra weight of a contest's lost work.
      running.work_limit.store(std::max(verdict.work_limit, work_limit_after(static_cast<double>(work))),
                               std::memory_order_relaxed);
      return verdict;
    }
    verdict = {.corrected = true};
    // The client gets the notifications of the first plan, so a page must not lose its order in this run.
    if (may_start_over && running.is_pure_read() && better->notifications().size() <= running.notifications().size())
      verdict.start_over = {better, static_cast<const Prepared&>(*better).plan_for(context.view())};
    return verdict;
  }

  // Replaces a plan that has done `work` and is not finished, if samples lead to another plan.
  // Otherwise returns null, and sets the work at which to look again.
  std::shared_ptr<const PreparedQuery> better_plan(const Prepared& running, QueryContext& context, uint64_t work,
                                                   uint64_t* work_limit) {
    const graph::GraphView& view = context.view();
    FilterSampler sampler(view, &context.options());
    // Only the samples differ, so that a proof or a cache does not pass for a better plan.
    const PlannedStatement sampled =
        plan(*running.analysed(), view, {.sampler = &sampler, .fixed_graph = running.planned().fixed_graph}, true);
    if (have_same_operators(sampled, running.planned())) {
      *work_limit = std::max(*work_limit, work_limit_after(sampled.expected_work));
      return nullptr;
    }
    // Samples can mislead too, so the running plan has to show that it is not far cheaper than the other one.
    if (const auto proof = static_cast<uint64_t>(std::min(1e18, sampled.expected_work / 2));
        work < proof && options_.shake == 0) {
      *work_limit = std::max(proof, 2 * work);
      return nullptr;
    }
    auto better = choose_or_make(running.analysed()->source, view, &sampler, &running);
    // The statement may have replaced a stored routine that it calls.
    const bool fits = error_of_unresolved(*better) == nullptr && better->columns() == running.columns() &&
                      better->type() == running.type();
    return fits ? better : nullptr;
  }

  // refuted: a plan that has to be replaced by one with samples. From then on, all plans of the statement have samples.
  std::shared_ptr<const PreparedQuery> choose_or_make(const StatementSource& source, const graph::GraphView& view,
                                                      FilterSampler* sampler, const Prepared* refuted = nullptr) {
    bool corrects = refuted != nullptr;
    PlanCache::Variants others;
    const PlanBasis basis = basis_of(source, view);
    PlanCache::Variants known = cache_.variants(source.text, basis);
    if (known.empty() && view.database() != 0) known = cache_.variants(source.text, basis.shared());
    const Prepared* earlier = refuted;
    for (const auto& cached : known) {
      const auto& prepared = static_cast<const Prepared&>(*cached);
      earlier = &prepared;
      if (&prepared == refuted || !prepared.holds_in(view, sampler)) continue;
      corrects |= prepared.planned().corrected;
      if (prepared.use(sampler)) {
        cached_.fetch_add(1, std::memory_order_relaxed);
        return cached;
      }
      if (prepared.depends_on_call()) others.push_back(cached);
    }
    std::shared_ptr<const AnalysedStatement> analysed = earlier == nullptr ? nullptr : earlier->analysed();
    if (analysed == nullptr || !analysed->basis.has_same_names(basis) || !analysed->has_same_graphs(view, sampler)) {
      const auto fresh = std::make_shared<AnalysedStatement>();
      if (Status status = analyse(source, view, sampler, fresh.get()); !status.ok())
        return std::make_shared<Unresolved>(*fresh, std::move(status).error());
      analysed = fresh;
    }
    std::shared_ptr<const PreparedQuery> query = make(std::move(analysed), view, sampler, corrects);
    made_.fetch_add(1, std::memory_order_relaxed);
    if (query->effects().changes_users()) return query;  // there may be a password in it
    // EXPLAIN and PROFILE show the counts that a plan was made with.
    const bool shared = known.empty() && !corrects && view.database() != 0 && query->mode() == QueryMode::kNormal;
    cache_.put(source.text, shared ? basis.shared() : basis, query, others);
    return query;
  }

  // Returns an error that a missing stored routine may have caused, and throws all others. The catalog's version is
  // part of the basis, so a new definition replaces the trees and plans that call it.
  Status analyse(const StatementSource& source, const graph::GraphView& view, const FilterSampler* sampler,
                 AnalysedStatement* out) const {
    const int64_t heap_before = env::thread_heap_bytes();
    out->text = source.text;
    out->source = {out->text, source.entity_parameters, source.part};
    out->basis = basis_of(source, view);
    const bool calls_stored = may_call_stored_routine(*procedures_, source.text);
    out->registry = calls_stored ? with_stored_routines(*procedures_, view.catalog_data(), source.text) : procedures_;
    Statement& statement = out->statement;
    if (source.part == nullptr) {
      statement = parse(out->text, &out->arena, &out->shape, out->basis.language, procedures_->dialect());
    } else {
      statement = copy_tree(source.part->statement, &out->arena);
      out->shape = source.part->shape;
      if (statement.language == LanguageVersion::kCypher5 && !statement.only_cypher5)
        statement.language = out->basis.language;
    }
    std::vector<UsedDatabase> written = statement.used_databases;
    try {
      out->analysis = analyze(&statement, &out->arena, *out->registry, own_graph_of(view, sampler));
    } catch (QueryError& error) {
      if (!calls_stored || (error.code != ErrorCode::kSyntax && error.code != ErrorCode::kProcedureNotFound)) throw;
      statement.used_databases = std::move(written);
      return with_picture(std::move(error), statement.text).error();
    }
    out->bytes = heap_bytes_since(heap_before);
    return {};
  }

  PlannedStatement plan(const AnalysedStatement& analysed, const graph::GraphView& view, DataKnowledge knowledge,
                        bool corrects = false) const {
    knowledge.refuted = corrects;
    PlannerOptions options = options_;
    options.entity_parameters |= analysed.source.entity_parameters;
    if (corrects && options.shake != 0) options.shake = ~options.shake;  // other random costs give another plan
    return plan_statement(analysed.statement, analysed.analysis, *analysed.registry, view, options, knowledge);
  }

  std::shared_ptr<Prepared> make(std::shared_ptr<const AnalysedStatement> analysed, const graph::GraphView& view,
                                 FilterSampler* sampler, bool corrects) const {
    const int64_t heap_before = env::thread_heap_bytes();
    const Analysis& analysis = analysed->analysis;
    std::vector<Notification> notifications = notifications_of(
        analysed->statement, analysis.slots, view.planning_catalog(), analysed->statement.text, procedures_->dialect());
    PlannedStatement planned = plan(*analysed, view, {.hub_probe = sampler});
    std::shared_ptr<const Plan> unproved;
    if (corrects || is_worth_sampling(planned, options_)) {
      const DataKnowledge knowledge{.sampler = sampler, .fixed_graph = !analysis.effects.writes()};
      unproved = planned.plan;
      planned = plan_with_samples([&] { return plan(*analysed, view, knowledge, corrects); }, sampler);
      planned.corrected = corrects;
      if (planned.proofs_used.empty()) unproved = nullptr;
    }
    notifications.insert(notifications.end(), planned.notifications.begin(), planned.notifications.end());
    const bool can_be_cached = analysed->text.size() <= PlanCache::kMaxTextBytes;
    auto prepared =
        std::make_shared<Prepared>(std::move(analysed), std::move(planned), std::move(unproved),
                                   std::move(notifications), view.access() != nullptr, heap_bytes_since(heap_before));
    if (can_be_cached) prepared->work_limit = work_limit_of(prepared->planned(), options_);
    return prepared;
  }

  std::shared_ptr<const ProcedureRegistry> procedures_;
  PlannerOptions options_;
  PlanCache cache_;
  const std::shared_ptr<const graph::ReadAccess> sees_nothing_ = graph::ReadAccess::of({});
  std::atomic<uint64_t> cached_{0}, made_{0};
};

}  // namespace

std::unique_ptr<QueryEngine> QueryEngine::create(std::shared_ptr<const ProcedureRegistry> procedures,
                                                 PlannerOptions options, MemoryPool* plans) {
  enable_conditions();
  return std::make_unique<Engine>(std::move(procedures), options, plans);
}

}  // namespace graft::cypher
