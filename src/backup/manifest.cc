#include "backup/manifest.h"

#include <array>
#include <utility>

#include <absl/strings/escaping.h>
#include <absl/strings/match.h>
#include <absl/strings/str_split.h>
#include <absl/time/time.h>
#include <fmt/format.h>

#include "env/checked_text.h"
#include "env/stored_time.h"
#include "graph/access/database_records.h"
#include "graph/read/stored_format.h"

namespace graft::backup {
namespace {

constexpr std::string_view kManifestMagic = "graft backup 1";
// Follows the packs of a slice if one of them is named by its pages. An older program takes this word for a missing
// pack. So that program can still list and prune the repository, but builds no backup on packs that it cannot read.
constexpr std::string_view kNamedByPagesMark = "pack-version-2";
constexpr const char* kTimeInNames = "%E4Y%m%dT%H%M%E3SZ";

std::string format_utc(const char* format, env::Duration time) {
  return absl::FormatTime(format, absl::FromUnixNanos(time.count()), absl::UTCTimeZone());
}

auto numbers_of(auto& manifest) {
  return std::array{std::pair("chain-term", &manifest.mark.term),
                    std::pair("chain-number", &manifest.mark.number),
                    std::pair("format", &manifest.format),
                    std::pair("nodes", &manifest.nodes),
                    std::pair("relationships", &manifest.relationships),
                    std::pair("bytes", &manifest.bytes),
                    std::pair("added-bytes", &manifest.added_bytes),
                    std::pair("unconfirmed", &manifest.unconfirmed),
                    std::pair("last-entry", &manifest.last_entry),
                    std::pair("last-entry-time", &manifest.last_entry_time_us),
                    std::pair("one-database", &manifest.one_database)};
}

bool parse_slice(const std::string& text, Slice* slice) {
  const std::vector<std::string> words = absl::StrSplit(text, ' ');
  uint64_t table = 0;
  if (words.size() < 6 || !env::parse_text_number(words[0], &table)) return false;
  slice->first = stored_key(table, 0);
  slice->list = words[4];
  slice->packs.assign(words.begin() + 5, words.end());
  slice->has_pack_named_by_pages = slice->packs.size() > 1 && slice->packs.back() == kNamedByPagesMark;
  if (slice->has_pack_named_by_pages) slice->packs.pop_back();
  return env::parse_text_number(words[1], &slice->first.number) && env::parse_text_number(words[2], &slice->bytes) &&
         env::parse_text_number(words[3], &slice->packed_bytes);
}

bool parse_listed_database(const std::string& text, ListedDatabase* database) {
  const std::vector<std::string> words = absl::StrSplit(text, ' ');
  database->name = words.back();
  return words.size() == 4 && env::parse_text_number(words[0], &database->number) &&
         env::parse_text_number(words[1], &database->nodes) &&
         env::parse_text_number(words[2], &database->relationships);
}

bool parse_manifest_line(const std::string& key, const std::string& value, Manifest* manifest) {
  if (key == "slice") return parse_slice(value, &manifest->slices.emplace_back());
  if (key == "database") return parse_listed_database(value, &manifest->databases.emplace_back());
  if (key == "database-record") return absl::Base64Unescape(value, &manifest->database_record);
  if (key == "denials") return absl::Base64Unescape(value, &manifest->denials);
  if (key == "lineage") manifest->lineage.push_back(value);
  if (key == "sums") manifest->sums = value;
  if (key == "name") {
    const std::optional<Moment> moment = parse_backup_name(value);
    if (!moment) return false;
    manifest->moment = *moment;
  }
  for (const auto& [name, number] : numbers_of(*manifest)) {
    if (key == name) return env::parse_text_number(value, number);
  }
  return true;
}

}  // namespace

std::string time_text(env::Duration time) { return format_utc("%Y-%m-%dT%H:%M:%E3SZ", time); }

std::string describe(const Moment& moment) {
  return fmt::format("{} ({})", time_text(moment.time), moment.position.bookmark());
}

std::string backup_name(const Moment& moment) {
  const replication::Position& at = moment.position;
  return fmt::format("{}_{}_{}_{}", format_utc(kTimeInNames, moment.time), at.cluster, at.epoch, at.index);
}

std::optional<Moment> parse_backup_name(const std::string& name) {
  const std::vector<std::string> parts = absl::StrSplit(name, '_');
  Moment moment;
  absl::Time time;
  if (parts.size() != 4 || !absl::ParseTime(kTimeInNames, parts[0], &time, nullptr) ||
      parts[1].find_first_not_of("0123456789abcdef") != std::string::npos ||
      !env::parse_text_number(parts[2], &moment.position.epoch) ||
      !env::parse_text_number(parts[3], &moment.position.index)) {
    return std::nullopt;
  }
  moment.time = env::Duration(absl::ToUnixNanos(time));
  moment.position.cluster = parts[1];
  return moment;
}

const ListedDatabase* Manifest::find_database(std::string_view name) const {
  for (const ListedDatabase& database : databases) {
    if (absl::EqualsIgnoreCase(database.name, std::string(name))) return &database;
  }
  return nullptr;
}

std::string encode_manifest(const Manifest& manifest) {
  env::TextLines lines{{"name", backup_name(manifest.moment)}, {"sums", manifest.sums}};
  for (const auto& [name, number] : numbers_of(manifest)) lines.emplace_back(name, std::to_string(*number));
  for (const auto& [name, number, nodes, relationships] : manifest.databases)
    lines.emplace_back("database", fmt::format("{} {} {} {}", number, nodes, relationships, name));
  if (!manifest.database_record.empty())
    lines.emplace_back("database-record", absl::Base64Escape(manifest.database_record));
  if (!manifest.denials.empty()) lines.emplace_back("denials", absl::Base64Escape(manifest.denials));
  for (const std::string& name : manifest.lineage) lines.emplace_back("lineage", name);
  for (const Slice& slice : manifest.slices) {
    lines.emplace_back("slice", fmt::format("{} {} {} {} {} {}", stored_table(slice.first), slice.first.number,
                                            slice.bytes, slice.packed_bytes, slice.list, fmt::join(slice.packs, " ")));
    if (slice.has_pack_named_by_pages) lines.back().second.append(" ").append(kNamedByPagesMark);
  }
  return env::encode_checked_text(kManifestMagic, lines);
}

Result<Manifest> decode_manifest(std::string_view text) {
  GRAFT_TRY_ASSIGN(const env::TextLines lines, env::decode_checked_text(kManifestMagic, text));
  Manifest manifest;
  for (const auto& [key, value] : lines) {
    if (!parse_manifest_line(key, value, &manifest)) return Error{ErrorCode::kCorruption, "malformed line " + key};
  }
  if (manifest.last_entry_time_us > env::kLatestTimeUs)
    return Error{ErrorCode::kCorruption, "malformed line last-entry-time"};
  if (manifest.databases.empty() && manifest.format < graph::kFormatWithDatabases)
    manifest.databases.push_back({std::string(graph::kDefaultDatabase), 0, manifest.nodes, manifest.relationships});
  if (manifest.one_database != 0 && manifest.databases.size() != 1)
    return Error{ErrorCode::kCorruption, "it does not name its database"};
  return manifest;
}

}  // namespace graft::backup
