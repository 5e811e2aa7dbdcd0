#include "graph/read/number_reader.h"

#include <algorithm>

#include "base/work_meter.h"
#include "graph/pages/column.h"
#include "graph/read/restricted_reads.h"

namespace graft::graph {
namespace {

// ColumnReader::prefetch() leaves the long values of consecutive ids to the processor, which notices a run only if the
// values are read in full. Here only their first bytes are.
void prefetch_tags(const storage::TableReader& long_values, std::span<const uint64_t> ids) {
  for (size_t i = 1; i < std::min(ids.size(), ColumnReader::kPrefetchIds); ++i) {
    if (ids[i] == ids[i - 1] + 1) long_values.fetch(long_values.entry(ids[i]));
  }
}

}  // namespace

bool read_numbers(const GraphView& view, EntityKind kind, PropertyKeyId key, std::span<const uint64_t> ids,
                  std::vector<NumberArray>* out) {
  if (key >= kMaxPropertyKeys) return false;
  view.record_property_reads(kind, ids, key);
  const RestrictedReads* const restriction = view.restriction();
  ColumnReader column(view.reader(), view.meta().generation, kind, key);
  const storage::TableReader long_values = view.reader().table(long_value_table(view.meta().generation, kind, key));
  out->clear();
  out->reserve(ids.size());
  for (size_t i = 0; i < ids.size(); ++i) {
    if (i % ColumnReader::kPrefetchIds == 0) {
      WorkMeter::steps(ColumnReader::kPrefetchIds);
      column.prefetch(ids.subspan(i));
      prefetch_tags(long_values, ids.subspan(i));
    }
    const bool is_visible = ids[i] <= kMaxEntityId && (!restriction || restriction->sees_property(kind, ids[i], key));
    const StoredValue value = is_visible ? column.stored(ids[i]) : StoredValue();
    if (out->emplace_back(value.numbers()).empty() && !value.empty()) return false;
  }
  return true;
}

}  // namespace graft::graph
