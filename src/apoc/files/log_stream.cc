// apoc.log.stream returns the lines of this member's log, and apoc.log.info and its relatives add lines.
#include "apoc/files/log_stream.h"

#include <re2/re2.h>

#include <deque>

#include "base/user_text.h"
#include "base/utf8.h"
#include "env/trace_limited.h"

namespace graft::cypher::apoc {
namespace {

// Reads the lines that were complete when the file was opened.
class LogRows final : public ProcedureRows {
 public:
  LogRows(QueryContext& context, env::FileSystem& files, const std::string& path)
      : context_(context), path_(Value::string(path)) {
    auto opened = files.open(path, env::OpenMode::kRead);
    if (!opened.ok()) fail_procedure("apoc.log.stream", "No log file exists by that name");
    file_ = std::move(*opened);
    size_ = unwrap(file_->size());
  }

  bool next(Row* row) override {
    context_.tick();
    while (buffer_.find('\n', begin_) == std::string::npos)
      if (!read_more()) return false;
    const std::string_view line = std::string_view(buffer_).substr(begin_, buffer_.find('\n', begin_) - begin_);
    *row = {Value::integer(number_++), Value::string(escape_controls(line)), path_};
    begin_ += line.size() + 1;
    return true;
  }

 private:
  bool read_more() {
    if (offset_ == size_) return false;
    std::string piece(std::min<uint64_t>(size_ - offset_, 64 << 10), '\0');
    if (const Status read = file_->read_at(offset_, piece.data(), piece.size()); !read.ok())
      fail_procedure("apoc.log.stream", read.error().message);
    offset_ += piece.size();
    buffer_.erase(0, std::exchange(begin_, 0));
    append(context_, piece, &buffer_);
    return true;
  }

  QueryContext& context_;
  const Value path_;
  std::unique_ptr<env::File> file_;
  uint64_t size_ = 0, offset_ = 0;
  std::string buffer_;
  size_t begin_ = 0;  // of the next line in buffer_
  int64_t number_ = 0;
};

Rows stream_log(const ProcedureCall& call) {
  call.query.refuse_briefly();
  const LogDirectory* directory = call.query.options().procedures->state<LogDirectory>();
  if (directory == nullptr) fail_procedure("apoc.log.stream", "This server writes no log files: set log_dir");
  std::string name(call.arguments[0].as_string());
  if (name == "debug.log" || name == "neo4j.log") name = "lgraph.log";
  // log_dir may also hold the audit log or the data, so only the log's own names are allowed.
  if (!RE2::FullMatch(name, R"(lgraph(\.\d+)?\.log)"))
    fail_procedure("apoc.log.stream", "No log file exists by that name: use lgraph.log, lgraph.1.log and so on");
  auto lines = std::make_unique<LogRows>(call.query, directory->files, directory->path + "/" + name);
  const ApocConfig config(call.arguments[1]);
  if (config.value("last").is_null()) return lines;
  const int64_t last = config.integer("last", 0);
  if (last < 0) fail_procedure("apoc.log.stream", "The option last must not be negative");
  std::deque<Row> newest_first;
  for (Row row; lines->next(&row);) {
    newest_first.push_front(row);
    if (std::ssize(newest_first) > last) newest_first.pop_back();
  }
  return make_rows(std::vector<Row>(newest_first.begin(), newest_first.end()));
}

// Each database has its own limit of lines, so that no tenant fills the disk or silences another tenant.
template <env::TraceLevel level>
Rows write_log_line(const ProcedureCall& call) {
  constexpr size_t kMaxLineBytes = 2000;
  if (!env::trace_enabled(level)) return make_rows({});
  Value message = call.arguments[0];
  if (!call.arguments[1].is_null() && call.arguments[1].list_size() != 0)
    message = rows_of(call.query, "RETURN apoc.text.format($0, $1)", call.arguments)[0][0];
  const std::string& database = call.query.options().database;
  const std::string line = fmt::format("user {} in database {}: {}", call.caller.user, database,
                                       message.is_null() ? "null" : message.as_string());
  env::trace_line_limited(level, "apoc.log", "apoc.log in database " + database,
                          escape_controls(abbreviated(line, kMaxLineBytes)));
  return make_rows({});
}

}  // namespace

void add_log_procedure(ProcedureRegistry& registry) {
  using enum env::TraceLevel;
  const std::string inputs = "(message :: STRING, params = [] :: LIST<ANY>)";
  // They count as long calls, so that no brief attempt writes a line that its repetition writes again.
  add_procedures(
      registry,
      {{"log.debug" + inputs, write_log_line<kDebug>, "Writes a debugging message to this member's log.", kTakesLong},
       {"log.info" + inputs, write_log_line<kInfo>, "Writes a message to this member's log.", kTakesLong},
       {"log.warn" + inputs, write_log_line<kWarning>, "Writes a warning to this member's log.", kTakesLong},
       {"log.error" + inputs, write_log_line<kError>, "Writes an error to this member's log.", kTakesLong}});
  registry.add({.name = "apoc.log.stream",
                .inputs = {{"path", "STRING", {}}, {"config", "MAP", Value::map({})}},
                .outputs = {{"lineNo", "INTEGER"}, {"line", "STRING"}, {"path", "STRING"}},
                .mode = ProcedureMode::kDbms,
                .admin = true,
                .takes_long = true,
                .description = "The lines of this member's log; with {last: n} the last n lines, newest first.",
                .call = stream_log});
}

}  // namespace graft::cypher::apoc
