#pragma once

// The tree of a text or point index is sorted by value, which does not help to find substrings or areas. From format 5
// on, such an index also holds search terms, as packed postings (packed_text.h) in the same table:
//
//   a string  one n-gram for each character: the next kGramBytes bytes of the string, to which kEndOfText is appended
//   a point   one term: its SRID and its position on the Z-order curve
//
// term_search.h reads the terms. docs/internals/adr/0030-search-terms.md gives the reasons.

#include <cstdint>
#include <string>
#include <string_view>

#include "graph/catalog/catalog.h"
#include "graph/search/packed_text.h"
#include "graph/search/z_order.h"

namespace graft::graph {

inline constexpr size_t kGramBytes = 6;
inline constexpr char kEndOfText = '\xff';  // UTF-8 never contains this byte
// A longer string has only kLongTextTerm, which sorts before all n-grams. Every search checks such strings.
inline constexpr size_t kMaxBytesWithGrams = 32 << 10;
inline constexpr std::string_view kLongTextTerm{"\0", 1};

// The state is stored in the index's definition.
enum class SearchTerms : uint8_t {
  kAbsent,
  kBackfilling,  // an online index has the terms of the entities below its index_progress()
  kComplete,
};
SearchTerms search_terms_of(const IndexDefinition& index);
void set_search_terms(SearchTerms state, IndexDefinition* index);

inline bool takes_search_terms(const IndexDefinition& index) {
  return index.kind == IndexKind::kText || index.kind == IndexKind::kPoint;
}
// Whether the index is online, lacks some search terms, and may get them in the cluster's present format.
bool needs_backfill(const GraphView& view, const IndexDefinition& index);

// The pages of one field of a full-text index, or of the search terms of a text or point index.
FieldPages posting_pages(const storage::PageReader& reader, storage::TableId table, const IndexDefinition& index,
                         uint8_t field = 0);

// The value must be a string or a point.
void for_each_search_term(const Value& value, TokenVisitor visit);
inline bool starts_character(char byte) { return (static_cast<uint8_t>(byte) & 0xc0) != 0x80; }
std::string point_term(uint32_t srid, ZCode code);
ZCode code_in_term(std::string_view term);

}  // namespace graft::graph
