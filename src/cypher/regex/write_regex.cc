#include "cypher/regex/write_regex.h"

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "base/work_meter.h"
#include "cypher/regex/regex_study.h"

namespace graft::cypher {

namespace {

// ICU cannot be stopped while it compiles, and goes through its whole program for each group and each loop.
constexpr size_t kMaxIcuCompileWork = 50'000'000, kMaxIcuPatternBytes = size_t{2} << 20;

// A word as Java's \b sees it: letters, digits and _, and the marks on a letter or digit up to U+FFFF.
std::string word_boundary_for_icu(const RegexNode& node) {
  const std::string_view word =
      node.unicode_words ? R"([\p{Alphabetic}\p{M}\p{Nd}\p{Pc}\p{Join_Control}])" : R"([\p{L}\p{Nd}_])";
  std::string before = fmt::format("(?<={})", word), behind = fmt::format("(?={})", word);
  if (!node.unicode_words) {
    const std::string_view marked = R"([[\p{L}\p{Nd}]&&[\x{0}-\x{ffff}]][\p{Mn}&&[\x{0}-\x{ffff}]])";
    before += fmt::format(R"(|(?<=\p{{Mn}})(?<={}{{1,{}}}))", marked, kMaxMarksInARow);
    behind += fmt::format(R"(|(?=\p{{Mn}})(?<={}{{0,{}}}))", marked, kMaxMarksInARow);
  }
  return fmt::format("(?:(?={0})(?{2}{1})|(?!{0})(?{3}{1}))", before, behind, node.negated ? '=' : '!',
                     node.negated ? '!' : '=');
}

// Nothing begins or ends between \r and \n, and no line begins at the end of the text.
std::string anchor_for_icu(const RegexNode& node) {
  const std::string_view breaks = node.unix_lines ? R"(\n)" : R"([\n\r\x{85}\x{2028}\x{2029}])";
  const std::string_view unsplit = node.unix_lines ? "" : R"((?!(?<=\r)\n))";
  switch (node.anchor) {
    case RegexAnchor::kTextBegin: return R"(\A)";
    case RegexAnchor::kTextEnd: return R"(\z)";
    case RegexAnchor::kLastLineEnd:
      return fmt::format(R"((?=(?:{}{})?\z){})", node.unix_lines ? "" : R"(\r\n|)", breaks, unsplit);
    case RegexAnchor::kLineBegin: return fmt::format(R"((?!\z)(?=\A|(?<={})){})", breaks, unsplit);
    case RegexAnchor::kLineEnd: return fmt::format(R"((?=\z|{}){})", breaks, unsplit);
    default: return word_boundary_for_icu(node);
  }
}

std::string anchor_for_re2(const RegexNode& node) {
  switch (node.anchor) {
    case RegexAnchor::kTextBegin: return R"(\A)";
    case RegexAnchor::kLineBegin: return "(?m:^)";
    case RegexAnchor::kLineEnd: return "(?m:$)";
    case RegexAnchor::kWordBoundary: return node.negated ? R"(\B)" : R"(\b)";
    default: return R"(\z)";
  }
}

class RegexWriter {
 public:
  RegexWriter(bool icu, bool captures) : icu_(icu), captures_(captures) {}

  std::string run(const RegexNode& tree) {
    write(tree);
    const auto brackets = static_cast<size_t>(std::ranges::count(out_, '('));
    if (icu_ && (out_.size() > kMaxIcuPatternBytes || (brackets + loops_) * (brackets + nodes_) > kMaxIcuCompileWork))
      throw RegexRefusal{"the pattern is too large for a matcher that backtracks"};
    return std::move(out_);
  }

 private:
  using Kind = RegexNode::Kind;

  void write(const RegexNode& node) {
    WorkMeter::steps(1 + node.characters.size());
    ++nodes_;
    switch (node.kind) {
      case Kind::kSequence:
      case Kind::kAlternation:
        for (const RegexNode& child : node.children) {
          if (node.kind == Kind::kAlternation && &child != node.children.data()) out_ += '|';
          write(child);
        }
        break;
      case Kind::kCharacter: write_set(icu_ ? without_surrogates(node.characters) : node.characters); break;
      case Kind::kLineBreak: out_ += R"((?:\r\n|[\n-\r\x{85}\x{2028}\x{2029}]))"; break;
      case Kind::kAnchor: out_ += icu_ ? anchor_for_icu(node) : anchor_for_re2(node); break;
      case Kind::kBackReference:
        out_ += fmt::format(R"((?{}:\{}))", node.folding == CaseFolding::kNone ? "" : "i", node.group);
        break;
      case Kind::kGroup: enclose(captures_ && node.group != 0 ? "(" : "(?:", node.children[0]); break;
      case Kind::kAtomicGroup: enclose("(?>", node.children[0]); break;
      case Kind::kLookAhead: enclose(node.negated ? "(?!" : "(?=", node.children[0]); break;
      case Kind::kLookBehind: enclose(node.negated ? "(?<!" : "(?<=", node.children[0]); break;
      case Kind::kRepeat: write_repeat(node); break;
    }
  }

  void enclose(std::string_view opening, const RegexNode& body) {
    out_ += opening;
    write(body);
    out_ += ')';
  }

  void write_repeat(const RegexNode& node) {
    ++loops_;
    const RegexNode& body = node.children[0];
    const bool possessive = node.greed == RegexNode::Greed::kPossessive, lazy = node.greed == RegexNode::Greed::kLazy;
    if (possessive) out_ += "(?>";
    if (body.kind == Kind::kCharacter || (body.kind == Kind::kGroup && !node.atomic_rounds)) write(body);
    else enclose(node.atomic_rounds ? "(?>" : "(?:", body);
    // ICU's *? and +? loop for ever on an empty iteration, but its counted loops do not.
    if (node.max != RegexNode::kUnbounded) out_ += fmt::format("{{{},{}}}", node.min, node.max);
    else if (node.min > 1 || lazy) out_ += fmt::format("{{{},}}", node.min);
    else out_ += node.min == 0 ? '*' : '+';
    if (lazy) out_ += '?';
    if (possessive) out_ += ')';
  }

  static CodePointRanges without_surrogates(const CodePointRanges& ranges) {
    CodePointRanges out;
    for (const auto& [first, last] : ranges) {
      if (first < 0xD800) out.emplace_back(first, std::min(last, 0xD7FF));
      if (last > 0xDFFF) out.emplace_back(std::max(first, 0xE000), last);
    }
    return out;
  }

  void write_character(CodePoint c) {
    if (c < 0x80 && absl::ascii_isalnum(static_cast<unsigned char>(c))) out_ += static_cast<char>(c);
    else fmt::format_to(std::back_inserter(out_), "\\x{{{:x}}}", c);
  }

  void write_set(const CodePointRanges& ranges) {
    if (ranges.size() == 1 && ranges[0].first == ranges[0].second) return write_character(ranges[0].first);
    out_ += ranges.empty() ? R"([^\x{0}-\x{10ffff})" : "[";
    for (const auto& [first, last] : ranges) {
      write_character(first);
      if (last == first) continue;
      out_ += '-';
      write_character(last);
    }
    out_ += ']';
  }

  bool icu_, captures_;
  std::string out_;
  size_t nodes_ = 0, loops_ = 0;
};

}  // namespace

std::string pattern_for_re2(const RegexNode& tree, bool captures) { return RegexWriter(false, captures).run(tree); }
std::string pattern_for_icu(const RegexNode& tree) { return RegexWriter(true, true).run(tree); }

}  // namespace graft::cypher
