#pragma once

#include <cstdint>

#include "graph/search/packed_text.h"
#include "storage/store.h"

namespace graft::graph {

// Adds or removes one text of a field with packed postings. Besides work in proportion to the text, a call may turn the
// tail into a segment and do one merge step. PackedTextLimits bounds both.
class PackedTextWriter {
 public:
  PackedTextWriter(storage::Fork& fork, storage::TableId table, const IndexDefinition& index, uint8_t field);

  bool add(uint64_t id, const Value& text);  // returns false if the entity already has a text
  bool remove(uint64_t id);                  // returns false if the entity has no text

 private:
  void invert_tail(std::string_view newest);
  void count(uint32_t length, bool added);
  void finish(uint64_t size);

  storage::Fork& fork_;
  const IndexDefinition& index_;
  const FieldPages pages_;
  TextManifest manifest_;
};

}  // namespace graft::graph
