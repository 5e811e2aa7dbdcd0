#include "tools/import/key_review.h"

#include <absl/strings/str_join.h>
#include <fmt/core.h>

#include "tables/end_key.h"
#include "tables/in_memory.h"
#include "tables/row_keys.h"
#include "tools/import/importer.h"
#include "tools/relational/key_names.h"

namespace graft::tools {
namespace {

class KeyReview {
 public:
  KeyReview(env::FileSystem& files, const TableSet& tables, RelationalSchema* guessed)
      : files_(files), tables_(tables), schema_(*guessed) {}

  Status run() {
    for (RelationalTable& table : schema_.tables)
      for (const ForeignKey& key : std::vector(table.foreign_keys))
        if (is_guess(table.name, key)) GRAFT_TRY(choose_referenced_key(&table, key));
    for (RelationalTable& table : schema_.tables)
      for (const ForeignKey& key : std::vector(table.foreign_keys))
        if (is_guess(table.name, key) && key.parent == table.name && !names_parent_row(key.columns.front()))
          GRAFT_TRY(review_self_reference(&table, key));
    std::vector<std::string> repeated_warnings;
    mapping_ = propose_mapping(schema_, true, &repeated_warnings);
    for (MappedTable& mapped : mapping_.tables) {
      const auto is_declared = [&](const MappedForeignKey& link) { return !is_guess(mapped.table, link.key); };
      if (!mapped.is_join_table && std::ranges::all_of(mapped.foreign_keys, is_declared)) mapped.foreign_keys.clear();
      for (const MappedForeignKey& link : mapped.foreign_keys) keys_[link.key.parent][link.key.parent_columns];
    }
    for (RelationalTable& table : schema_.tables) GRAFT_TRY(review_own_keys(&table));
    for (const MappedTable& mapped : mapping_.tables)
      GRAFT_TRY(review_references(mapped, &*std::ranges::find(schema_.tables, mapped.table, &RelationalTable::name)));
    return {};
  }

 private:
  struct Matches {
    const KeyValues* key;
    graph::Value dangling;  // an example, or null
    bool has_match = false, has_null = false;
  };

  bool is_guess(const std::string& table, const ForeignKey& key) const {
    return std::ranges::count(tables_.schema().table(table)->foreign_keys, key) == 0;
  }

  // Passes on each row's values of `keys` and of the mapped foreign keys, in the form in which the import compares
  // them. The import itself reports malformed rows and missing columns.
  Status scan(const MappedTable& mapped, const std::vector<ColumnNames>& keys,
              const std::function<void(const graph::List&)>& use) {
    if (keys.empty() && mapped.foreign_keys.empty()) return {};
    AtOnceRunner runner;
    SourceReader reader(files_, runner, [](const std::string&) {}, true, open_typed_table);
    for (ImportSource& source : tables_.sources(mapped.table)) {
      bool is_complete = true;
      const auto places = [&](const ColumnNames& names) {
        std::vector<size_t> found;
        for (const std::string& name : names) {
          found.push_back(static_cast<size_t>(std::ranges::find(source.columns, name, &SourceColumn::name) -
                                              source.columns.begin()));
          is_complete = is_complete && found.back() < source.columns.size();
        }
        return found;
      };
      for (const ColumnNames& key : keys) source.mapping.keys.push_back({{IndexName::Kind::kColumns}, places(key)});
      for (const MappedForeignKey& link : mapped.foreign_keys)
        source.mapping.references.push_back({.columns = places(link.key.columns)});
      if (!is_complete) continue;
      for (SourceColumn& column : source.columns) column.role = SourceColumn::Role::kIgnore;
      source.text.nulls.emplace_back("\\N");
      GRAFT_TRY(tables_.prepare(mapping_, mapped, &source));
      const auto parse = [&](std::unique_ptr<TableBlock> block) {
        graph::List values;
        for (TableRow row; block->next(&row); values.clear()) {
          if (!row.problem.empty() ||
              (!row.sparse && std::max(row.texts.size(), row.values.size()) < source.columns.size()))
            continue;
          append_row_keys(source, row, &values);
          use(values);
        }
        return true;
      };
      for (const std::string& path : source.paths)
        GRAFT_TRY(reader.read(source, path, "keys of " + path, parse, [](bool) { return Status(); }));
    }
    return {};
  }

  void withdraw(const std::string& guess, const std::string& cause) {
    schema_.warnings.push_back(
        fmt::format("{}, because {}. If that is wrong, edit the file of --write-mapping.", guess, cause));
  }

  // The column may refer to the parent's primary key, to the key that its ending suggests, or to a column of its name.
  Status choose_referenced_key(RelationalTable* table, const ForeignKey& guess) {
    RelationalTable& parent = *std::ranges::find(schema_.tables, guess.parent, &RelationalTable::name);
    const std::string &column = guess.columns.front(), &guessed = guess.parent_columns.front();
    const std::string named = &parent == table ? guessed : column_named_by(column, parent);
    ColumnNames candidates;
    for (const std::string& key :
         {parent.primary_key.size() == 1 ? parent.primary_key.front() : guessed, guessed, named})
      if (!key.empty() && std::ranges::count(candidates, key) == 0) candidates.push_back(key);
    if (candidates.size() == 1) return {};
    KeyChoice choice(column);
    for (const std::string& key : candidates) {
      choice.add_property(key, key == named || key == guessed);
      graph::NodeId row = 0;
      GRAFT_TRY(
          scan({.table = parent.name}, {{key}}, [&](const graph::List& values) { choice.see_node(values[0], row++); }));
    }
    if (choice.needs_ends())
      GRAFT_TRY(
          scan({.table = table->name}, {{column}}, [&](const graph::List& values) { choice.see_end(values[0]); }));
    const ColumnNames best = choice.best_keys(false);
    const auto key = std::ranges::find(table->foreign_keys, guess);
    const std::string title = qualified_columns(table->name, {column});
    const auto append_title = [&](std::string* out, const std::string& name) {
      *out += qualified_columns(parent.name, {name});
    };
    if (best.size() > 1) {
      schema_.ambiguities.push_back(
          fmt::format("{} may refer to {}", title, absl::StrJoin(best, " or to ", append_title)));
      table->foreign_keys.erase(key);
    } else if (best.size() == 1 && (best.front() == guessed || best.front() == named)) {  // the others are only rivals
      key->parent_columns = best;
      if (best.front() != guessed && !parent.are_unique(best)) parent.unique_keys.push_back({best});
      if (best.front() != candidates.back())
        schema_.warnings.push_back(fmt::format(
            "{} is taken to refer to {}, and not to {}. If that is wrong, edit the file of --write-mapping.", title,
            qualified_columns(parent.name, best), qualified_columns(parent.name, {candidates.back()})));
    }
    return {};
  }

  // In the table orders, previous_order_id is a reference, but legacy_order_id is a second key. Only a column that has
  // nothing but values of the key, and repeats one, is certainly no second key.
  Status review_self_reference(RelationalTable* table, const ForeignKey& guess) {
    KeyValues keys, values;
    graph::NodeId row = 0;
    bool dangles = false;
    GRAFT_TRY(
        scan({.table = table->name}, {guess.parent_columns}, [&](const graph::List& own) { keys.add(own[0], row++); }));
    GRAFT_TRY(scan({.table = table->name}, {guess.columns}, [&](const graph::List& own) {
      values.add(own[0], row++);
      dangles = dangles || (!own[0].is_null() && keys.nodes.find(own[0]) == graph::kNoId);
    }));
    const std::string title = qualified_columns(table->name, guess.columns),
                      key = qualified_columns(table->name, guess.parent_columns);
    if (!dangles && !values.repeated.is_null()) {
      schema_.warnings.push_back(
          fmt::format("{} is taken to refer to {}. If that is wrong, edit the file of --write-mapping.", title, key));
      return {};
    }
    std::erase(table->foreign_keys, guess);
    const auto refers_to_column = [&](const RelationalTable& other) {
      return std::ranges::any_of(other.foreign_keys, [&](const ForeignKey& reference) {
        return reference.parent == table->name && reference.parent_columns == guess.columns;
      });
    };
    if (values.nodes.empty() || std::ranges::any_of(schema_.tables, refers_to_column)) return {};
    withdraw(fmt::format("{} is not taken to refer to {}", title, key),
             dangles ? "that column lacks some of its values" : "no value repeats, so it may be a second key");
    return {};
  }

  Status review_own_keys(RelationalTable* table) {
    std::map<ColumnNames, KeyValues>& keys = keys_[table->name];
    const ColumnNames primary = table->primary_key;
    const bool is_guessed = primary != tables_.schema().table(table->name)->primary_key;
    const bool is_unreferenced = is_guessed && keys.try_emplace(primary).second;
    std::vector<ColumnNames> names;
    for (const auto& entry : keys) names.push_back(entry.first);
    graph::NodeId row = 0;
    GRAFT_TRY(scan({.table = table->name}, names, [&](const graph::List& values) {
      auto value = values.begin();
      for (auto& [columns, key] : keys) key.add(*value++, row);
      ++row;
    }));
    if (!is_guessed) return {};
    if (const KeyValues& key = keys.at(primary); key.has_null || !key.repeated.is_null()) {
      withdraw(qualified_columns(table->name, primary) + " is not taken as the table's key",
               key.has_null ? "a row has no value" : "several rows have the value " + describe_row_key(key.repeated));
      table->primary_key.clear();
      table->stays_nodes = true;
    }
    if (is_unreferenced) keys.erase(primary);
    return {};
  }

  // Exports often have a few orphans, so a dangling value alone does not refute a reference to a table's own key.
  Status review_references(const MappedTable& mapped, RelationalTable* table) {
    std::vector<Matches> matches;
    for (const MappedForeignKey& link : mapped.foreign_keys)
      matches.push_back({&keys_.at(link.key.parent).at(link.key.parent_columns)});
    GRAFT_TRY(scan(mapped, {}, [&](const graph::List& values) {
      for (size_t i = 0; i < values.size(); ++i) {
        if (values[i].is_null()) matches[i].has_null = true;
        else if (matches[i].key->nodes.find(values[i]) == graph::kNoId) matches[i].dangling = values[i];
        else matches[i].has_match = true;
      }
    }));
    for (size_t i = 0; i < matches.size(); ++i) {
      const ForeignKey& key = mapped.foreign_keys[i].key;
      const auto& [parent, dangling, has_match, has_null] = matches[i];
      const bool repeats = !parent->repeated.is_null(), dangles = !dangling.is_null();
      if (!repeats && !dangles && !has_null) continue;
      const std::string title = qualified_columns(table->name, key.columns);
      if (!std::exchange(table->stays_nodes, true) && mapped.is_join_table)
        withdraw(table->name + " is not taken as a join table", title + " does not always refer to one row");
      const bool is_own_key = schema_.table(key.parent)->are_unique(key.parent_columns);
      if (!is_guess(table->name, key) || !(repeats || (dangles && !(has_match && is_own_key)))) continue;
      std::erase(table->foreign_keys, key);
      // Without this reference, the parent could pass for a join table whose ends have not been reviewed.
      std::ranges::find(schema_.tables, key.parent, &RelationalTable::name)->stays_nodes = true;
      withdraw(fmt::format("{} is not taken to refer to {}", title, qualified_columns(key.parent, key.parent_columns)),
               fmt::format("that column {} the value {}", repeats ? "repeats" : "lacks",
                           describe_row_key(repeats ? parent->repeated : dangling)));
    }
    return {};
  }

  env::FileSystem& files_;
  const TableSet& tables_;
  RelationalSchema& schema_;
  Mapping mapping_;                                               // has only the foreign keys that need a review
  std::map<std::string, std::map<ColumnNames, KeyValues>> keys_;  // by table
};

}  // namespace

Status review_guessed_keys(env::FileSystem& files, const TableSet& tables, RelationalSchema* guessed) {
  return KeyReview(files, tables, guessed).run();
}

}  // namespace graft::tools
