#include "tools/follow/footprint.h"

#include <absl/strings/str_join.h>

#include "base/codec.h"
#include "graph/value/cypher_text.h"
#include "tools/follow/messages.h"

namespace graft::tools::follow {
namespace {

using graph::quoted_name;

constexpr uint8_t kFootprintVersion = 3, kWithoutTableVersions = 2;

Status check_new_properties_are_unused(const OwnedPart& old, const OwnedPart& part, Client& graph) {
  for (const auto& [property, column] : part.properties) {
    if (old.properties.contains(property)) continue;
    GRAFT_TRY_ASSIGN(const auto known,
                     graph.rows("CALL db.propertyKeys() YIELD propertyKey WHERE propertyKey = $key RETURN 1",
                                {{"key", graph::Value::string(property)}}));
    if (known.empty()) continue;
    GRAFT_TRY_ASSIGN(const auto rows, graph.rows(fmt::format("MATCH {} WHERE n.{} IS NOT NULL RETURN 1 LIMIT 1",
                                                             old.pattern(), quoted_name(property))));
    if (!rows.empty())
      return gap(
          fmt::format("the new column {} would overwrite a property that users have set on {}. To keep those values, "
                      "rename the property and start again",
                      qualified_columns(part.table, {property}), old.pattern()));
  }
  return {};
}

// Release 0.7.0 stored only the columns' numbers and properties. The empty stamp causes one comparison.
void reconstruct_version(OwnedPart* part) {
  constexpr size_t kMostColumns = 1600;
  part->first_table = part->table;
  part->version.leaves[static_cast<uint32_t>(canonical_integer(part->oid).value_or(0))];
  std::vector<ColumnVersion>& columns = part->version.columns;
  for (const auto* numbers : {&part->properties, &part->end_keys[0], &part->end_keys[1]})
    for (const auto& [property, number] : *numbers) {
      const size_t place = std::min(column_place(number), kMostColumns);
      columns.resize(std::max(columns.size(), place + 1));
      if (numbers == &part->properties) columns[place].name = property;
    }
}

}  // namespace

std::string OwnedPart::pattern(const char* start_variable, const char* end_variable) const {
  if (is_nodes()) return fmt::format("(n:{})", quoted_name(name));
  return fmt::format("({}:{})-[n:{}]->({}:{})", start_variable, quoted_name(start), quoted_name(name), end_variable,
                     quoted_name(end));
}

const OwnedPart* find_part(const Footprint& footprint, const OwnedPart& wanted) {
  for (const OwnedPart& part : footprint)
    if (part.name == wanted.name && part.start == wanted.start && part.end == wanted.end) return &part;
  return nullptr;
}

Footprint footprint_of(const Model& model, const Footprint& before) {
  Footprint footprint, foreign_keys;
  for (const FollowedTable& table : model.tables) {
    OwnedPart part{.name = table.mapped.name,
                   .table = table.mapped.table,
                   .oid = table.oid,
                   .version = model.catalog.tables.at(table.oid).version};
    for (const size_t place : stored_places(table))
      part.properties[table.columns[place].property] = table.columns[place].source.number;
    for (const std::string& column : table.mapped.key) part.key.push_back(table.mapped.property(column));
    std::string& stamp = part.version.stamp;
    stamp += absl::StrJoin(identity_terms(model, table), ",");
    for (const Link& link : table.links) {
      const FollowedTable& parent = model.tables[link.parent];
      const size_t side = &link == &table.links.front() ? 0 : 1;
      OwnedPart key{link.type, part.name, parent.mapped.name, "", table.oid};
      if (link.reverse) std::swap(key.start, key.end);
      for (size_t i = 0; i < link.columns.size(); ++i) {
        const RelationalColumn& column = table.columns[link.columns[i]].source;
        const FollowedColumn& referenced = parent.columns[link.parent_columns[i]];
        key.oid += '.' + column.number;
        key.version.columns.push_back({column.name});
        key.version.stamp +=
            fmt::format(" {}.{}={}.{}", table.oid, column.number, parent.oid, referenced.source.number);
        if (table.is_join()) part.end_keys[side][referenced.property] = column.number;
      }
      stamp += key.pattern() + key.version.stamp;
      if (!table.is_join()) {
        foreign_keys.push_back(std::move(key));
        continue;
      }
      (side == 0 ? part.start : part.end) = parent.mapped.name;
      // A partition that is attached or detached takes its nodes to another label.
      for (const Leaf& leaf : model.catalog.tables.at(parent.oid).leaves) stamp += fmt::format(" {}", leaf.oid);
    }
    const OwnedPart* const old = find_part(before, part);
    part.first_table = old != nullptr ? old->first_table : part.table;
    footprint.push_back(std::move(part));
  }
  footprint.insert(footprint.end(), foreign_keys.begin(), foreign_keys.end());
  return footprint;
}

bool needs_comparison(const Footprint& before, const OwnedPart& part, const Catalog& catalog) {
  const OwnedPart* const old = find_part(before, part);
  if (old == nullptr || old->oid != part.oid || old->key != part.key ||
      !std::ranges::includes(part.properties, old->properties))
    return true;
  const TableVersion &then = old->version, &now = part.version;
  if (then.stamp != now.stamp || then.leaves != now.leaves) return true;
  for (size_t i = 0; i < now.columns.size(); ++i) {
    const ColumnVersion& column = now.columns[i];
    // The values of a column that has come and gone could be taken for those of a later column with that name.
    const bool is_plain =
        i < then.columns.size()
            ? column.name == then.columns[i].name && column.generated == then.columns[i].generated
            : !column.name.empty() && !includes_columns(catalog.tables.at(part.oid).prefilled, {column.name});
    if (!is_plain || now.may_have_rewritten(then, i)) return true;
  }
  return false;
}

bool shares_rows(const OwnedPart& old, const OwnedPart& part) {
  const auto is_shared = [&](const auto& leaf) { return part.version.leaves.contains(leaf.first); };
  return old.oid == part.oid || std::ranges::any_of(old.version.leaves, is_shared);
}

std::vector<const OwnedPart*> origins_of(const OwnedPart& part, const Footprint& before, const Footprint& after) {
  std::vector<const OwnedPart*> origins;
  if (const OwnedPart* old = find_part(before, part); old != nullptr && !old->is_foreign_key()) origins.push_back(old);
  for (const OwnedPart& old : before) {
    if (old.is_foreign_key() || old.is_nodes() != part.is_nodes() || !shares_rows(old, part)) continue;
    // A mapping can use one table for several types, and then none is the origin of another.
    if (const OwnedPart* heir = find_part(after, old); heir == nullptr || heir->oid != part.oid)
      origins.push_back(&old);
  }
  return origins;
}

std::string encode_footprint(const Footprint& footprint) {
  std::string bytes;
  ByteWriter out(&bytes);
  out.u8(kFootprintVersion);
  for (const OwnedPart& part : footprint) {
    for (const std::string* text : {&part.name, &part.start, &part.end, &part.table, &part.oid, &part.first_table})
      out.bytes(*text);
    out.varint(part.key.size());
    for (const std::string& property : part.key) out.bytes(property);
    for (const auto* columns : {&part.properties, &part.end_keys[0], &part.end_keys[1]}) {
      out.varint(columns->size());
      for (const auto& [property, column] : *columns) {
        out.bytes(property);
        out.bytes(column);
      }
    }
    out.bytes(part.version.files);
    out.bytes(part.version.stamp);
    out.varint(part.version.columns.size());
    for (const ColumnVersion& column : part.version.columns)
      for (const std::string* text : {&column.name, &column.type, &column.generated, &column.xmin}) out.bytes(*text);
    out.varint(part.version.leaves.size());
    for (const auto& [oid, membership] : part.version.leaves) {
      out.varint(oid);
      out.bytes(membership);
    }
  }
  return bytes;
}

Result<Footprint> decode_footprint(std::string_view bytes) {
  ByteReader in(bytes);
  const uint8_t format = in.u8();
  if (format != kFootprintVersion && format != kWithoutTableVersions) in.fail();
  Footprint footprint;
  while (in.ok() && !in.done()) {
    OwnedPart& part = footprint.emplace_back();
    for (std::string* text : {&part.name, &part.start, &part.end, &part.table, &part.oid, &part.first_table})
      *text = in.bytes();
    for (uint64_t left = in.varint(); left > 0 && in.ok(); --left) part.key.emplace_back(in.bytes());
    for (auto* columns : {&part.properties, &part.end_keys[0], &part.end_keys[1]}) {
      for (uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
        const std::string property(in.bytes());
        (*columns)[property] = in.bytes();
      }
    }
    if (format == kWithoutTableVersions) {
      reconstruct_version(&part);
      continue;
    }
    part.version.files = in.bytes();
    part.version.stamp = in.bytes();
    for (uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
      ColumnVersion& column = part.version.columns.emplace_back();
      for (std::string* text : {&column.name, &column.type, &column.generated, &column.xmin}) *text = in.bytes();
    }
    for (uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
      const auto oid = static_cast<uint32_t>(in.varint());
      part.version.leaves[oid] = in.bytes();
    }
  }
  if (!in.ok())
    return bad_input(
        "the position in the graph is damaged, or stems from another release. Run the command with --unfollow, and "
        "then with --follow --resync");
  return footprint;
}

Status check_new_parts_are_empty(const Footprint& before, const Footprint& after, Client& graph) {
  for (const OwnedPart& part : after) {
    for (const OwnedPart* old : origins_of(part, before, after))
      GRAFT_TRY(check_new_properties_are_unused(*old, part, graph));
    if (find_part(before, part) != nullptr) continue;
    GRAFT_TRY_ASSIGN(const auto rows, graph.rows(fmt::format("MATCH {} RETURN 1 LIMIT 1", part.pattern())));
    if (!rows.empty())
      return gap(
          fmt::format("the graph already has {}, and following would delete those without a row in the source. To keep "
                      "them, give them another label or type and start again",
                      part.pattern()));
  }
  return {};
}

}  // namespace graft::tools::follow
