#pragma once

// Adds and removes the definitions of a transaction's catalog, and logs how to undo each edit. An edit costs in
// proportion to its definition: the catalog is copied at most once for a commit, which the history needs.

#include "graph/read/read_set.h"
#include "graph/write/undo_log.h"
#include "graph/write/write_mode.h"
#include "graph/write/writer.h"

namespace graft::graph {

class CatalogEditor {
 public:
  CatalogEditor(GraphWriter& writer, UndoLog& undo, WriteSet& terms, const WriteMode& mode)
      : writer_(writer), undo_(undo), terms_(terms), mode_(mode) {}

  void add(CatalogEntry entry);     // its key must be free
  void remove(CatalogEntry entry);  // as the catalog has it
  void replace(CatalogEntry old, CatalogEntry changed) {
    remove(std::move(old));
    add(std::move(changed));
  }

  void undo(const UndoRecord& record);  // of the kind kCatalogEdit

 private:
  void remember(const CatalogEntry& entry, bool is_added);

  GraphWriter& writer_;
  UndoLog& undo_;
  WriteSet& terms_;
  const WriteMode& mode_;
};

}  // namespace graft::graph
