#include "tables/end_key.h"

#include <absl/strings/str_join.h>

#include "base/check.h"
#include "base/checksum.h"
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
  if (key.is_null()) {
    has_null = true;
  } else if (const graph::NodeId other = nodes.find(key); other == graph::kNoId) {
    nodes.set(key, node);
    ++distinct;
  } else if (other != node) {
    repeated = key;
    ++repetitions;
  }
}

void KeyChoice::add_id(const std::string& key, const IdSpace& ids) {
  GRAFT_CHECK(candidates_.empty());
  candidates_.push_back({.key = key, .ids = &ids});
}

void KeyChoice::add_property(const std::string& key, bool is_named) {
  GRAFT_CHECK(!has(key));
  candidates_.push_back({.key = key, .is_named = is_named});
}

bool KeyChoice::has(const std::string& key) const { return std::ranges::count(candidates_, key, &Candidate::key) != 0; }

void KeyChoice::see_node(const graph::Value& value, graph::NodeId node) {
  Candidate& last = candidates_.back();
  // A reference often has 0 or -1 where it refers to nothing.
  const bool is_none = value.is_null() || (value.type() == graph::ValueType::kInteger && value.as_integer() <= 0);
  if (!is_none && (candidates_.size() == 1 || candidates_.front().find(value) == graph::kNoId))
    last.has_own_values = true;
  last.values.add(value, node);
}

bool KeyChoice::needs_ends() const { return std::ranges::count_if(candidates_, &Candidate::may_be_key) > 1; }

void KeyChoice::see_end(const graph::Value& end, graph::NodeId other_end) {
  if (end.is_null()) return;
  ++ends_;
  for (Candidate& candidate : candidates_) {
    const graph::NodeId node = candidate.find(end);
    candidate.digest = checksum64({reinterpret_cast<const char*>(&node), sizeof(node)}, candidate.digest);
    if (node == graph::kNoId) continue;
    ++candidate.found;
    if (node == other_end && candidate.key == column_) ++candidate.loops;
  }
}

std::vector<std::string> KeyChoice::best_keys(bool creates_nodes) const {
  std::vector<const Candidate*> keys;
  for (const Candidate& candidate : candidates_)
    if (candidate.may_be_key()) keys.push_back(&candidate);
  // A property that leads each row back to the row's own node is the end's column itself, stored by an earlier import.
  const auto finds_others = [](const Candidate* key) { return key->found > key->loops; };
  if (std::ranges::any_of(keys, finds_others)) std::erase_if(keys, std::not_fn(finds_others));
  if (keys.empty()) return {};
  const Candidate* const best = *std::ranges::max_element(keys, {}, &Candidate::found);
  std::vector<std::string> names;
  for (const Candidate* key : keys) {
    const bool differs = key->digest != best->digest || (creates_nodes && best->found < ends_);
    // Dense ids also find the ends that dangle under the true key, so a named key with values of its own stays in.
    // For the same reason, a property that no column names never replaces the id. A named one does only if the id finds
    // nothing, since no count can tell a second key from a reference with some dangling values.
    const bool keeps_id = key->ids != nullptr && (!best->is_named || key->found != 0);
    const bool is_rival = key->found == best->found || best->repeats() || keeps_id ||
                          (key->found != 0 && key->is_named && key->has_own_values && !key->repeats());
    if (key == best || (differs && is_rival)) names.push_back(key->key);
  }
  return names;
}

}  // namespace graft::tools
