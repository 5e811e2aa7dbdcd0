#pragma once

// Tells each source of a command line what the other sources imply about its columns.

#include "tables/source_reader.h"

namespace graft::tools {

// Call this for relationships once the columns of all nodes, and the source's start_nodes and end_nodes, are known.
void note_related_sources(env::FileSystem& files, const std::vector<ImportSource>& all, ImportSource* relationships);

// Makes a column such as shelf_id the id of the nodes Shelf, if another file's relationships have a column of that
// name.
Status prefer_referenced_id(SourceReader& reader, const std::vector<ImportSource>& all, ImportSource* nodes);

}  // namespace graft::tools
