#include "tools/relational/mapping_choice.h"

#include <absl/strings/str_join.h>
#include <re2/re2.h>

#include "tables/bad_input.h"
#include "tables/names.h"
#include "tools/formats/shell_word.h"
#include "tools/relational/link_option.h"

namespace graft::tools {

bool is_table_among(const RelationalTable& table, const std::vector<std::string>& names) {
  return std::ranges::count(names, table.name) + std::ranges::count(names, table.schema_name + '.' + table.name) != 0;
}

bool is_column_among(const std::string& table, const RelationalColumn& column, const std::vector<std::string>& names) {
  return std::ranges::count(names, column.name) + std::ranges::count(names, qualified_columns(table, {column.name})) !=
         0;
}

bool is_table_chosen(const RelationalTable& table, const MappingOptions& options) {
  const bool chosen = (options.schemas.empty() && options.tables.empty()) || is_table_among(table, options.tables) ||
                      std::ranges::count(options.schemas, table.schema_name) != 0;
  return chosen && !is_table_among(table, options.skipped_tables) &&
         std::ranges::count(options.skipped_schemas, table.schema_name) == 0;
}

namespace {

void select_tables(const MappingOptions& options, RelationalSchema* schema) {
  std::erase_if(schema->tables, [&](const RelationalTable& table) { return !is_table_chosen(table, options); });
  for (RelationalTable& table : schema->tables)
    if (is_table_among(table, options.tables)) table.optional_kind.clear();
}

bool looks_like_secret(const RelationalColumn& column) {
  static const RE2 kSecret(
      R"(passw(or)?d|\b(pwd|passphrase|secrets?|token|salt|credentials?|otp|(api|private|access|session) ?key|session data)\b)");
  using enum graph::ValueType;
  const graph::ValueType type = column.type.element;
  return (type == kNull || type == kString || type == kBytes || type == kUuid) &&
         RE2::PartialMatch(absl::StrJoin(words_of_name(column.name), " "), kSecret);
}

class MappingChooser {
 public:
  MappingChooser(RelationalSchema schema, const MappingOptions& options, const RunSurvey& survey)
      : schema_(std::move(schema)), options_(options), survey_(survey) {}

  Result<MappingChoice> choose() {
    if (options_.given) choice_.mapping = *options_.given;
    else GRAFT_TRY(propose());
    for (MappedTable& mapped : choice_.mapping.tables)
      if (const RelationalTable* table = schema_.table(mapped.table))
        for (const RelationalColumn& column : table->columns) choose_column(column, &mapped);
    if (!proposals_.empty() && !options_.accept_proposals)
      warn(fmt::format("--accept-proposals would also import {}.", absl::StrJoin(proposals_, "; ")));
    if (!uuids_.empty())
      warn(
          fmt::format("these columns hold UUIDs, which equal uuid('...') but no string: {}. Clients before Bolt 6.1 "
                      "cannot send that type. To store strings, give --uuids-as-strings.",
                      abbreviated(absl::StrJoin(uuids_, ", "), 500)));
    if (!secrets_.empty())
      warn(
          fmt::format("these columns may hold secrets, and are copied: {}. To leave one out, give --skip-column "
                      "TABLE.COLUMN, --skip-table or --skip-schema.",
                      absl::StrJoin(secrets_, ", ")));
    return std::move(choice_);
  }

 private:
  void warn(std::string text) { choice_.warnings.push_back(std::move(text)); }

  RelationalTable* find_table(const std::string& name) {
    const auto found = std::ranges::find(schema_.tables, name, &RelationalTable::name);
    return found == schema_.tables.end() ? nullptr : &*found;
  }

  // Returns the links that have a type of their own.
  Result<std::vector<LinkOption>> declare_keys_and_links() {
    std::set<std::string> names;
    for (const RelationalTable& table : schema_.tables) names.insert(table.name);
    for (const std::string& text : options_.keys) {
      const KeyOption key = parse_key_option(text, names);
      RelationalTable* table = find_table(key.table);
      if (table == nullptr ||
          !std::ranges::all_of(key.columns, [&](const auto& name) { return table->column(name) != nullptr; }))
        return bad_input("--key {} must name an imported table and its columns, as in orders.number", text);
      table->primary_key = key.columns;
    }
    std::vector<LinkOption> typed;
    for (const std::string& text : options_.links) {
      GRAFT_TRY_ASSIGN(const LinkOption link, parse_link_option(text, names));
      for (const EndNodes& side : {link.from, link.to})
        if (find_table(side.label) == nullptr || find_table(side.label)->column(side.key) == nullptr)
          return bad_input("--link {}: there is no table '{}' with a column '{}'", text, side.label, side.key);
      RelationalTable& table = *find_table(link.from.label);
      table.foreign_keys.push_back({{link.from.key}, link.to.label, {link.to.key}});
      if (link.type.empty()) continue;
      table.stays_nodes = true;
      typed.push_back(link);
    }
    return typed;
  }

  // A row that lacks an end cannot become a relationship, so its table becomes nodes. Without --skip-dangling, the
  // import itself stops at a database's dangling rows, which spares reading the table twice.
  Status keep_rows_without_ends(bool surrogate_joins) {
    std::vector<std::string> repeated_warnings;
    LinkSurvey survey;
    for (const MappedTable& mapped : propose_mapping(schema_, surrogate_joins, &repeated_warnings).tables)
      for (const MappedForeignKey& end : mapped.foreign_keys)
        if (mapped.is_join_table && (options_.skips_dangling || (!schema_.declares_keys && !options_.links.empty())))
          survey.links.push_back({mapped.table, end.key});
    if (survey_ && !survey.links.empty()) GRAFT_TRY(survey_(&survey));
    for (const SurveyedLink& link : survey.links)
      if (link.counts.has_null || link.counts.found != link.counts.values || survey.keys[link.parent_key()].repeats)
        find_table(link.table)->stays_nodes = true;
    return {};
  }

  Status check_nothing_is_left_out(const RelationalSchema& all) const {
    for (const RelationalTable& table : schema_.tables) {
      if (table.optional_kind == "virtual table")
        return bad_input("'{0}' is a virtual table: leave it out with --skip-table {1}, or name it in a mapping",
                         table.name, shell_word(table.name));
      for (const ForeignKey& key : table.foreign_keys) {
        const RelationalTable* parent = all.table(key.parent);
        const bool exists =
            parent != nullptr && key.columns.size() == key.parent_columns.size() &&
            std::ranges::all_of(key.parent_columns, [&](const auto& name) { return parent->column(name) != nullptr; });
        if (!exists && !options_.skips_dangling)
          return bad_input(
              "{} refers to '{}', but that table or its key does not exist. To import the rows without those links, "
              "give --skip-dangling",
              qualified_columns(table.name, key.columns), key.parent);
      }
    }
    return {};
  }

  Status propose() {
    const RelationalSchema all = schema_;
    select_tables(options_, &schema_);
    GRAFT_TRY(check_nothing_is_left_out(all));
    GRAFT_TRY_ASSIGN(const auto typed, declare_keys_and_links());
    GRAFT_TRY_ASSIGN(choice_.proposals, find_undeclared_links(&schema_, survey_));
    std::erase_if(choice_.proposals, [&](const SurveyedLink& link) {
      if (!options_.accept_proposals || link.basis != SurveyedLink::Basis::kExact) return false;
      find_table(link.table)->foreign_keys.push_back(link.key);
      if (link.counts.has_null) find_table(link.table)->stays_nodes = true;
      return true;
    });
    const bool surrogate_joins = options_.accept_proposals || !schema_.declares_keys;
    GRAFT_TRY(keep_rows_without_ends(surrogate_joins));
    choice_.warnings = schema_.warnings;
    choice_.mapping = propose_mapping(schema_, surrogate_joins, &choice_.warnings);
    for (const auto& [type, from, to] : typed)
      for (MappedForeignKey& link :
           std::ranges::find(choice_.mapping.tables, from.label, &MappedTable::table)->foreign_keys)
        if (link.key == ForeignKey{{from.key}, to.label, {to.key}}) link.type = type;
    std::vector<std::string> repeated_warnings;
    for (const MappedTable& mapped : propose_mapping(schema_, true, &repeated_warnings).tables)
      if (mapped.is_join_table && choice_.mapping.nodes_of(mapped.table) != nullptr)
        proposals_.push_back(mapped.table + " as a join table");
    return {};
  }

  void choose_decimals(const RelationalColumn& column, const std::string& title, MappedTable* mapped) const {
    const Decimals& decimals = options_.decimals;
    const std::string& name = decimals.columns.contains(title) ? title : column.name;
    mapped->decimals[column.name] = decimals.of(name);
    if (column.type.element == graph::ValueType::kFloat && decimals.of(name) == DecimalForm::kText &&
        (column.may_be_long || decimals.is_text(name)))
      mapped->types.emplace(column.name, ColumnType{graph::ValueType::kString, column.type.form});
  }

  void choose_column(const RelationalColumn& column, MappedTable* mapped) {
    const std::string title = qualified_columns(mapped->table, {column.name});
    if (is_column_among(mapped->table, column, options_.skipped_columns)) {
      mapped->skipped.push_back(column.name);
      if (includes_columns(mapped->key, {column.name})) mapped->key.clear();
    }
    const bool is_uuid = column.type.element == graph::ValueType::kUuid;
    if (is_uuid && options_.uuids_as_strings)
      mapped->types.emplace(column.name, ColumnType{graph::ValueType::kString, column.type.form});
    if (!mapped->stores(column.name)) return;
    if (column.is_json && options_.nested && !includes_columns(mapped->key, {column.name}))
      mapped->types.emplace(column.name, ColumnType{.form = ColumnType::Form::kNested});
    choose_decimals(column, title, mapped);
    if (looks_like_secret(column)) secrets_.push_back(title);
    if (mapped->types.contains(column.name)) return;
    if (is_uuid) uuids_.push_back(title);
    if (!column.proposed_type.declared()) return;
    if (options_.accept_proposals) mapped->types[column.name] = column.proposed_type;
    proposals_.push_back(fmt::format("{} as a {} instead of text", title,
                                     column.proposed_type.element == graph::ValueType::kPoint ? "point" : "vector"));
  }

  RelationalSchema schema_;
  const MappingOptions& options_;
  const RunSurvey& survey_;
  MappingChoice choice_;
  std::vector<std::string> proposals_, uuids_, secrets_;
};

}  // namespace

Status check_mapping_options(const RelationalSchema& schema, const MappingOptions& options) {
  for (const auto* names : {&options.schemas, &options.skipped_schemas})
    for (const std::string& name : *names)
      if (std::ranges::count(schema.tables, name, &RelationalTable::schema_name) == 0)
        return bad_input("there is no schema '{}' with a table: --write-mapping shows the tables' names", name);
  for (const auto* names : {&options.tables, &options.skipped_tables})
    for (const std::string& name : *names)
      if (std::ranges::none_of(schema.tables,
                               [&](const RelationalTable& table) { return is_table_among(table, {name}); }))
        return bad_input("there is no table '{}': --write-mapping shows the tables' names", name);
  for (const std::string& name : options.skipped_columns) {
    const auto has_column = [&](const RelationalTable& table) {
      return table.column(name) != nullptr ||
             (name.starts_with(table.name + '.') && table.column(name.substr(table.name.size() + 1)) != nullptr);
    };
    if (std::ranges::none_of(schema.tables, has_column))
      return bad_input("--skip-column: none of the tables has a column '{}'", name);
  }
  return {};
}

Result<MappingChoice> choose_mapping(RelationalSchema schema, const MappingOptions& options, const RunSurvey& survey) {
  return MappingChooser(std::move(schema), options, survey).choose();
}

}  // namespace graft::tools
