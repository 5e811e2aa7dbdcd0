#include "tools/relational/table_links.h"

#include <fmt/core.h>
#include <re2/re2.h>

#include <optional>
#include <set>

#include "tables/conventions.h"
#include "tables/names.h"

namespace graft::tools {
namespace {

using LinkBasis = SurveyedLink::Basis;

ColumnNames names_of_columns(const RelationalTable& table) {
  ColumnNames names;
  for (const RelationalColumn& column : table.columns) names.push_back(column.name);
  return names;
}

const std::string& main_key_of(const RelationalTable& table) {
  return table.primary_key.size() == 1 ? table.primary_key.front() : table.columns.front().name;
}

// Returns the name without a last word that marks a key, or the whole name.
std::string subject_of(const std::string& column) {
  static const RE2 kKeyWord("(?:uuid|id|key|code|number|num|no)$", RE2::Latin1);
  std::string name = joined_name(column);
  RE2::Replace(&name, kKeyWord, "");
  return name;
}

// Whether billing_address_id or address names the table addresses or shop_addresses.
bool mentions_table(const std::string& column, const RelationalTable& table) {
  const std::string name = joined_name(table.label), subject = subject_of(column);
  return std::ranges::any_of(endings_of_name(column), [&](auto& end) { return is_same_noun(subject_of(end), name); }) ||
         std::ranges::any_of(endings_of_name(table.label), [&](auto& end) { return is_same_noun(subject, end); });
}

std::optional<LinkBasis> agreement(const RelationalTable& child, const std::string& column,
                                   const RelationalTable& parent, const std::string& key) {
  static const RE2 kSuperior("parent|boss|manager|supervisor|reportsto|previous", RE2::Latin1);
  const bool is_main = key == main_key_of(parent);
  const bool is_key = is_main || subject_of(key) != joined_name(key) || parent.are_unique({key});
  const bool is_self = &child == &parent;
  if (is_self && (column == key || column == main_key_of(child))) return std::nullopt;
  if (!is_self && (is_key ? agree_exactly(column, parent.label, key) : is_label_with_key(column, parent.label, key)))
    return LinkBasis::kExact;
  const bool ends_in_key = !is_own_id(key) && std::ranges::count(endings_of_name(column), joined_name(key)) != 0;
  if ((is_key && ends_in_key) ||
      (is_main && mentions_table(column, parent) && (!is_self || subject_of(column) != joined_name(column))) ||
      (is_main && is_self && RE2::PartialMatch(joined_name(column), kSuperior)))
    return LinkBasis::kSimilar;
  // Unlike numbers, texts rarely equal a key by chance.
  const bool has_texts = is_main && !is_self && child.column(column)->has_texts && parent.column(key)->has_texts;
  return has_texts ? std::optional(LinkBasis::kValues) : std::nullopt;
}

bool is_conventional(const std::string& column, const RelationalTable& parent, const std::string& key) {
  const auto is_rival = [&](const std::string& other) {
    return other != key && joined_name(other) == joined_name(column);
  };
  return is_label_with_key(column, parent.label) && parent.primary_key == ColumnNames{key} &&
         key == conventional_key(names_of_columns(parent), parent.label) &&
         std::ranges::none_of(names_of_columns(parent), is_rival);
}

std::vector<SurveyedLink> candidates_for(const RelationalSchema& schema, const RelationalTable& child,
                                         const RelationalColumn& column) {
  std::vector<SurveyedLink> all, conventional;
  for (const RelationalTable& parent : schema.tables) {
    for (const RelationalColumn& key : parent.columns) {
      const bool fits =
          !schema.declares_keys || (parent.optional_kind.empty() && parent.are_unique({key.name}) &&
                                    column.type == key.type && column.unsupported_type == key.unsupported_type);
      const auto basis = fits ? agreement(child, column.name, parent, key.name) : std::nullopt;
      if (!basis) continue;
      all.push_back({child.name, {{column.name}, parent.name, {key.name}}, *basis});
      if (!schema.declares_keys && &parent != &child && is_conventional(column.name, parent, key.name))
        conventional.push_back({child.name, all.back().key, LinkBasis::kConvention});
    }
  }
  // A table's own key may repeat another table's, but then only the name can tell the direction.
  if (column.name == main_key_of(child) && (child.primary_key.size() == 1 || mentions_table(column.name, child)))
    std::erase_if(all, [&](const SurveyedLink& link) {
      return is_label_with_key(column.name, child.label) ||
             !mentions_table(column.name, *schema.table(link.key.parent));
    });
  // A first column is more likely what a later column of the same name refers to.
  if (column.name == main_key_of(child) && !schema.declares_keys)
    std::erase_if(all, [&](const SurveyedLink& link) {
      const RelationalTable& parent = *schema.table(link.key.parent);
      return link.key.parent_columns[0] != main_key_of(parent) && !mentions_table(column.name, parent);
    });
  return conventional.size() == 1 && !is_label_with_key(column.name, child.label) ? conventional : all;
}

// Keeps the best candidates for one column. If several are equally good, none counts as exact. If the column does not
// even name their tables, they are most often fellow children of a third table, and none is proposed.
void add_best(const RelationalSchema& schema, std::vector<SurveyedLink> links, std::vector<SurveyedLink>* best) {
  const auto rank = [&](const SurveyedLink& link) {
    const RelationalTable& parent = *schema.table(link.key.parent);
    return std::tuple(
        mentions_table(link.key.columns[0], parent), link.basis,
        link.key.parent_columns[0] == main_key_of(parent) || parent.column(link.key.columns[0]) != nullptr);
  };
  if (links.empty()) return;
  const auto highest = rank(*std::ranges::max_element(links, {}, rank));
  std::erase_if(links, [&](const SurveyedLink& link) { return rank(link) != highest; });
  if (links.size() > 1 && !std::get<0>(highest)) return;
  for (SurveyedLink& link : links) {
    if (links.size() > 1) link.basis = std::min(link.basis, LinkBasis::kSimilar);
    best->push_back(std::move(link));
  }
}

bool is_refused(const SurveyedLink& link, const LinkSurvey& survey) {
  const LinkCounts& counts = link.counts;
  // A convention holds although values dangle or find several rows, so that the import stops and counts them.
  if (link.basis == LinkBasis::kConvention) return false;
  if (survey.keys.at(link.parent_key()).repeats) return true;
  if (link.basis == LinkBasis::kValues) return !counts.has_text || counts.found != counts.values;
  if (counts.values == 0) return link.basis != LinkBasis::kExact;
  return 10 * counts.found < (link.basis == LinkBasis::kExact ? 5 : 9) * counts.values;
}

}  // namespace

Result<std::vector<SurveyedLink>> find_undeclared_links(RelationalSchema* schema, const RunSurvey& run) {
  LinkSurvey survey;
  for (RelationalTable& table : schema->tables) {
    const std::string key = conventional_key(names_of_columns(table), table.label);
    if (schema->declares_keys || !table.primary_key.empty() || key.empty()) continue;
    table.primary_key = {key};
    survey.keys[{table.name, {key}}];
  }
  const std::map<LinkSurvey::Key, KeyFacts> conventional_keys = survey.keys;
  for (const RelationalTable& table : schema->tables) {
    for (const RelationalColumn& column : table.columns) {
      const auto has_column = [&](const ForeignKey& key) { return includes_columns(key.columns, {column.name}); };
      if (table.optional_kind.empty() && std::ranges::none_of(table.foreign_keys, has_column))
        std::ranges::move(candidates_for(*schema, table, column), std::back_inserter(survey.links));
    }
  }
  if (run) GRAFT_TRY(run(&survey));
  if (run) std::erase_if(survey.links, [&](const SurveyedLink& link) { return is_refused(link, survey); });
  std::set<std::pair<LinkSurvey::Key, LinkSurvey::Key>> directions;
  for (const SurveyedLink& link : survey.links) directions.insert({{link.table, link.key.columns}, link.parent_key()});
  std::map<LinkSurvey::Key, std::vector<SurveyedLink>> by_column;
  for (SurveyedLink& link : survey.links) {
    // If two unique columns may each refer to the other, only a table's name can tell the direction.
    const LinkSurvey::Key column{link.table, link.key.columns};
    if (directions.contains({link.parent_key(), column})) {
      const RelationalTable& parent = *schema->table(link.key.parent);
      if (!mentions_table(link.key.columns[0], parent)) continue;
      if (link.basis == LinkBasis::kExact && !is_same_noun(subject_of(link.key.columns[0]), joined_name(parent.label)))
        link.basis = LinkBasis::kSimilar;
    }
    by_column[column].push_back(link);
  }
  std::vector<SurveyedLink> proposals;
  for (RelationalTable& table : schema->tables) {
    const LinkSurvey::Key own{table.name, table.primary_key};
    if (conventional_keys.contains(own) && (survey.keys.at(own).repeats || survey.keys.at(own).has_null)) {
      schema->warnings.push_back(fmt::format("{}.{} is not the table's key, because a value is missing or repeated.",
                                             table.name, table.primary_key.front()));
      table.primary_key.clear();
      table.stays_nodes = true;
    }
    for (const RelationalColumn& column : table.columns) {
      const std::vector<SurveyedLink>& links = by_column[{table.name, {column.name}}];
      if (links.size() == 1 && links[0].basis == LinkBasis::kConvention) {
        table.foreign_keys.push_back(links[0].key);
        if (links[0].counts.has_null || links[0].counts.found != links[0].counts.values ||
            survey.keys[links[0].parent_key()].repeats)
          table.stays_nodes = true;
      } else {
        add_best(*schema, links, &proposals);
      }
    }
  }
  return proposals;
}

}  // namespace graft::tools
