#include "graph/search/text_tail.h"

#include <algorithm>
#include <bit>

#include "base/check.h"
#include "base/checksum.h"
#include "base/codec.h"
#include "graph/search/dictionary_words.h"
#include "graph/search/search_options.h"
#include "graph/search/search_terms.h"

namespace graft::graph {

namespace {

constexpr size_t kMaxPositionVarintBytes = 5;

bool takes_more_positions(size_t bytes) { return bytes < kMaxPositionBytes - kMaxPositionVarintBytes; }

// The words of some texts, grouped by term with a counting sort. Within a term they keep their order.
class InvertedTexts {
 public:
  explicit InvertedTexts(std::span<const TailText> texts) : texts_(texts) {
    size_t words = 0;
    for (const TailText& text : texts) words += text.words();
    const std::vector<uint32_t> numbers = number_terms(words);
    uint32_t sum = 0;
    for (uint32_t& end : ends_) sum += std::exchange(end, sum);
    words_.resize(words);
    const uint32_t* number = numbers.data();
    for (uint32_t t = 0; t < texts.size(); ++t)
      for (uint32_t w = 0; w < texts[t].words(); ++w) words_[ends_[*number++]++] = {t, texts[t].position(w)};
  }

  void write(SegmentBuilder* out) const {
    std::string positions(words_.size() * kMaxPositionVarintBytes, '\0');
    char* to = positions.data();
    for (const Ranked& ranked : sorted_terms()) {
      out->begin_term(terms_[ranked.number].text);
      const uint32_t end = ends_[ranked.number];
      for (uint32_t at = ranked.number == 0 ? 0 : ends_[ranked.number - 1]; at < end;) {
        const uint32_t first = at, text = words_[at].text;
        const char* begin = to;
        for (uint32_t last = 0; at < end && words_[at].text == text; last = words_[at++].position)
          if (takes_more_positions(static_cast<size_t>(to - begin))) to = write_varint(to, words_[at].position - last);
        out->add({texts_[text].id(), at - first, texts_[text].length(), {begin, to}});
      }
    }
    out->finish();
  }

 private:
  struct Word {
    uint32_t text, position;
  };
  struct Ranked {
    uint64_t head;
    uint32_t number;
  };

  // The number of each word's term. Leaves the terms' counts in ends_.
  std::vector<uint32_t> number_terms(size_t words) {
    constexpr uint32_t kFree = UINT32_MAX;
    std::vector<uint32_t> table(std::bit_ceil(2 * words), kFree), numbers;
    numbers.reserve(words);
    const size_t mask = table.size() - 1;
    for (const TailText& text : texts_) {
      for (uint32_t w = 0; w < text.words(); ++w) {
        const SortedTerm term(text.term(w));
        size_t at = text.hash(w) & mask;
        while (table[at] != kFree && terms_[table[at]] != term) at = (at + 1) & mask;
        if (table[at] == kFree) {
          table[at] = static_cast<uint32_t>(terms_.size());
          terms_.push_back(term);
          ends_.push_back(0);
        }
        ++ends_[table[at]];
        numbers.push_back(table[at]);
      }
    }
    return numbers;
  }

  // A radix sort by the first bytes, and a comparison only of terms that share them.
  std::vector<Ranked> sorted_terms() const {
    std::vector<Ranked> sorted(terms_.size()), spare(terms_.size());
    uint64_t differing = 0;
    for (uint32_t i = 0; i < terms_.size(); ++i) {
      sorted[i] = {terms_[i].head, i};
      differing |= terms_[i].head ^ terms_[0].head;
    }
    for (uint32_t shift = 0; shift < 64; shift += 8) {
      if ((differing >> shift & 0xff) == 0) continue;
      std::array<uint32_t, 256> starts{};
      for (const Ranked& r : sorted) ++starts[r.head >> shift & 0xff];
      uint32_t sum = 0;
      for (uint32_t& start : starts) sum += std::exchange(start, sum);
      for (const Ranked& r : sorted) spare[starts[r.head >> shift & 0xff]++] = r;
      sorted.swap(spare);
    }
    for (auto from = sorted.begin(), to = from; from != sorted.end(); from = to) {
      while (to != sorted.end() && to->head == from->head) ++to;
      if (to - from > 1) std::ranges::sort(from, to, {}, [&](const Ranked& r) { return terms_[r.number].text; });
    }
    return sorted;
  }

  std::span<const TailText> texts_;
  std::vector<SortedTerm> terms_;
  std::vector<uint32_t> ends_;  // for each term, the end of its words
  std::vector<Word> words_;
};

}  // namespace

uint32_t TailText::hash_of(std::string_view term) { return static_cast<uint32_t>(checksum64(term)); }

std::string TailText::encode(uint64_t id, const IndexDefinition& index, const Value& text) {
  struct Word {
    uint32_t hash, position, end;
  };
  constexpr size_t kUsualBytes = 4096, kBytesPerWord = 4;
  std::vector<Word> words;
  std::string terms;
  terms.reserve(std::min(text.heap_bytes(), kUsualBytes));
  words.reserve(terms.capacity() / kBytesPerWord);
  const auto add = [&](std::string_view term, uint32_t position) {
    if (term.size() > kMaxTermBytes) term = kLongTermMark;
    terms.append(term);
    words.push_back({hash_of(term), position, static_cast<uint32_t>(terms.size())});
  };
  uint32_t length = 0;
  if (takes_search_terms(index)) {
    for_each_search_term(text, add);
    length = static_cast<uint32_t>(words.size());
  } else {
    const TextAnalyzer& analyzer = analyzer_of(index);
    WordCount count(analyzer);
    for_each_token(analyzer, text, [&](std::string_view term, uint32_t position) {
      count.add(term);
      add(term, position);
    });
    length = count.of(text);
  }
  GRAFT_CHECK(terms.size() <= UINT32_MAX);
  const size_t n = words.size();
  const Head head{id, length, static_cast<uint32_t>(n)};
  std::string out(sizeof(head) + n * sizeof(Word) + terms.size() + sizeof(SortedTerm::head), '\0');
  std::memcpy(out.data(), &head, sizeof(head));
  auto* columns = reinterpret_cast<uint32_t*>(out.data() + sizeof(head));
  for (size_t i = 0; i < n; ++i) {
    columns[i] = words[i].hash;
    columns[n + i] = words[i].position;
    columns[2 * n + i] = words[i].end;
  }
  std::ranges::copy(terms, reinterpret_cast<char*>(columns + 3 * n));
  return out;
}

TailText::TailText(std::string_view encoded)
    : columns_(reinterpret_cast<const uint32_t*>(encoded.data() + sizeof(Head))) {
  std::memcpy(&head_, encoded.data(), sizeof(head_));
}

uint32_t TailText::find(std::string_view wanted, uint32_t wanted_hash, std::string* positions) const {
  const size_t begin = positions == nullptr ? 0 : positions->size();
  const uint32_t* end = columns_ + words();
  uint32_t frequency = 0, last = 0;
  for (const uint32_t* at = columns_; (at = std::find(at, end, wanted_hash)) != end; ++at) {
    const auto word = static_cast<uint32_t>(at - columns_);
    if (term(word) != wanted) continue;
    ++frequency;
    if (positions != nullptr && takes_more_positions(positions->size() - begin))
      ByteWriter(positions).varint(position(word) - last);
    last = position(word);
  }
  return frequency;
}

std::vector<TailText> read_tail(const FieldPages& pages, const TextManifest::Head& head) {
  std::vector<TailText> texts;
  for (uint64_t i = 0; i < head.next_serial - head.tail_serial; ++i)
    if (const storage::PageView page = pages.read(pages.tail(i)); page.data() != nullptr) texts.emplace_back(page);
  return texts;
}

void invert_texts(std::vector<TailText> texts, SegmentBuilder* out) {
  std::ranges::sort(texts, {}, &TailText::id);
  InvertedTexts(texts).write(out);
}

}  // namespace graft::graph
