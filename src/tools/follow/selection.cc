#include "tools/follow/selection.h"

#include <absl/strings/str_split.h>

#include "tools/follow/messages.h"

namespace graft::tools::follow {
namespace {

// The list has "sSCHEMA", "TABLE", "TABLE.COLUMN" and "pPARTITION:TABLE", each followed by a space. "nTABLE.COLUMN" is
// the namesake of a skipped column, in a table that is not followed.
class SkippedIds {
 public:
  explicit SkippedIds(const std::string& list) {
    for (const auto part : absl::StrSplit(list, ' ', absl::SkipEmpty())) {
      const std::string id(part);
      const size_t colon = id.find(':');
      if (colon == std::string::npos) ids_.insert(id);
      else tables_of_partitions_[id.substr(1, colon - 1)] = id.substr(colon + 1);
    }
  }

  bool contains(const std::string& id) const { return ids_.contains(id); }
  // Returns the object id of the skipped table to which the leaf belonged, or the empty string.
  std::string table_of(const Leaf& leaf) const {
    const auto found = tables_of_partitions_.find(std::to_string(leaf.oid));
    return found == tables_of_partitions_.end() ? "" : found->second;
  }

 private:
  std::set<std::string> ids_;
  std::map<std::string, std::string> tables_of_partitions_;
};

std::span<const Leaf> leaves_of(const RelationalTable& table, const Catalog& catalog) {
  const auto found = catalog.tables.find(table.oid);
  return found == catalog.tables.end() ? std::span<const Leaf>() : found->second.leaves;
}

bool is_partitioned(const RelationalTable& table, const Catalog& catalog) {
  const std::span<const Leaf> leaves = leaves_of(table, catalog);
  return catalog.tables.contains(table.oid) && (leaves.empty() || std::to_string(leaves.front().oid) != table.oid);
}

// Whether the column has the name of a skipped column, or had that name before it was renamed.
bool is_namesake(const RelationalTable& table, const RelationalColumn& column, const MappingOptions& options,
                 const SkippedIds& skipped) {
  return skipped.contains('n' + table.oid + '.' + column.number) ||
         std::ranges::any_of(options.skipped_columns,
                             [&](const std::string& name) { return name.ends_with('.' + column.name); });
}

bool have_same_columns(const RelationalTable& one, const RelationalTable& other) {
  return std::ranges::is_permutation(one.columns, other.columns, {}, &RelationalColumn::name, &RelationalColumn::name);
}

// Returns why the table may hold skipped data, or the empty string.
std::string sign_of_skipped_data(const RelationalTable& table, const Catalog& catalog, const MappingOptions& options,
                                 const SkippedIds& skipped) {
  const std::vector<RelationalTable>& tables = catalog.schema.tables;
  for (const Leaf& leaf : leaves_of(table, catalog)) {
    const std::string oid = skipped.table_of(leaf);
    const auto former = std::ranges::find(tables, oid, &RelationalTable::oid);
    if (!oid.empty() && (former == tables.end() || !is_table_chosen(*former, options)))
      return "it was a partition of a skipped table";
  }
  // A partition can be created and detached while the program is not looking.
  for (const RelationalTable& other : tables)
    if (!is_table_chosen(other, options) && is_partitioned(other, catalog) && have_same_columns(table, other))
      return fmt::format("it has the columns of the skipped table {}, and may have been its partition", other.name);
  for (const RelationalColumn& column : table.columns)
    if (is_namesake(table, column, options, skipped) && !is_column_among(table.name, column, options.skipped_columns))
      return fmt::format("its column {} has or had the name of a skipped column", column.name);
  return "";
}

}  // namespace

std::string skipped_ids(const Model& model, const MappingOptions& options, const std::string& skipped, bool resync) {
  const SkippedIds before(skipped);
  std::string ids;
  const auto note = [&](const std::string& id, bool is_named) {
    if (is_named || (!resync && before.contains(id))) ids += id + ' ';
  };
  for (const auto& [name, oid] : model.catalog.schema_oids)
    note('s' + oid, !options.given && std::ranges::count(options.skipped_schemas, name) != 0);
  for (const RelationalTable& table : model.catalog.schema.tables) {
    const bool is_left_out = !options.given && std::ranges::count(model.tables, table.oid, &FollowedTable::oid) == 0;
    const bool is_chosen = is_table_chosen(table, options);
    note(table.oid, !options.given && is_table_among(table, options.skipped_tables));
    for (const RelationalColumn& column : table.columns) {
      const std::string id = table.oid + '.' + column.number;
      note(id, !column.generated && is_column_among(table.name, column, options.skipped_columns));
      if (is_left_out && is_chosen) note('n' + id, is_namesake(table, column, options, before));
    }
    if (!is_left_out) continue;
    for (const Leaf& leaf : leaves_of(table, model.catalog)) {
      const std::string owner = !is_chosen && is_partitioned(table, model.catalog) ? table.oid : before.table_of(leaf);
      if (!owner.empty()) ids += fmt::format("p{}:{} ", leaf.oid, owner);
    }
  }
  return ids;
}

Problems tables_with_skipped_data(const Catalog& catalog, const MappingOptions& options, const std::string& skipped) {
  const SkippedIds ids(skipped);
  Problems problems;
  for (const RelationalTable& table : catalog.schema.tables) {
    if (!table.optional_kind.empty() || !is_table_chosen(table, options) || is_table_among(table, options.tables))
      continue;
    if (const std::string sign = sign_of_skipped_data(table, catalog, options, ids); !sign.empty())
      problems.emplace(
          table.name,
          bad_input("{}. To follow the table, add --only-table {} to the options, with --only-schema for the "
                    "other tables, and start once with --resync.",
                    sign, table.name));
  }
  return problems;
}

Status check_selection_is_kept(const Footprint& before, const std::string& skipped, const Model& model) {
  const Footprint after = footprint_of(model, before);
  for (const OwnedPart& old : before)
    if (model.catalog.tables.contains(old.oid) && find_part(after, old) == nullptr &&
        std::ranges::count(after, old.oid, &OwnedPart::oid) == 0 &&
        std::ranges::count(after, old.table, &OwnedPart::table) == 0)
      return gap(
          fmt::format("the table {} is now {}, which the options leave out. To keep its data in the graph, put the new "
                      "name into the options",
                      old.table, model.catalog.tables.at(old.oid).sql_name));
  const SkippedIds ids(skipped);
  const auto check = [&](const std::string& id, const std::string& name) -> Status {
    if (!ids.contains(id)) return {};
    return gap(
        name +
        " was skipped under another name, and would now be copied. To prevent that, put the new name into the options");
  };
  for (const FollowedTable& table : model.tables) {
    const std::string& schema = model.catalog.schema.table(table.mapped.table)->schema_name;
    GRAFT_TRY(check('s' + model.catalog.schema_oids.at(schema), "the schema " + schema));
    GRAFT_TRY(check(table.oid, table.mapped.table));
    for (const Leaf& leaf : model.catalog.tables.at(table.oid).leaves)
      if (ids.contains(std::to_string(leaf.oid)) || !ids.table_of(leaf).empty())
        return gap(
            fmt::format("the rows of {} were skipped, and would now be copied as rows of {}. To prevent that, "
                        "detach that partition or skip the table",
                        leaf.sql_name, table.mapped.table));
    for (const size_t place : stored_places(table)) {
      const RelationalColumn& column = table.columns[place].source;
      GRAFT_TRY(check(table.oid + '.' + column.number, qualified_columns(table.mapped.table, {column.name})));
    }
  }
  return {};
}

}  // namespace graft::tools::follow
