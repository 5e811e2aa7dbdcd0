#include "tables/foreign_key_guess.h"

#include <absl/strings/match.h>
#include <absl/strings/str_join.h>

#include <array>

#include "tables/bad_input.h"
#include "tables/end_key.h"
#include "tables/key_words.h"

namespace graft::tools {
namespace {

// Side 0 is the start, and side 1 is the end.
class ForeignKeyReview {
 public:
  ForeignKeyReview(const ImportSource& source, const RoleGuess& roles, const IdSpace& starts, const IdSpace& ends)
      : source_(source), roles_(roles), ids_{&starts, &ends} {
    for (size_t i = 0; i < source.columns.size(); ++i) {
      const SourceColumn& column = source.columns[i];
      if (column.stored()) columns_.push_back({column.name, &source.sample.columns[i]});
      if (column.is_end())
        columns_.push_back({chosen_[column.role == SourceColumn::Role::kStart ? 0 : 1], &source.sample.columns[i]});
    }
  }

  // Returns the start and the end, or nothing if the present choice stands.
  Result<std::vector<std::string>> run() const {
    const std::vector<std::string>& given = source_.end_columns;
    const std::array<std::string, 2>& own = roles_.own_keys;
    std::vector<std::string> ends;
    if (given.size() == 2 && absl::EqualsIgnoreCase(given[0], chosen_[0]) &&
        absl::EqualsIgnoreCase(given[1], chosen_[1])) {
      GRAFT_TRY(check_given_ends());
    } else if (source_.ends_scope == ImportSource::EndsScope::kOwn) {
      return bad_input("--ends {} names a column that the file does not have. Its columns are '{}'",
                       absl::StrJoin(given, ","), abbreviated(absl::StrJoin(source_.header, "', '"), 500));
    } else if (own[0].empty() && own[1].empty()) {
      GRAFT_TRY(check_bare_id());
    } else if (roles_.ends.by_position || nodes_[0] != nodes_[1] || (chosen_[0] != own[0] && chosen_[1] != own[1])) {
      const size_t own_side =
          own[0].empty() || (chosen_[1] == own[1] && chosen_[0] != own[0] && columns_.size() == 2) ? 1 : 0;
      ends.assign(2, own[own_side]);
      GRAFT_TRY_ASSIGN(ends[1 - own_side], find_foreign_key(1 - own_side));
    }
    return ends;
  }

 private:
  struct Column {
    std::string name;
    const std::vector<std::string>* sample;
  };

  bool may_hold_ids(const Column& column, size_t side) const {
    if (column.sample->empty() || (source_.create_nodes && suggests_reference(column.name)))
      return suggests_reference(column.name);
    const auto is_id = [&](const std::string& text) { return ids_[side]->has_end(text); };
    return 2 * std::ranges::count_if(*column.sample, is_id) >= std::ssize(*column.sample);
  }

  bool is_named_for(const std::string& name, size_t side) const {
    return is_named_after(name, nodes_[side]) ||
           (!source_.names.empty() && words_of_name(name) == words_of_name(source_.names.front()));
  }

  bool names_other_nodes(const std::string& name, size_t side) const {
    return !is_named_for(name, side) && std::ranges::any_of(roles_.all_labels, [&](const std::string& label) {
      return is_named_after(name, {label, ""});
    });
  }

  // For the type APPROVED_BY, approver_id may be meant although another column is called user_id.
  bool resembles_type(const std::string& name) const {
    constexpr size_t kStemLetters = 4;
    for (const std::string& of_type : words_of_name(source_.names.empty() ? "" : source_.names.front()))
      for (const std::string& word : words_of_name(name))
        if (word.substr(0, kStemLetters) == of_type.substr(0, kStemLetters)) return true;
    return false;
  }

  std::string other_label_of(const std::string& name, size_t side) const {
    return other_label_named_by(name, roles_.all_labels, {nodes_[side].label});
  }

  // Keeps billing_customer_id for the label Customer, provided that all other columns are named after other labels.
  void keep_only_column_of_label(size_t side, std::vector<std::string>* names) const {
    std::vector<std::string> kept = *names;
    std::erase_if(kept, [&](const std::string& name) { return !other_label_of(name, side).empty(); });
    if (kept.size() == 1 && mentions_label(kept.front(), nodes_[side].label)) *names = kept;
  }

  // If the command names no labels, a column that is named after another label is the likely end, unless a candidate
  // looks like a reference between the file's own nodes. The caller of the review then asks for the labels.
  std::string column_of_unnamed_label(const std::vector<std::string>& candidates, size_t side) const {
    if (!source_.start.empty()) return "";
    if (!candidates.empty()) {
      const std::string& name = candidates.front();
      if (!other_label_of(name, side).empty()) return name;
      if (!mentions_label(name, nodes_[side].label) || resembles_type(name)) return "";
    }
    for (const Column& column : columns_)
      if (column.name != roles_.own_keys[1 - side] && !other_label_of(column.name, side).empty()) return column.name;
    return "";
  }

  // The row's own node is at the other side.
  Result<std::string> find_foreign_key(size_t side) const {
    const std::string& own = roles_.own_keys[1 - side];
    std::vector<std::string> named, fitting, both;
    for (const Column& column : columns_) {
      if (column.name == own) continue;
      const bool is_named = is_named_for(column.name, side);
      const bool fits =
          may_hold_ids(column, side) && (is_named_after(column.name, nodes_[side]) || !suggests_measure(column.name));
      if (is_named) named.push_back(column.name);
      if (fits) fitting.push_back(column.name);
      if (is_named && fits) both.push_back(column.name);
    }
    for (const std::string& name : fitting)
      if (both.size() == 1 && name != both.front() && resembles_type(name) && !names_other_nodes(name, side))
        both.push_back(name);
    if (nodes_[0].label != nodes_[1].label) keep_only_column_of_label(side, &fitting);
    const std::vector<std::string>& best = !both.empty() ? both : !named.empty() ? named : fitting;
    const auto option = [&](const std::string& key) {
      return fmt::format("--ends {},{}", side == 0 ? key : own, side == 0 ? own : key);
    };
    if (best.size() > 1) {
      const auto append_option = [&](std::string* out, const std::string& key) { out->append(option(key)); };
      return bad_input("'{}' may {} refer to the {} nodes: after its --relationships, give {}",
                       absl::StrJoin(best, "' and '"), best.size() == 2 ? "both" : "all", side == 0 ? "start" : "end",
                       absl::StrJoin(best, " or ", append_option));
    }
    if (std::string other = column_of_unnamed_label(best, side); !other.empty()) return other;
    // The first two columns are the ends by convention, as in an edge list.
    const std::string beside = chosen_[1 - side] == own ? chosen_[side] : columns_.size() == 2 ? chosen_[1 - side] : "";
    const std::string key = best.empty() ? beside : best.front();
    const bool conventional = key == beside && !key.empty() && (columns_.size() == 2 || !suggests_measure(key));
    const bool is_reference = suggests_reference(key) || mentions_label(key, nodes_[side].label);
    if ((!named.empty() || conventional || is_reference) && !names_other_nodes(key, side)) return key;
    return bad_input("the names do not tell which column refers to the {} nodes: after its --relationships, give {}",
                     side == 0 ? "start" : "end", option("COLUMN"));
  }

  Status check_given_ends() const {
    const std::array<std::string, 2>& own = roles_.own_keys;
    for (const size_t side : {0U, 1U}) {
      if (own[side].empty() && chosen_[side] == own[1 - side])
        return bad_input(
            "--ends makes '{}' refer to {}, but that column is the id of {}: give --ends {},{}, or exchange the labels",
            chosen_[side], nodes_[side].label, nodes_[1 - side].label, chosen_[1], chosen_[0]);
      if (source_.ends_scope != ImportSource::EndsScope::kShared || chosen_[side] == own[side] ||
          is_named_for(chosen_[side], side))
        continue;
      for (const Column& column : columns_)
        if (std::ranges::count(chosen_, column.name) == 0 && may_hold_ids(column, side) &&
            !suggests_measure(column.name) && (is_named_for(column.name, side) || roles_.has_several_keys))
          return bad_input(
              "--ends makes '{}' refer to {}, but '{}' may be meant: give each --relationships its own --ends, after "
              "it",
              chosen_[side], nodes_[side].label, column.name);
    }
    return {};
  }

  // A table's nodes may have been imported earlier. Its column "id" then comes first, whichever end those nodes are.
  Status check_bare_id() const {
    if (!roles_.ends.by_position || source_.header_kind == ImportSource::Header::kNone ||
        nodes_[0].label == nodes_[1].label)
      return {};
    for (const size_t side : {0U, 1U}) {
      const Column& id = *std::ranges::find(columns_, chosen_[side], &Column::name);
      const Column& key = *std::ranges::find(columns_, chosen_[1 - side], &Column::name);
      if (absl::EqualsIgnoreCase(id.name, "id") && !is_named_for(key.name, 1 - side) && !source_.create_nodes &&
          may_hold_ids(key, side))
        return bad_input("'{0}' may be the id of {1} or of {2}: give --ends {0},{3} or --ends {3},{0}", id.name,
                         nodes_[0].label, nodes_[1].label, key.name);
    }
    return {};
  }

  const ImportSource& source_;
  const RoleGuess& roles_;
  const std::array<EndNodes, 2>& nodes_ = roles_.nodes;
  const std::array<const IdSpace*, 2> ids_;
  const std::array<std::string, 2>& chosen_ = roles_.ends.names;
  std::vector<Column> columns_;
};

}  // namespace

Result<bool> review_foreign_key(const ImportSource& source, RoleGuess* roles, const IdSpace& starts,
                                const IdSpace& ends) {
  GRAFT_TRY_ASSIGN(auto columns, ForeignKeyReview(source, *roles, starts, ends).run());
  if (columns.empty()) return false;
  roles->end_columns = std::move(columns);
  return true;
}

std::string drop_or_warn_about_copied_columns(ImportSource* source) {
  std::vector<std::string> copied;
  for (SourceColumn& column : source->columns) {
    if (!column.stored()) continue;
    if (source->keys_only) column.role = SourceColumn::Role::kIgnore;
    else copied.push_back(column.name);
  }
  if (copied.empty()) return "";
  return fmt::format(
      "the relationships get a copy of these properties of the nodes: {}. Privileges on the nodes do not protect the "
      "copies. To leave them out, give --keys-only.",
      abbreviated(absl::StrJoin(copied, ", "), 500));
}

}  // namespace graft::tools
