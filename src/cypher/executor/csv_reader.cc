#include "cypher/executor/csv_reader.h"

#include <algorithm>
#include <map>

#include "base/user_text.h"
#include "base/utf8.h"
#include "cypher/runtime/query_context.h"

namespace graft::cypher {
namespace {

constexpr size_t kChunkBytes = size_t{256} << 10;
constexpr size_t kMaxFields = 1'000'000;

template <class T>
T csv_result(const CsvDialect& dialect, Result<T> result) {
  if (!result.ok())
    throw_error(ErrorCode::kExternalResource, std::string(dialect.reader) + ": " + result.error().message);
  return std::move(result).value();
}

}  // namespace

CsvReader::CsvReader(std::unique_ptr<env::File> file, std::string name, std::string delimiter, CsvDialect dialect)
    : file_(csv_result(dialect, env::InputFile::open(std::move(file), std::move(name)))),
      delimiter_(std::move(delimiter)),
      dialect_(dialect) {
  for (const char c : delimiter_) {
    if (!escaped_delimiter_.empty() && !is_utf8_continuation(c))
      escaped_delimiter_ += static_cast<char>(dialect.escape);
    escaped_delimiter_ += c;
  }
  more_ = csv_result(dialect_, file_->read_start_of_text(kChunkBytes, &buffer_));
  WorkMeter::steps(buffer_.size());
}

void CsvReader::fail(const std::string& what, uint64_t line) const {
  throw_error(ErrorCode::kExternalResource,
              std::string(dialect_.reader) + ": " + file_->name() + ", line " + std::to_string(line) + ": " + what);
}

void CsvReader::fill() {
  WorkMeter::steps(kChunkBytes);
  buffer_.erase(0, position_);
  position_ = 0;
  more_ = csv_result(dialect_, file_->read(kChunkBytes, &buffer_));
}

int CsvReader::peek() {
  if (position_ == buffer_.size() && more_) fill();
  return position_ < buffer_.size() ? static_cast<unsigned char>(buffer_[position_]) : kEnd;
}

bool CsvReader::take_text(std::string_view text) {
  if (peek() != static_cast<unsigned char>(text[0])) return false;
  if (buffer_.size() - position_ < text.size() && more_) fill();
  if (buffer_.compare(position_, text.size(), text) != 0) return false;
  for (size_t i = 0; i < text.size(); ++i) take();
  return true;
}

int CsvReader::take() {
  const int c = peek();
  if (c == kEnd) return kEnd;
  ++position_;
  if (c == '\r' && peek() == '\n') {  // one line end
    ++position_;
    ++line_;
    return '\n';
  }
  if (c == '\n' || c == '\r') ++line_;
  return c;
}

bool CsvReader::skip_blank_lines() {
  while (peek() == '\n' || peek() == '\r') take();
  return peek() != kEnd;
}

void CsvReader::add(std::string* text, int c) const {
  if (text->size() >= kMaxFieldBytes) fail("a field is larger than 16 MiB: is a closing quote missing?", row_line_);
  text->push_back(static_cast<char>(c));
}

bool CsvReader::next_row(std::vector<graph::Value>* fields) {
  fields->clear();
  if (!skip_blank_lines()) return false;
  const bool is_unquoted_first_row = row_line_ == 0 && peek() != dialect_.quote;
  row_line_ = line_;
  bool more = true;
  while (more) {
    graph::Value field;
    more = read_field(&field);
    if (fields->size() == kMaxFields)
      fail("a row has more than a million fields: is the field terminator right?", row_line_);
    fields->push_back(std::move(field));
  }
  if (is_unquoted_first_row && fields->size() == 1 && !fields->front().is_null()) {
    const std::string_view text = fields->front().as_string();
    if (const size_t at = text.find_first_of(",;\t|"); at != std::string_view::npos) unused_delimiter_ = text[at];
  }
  return true;
}

void CsvReader::read_header() {
  if (!next_row(&fields_)) return;
  std::map<std::string_view, size_t> places;
  for (size_t i = 0; i < fields_.size(); ++i) {
    const std::string_view name = fields_[i].is_null() ? std::string_view() : fields_[i].as_string();
    const auto [place, is_new] = places.try_emplace(name, header_.size());
    if (is_new) header_.emplace_back(name, i);
    else header_[place->second].second = i;
  }
}

bool CsvReader::next_record(graph::Value* record) {
  if (header_.empty()) read_header();
  if (!next_row(&fields_)) return false;
  graph::Map map;
  map.reserve(header_.size());
  for (const auto& [name, field] : header_)
    map.emplace_back(name, field < fields_.size() ? std::move(fields_[field]) : graph::Value());
  *record = graph::Value::map(std::move(map));
  return true;
}

bool CsvReader::read_field(graph::Value* field) {
  const uint64_t begun = line_;
  std::string text;
  const bool quoted = peek() == dialect_.quote;
  if (quoted) {
    take();
    read_quoted(&text);
  }
  bool more = false;
  while (true) {
    more = take_text(delimiter_);
    const int c = more ? kEnd : take();
    if (c == kEnd || c == '\n' || c == '\r') break;
    if (quoted && dialect_.commons_csv && (c == ' ' || c == '\t')) continue;
    if (quoted) {
      fail(
          "there are characters behind the closing quote of a field: quote the whole field, and double the quotes "
          "inside it",
          line_);
    }
    if (dialect_.commons_csv && c == dialect_.escape) read_escaped(&text);
    else add(&text, c);
  }
  if (valid_utf8_bytes(text) != text.size())
    fail("'" + escape_controls(abbreviated(text, 80)) + "' is not UTF-8: save the file as UTF-8", begun);
  if (quoted || !text.empty()) *field = graph::Value::string(text);
  return more;
}

// Reads the sequence behind an escape character. Before any other text, the escape character stands for itself.
void CsvReader::read_escaped(std::string* text) {
  constexpr std::string_view kLetters = "nrtbf", kControls = "\n\r\t\b\f";
  const int next = peek();
  if (next == dialect_.quote || next == dialect_.escape) return add(text, take());
  if (!dialect_.commons_csv) return add(text, dialect_.escape);
  if (take_text(escaped_delimiter_)) {
    for (const char c : delimiter_) add(text, c);
    return;
  }
  const size_t control = std::min(kLetters.find(static_cast<char>(next)), kControls.find(static_cast<char>(next)));
  if (control == std::string_view::npos) return add(text, dialect_.escape);
  ++position_;  // take() would read CR LF as one character
  if (next == '\n') ++line_;
  add(text, kControls[control]);
}

void CsvReader::read_quoted(std::string* text) {
  const uint64_t begun = line_;
  while (true) {
    const bool windows = peek() == '\r';
    const int c = take();
    if (c == kEnd) fail("the quote that opens a field here is never closed", begun);
    if (windows && c == '\n') add(text, '\r');
    if (c == dialect_.quote) {
      if (peek() != dialect_.quote) return;
      take();
    } else if (c == dialect_.escape) {
      read_escaped(text);
      continue;
    }
    add(text, c);
  }
}

}  // namespace graft::cypher
