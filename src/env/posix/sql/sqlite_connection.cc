#include <sqlite3.h>

#include "env/posix/sql/connection.h"
#include "env/posix/sql/shared_library.h"

namespace graft::env {
namespace {

struct SqliteApi {
  SharedLibrary library{"libsqlite3.so.0"};
  GRAFT_LIBRARY_FUNCTION(sqlite3_open_v2);
  GRAFT_LIBRARY_FUNCTION(sqlite3_close_v2);
  GRAFT_LIBRARY_FUNCTION(sqlite3_errmsg);
  GRAFT_LIBRARY_FUNCTION(sqlite3_errcode);
  GRAFT_LIBRARY_FUNCTION(sqlite3_exec);
  GRAFT_LIBRARY_FUNCTION(sqlite3_prepare_v2);
  GRAFT_LIBRARY_FUNCTION(sqlite3_step);
  GRAFT_LIBRARY_FUNCTION(sqlite3_finalize);
  GRAFT_LIBRARY_FUNCTION(sqlite3_column_count);
  GRAFT_LIBRARY_FUNCTION(sqlite3_column_value);
  GRAFT_LIBRARY_FUNCTION(sqlite3_value_type);
  GRAFT_LIBRARY_FUNCTION(sqlite3_value_int64);
  GRAFT_LIBRARY_FUNCTION(sqlite3_value_double);
  GRAFT_LIBRARY_FUNCTION(sqlite3_value_text);
  GRAFT_LIBRARY_FUNCTION(sqlite3_value_blob);
  GRAFT_LIBRARY_FUNCTION(sqlite3_value_bytes);

  Error last_error(sqlite3* database) const {
    std::string message = std::string("SQLite: ") + sqlite3_errmsg(database);
    const int code = sqlite3_errcode(database);
    if (code == SQLITE_BUSY) message += ": try again when the program that writes to the file has committed";
    if (code == SQLITE_READONLY || code == SQLITE_CANTOPEN)
      message +=
          ": copy the file with its -wal or -journal file to a folder that you may write to, and open it once with "
          "sqlite3";
    return {ErrorCode::kIo, message};
  }
};

class SqliteCursor final : public SqlCursor {
 public:
  SqliteCursor(const SqliteApi& api, sqlite3* database, sqlite3_stmt* statement)
      : api_(api), database_(database), statement_(statement) {}
  ~SqliteCursor() override { api_.sqlite3_finalize(statement_); }

  Result<bool> next(std::vector<SqlCell>* row) override {
    const int code = api_.sqlite3_step(statement_);
    if (code == SQLITE_DONE) return false;
    if (code != SQLITE_ROW) return api_.last_error(database_);
    row->resize(static_cast<size_t>(api_.sqlite3_column_count(statement_)));
    int column = 0;
    // The connection has no mutex, so SQLite's "unprotected" values may be read directly.
    for (SqlCell& cell : *row) cell = cell_of(api_.sqlite3_column_value(statement_, column++));
    return true;
  }

 private:
  SqlCell cell_of(sqlite3_value* value) const {
    using enum SqlCell::Kind;
    const auto bytes = [&](const void* data) -> std::string_view {
      if (data == nullptr) return "";
      return {static_cast<const char*>(data), static_cast<size_t>(api_.sqlite3_value_bytes(value))};
    };
    switch (api_.sqlite3_value_type(value)) {
      case SQLITE_INTEGER: return {.kind = kInteger, .integer = api_.sqlite3_value_int64(value)};
      case SQLITE_FLOAT: return {.kind = kFloat, .floating = api_.sqlite3_value_double(value)};
      case SQLITE_TEXT: return {.kind = kText, .text = bytes(api_.sqlite3_value_text(value))};
      case SQLITE_BLOB: return {.kind = kBytes, .text = bytes(api_.sqlite3_value_blob(value))};
      default: return {};
    }
  }

  const SqliteApi& api_;
  sqlite3* const database_;
  sqlite3_stmt* const statement_;
};

class SqliteConnection final : public SqlConnection {
 public:
  ~SqliteConnection() override {
    if (database_ != nullptr) api_.sqlite3_close_v2(database_);
  }

  Status open(const std::string& path) {
    if (!api_.library.problem().empty())
      return Error{ErrorCode::kUnsupported,
                   "reading SQLite needs its library: install the package libsqlite3-0 or sqlite-libs (" +
                       api_.library.problem() + ")"};
    const std::string name = path.starts_with('/') ? path : "./" + path;  // so that SQLite never takes it for a URI
    return checked(api_.sqlite3_open_v2(name.c_str(), &database_, SQLITE_OPEN_READONLY | SQLITE_OPEN_NOMUTEX, nullptr));
  }

  Status execute(const std::string& statements) override {
    return checked(api_.sqlite3_exec(database_, statements.c_str(), nullptr, nullptr, nullptr));
  }

  Result<std::unique_ptr<SqlCursor>> query(const std::string& select) override {
    sqlite3_stmt* statement = nullptr;
    GRAFT_TRY(checked(api_.sqlite3_prepare_v2(database_, select.c_str(), -1, &statement, nullptr)));
    return {std::make_unique<SqliteCursor>(api_, database_, statement)};
  }

 private:
  Status checked(int code) const { return code == SQLITE_OK ? Status() : api_.last_error(database_); }

  SqliteApi api_;
  sqlite3* database_ = nullptr;
};

}  // namespace

Result<std::unique_ptr<SqlConnection>> open_sqlite(const std::string& path) {
  auto connection = std::make_unique<SqliteConnection>();
  GRAFT_TRY(connection->open(path));
  return {std::move(connection)};
}

}  // namespace graft::env
