#include "graph/erasure/origins.h"

#include <algorithm>

#include <absl/strings/ascii.h>

#include "graph/access/kept_graphs.h"
#include "graph/erasure/erasure_records.h"

namespace graft::graph {
namespace {

constexpr size_t kMaxLineageNames = 256, kMaxLineageNameBytes = 256;

// A snapshot has the name of its database, which may have been dropped.
std::optional<std::string> database_name_of_root(const GraphView& records, DatabaseNo root) {
  std::optional<KeptGraph> kept = kept_graph(records, root);
  if (kept && kept->kind == KeptGraph::Kind::kSnapshot) {
    root = kept->owner;
    kept = kept_graph(records, root);
  }
  if (kept) return kept->name;
  const std::optional<DatabaseRecord> database = database_by_number(records, root);
  return database ? std::optional(database->name) : std::nullopt;
}

}  // namespace

void Lineage::add(std::string_view name) {
  names_.insert(absl::AsciiStrToLower(std::string(name)));
  const bool is_malformed = name.size() > kMaxLineageNameBytes || std::ranges::any_of(name, absl::ascii_iscntrl);
  if (is_malformed || names_.size() > kMaxLineageNames) names_ = {std::string(kAny)};
}

void Lineage::add(const Lineage& other) {
  for (const std::string& name : other.names_) add(name);
}

bool Lineage::may_overlap(const Lineage& other) const {
  return other.names_.contains(std::string(kAny)) || std::ranges::any_of(names_, [&](const std::string& name) {
           return name == kAny || other.names_.contains(name);
         });
}

bool Lineage::is_known_to_overlap(const Lineage& other) const {
  return std::ranges::any_of(names_, [&](const std::string& name) {
    return name != kAny && name != kUnrecorded && other.names_.contains(name);
  });
}

void Lineage::write(ByteWriter* out) const {
  out->varint(names_.size());
  for (const std::string& name : names_) out->bytes(name);
}

Lineage Lineage::read(ByteReader* in) {
  Lineage lineage;
  for (uint64_t left = in->varint(); left > 0 && in->ok(); --left) lineage.add(in->bytes());
  return in->ok() ? lineage : Lineage(kAny);
}

Origin origin_of(const GraphView& records, DatabaseNo root) {
  Origin origin;
  if (const std::string record = records.system_record(origin_key(root)); record.empty()) {
    origin = {Lineage(Lineage::kUnrecorded), last_erasure(records, root).value_or(Erasure()).begun_ms};
  } else {
    ByteReader in(record);
    origin = {Lineage::read(&in), in.varint()};
  }
  if (const std::optional<std::string> name = database_name_of_root(records, root)) origin.lineage.add(*name);
  return origin;
}

std::string origin_key(DatabaseNo root) { return "database-origin/" + std::to_string(root); }

std::string encode_origin(const Origin& origin) {
  std::string record;
  ByteWriter out(&record);
  origin.lineage.write(&out);
  out.varint(origin.erased_ms);
  return record;
}

}  // namespace graft::graph
