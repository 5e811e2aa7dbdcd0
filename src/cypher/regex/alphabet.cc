#include "cypher/regex/alphabet.h"

#include <absl/container/flat_hash_map.h>
#include <unicode/utf8.h>

#include <algorithm>
#include <iterator>
#include <set>

#include "base/check.h"
#include "base/work_meter.h"

namespace graft::cypher {
namespace {

constexpr CodePoint kFirstBeyondAscii = 0x80;

void collect_classes(const RegexNode& node, std::set<CodePointRanges>* classes) {
  WorkMeter::steps(1 + node.characters.size());
  if (!node.characters.empty() && node.characters.back().second >= kFirstBeyondAscii) classes->insert(node.characters);
  if (node.kind == RegexNode::Kind::kLineBreak) classes->insert(CodePointRanges{{0x85, 0x85}, {0x2028, 0x2029}});
  for (const RegexNode& child : node.children) collect_classes(child, classes);
}

std::vector<CodePoint> interval_starts(const std::set<CodePointRanges>& classes) {
  std::set<CodePoint> starts;
  for (const CodePointRanges& ranges : classes) {
    WorkMeter::steps(ranges.size());
    for (const auto& [first, last] : ranges) starts.insert({first, last + 1});
  }
  return {starts.lower_bound(kFirstBeyondAscii), starts.end()};
}

// By partition refinement: two intervals get the same number if they lie in the same classes.
std::vector<size_t> interval_kinds(const std::vector<CodePoint>& starts, const std::set<CodePointRanges>& classes) {
  std::vector<size_t> kinds(starts.size());
  size_t next_kind = 1;
  for (const CodePointRanges& ranges : classes) {
    absl::flat_hash_map<size_t, size_t> inside;
    for (const auto& [first, last] : ranges) {
      for (auto at = std::ranges::lower_bound(starts, first); *at <= last; ++at) {
        WorkMeter::steps(1);
        size_t& kind = kinds[static_cast<size_t>(at - starts.begin())];
        kind = inside.try_emplace(kind, next_kind++).first->second;
      }
    }
  }
  return kinds;
}

}  // namespace

std::optional<ReducedAlphabet> ReducedAlphabet::of(const RegexNode& tree) {
  constexpr size_t kRangesOfLargeClass = 16, kMaxClasses = 2000;
  std::set<CodePointRanges> classes;
  collect_classes(tree, &classes);
  const auto is_large = [](const CodePointRanges& ranges) { return ranges.size() >= kRangesOfLargeClass; };
  if (classes.size() > kMaxClasses || std::ranges::none_of(classes, is_large)) return std::nullopt;
  // Also separate characters by UTF-8 length. Surrogates have no UTF-8 form, and fall into none of these classes.
  classes.insert(CodePointRanges{{kFirstBeyondAscii, 0x7FF}});
  classes.insert(CodePointRanges{{0x800, 0xD7FF}, {0xE000, 0xFFFF}});
  classes.insert(CodePointRanges{{0x10000, 0x10FFFF}});

  ReducedAlphabet alphabet;
  alphabet.starts_ = interval_starts(classes);
  const std::vector<size_t> kinds = interval_kinds(alphabet.starts_, classes);
  absl::flat_hash_map<size_t, CodePoint> first_of_kind;
  for (size_t i = 0; i < kinds.size(); ++i) {
    const auto [first, is_new] = first_of_kind.try_emplace(kinds[i], alphabet.starts_[i]);
    alphabet.representative_of_.push_back(first->second);
    if (is_new) alphabet.representatives_.push_back(first->second);
  }
  return alphabet;
}

void ReducedAlphabet::reduce(RegexNode* tree) const {
  WorkMeter::steps(1 + tree->characters.size());
  std::erase_if(tree->characters, [&](const auto& range) {
    const auto next = std::ranges::lower_bound(representatives_, range.first);
    return range.first >= kFirstBeyondAscii && (next == representatives_.end() || *next > range.second);
  });
  for (RegexNode& child : tree->children) reduce(&child);
}

void ReducedAlphabet::translate(std::string* text) const {
  auto* bytes = reinterpret_cast<uint8_t*>(text->data());
  for (size_t end = 0; end < text->size();) {
    WorkMeter::steps(1);
    size_t at = end;
    CodePoint c = 0;
    U8_NEXT(bytes, end, text->size(), c);  // NOLINT(bugprone-*): ICU's macro
    if (c < kFirstBeyondAscii) continue;   // negative: not UTF-8
    c = representative_of_[static_cast<size_t>(std::prev(std::ranges::upper_bound(starts_, c)) - starts_.begin())];
    U8_APPEND_UNSAFE(bytes, at, c);  // NOLINT(bugprone-*): ICU's macro
    GRAFT_CHECK(at == end);
  }
}

}  // namespace graft::cypher
