#if __has_include(<postgresql/libpq-fe.h>)  // Debian and Ubuntu
#include <postgresql/libpq-fe.h>
#else
#include <libpq-fe.h>
#endif

#include <utility>

#include "env/posix/sql/connection.h"
#include "env/posix/sql/shared_library.h"
#include "env/posix/terminal.h"

namespace graft::env {
namespace {

struct PostgresApi {
  SharedLibrary library{"libpq.so.5"};
  GRAFT_LIBRARY_FUNCTION(PQconninfoParse);
  GRAFT_LIBRARY_FUNCTION(PQconninfoFree);
  GRAFT_LIBRARY_FUNCTION(PQconnectdbParams);
  GRAFT_LIBRARY_FUNCTION(PQconnectionNeedsPassword);
  GRAFT_LIBRARY_FUNCTION(PQstatus);
  GRAFT_LIBRARY_FUNCTION(PQerrorMessage);
  GRAFT_LIBRARY_FUNCTION(PQfinish);
  GRAFT_LIBRARY_FUNCTION(PQexec);
  GRAFT_LIBRARY_FUNCTION(PQgetResult);
  GRAFT_LIBRARY_FUNCTION(PQresultStatus);
  GRAFT_LIBRARY_FUNCTION(PQclear);
  GRAFT_LIBRARY_FUNCTION(PQgetCopyData);
  GRAFT_LIBRARY_FUNCTION(PQfreemem);

  Error last_error(const PGconn* connection) const {
    const std::string message = PQerrorMessage(connection);
    return {ErrorCode::kIo, "PostgreSQL: " + message.substr(0, message.find('\n'))};
  }

  // Frees the result.
  Status expect(const PGconn* connection, PGresult* result, ExecStatusType expected) const {
    const bool ok = PQresultStatus(result) == expected;
    PQclear(result);
    return ok ? Status() : last_error(connection);
  }
};

// Unescapes the fields in place. Source: PostgreSQL's manual, COPY, "Text Format".
void split_copy_row(char* at, const char* end, std::vector<SqlCell>* row) {
  constexpr std::string_view kEscapes = "bfnrtv", kEscaped = "\b\f\n\r\t\v";
  row->clear();
  for (; at < end; ++at) {
    const char* const field = at;
    const bool null = end - at > 1 && at[0] == '\\' && at[1] == 'N';
    char* out = at;
    for (; at + 1 < end && *at != '\t'; ++at) {  // the last byte is a line feed
      char c = *at;
      if (c == '\\') {
        c = *++at;
        if (const size_t escape = kEscapes.find(c); escape != std::string_view::npos) c = kEscaped[escape];
      }
      *out++ = c;
    }
    row->push_back(null ? SqlCell()
                        : SqlCell{.kind = SqlCell::Kind::kText, .text = {field, static_cast<size_t>(out - field)}});
  }
}

class PostgresCursor final : public SqlCursor {
 public:
  PostgresCursor(const PostgresApi& api, PGconn* connection) : api_(api), connection_(connection) {}
  ~PostgresCursor() override { api_.PQfreemem(line_); }

  Result<bool> next(std::vector<SqlCell>* row) override {
    api_.PQfreemem(std::exchange(line_, nullptr));
    const int bytes = api_.PQgetCopyData(connection_, &line_, 0);
    if (bytes > 0) {
      split_copy_row(line_, line_ + bytes, row);
      return true;
    }
    GRAFT_TRY(api_.expect(connection_, api_.PQgetResult(connection_), PGRES_COMMAND_OK));
    return false;
  }

 private:
  const PostgresApi& api_;
  PGconn* const connection_;
  char* line_ = nullptr;
};

class PostgresConnection final : public SqlConnection {
 public:
  ~PostgresConnection() override {
    if (connection_ != nullptr) api_.PQfinish(connection_);
  }

  Status open(PostgresLogin login) {
    if (!api_.library.problem().empty())
      return Error{ErrorCode::kUnsupported,
                   "reading PostgreSQL needs its client library: install the package libpq5 or libpq (" +
                       api_.library.problem() + ")"};
    if (!is_well_formed(login.uri))
      return Error{
          ErrorCode::kInvalidArgument,
          "the URI must have the form postgresql://USER@HOST:PORT/DATABASE, with only libpq's parameters. Within its "
          "parts, "
          "write @ as %40, / as %2F, ? as %3F and % as %25. The password can also be given in GRAFT_FROM_PASSWORD"};
    if (connect(login)) return {};
    if (api_.PQconnectionNeedsPassword(connection_) != 0) {
      login.password = ask_password("Password for PostgreSQL: ").value_or("");
      if (login.password.empty())
        return Error{ErrorCode::kInvalidArgument, "PostgreSQL needs a password: set GRAFT_FROM_PASSWORD"};
      if (connect(login)) return {};
    }
    return api_.last_error(connection_);
  }

  Status execute(const std::string& statements) override { return run(statements, PGRES_COMMAND_OK); }

  Result<std::unique_ptr<SqlCursor>> query(const std::string& select) override {
    GRAFT_TRY(run("COPY (" + select + ") TO STDOUT", PGRES_COPY_OUT));
    return {std::make_unique<PostgresCursor>(api_, connection_)};
  }

 private:
  // libpq's own errors quote a malformed URI. An unescaped delimiter would also turn a part of the password into a host
  // or a port, which errors name.
  bool is_well_formed(const std::string& uri) const {
    const size_t at = uri.rfind('@');
    if (at != std::string::npos && uri.find_first_of("@/?", uri.find("://") + 3) != at) return false;
    PQconninfoOption* const options = api_.PQconninfoParse(uri.c_str(), nullptr);
    bool valid = options != nullptr;
    for (const PQconninfoOption* option = options; valid && option->keyword != nullptr; ++option)
      if (option->keyword == std::string_view("port") && option->val != nullptr)
        valid = std::string_view(option->val).find_first_not_of("0123456789,") == std::string_view::npos;
    api_.PQconninfoFree(options);
    return valid;
  }

  bool connect(const PostgresLogin& login) {
    // libpq expands the first dbname as a URI. Later values override earlier ones, unless they are empty.
    const char* const keys[] = {"connect_timeout", "dbname", "dbname",          "user", "password",
                                "sslcert",         "sslkey", "client_encoding", nullptr};
    const char* const values[] = {"30",
                                  login.uri.c_str(),
                                  login.database.c_str(),
                                  login.user.c_str(),
                                  login.password.c_str(),
                                  login.certificate.c_str(),
                                  login.key.c_str(),
                                  "UTF8",
                                  nullptr};
    api_.PQfinish(connection_);
    connection_ = api_.PQconnectdbParams(keys, values, 1);
    return api_.PQstatus(connection_) == CONNECTION_OK;
  }

  Status run(const std::string& statements, ExecStatusType expected) {
    return api_.expect(connection_, api_.PQexec(connection_, statements.c_str()), expected);
  }

  PostgresApi api_;
  PGconn* connection_ = nullptr;
};

}  // namespace

Result<std::unique_ptr<SqlConnection>> connect_to_postgres(PostgresLogin login) {
  auto connection = std::make_unique<PostgresConnection>();
  GRAFT_TRY(connection->open(std::move(login)));
  return {std::move(connection)};
}

}  // namespace graft::env
