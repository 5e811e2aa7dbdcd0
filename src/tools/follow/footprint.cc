#include "tools/follow/footprint.h"

#include "base/codec.h"
#include "graph/value/cypher_text.h"
#include "tools/follow/messages.h"

namespace graft::tools::follow {
namespace {

using graph::quoted_name;

constexpr uint8_t kFootprintVersion = 2;

bool lists_id(const std::string& ids, const std::string& id) {
  return ids.starts_with(id + ' ') || ids.find(' ' + id + ' ') != std::string::npos;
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

Footprint footprint_of(const Model& model) {
  const auto label = [&](const Link& link) { return model.tables[link.parent].mapped.name; };
  Footprint footprint;
  for (const FollowedTable& table : model.tables) {
    OwnedPart part{.name = table.mapped.name, .table = table.mapped.table, .oid = table.oid};
    part.table_label = model.catalog.schema.table(part.table)->label;
    for (const size_t place : stored_places(table))
      part.properties[table.columns[place].property] = table.columns[place].source.number;
    if (table.is_join()) {
      part.start = label(table.links[0]);
      part.end = label(table.links[1]);
      for (const size_t side : {0U, 1U}) {
        const Link& link = table.links[side];
        for (size_t i = 0; i < link.columns.size(); ++i)
          part.end_keys[side][model.tables[link.parent].columns[link.parent_columns[i]].property] =
              table.columns[link.columns[i]].source.number;
      }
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
    for (const std::string* text : {&part.name, &part.start, &part.end, &part.table, &part.oid, &part.table_label})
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
  }
  return bytes;
}

Result<Footprint> decode_footprint(std::string_view bytes) {
  ByteReader in(bytes);
  if (in.u8() != kFootprintVersion) in.fail();
  Footprint footprint;
  while (in.ok() && !in.done()) {
    OwnedPart& part = footprint.emplace_back();
    for (std::string* text : {&part.name, &part.start, &part.end, &part.table, &part.oid, &part.table_label})
      *text = in.bytes();
    for (uint64_t left = in.varint(); left > 0 && in.ok(); --left) part.key.emplace_back(in.bytes());
    for (auto* columns : {&part.properties, &part.end_keys[0], &part.end_keys[1]}) {
      for (uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
        const std::string property(in.bytes());
        (*columns)[property] = in.bytes();
      }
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
    const OwnedPart* const namesake = find_part(before, part);
    for (const OwnedPart& old : before)
      if (namesake != nullptr ? &old == namesake : old.oid == part.oid)
        GRAFT_TRY(check_new_properties_are_unused(old, part, graph));
    if (namesake != nullptr) continue;
    GRAFT_TRY_ASSIGN(const auto rows, graph.rows(fmt::format("MATCH {} RETURN 1 LIMIT 1", part.pattern())));
    if (!rows.empty())
      return gap(fmt::format("the graph already has {}, and following would delete those without a row in the source",
                             part.pattern()));
  }
  return {};
}

std::string skipped_ids(const Model& model, const MappingOptions& options, const std::string& skipped) {
  std::string ids;
  const auto note = [&](const std::string& id, bool is_named) {
    if (is_named || lists_id(skipped, id)) ids += id + ' ';
  };
  for (const auto& [name, oid] : model.catalog.schema_oids)
    note('s' + oid, !options.given && std::ranges::count(options.skipped_schemas, name) != 0);
  for (const RelationalTable& table : model.catalog.schema.tables) {
    note(table.oid, !options.given && is_table_among(table, options.skipped_tables));
    for (const RelationalColumn& column : table.columns)
      note(table.oid + '.' + column.number,
           !column.generated && is_column_among(table.name, column, options.skipped_columns));
  }
  return ids;
}

void keep_table_labels(const Footprint& before, RelationalSchema* schema) {
  std::set<std::string> kept;
  std::vector<RelationalTable*> others;
  for (RelationalTable& table : schema->tables) {
    const auto old = std::ranges::find(before, table.name, &OwnedPart::table);
    if (old == before.end()) others.push_back(&table);
    else kept.insert(table.label = old->table_label);
  }
  for (RelationalTable* table : others)
    if (kept.contains(table->label)) table->label = table->schema_name + '.' + table->label;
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
  const auto check = [&](const std::string& id, const std::string& name) -> Status {
    if (!lists_id(skipped, id)) return {};
    return gap(
        name +
        " was skipped under another name, and would now be copied. To prevent that, put the new name into the options");
  };
  for (const FollowedTable& table : model.tables) {
    const std::string& schema = model.catalog.schema.table(table.mapped.table)->schema_name;
    GRAFT_TRY(check('s' + model.catalog.schema_oids.at(schema), "the schema " + schema));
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
