#include "tools/follow/footprint.h"

#include "base/codec.h"
#include "graph/value/cypher_text.h"
#include "tools/follow/messages.h"

namespace graft::tools::follow {
namespace {

using graph::quoted_name;

constexpr uint8_t kFootprintVersion = 1;

const OwnedPart* find_part(const Footprint& footprint, const OwnedPart& wanted) {
  for (const OwnedPart& part : footprint)
    if (part.name == wanted.name && part.start == wanted.start && part.end == wanted.end) return &part;
  return nullptr;
}

// If another table has taken the old name, the nodes stay with the name, since migrations replace tables in that way.
Status rename_labels(Footprint* before, const Footprint& after, const RunStatement& run) {
  for (const OwnedPart& old : *before)
    for (const OwnedPart& part : after) {
      if (!old.is_nodes() || !part.is_nodes() || old.oid != part.oid || find_part(after, old) != nullptr ||
          find_part(*before, part) != nullptr)
        continue;
      GRAFT_TRY(run(
          fmt::format("MATCH {} SET n:{} REMOVE n:{}", old.pattern(), quoted_name(part.name), quoted_name(old.name)),
          {}, {}));
      const std::string label = old.name;
      for (OwnedPart& other : *before) {
        if (other.is_nodes() && other.name == label) other.name = part.name;
        if (other.start == label) other.start = part.name;
        if (other.end == label) other.end = part.name;
      }
    }
  return {};
}

// A relationship cannot change its type, so a copy takes over the users' properties.
Status rename_types(Footprint* before, const Footprint& after, const RunStatement& run) {
  for (OwnedPart& old : *before)
    for (const OwnedPart& part : after) {
      if (old.is_nodes() || old.oid != part.oid || old.start != part.start || old.end != part.end ||
          find_part(after, old) != nullptr || find_part(*before, part) != nullptr)
        continue;
      GRAFT_TRY(
          run(fmt::format("MATCH (a:{})-[n:{}]->(b:{}) CREATE (a)-[m:{}]->(b) SET m = properties(n) DELETE n",
                          quoted_name(old.start), quoted_name(old.name), quoted_name(old.end), quoted_name(part.name)),
              {}, {}));
      old.name = part.name;
    }
  return {};
}

Status check_new_properties_are_unused(const OwnedPart& old, const OwnedPart& part, Client& graph) {
  for (const auto& [property, column] : part.properties) {
    if (old.properties.contains(property)) continue;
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

Status change_properties(const OwnedPart& old, const OwnedPart& part, const RunStatement& run) {
  for (const auto& [property, column] : old.properties) {
    if (part.properties.contains(property)) continue;
    std::string copy;
    for (const auto& [renamed, same_column] : part.properties)
      if (old.oid == part.oid && same_column == column && !old.properties.contains(renamed))
        copy = fmt::format("SET n.{} = n.{} ", quoted_name(renamed), quoted_name(property));
    GRAFT_TRY(run(fmt::format("MATCH {} {}REMOVE n.{}", old.pattern(), copy, quoted_name(property)), {}, {}));
  }
  for (const auto& [property, column] : part.properties)
    if (!old.properties.contains(property)) report(fmt::format("{} has the new column {}.", part.table, property));
  return {};
}

}  // namespace

std::string OwnedPart::pattern() const {
  if (is_nodes()) return fmt::format("(n:{})", quoted_name(name));
  return fmt::format("(:{})-[n:{}]->(:{})", quoted_name(start), quoted_name(name), quoted_name(end));
}

Footprint footprint_of(const Model& model) {
  const auto label = [&](const Link& link) { return model.tables[link.parent].mapped.name; };
  Footprint footprint;
  for (const FollowedTable& table : model.tables) {
    OwnedPart part{.name = table.mapped.name, .table = table.mapped.table, .oid = table.oid};
    for (const size_t place : stored_places(table))
      part.properties[table.columns[place].property] = table.columns[place].source.number;
    if (table.is_join()) {
      part.start = label(table.links[0]);
      part.end = label(table.links[1]);
    } else {
      for (const size_t place : table.key) part.key.push_back(table.columns[place].property);
      for (const Link& link : table.links) {
        footprint.push_back(
            {link.type, link.reverse ? label(link) : part.name, link.reverse ? part.name : label(link), "", table.oid});
        for (const size_t place : link.columns) footprint.back().oid += '.' + table.columns[place].source.number;
      }
    }
    footprint.push_back(std::move(part));
  }
  return footprint;
}

std::string encode_footprint(const Footprint& footprint) {
  std::string bytes;
  ByteWriter out(&bytes);
  out.u8(kFootprintVersion);
  for (const OwnedPart& part : footprint) {
    for (const std::string* text : {&part.name, &part.start, &part.end, &part.table, &part.oid}) out.bytes(*text);
    out.varint(part.key.size());
    for (const std::string& property : part.key) out.bytes(property);
    out.varint(part.properties.size());
    for (const auto& [property, column] : part.properties) {
      out.bytes(property);
      out.bytes(column);
    }
  }
  return bytes;
}

Result<Footprint> decode_footprint(std::string_view bytes) {
  ByteReader in(bytes);
  if (in.u8() != kFootprintVersion) in.fail();
  Footprint footprint;
  while (in.ok() && !in.done()) {
    OwnedPart& part = footprint.emplace_back();
    for (std::string* text : {&part.name, &part.start, &part.end, &part.table, &part.oid}) *text = in.bytes();
    for (uint64_t left = in.varint(); left > 0 && in.ok(); --left) part.key.emplace_back(in.bytes());
    for (uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
      const std::string property(in.bytes());
      part.properties[property] = in.bytes();
    }
  }
  if (!in.ok())
    return bad_input(
        "the position in the graph is damaged, or stems from a later release. Run the command with --unfollow, and "
        "then with --follow --resync");
  return footprint;
}

Status check_new_parts_are_empty(const Footprint& before, const Footprint& after, Client& graph) {
  for (const OwnedPart& part : after) {
    const OwnedPart* const namesake = find_part(before, part);
    for (const OwnedPart& old : before)
      if (namesake != nullptr ? &old == namesake : old.oid == part.oid && old.is_nodes() == part.is_nodes())
        GRAFT_TRY(check_new_properties_are_unused(old, part, graph));
    if (namesake != nullptr) continue;
    GRAFT_TRY_ASSIGN(const auto rows, graph.rows(fmt::format("MATCH {} RETURN 1 LIMIT 1", part.pattern())));
    if (!rows.empty())
      return gap(fmt::format("the graph already has {}, and following would delete those without a row in the source",
                             part.pattern()));
  }
  return {};
}

std::string skipped_ids(const Model& model, const MappingOptions& options) {
  std::string ids;
  for (const RelationalTable& table : model.catalog.schema.tables) {
    if (std::ranges::count(model.tables, table.oid, &FollowedTable::oid) == 0) {
      if (is_table_among(table, options.skipped_tables)) ids += table.oid + ' ';
      continue;
    }
    for (const RelationalColumn& column : table.columns)
      if (!column.generated && is_column_among(table.name, column, options.skipped_columns))
        ids += fmt::format("{}.{} ", table.oid, column.number);
  }
  return ids;
}

Status check_selection_is_kept(const Footprint& before, const std::string& skipped, const Model& model) {
  const Footprint after = footprint_of(model);
  for (const OwnedPart& old : before)
    if (model.catalog.tables.contains(old.oid) && find_part(after, old) == nullptr &&
        std::ranges::count(after, old.oid, &OwnedPart::oid) == 0 &&
        std::ranges::count(after, old.table, &OwnedPart::table) == 0)
      return gap(
          fmt::format("the table {} is now {}, which the options leave out. To keep its data in the graph, put the new "
                      "name into the options",
                      old.table, model.catalog.tables.at(old.oid).sql_name));
  const auto check = [ids = ' ' + skipped](const std::string& id, const std::string& name) -> Status {
    if (ids.find(' ' + id + ' ') == std::string::npos) return {};
    return gap(
        name +
        " was skipped under another name, and would now be copied. To prevent that, put the new name into the options");
  };
  for (const FollowedTable& table : model.tables) {
    GRAFT_TRY(check(table.oid, table.mapped.table));
    for (const size_t place : stored_places(table)) {
      const RelationalColumn& column = table.columns[place].source;
      GRAFT_TRY(check(table.oid + '.' + column.number, qualified_columns(table.mapped.table, {column.name})));
    }
  }
  return {};
}

Status change_footprint(Footprint before, const Footprint& after, const RunStatement& run) {
  GRAFT_TRY(rename_labels(&before, after, run));
  GRAFT_TRY(rename_types(&before, after, run));
  for (const OwnedPart& old : before) {
    if (const OwnedPart* part = find_part(after, old)) {
      GRAFT_TRY(change_properties(old, *part, run));
      continue;
    }
    report(fmt::format("Removing {}, which the mapping no longer has.", old.pattern()));
    GRAFT_TRY(run(fmt::format("MATCH {} {}DELETE n", old.pattern(), old.is_nodes() ? "DETACH " : ""), {}, {}));
  }
  return {};
}

}  // namespace graft::tools::follow
