#pragma once

// Resolves database names for sessions, USE and ROUTE, including aliases, the home database and `system`.

#include <limits>
#include <memory>
#include <optional>
#include <string_view>

#include "graph/access/database_records.h"

namespace graft::server {

struct StatementSetting;

// The database in which a statement runs.
struct DatabaseChoice {
  // For `system`, a default record: its commits go to root 0 even if database 0 was dropped.
  graph::DatabaseRecord record;
  bool system = false;
  // Set if the user's home database does not exist. Statements about the server still run, as they do in `system`.
  std::optional<Error> homeless;
  std::string composite;  // the database itself if it is a composite one, or the one whose constituent was named
  // The part after the @ in "name@moment", as text and parsed. Empty and null when the present is read.
  std::string moment_text;
  graph::Value moment;  // a txId, datetime or duration, or a snapshot's name as a string

  graph::DatabaseNo number() const { return record.number; }
  // The root from which the graph is read. `system` reads the highest root number, which is always empty.
  graph::DatabaseNo graph_root() const { return system ? std::numeric_limits<graph::DatabaseNo>::max() : number(); }
  std::string_view name() const { return system ? graph::kSystemDatabase : record.name; }  // as reported to clients
  bool is_past() const { return !moment.is_null(); }
  bool is_snapshot() const { return moment.type() == graph::ValueType::kString; }
  std::string full_name() const { return std::string(name()) + (is_past() ? "@" : "") + moment_text; }
  bool same_as(const DatabaseChoice& other) const {
    return number() == other.number() && system == other.system && moment_text == other.moment_text;
  }
  static const std::shared_ptr<const DatabaseChoice>& first();  // database 0
};

// Sets the database in *setting, and the user's rights in that database, as of `newest`. An empty `name` selects the
// home database. Errors: kForbidden (also for a missing database whose absence the user may not learn),
// kDatabaseNotFound, and kArgument for a malformed moment.
Status choose_database(const graph::GraphView& newest, std::string_view name, StatementSetting* setting);
// The database of a session that names none. Drivers bind such a session to the name that the server reports.
std::string home_database_name(const StatementSetting& setting);
// Whether a failure to resolve `name` may be due to replica lag. False for the built-in names.
bool may_be_new(std::string_view name);
// Whether `name` has the form "name@moment". Such a name is resolved, or refused, only on a linearizable version, so
// that all members agree on the moment.
bool names_moment(std::string_view name);

// Updates the rights in *setting to the version `newest`. Fails if the user was dropped or lost access to the database,
// and with kAuthorizationExpired if the password has changed.
Status renew_rights(const graph::GraphView& newest, StatementSetting* setting);
// Updates the rights and the database record to this member's newest version. Fails like renew_rights(), or if the
// database has been dropped.
Status renew_setting(StatementSetting* setting);
// The root of the chosen snapshot. Fails with kArgument if the snapshot has been dropped.
Result<graph::DatabaseNo> snapshot_root(const graph::GraphView& view, const DatabaseChoice& choice);
// The error for a transaction whose database was dropped. The error is retryable if another database now has `name`.
Error lost_database_error(const graph::GraphView& newest, std::string_view name);

}  // namespace graft::server
