#include "tools/relational/mapping_choice.h"

#include <absl/strings/str_join.h>
#include <re2/re2.h>

#include "tables/bad_input.h"
#include "tables/key_words.h"
#include "tools/relational/key_names.h"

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
  MappingChooser(RelationalSchema schema, const MappingOptions& options)
      : schema_(std::move(schema)), options_(options) {}

  MappingChoice choose(const ReviewKeys& review) {
    if (options_.given) choice_.mapping = *options_.given;
    else propose(review);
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

  void propose(const ReviewKeys& review) {
    select_tables(options_, &schema_);
    RelationalSchema guessed = schema_;
    infer_keys_from_names(&guessed);
    const bool accepts = options_.accept_proposals || !schema_.declares_keys;
    if (accepts && review) review(&guessed);
    const RelationalSchema& used = accepts ? guessed : schema_;
    choice_.warnings = used.warnings;
    choice_.mapping = propose_mapping(used, accepts, &choice_.warnings);
    if (!accepts) list_proposals(guessed);
    if (!schema_.declares_keys) choice_.ambiguities = guessed.ambiguities;
    else
      for (const std::string& ambiguity : guessed.ambiguities)
        warn(ambiguity + ". To link that column, edit the file of --write-mapping.");
    const std::vector<MappedTable>& tables = choice_.mapping.tables;
    if (tables.size() > 1 && choice_.ambiguities.empty() &&
        std::ranges::all_of(tables, [](const MappedTable& mapped) { return mapped.foreign_keys.empty(); }))
      warn("no foreign key was found, so there are no relationships. To add some, edit the file of --write-mapping.");
  }

  void list_proposals(const RelationalSchema& guessed) {
    std::vector<std::string> repeated_warnings;
    const Mapping proposed = propose_mapping(guessed, true, &repeated_warnings);
    for (const MappedTable& mapped : proposed.tables) {
      for (const auto& [key, type, reverse] : mapped.foreign_keys)
        if (std::ranges::count(schema_.table(mapped.table)->foreign_keys, key) == 0)
          proposals_.push_back(
              fmt::format("{} as a reference to {}", qualified_columns(mapped.table, key.columns), key.parent));
      if (mapped.is_join_table && choice_.mapping.nodes_of(mapped.table) != nullptr)
        proposals_.push_back(mapped.table + " as a join table");
    }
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

MappingChoice choose_mapping(RelationalSchema schema, const MappingOptions& options, const ReviewKeys& review) {
  return MappingChooser(std::move(schema), options).choose(review);
}

}  // namespace graft::tools
