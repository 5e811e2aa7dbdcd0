#include "server/bolt/replies.h"

#include <cstdio>
#include <utility>

#include "base/error_detail.h"
#include "server/bolt/framing.h"
#include "server/bolt/gql_status.h"
#include "server/bolt/packstream.h"
#include "server/bolt/value_codec.h"

namespace graft::server {
namespace {

void append(const std::string& message, std::string* out) { append_message(message, out); }

// Replaces each byte that is not part of a valid character with U+FFFD.
std::string repaired_utf8(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    size_t length = 1;
    while (length <= 4 && !is_valid_utf8(text.substr(0, length))) ++length;
    out += length <= 4 ? text.substr(0, length) : "\xEF\xBF\xBD";
    text.remove_prefix(length <= 4 ? length : 1);
  }
  return out;
}

std::string_view classification(std::string_view status) {
  if (status.starts_with("Neo.ClientError")) return "CLIENT_ERROR";
  if (status.starts_with("Neo.TransientError")) return "TRANSIENT_ERROR";
  return "DATABASE_ERROR";
}

// " (line 1, column 8 (offset: 7))" and the query excerpt below it, at the end of a message.
struct Place {
  std::string_view words;  // the text before the position
  uint32_t line = 0, column = 0, offset = 0;
};

Place place_of(const std::string& message) {
  Place place{message};
  const size_t at = message.rfind(" (line ");
  if (at == std::string::npos) return place;
  if (std::sscanf(message.c_str() + at, " (line %u, column %u (offset: %u))", &place.line, &place.column,
                  &place.offset) != 3)
    return {message};
  place.words = std::string_view(message).substr(0, at);
  return place;
}

void write_status(PackWriter* writer, GqlStatus status, const Place& place) {
  writer->entry("gql_status", status.code);
  writer->entry("description", std::string(status.description) + ". " + std::string(place.words));
}

// Begins the diagnostic record, which has `more` further entries.
void write_facts(PackWriter* writer, const Error& error, size_t more) {
  writer->string(kDiagnosticRecord);
  writer->map_header(2 + more);
  writer->entry(kDetailKey, detail_name(error.detail));
  writer->entry(kEffectKey, effect_name(error.effect));
}

void write_diagnostics(PackWriter* writer, const Error& error, const Place& place) {
  write_facts(writer, error, place.line > 0 ? 5 : 4);
  writer->entry("OPERATION", "");
  writer->entry("OPERATION_CODE", "0");
  writer->entry("CURRENT_SCHEMA", "/");
  writer->entry("_classification", classification(neo4j_status(error.code)));
  if (place.line == 0) return;
  writer->string("_position");
  writer->map_header(3);
  for (const auto& [key, value] :
       {std::pair{"line", place.line}, std::pair{"column", place.column}, std::pair{"offset", place.offset}}) {
    writer->string(key);
    writer->integer(value);
  }
}

}  // namespace

void append_success(const graph::Map& metadata, std::string* out) {
  constexpr size_t kUsualAnswerBytes = 256;  // the replies to a RUN and its PULL
  if (!metadata.empty() && out->empty()) out->reserve(kUsualAnswerBytes);
  const auto write = [&] {
    PackWriter writer(out);
    writer.structure_header(1, static_cast<uint8_t>(ReplyTag::kSuccess));
    writer.map_header(metadata.size());
    for (const auto& [key, value] : metadata) {
      writer.string(key);
      encode_value(value, ValueFormat{}, nullptr, &writer);
    }
  };
  append_written_message(write, out);
}

std::string failure_text(std::string_view message) {
  constexpr size_t kBytesAtEachEnd = 8 << 10;
  if (message.size() <= 2 * kBytesAtEachEnd) return repaired_utf8(message);
  return repaired_utf8(message.substr(0, kBytesAtEachEnd)) + " [...] " +
         repaired_utf8(message.substr(message.size() - kBytesAtEachEnd));
}

void append_failure(const Error& error, BoltVersion version, std::string* out) {
  std::string message;
  PackWriter writer(&message);
  const std::string text = failure_text(error.message);
  const std::string_view status = neo4j_status(error.code);
  writer.structure_header(1, static_cast<uint8_t>(ReplyTag::kFailure));
  if (!version.has_gql_failures()) {
    const bool has_facts = error.detail != ErrorDetail::kNone || error.effect != ErrorEffect::kNone;
    writer.map_header(has_facts ? 3 : 2);
    writer.entry("code", status);
    writer.entry("message", text);
    if (has_facts) write_facts(&writer, error, 0);
    return append(message, out);
  }
  const GqlStatus gql = gql_status(error);
  const Place place = place_of(text);
  const std::optional<GqlStatus> cause = gql_cause(error);
  writer.map_header(cause ? 6 : 5);
  writer.entry("neo4j_code", status);
  writer.entry("message", text);
  write_status(&writer, gql, place);
  write_diagnostics(&writer, error, place);
  if (cause) {
    writer.string("cause");
    writer.map_header(4);
    writer.entry("message", place.words);
    write_status(&writer, *cause, place);
    write_diagnostics(&writer, error, place);
  }
  append(message, out);
}

void append_ignored(std::string* out) {
  std::string message;
  PackWriter(&message).structure_header(0, static_cast<uint8_t>(ReplyTag::kIgnored));
  append(message, out);
}

}  // namespace graft::server
