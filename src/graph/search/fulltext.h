#pragma once

// Full text indexes: postings in the index's own B+tree, read here, written by GraphWriter.
//
//   01 field id                      -> a document has this field    (then its length in words)
//   02 field term 00 01 id           -> a posting                    (then frequency, length of the field, positions)
//   03 field id terms                -> some of the document's terms (each with its length before it)
//
// field: one byte, the property's position in the definition; id: 8 bytes, big-endian; the rest are varints at the end
// of the key, positions as differences. A zero byte in a term is 00 FF. Positions beyond kMaxPositionBytes are omitted,
// so a phrase is found only among the first ones. Page kStatisticsPage of the index's table has one FulltextStatistics
// per field.
//
// Members may have different libraries, and so derive different terms from a text. Therefore the keys 03 say what has
// to be erased with a document, and the state sums only cover which documents there are. An index of the first revision
// (analysis_version.h) has no keys 03, and all its keys are summed.

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "graph/catalog/catalog.h"
#include "graph/pages/btree.h"
#include "graph/read/view.h"
#include "graph/search/text_analyzer.h"

namespace graft::graph {

inline constexpr size_t kMaxFulltextFields = 255;
inline constexpr size_t kMaxPositionBytes = 4096;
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

std::vector<TextToken> tokens_of(const TextAnalyzer& analyzer, const Value& text);
bool is_text(const Value& value);  // a string, or a list of strings

// What a search reads.
class PostingSource {
 public:
  virtual ~PostingSource() = default;
  virtual FulltextStatistics statistics(uint8_t field) const = 0;
  // Until visit returns false.
  virtual void postings(uint8_t field, std::string_view term, bool positions,
                        const std::function<bool(const FulltextPosting&)>& visit) const = 0;
  virtual void documents(uint8_t field, const std::function<bool(uint64_t id)>& visit) const = 0;
  // Distinct terms >= from, ascending, until visit returns false.
  virtual void terms(uint8_t field, std::string_view from,
                     const std::function<bool(std::string_view term)>& visit) const = 0;
};

// The postings of a version, or of a transaction's fork, as far as the view shows the text behind them; statistics
// likewise. Valid as long as the view; in a transaction until its next write.
class FulltextReader final : public PostingSource {
 public:
  // Records in the view's read set that the whole index was read.
  FulltextReader(const GraphView& view, const IndexDefinition& index);

  FulltextStatistics statistics(uint8_t field) const override;
  // In order of ids.
  void postings(uint8_t field, std::string_view term, bool positions,
                const std::function<bool(const FulltextPosting&)>& visit) const override;
  void documents(uint8_t field, const std::function<bool(uint64_t id)>& visit) const override;
  void terms(uint8_t field, std::string_view from,
             const std::function<bool(std::string_view term)>& visit) const override;

 private:
  TreeCursor cursor() const { return TreeCursor(view_.reader(), table_); }
  bool sees(uint8_t field, uint64_t id) const;
  bool occurs(uint8_t field, std::string_view term) const;  // in a visible text
  void each_document(uint8_t field, const std::function<bool(uint64_t id, uint64_t words)>& visit) const;

  const GraphView& view_;
  storage::TableId table_;
  const RestrictedReads* restriction_;  // null: nothing in the index is hidden
  EntityKind entity_;
  std::vector<PropertyKeyId> keys_;
};

}  // namespace graft::graph
