#pragma once

// From ImportSource::header to ImportSource::columns. Errors do not name the file.

#include "tables/source.h"

namespace graft::tools {

// Neo4j's forms, or plain names, which all become properties; it needs the sample.
Status columns_from_header(ImportSource* source);
// Call this once the columns of a plain header have their roles.
Status check_source_columns(const ImportSource& source);
// TuGraph's column names, by the typed schemas of the catalog.
Status columns_from_schema(ImportSource* source, const graph::Catalog& catalog);

// Fails if an option names a column that none of the files has.
Status check_named_columns(const std::vector<ImportSource>& sources);

// The columns as a header would declare them, with the label and the key to which each end or foreign key refers.
std::string describe_columns(const ImportSource& source);

}  // namespace graft::tools
