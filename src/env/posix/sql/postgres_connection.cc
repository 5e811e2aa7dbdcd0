#if __has_include(<postgresql/libpq-fe.h>)  // Debian and Ubuntu
#include <postgresql/libpq-fe.h>
#else
#include <libpq-fe.h>
#endif

#include <poll.h>

#include <ranges>
#include <utility>

#include "env/posix/sql/connection.h"
#include "env/posix/sql/shared_library.h"
#include "env/posix/terminal.h"

namespace graft::env {
namespace {

// Source: PostgreSQL's manual, "PostgreSQL Error Codes".
bool is_transient_state(std::string_view state) {
  for (const char* prefix :
       {"08", "40", "57", "53100", "53200", "53300", "55006", "55P03", "3F000", "42P01", "42703", "42704"})
    if (state.starts_with(prefix)) return true;
  return false;
}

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
  GRAFT_LIBRARY_FUNCTION(PQpingParams);
  GRAFT_LIBRARY_FUNCTION(PQresultErrorField);
  GRAFT_LIBRARY_FUNCTION(PQntuples);
  GRAFT_LIBRARY_FUNCTION(PQnfields);
  GRAFT_LIBRARY_FUNCTION(PQgetvalue);
  GRAFT_LIBRARY_FUNCTION(PQsocket);
  GRAFT_LIBRARY_FUNCTION(PQconsumeInput);
  GRAFT_LIBRARY_FUNCTION(PQputCopyData);
  GRAFT_LIBRARY_FUNCTION(PQflush);
  GRAFT_LIBRARY_FUNCTION(PQreset);
  GRAFT_LIBRARY_FUNCTION(PQsetErrorVerbosity);

  Error last_error(const PGconn* connection, ErrorCode code = ErrorCode::kUnavailable) const {
    const std::string message = PQerrorMessage(connection);
    return {code, "PostgreSQL: " + message.substr(0, message.find('\n'))};
  }

  // Frees the result.
  Status expect(const PGconn* connection, PGresult* result, ExecStatusType expected,
                std::string_view lasting_state = "") const {
    const ExecStatusType status = PQresultStatus(result);
    const bool ok = status == expected || (expected == PGRES_COMMAND_OK && status == PGRES_TUPLES_OK);
    const char* const state = PQresultErrorField(result, PG_DIAG_SQLSTATE);
    const bool transient = state == nullptr || PQstatus(connection) != CONNECTION_OK ||
                           (is_transient_state(state) && state != lasting_state);
    PQclear(result);
    return ok ? Status() : last_error(connection, transient ? ErrorCode::kUnavailable : ErrorCode::kIo);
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

class PostgresConnection final : public PostgresSession {
 public:
  explicit PostgresConnection(PostgresMode mode) : mode_(mode) {}
  ~PostgresConnection() override {
    if (message_ != nullptr) api_.PQfreemem(message_);
    if (connection_ != nullptr) api_.PQfinish(connection_);
  }

  Status open(PostgresLogin& login) {
    if (!api_.library.problem().empty())
      return Error{ErrorCode::kUnsupported,
                   "reading PostgreSQL needs its client library: install the package libpq5 or libpq (" +
                       api_.library.problem() + ")"};
    GRAFT_TRY(check_uri(login.uri));
    if (connect(login)) return {};
    if (api_.PQconnectionNeedsPassword(connection_) != 0) {
      login.password = ask_password("Password for PostgreSQL: ").value_or("");
      if (login.password.empty())
        return Error{ErrorCode::kInvalidArgument, "PostgreSQL needs a password: set GRAFT_FROM_PASSWORD"};
      if (connect(login)) return {};
    }
    if (with_parameters(login, api_.PQpingParams) != PQPING_OK) return api_.last_error(connection_);
    // The server may have finished its start between the attempt and the ping. A further attempt also tells whether
    // the refusal may pass, as when no connection is free: libpq reveals that state only within its message.
    Error refusal = api_.last_error(connection_, ErrorCode::kUnauthorized);
    api_.PQsetErrorVerbosity(connection_, PQERRORS_SQLSTATE);
    api_.PQreset(connection_);
    api_.PQsetErrorVerbosity(connection_, PQERRORS_DEFAULT);
    if (api_.PQstatus(connection_) == CONNECTION_OK) return {};
    const std::string message = api_.last_error(connection_).message;
    if (message.ends_with(" 53300") || message.ends_with(" 57P03")) refusal.code = ErrorCode::kUnavailable;
    return refusal;
  }

  Status execute(const std::string& statements) override { return run(statements, PGRES_COMMAND_OK); }

  Result<std::unique_ptr<SqlCursor>> query(const std::string& select) override {
    GRAFT_TRY(run("COPY (" + select + ") TO STDOUT", PGRES_COPY_OUT));
    return {std::make_unique<PostgresCursor>(api_, connection_)};
  }

  Result<std::vector<std::string>> command_row(const std::string& command) override {
    PGresult* const result = api_.PQexec(connection_, command.c_str());
    std::vector<std::string> row;
    for (int i = 0; api_.PQntuples(result) > 0 && i < api_.PQnfields(result); ++i)
      row.emplace_back(api_.PQgetvalue(result, 0, i));
    GRAFT_TRY(api_.expect(connection_, result, PGRES_TUPLES_OK));
    return row;
  }

  Status start_stream(const std::string& command) override { return run(command, PGRES_COPY_BOTH); }

  Result<std::string_view> receive(Duration patience) override {
    api_.PQfreemem(std::exchange(message_, nullptr));
    for (bool has_read = false;; has_read = true) {
      const int bytes = api_.PQgetCopyData(connection_, &message_, 1);
      if (bytes > 0) return std::string_view(message_, static_cast<size_t>(bytes));
      if (bytes < 0) break;
      if (pollfd socket{api_.PQsocket(connection_), POLLIN, 0}; has_read && ::poll(&socket, 1, 0) <= 0) {
        // The server sends each message by itself. The pause lets one read fetch many messages.
        pause_for(std::chrono::milliseconds(1));
        if (::poll(&socket, 1, static_cast<int>(patience / std::chrono::milliseconds(1))) <= 0)
          return std::string_view();
      }
      if (api_.PQconsumeInput(connection_) == 0) return api_.last_error(connection_);
    }
    // The stream reads the catalog of the past, in which a missing publication stays missing.
    GRAFT_TRY(api_.expect(connection_, api_.PQgetResult(connection_), PGRES_COMMAND_OK, "42704"));
    return Error{ErrorCode::kUnavailable, "PostgreSQL has ended the stream"};
  }

  Status send(std::string_view message) override {
    const bool sent = api_.PQputCopyData(connection_, message.data(), static_cast<int>(message.size())) == 1 &&
                      api_.PQflush(connection_) == 0;
    return sent ? Status() : api_.last_error(connection_);
  }

 private:
  // libpq's own errors quote a malformed URI. An unescaped delimiter would also turn a part of the password into a host
  // or a port, which errors name.
  Status check_uri(const std::string& uri) const {
    const size_t at = uri.rfind('@'), query = uri.find('?');
    const bool escaped = at == std::string::npos || uri.find_first_of("@/?", uri.find("://") + 3) == at;
    if (escaped && is_well_formed(uri)) return {};
    if (escaped && query != std::string::npos)
      for (const auto part : std::views::split(std::string_view(uri).substr(query + 1), '&')) {
        const std::string parameter(part.begin(), part.end()), name = parameter.substr(0, parameter.find('='));
        if (name == "password") break;  // the next parts may belong to the password
        if (name != parameter && !is_well_formed("postgresql://?" + parameter))
          return Error{ErrorCode::kInvalidArgument,
                       "libpq does not accept the URI's parameter '" + name + "': correct or remove that parameter"};
      }
    return Error{ErrorCode::kInvalidArgument,
                 "the URI must have the form postgresql://USER@HOST/DATABASE, optionally with a port and libpq's "
                 "parameters. Within its parts, write @ as %40, / as %2F, ? as %3F and % as %25. The password can also "
                 "be given in GRAFT_FROM_PASSWORD"};
  }

  bool is_well_formed(const std::string& uri) const {
    PQconninfoOption* const options = api_.PQconninfoParse(uri.c_str(), nullptr);
    bool valid = options != nullptr;
    for (const PQconninfoOption* option = options; valid && option->keyword != nullptr; ++option)
      if (option->keyword == std::string_view("port") && option->val != nullptr)
        valid = std::string_view(option->val).find_first_not_of("0123456789,") == std::string_view::npos;
    api_.PQconninfoFree(options);
    return valid;
  }

  template <class Answer>
  Answer with_parameters(const PostgresLogin& login,
                         Answer (*call)(const char* const*, const char* const*, int)) const {
    // libpq expands the first dbname as a URI. Later values override earlier ones, unless they are empty.
    const char* const keys[] = {"connect_timeout",
                                "keepalives_idle",
                                "keepalives_interval",
                                "fallback_application_name",
                                "dbname",
                                "dbname",
                                "user",
                                "password",
                                "sslcert",
                                "sslkey",
                                "client_encoding",
                                "replication",
                                nullptr};
    const char* const values[] = {"30",
                                  "30",
                                  "5",
                                  "lgraph_import",
                                  login.uri.c_str(),
                                  login.database.c_str(),
                                  login.user.c_str(),
                                  login.password.c_str(),
                                  login.certificate.c_str(),
                                  login.key.c_str(),
                                  "UTF8",
                                  mode_ == PostgresMode::kReplication ? "database" : "",
                                  nullptr};
    return call(keys, values, 1);
  }

  bool connect(const PostgresLogin& login) {
    api_.PQfinish(connection_);
    connection_ = with_parameters(login, api_.PQconnectdbParams);
    return api_.PQstatus(connection_) == CONNECTION_OK;
  }

  Status run(const std::string& statements, ExecStatusType expected) {
    return api_.expect(connection_, api_.PQexec(connection_, statements.c_str()), expected);
  }

  const PostgresMode mode_;
  PostgresApi api_;
  PGconn* connection_ = nullptr;
  char* message_ = nullptr;
};

}  // namespace

Result<std::unique_ptr<PostgresSession>> connect_to_postgres(PostgresLogin* login, PostgresMode mode) {
  auto connection = std::make_unique<PostgresConnection>(mode);
  GRAFT_TRY(connection->open(*login));
  return {std::move(connection)};
}

}  // namespace graft::env
