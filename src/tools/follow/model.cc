#include "tools/follow/model.h"

#include <absl/strings/str_join.h>

#include "tools/follow/extension.h"
#include "tools/follow/messages.h"
#include "tools/follow/selection.h"
#include "tools/follow/table_checks.h"
#include "tools/formats/shell_word.h"
#include "tools/relational/sql_tables.h"

namespace graft::tools::follow {
namespace {

Places places_of(const FollowedTable& table, const ColumnNames& names) {
  Places places;
  for (const std::string& name : names)
    for (size_t i = 0; i < table.columns.size(); ++i)
      if (table.columns[i].source.name == name) places.push_back(i);
  GRAFT_CHECK(places.size() == names.size());
  return places;
}

// The first start demands an option that names the loss.
Status skip_generated_columns(bool is_first_start, Model* model) {
  std::string options;
  for (MappedTable& mapped : model->mapping.tables)
    for (const RelationalColumn& column : model->catalog.schema.table(mapped.table)->columns) {
      if (!column.generated || !mapped.stores(column.name)) continue;
      mapped.skipped.push_back(column.name);
      if (includes_columns(mapped.key, {column.name})) mapped.key.clear();
      model->warnings.push_back(qualified_columns(mapped.table, {column.name}) +
                                " is left out, because the stream lacks generated columns.");
      options += " --skip-column " + shell_word(qualified_columns(mapped.table, {column.name}));
    }
  if (!is_first_start || options.empty()) return {};
  return bad_input("generated columns cannot be followed. To leave them out, give{}", options);
}

FollowedTable make_table(const RelationalTable& source, const MappedTable& mapped, const ColumnNames& identity) {
  FollowedTable table{.mapped = mapped, .oid = source.oid, .query = {SqlDialect::kPostgres, source.name}};
  ColumnNames names = identity, expressions;
  for (const RelationalColumn& column : source.columns)
    if (mapped.stores(column.name) && !includes_columns(identity, {column.name})) names.push_back(column.name);
  for (const std::string& name : names) {
    const RelationalColumn& column = *source.column(name);
    table.columns.push_back({column, mapped.stores(name) ? mapped.property(name) : ""});
    table.query.fields.push_back(
        mapped_field(mapped, column, includes_columns(identity, {name}) || includes_columns(mapped.key, {name})));
    expressions.push_back(selected_column("t", column));
  }
  table.query.select = fmt::format("SELECT {} FROM {} t", absl::StrJoin(expressions, ", "), source.from_sql);
  table.identity = places_of(table, identity);
  table.key = mapped.is_join_table ? table.identity : places_of(table, mapped.key);
  return table;
}

void link_tables(Model* model) {
  GRAFT_CHECK(model->tables.size() == model->mapping.tables.size());
  const auto note_keys = [](FollowedTable& table, const Places& places) {
    for (const size_t place : places) {
      table.query.fields[place].is_key = true;
      if (place >= table.identity.size() && std::ranges::count(table.other_keys, place) == 0)
        table.other_keys.push_back(place);
    }
  };
  for (FollowedTable& table : model->tables) {
    note_keys(table, table.key);
    for (const auto& [key, type, reverse] : table.mapped.foreign_keys) {
      const auto parent = static_cast<size_t>(model->mapping.nodes_of(key.parent) - model->mapping.tables.data());
      table.links.push_back(
          {type, reverse, parent, places_of(table, key.columns), places_of(model->tables[parent], key.parent_columns)});
      note_keys(model->tables[parent], table.links.back().parent_columns);
      for (const size_t place : table.links.back().columns) table.query.fields[place].is_key = true;
    }
  }
}

// Each node and each relationship must tell which table it stems from.
void check_distinct_names(const Mapping& mapping, Problems* problems) {
  std::set<std::vector<std::string>> taken;
  for (const MappedTable& mapped : mapping.tables) {
    const auto claim = [&](const std::vector<std::string>& names) {
      if (!taken.insert(names).second)
        problems->emplace(mapped.table, bad_input("the name {} is used twice. Choose another in a mapping.", names[0]));
    };
    if (mapped.is_join_table) {
      claim({mapped.name, mapped.foreign_keys[0].key.parent, mapped.foreign_keys[1].key.parent});
      continue;
    }
    claim({mapped.name});
    for (const auto& [key, type, reverse] : mapped.foreign_keys)
      claim({type, reverse ? key.parent : mapped.table, reverse ? mapped.table : key.parent});
  }
}

Problems add_tables(Model* model, Problems problems) {
  const Catalog& catalog = model->catalog;
  for (MappedTable& mapped : model->mapping.tables) {
    const Result<ColumnNames> identity = check_followed_table(catalog, model->mapping, mapped);
    if (!identity.ok()) {
      problems.emplace(mapped.table, identity.error());
      continue;
    }
    if (!mapped.is_join_table && mapped.key.empty()) mapped.key = *identity;
    model->tables.push_back(make_table(*catalog.schema.table(mapped.table), mapped, *identity));
    const ReplicatedTable& table = catalog.tables.at(model->tables.back().oid);
    for (const Leaf& leaf : table.leaves)
      if (catalog.has_publication && !leaf.published && !leaf.may_publish)
        problems.emplace(
            mapped.table,
            bad_input(
                "the user may not publish the table. As an administrator, run: ALTER PUBLICATION {} ADD TABLE ONLY {};",
                catalog.publication, table.publishes_root ? table.sql_name : leaf.sql_name));
  }
  check_distinct_names(model->mapping, &problems);
  return problems;
}

// A follower cannot wait for the first long decimal, so it asks by the columns' types.
Status check_decimals_are_chosen(const Model& model) {
  LongDecimals open;
  for (const FollowedTable& table : model.tables)
    for (size_t i = 0; i < table.columns.size(); ++i)
      if (const SqlField& field = table.query.fields[i];
          table.columns[i].source.may_be_long && field.type.element == graph::ValueType::kFloat && !field.is_key &&
          !field.title.empty() && field.decimals == DecimalForm::kUnchosen)
        open.emplace(field.title, "a long decimal");
  return check_long_decimals(open);
}

Error refusal(const Problems& problems, bool is_following) {
  const auto may_pass = [](const auto& problem) { return problem.second.code == ErrorCode::kUnavailable; };
  const bool waits = is_following && std::ranges::any_of(problems, may_pass);
  Error error =
      waits
          ? try_again("a migration seems unfinished.")
          : bad_input("these tables cannot be followed. Mend them, or leave them out with --skip-table or a mapping:");
  for (const auto& [table, problem] : problems)
    error.message += (waits ? " " : "\n  ") + escape_controls(fmt::format("{}: {}", table, problem.message));
  if (is_following)
    error.message += fmt::format(
        "{}To go on without mending, start once with --resync, and with --skip-table for a table of nodes. A join "
        "table then becomes nodes, without the users' properties.",
        waits ? ' ' : '\n');
  return error;
}

}  // namespace

Result<Model> make_model(const Catalog& catalog, MappingOptions options, const Position& position, bool resync) {
  Predecessors predecessors = find_predecessors(position, catalog.schema);
  std::set<std::string> former_joins;
  std::vector<std::string> left_out;
  const auto leave_out = [&](const std::string& table, const Error& problem) {
    options.skipped_tables.push_back(table);
    left_out.push_back(fmt::format("the new table {} is not followed yet: {}", table, problem.message));
  };
  const bool extends = !options.given && !position.footprint.empty();
  if (extends)
    for (const auto& [table, problem] : tables_with_skipped_data(catalog, options, position.skipped))
      if (!predecessors.contains(table)) leave_out(table, problem);
  while (true) {
    RelationalSchema schema = catalog.schema;
    for (RelationalTable& table : schema.tables)
      table.stays_nodes = predecessors.contains(table.name) || former_joins.contains(table.name);
    GRAFT_TRY_ASSIGN(MappingChoice choice, choose_mapping(std::move(schema), options));
    for (const SurveyedLink& link : choice.proposals)
      choice.warnings.push_back(fmt::format("--link {}={} would declare a link that the names suggest.",
                                            qualified_columns(link.table, link.key.columns),
                                            qualified_columns(link.key.parent, link.key.parent_columns)));
    if (choice.mapping.tables.empty() && !position.slot.empty()) return try_again("there is no table to follow");
    GRAFT_TRY(check_mapping(choice.mapping, catalog.schema));
    Model model{.catalog = catalog, .mapping = std::move(choice.mapping), .warnings = std::move(choice.warnings)};
    GRAFT_TRY(skip_generated_columns(position.footprint.empty(), &model));
    const Problems problems = add_tables(&model, extends ? extend_mapping(position, predecessors, &model) : Problems());
    if (problems.empty()) {
      link_tables(&model);
      if (position.footprint.empty()) GRAFT_TRY(check_decimals_are_chosen(model));
      model.warnings.insert(model.warnings.end(), left_out.begin(), left_out.end());
      return model;
    }
    const size_t remedies = left_out.size() + former_joins.size();
    for (const auto& [table, problem] : problems) {
      if (extends && !predecessors.contains(table) && !former_joins.contains(table)) {
        leave_out(table, problem);
      } else if (extends && resync && predecessors.contains(table) && !predecessors.at(table)->is_nodes()) {
        predecessors.erase(*former_joins.insert(table).first);
      }
    }
    if (left_out.size() + former_joins.size() == remedies) return refusal(problems, !position.footprint.empty());
  }
}

}  // namespace graft::tools::follow
