#include "cypher/regex/regex_study.h"

#include <unicode/uchar.h>
#include <unicode/unistr.h>
#include <unicode/utf8.h>

#include <algorithm>
#include <map>
#include <vector>

#include "base/work_meter.h"
#include "cypher/functions/unicode.h"

namespace graft::cypher {

namespace {

using RegexKind = RegexNode::Kind;

bool has_any_in(const CodePointRanges& ranges, CodePoint first, CodePoint last) {
  return std::ranges::any_of(ranges, [&](const auto& range) { return range.first <= last && range.second >= first; });
}

// The whole text has to match, so a $ that ends the pattern always holds.
void drop_final_anchors(RegexNode* node) {
  if (node->kind == RegexKind::kAnchor) {
    if (node->anchor == RegexAnchor::kLastLineEnd || node->anchor == RegexAnchor::kLineEnd) *node = RegexNode();
  } else if (node->kind == RegexKind::kAlternation || node->kind == RegexKind::kGroup) {
    for (RegexNode& child : node->children) drop_final_anchors(&child);
  } else if (node->kind == RegexKind::kSequence && !node->children.empty()) {
    drop_final_anchors(&node->children.back());
  }
}

class RegexStudent {
 public:
  RegexStudy run(RegexNode* tree, bool whole) {
    if (whole) drop_final_anchors(tree);
    study(tree);
    for (const Reference& reference : references_) check(reference);
    return result_;
  }

 private:
  struct Facts {
    bool may_be_empty = true;
    bool conditional = false;    // an empty match may depend on the position, other than being at the end
    bool deterministic = true;   // as Java sees it: without alternatives and variable counts
    bool line_break = false;     // has \R
    bool supplementary = false;  // may match a character beyond U+FFFF, or half of one
    // Not usable in a look-behind: Java rejects it, or ICU cannot read past the look-behind's end.
    bool unfit_behind = false;
  };
  // Java matches some parts of a pattern independently: a look-around, an atomic group, an iteration of a simple loop.
  // When backtracking over such a part, Java does not restore the groups inside. A back-reference to such a group is
  // safe only later in the same part.
  struct Capture {
    size_t closed = 0, part_end = 0;  // positions; part_end 0: not in such a part
    bool avoidable = false;           // a match may skip the group, or pass through it again
    bool ambiguous = false;           // in a round that may be empty, or in a look-behind of several lengths
  };
  struct Reference {
    uint32_t group;
    size_t position;
  };

  Facts study(RegexNode* node) {
    WorkMeter::steps(1);
    ++position_;
    switch (node->kind) {
      case RegexKind::kSequence:
      case RegexKind::kAlternation: return study_children(node);
      case RegexKind::kCharacter:
        return {.may_be_empty = false,
                .supplementary =
                    has_any_in(node->characters, 0xD800, 0xDFFF) || has_any_in(node->characters, 0x10000, 0x10FFFF)};
      case RegexKind::kLineBreak: return {.may_be_empty = false, .line_break = true};
      case RegexKind::kAnchor: return study_anchor(*node);
      case RegexKind::kBackReference: return study_reference(*node);
      case RegexKind::kGroup: return study_group(node);
      case RegexKind::kRepeat: return study_repeat(node);
      default: return study_part(node);
    }
  }

  Facts study_children(RegexNode* node) {
    const bool alternation = node->kind == RegexKind::kAlternation;
    const size_t first = closed_.size();
    Facts all{.may_be_empty = !alternation, .deterministic = !alternation};
    for (RegexNode& child : node->children) {
      const Facts facts = study(&child);
      all.may_be_empty = alternation ? all.may_be_empty || facts.may_be_empty : all.may_be_empty && facts.may_be_empty;
      all.conditional |= facts.may_be_empty && facts.conditional;
      all.deterministic &= facts.deterministic;
      all.line_break |= facts.line_break;
      all.supplementary |= facts.supplementary;
      all.unfit_behind |= facts.unfit_behind;
    }
    if (alternation) for_captures(first, [](Capture& capture) { capture.avoidable = true; });
    return all;
  }

  Facts study_anchor(const RegexNode& node) {
    const uint8_t other_breaks = node.unix_lines ? 0 : kOtherLineBreak;
    switch (node.anchor) {
      case RegexAnchor::kTextBegin: break;
      case RegexAnchor::kTextEnd: return {};
      case RegexAnchor::kLastLineEnd:
        result_.needs_icu |= kFinalLineBreak;
        ++last_line_ends_;
        return {};
      case RegexAnchor::kLineBegin: result_.needs_icu |= other_breaks | kFinalLineBreak | kEmptyText; break;
      case RegexAnchor::kLineEnd: result_.needs_icu |= other_breaks; break;
      case RegexAnchor::kWordBoundary:
        result_.needs_icu |= kNonAsciiText;
        if (!node.unicode_words) result_.unanswerable |= kManyMarksInARow;
        break;
    }
    return {.conditional = true};
  }

  Facts study_reference(const RegexNode& node) {
    result_.regular = false;
    references_.push_back({node.group, position_});
    if (node.folding != CaseFolding::kNone)
      result_.unanswerable |=
          kSupplementaryCharacter | (node.folding == CaseFolding::kAscii ? kNonAsciiCase : kIrregularCase);
    return {.conditional = true, .unfit_behind = true};
  }

  Facts study_group(RegexNode* node) {
    const Facts facts = study(&node->children.front());
    if (node->group != 0) {
      captures_[node->group].closed = position_;
      closed_.push_back(node->group);
    }
    return facts;
  }

  // Look-around, or an atomic group.
  Facts study_part(RegexNode* node) {
    result_.regular = false;
    const size_t first = closed_.size(), begin = position_;
    Facts facts = study(&node->children.front());
    end_part(first);
    if (node->negated) for_captures(first, [](Capture& capture) { capture.avoidable = true; });
    if (node->kind == RegexKind::kAtomicGroup) {
      facts.conditional = facts.unfit_behind = true;
      return facts;
    }
    if (node->kind == RegexKind::kLookBehind) {
      if (facts.unfit_behind)
        throw RegexRefusal{"a look-behind cannot hold a back-reference, an atomic part or a loop of variable rounds"};
      if (!facts.deterministic) for_captures(first, [](Capture& capture) { capture.ambiguous = true; });
      if (node->by_code_units && facts.supplementary) look_behind_by_units(node, position_ - begin);
    }
    return {.conditional = true};
  }

  // After a character above U+FFFF, Java's look-behind sees only the low surrogate. We imitate that if the look-behind
  // is a single character.
  void look_behind_by_units(RegexNode* node, size_t size) {
    RegexNode& body = node->children.front();
    if (size != 2 || body.children.front().kind != RegexKind::kCharacter) {
      result_.unanswerable |= kSupplementaryCharacter;
      return;
    }
    CodePointRanges& ranges = body.children.front().characters;
    const auto covers_halves = [](const auto& range) { return range.first <= 0xDC00 && range.second >= 0xDFFF; };
    const bool all = std::ranges::any_of(ranges, covers_halves);
    if (!all && has_any_in(ranges, 0xDC00, 0xDFFF)) result_.unanswerable |= kSupplementaryCharacter;
    std::erase_if(ranges, [](const auto& range) { return range.first > 0xFFFF; });
    if (!ranges.empty()) ranges.back().second = std::min(ranges.back().second, 0xFFFF);
    if (all) ranges.emplace_back(0x10000, 0x10FFFF);
  }

  Facts study_repeat(RegexNode* node) {
    const size_t first = closed_.size(), line_ends = last_line_ends_;
    RegexNode& body = node->children.front();
    Facts facts = study(&body);
    const bool possessive = node->greed == RegexNode::Greed::kPossessive, optional = node->min == 0 && node->max == 1;
    const bool simple = possessive || body.kind != RegexKind::kGroup || (facts.deterministic && !optional);
    node->atomic_rounds = possessive || (simple && facts.line_break);
    if (node->atomic_rounds) result_.regular = false;
    result_.empty_rounds |= facts.may_be_empty;
    if (simple) end_part(first, possessive ? 0 : body.group);
    for_captures(first, [&](Capture& capture) {
      capture.avoidable = true;
      capture.ambiguous |= facts.may_be_empty && (simple || !optional);
    });
    // Java exits a non-simple loop at the first empty iteration, even before the minimum count.
    if (!simple && node->min > 1 && facts.may_be_empty) {
      if (facts.conditional)
        throw RegexRefusal{"a group that may be empty only at certain places cannot have a least count above 1"};
      if (last_line_ends_ != line_ends) result_.unanswerable |= kFinalLineBreak;
    }
    facts.conditional = node->atomic_rounds || (facts.conditional && node->min > 0);
    facts.unfit_behind |= node->atomic_rounds || (!simple && !optional);
    facts.may_be_empty |= node->min == 0;
    facts.deterministic &= node->min == node->max;
    return facts;
  }

  // Applies `change` to the groups in closed_ from index `first` on.
  template <class F>
  void for_captures(size_t first, const F& change) {
    WorkMeter::steps(closed_.size() - first);
    for (size_t i = first; i < closed_.size(); ++i) change(captures_[closed_[i]]);
  }

  // `restored` is the group that a loop repeats directly, which Java does restore.
  void end_part(size_t first, uint32_t restored = 0) {
    for_captures(first, [&](Capture& capture) {
      if (capture.part_end == 0 && (restored == 0 || &capture != &captures_[restored])) capture.part_end = position_;
    });
  }

  void check(const Reference& reference) const {
    const auto found = captures_.find(reference.group);
    if (found == captures_.end()) throw RegexRefusal{"there is no group " + std::to_string(reference.group)};
    const Capture& capture = found->second;
    const bool outside = reference.position <= capture.closed || reference.position > capture.part_end;
    if (capture.ambiguous || (capture.part_end != 0 && capture.avoidable && outside)) {
      throw RegexRefusal{"the back-reference to group " + std::to_string(reference.group) +
                         " is not supported, since the group's value there depends on how a matcher backtracks"};
    }
  }

  RegexStudy result_;
  std::map<uint32_t, Capture> captures_;
  std::vector<uint32_t> closed_;  // the groups, in the order of their ends
  std::vector<Reference> references_;
  size_t position_ = 0;  // counts the nodes in the order of the pattern
  size_t last_line_ends_ = 0;
};

uint8_t traits_of_character(CodePoint c, uint8_t wanted) {
  uint8_t traits = c > 0xFFFF ? kSupplementaryCharacter : 0;
  if (c == 0x85 || c == 0x2028 || c == 0x2029) traits |= kOtherLineBreak;
  if ((wanted & (kNonAsciiCase | kIrregularCase)) == 0 || u_hasBinaryProperty(c, UCHAR_CASE_SENSITIVE) == 0)
    return traits;
  constexpr CodePoint kDotlessI = 0x131;
  const bool irregular = c == kDotlessI || icu::UnicodeString(c).foldCase().countChar32() != 1;
  return traits | kNonAsciiCase | (irregular ? kIrregularCase : 0);
}

uint8_t traits_beyond_ascii(std::string_view text, uint8_t wanted) {
  uint8_t traits = 0;
  int marks = 0;
  const auto* bytes = reinterpret_cast<const uint8_t*>(text.data());
  for (size_t at = 0; at < text.size();) {
    WorkMeter::steps(1);
    CodePoint c = 0;
    U8_NEXT_OR_FFFD(bytes, at, text.size(), c);  // NOLINT(bugprone-inc-dec-in-conditions): ICU's macro
    marks = c >= 0x80 && u_charType(c) == U_NON_SPACING_MARK ? marks + 1 : 0;
    if (marks > kMaxMarksInARow) traits |= kManyMarksInARow;
    if (c >= 0x80) traits |= traits_of_character(c, wanted);
  }
  return traits;
}

}  // namespace

uint8_t traits_of(std::string_view text, uint8_t wanted) {
  if (wanted == 0) return 0;
  uint8_t traits = text.empty() ? kEmptyText : 0;
  for (const std::string_view line_break : {"\n", "\r", "\u0085", "\u2028", "\u2029"})
    if (text.ends_with(line_break)) traits |= kFinalLineBreak;
  if ((wanted & kOtherLineBreak) != 0 && text.find('\r') != std::string_view::npos) traits |= kOtherLineBreak;
  if ((wanted & ~(kEmptyText | kFinalLineBreak)) != 0 && !is_ascii(text))
    traits |= kNonAsciiText | traits_beyond_ascii(text, wanted);
  return traits & wanted;
}

std::string_view describe_trait(uint8_t traits) {
  if ((traits & kSupplementaryCharacter) != 0) return "a character beyond U+FFFF";
  if ((traits & kManyMarksInARow) != 0) return "more than 30 combining marks in a row";
  if ((traits & kNonAsciiCase) != 0) return "letters beyond ASCII (add the flag u)";
  if ((traits & kIrregularCase) != 0) return "a letter with an irregular case mapping";
  return "a line break at its end";
}

RegexStudy study_regex(RegexNode* tree, bool whole) { return RegexStudent().run(tree, whole); }

}  // namespace graft::cypher
