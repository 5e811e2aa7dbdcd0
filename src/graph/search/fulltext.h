#pragma once

// Full text indexes: read here, written by GraphWriter. From the third revision on (analysis_version.h) their postings
// are packed (packed_text.h). The earlier revisions keep them in a B+tree:
//
//   01 field id                      -> a document has this field    (then its length in words)
//   02 field term 00 01 id           -> a posting                    (then frequency, length of the field, positions)
//   03 field id terms                -> some of the document's terms (each with its length before it)
//
// field: one byte, the property's position in the definition; id: 8 bytes, big-endian; the rest are varints at the end
// of the key, positions as differences. A zero byte in a term is 00 FF. Positions beyond kMaxPositionBytes are omitted,
// and a search for a phrase reads them from the text. Page kStatisticsPage of the index's table has one
// FulltextStatistics per field.
//
// Members may have different libraries, and so derive different terms from a text. Therefore the keys 03 say what has
// to be erased with a document, and the state sums only cover which documents there are. An index of the first revision
// (analysis_version.h) has no keys 03, and all its keys are summed.

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "graph/catalog/catalog.h"
#include "graph/pages/btree.h"
#include "graph/read/view.h"
#include "graph/search/posting_block.h"
#include "graph/search/text_analyzer.h"

namespace graft::graph {

inline constexpr size_t kMaxFulltextFields = 255;
inline constexpr size_t kMaxPositionBytes = 4096;
// Only the keyword analyzer makes longer terms than this. They have no postings, so searches read the texts instead.
inline constexpr size_t kMaxTermBytes = 8177;
// A packed index gives this term to each text that has such a term. It is not UTF-8, and sorts behind all other terms.
inline constexpr std::string_view kLongTermMark = "\xff";
inline constexpr storage::PageNo kStatisticsPage = storage::PageNo{1} << 40;

struct FulltextStatistics {  // of one field
  uint64_t documents = 0;    // with at least one word
  uint64_t words = 0;        // in all of them
};

struct FulltextPosting {
  uint64_t id = 0;
  uint32_t frequency = 0;
  uint32_t length = 0;  // words of the field
  std::vector<uint32_t> positions;
};

// The postings of a term in one field. No entity has two.
struct TermPostings {
  struct Loose {
    uint64_t id;
    uint32_t frequency, length;
  };
  uint64_t count() const;

  std::vector<VisibleBlock> blocks;  // in order of their first ids; they may overlap
  std::vector<Loose> loose;          // the others, in order of ids
};

bool is_packed(const IndexDefinition& index);

std::string document_key_prefix(uint8_t field);
std::string posting_key_prefix(uint8_t field, std::string_view term);
// All keys of one document's field.
std::vector<std::string> fulltext_keys(uint8_t field, uint64_t id, const IndexDefinition& index, const Value& value,
                                       uint32_t* length);
// The same, as they are stored in the index's table. Only where lists_terms().
std::vector<std::string> stored_fulltext_keys(const storage::PageReader& reader, storage::TableId table, uint8_t field,
                                              uint64_t id, uint32_t* length);
bool lists_terms(const IndexDefinition& index);
// What the state sums cover of a key where lists_terms(); empty: nothing.
std::string_view summed_part(std::string_view key);
std::string summed_document(uint8_t field, uint64_t id);  // the same for a text of a packed index

void for_each_token(const TextAnalyzer& analyzer, const Value& text, TokenVisitor visit);
std::vector<TextToken> tokens_of(const TextAnalyzer& analyzer, const Value& text);
bool is_text(const Value& value);  // a string, or a list of strings

// What a search reads.
class PostingSource {
 public:
  virtual ~PostingSource() = default;
  virtual FulltextStatistics statistics(uint8_t field) const = 0;
  virtual TermPostings term_postings(uint8_t field, std::string_view term) const;
  virtual uint64_t document_frequency(uint8_t field, std::string_view term) const;
  // Visits the term's postings, with positions, of those entities that are in `ids`. The ids must be ascending; the
  // postings come in any order.
  using PostingVisitor = absl::FunctionRef<void(size_t place_in_ids, const FulltextPosting&)>;
  virtual void postings_among(uint8_t field, std::string_view term, std::span<const uint64_t> ids,
                              PostingVisitor visit) const;
  // These two in order of ids, until visit returns false.
  virtual void postings(uint8_t field, std::string_view term, bool positions,
                        const std::function<bool(const FulltextPosting&)>& visit) const = 0;
  virtual void documents(uint8_t field, const std::function<bool(uint64_t id)>& visit) const = 0;
  // Distinct terms >= from, ascending, until visit returns false.
  virtual void terms(uint8_t field, std::string_view from,
                     const std::function<bool(std::string_view term)>& visit) const = 0;
  // Visits the entities with the terms >= from that are taken, in no order and with repeats. Terms come in order.
  enum class Choice : uint8_t { kTake, kSkip, kStop };
  virtual void documents_with(uint8_t field, std::string_view from,
                              const std::function<Choice(std::string_view)>& choose,
                              const std::function<void(uint64_t id)>& visit) const;
};

// The postings of a version, or of a transaction's fork, as far as the view shows the text behind them; statistics
// likewise. Valid as long as the view; in a transaction until its next write.
class FulltextReader : public PostingSource {
 public:
  // Records in the view's read set that the whole index was read.
  static std::unique_ptr<FulltextReader> open(const GraphView& view, const IndexDefinition& index);

  FulltextStatistics statistics(uint8_t field) const final;
  void documents(uint8_t field, const std::function<bool(uint64_t id)>& visit) const final;

 protected:
  FulltextReader(const GraphView& view, const IndexDefinition& index);

  storage::PageReader pages() const { return view_.reader(); }
  storage::TableId table() const { return table_; }
  bool is_restricted() const { return restriction_ != nullptr; }
  bool sees(uint8_t field, uint64_t id) const { return !is_restricted() || is_shown(field, id); }

 private:
  // These two include hidden texts.
  virtual FulltextStatistics stored_statistics(uint8_t field) const = 0;
  virtual void stored_documents(uint8_t field, const std::function<bool(uint64_t id, uint64_t words)>& visit) const = 0;
  bool is_shown(uint8_t field, uint64_t id) const;

  const GraphView& view_;
  storage::TableId table_;
  const RestrictedReads* restriction_;  // null: nothing in the index is hidden
  EntityKind entity_;
  std::vector<PropertyKeyId> keys_;
};

}  // namespace graft::graph
