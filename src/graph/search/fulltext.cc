#include "graph/search/fulltext.h"

#include <algorithm>
#include <cstring>
#include <iterator>

#include "base/codec.h"
#include "base/work_meter.h"
#include "graph/pages/layout.h"
#include "graph/read/restricted_reads.h"
#include "graph/search/analysis_version.h"
#include "graph/search/dictionary_words.h"
#include "graph/search/packed_reader.h"
#include "graph/search/search_options.h"
#include "graph/value/nested_value.h"

namespace graft::graph {

namespace {

constexpr char kDocumentTag = 1, kPostingTag = 2, kTermListTag = 3;
constexpr size_t kDocumentKeyBytes = 10;  // tag, field, id
constexpr size_t kTermListBytes = 1024;   // a longer list continues in another key

void put_id(uint64_t id, std::string* key) {
  uint64_t big_endian = __builtin_bswap64(id);
  key->append(reinterpret_cast<const char*>(&big_endian), 8);
}

uint64_t get_id(std::string_view bytes) {
  uint64_t id = 0;
  if (bytes.size() >= 8) std::memcpy(&id, bytes.data(), 8);
  return __builtin_bswap64(id);
}

void put_term(std::string_view term, std::string* key) {
  for (char c : term) {
    key->push_back(c);
    if (c == 0) key->push_back(static_cast<char>(0xFF));
  }
  key->push_back(0);
  key->push_back(1);
}

// The term at the front of `bytes`; *taken is its encoded length.
std::string get_term(std::string_view bytes, size_t* taken) {
  std::string term;
  size_t at = 0;
  for (; at + 1 < bytes.size(); ++at) {
    if (bytes[at] != 0) {
      term.push_back(bytes[at]);
    } else if (bytes[at + 1] == 1) {
      break;
    } else {
      term.push_back(0);
      ++at;
    }
  }
  *taken = std::min(bytes.size(), at + 2);
  return term;
}

// Positions ascend: the first one, then the differences.
void put_positions(const std::vector<TextToken>& tokens, size_t from, size_t to, std::string* key) {
  ByteWriter w(key);
  size_t limit = key->size() + kMaxPositionBytes - 5;
  uint32_t last = 0;
  for (size_t i = from; i < to && key->size() < limit; ++i) {
    w.varint(tokens[i].position - last);
    last = tokens[i].position;
  }
}

std::string key_of_document(char tag, uint8_t field, uint64_t id) {
  std::string key{tag, static_cast<char>(field)};
  put_id(id, &key);
  return key;
}

void list_term(uint8_t field, uint64_t id, std::string_view term, std::vector<std::string>* lists) {
  if (lists->empty() || lists->back().size() + term.size() > kTermListBytes)
    lists->push_back(key_of_document(kTermListTag, field, id));
  ByteWriter(&lists->back()).bytes(term);
}

class TreeTextReader final : public FulltextReader {
 public:
  TreeTextReader(const GraphView& view, const IndexDefinition& index) : FulltextReader(view, index) {}

  void postings(uint8_t field, std::string_view term, bool positions,
                const std::function<bool(const FulltextPosting&)>& visit) const override;
  void terms(uint8_t field, std::string_view from,
             const std::function<bool(std::string_view term)>& visit) const override;

 private:
  FulltextStatistics stored_statistics(uint8_t field) const override;
  void stored_documents(uint8_t field, const std::function<bool(uint64_t id, uint64_t words)>& visit) const override;
  TreeCursor cursor() const { return TreeCursor(pages(), table()); }
  bool occurs(uint8_t field, std::string_view term) const;  // in a visible text
};

}  // namespace

void for_each_token(const TextAnalyzer& analyzer, const Value& text, TokenVisitor visit) {
  if (text.type() == ValueType::kString) {
    analyzer.analyze(text.as_string(), 0, visit);
    return;
  }
  uint32_t position = 0;
  for (const Value& item : text.as_list()) position = analyzer.analyze(item.as_string(), position, visit);
}

std::vector<TextToken> tokens_of(const TextAnalyzer& analyzer, const Value& text) {
  std::vector<TextToken> tokens;
  for_each_token(analyzer, text,
                 [&](std::string_view term, uint32_t at) { tokens.push_back({std::string(term), at}); });
  return tokens;
}

bool is_text(const Value& value) {
  if (value.type() == ValueType::kString) return true;
  return value.type() == ValueType::kList && !value.as_list().empty() &&
         value.as_list().front().type() == ValueType::kString && is_plain(value);
}

std::string document_key_prefix(uint8_t field) { return {kDocumentTag, static_cast<char>(field)}; }

std::string posting_key_prefix(uint8_t field, std::string_view term) {
  std::string key{kPostingTag, static_cast<char>(field)};
  put_term(term, &key);
  return key;
}

std::vector<std::string> fulltext_keys(uint8_t field, uint64_t id, const IndexDefinition& index, const Value& value,
                                       uint32_t* length) {
  const TextAnalyzer& analyzer = analyzer_of(index);
  std::vector<TextToken> tokens = tokens_of(analyzer, value);
  *length = word_count(analyzer, value, tokens);
  std::stable_sort(tokens.begin(), tokens.end(),
                   [](const TextToken& a, const TextToken& b) { return a.term < b.term; });
  const bool listed = lists_terms(index);
  std::vector<std::string> keys{key_of_document(kDocumentTag, field, id)}, lists;
  ByteWriter(&keys.back()).varint(*length);
  for (size_t from = 0; from < tokens.size();) {
    size_t to = from;
    while (to < tokens.size() && tokens[to].term == tokens[from].term) ++to;
    std::string key = posting_key_prefix(field, tokens[from].term);
    put_id(id, &key);
    ByteWriter w(&key);
    w.varint(to - from);
    w.varint(*length);
    put_positions(tokens, from, to, &key);
    if (key.size() <= kMaxTreeKeyBytes) {
      keys.push_back(std::move(key));
      if (listed) list_term(field, id, tokens[from].term, &lists);
    }
    from = to;
  }
  std::ranges::move(lists, std::back_inserter(keys));
  return keys;
}

std::vector<std::string> stored_fulltext_keys(const storage::PageReader& reader, storage::TableId table, uint8_t field,
                                              uint64_t id, uint32_t* length) {
  std::vector<std::string> keys;
  TreeCursor lists(reader, table), other(reader, table);
  const auto add_key_with = [&](const std::string& prefix) {
    if (other.seek(prefix) && other.key().starts_with(prefix)) keys.emplace_back(other.key());
  };
  add_key_with(key_of_document(kDocumentTag, field, id));
  *length = 0;
  if (keys.empty()) return keys;
  *length = static_cast<uint32_t>(ByteReader(std::string_view(keys[0]).substr(kDocumentKeyBytes)).varint());
  const std::string prefix = key_of_document(kTermListTag, field, id);
  for (bool more = lists.seek(prefix); more && lists.key().starts_with(prefix); more = lists.next()) {
    keys.emplace_back(lists.key());
    for (ByteReader in(lists.key().substr(prefix.size())); in.ok() && !in.done();) {
      std::string posting = posting_key_prefix(field, in.bytes());
      put_id(id, &posting);
      add_key_with(posting);
    }
  }
  return keys;
}

bool lists_terms(const IndexDefinition& index) { return analysis_of(index).revision != kFirstAnalyzerRevision; }

std::string_view summed_part(std::string_view key) {
  return key.starts_with(kDocumentTag) ? key.substr(0, kDocumentKeyBytes) : std::string_view();
}

std::string summed_document(uint8_t field, uint64_t id) { return key_of_document(kDocumentTag, field, id); }

bool is_packed(const IndexDefinition& index) { return analysis_of(index).revision >= kFirstPackedRevision; }

uint64_t TermPostings::count() const {
  uint64_t count = loose.size();
  for (const VisibleBlock& block : blocks)
    count += block.postings.count() - (block.hidden.any() ? block.hidden.count() : 0);
  return count;
}

TermPostings PostingSource::term_postings(uint8_t field, std::string_view term) const {
  TermPostings out;
  postings(field, term, false, [&](const FulltextPosting& p) {
    WorkMeter::steps(1);
    out.loose.push_back({p.id, p.frequency, p.length});
    return true;
  });
  return out;
}

uint64_t PostingSource::document_frequency(uint8_t field, std::string_view term) const {
  return term_postings(field, term).count();
}

void PostingSource::postings_among(uint8_t field, std::string_view term, std::span<const uint64_t> ids,
                                   PostingVisitor visit) const {
  size_t place = 0;
  postings(field, term, true, [&](const FulltextPosting& posting) {
    WorkMeter::steps(1);
    while (place < ids.size() && ids[place] < posting.id) ++place;
    if (place < ids.size() && ids[place] == posting.id) visit(place, posting);
    return place < ids.size();
  });
}

void PostingSource::documents_with(uint8_t field, std::string_view from,
                                   const std::function<Choice(std::string_view)>& choose,
                                   const std::function<void(uint64_t)>& visit) const {
  terms(field, from, [&](std::string_view term) {
    const Choice choice = choose(term);
    if (choice == Choice::kTake)
      postings(field, term, false, [&](const FulltextPosting& p) { return visit(p.id), true; });
    return choice != Choice::kStop;
  });
}

std::unique_ptr<FulltextReader> FulltextReader::open(const GraphView& view, const IndexDefinition& index) {
  if (is_packed(index)) return std::make_unique<PackedTextReader>(view, index);
  return std::make_unique<TreeTextReader>(view, index);
}

FulltextReader::FulltextReader(const GraphView& view, const IndexDefinition& index)
    : view_(view),
      table_(index_table(view.meta().generation, index.id)),
      restriction_(view.restriction()),
      entity_(index.entity),
      keys_(index.keys) {
  view.record_index_read(index.id);
  if (restriction_ != nullptr && restriction_->sees_all_of(index)) restriction_ = nullptr;
}

bool FulltextReader::is_shown(uint8_t field, uint64_t id) const {
  WorkMeter::steps(1);
  return restriction_->sees_property(entity_, id, keys_[field]);
}

FulltextStatistics FulltextReader::statistics(uint8_t field) const {
  if (!is_restricted()) return stored_statistics(field);
  FulltextStatistics out;
  stored_documents(field, [&](uint64_t id, uint64_t words) {
    if (words > 0 && sees(field, id)) {
      ++out.documents;
      out.words += words;
    }
    return true;
  });
  return out;
}

void FulltextReader::documents(uint8_t field, const std::function<bool(uint64_t)>& visit) const {
  stored_documents(field, [&](uint64_t id, uint64_t) { return !sees(field, id) || visit(id); });
}

FulltextStatistics TreeTextReader::stored_statistics(uint8_t field) const {
  FulltextStatistics out;
  storage::PageView page = pages().page(table(), kStatisticsPage);
  if (page.size() >= (size_t{field} + 1) * sizeof(out))
    std::memcpy(&out, page.data() + field * sizeof(out), sizeof(out));
  return out;
}

void TreeTextReader::postings(uint8_t field, std::string_view term, bool positions,
                              const std::function<bool(const FulltextPosting&)>& visit) const {
  std::string prefix = posting_key_prefix(field, term);
  TreeCursor at = cursor();
  FulltextPosting posting;
  for (bool more = at.seek(prefix); more && at.key().starts_with(prefix); more = at.next()) {
    std::string_view rest = at.key().substr(prefix.size());
    posting.id = get_id(rest);
    if (!sees(field, posting.id)) continue;
    ByteReader in(rest.substr(std::min<size_t>(8, rest.size())));
    posting.frequency = static_cast<uint32_t>(in.varint());
    posting.length = static_cast<uint32_t>(in.varint());
    posting.positions.clear();
    for (uint32_t last = 0; positions && in.ok() && !in.done();)
      posting.positions.push_back(last += static_cast<uint32_t>(in.varint()));
    if (!visit(posting)) return;
  }
}

void TreeTextReader::stored_documents(uint8_t field, const std::function<bool(uint64_t, uint64_t)>& visit) const {
  std::string prefix = document_key_prefix(field);
  TreeCursor at = cursor();
  for (bool more = at.seek(prefix); more && at.key().starts_with(prefix); more = at.next()) {
    const std::string_view rest = at.key().substr(prefix.size());
    if (!visit(get_id(rest), ByteReader(rest.substr(std::min<size_t>(8, rest.size()))).varint())) return;
  }
}

bool TreeTextReader::occurs(uint8_t field, std::string_view term) const {
  if (!is_restricted()) return true;
  bool found = false;
  postings(field, term, false, [&](const FulltextPosting&) {
    found = true;
    return false;
  });
  return found;
}

void TreeTextReader::terms(uint8_t field, std::string_view from,
                           const std::function<bool(std::string_view)>& visit) const {
  std::string head = posting_key_prefix(field, "");
  head.resize(2);
  std::string key = posting_key_prefix(field, from);
  key.resize(key.size() - 2);  // without the terminator: the term itself and all terms it is a prefix of
  TreeCursor at = cursor();
  for (bool more = at.seek(key); more && at.key().starts_with(head);) {
    size_t taken;
    std::string term = get_term(at.key().substr(2), &taken);
    if (occurs(field, term) && !visit(term)) return;
    key.assign(at.key().substr(0, 2 + taken));
    key.back() = 2;  // after all postings of the term
    more = at.seek(key);
  }
}

}  // namespace graft::graph
