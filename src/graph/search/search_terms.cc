#include "graph/search/search_terms.h"

#include "graph/read/stored_format.h"

namespace graft::graph {
namespace {

constexpr storage::PageNo kFirstSearchTermPage = storage::PageNo{1} << 44;  // far above the pages of any tree
constexpr size_t kSridBytes = 2;

}  // namespace

// The state is one byte behind the encoded options. kAbsent has no byte.
SearchTerms search_terms_of(const IndexDefinition& index) {
  std::string_view rest = index.options;
  Value options;
  if (!takes_search_terms(index) || rest.empty() || !decode_value(&rest, &options) || rest.size() != 1)
    return SearchTerms::kAbsent;
  return rest[0] == static_cast<char>(SearchTerms::kComplete) ? SearchTerms::kComplete : SearchTerms::kBackfilling;
}

void set_search_terms(SearchTerms state, IndexDefinition* index) {
  if (search_terms_of(*index) != SearchTerms::kAbsent) index->options.pop_back();
  if (state == SearchTerms::kAbsent) return;
  if (index->options.empty()) encode_value(Value(), &index->options);
  index->options.push_back(static_cast<char>(state));
}

bool needs_backfill(const GraphView& view, const IndexDefinition& index) {
  return takes_search_terms(index) && index.state == IndexState::kOnline &&
         search_terms_of(index) != SearchTerms::kComplete && may_write_format(view, kFormatWithSearchTerms);
}

FieldPages posting_pages(const storage::PageReader& reader, storage::TableId table, const IndexDefinition& index,
                         uint8_t field) {
  return {reader, table, field, static_cast<uint8_t>(index.keys.size()),
          takes_search_terms(index) ? kFirstSearchTermPage : 0};
}

void for_each_search_term(const Value& value, TokenVisitor visit) {
  if (value.type() == ValueType::kPoint) return visit(point_term(value.as_point().srid, z_code(value.as_point())), 0);
  if (value.as_string().size() > kMaxBytesWithGrams) return visit(kLongTextTerm, 0);
  const std::string text = std::string(value.as_string()) + kEndOfText;
  for (size_t at = 0; at + 1 < text.size(); ++at)
    if (starts_character(text[at])) visit(std::string_view(text).substr(at, kGramBytes), 0);
}

std::string point_term(uint32_t srid, ZCode code) {
  std::string term(kSridBytes + sizeof(code), '\0');
  term[0] = static_cast<char>(srid >> 8);
  term[1] = static_cast<char>(srid);
  for (size_t at = term.size(); at-- > kSridBytes; code >>= 8) term[at] = static_cast<char>(code);
  return term;
}

ZCode code_in_term(std::string_view term) {
  ZCode code = 0;
  for (const char byte : term.substr(kSridBytes)) code = code << 8 | static_cast<uint8_t>(byte);
  return code;
}

}  // namespace graft::graph
