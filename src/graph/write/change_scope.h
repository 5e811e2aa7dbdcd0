#pragma once

// The kinds of data that some changes concern. They are given by names, so that the read privileges of any user can
// judge them on any thread, also after the changes have been rolled back.

#include <string>
#include <vector>

#include "graph/read/read_access.h"
#include "graph/write/undo_log.h"

namespace graft::graph {

class GraphWriter;

class ChangeScope {
 public:
  // Of the changes from `since` on. `writer` has made them.
  ChangeScope(const GraphWriter& writer, const UndoLog& log, UndoLog::Position since);

  // Whether the changes leave all data as it is that a user with this access sees.
  bool is_hidden_from(const ReadAccess& access) const;

 private:
  using Names = std::vector<std::string>;
  struct Item {
    EntityKind kind = EntityKind::kNode;
    Names labels_or_type;
    std::string key;          // empty: the entity itself has changed
    std::vector<Names> ends;  // the labels of a relationship's nodes
  };

  std::vector<Item> items_;
  bool has_other_changes_ = false;  // such as those of the schema, which count as visible to everybody
};

}  // namespace graft::graph
