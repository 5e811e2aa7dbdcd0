#include "tools/relational/key_names.h"

#include <absl/strings/str_join.h>
#include <fmt/core.h>

#include <map>

#include "tables/role_guess.h"

namespace graft::tools {
namespace {

using NameWords = std::vector<std::string>;

// "uuid" comes first, because it also ends in "id".
constexpr std::string_view kKeySuffixes[] = {"uuid", "id", "key", "code", "number", "no"};

// billing_address_id has the subject "billing address" and the suffix "id".
struct KeyName {
  NameWords subject;
  std::string suffix;  // empty: the name does not suggest a key
};

KeyName split_key_name(const std::string& column) {
  NameWords words = words_of_name(column);
  if (words.size() > 1 && words.front() == "id") return {{words.begin() + 1, words.end()}, "id"};
  for (const std::string_view suffix : kKeySuffixes) {
    if (words.empty() || !words.back().ends_with(suffix)) continue;
    words.back().resize(words.back().size() - suffix.size());
    std::erase(words, "");
    return {words, std::string(suffix)};
  }
  return {words};
}

bool is_noun_or_plural(const std::string& noun, const std::string& name) {
  constexpr std::pair<std::string_view, const char*> kEndings[] = {
      {"", ""},     {"", "s"},    {"s", "ses"},  {"x", "xes"},         {"h", "hes"},          {"o", "oes"},
      {"y", "ies"}, {"f", "ves"}, {"fe", "ves"}, {"person", "people"}, {"child", "children"}, {"man", "men"}};
  return !noun.empty() && std::ranges::any_of(kEndings, [&](const auto& ending) {
    return noun.ends_with(ending.first) && noun.substr(0, noun.size() - ending.first.size()) + ending.second == name;
  });
}

class KeyInference {
 public:
  explicit KeyInference(RelationalSchema* schema) : schema_(*schema) {
    for (const RelationalTable& table : schema_.tables) short_names_[table.name] = words_of_name(table.name);
    drop_common_words();
  }

  void run() {
    for (RelationalTable& table : schema_.tables)
      for (const char* suffix : {"id", "uuid", "key", "code", "number", "no"})
        for (const std::string& column : own_keys(table, suffix))
          // A bare "number" or "code" is often unique only within another row, as in the lines of an order.
          if (table.primary_key.empty() &&
              (std::string_view(suffix).ends_with("id") || !split_key_name(column).subject.empty()))
            table.primary_key = {column};
    for (RelationalTable& table : schema_.tables) {
      ColumnNames unexplained;
      for (const RelationalColumn& column : table.columns)
        if (table.primary_key != ColumnNames{column.name} && !add_foreign_key(column.name, &table) &&
            may_be_foreign_key(column.name))
          unexplained.push_back(column.name);
      if (!unexplained.empty())
        schema_.warnings.push_back(
            fmt::format("{}: the names do not tell whether these columns refer to a table: {}. To add a foreign key, "
                        "edit the file of --write-mapping.",
                        table.name, absl::StrJoin(unexplained, ", ")));
    }
  }

 private:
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
    return is_noun_or_plural(noun, absl::StrJoin(short_names_.at(table.name), "")) ||
           is_noun_or_plural(noun, absl::StrJoin(words_of_name(table.name), ""));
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

  std::vector<ForeignKey> readings(const RelationalTable& child, const std::string& column, const KeyName& name,
                                   bool may_be_self) const {
    std::vector<ForeignKey> keys;
    for (const RelationalTable& parent : schema_.tables)
      if (&parent == &child ? may_be_self && (name.subject.empty() || names_table(name.subject, parent))
                            : names_table(name.subject, parent))
        for (const std::string& key : own_keys(parent, name.suffix)) keys.push_back({{column}, parent.name, {key}});
    return keys;
  }

  // Tries the longest name first: billing_address_id refers to billing_addresses, or else to addresses.
  bool add_foreign_key(const std::string& column, RelationalTable* table) {
    KeyName name = split_key_name(column);
    if (name.suffix.empty()) return false;
    std::vector<ForeignKey> keys = readings(*table, column, name, false);
    NameWords role;
    while (keys.empty() && !name.subject.empty()) {
      role.push_back(name.subject.front());
      name.subject.erase(name.subject.begin());
      keys = readings(*table, column, name, role == NameWords{"parent"});
    }
    if (keys.size() > 1) {
      schema_.ambiguities.push_back(fmt::format("{}.{} may refer to {}.{} or to {}.{}", table->name, column,
                                                keys[0].parent, keys[0].parent_columns[0], keys[1].parent,
                                                keys[1].parent_columns[0]));
    } else if (keys.size() == 1) {
      table->foreign_keys.push_back(keys[0]);
      if (!role.empty())
        schema_.warnings.push_back(
            fmt::format("{}.{} is taken to refer to {}, although the names differ. If that is wrong, edit the file of "
                        "--write-mapping.",
                        table->name, column, keys[0].parent));
    }
    return !keys.empty();
  }

  bool may_be_foreign_key(const std::string& column) const {
    const NameWords words = words_of_name(column);
    for (const char* word : {"id", "fk", "by", "to", "from", "via", "with", "parent", "boss", "manager", "owner"})
      if (!words.empty() && words.back() == word) return true;
    return std::ranges::any_of(schema_.tables, [&](const RelationalTable& table) {
      return names_table(words, table) && table.column(column) == nullptr;
    });
  }

  RelationalSchema& schema_;
  std::map<std::string, NameWords> short_names_;  // by table
};

}  // namespace

void infer_keys_from_names(RelationalSchema* schema) { KeyInference(schema).run(); }

}  // namespace graft::tools
