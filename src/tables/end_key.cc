#include "tables/end_key.h"

#include <absl/strings/str_join.h>

#include "tables/key_words.h"

namespace graft::tools {
namespace {

// Returns how many words at the end of the column's name are the label's, or the maximum if no other word precedes
// them.
size_t words_naming_label(const std::string& column, const std::string& label) {
  if (is_named_after(column, {label, ""})) return SIZE_MAX;
  KeyName name = split_key_name(column);
  for (; !name.suffix.empty() && !name.subject.empty(); name.subject.erase(name.subject.begin()))
    if (is_named_after(absl::StrJoin(name.subject, "_"), {label, ""})) return name.subject.size();
  return 0;
}

// Beside a column `id`, van_id may be a key of the vans, but is also the usual name of a reference to that id.
bool is_usual_name_of_id(const std::string& name, const std::string& label, const std::string& id) {
  return split_key_name(id).subject.empty() && split_key_name(name).suffix == "id" && is_named_after(name, {label, ""});
}

// An edge list has such a name for its ends, whatever their key is.
bool is_usual_name_of_end(const std::string& name) {
  const NameWords words = words_of_name(name);
  const NameHint hint = hint_of_name(name, 0);
  return words.size() == 1 && (hint.start || hint.end || words.front() == "node" || words.front() == "vertex");
}

}  // namespace

bool mentions_label(const std::string& column, const std::string& label) {
  return words_naming_label(column, label) != 0;
}

std::string other_label_named_by(const std::string& column, const std::set<std::string>& labels,
                                 const std::set<std::string>& own) {
  size_t most = 0;
  for (const std::string& label : own) most = std::max(most, words_naming_label(column, label));
  std::string best;
  for (const std::string& label : labels) {
    if (const size_t words = words_naming_label(column, label); words > most) {
      most = words;
      best = label;
    }
  }
  return best;
}

std::vector<std::string> keys_named_by(const std::string& column, const std::vector<std::string>& properties) {
  std::multimap<std::string, std::string> by_words;
  for (const std::string& property : properties) by_words.emplace(absl::StrJoin(words_of_name(property), ""), property);
  std::vector<std::string> keys;
  if (std::ranges::count(properties, column) != 0) keys.push_back(column);
  const NameWords words = words_of_name(column);
  for (auto word = words.begin(); word != words.end(); ++word) {
    const std::string ending = absl::StrJoin(word, words.end(), "");
    for (const std::string& name : {ending, ending.substr(0, ending.find_last_not_of("0123456789") + 1)}) {
      if (name.empty() || (name == "id" && word != words.begin())) continue;  // any key may be called an id
      for (auto [found, end] = by_words.equal_range(name); found != end; ++found)
        if (std::ranges::count(keys, found->second) == 0) keys.push_back(found->second);
    }
  }
  return keys;
}

std::string id_among(const std::vector<std::string>& properties, const std::string& label) {
  std::vector<std::string> ids, other_keys;
  for (const std::string& property : properties) {
    const KeyName name = split_key_name(property);
    const bool is_own = !name.suffix.empty() && is_named_after(absl::StrJoin(name.subject, "_"), {label, ""});
    if (name.suffix == "id" && (is_own || name.subject.empty())) ids.push_back(property);
    else if (is_own) other_keys.push_back(property);
  }
  const std::vector<std::string>& best = ids.empty() ? other_keys : ids;
  return best.size() == 1 ? best.front() : "";
}

void KeyValues::add(const graph::Value& key, graph::NodeId node) {
  if (key.is_null()) has_null = true;
  else if (nodes.find(key) != graph::kNoId) repeated = key;
  else nodes.set(key, node);
}

KeyChoice::KeyChoice(const std::string& label, const std::string& id, const IdSpace& ids, const std::string& named)
    : ids_(ids),
      names_peer_(suggests_peer(named)),
      names_label_(mentions_label(named, label)),
      names_any_end_(is_usual_name_of_end(named)),
      may_be_reference_(split_key_name(named).suffix == "id"),
      name_settles_tie_(!is_usual_name_of_id(named, label, id)) {}

void KeyChoice::see_node(const graph::Value& named_value, graph::NodeId node) {
  const bool is_beyond_ids = !named_value.is_null() && ids_.find_end(named_value) == graph::kNoId;
  // A reference often has 0 or -1 where it refers to nothing.
  if (is_beyond_ids && (named_value.type() != graph::ValueType::kInteger || named_value.as_integer() > 0))
    has_value_beyond_ids_ = true;
  named_.add(named_value, node);
}

void KeyChoice::see_end(const graph::Value& end, graph::NodeId other_end) {
  if (end.is_null()) return;
  const graph::NodeId by_id = ids_.find_end(end), by_name = named_.nodes.find_end(end);
  if (by_id != graph::kNoId) ++found_by_id_;
  if (by_name != graph::kNoId) ++found_by_name_;
  if (by_name != graph::kNoId && by_name == other_end) ++loops_by_name_;
  if (by_id != by_name) ++differences_;
}

KeyChoice::Verdict KeyChoice::verdict() const {
  const bool repeats = !named_.repeated.is_null();
  // These show that the property is a foreign key of the nodes, like the column that has its name.
  const bool finds_own_rows = found_by_name_ != 0 && loops_by_name_ == found_by_name_;
  if (!is_open() || (repeats && !has_value_beyond_ids_) || (finds_own_rows && found_by_id_ != 0)) return Verdict::kId;
  if (found_by_id_ == 0) return found_by_name_ == 0 && (repeats || !name_settles_tie_) ? Verdict::kId : Verdict::kNamed;
  if (found_by_name_ == 0 || differences_ == 0 || names_any_end_) return Verdict::kId;
  if (repeats) return found_by_name_ < found_by_id_ ? Verdict::kId : Verdict::kEither;
  // A column that holds only ids of its own table may be a reference, although no value repeats.
  const bool is_like_key = !named_.has_null && (has_value_beyond_ids_ || !may_be_reference_);
  const bool wins_tie = found_by_name_ == found_by_id_ && name_settles_tie_ && is_like_key;
  return found_by_name_ > found_by_id_ || wins_tie ? Verdict::kNamed : Verdict::kEither;
}

}  // namespace graft::tools
