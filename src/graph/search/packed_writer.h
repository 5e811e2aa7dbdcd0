#pragma once

#include <cstdint>

#include "graph/search/packed_text.h"
#include "storage/store.h"

namespace graft::graph {

// Adds or removes one text of a field with packed postings. Beyond work in proportion to the text, that may invert the
// tail and do a step of merging: see PackedTextLimits.
class PackedTextWriter {
 public:
  PackedTextWriter(storage::Fork& fork, storage::TableId table, const IndexDefinition& index, uint8_t field);

  bool add(uint64_t id, const Value& text);  // false: the entity has one already
  bool remove(uint64_t id);                  // false: it has none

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
