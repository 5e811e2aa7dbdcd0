#pragma once

#include <string>

#include "tools/import/import_journal.h"

namespace graft::tools {

// Gives all commits of an online import the same metadata, so that one call of db.undo.commits can undo the import.
class ImportTag {
 public:
  // Tags the later transactions of the journal's client. An import that is continued keeps the tag of its first run.
  static Result<ImportTag> attach(ImportJournal& journal);

  // Both return whole lines, or an empty text if the user may not ask the database about its history.
  std::string how_to_undo() const;
  // For the end of the import. Also checks that the history still has the import's first commit.
  std::string report(Client& client, const Status& outcome) const;

 private:
  std::string selection_;  // the argument of db.undo.commits, in Cypher
  int64_t after_ = 0;      // the last commit before the import
};

}  // namespace graft::tools
