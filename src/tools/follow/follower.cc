#include "tools/follow/follower.h"

#include <absl/strings/str_join.h>

#include "base/checksum.h"
#include "env/posix/clock.h"
#include "env/posix/random.h"
#include "env/posix/terminal.h"
#include "tools/follow/compare.h"
#include "tools/follow/continuity.h"
#include "tools/follow/indexes.h"
#include "tools/follow/lock_watch.h"
#include "tools/follow/messages.h"
#include "tools/follow/publication.h"
#include "tools/follow/selection.h"
#include "tools/follow/streaming.h"
#include "tools/relational/postgres_schema.h"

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
  if (options.nested) text += "\nnested";  // the checksums that earlier releases have stored stay valid
  for (const auto* values : {&options.links, &options.keys})
    for (const std::string& value : std::set(values->begin(), values->end())) text += "\nlink " + value;
  if (options.decimals.others != DecimalForm::kFloat)
    text += fmt::format("\ndecimals {}", static_cast<int>(options.decimals.others));
  for (const auto& [column, form] : options.decimals.columns)
    text += fmt::format("\ndecimals {} {}", column, static_cast<int>(form));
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

std::vector<uint32_t> newly_published(const Footprint& before, const Footprint& after) {
  std::map<uint32_t, std::string> known;
  for (const OwnedPart& part : before) known.insert(part.version.leaves.begin(), part.version.leaves.end());
  std::vector<uint32_t> leaves;
  for (const OwnedPart& part : after)
    for (const auto& [leaf, membership] : part.version.leaves)
      if (!known.contains(leaf) || known[leaf] != membership) leaves.push_back(leaf);
  return leaves;
}

// In another system, such as the target of a dump, the same object ids belong to other tables. Only names count there.
Position without_foreign_ids(Position position, const std::string& source) {
  if (position.source.starts_with(source.substr(0, source.find("timeline")))) return position;
  position.skipped.clear();
  for (OwnedPart& part : position.footprint) {
    part.oid = "foreign " + part.oid;
    part.version.leaves.clear();
  }
  return position;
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
        warn("waiting until this has passed: " + error.message);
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
    keep_floats(store.position());
    GRAFT_TRY(publish_generated_columns(source.connection(), name));
    Status continuous = check_for_gap(source, store);
    if (!continuous.ok() && (!options_.resync || is_outage(continuous.error().code))) return continuous;
    needs_slot_ = !continuous.ok() || store.position().slot.empty();
    Session session{source, graph_, store, options_.scratch};
    Status ended = follow(session);
    if (is_outage(ended.error().code) || !store.exists()) return ended;
    // The next statement of a migration may remove the obstacle, so only a schema that has come to rest ends the
    // program.
    for (int poll = 0; poll < 20 && !fingerprints_.empty(); ++poll) {
      env::pause_for(250ms);
      const Result<Fingerprints> now = read_fingerprints(source.connection(), name);
      if (now.ok() && *now != fingerprints_) return try_again(ended.error().message);
    }
    return ended;
  }

  // A graph that has floats, as all graphs from before --decimals do, keeps them without that option.
  void keep_floats(const Position& position) {
    MappingOptions floats = options_.mapping;
    floats.decimals.others = DecimalForm::kFloat;
    if (options_.mapping.decimals.others != DecimalForm::kUnchosen || position.options != options_checksum(floats))
      return;
    options_.mapping = std::move(floats);
    warn_once(
        "this graph stores decimals as floats, which round those with more than 15 digits. To go on that way, give "
        "--decimals float. To store such columns as strings, give --decimals text and start once with --resync.");
  }

  // Returns only at an error.
  Status follow(Session& session) {
    const auto refresh = [&]() -> Result<bool> {
      GRAFT_TRY_ASSIGN(Model model, read_current_model(session));
      const auto name = [](const FollowedTable& table) { return std::tie(table.oid, table.mapped.name); };
      if (!std::ranges::equal(model.tables, session.model.tables, {}, name, name)) return false;
      session.model = std::move(model);
      return adopt_without_comparison(session);
    };
    while (true) {
      GRAFT_TRY(session.source.drop_slots_except(needs_slot_ ? "" : session.store.position().slot));
      GRAFT_TRY_ASSIGN(session.model, read_current_model(session));
      GRAFT_TRY_ASSIGN(bool is_current, adopt_without_comparison(session));
      if (!is_current) {
        GRAFT_TRY(publish(session));
        GRAFT_TRY_ASSIGN(is_current, synchronize(session));
      }
      if (!is_current) continue;
      GRAFT_TRY(update_indexes(graph_, session.model, true));
      last_outage_.clear();
      GRAFT_TRY(stream_changes(session, refresh));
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
    if (!options_.resync && position.options != options_checksum(options_.mapping))
      return gap("the mapping or its options have changed");
    return position.slot.empty() ? Status() : check_continuity(source, position);
  }

  Result<Model> read_current_model(Session& session) {
    env::SqlConnection& connection = session.source.connection();
    GRAFT_TRY(begin_postgres_snapshot(connection));
    const Result<Catalog> catalog = read_catalog(connection, session.source.name());
    const Status ended = connection.execute("COMMIT");
    if (!catalog.ok()) return catalog.error();
    GRAFT_TRY(ended);
    Result<Model> model = model_of(*catalog, session.store.position());
    GRAFT_TRY(trim_publication(connection, *catalog, model.ok() ? &*model : nullptr));
    return model;
  }

  Result<Model> model_of(const Catalog& catalog, const Position& position) {
    fingerprints_ = catalog.fingerprints;
    // Later, a table or a column that an option names may have been dropped.
    if (position.options != options_checksum(options_.mapping))
      GRAFT_TRY(check_mapping_options(catalog.schema, options_.mapping));
    Result<Model> model =
        make_model(catalog, options_.mapping, without_foreign_ids(position, identity_), options_.resync);
    if (!model.ok()) return model;
    for (const std::string& warning : model->warnings) warn_once(warning);
    for (const std::string& line : describe_mapping(model->mapping))
      if (printed_.insert(line).second) report(line);
    for (const RelationalTable& table : catalog.schema.tables)
      if (options_.mapping.given && table.optional_kind.empty() &&
          std::ranges::count(model->tables, table.oid, &FollowedTable::oid) == 0)
        warn_once(fmt::format("the table {} is not followed, because the mapping lacks it.", table.name));
    return model;
  }

  // Returns the stored position with the model's mapping. Fails if that mapping would harm the users' data.
  Result<Position> position_for_model(const Session& session) {
    const Position& before = session.store.position();
    Position next = before;
    next.source = identity_;
    next.options = options_checksum(options_.mapping);
    next.skipped = skipped_ids(session.model, options_.mapping, before.skipped, options_.resync);
    next.footprint = footprint_of(session.model, before.footprint);
    next.retired.insert(next.retired.begin(), before.footprint.begin(), before.footprint.end());
    std::erase_if(next.retired, [&](const OwnedPart& old) { return find_part(next.footprint, old) != nullptr; });
    constexpr size_t kMostRetired = 100;  // an application may create and drop tables without end
    next.retired.resize(std::min(next.retired.size(), kMostRetired));
    if (options_.resync) return next;
    GRAFT_TRY(check_selection_is_kept(before.footprint, before.skipped, session.model));
    GRAFT_TRY(check_new_parts_are_empty(before.footprint, next.footprint, graph_));
    return next;
  }

  Places tables_to_compare(const Session& session, const Footprint& after) const {
    Places places;
    for (size_t i = 0; i < session.model.tables.size(); ++i)
      if (needs_slot_ || options_.resync || session.misfits.contains(after[i].oid) ||
          needs_comparison(session.store.position().footprint, after[i], session.model.catalog))
        places.push_back(i);
    return places;
  }

  // Stores the model's mapping if the stream alone can continue with it.
  Result<bool> adopt_without_comparison(Session& session) {
    const Position& before = session.store.position();
    GRAFT_TRY_ASSIGN(Position next, position_for_model(session));
    if (next.footprint.size() != before.footprint.size() || !tables_to_compare(session, next.footprint).empty())
      return false;
    if (next.skipped != before.skipped || encode_footprint(next.footprint) != encode_footprint(before.footprint))
      GRAFT_TRY(session.store.replace(std::move(next)));
    return true;
  }

  // Creates nothing before all checks have passed. The position comes first, so that a slot without one proves a gap.
  Status publish(Session& session) {
    if (needs_slot_) GRAFT_TRY(session.source.check_free_slot());
    while (true) {
      GRAFT_TRY_ASSIGN(const auto statements, publishing_statements(session.model));
      if (!session.store.exists()) {
        GRAFT_TRY_ASSIGN(Position first, position_for_model(session));
        GRAFT_TRY(session.store.replace(std::move(first)));
      }
      has_position_ = has_followed_ = true;
      if (statements.empty()) return {};
      for (const std::string& statement : statements)
        GRAFT_TRY(
            with_place(statement.substr(0, statement.size() - 1), session.source.connection().execute(statement)));
      GRAFT_TRY_ASSIGN(session.model, read_current_model(session));
    }
  }

  // Moves the model to a snapshot after which the stream has every change of its tables.
  Result<Snapshot> take_snapshot(Session& session, env::SqlConnection& reader, LockWatch* watch) {
    // The stream lacks the rows that an open transaction wrote before their table was published.
    const Footprint published = footprint_of(session.model, {});
    GRAFT_TRY(session.source.await_writers(newly_published(session.store.position().footprint, published)));
    GRAFT_TRY_ASSIGN(Snapshot snapshot, session.source.begin_snapshot(reader));
    GRAFT_TRY(watch->start(session.source.login(), reader));
    GRAFT_TRY_ASSIGN(const Catalog catalog, read_catalog(reader, session.source.name()));
    GRAFT_TRY_ASSIGN(session.model, model_of(catalog, session.store.position()));
    if (newly_published(published, footprint_of(session.model, {})).empty()) return snapshot;
    return try_again("tables are being created");
  }

  // A table that was truncated or rewritten after the snapshot would seem empty.
  static Status lock_tables(Session& session, const Places& places, env::SqlConnection& reader) {
    const std::vector<FollowedTable>& tables = session.model.tables;
    for (const size_t i : places)
      GRAFT_TRY(with_place("locking " + tables[i].mapped.table, reader.execute(tables[i].query.select + " LIMIT 0")));
    GRAFT_TRY_ASSIGN(Fingerprints now, read_fingerprints(session.source.connection(), session.source.name()));
    for (const size_t i : places)
      if (now[tables[i].oid] != session.model.catalog.fingerprints.at(tables[i].oid))
        return try_again(fmt::format("the table {} is being altered", tables[i].mapped.table));
    return {};
  }

  // Brings the graph to a snapshot: the changed tables by a comparison, and all others by the stream. Returns false if
  // the attempt has shown that more must be compared.
  Result<bool> synchronize(Session& session) {
    Position start = without_foreign_ids(session.store.position(), identity_);
    const bool is_first_load = start.slot.empty();
    if (needs_slot_) GRAFT_TRY(start_new_slot(session.source, &start));
    GRAFT_TRY_ASSIGN(auto reader, env::connect_to_postgres(session.source.login()));
    LockWatch watch;
    GRAFT_TRY_ASSIGN(const Snapshot snapshot, take_snapshot(session, *reader, &watch));
    const Places places = tables_to_compare(session, footprint_of(session.model, {}));
    GRAFT_TRY(lock_tables(session, places, *reader));
    GRAFT_TRY_ASSIGN(Position next, position_for_model(session));
    Comparison comparison(session, start.footprint, next.footprint, places, options_.resync || is_first_load);
    if (needs_slot_)
      comparison.batch().raw_leaves.clear();  // after a gap, these changes do not begin at the graph's rows
    Result<bool> has_log = read_up_to(session, snapshot, &start, &comparison.batch());
    if (!has_log.ok() && has_log.error().code == ErrorCode::kIo && options_.resync && !std::exchange(needs_slot_, true))
      return false;
    if (!has_log.ok() || !*has_log) return has_log;
    if (is_first_load) GRAFT_TRY(comparison.load(*reader, next));
    else GRAFT_TRY(comparison.find_differences(*reader));
    reader = nullptr;
    std::tie(next.slot, next.snapshot, next.checkpoint) = std::tie(start.slot, start.snapshot, start.checkpoint);
    GRAFT_TRY(is_first_load ? session.store.replace(next) : comparison.commit(next));
    options_.resync = needs_slot_ = false;
    session.misfits.clear();
    return true;
  }

  Status start_new_slot(Source& source, Position* start) const {
    if (!start->slot.empty() && (!source.owns_slot(start->slot) || start->source != identity_))
      warn_about_foreign_slot(start->slot);
    *start = {.slot = source.name() + '_' + random_name(), .footprint = start->footprint};
    for (OwnedPart& part : start->footprint) part.version.stamp.clear();
    GRAFT_TRY_ASSIGN(start->checkpoint.lsn, source.create_slot(start->slot));
    return {};
  }

  Client& graph_;
  FollowOptions options_;
  std::string identity_, last_outage_;
  std::optional<bool> has_position_;  // unknown until the graph has answered
  bool has_logged_in_ = false, has_followed_ = false;
  bool needs_slot_ = false;    // for the first load, or to resynchronise after a gap
  Fingerprints fingerprints_;  // of the catalog that was read last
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
