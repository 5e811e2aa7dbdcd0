// The syntax of java.util.regex.Pattern, by recursive descent.

#include <map>

#include "cypher/regex/character_classes.h"
#include "cypher/regex/regex_scanner.h"
#include "cypher/regex/regex_tree.h"

namespace graft::cypher {

namespace {

constexpr size_t kMaxPatternBytes = size_t{1} << 20, kMaxPatternBytesBriefly = size_t{1} << 12;
constexpr size_t kMaxPatternRanges = size_t{1} << 20;
constexpr int kMaxPatternDepth = 200;

class RegexParser {
 public:
  RegexParser(QueryContext& context, std::string_view pattern) : in_(context, pattern) {}

  RegexNode parse(RegexGroups* groups) {
    RegexNode tree = alternation();
    if (in_.peek() != RegexScanner::kEnd) in_.refuse("unmatched closing )");
    if (groups != nullptr) *groups = {groups_, names_};
    return tree;
  }

 private:
  using Kind = RegexNode::Kind;

  static bool is_digit(CodePoint c) { return c >= '0' && c <= '9'; }
  static bool is_letter(CodePoint c) { return (c | 0x20) >= 'a' && (c | 0x20) <= 'z'; }
  static RegexNode around(Kind kind, RegexNode child) {
    RegexNode node{.kind = kind};
    node.children.push_back(std::move(child));
    return node;
  }
  void descend() {
    if (++depth_ > kMaxPatternDepth) in_.refuse("it is nested more than " + std::to_string(kMaxPatternDepth) + " deep");
  }
  RegexNode character(CodePointRanges ranges) {
    ranges_ += ranges.size();
    if (ranges_ > kMaxPatternRanges) throw RegexRefusal{"the pattern is too large"};
    return {.kind = Kind::kCharacter, .characters = std::move(ranges)};
  }
  RegexNode anchor(RegexAnchor which, bool negated = false) const {
    return {.kind = Kind::kAnchor,
            .anchor = which,
            .unix_lines = in_.flags.unix_lines,
            .unicode_words = in_.flags.unicode_classes,
            .negated = negated};
  }

  RegexNode alternation() {
    RegexNode first = sequence();
    if (in_.peek() != '|') return first;
    RegexNode node = around(Kind::kAlternation, std::move(first));
    while (in_.take('|')) node.children.push_back(sequence());
    return node;
  }

  RegexNode sequence() {
    RegexNode node;
    std::vector<CodePoint> literals;  // consecutive literals that are not yet added to `node`
    CaseFolding folding = CaseFolding::kNone;
    const auto add_literals = [&] {
      for (const CodePoint c : literals)
        node.children.push_back(character(case_variants(c, folding, literals.size() > 1)));
      literals.clear();
    };
    while (in_.peek() != RegexScanner::kEnd && in_.peek() != '|' && in_.peek() != ')') {
      CodePoint literal = -1;
      std::optional<RegexNode> item = atom(&literal);
      if (literal >= 0 && !at_quantifier()) {
        literals.push_back(literal);
        folding = in_.flags.folding();
        continue;
      }
      add_literals();
      if (literal >= 0) item = character(case_variants(literal, in_.flags.folding(), false));
      if (item) node.children.push_back(at_quantifier() ? repeated(std::move(*item)) : std::move(*item));
    }
    add_literals();
    return node;
  }

  // Returns nullopt if the atom only sets flags, or is a literal character, which is stored in *literal.
  std::optional<RegexNode> atom(CodePoint* literal) {
    if (in_.peek() == '{') return RegexNode();  // Java allows {n} with no preceding atom
    if (at_quantifier()) in_.refuse(std::string("nothing to repeat before ") + static_cast<char>(in_.peek()));
    switch (const CodePoint c = in_.take()) {
      case '(': return group();
      case '[': return character(ranges_of(bracket_class()));
      case '^': return anchor(in_.flags.multiline ? RegexAnchor::kLineBegin : RegexAnchor::kTextBegin);
      case '$': return anchor(in_.flags.multiline ? RegexAnchor::kLineEnd : RegexAnchor::kLastLineEnd);
      case '.':
        if (in_.flags.dot_all) return character({{0, 0x10FFFF}});
        if (in_.flags.unix_lines) return character({{0, 9}, {11, 0x10FFFF}});
        return character({{0, 9}, {11, 12}, {14, 0x84}, {0x86, 0x2027}, {0x202A, 0x10FFFF}});
      case '\\': return escape(literal);
      default: *literal = RegexScanner::literal(c); return std::nullopt;
    }
  }

  std::optional<RegexNode> escape(CodePoint* literal) {
    if (const std::optional<icu::UnicodeSet> set = in_.class_escape()) return character(ranges_of(*set));
    const CodePoint c = in_.peek_raw();
    if (c >= '1' && c <= '9') return numbered_reference();
    if (c <= 0 || c > 'z' || std::string_view("AGzZbBRk").find(static_cast<char>(c)) == std::string_view::npos) {
      *literal = in_.character_escape();
      return std::nullopt;
    }
    switch (in_.take_raw()) {
      case 'z': return anchor(RegexAnchor::kTextEnd);
      case 'Z': return anchor(RegexAnchor::kLastLineEnd);
      case 'b': return anchor(RegexAnchor::kWordBoundary);
      case 'B': return anchor(RegexAnchor::kWordBoundary, true);
      case 'R': return RegexNode{.kind = Kind::kLineBreak};
      case 'k': return named_reference();
      default: return anchor(RegexAnchor::kTextBegin);
    }
  }

  // Further digits belong to the number as long as such a group has begun.
  RegexNode numbered_reference() {
    auto number = static_cast<uint32_t>(in_.take_raw() - '0');
    while (is_digit(in_.peek()) && number * 10 + static_cast<uint32_t>(in_.peek() - '0') <= groups_)
      number = number * 10 + static_cast<uint32_t>(in_.take() - '0');
    return {.kind = Kind::kBackReference, .folding = in_.flags.folding(), .group = number};
  }

  RegexNode named_reference() {
    if (!in_.take('<')) in_.refuse("<name> is missing behind \\k");
    const auto found = names_.find(group_name());
    if (found == names_.end()) in_.refuse("no earlier group has that name");
    return {.kind = Kind::kBackReference, .folding = in_.flags.folding(), .group = found->second};
  }

  std::string group_name() {
    std::string name;
    while (is_letter(in_.peek()) || (is_digit(in_.peek()) && !name.empty()))
      name.push_back(static_cast<char>(in_.take()));
    if (name.empty() || !in_.take('>'))
      in_.refuse("the name of a group is a Latin letter, then letters and digits, then >");
    return name;
  }

  bool at_quantifier() {
    const CodePoint c = in_.peek();
    return c == '?' || c == '*' || c == '+' || c == '{';
  }

  RegexNode repeated(RegexNode body) {
    RegexNode node = around(Kind::kRepeat, std::move(body));
    if (const CodePoint c = in_.take(); c != '{') {
      node.min = c == '+' ? 1 : 0;
      node.max = c == '?' ? 1 : RegexNode::kUnbounded;
    } else {
      if (!is_digit(in_.peek_raw())) in_.refuse("a count is missing behind { (write \\{ for the character)");
      node.min = node.max = count();
      if (in_.take(',')) node.max = in_.peek() == '}' ? RegexNode::kUnbounded : count();
      if (!in_.take('}')) in_.refuse("the count lacks its }");
      if (node.max < node.min) in_.refuse("the second count is below the first");
    }
    if (in_.take('?')) node.greed = RegexNode::Greed::kLazy;
    else if (in_.take('+')) node.greed = RegexNode::Greed::kPossessive;
    return node;
  }

  uint32_t count() {
    uint64_t value = 0;
    while (is_digit(in_.peek())) {
      value = value * 10 + static_cast<uint64_t>(in_.take() - '0');
      if (value > RegexNode::kUnbounded) in_.refuse("the count is too large");
    }
    return static_cast<uint32_t>(value);
  }

  // Call after "(". Returns nullopt for a group such as (?i), which only sets flags for the enclosing group.
  std::optional<RegexNode> group() {
    const RegexFlags outer = in_.flags;
    RegexNode node{.kind = Kind::kGroup};
    if (!in_.take('?')) {
      node.group = ++groups_;
    } else if (!special_group(&node)) {
      set_flags();
      if (in_.take(')')) return std::nullopt;
      if (!in_.take(':')) in_.refuse("unknown flag");
    }
    descend();
    node.children.push_back(alternation());
    --depth_;
    if (!in_.take(')')) in_.refuse("unclosed group");
    in_.flags = outer;
    return node;
  }

  // Call after "(?".
  bool special_group(RegexNode* node) {
    if (in_.peek_raw() == 'P') {  // (?P<name>, as RE2 spells it
      in_.take_raw();
      if (in_.peek_raw() != '<') in_.refuse("unknown flag P");
    }
    const CodePoint c = in_.peek_raw();
    if (c != '=' && c != '!' && c != '>' && c != '<') return false;
    in_.take_raw();
    if (c != '<') {
      node->kind = c == '>' ? Kind::kAtomicGroup : Kind::kLookAhead;
      node->negated = c == '!';
    } else if (in_.peek() == '=' || in_.peek() == '!') {
      node->kind = Kind::kLookBehind;
      node->negated = in_.take() == '!';
      node->by_code_units = !in_.has_supplementary_from(in_.position());
    } else {
      node->group = ++groups_;
      if (!names_.emplace(group_name(), node->group).second) in_.refuse("two groups have the same name");
    }
    return true;
  }

  void set_flags() {
    RegexFlags& flags = in_.flags;
    for (bool on = true;; in_.take_raw()) {
      switch (in_.peek()) {
        case 'i': flags.ignore_case = on; break;
        case 'm': flags.multiline = on; break;
        case 's': flags.dot_all = on; break;
        case 'd': flags.unix_lines = on; break;
        case 'x': flags.comments = on; break;
        case 'u': flags.unicode_case = on; break;
        case 'U': flags.unicode_classes = flags.unicode_case = on; break;
        case 'c': in_.refuse("the flag c is not supported: apply normalize() to text and pattern");
        case '-':
          if (!std::exchange(on, false)) return;
          break;
        default: return;
      }
    }
  }

  // Call after "[".
  icu::UnicodeSet bracket_class() {
    const bool negated = in_.peek_raw() == '^';
    if (negated) in_.take_raw();
    icu::UnicodeSet set = class_members();
    in_.take();
    if (negated) set.complement();
    return set;
  }

  // Parses up to the closing bracket. A "]" in first position is a literal.
  icu::UnicodeSet class_members() {
    descend();
    icu::UnicodeSet set;
    for (bool first = true; first || in_.peek() != ']'; first = false) {
      WorkMeter::steps(static_cast<size_t>(set.getRangeCount()) / 16);
      if (in_.take('[')) {
        set.addAll(bracket_class());
      } else if (!in_.take('&')) {
        add_member(&set);
      } else if (in_.peek() == '&') {
        if (first) in_.refuse("a class is missing before &&");
        intersect(&set);
      } else if (in_.flags.comments) {
        in_.refuse("write \\& for the character under the flag x");
      } else {
        add_from('&', &set);
      }
    }
    --depth_;
    return set;
  }

  // Call at the second & of "&&". The right operand is the union of any nested classes and the members after them.
  void intersect(icu::UnicodeSet* set) {
    in_.take();
    if (in_.peek() == ']' || in_.peek() == '&') in_.refuse("a class is missing behind &&");
    icu::UnicodeSet other;
    while (in_.take('[')) other.addAll(bracket_class());
    if (in_.peek() == '&' && in_.peek_raw(1) != '&') in_.refuse("write \\& for the character behind &&");
    if (in_.peek() != ']' && in_.peek() != '&') other.addAll(class_members());
    set->retainAll(other);
  }

  void add_member(icu::UnicodeSet* set) {
    if (in_.peek() == RegexScanner::kEnd) in_.refuse("unclosed character class");
    if (!in_.take('\\')) return add_from(RegexScanner::literal(in_.take()), set);
    if (in_.peek_raw() == 'v' && in_.peek_raw(1) == '-') return add_from(range_end_escape(), set);
    if (const std::optional<icu::UnicodeSet> escaped = in_.class_escape()) set->addAll(*escaped);
    else add_from(in_.character_escape(), set);
  }

  // At the end of a range, \v is the vertical tab.
  CodePoint range_end_escape() {
    if (in_.peek_raw() != 'v') return in_.character_escape();
    in_.take_raw();
    return '\v';
  }

  // Adds the character `first`, or the range that starts with that character.
  void add_from(CodePoint first, icu::UnicodeSet* set) {
    if (in_.peek() != '-' || in_.peek_raw(1) == '[' || in_.peek_raw(1) == ']') {
      for (const auto& [from, to] : case_variants(first, in_.flags.folding(), false)) set->add(from, to);
      return;
    }
    in_.take();
    if (in_.peek() == RegexScanner::kEnd) in_.refuse("unclosed character class");
    const CodePoint last = in_.take('\\') ? range_end_escape() : RegexScanner::literal(in_.take());
    if (last < first) in_.refuse("the range ends before it begins");
    add_range(first, last, in_.flags.folding(), set);
  }

  RegexScanner in_;
  std::map<std::string, uint32_t> names_;
  uint32_t groups_ = 0;
  size_t ranges_ = 0;
  int depth_ = 0;
};

}  // namespace

RegexNode parse_regex(QueryContext& context, std::string_view pattern, RegexGroups* groups) {
  if (pattern.size() > kMaxPatternBytes) throw RegexRefusal{"the pattern is longer than 1 MiB"};
  if (pattern.size() > kMaxPatternBytesBriefly) context.refuse_briefly();
  return RegexParser(context, pattern).parse(groups);
}

}  // namespace graft::cypher
