#pragma once

// Reads grammar.txt, whose first lines explain the notation, and expands its rules at random.

#include <absl/container/flat_hash_map.h>
#include <absl/strings/ascii.h>
#include <absl/strings/str_split.h>
#include <re2/re2.h>

#include <deque>
#include <fstream>
#include <functional>
#include <set>
#include <stdexcept>
#include <string>
#include <vector>

#include "graph/value/cypher_text.h"
#include "testing/fuzz.h"

namespace graft::generator {

class Grammar {
 public:
  explicit Grammar(const std::string& path) { read(path); }

  // A rule of the file replaces an earlier rule of the same name.
  void read(const std::string& path) {
    std::ifstream in(path);
    if (!in) throw std::runtime_error("cannot read " + path);
    for (std::string line, name; std::getline(in, line);) {
      if (line.empty() || line[0] == '#') continue;
      if (line[0] != ' ') {
        name = line.substr(0, line.find(" = "));
        line.erase(0, name.size() + 3);
        rules_.erase(name);
        if (name[0] == '/') patterns_.emplace_back("(?i)" + name.substr(1, name.size() - 2), name);
      }
      for (const absl::string_view choice : absl::StrSplit(line, "¦"))
        rules_[name].emplace_back(absl::StripAsciiWhitespace(choice));
    }
  }

  // Returns the name of the first /pattern/ rule that matches.
  const std::string& rule_matching(const std::string& subject) const {
    for (const auto& [pattern, name] : patterns_)
      if (RE2::PartialMatch(subject, pattern)) return *used_.insert(name).first;
    throw std::runtime_error("no rule matches " + subject);
  }

  bool has(const std::string& name) const { return rules_.contains(name); }
  const std::vector<std::string>& choices(const std::string& name) const {
    const auto rule = rules_.find(name);
    if (rule == rules_.end()) throw std::runtime_error("no rule is called " + name);
    used_.insert(name);
    return rule->second;
  }

  // Returns the rules that were never used, such as a pattern that an earlier pattern hides.
  std::set<std::string> unused_rules() const {
    std::set<std::string> names;
    for (const auto& rule : rules_)
      if (!used_.contains(rule.first)) names.insert(rule.first);
    return names;
  }

  // Defines a symbol whose text comes from code.
  void define(const std::string& name, std::function<std::string()> make) { computed_[name] = std::move(make); }

  std::string expand(const std::string& name, Mutator& random) {
    if (const auto computed = computed_.find(name); computed != computed_.end()) return computed->second();
    const std::vector<std::string>& all = choices(name);
    return expand_choice(all[depth_ >= kMaxDepth ? 0 : random.next(all.size())], random);
  }

  std::string expand_choice(const std::string& choice, Mutator& random) {
    ++depth_;
    std::string text;
    for (size_t at = 0; at < choice.size(); ++at) {
      const bool quoted = choice[at + 1] == '\'';
      const size_t begin = at + (quoted ? 2 : 1);
      const size_t end = choice[at] == '<' ? choice.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ_", begin) : begin;
      if (end == begin || end == std::string::npos || choice[end] != '>') {
        text += choice[at];
        continue;
      }
      const std::string inner = expand(choice.substr(begin, end - begin), random);
      text += quoted ? graph::cypher_literal(graph::Value::string(inner), graph::Quotes::kDouble) : inner;
      at = end;
    }
    --depth_;
    return text;
  }

 private:
  static constexpr int kMaxDepth = 8;

  absl::flat_hash_map<std::string, std::vector<std::string>> rules_;
  absl::flat_hash_map<std::string, std::function<std::string()>> computed_;
  std::deque<std::pair<RE2, std::string>> patterns_;
  mutable std::set<std::string> used_;
  int depth_ = 0;
};

}  // namespace graft::generator
