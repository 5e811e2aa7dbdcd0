#include "tools/follow/source.h"

#include <absl/strings/str_join.h>

#include "base/checksum.h"
#include "env/posix/terminal.h"
#include "tools/follow/messages.h"
#include "tools/relational/postgres_schema.h"
#include "tools/relational/sql_tables.h"

namespace graft::tools::follow {
namespace {

// Amazon RDS grants the right to replicate through a role.
constexpr const char* kReplicationSettings = R"(
    SELECT current_setting('wal_level'), current_setting('max_wal_senders'), pg_is_in_recovery(), quote_ident(rolname),
      rolsuper OR rolreplication OR pg_has_role(to_regrole('rds_replication'), 'MEMBER'),
      coalesce(current_setting('max_slot_wal_keep_size', true), '-1'), current_setting('synchronous_standby_names')
    FROM pg_roles WHERE rolname = current_user)";

constexpr const char* kSlots = R"(
    SELECT slot_name, confirmed_flush_lsn, restart_lsn IS NULL OR to_jsonb(s) ->> 'wal_status' = 'lost',
      pg_size_pretty(pg_current_wal_lsn() - restart_lsn)
    FROM pg_replication_slots s WHERE database = current_database())";

// Giving up long before deadlock_timeout keeps a migration from becoming the victim of a deadlock with this program.
constexpr const char* kGiveWay = "SET lock_timeout = 100; SET synchronous_commit = local";

}  // namespace

Result<Source> Source::connect(env::PostgresLogin* login, std::string name) {
  Source source;
  source.login_ = login;
  source.name_ = std::move(name);
  GRAFT_TRY_ASSIGN(source.connection_, env::connect_to_postgres(login));
  GRAFT_TRY(configure_postgres_session(*source.connection_));
  GRAFT_TRY(source.connection_->execute(kGiveWay));
  // With the system's defaults, the lock would outlive a dead machine by two hours.
  GRAFT_TRY(source.connection_->execute(
      "SET tcp_keepalives_idle = 30; SET tcp_keepalives_interval = 5; SET client_min_messages = error"));
  return source;
}

Result<bool> Source::try_lock() {
  GRAFT_TRY_ASSIGN(const auto rows, query_texts<1>(*connection_, fmt::format("SELECT pg_try_advisory_lock({})",
                                                                             checksum64(name_) >> 1)));
  locked_ = rows.at(0)[0] == "t";
  return locked_;
}

Result<std::vector<std::string>> Source::check_settings() {
  GRAFT_TRY_ASSIGN(const auto rows, query_texts<7>(*connection_, kReplicationSettings));
  const auto& [wal_level, senders, is_standby, user, may_replicate, keep_size, standbys] = rows.at(0);
  if (is_standby == "t") return bad_input("this PostgreSQL is a standby: give the primary with --from");
  std::string statements;
  if (wal_level != "logical") statements += "\n  ALTER SYSTEM SET wal_level = logical;  -- then restart PostgreSQL";
  if (senders == "0") statements += "\n  ALTER SYSTEM SET max_wal_senders = 10;  -- then restart PostgreSQL";
  if (may_replicate != "t") statements += fmt::format("\n  ALTER ROLE {} REPLICATION;", user);
  if (!statements.empty())
    return Error{ErrorCode::kInvalidArgument,
                 "PostgreSQL does not allow logical replication yet. As an administrator, run:" + statements};
  std::vector<std::string> warnings;
  if (keep_size == "-1")
    warnings.emplace_back(
        "while this program is stopped, its slot can fill PostgreSQL's disk. To set a limit, run: ALTER SYSTEM SET "
        "max_slot_wal_keep_size = '10GB'; SELECT pg_reload_conf();");
  if (standbys.find('*') != std::string::npos)
    warnings.emplace_back(
        "the * in synchronous_standby_names also matches this program, so commits may wait for the graph. List the "
        "standbys by name.");
  return warnings;
}

Result<std::string> Source::identity() {
  GRAFT_TRY_ASSIGN(const auto session, env::connect_to_postgres(login_, env::PostgresMode::kReplication));
  GRAFT_TRY_ASSIGN(const auto system, session->command_row("IDENTIFY_SYSTEM"));
  GRAFT_TRY_ASSIGN(const auto database,
                   query_texts<1>(*connection_, "SELECT oid FROM pg_database WHERE datname = current_database()"));
  return fmt::format("system {}, timeline {}, database {}", system.at(0), system.at(1), database.at(0)[0]);
}

Result<Lsn> Source::end_of_log() {
  GRAFT_TRY_ASSIGN(const auto rows, query_texts<1>(*connection_, "SELECT pg_current_wal_insert_lsn()"));
  return parse_lsn(rows.at(0)[0]);
}

Result<std::vector<Slot>> Source::slots() {
  GRAFT_TRY_ASSIGN(const auto rows, query_texts<4>(*connection_, kSlots));
  std::vector<Slot> slots;
  for (const auto& [name, confirmed, lost, retained] : rows)
    if (owns_slot(name)) slots.push_back({name, parse_lsn(confirmed), lost == "t", retained});
  return slots;
}

Status Source::release_slot(const std::string& slot) {
  GRAFT_CHECK(locked_ && owns_slot(slot));
  constexpr int kPolls = 100;  // a session whose client has just left ends by itself
  for (int poll = 0; poll < kPolls; ++poll) {
    GRAFT_TRY_ASSIGN(
        const auto users,
        query_texts<1>(*connection_, fmt::format("SELECT {} FROM pg_replication_slots WHERE active AND slot_name = {}",
                                                 poll == kPolls / 2 ? "pg_terminate_backend(active_pid)" : "active_pid",
                                                 sql_quoted(slot, '\''))));
    if (users.empty()) return {};
    env::pause_for(std::chrono::milliseconds(20));
  }
  return try_again(fmt::format("the slot {} is still in use", slot));
}

Status Source::drop_slots_except(const std::string& kept) {
  GRAFT_TRY_ASSIGN(const auto all, slots());
  for (const Slot& slot : all) {
    if (slot.name == kept) continue;
    GRAFT_TRY(release_slot(slot.name));
    GRAFT_TRY(connection_->execute(fmt::format(
        "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = '{}'", slot.name)));
  }
  return {};
}

Status Source::check_free_slot() {
  GRAFT_TRY_ASSIGN(const auto full, query_texts<1>(*connection_,
                                                   "SELECT count(*) + 1 FROM pg_replication_slots HAVING count(*) >= "
                                                   "current_setting('max_replication_slots')::int"));
  if (full.empty()) return {};
  return bad_input(
      "PostgreSQL has no free replication slot. Run this, and restart PostgreSQL: ALTER SYSTEM SET "
      "max_replication_slots = {};",
      full[0][0]);
}

Result<Lsn> Source::create_slot(const std::string& slot) {
  GRAFT_CHECK(locked_ && owns_slot(slot));
  report(fmt::format("Creating the slot {}. PostgreSQL first waits for its open write transactions.", slot));
  GRAFT_TRY_ASSIGN(const auto session, env::connect_to_postgres(login_, env::PostgresMode::kReplication));
  GRAFT_TRY(configure_postgres_session(*session));
  GRAFT_TRY(session->execute("SET lock_timeout = 0"));
  GRAFT_TRY_ASSIGN(const auto created, session->command_row(fmt::format(
                                           "CREATE_REPLICATION_SLOT {} LOGICAL pgoutput NOEXPORT_SNAPSHOT", slot)));
  return parse_lsn(created.at(1));
}

Status Source::await_writers(const std::vector<uint32_t>& leaves) {
  constexpr const char* kWriters = R"(
      SELECT array_agg(virtualtransaction), min(relation)::regclass FROM pg_locks JOIN pg_database d ON d.oid = database
      WHERE datname = current_database() AND mode = 'RowExclusiveLock' AND granted AND relation = ANY ('{{{}}}') {})";
  std::string only_earlier;
  for (int poll = 0;; ++poll) {
    GRAFT_TRY_ASSIGN(const auto rows,
                     query_texts<2>(*connection_, fmt::format(kWriters, absl::StrJoin(leaves, ","), only_earlier)));
    if (rows.at(0)[0].empty()) return {};
    only_earlier = fmt::format("AND (pid IS NULL OR virtualtransaction = ANY ('{}'))", rows[0][0]);
    if (poll == 10) report(fmt::format("Waiting for an open transaction that has written to {}.", rows[0][1]));
    env::pause_for(std::chrono::milliseconds(100));
  }
}

Result<Snapshot> Source::begin_snapshot(env::SqlConnection& reader) {
  GRAFT_TRY(reader.execute(kGiveWay));
  GRAFT_TRY(begin_postgres_snapshot(reader));
  GRAFT_TRY_ASSIGN(const auto rows, query_texts<1>(reader, "SELECT txid_current_snapshot()"));
  GRAFT_TRY_ASSIGN(const Lsn end, end_of_log());
  // The stream sends only flushed log. This empty commit makes PostgreSQL flush beyond the end.
  GRAFT_TRY(connection_->execute("SELECT txid_current()"));
  return Snapshot{rows.at(0)[0], end};
}

}  // namespace graft::tools::follow
