#include "tools/relational/key_names.h"

#include <absl/strings/str_join.h>
#include <fmt/core.h>

#include <map>

#include "tables/end_key.h"
#include "tables/key_words.h"

namespace graft::tools {
namespace {

class KeyInference {
 public:
  explicit KeyInference(RelationalSchema* schema) : schema_(*schema) {
    for (const RelationalTable& table : schema_.tables)
      if (table.optional_kind.empty()) short_names_[table.name] = words_of_name(table.label);
    for (const RelationalTable& table : schema_.tables) {
      const NameWords words = words_of_name(table.label);
      for (auto word = words.begin(); word != words.end() && table.optional_kind.empty(); ++word)
        endings_.push_back({&table, {words.begin(), word}, absl::StrJoin(word, words.end(), "")});
    }
    drop_common_words();
    for (const auto& [table, words] : short_names_)
      nouns_[table] = {absl::StrJoin(words, ""), absl::StrJoin(words_of_name(schema_.table(table)->label), "")};
  }

  void run() {
    for (RelationalTable& table : schema_.tables)
      for (const char* suffix : {"id", "uuid", "key", "code", "number", "no"})
        for (const std::string& column : own_keys(table, suffix))
          // A bare "number" or "code" is often unique only within another row, as in the lines of an order.
          if (!schema_.declares_keys && table.primary_key.empty() &&
              (std::string_view(suffix).ends_with("id") || !split_key_name(column).subject.empty()))
            table.primary_key = {column};
    for (RelationalTable& table : schema_.tables) {
      ColumnNames unexplained;
      for (const RelationalColumn& column : table.columns)
        if (is_open(table, column.name) && !add_foreign_key(column.name, &table) &&
            may_be_foreign_key(table, column.name))
          unexplained.push_back(column.name);
      if (!unexplained.empty())
        schema_.warnings.push_back(
            fmt::format("{}: the names do not tell whether these columns refer to a table: {}. To add a foreign key, "
                        "edit the file of --write-mapping.",
                        table.name, absl::StrJoin(unexplained, ", ")));
    }
  }

 private:
  // The table auth_user has the ending "user" after the prefix "auth".
  struct Ending {
    const RelationalTable* table;
    NameWords prefix;
    std::string noun;
  };

  // Whether a foreign key may be guessed for the column.
  bool is_open(const RelationalTable& table, const std::string& column) const {
    const auto has_column = [&](const ForeignKey& key) { return includes_columns(key.columns, {column}); };
    if (!table.optional_kind.empty() || std::ranges::any_of(table.foreign_keys, has_column)) return false;
    return table.primary_key != ColumnNames{column} ||
           (schema_.declares_keys && !names_table(split_key_name(column).subject, table));
  }

  bool may_refer(const RelationalColumn& column, const RelationalTable& parent, const std::string& key) const {
    return !schema_.declares_keys || (column.type == parent.column(key)->type &&
                                      column.unsupported_type == parent.column(key)->unsupported_type &&
                                      (parent.primary_key.empty() || parent.are_unique({key})));
  }

  // The files raw_orders and raw_customers hold orders and customers.
  void drop_common_words() {
    if (short_names_.size() < 2) return;
    for (const std::string& word : NameWords(short_names_.begin()->second)) {
      const auto has_word = [&](const auto& entry) {
        return entry.second.size() > 1 && std::ranges::count(entry.second, word) == 1;
      };
      if (std::ranges::all_of(short_names_, has_word))
        for (auto& [table, words] : short_names_) std::erase(words, word);
    }
  }

  bool names_table(const NameWords& subject, const RelationalTable& table) const {
    const std::string noun = absl::StrJoin(subject, "");
    const auto found = nouns_.find(table.name);
    return found != nouns_.end() &&
           (is_noun_or_plural(noun, found->second.first) || is_noun_or_plural(noun, found->second.second));
  }

  // For the suffix "id" and the table orders, returns the columns id and order_id.
  ColumnNames own_keys(const RelationalTable& table, const std::string& suffix) const {
    ColumnNames keys;
    for (const RelationalColumn& column : table.columns)
      if (const KeyName name = split_key_name(column.name);
          name.suffix == suffix && (name.subject.empty() || names_table(name.subject, table)))
        keys.insert(name.subject.empty() ? keys.begin() : keys.end(), column.name);
    return keys;
  }

  // For files, one key is enough if the column names another: the review of the values chooses between the two.
  ColumnNames referable_keys(const RelationalTable& child, const std::string& column, const RelationalTable& parent,
                             const std::string& suffix) const {
    ColumnNames keys = own_keys(parent, suffix);
    const std::string named = &parent == &child ? "" : column_named_by(column, parent);
    if (named.empty()) return keys;
    const bool is_own_key = includes_columns(keys, {named});
    if (schema_.declares_keys) return !is_own_key && parent.are_unique({named}) ? ColumnNames{named} : keys;
    if (keys.empty()) return {named};
    if (keys.size() == 2 && is_own_key) keys.pop_back();
    return keys;
  }

  std::vector<ForeignKey> readings(const RelationalTable& child, const std::string& column, const KeyName& name,
                                   bool may_be_self) const {
    std::vector<ForeignKey> keys;
    for (const RelationalTable& parent : schema_.tables)
      if (&parent == &child ? may_be_self && (name.subject.empty() || names_table(name.subject, parent))
                            : names_table(name.subject, parent))
        for (const std::string& key : referable_keys(child, column, parent, name.suffix))
          if (may_refer(*child.column(column), parent, key)) keys.push_back({{column}, parent.name, {key}});
    return keys;
  }

  // Returns the key by which `name` can refer to a table whose name only ends in the subject, or the empty string.
  std::string key_of_prefixed_table(const RelationalTable& table, const KeyName& name) const {
    for (const RelationalColumn& column : table.columns) {
      if (const KeyName own = split_key_name(column.name); own.subject != name.subject || own.suffix != name.suffix)
        continue;
      // ProductKey is the key of DimProduct, whereas role_id in user_roles is itself a reference.
      const bool is_key =
          table.primary_key.empty() ? &column == &table.columns.front() : table.primary_key == ColumnNames{column.name};
      const auto is_named = [&](const RelationalTable& other) { return names_table(name.subject, other); };
      return is_key && std::ranges::none_of(schema_.tables, is_named) ? column.name : "";
    }
    const ColumnNames keys = own_keys(table, name.suffix);
    return keys.empty() ? "" : keys.front();
  }

  // With `related`, the prefix must also occur in the child's name, as for blog_posts and blog_categories.
  std::vector<ForeignKey> prefixed_readings(const RelationalTable& child, const std::string& column,
                                            const KeyName& name, bool related) const {
    const std::string noun = absl::StrJoin(name.subject, "");
    const NameWords& own = short_names_.at(child.name);
    std::vector<ForeignKey> keys;
    for (const auto& [parent, prefix, ending] : endings_) {
      if (!is_noun_or_plural(noun, ending) || names_table(name.subject, *parent)) continue;
      const std::string key = key_of_prefixed_table(*parent, name);
      if (parent == &child && key == column) return {};
      if (related && std::ranges::find_first_of(prefix, own, is_noun_or_plural) == prefix.end()) continue;
      if (parent != &child && !key.empty() && may_refer(*child.column(column), *parent, key))
        keys.push_back({{column}, parent->name, {key}});
    }
    return keys;
  }

  // Tries the longest name first: billing_address_id refers to billing_addresses, or else to addresses. A name that
  // fits the column's own table is not shortened further. The dropped words go to *role. Tables with a prefix count as
  // rivals, or with `prefixed` by themselves.
  std::vector<ForeignKey> best_readings(const RelationalTable& table, const std::string& column, bool prefixed,
                                        NameWords* role) {
    role->clear();
    for (KeyName name = split_key_name(column);; name.subject.erase(name.subject.begin())) {
      // Only the values tell such a reference from a second key, and a database's proposals are listed without them.
      const bool names_itself = !role->empty() && names_table(name.subject, table);
      std::vector<ForeignKey> keys =
          readings(table, column, name, *role == NameWords{"parent"} || (names_itself && !schema_.declares_keys));
      if (names_itself) return keys;
      if (prefixed || !keys.empty()) {
        const std::vector<ForeignKey> others = prefixed_readings(table, column, name, false);
        std::ranges::copy(prefixed_readings(table, column, name, true), std::back_inserter(keys));
        if (keys.empty() && (role->empty() || others.size() == 1)) keys = others;
        for (const ForeignKey& other : others)
          if (keys.size() == 1 && other != keys[0])
            schema_.warnings.push_back(fmt::format(
                "{}.{} is taken to refer to {}, and not to {}. If that is wrong, edit the file of --write-mapping.",
                table.name, column, keys[0].parent, other.parent));
      }
      if (!keys.empty() || name.subject.empty() || names_table(name.subject, table)) return keys;
      role->push_back(name.subject.front());
    }
  }

  bool add_foreign_key(const std::string& column, RelationalTable* table) {
    if (split_key_name(column).suffix.empty()) return false;
    NameWords role;
    std::vector<ForeignKey> keys = best_readings(*table, column, false, &role);
    if (keys.empty()) keys = best_readings(*table, column, true, &role);
    if (keys.size() > 1) {
      schema_.ambiguities.push_back(fmt::format("{}.{} may refer to {}.{} or to {}.{}", table->name, column,
                                                keys[0].parent, keys[0].parent_columns[0], keys[1].parent,
                                                keys[1].parent_columns[0]));
    } else if (keys.size() == 1) {
      table->foreign_keys.push_back(keys[0]);
      if (!role.empty() && (keys[0].parent != table->name || names_parent_row(column)))
        schema_.warnings.push_back(
            fmt::format("{}.{} is taken to refer to {}, although the names differ. If that is wrong, edit the file of "
                        "--write-mapping.",
                        table->name, column, keys[0].parent));
    }
    return !keys.empty();
  }

  bool may_be_foreign_key(const RelationalTable& child, const std::string& column) const {
    const NameWords words = words_of_name(column);
    for (const char* word : {"id", "fk", "by", "to", "from", "via", "with", "parent", "boss", "manager", "owner"})
      if (!words.empty() && words.back() == word) return true;
    return std::ranges::any_of(schema_.tables, [&](const RelationalTable& table) {
      if (names_table(words, table)) return table.column(column) == nullptr;
      // A table without a usual key often begins with another, such as isbn.
      return !schema_.declares_keys && &table != &child && table.primary_key.empty() && table.foreign_keys.empty() &&
             !table.columns.empty() && table.columns.front().name == column && split_key_name(column).suffix != "id";
    });
  }

  RelationalSchema& schema_;
  std::map<std::string, NameWords> short_names_;                      // by table
  std::map<std::string, std::pair<std::string, std::string>> nouns_;  // the short and the full name, each as one word
  std::vector<Ending> endings_;
};

}  // namespace

std::string column_named_by(const std::string& column, const RelationalTable& parent) {
  ColumnNames names;
  for (const RelationalColumn& own : parent.columns) names.push_back(own.name);
  const ColumnNames keys = keys_named_by(column, names);
  return keys.empty() ? "" : keys.front();
}

bool names_parent_row(const std::string& column) {
  const NameWords subject = split_key_name(column).subject;
  return !subject.empty() && subject.front() == "parent";
}

void infer_keys_from_names(RelationalSchema* schema) { KeyInference(schema).run(); }

}  // namespace graft::tools
