#include "tools/follow/follower.h"

#include <absl/strings/str_join.h>

#include "base/checksum.h"
#include "env/posix/clock.h"
#include "env/posix/random.h"
#include "env/posix/terminal.h"
#include "tools/follow/additions.h"
#include "tools/follow/compare.h"
#include "tools/follow/continuity.h"
#include "tools/follow/indexes.h"
#include "tools/follow/lock_watch.h"
#include "tools/follow/messages.h"
#include "tools/follow/publication.h"
#include "tools/follow/streaming.h"

namespace graft::tools::follow {
namespace {

using namespace std::chrono_literals;

std::string random_name() { return fmt::format("{:016x}", env::KernelRandom().next()); }

// A copy of the graph gets another name, and therefore cannot consume the original's slot.
Result<std::string> follower_name(Client& graph) {
  // A member answers dbms.info() by itself, even before it has replayed its log. Reading the graph makes it catch up.
  GRAFT_TRY(stored_slot(graph));
  GRAFT_TRY_ASSIGN(const auto cluster, graph.rows("CALL dbms.info() YIELD id"));
  GRAFT_TRY_ASSIGN(const auto database, graph.rows("CALL db.info() YIELD name"));
  return fmt::format("graft_{:016x}", checksum64(to_text(cluster.at(0)[0]) + to_text(database.at(0)[0])));
}

std::string options_checksum(const MappingOptions& options) {
  std::string text = fmt::format("{} {} {}", options.accept_proposals, options.uuids_as_strings,
                                 options.given ? mapping_text(*options.given) : "");
  for (const auto* names :
       {&options.schemas, &options.tables, &options.skipped_schemas, &options.skipped_tables, &options.skipped_columns})
    text += '\n' + absl::StrJoin(std::set(names->begin(), names->end()), "\t");
  return fmt::format("{:016x}", checksum64(text));
}

bool is_outage(ErrorCode code) {
  using enum ErrorCode;
  return is_retryable(code) || code == kUnknownOutcome || code == kTransactionTerminated ||
         code == kTransactionNotFound || code == kTimeout || code == kProcedureTimedOut || code == kBookmark ||
         code == kTokenExpired || code == kDatabaseReadOnly || code == kDatabaseFull;
}

void warn_about_foreign_slot(const std::string& slot) {
  warn(
      fmt::format("the slot {0} belongs to another graph or another source, and is not removed. If no graph uses that "
                  "slot, run in its database: SELECT pg_drop_replication_slot('{0}'); DROP PUBLICATION {1};",
                  slot, slot.substr(0, slot.rfind('_'))));
}

class Follower {
 public:
  Follower(Client& graph, FollowOptions options) : graph_(graph), options_(std::move(options)) {}

  Status run() {
    constexpr env::Duration kShortestDelay = 50ms, kLongestDelay = 2s;
    const env::PosixClock clock;
    for (env::Duration delay = kShortestDelay;; delay = std::min(2 * delay, kLongestDelay)) {
      const env::Duration begun = clock.monotonic();
      Error error = connect_and_follow().error();
      // At the very first start, an unreachable or refusing source is more likely a mistake than an outage.
      const bool waits = error.code == ErrorCode::kUnauthorized
                             ? has_logged_in_
                             : is_outage(error.code) && (has_logged_in_ || has_position_.value_or(true));
      if (!waits) {
        if (has_position_.value_or(false))
          error.message +=
              "\nAn existing slot retains PostgreSQL's log until this program runs again. To give up, use --unfollow.";
        return error;
      }
      if (std::exchange(last_outage_, error.message) != error.message)
        warn("trying again after this error: " + error.message);
      if (clock.monotonic() - begun > kLongestDelay) delay = kShortestDelay;
      env::pause_for(delay);
    }
  }

 private:
  void warn_once(const std::string& text) {
    if (printed_.insert(text).second) warn(text);
  }

  // All connections to PostgreSQL end with this call, so an outage of the graph does not hold up PostgreSQL's shutdown.
  Status connect_and_follow() {
    graph_.forget_bookmark();
    GRAFT_TRY_ASSIGN(const std::string name, follower_name(graph_));
    GRAFT_TRY_ASSIGN(const auto slot, stored_slot(graph_));
    has_position_ = slot.has_value();
    GRAFT_TRY_ASSIGN(Source source, Source::connect(&options_.login, name));
    GRAFT_TRY_ASSIGN(const auto warnings, source.check_settings());
    for (const std::string& warning : warnings) warn_once(warning);
    GRAFT_TRY_ASSIGN(identity_, source.identity());
    has_logged_in_ = true;
    GRAFT_TRY(wait_for_lock(source));
    PositionStore store(graph_, random_name());
    GRAFT_TRY(store.claim());
    if (!options_.resync) GRAFT_TRY(check_for_gap(source, store));
    for (Interruption reason = Interruption::kCatalogChanged;;) {
      GRAFT_TRY(source.drop_slots_except(options_.resync ? "" : store.position().slot));
      GRAFT_TRY_ASSIGN(Model model, read_model(source, store));
      if (options_.resync || reason == Interruption::kNeedsComparison ||
          model.signature() != store.position().signature) {
        GRAFT_TRY(set_up(source, store, &model));
        GRAFT_TRY(synchronize(source, store, model));
      }
      GRAFT_TRY(update_indexes(graph_, model, true));
      last_outage_.clear();
      GRAFT_TRY_ASSIGN(
          reason, stream_changes(source, model, store, options_.scratch, [&] { return read_model(source, store); }));
    }
  }

  Status wait_for_lock(Source& source) {
    for (int attempt = 0;; ++attempt) {
      GRAFT_TRY_ASSIGN(const bool locked, source.try_lock());
      if (locked) return {};
      if (attempt == 2) report("Waiting, because another program follows this source into this graph.");
      env::pause_for(200ms);
    }
  }

  Status check_for_gap(Source& source, const PositionStore& store) {
    const Position& position = store.position();
    if (!store.exists()) {
      GRAFT_TRY_ASSIGN(const auto slots, source.slots());
      if (slots.empty() && !has_followed_) return {};
      return gap("the graph has lost its position: it was emptied, restored or unfollowed");
    }
    has_followed_ = true;
    if (position.source != identity_)
      return gap(fmt::format("the graph follows {}, but the source is {}", position.source, identity_));
    if (position.options != options_checksum(options_.mapping)) return gap("the mapping or its options have changed");
    return position.slot.empty() ? Status() : check_continuity(source, position);
  }

  Result<Model> read_model(Source& source, PositionStore& store) {
    GRAFT_TRY_ASSIGN(Catalog catalog, read_catalog(source.connection(), source.name()));
    keep_table_labels(store.position().footprint, &catalog.schema);
    // Later, a table or a column that an option names may have been dropped.
    if (store.position().options != options_checksum(options_.mapping))
      GRAFT_TRY(check_mapping_options(catalog.schema, options_.mapping));
    std::set<std::string> followed;
    for (const OwnedPart& part : store.position().footprint) followed.insert({part.oid, part.table});
    Result<Model> model = make_model(catalog, options_.mapping, followed);
    GRAFT_TRY(trim_publication(source.connection(), catalog, model.ok() ? &*model : nullptr));
    if (!model.ok()) return model;
    if (store.exists() && !options_.resync) GRAFT_TRY(remember_skipped(store, *model));
    for (const std::string& warning : model->warnings) warn_once(warning);
    for (const std::string& line : describe_mapping(model->mapping))
      if (printed_.insert(line).second) report(line);
    for (const RelationalTable& table : catalog.schema.tables)
      if (options_.mapping.given && table.optional_kind.empty() &&
          std::ranges::count(model->tables, table.oid, &FollowedTable::oid) == 0)
        warn_once(fmt::format("the table {} is not followed, because the mapping lacks it.", table.name));
    return model;
  }

  // A skipped schema or table can be created anew without causing a comparison, and be renamed afterwards.
  Status remember_skipped(PositionStore& store, const Model& model) const {
    Position next = store.position();
    next.skipped = skipped_ids(model, options_.mapping, next.skipped);
    if (next.skipped == store.position().skipped) return {};
    return store.replace(std::move(next), [](const RunStatement&) { return Status(); });
  }

  Position position_without_slot(const Model& model, const PositionStore& store) const {
    return {.source = identity_,
            .options = options_checksum(options_.mapping),
            .skipped = skipped_ids(model, options_.mapping, options_.resync ? "" : store.position().skipped),
            .footprint = footprint_of(model)};
  }

  // Creates nothing before all checks have passed. The position comes first, so that a slot without one proves a gap.
  Status set_up(Source& source, PositionStore& store, Model* model) {
    GRAFT_TRY(source.check_free_slot());
    while (true) {
      GRAFT_TRY_ASSIGN(const std::string statement, publishing_statement(*model));
      if (!options_.resync) {
        GRAFT_TRY(check_selection_is_kept(store.position().footprint, store.position().skipped, *model));
        GRAFT_TRY(check_new_parts_are_empty(store.position().footprint, footprint_of(*model), graph_));
        GRAFT_TRY(Additions(store.position().footprint, *model, options_.scratch).check(graph_));
      }
      if (!store.exists())
        GRAFT_TRY(store.replace(position_without_slot(*model, store), [](const RunStatement&) { return Status(); }));
      has_position_ = has_followed_ = true;
      if (statement.empty()) return {};
      GRAFT_TRY(source.connection().execute(statement));
      GRAFT_TRY_ASSIGN(*model, read_model(source, store));
    }
  }

  // Compares the graph with the snapshot of a new slot, which then replaces the old slot. A source that is later
  // restored to before this comparison lacks the new slot, so the gap is noticed.
  Status synchronize(Source& source, PositionStore& store, const Model& model) {
    const Position before = store.position();
    if (!before.slot.empty() && (!source.owns_slot(before.slot) || before.source != identity_))
      warn_about_foreign_slot(before.slot);
    Position next = position_without_slot(model, store);
    GRAFT_TRY(drop_old_constraints(graph_, before.footprint, next.footprint));
    GRAFT_TRY(update_indexes(graph_, model, false));
    GRAFT_TRY_ASSIGN(const Snapshot snapshot, source.create_slot(random_name(), model));
    LockWatch watch;
    GRAFT_TRY(watch.start(source.login(), *snapshot.reader));
    // The snapshot may include transactions that also wrote to a table that is newer than the model.
    GRAFT_TRY_ASSIGN(const Model current, read_model(source, store));
    if (current.signature() != model.signature())
      return try_again("the schema changed while the slot was being created");
    Additions additions(before.footprint, model, options_.scratch);
    const auto reshape = [&](const RunStatement& run) -> Status {
      GRAFT_TRY(additions.save(run));
      return change_footprint(before.footprint, next.footprint, run);
    };
    Comparison comparison(model, *snapshot.reader, options_.scratch);
    const bool is_first_load = before.slot.empty();
    report(is_first_load ? "Loading the tables." : "Comparing the tables with the graph.");
    if (is_first_load) {
      GRAFT_TRY(store.replace(next, reshape));
      GRAFT_TRY(comparison.repair(committing_each_statement(store)));
    }
    next.slot = snapshot.slot;
    next.signature = model.signature();
    next.checkpoint = {snapshot.lsn};
    GRAFT_TRY(store.replace(next, [&](const RunStatement& run) -> Status {
      if (is_first_load) return additions.restore(run);
      GRAFT_TRY(reshape(run));
      GRAFT_TRY(comparison.repair(run));
      return additions.restore(run);
    }));
    options_.resync = false;
    return source.drop_slots_except(snapshot.slot);
  }

  RunStatement committing_each_statement(PositionStore& store) {
    return {[&](const std::string& statement, const graph::Map& parameters, const RowHandler& on_row) {
      // A comparison takes rows only from reads, which need no fence and must not be repeated.
      if (on_row) return graph_.run(statement, parameters, on_row);
      return store.advance({}, [&](const RunStatement& run) { return run(statement, parameters, {}); });
    }};
  }

  Client& graph_;
  FollowOptions options_;
  std::string identity_, last_outage_;
  std::optional<bool> has_position_;  // unknown until the graph has answered
  bool has_logged_in_ = false, has_followed_ = false;
  std::set<std::string> printed_;
};

}  // namespace

Status follow_postgres(Client& graph, FollowOptions options) { return Follower(graph, std::move(options)).run(); }

Status unfollow_postgres(Client& graph, env::PostgresLogin login) {
  GRAFT_TRY_ASSIGN(const std::string name, follower_name(graph));
  GRAFT_TRY_ASSIGN(Source source, Source::connect(&login, name));
  for (int attempts_left = 20;; --attempts_left) {  // the session of a stopped follower takes a moment to end
    GRAFT_TRY_ASSIGN(const bool locked, source.try_lock());
    if (locked) break;
    if (attempts_left == 0)
      return bad_input("a program still follows this source into this graph: stop that program first");
    env::pause_for(100ms);
  }
  GRAFT_TRY_ASSIGN(const auto stored, stored_slot(graph));
  GRAFT_TRY_ASSIGN(const auto slots, source.slots());
  if (stored && !stored->empty() && std::ranges::count(slots, *stored, &Slot::name) == 0)
    warn_about_foreign_slot(*stored);
  GRAFT_TRY(source.drop_slots_except(""));
  const std::string drop = fmt::format("DROP PUBLICATION IF EXISTS {};", name);
  if (const Status dropped = source.connection().execute(drop); !dropped.ok())
    warn(fmt::format("{}. As an administrator, run: {}", dropped.error().message, drop));
  GRAFT_TRY(drop_indexes(graph));
  GRAFT_TRY(remove_position(graph));
  report("The graph no longer follows PostgreSQL, and keeps its data.");
  return {};
}

}  // namespace graft::tools::follow
