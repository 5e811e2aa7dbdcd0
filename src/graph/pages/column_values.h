#pragma once

#include <string>
#include <utility>
#include <vector>

#include "graph/value/value.h"
#include "storage/store.h"

namespace graft::graph {

// Entity ids of one column page, each with its value. At least one; no nulls.
using ColumnValues = std::vector<std::pair<uint64_t, Value>>;

struct EncodedCell {
  uint32_t slot;
  std::string encoded;  // empty: a long value that is already in its page
};

// The newest forms of values that the cluster's format allows.
enum class ValueForms : uint8_t { kPlain, kPackedLists /* encode_stored() */, kDateTimeWords, kCompactTexts };

// Writes a plain column page (column.h) that does not exist yet, with the values and the cells of other slots.
void write_column_page(storage::Fork& fork, uint32_t generation, EntityKind kind, PropertyKeyId key,
                       const ColumnValues& values, const std::vector<EncodedCell>& cells, ValueForms forms);

// A column page that is left with no more values than this gives them to the sparse page.
inline constexpr uint32_t kFewValues = 16;

enum class ColumnChange : uint8_t {
  kSmall,
  kLoosened,  // filled up, or written anew in its plain form
  kThinned,   // halved, or left with few values
  kErased,    // it became empty
};

// Sets (or, for null, removes) one value in an existing column page: in place if its form has room for that.
ColumnChange write_column(storage::Fork& fork, uint32_t generation, EntityKind kind, PropertyKeyId key,
                          storage::PageView page, uint64_t id, const Value& value, ValueForms forms);

}  // namespace graft::graph
