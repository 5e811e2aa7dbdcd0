#pragma once

// Reads the values of keys and references ahead of an import, to count what a link would find. For one thread.

#include "tables/id_space.h"
#include "tools/relational/table_links.h"
#include "tools/relational/table_set.h"

namespace graft::tools {

// The values of a column that may be a key. They are forgotten as soon as one repeats.
struct KeyValues {
  IdSpace rows;
  KeyFacts facts;

  void add(const graph::Value& key, graph::NodeId row);
  void look_up(const graph::Value& reference, LinkCounts* counts) const;  // a list counts as its items
};

// Passes each row's values of these columns, in the form in which the import compares them.
Status scan_columns(env::FileSystem& files, ImportSource source, const std::vector<size_t>& places,
                    const std::function<void(const graph::List&)>& use);

// Completes the survey from the tables' rows. It reads each table at most twice.
Status survey_tables(env::FileSystem& files, const TableSet& tables, LinkSurvey* survey);

}  // namespace graft::tools
