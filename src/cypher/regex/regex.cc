#include "cypher/regex/regex.h"

#include <re2/re2.h>
#include <unicode/regex.h>

#include <algorithm>
#include <cstring>
#include <exception>
#include <functional>
#include <list>
#include <utility>

#include "base/utf8.h"
#include "cypher/regex/regex_search.h"
#include "cypher/regex/regex_study.h"
#include "cypher/regex/regex_tree.h"
#include "cypher/regex/write_regex.h"

namespace graft::cypher {

namespace {

Error invalid_regex(const std::string& why, std::string_view pattern) {
  constexpr size_t kMaxShownBytes = 1000;
  size_t shown = std::min(pattern.size(), kMaxShownBytes);
  while (shown > 0 && shown < pattern.size() && U8_IS_TRAIL(pattern[shown])) --shown;
  return {ErrorCode::kSemantic, "Invalid Regex: " + why + ": '" + std::string(pattern.substr(0, shown)) +
                                    (shown < pattern.size() ? "...'" : "'")};
}

class LinearMatcher {
 public:
  // Null: the pattern is beyond RE2's limits, as with a count above 1,000.
  static std::unique_ptr<LinearMatcher> compile(QueryContext& context, const RegexNode& tree) {
    re2::RE2::Options options;
    options.set_log_errors(false);
    if (context.options().brief) options.set_max_mem(kBriefProgramBytes);
    auto matcher = std::make_unique<LinearMatcher>(pattern_for_re2(tree), options);
    if (matcher->regex_.error_code() == re2::RE2::ErrorPatternTooLarge) context.refuse_briefly();
    context.check();
    return matcher->regex_.ok() ? std::move(matcher) : nullptr;
  }
  LinearMatcher(const std::string& pattern, const re2::RE2::Options& options) : regex_(pattern, options) {}

  bool matches(QueryContext& context, std::string_view text) const {
    const size_t work = text.size() * static_cast<size_t>(regex_.ProgramSize());
    if (work > kMaxBriefly) context.refuse_briefly();
    if (work > kMaxAtOnce) return matches_long(context, text);
    WorkMeter::steps(work / kWorkPerStep);
    return re2::RE2::FullMatch(re2::StringPiece(text.data(), text.size()), regex_);
  }

 private:
  // The cost of a match: bytes of text times instructions of the program. Each can take some 20 ns.
  static constexpr size_t kMaxAtOnce = size_t{1} << 20, kMaxBriefly = size_t{1} << 16;
  static constexpr size_t kWorkPerStep = 16;
  static constexpr int64_t kBriefProgramBytes = int64_t{256} << 10;

  // RE2 cannot be interrupted. But it reads the text byte by byte, and the invalid byte 0xFF ends every match. So it is
  // given a copy of the text, and stopping the statement fills the copy with 0xFF.
  bool matches_long(QueryContext& context, std::string_view text) const {
    context.room_for(text.size());
    std::string copy(text);
    bool matched = false;
    context.run_stoppable([&] { matched = re2::RE2::FullMatch(re2::StringPiece(copy.data(), copy.size()), regex_); },
                          [&copy] { std::memset(copy.data(), 0xFF, copy.size()); });
    return matched;
  }

  re2::RE2 regex_;
};

class BacktrackingMatcher {
 public:
  // Throws RegexRefusal.
  BacktrackingMatcher(QueryContext& context, const RegexNode& tree) {
    context.refuse_briefly();  // ICU asks too seldom whether to go on
    UErrorCode status = U_ZERO_ERROR;
    matcher_ = std::make_unique<icu::RegexMatcher>(icu::UnicodeString::fromUTF8(pattern_for_icu(tree)), 0, status);
    context.check();
    if (status == U_MEMORY_ALLOCATION_ERROR) throw std::bad_alloc();
    if (status == U_REGEX_LOOK_BEHIND_LIMIT) throw RegexRefusal{"a look-behind needs a greatest length"};
    if (status == U_REGEX_NUMBER_TOO_BIG) throw RegexRefusal{"a count may be at most 16,777,215"};
    if (U_FAILURE(status)) throw RegexRefusal{"the pattern is too large or nested too deeply"};
    matcher_->setStackLimit(static_cast<int32_t>(std::min(context.options().memory_budget_bytes, kMaxStackBytes)),
                            status);
    matcher_->setMatchCallback(&BacktrackingMatcher::may_go_on, this, status);
  }

  bool matches(QueryContext& context, std::string_view text) {
    bool matched = false;
    run(context, text, [&](UErrorCode& status) { matched = matcher_->matches(status) != 0; });
    return matched;
  }

  // As RegexMatches::bounds.
  std::vector<int32_t> find_all(QueryContext& context, std::string_view text, int32_t groups) {
    std::vector<int32_t> bounds;
    run(context, text, [&](UErrorCode& status) {
      while (matcher_->find(status) != 0) {
        for (int32_t group = 0; group < groups; ++group) {
          context.tick();
          bounds.insert(bounds.end(), {matcher_->start(group, status), matcher_->end(group, status)});
        }
      }
    });
    if (static_cast<size_t>(text_.length()) == text.size()) return bounds;
    context.room_for(text.size() * sizeof(int32_t));
    std::vector<int32_t> bytes;  // by UTF-16 unit
    for (size_t at = 0; at < text.size(); ++at) {
      context.tick();
      const bool is_pair = static_cast<unsigned char>(text[at]) >= 0xF0;
      if (!is_utf8_continuation(text[at])) bytes.insert(bytes.end(), is_pair ? 2 : 1, static_cast<int32_t>(at));
    }
    bytes.resize(static_cast<size_t>(text_.length()) + 1, static_cast<int32_t>(text.size()));
    for (int32_t& bound : bounds)
      if (bound >= 0) bound = bytes[static_cast<size_t>(bound)];
    return bounds;
  }

 private:
  void run(QueryContext& context, std::string_view text, const std::function<void(UErrorCode&)>& work) {
    context.room_for(text.size() * sizeof(char16_t));
    if (text.size() > kMaxStackBytes) throw_error(ErrorCode::kQueryMemory, kTooMuchMemory);
    text_ = icu::UnicodeString::fromUTF8({text.data(), static_cast<int32_t>(text.size())});
    if (text_.isBogus()) throw std::bad_alloc();
    context_ = &context;
    UErrorCode status = U_ZERO_ERROR;
    matcher_->reset(text_);
    const auto match = [&] { work(status); };
    if (text_.length() <= kMaxUnitsAtOnce) match();
    else context.run_stoppable(match, [this] { spoil_text(); });
    if (ended_) std::rethrow_exception(std::exchange(ended_, nullptr));
    context.check();
    if (U_FAILURE(status)) throw_error(ErrorCode::kQueryMemory, kTooMuchMemory);
  }

  static constexpr uint64_t kMaxStackBytes = uint64_t{1} << 30;
  static constexpr int32_t kMaxUnitsAtOnce = 1024;
  static constexpr const char* kTooMuchMemory =
      "The regular expression needs more memory for this text than the query may have (query_memory_mb); repeat a "
      "character class instead of a group, or match a shorter text";

  // ICU calls this after every 10,000 choices. No exception may pass through it.
  static UBool may_go_on(const void* self, int32_t) {
    const auto& matcher = *static_cast<const BacktrackingMatcher*>(self);
    try {
      matcher.context_->check();
    } catch (...) {
      matcher.ended_ = std::current_exception();
    }
    return static_cast<UBool>(!matcher.ended_);
  }

  // Each of those choices may read the whole text. Lone surrogates end that at once: they are in no set of the pattern,
  // and in this order they hardly ever repeat a group.
  void spoil_text() {
    auto* units = const_cast<char16_t*>(std::as_const(text_).getBuffer());
    for (uint32_t i = 0; i < static_cast<uint32_t>(text_.length()); ++i)
      units[i] = static_cast<char16_t>(0xDC00 + ((uint64_t{i} * i * 0x9E3779B97F4A7C15) >> 54));
  }

  icu::UnicodeString text_;  // the matcher reads it in place
  std::unique_ptr<icu::RegexMatcher> matcher_;
  QueryContext* context_ = nullptr;
  mutable std::exception_ptr ended_;
};

void require_answerable(const RegexStudy& study, std::string_view text, std::string_view pattern) {
  if (const uint8_t traits = traits_of(text, study.unanswerable); traits != 0)
    throw_error(
        invalid_regex("this pattern is not supported for a text with " + std::string(describe_trait(traits)), pattern));
}

class JavaRegex final : public Regex {
 public:
  // Throws RegexRefusal.
  JavaRegex(QueryContext& context, std::string_view pattern)
      : tree_(parse_regex(context, pattern)), study_(study_regex(&tree_)), pattern_(pattern) {
    if (study_.regular) linear_ = LinearMatcher::compile(context, tree_);
    if (linear_ == nullptr) backtracking_ = std::make_unique<BacktrackingMatcher>(context, tree_);
  }

  const std::string& pattern() const override { return pattern_; }

  bool matches(QueryContext& context, std::string_view text) override {
    context.reads(text.size());
    if (linear_ != nullptr && traits_of(text, study_.needs_icu) == 0) return linear_->matches(context, text);
    require_answerable(study_, text, pattern_);
    try {
      if (backtracking_ == nullptr) backtracking_ = std::make_unique<BacktrackingMatcher>(context, tree_);
    } catch (const RegexRefusal& refusal) {
      throw_error(invalid_regex(refusal.why, pattern_));
    }
    return backtracking_->matches(context, text);
  }

 private:
  RegexNode tree_;
  RegexStudy study_;
  std::string pattern_;
  std::unique_ptr<LinearMatcher> linear_;              // null: no text can do without backtracking
  std::unique_ptr<BacktrackingMatcher> backtracking_;  // null: none has needed it yet
};

}  // namespace

struct CompiledSearches {
  struct Search {
    std::string pattern;
    RegexGroups groups{};
    RegexStudy study{};
    std::function<std::vector<int32_t>(QueryContext&, std::string_view, int32_t)> find_all{};
  };

  const Search& of(QueryContext& context, std::string_view pattern) {
    constexpr size_t kKept = 16;
    if (const auto known = std::ranges::find(recent, pattern, &Search::pattern); known != recent.end()) {
      recent.splice(recent.begin(), recent, known);
      return recent.front();
    }
    Search search{std::string(pattern)};
    try {
      RegexNode tree = parse_regex(context, pattern, &search.groups);
      search.study = study_regex(&tree, false);
      search.find_all =
          std::bind_front(&BacktrackingMatcher::find_all, std::make_shared<BacktrackingMatcher>(context, tree));
    } catch (const RegexRefusal& refusal) {
      throw_error(invalid_regex(refusal.why, pattern));
    }
    if (recent.size() == kKept) recent.pop_back();
    return recent.emplace_front(std::move(search));
  }

  std::list<Search> recent;  // the last used first
};

RegexMatches find_matches(QueryContext& context, std::string_view text, std::string_view pattern) {
  std::shared_ptr<CompiledSearches>& searches = context.compiled_searches();
  if (searches == nullptr) searches = std::make_shared<CompiledSearches>();
  const CompiledSearches::Search& search = searches->of(context, pattern);
  require_answerable(search.study, text, pattern);
  const uint32_t groups = search.groups.count + 1;
  return {text, groups, search.groups.names, search.find_all(context, text, static_cast<int32_t>(groups))};
}

Result<std::unique_ptr<Regex>> Regex::compile(QueryContext& context, std::string_view pattern) {
  try {
    return std::unique_ptr<Regex>(std::make_unique<JavaRegex>(context, pattern));
  } catch (const RegexRefusal& refusal) {
    return invalid_regex(refusal.why, pattern);
  }
}

}  // namespace graft::cypher
