#pragma once

// Blocking connections to SQL databases, for command-line programs. Each connection is for one thread.

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "env/clock.h"

namespace graft::env {

// PostgreSQL sends every value as text.
struct SqlCell {
  enum class Kind : uint8_t { kNull, kInteger, kFloat, kText, kBytes };
  Kind kind = Kind::kNull;
  int64_t integer = 0;
  double floating = 0;
  std::string_view text;  // or the bytes
};

class SqlCursor {
 public:
  virtual ~SqlCursor() = default;
  // Returns false at the end, and must not be called again then. The cells are valid until the next call.
  virtual Result<bool> next(std::vector<SqlCell>* row) = 0;
};

class SqlConnection {
 public:
  virtual ~SqlConnection() = default;
  virtual Status execute(const std::string& statements) = 0;
  // Streams the rows. The cursor must be read to its end before the next query, and must not outlive the connection.
  virtual Result<std::unique_ptr<SqlCursor>> query(const std::string& select) = 0;
};

// Opens the file for reading only.
Result<std::unique_ptr<SqlConnection>> open_sqlite(const std::string& path);

// Members that are not empty override the parts of the URI.
struct PostgresLogin {
  std::string uri, user, password, database, certificate, key;
};

// Errors that may pass by themselves, such as a lost connection or a table that has just been dropped, are
// kUnavailable.
class PostgresSession : public SqlConnection {
 public:
  // The following calls are for replication connections.
  virtual Result<std::vector<std::string>> command_row(const std::string& command) = 0;
  virtual Status start_stream(const std::string& command) = 0;
  // Returns a message that is valid until the next receive(), or nothing if no byte has arrived for `patience`.
  virtual Result<std::string_view> receive(Duration patience) = 0;
  virtual Status send(std::string_view message) = 0;
};

enum class PostgresMode : uint8_t { kQueries, kReplication };
// Asks on the terminal if the server needs a password and none is known, and keeps the answer in *login. Errors never
// contain the password. kUnauthorized: the server runs, but refuses the connection.
Result<std::unique_ptr<PostgresSession>> connect_to_postgres(PostgresLogin* login,
                                                             PostgresMode mode = PostgresMode::kQueries);

}  // namespace graft::env
