#include "cypher/regex/regex.h"

#include <re2/re2.h>
#include <unicode/regex.h>

#include <algorithm>
#include <cstring>
#include <exception>
#include <functional>
#include <list>
#include <optional>
#include <span>
#include <utility>

#include "base/error_detail.h"
#include "base/utf8.h"
#include "cypher/regex/alphabet.h"
#include "cypher/regex/regex_cache.h"
#include "cypher/regex/regex_search.h"
#include "cypher/regex/regex_study.h"
#include "cypher/regex/regex_tree.h"
#include "cypher/regex/write_regex.h"
#include "env/heap.h"

namespace graft::cypher {

namespace {

Error invalid_regex(const std::string& why, std::string_view pattern) {
  constexpr size_t kMaxShownBytes = 1000;
  size_t shown = std::min(pattern.size(), kMaxShownBytes);
  while (shown > 0 && shown < pattern.size() && U8_IS_TRAIL(pattern[shown])) --shown;
  return {
      ErrorCode::kSemantic,
      "Invalid Regex: " + why + ": '" + std::string(pattern.substr(0, shown)) + (shown < pattern.size() ? "...'" : "'"),
      ErrorDetail::kInvalidRegex};
}

// Returns text.size() + 1 if `at` is the end of the text.
size_t next_character(std::string_view text, size_t at) {
  do ++at;
  while (at < text.size() && is_utf8_continuation(text[at]));
  return at;
}

class LinearMatcher {
 public:
  // Null: the pattern is beyond RE2's limits, as with a count above 1,000.
  static std::unique_ptr<LinearMatcher> compile(QueryContext& context, const RegexNode& tree, bool captures) {
    re2::RE2::Options options;
    options.set_log_errors(false);
    if (context.options().brief) options.set_max_mem(kBriefProgramBytes);
    std::optional<ReducedAlphabet> alphabet = ReducedAlphabet::of(tree);
    RegexNode reduced;
    if (alphabet) {
      reduced = tree;
      alphabet->reduce(&reduced);
    }
    auto matcher = std::make_unique<LinearMatcher>(pattern_for_re2(alphabet ? reduced : tree, captures), options);
    matcher->alphabet_ = std::move(alphabet);
    if (matcher->regex_.error_code() == re2::RE2::ErrorPatternTooLarge) context.refuse_briefly();
    context.check();
    return matcher->regex_.ok() ? std::move(matcher) : nullptr;
  }
  LinearMatcher(const std::string& pattern, const re2::RE2::Options& options) : regex_(pattern, options) {}

  // Calls work(text). `work` may call find() on the text that it receives.
  // RE2 cannot be interrupted, but the invalid byte 0xFF ends every match. Long work therefore runs on a copy of the
  // text, and cancelling the statement fills the copy with 0xFF. If `also_stop` is given, the work always counts as
  // long, and cancelling calls `also_stop` too.
  template <class Work>
  void run(QueryContext& context, std::string_view text, const Work& work,
           const std::function<void()>& also_stop = nullptr) const {
    if (cost(text) > kMaxBriefly) context.refuse_briefly();
    const bool at_once = cost(text) <= kMaxAtOnce && !also_stop;
    if (at_once && (!alphabet_ || traits_of(text, kNonAsciiText) == 0)) return work(text);
    context.room_for(text.size());
    std::string copy(text);
    if (alphabet_) alphabet_->translate(&copy);
    if (at_once) return work(copy);
    context.run_stoppable([&] { work(copy); },
                          [&] {
                            std::memset(copy.data(), 0xFF, copy.size());
                            if (also_stop) also_stop();
                          });
  }

  bool matches(QueryContext& context, std::string_view text) const {
    bool matched = false;
    run(context, text, [&](std::string_view given) {
      WorkMeter::steps(cost(given) / kWorkPerStep);
      matched = re2::RE2::FullMatch(re2::StringPiece(given.data(), given.size()), regex_);
    });
    return matched;
  }

  // The first match that begins at `from` or later, with as many groups as there is room for.
  bool find(std::string_view text, size_t from, std::span<re2::StringPiece> groups) const {
    WorkMeter::steps(1 + cost(text.substr(from)) / kWorkPerStep);
    return regex_.Match({text.data(), text.size()}, from, text.size(), re2::RE2::UNANCHORED, groups.data(),
                        static_cast<int>(groups.size()));
  }

  // The result has the layout of RegexMatches::bounds.
  std::vector<int32_t> find_all(QueryContext& context, std::string_view whole, size_t group_count) const {
    std::vector<int32_t> bounds;
    std::vector<re2::StringPiece> groups(group_count);
    run(context, whole, [&](std::string_view text) {
      for (size_t from = 0; from <= text.size() && find(text, from, groups);) {
        for (const re2::StringPiece& group : groups) {
          context.tick();
          const auto begin = group.data() == nullptr ? -1 : static_cast<int32_t>(group.data() - text.data());
          bounds.insert(bounds.end(), {begin, begin + static_cast<int32_t>(group.size())});
        }
        from = static_cast<size_t>(groups[0].data() - text.data()) + groups[0].size();
        if (groups[0].empty()) from = next_character(text, from);
      }
    });
    return bounds;
  }

 private:
  // The cost of a match: bytes of text times instructions of the program. Each can take some 20 ns.
  static constexpr size_t kMaxAtOnce = size_t{1} << 20, kMaxBriefly = size_t{1} << 16;
  static constexpr size_t kWorkPerStep = 16;
  static constexpr int64_t kBriefProgramBytes = int64_t{256} << 10;

  size_t cost(std::string_view text) const { return text.size() * static_cast<size_t>(regex_.ProgramSize()); }

  re2::RE2 regex_;
  std::optional<ReducedAlphabet> alphabet_;  // of regex_
};

class BacktrackingMatcher {
 public:
  // Throws RegexRefusal.
  BacktrackingMatcher(QueryContext& context, const RegexNode& tree) {
    context.refuse_briefly();
    UErrorCode status = U_ZERO_ERROR;
    matcher_ = std::make_unique<icu::RegexMatcher>(icu::UnicodeString::fromUTF8(pattern_for_icu(tree)), 0, status);
    context.check();
    if (status == U_MEMORY_ALLOCATION_ERROR) throw std::bad_alloc();
    if (status == U_REGEX_LOOK_BEHIND_LIMIT) throw RegexRefusal{"a look-behind needs a greatest length"};
    if (status == U_REGEX_NUMBER_TOO_BIG) throw RegexRefusal{"a count may be at most 16,777,215"};
    if (U_FAILURE(status)) throw RegexRefusal{"the pattern is too large or nested too deeply"};
    matcher_->setMatchCallback(&BacktrackingMatcher::may_go_on, this, status);
  }

  bool matches(QueryContext& context, std::string_view text) {
    bool matched = false;
    load(context, text);
    run(context, text, nullptr,
        [&](std::string_view, UErrorCode& status) { matched = matcher_->matches(status) != 0; });
    return matched;
  }

  // The result has the layout of RegexMatches::bounds. If `guide` is given, RE2 finds the start of each match, so that
  // ICU need not try every position.
  std::vector<int32_t> find_all(QueryContext& context, std::string_view text, int32_t groups,
                                const LinearMatcher* guide) {
    load(context, text);
    const std::vector<int32_t> bytes = bytes_by_unit(context, text);
    const auto byte_of = [&](int32_t unit) {
      return bytes.empty() || unit < 0 ? unit : bytes[static_cast<size_t>(unit)];
    };
    std::vector<int32_t> bounds;
    run(context, text, guide, [&](std::string_view given, UErrorCode& status) {
      size_t from = 0;
      const auto find_next = [&] {
        if (guide == nullptr) return matcher_->find(status) != 0;
        re2::StringPiece match;
        if (from > given.size() || !guide->find(given, from, {&match, 1})) return false;
        const ptrdiff_t byte = match.data() - given.data();
        return matcher_->find(bytes.empty() ? byte : std::ranges::lower_bound(bytes, byte) - bytes.begin(), status) !=
               0;
      };
      while (find_next()) {
        for (int32_t group = 0; group < groups; ++group) {
          context.tick();
          bounds.insert(bounds.end(), {byte_of(matcher_->start(group, status)), byte_of(matcher_->end(group, status))});
        }
        from = static_cast<size_t>(byte_of(matcher_->end(status)));
        if (matcher_->start(status) == matcher_->end(status)) from = next_character(text, from);
      }
    });
    return bounds;
  }

 private:
  void load(QueryContext& context, std::string_view text) {
    context.refuse_briefly();  // ICU checks for cancellation too rarely for a brief run
    context.room_for(text.size() * sizeof(char16_t));
    if (text.size() > kMaxStackBytes) throw_error(ErrorCode::kQueryMemory, kTooMuchMemory);
    text_ = icu::UnicodeString::fromUTF8({text.data(), static_cast<int32_t>(text.size())});
    if (text_.isBogus()) throw std::bad_alloc();
    context_ = &context;
    matcher_->reset(text_);
    UErrorCode status = U_ZERO_ERROR;
    matcher_->setStackLimit(static_cast<int32_t>(std::min(context.options().memory_budget_bytes, kMaxStackBytes)),
                            status);
  }

  // Maps each UTF-16 offset of the loaded text, including its end, to a UTF-8 offset. Empty if the offsets are equal.
  std::vector<int32_t> bytes_by_unit(QueryContext& context, std::string_view text) const {
    std::vector<int32_t> bytes;
    if (static_cast<size_t>(text_.length()) == text.size()) return bytes;
    context.room_for(text.size() * sizeof(int32_t));
    for (size_t at = 0; at < text.size(); ++at) {
      context.tick();
      const bool is_pair = static_cast<unsigned char>(text[at]) >= 0xF0;
      if (!is_utf8_continuation(text[at])) bytes.insert(bytes.end(), is_pair ? 2 : 1, static_cast<int32_t>(at));
    }
    bytes.resize(static_cast<size_t>(text_.length()) + 1, static_cast<int32_t>(text.size()));
    return bytes;
  }

  // Runs `work` on the loaded text. `work` receives the UTF-8 text, translated to the alphabet of `guide` if necessary.
  void run(QueryContext& context, std::string_view text, const LinearMatcher* guide,
           const std::function<void(std::string_view, UErrorCode&)>& work) {
    UErrorCode status = U_ZERO_ERROR;
    const auto match = [&](std::string_view given) { work(given, status); };
    std::function<void()> stop;
    if (text_.length() > kMaxUnitsAtOnce) stop = [this] { spoil_text(); };
    if (guide != nullptr) guide->run(context, text, match, stop);
    else if (stop) context.run_stoppable([&] { match(text); }, stop);
    else match(text);
    if (ended_) std::rethrow_exception(std::exchange(ended_, nullptr));
    context.check();
    if (U_FAILURE(status)) throw_error(ErrorCode::kQueryMemory, kTooMuchMemory);
  }

  static constexpr uint64_t kMaxStackBytes = uint64_t{1} << 30;
  static constexpr int32_t kMaxUnitsAtOnce = 1024;
  static constexpr const char* kTooMuchMemory =
      "The regular expression needs more memory for this text than the query may have (query_memory_mb); repeat a "
      "character class instead of a group, or match a shorter text";

  // ICU calls this after every 10,000 backtracking steps. No exception may pass through ICU.
  static UBool may_go_on(const void* self, int32_t) {
    const auto& matcher = *static_cast<const BacktrackingMatcher*>(self);
    try {
      matcher.context_->check();
    } catch (...) {
      matcher.ended_ = std::current_exception();
    }
    return static_cast<UBool>(!matcher.ended_);
  }

  // Aborts a match between callbacks, since one step may scan the whole text. Overwrites the text with lone surrogates,
  // which no character class matches, in a pseudo-random order, which back-references hardly ever match.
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
  // whole: for matches(); otherwise for find_all(). Throws RegexRefusal.
  JavaRegex(QueryContext& context, std::string_view pattern, bool whole)
      : tree_(parse_regex(context, pattern, &groups_)), study_(study_regex(&tree_, whole)), pattern_(pattern) {
    if (study_.regular) linear_ = LinearMatcher::compile(context, tree_, !whole && !study_.empty_rounds);
    if (linear_ == nullptr) backtracking_ = std::make_unique<BacktrackingMatcher>(context, tree_);
  }

  const std::string& pattern() const override { return pattern_; }

  bool matches(QueryContext& context, std::string_view text) override {
    context.reads(text.size());
    const LinearMatcher* linear = linear_for(text);
    return linear != nullptr ? linear->matches(context, text) : backtracking_for(context, text).matches(context, text);
  }

  const RegexGroups& groups() const { return groups_; }

  // The result has the layout of RegexMatches::bounds.
  std::vector<int32_t> find_all(QueryContext& context, std::string_view text) {
    const uint32_t groups = groups_.count + 1;
    const LinearMatcher* linear = text.size() < INT32_MAX ? linear_for(text) : nullptr;
    return linear != nullptr && !study_.empty_rounds
               ? linear->find_all(context, text, groups)
               : backtracking_for(context, text).find_all(context, text, static_cast<int32_t>(groups), linear);
  }

 private:
  // Returns null if RE2 would give another result than Java for this text.
  const LinearMatcher* linear_for(std::string_view text) const {
    return linear_ != nullptr && traits_of(text, study_.needs_icu) == 0 ? linear_.get() : nullptr;
  }

  BacktrackingMatcher& backtracking_for(QueryContext& context, std::string_view text) {
    require_answerable(study_, text, pattern_);
    try {
      if (backtracking_ == nullptr) backtracking_ = std::make_unique<BacktrackingMatcher>(context, tree_);
    } catch (const RegexRefusal& refusal) {
      throw_error(invalid_regex(refusal.why, pattern_));
    }
    return *backtracking_;
  }

  RegexGroups groups_;
  RegexNode tree_;
  RegexStudy study_;
  std::string pattern_;
  std::unique_ptr<LinearMatcher> linear_;              // null if RE2 cannot run the pattern
  std::unique_ptr<BacktrackingMatcher> backtracking_;  // created on first use
};

// A JavaRegex on loan from the cache.
class CachedRegex final : public Regex {
 public:
  // The parameters are those of JavaRegex.
  CachedRegex(QueryContext& context, std::string_view pattern, bool whole) {
    context.room_for(pattern.size());
    const auto take = [&](char room) {
      return RegexCache::of_process().take(std::string{whole ? 'w' : 's', room}.append(pattern));
    };
    entry_ = take('+');
    // A brief run compiles with a small memory limit for RE2, so its entries ('-') must not serve long runs ('+').
    if (entry_.regex == nullptr && context.options().brief) entry_ = take('-');
    if (entry_.regex != nullptr) return;
    entry_.bytes = entry_.key.size();
    use([&] { entry_.regex = std::make_unique<JavaRegex>(context, pattern, whole); });
  }
  ~CachedRegex() override {
    if (intact_) RegexCache::of_process().put(std::move(entry_));
  }

  const std::string& pattern() const override { return entry_.regex->pattern(); }

  bool matches(QueryContext& context, std::string_view text) override {
    bool matched = false;
    use([&] { matched = entry_.regex->matches(context, text); });
    return matched;
  }

  RegexMatches find_all(QueryContext& context, std::string_view text) {
    if (text.data() == nullptr) text = "";  // RE2 uses a null pointer to mark an unmatched group
    auto& regex = static_cast<JavaRegex&>(*entry_.regex);
    RegexMatches found{text, size_t{regex.groups().count} + 1, regex.groups().names, {}};
    use([&] { found.bounds = regex.find_all(context, text); });
    grow(-static_cast<int64_t>(found.bounds.capacity() * sizeof(int32_t)));
    return found;
  }

 private:
  // Measures the heap growth during `work`, because neither library reports how much its matcher grows.
  template <class Work>
  void use(const Work& work) {
    const int64_t before = env::thread_heap_bytes();
    try {
      work();
    } catch (const std::bad_alloc&) {
      intact_ = false;
      throw;
    } catch (...) {
      grow(env::thread_heap_bytes() - before);
      throw;
    }
    grow(env::thread_heap_bytes() - before);
  }
  void grow(int64_t bytes) {
    entry_.bytes = static_cast<size_t>(std::max<int64_t>(static_cast<int64_t>(entry_.bytes) + bytes, 0));
  }

  RegexCache::Entry entry_;
  bool intact_ = true;  // false: an exception may have passed through a library
};

}  // namespace

struct CompiledSearches {
  std::list<std::unique_ptr<Regex>> recent;  // each a CachedRegex for find_all(), the last used first
};

RegexMatches find_matches(QueryContext& context, std::string_view text, std::string_view pattern) {
  constexpr size_t kKept = 16;
  std::shared_ptr<CompiledSearches>& searches = context.compiled_searches();
  if (searches == nullptr) searches = std::make_shared<CompiledSearches>();
  std::list<std::unique_ptr<Regex>>& recent = searches->recent;
  if (const auto known = std::ranges::find(recent, pattern, &Regex::pattern); known != recent.end()) {
    recent.splice(recent.begin(), recent, known);
  } else {
    try {
      recent.push_front(std::make_unique<CachedRegex>(context, pattern, false));
    } catch (const RegexRefusal& refusal) {
      throw_error(invalid_regex(refusal.why, pattern));
    }
    if (recent.size() > kKept) recent.pop_back();
  }
  return static_cast<CachedRegex&>(*recent.front()).find_all(context, text);
}

Result<std::unique_ptr<Regex>> Regex::compile(QueryContext& context, std::string_view pattern) {
  try {
    return std::unique_ptr<Regex>(std::make_unique<CachedRegex>(context, pattern, true));
  } catch (const RegexRefusal& refusal) {
    return invalid_regex(refusal.why, pattern);
  }
}

}  // namespace graft::cypher
