#include "cypher/functions/zone_ids.h"

#include <absl/container/flat_hash_map.h>
#include <absl/strings/ascii.h>

#include <algorithm>
#include <vector>

#include "cypher/functions/zone_names.h"
#include "graph/value/calendar.h"

namespace graft::cypher {
namespace {

constexpr std::string_view kSystemVZones[] = {
    "SystemV/AST4",    "SystemV/AST4ADT", "SystemV/CST6",   "SystemV/CST6CDT", "SystemV/EST5",
    "SystemV/EST5EDT", "SystemV/HST10",   "SystemV/MST7",   "SystemV/MST7MDT", "SystemV/PST8",
    "SystemV/PST8PDT", "SystemV/YST9",    "SystemV/YST9YDT"};

struct ZoneEquivalent {
  std::string_view name, id;
};
constexpr ZoneEquivalent kZonesThatJavaLacks[] = {
    {"EST", "-05:00"}, {"MST", "-07:00"}, {"HST", "-10:00"}, {"ROC", "Asia/Taipei"}};

struct ZoneList {
  absl::flat_hash_map<std::string, ZoneSource> sources;
  absl::flat_hash_map<std::string, std::string> by_upper_case;

  void add(std::string_view name, ZoneSource source) {
    sources.emplace(name, source);
    by_upper_case.emplace(absl::AsciiStrToUpper(std::string(name)), name);
  }
};

std::vector<std::string_view> zone_list_entries(std::string_view list) {
  std::vector<std::string_view> entries;
  for (size_t begin = list.find_first_not_of(" \n"); begin != std::string_view::npos;) {
    const size_t end = list.find_first_of(" \n", begin);
    entries.push_back(list.substr(begin, end - begin));
    begin = list.find_first_not_of(" \n", end);
  }
  return entries;
}

ZoneList make_zone_list() {
  ZoneList list;
  for (const std::string_view name : zone_list_entries(kIanaZones)) list.add(name, {name});
  for (const std::string_view link : zone_list_entries(kIanaLinks))
    list.add(link.substr(0, link.find('=')), {link.substr(link.find('=') + 1)});
  for (const std::string_view name : kSystemVZones) {
    const int hours_west = std::stoi(std::string(name.substr(name.find_first_of("0123456789"))));
    list.add(name, {{}, -3600 * hours_west, name.ends_with("DT")});
  }
  return list;
}

const ZoneList& zone_list() {
  static const ZoneList* const list = new ZoneList(make_zone_list());  // threads may outlive static destructors
  return *list;
}

const ZoneSource* listed_zone(std::string_view name) {
  const auto found = zone_list().sources.find(absl::string_view(name.data(), name.size()));
  return found == zone_list().sources.end() ? nullptr : &found->second;
}

// "UTC+02:00", "GMT-8", "UT". Unlike other named zones, the result has its offset.
std::optional<Zone> prefixed_offset(std::string_view id) {
  for (const std::string_view prefix : {"UTC", "GMT", "UT"}) {
    if (!id.starts_with(prefix)) continue;
    std::string text(id.substr(prefix.size()));
    if (text.size() == 2) text.insert(1, "0");
    int32_t offset = 0;
    if (!text.empty() && (text.size() == 1 || !parse_offset(text, &offset))) return std::nullopt;
    return Zone{offset, std::string(prefix) + (offset == 0 ? "" : graph::iso_offset(offset))};
  }
  return std::nullopt;
}

}  // namespace

std::optional<Zone> find_zone(std::string_view id) {
  const auto* const lacking = std::ranges::find(kZonesThatJavaLacks, id, &ZoneEquivalent::name);
  if (lacking != std::end(kZonesThatJavaLacks)) id = lacking->id;
  if (listed_zone(id) != nullptr) return Zone{0, std::string(id)};
  if (int32_t offset = 0; parse_offset(id, &offset)) return Zone{offset, {}};
  const std::optional<Zone> prefixed = prefixed_offset(id);
  return prefixed ? std::optional(Zone{0, prefixed->name}) : std::nullopt;
}

std::string spell_zone_id(std::string_view text) {
  std::string upper = absl::AsciiStrToUpper(std::string(text));
  const auto found = zone_list().by_upper_case.find(upper);
  return found == zone_list().by_upper_case.end() ? upper : found->second;
}

bool is_java_zone_id(std::string_view name) {
  if (listed_zone(name) != nullptr) return true;
  const std::optional<Zone> prefixed = prefixed_offset(name);
  return prefixed && prefixed->name == name;
}

bool is_iana_zone_id(std::string_view name) {
  const ZoneSource* const source = listed_zone(name);
  return source != nullptr && !source->file.empty();
}

std::optional<ZoneSource> zone_source(std::string_view name) {
  if (const ZoneSource* const source = listed_zone(name)) return *source;
  if (const std::optional<Zone> prefixed = prefixed_offset(name)) return ZoneSource{{}, prefixed->offset_seconds};
  const std::optional<Zone> equivalent = find_zone(name);
  if (!equivalent) return std::nullopt;
  return equivalent->name.empty() ? ZoneSource{{}, equivalent->offset_seconds} : zone_source(equivalent->name);
}

}  // namespace graft::cypher
