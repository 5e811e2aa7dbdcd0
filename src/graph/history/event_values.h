#pragma once

// Parts of the history as Cypher values, with names in place of numbers.

#include <string>

#include "graph/history/event.h"

namespace graft::graph {

Value time_value(uint64_t time_us);                // a zoned datetime in UTC
Value metadata_value(const CommitAuthor& author);  // a map
Value labels_value(const Catalog& catalog, const std::vector<LabelId>& labels);
Value properties_value(const Catalog& catalog, const PropertyList& properties);  // without the nulls
std::string element_id_of(const GraphView& view, EntityRef entity);

// The labels of a node that had `labels`, after the event's changes in one direction or the other.
std::vector<LabelId> changed_labels(std::vector<LabelId> labels, const std::vector<LabelId>& removed,
                                    const std::vector<LabelId>& added);

// The column `event` of db.cdc.query, in Neo4j's form. The event was decoded in this mode, which is not kOff.
Value event_value(const GraphView& view, const Event& event, Enrichment mode);

}  // namespace graft::graph
