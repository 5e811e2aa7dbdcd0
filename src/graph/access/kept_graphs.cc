#include "graph/access/kept_graphs.h"

#include <algorithm>

#include <absl/strings/ascii.h>
#include <absl/strings/numbers.h>
#include <fmt/format.h>

#include "base/codec.h"

namespace graft::graph {
namespace {

constexpr std::string_view kKeptNumberPrefix = "database-kept/";
constexpr std::string_view kKeptPrefixes[] = {"database-dropped/", "database-snapshot/", "database-shadow/"};

std::string_view prefix_of(KeptGraph::Kind kind) { return kKeptPrefixes[static_cast<size_t>(kind)]; }

std::string dropped_prefix(std::string_view name) {
  return fmt::format("{}{}/", prefix_of(KeptGraph::Kind::kDropped), absl::AsciiStrToLower(std::string(name)));
}

std::string snapshot_prefix(DatabaseNo owner) {
  return fmt::format("{}{}/", prefix_of(KeptGraph::Kind::kSnapshot), owner);
}

std::optional<KeptGraph> decode_kept(std::string_view record) {
  ByteReader in(record);
  KeptGraph kept;
  kept.kind = static_cast<KeptGraph::Kind>(in.u8());
  kept.number = in.u32();
  kept.owner = in.u32();
  kept.name = in.bytes();
  kept.user = in.bytes();
  for (uint64_t* number : {&kept.made_ms, &kept.expires_ms, &kept.tx}) *number = in.varint();
  const std::optional<DatabaseRecord> database = decode_database(in.bytes());
  if (!in.ok() || !in.done() || !database || kept.kind > KeptGraph::Kind::kShadow) return std::nullopt;
  kept.database = *database;
  return kept;
}

std::vector<KeptGraph> kept_under(const GraphView& view, std::string_view prefix) {
  std::vector<KeptGraph> all;
  for (const auto& [key, record] : view.system_records(prefix)) {
    if (std::optional<KeptGraph> kept = decode_kept(record)) all.push_back(std::move(*kept));
  }
  std::ranges::sort(all, {}, [](const KeptGraph& kept) { return std::pair(kept.made_ms, kept.number); });
  return all;
}

}  // namespace

bool is_kept(const GraphView& view, DatabaseNo number) { return !view.system_record(kept_number_key(number)).empty(); }

std::optional<KeptGraph> kept_graph(const GraphView& view, DatabaseNo number) {
  const std::string key = view.system_record(kept_number_key(number));
  return key.empty() ? std::nullopt : decode_kept(view.system_record(key));
}

std::optional<KeptGraph> find_snapshot(const GraphView& view, DatabaseNo owner, std::string_view name) {
  return decode_kept(view.system_record(snapshot_prefix(owner) + std::string(name)));
}

std::vector<KeptGraph> snapshots_of(const GraphView& view, DatabaseNo owner) {
  return kept_under(view, snapshot_prefix(owner));
}

std::vector<KeptGraph> dropped_databases(const GraphView& view, std::string_view name) {
  if (name.find('/') != std::string_view::npos) return {};
  return kept_under(view, dropped_prefix(name));
}

std::vector<KeptGraph> all_kept(const GraphView& view, KeptGraph::Kind kind) {
  return kept_under(view, prefix_of(kind));
}

std::string kept_key(const KeptGraph& kept) {
  if (kept.kind == KeptGraph::Kind::kSnapshot) return snapshot_prefix(kept.owner) + kept.name;
  const bool dropped = kept.kind == KeptGraph::Kind::kDropped;
  return (dropped ? dropped_prefix(kept.name) : std::string(prefix_of(kept.kind))) + std::to_string(kept.number);
}

std::string kept_number_key(DatabaseNo number) { return fmt::format("{}{}", kKeptNumberPrefix, number); }

std::optional<DatabaseNo> number_in_kept_key(std::string_view key) {
  DatabaseNo number = 0;
  const bool fits = key.starts_with(kKeptNumberPrefix) &&
                    absl::SimpleAtoi(std::string(key.substr(kKeptNumberPrefix.size())), &number);
  return fits ? std::optional(number) : std::nullopt;
}

std::string encode_kept(const KeptGraph& kept) {
  std::string record;
  ByteWriter out(&record);
  out.u8(static_cast<uint8_t>(kept.kind));
  out.u32(kept.number);
  out.u32(kept.owner);
  out.bytes(kept.name);
  out.bytes(kept.user);
  for (const uint64_t number : {kept.made_ms, kept.expires_ms, kept.tx}) out.varint(number);
  out.bytes(encode_database(kept.database));
  return record;
}

}  // namespace graft::graph
