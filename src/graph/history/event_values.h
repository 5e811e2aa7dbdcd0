#pragma once

// Converts parts of the history to Cypher values, replacing token ids with names.

#include <string>

#include "graph/history/event.h"

namespace graft::graph {

Value time_value(uint64_t time_us);                // a zoned datetime in UTC
Value metadata_value(const CommitAuthor& author);  // a map
Value labels_value(const Catalog& catalog, const std::vector<LabelId>& labels);
Value properties_value(const Catalog& catalog, const PropertyList& properties);  // without the nulls
std::string element_id_of(const GraphView& view, EntityRef entity);

// Returns `labels` without `removed` and with `added`, sorted. `removed` and `added` must be sorted.
std::vector<LabelId> changed_labels(std::vector<LabelId> labels, const std::vector<LabelId>& removed,
                                    const std::vector<LabelId>& added);

// Builds the `event` column of db.cdc.query in Neo4j's format. `mode` is the mode in which the event was decoded, and
// must not be kOff.
Value event_value(const GraphView& view, const Event& event, Enrichment mode);

}  // namespace graft::graph
