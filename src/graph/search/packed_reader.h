#pragma once

#include <optional>
#include <vector>

#include "graph/search/fulltext.h"
#include "graph/search/packed_text.h"
#include "graph/search/text_tail.h"

namespace graft::graph {

// Reads an index with packed postings.
class PackedTextReader final : public FulltextReader {
 public:
  PackedTextReader(const GraphView& view, const IndexDefinition& index);

  TermPostings term_postings(uint8_t field, std::string_view term) const override;
  uint64_t document_frequency(uint8_t field, std::string_view term) const override;
  void postings_among(uint8_t field, std::string_view term, std::span<const uint64_t> ids,
                      PostingVisitor visit) const override;
  void postings(uint8_t field, std::string_view term, bool positions,
                const std::function<bool(const FulltextPosting&)>& visit) const override;
  void terms(uint8_t field, std::string_view from,
             const std::function<bool(std::string_view term)>& visit) const override;
  void documents_with(uint8_t field, std::string_view from, const std::function<Choice(std::string_view)>& choose,
                      const std::function<void(uint64_t id)>& visit) const override;

 private:
  struct Field {
    FieldPages pages;
    mutable LivePostings live{pages};
    TextManifest manifest;
    std::vector<TailText> tail;  // the visible texts, in order of ids
  };

  FulltextStatistics stored_statistics(uint8_t field) const override;
  void stored_documents(uint8_t field, const std::function<bool(uint64_t id, uint64_t words)>& visit) const override;
  const Field& field_at(uint8_t field) const;
  std::optional<VisibleBlock> visible_block(const Field& field, const SegmentCursor& cursor) const;
  std::vector<VisibleBlock> blocks_of(const Field& field, std::string_view term) const;

  uint8_t field_count_;
  mutable std::vector<std::optional<Field>> fields_;
};

// Visits the entities that have a text in the field, in ascending order from the id `from`, until visit returns false.
void for_each_packed_document(const FieldPages& pages, uint64_t from,
                              const std::function<bool(uint64_t id, uint64_t words)>& visit);

}  // namespace graft::graph
