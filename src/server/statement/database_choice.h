#pragma once

// The one resolver of database names: those of sessions, of USE and of ROUTE, aliases, the home database and `system`.

#include <limits>
#include <memory>
#include <optional>
#include <string_view>

#include "graph/access/database_records.h"

namespace graft::server {

struct StatementSetting;

// The database in which a statement runs.
struct DatabaseChoice {
  graph::DatabaseRecord record;  // `system` commits in database 0, whether or not that still has a graph
  bool system = false;
  // The user's home database does not exist. Statements about the server run nevertheless, as in `system`.
  std::optional<Error> homeless;
  // Of a name with @, for the database's past; else empty and null.
  std::string moment_text;
  graph::Value moment;  // a string: the name of a snapshot

  graph::DatabaseNo number() const { return record.number; }
  // Where its graph is read. That of `system` is empty: no database has the highest number.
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

// Sets the database of a statement, and its user's rights there, as of `newest`. name: empty for the home database.
// Errors: kForbidden, also for a missing database that the user may not know of; kDatabaseNotFound; kArgument for
// a malformed moment.
Status choose_database(const graph::GraphView& newest, std::string_view name, StatementSetting* setting);
// The name that a session without a database stands for. A driver binds such a session to the name that it is told.
std::string home_database_name(const StatementSetting& setting);
// Whether a refusal of that name may be due to a version that lacks the latest commits.
bool may_be_new(std::string_view name);

// Brings the rights up to `newest`. Errors: the user is gone, or may not use the database at all;
// kAuthorizationExpired.
Status renew_rights(const graph::GraphView& newest, StatementSetting* setting);
// Brings them, and the record of the chosen database, up to this member's newest version. Further errors: the database
// has been dropped.
Status renew_setting(StatementSetting* setting);
// The root of the chosen snapshot. kArgument: it has been dropped.
Result<graph::DatabaseNo> snapshot_root(const graph::GraphView& view, const DatabaseChoice& choice);
// For a transaction whose database of this name is gone. Transient if another one has the name now.
Error lost_database_error(const graph::GraphView& newest, std::string_view name);

}  // namespace graft::server
