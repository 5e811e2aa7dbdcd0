#pragma once

// What travels with the data of a database: into a copy, a restored or undropped database, an export, and an import.
// open_database() (database_changes.h) takes a description, and the constructor takes every part. So no route can open
// a database without saying what becomes of each part.

#include <memory>
#include <string>

#include "graph/access/database_records.h"
#include "graph/access/denials.h"
#include "graph/catalog/catalog_data.h"

namespace graft::graph {

struct DatabaseDescription {
  DatabaseDescription(DatabaseOptions options, std::shared_ptr<const CatalogData> catalog, Denials denials,
                      std::string source);

  static DatabaseDescription data_alone() { return {{}, nullptr, {}, ""}; }
  // Describes a database that gets `content`, and that a user may want to inspect before anything changes it. Its
  // expiry is paused, and its `after` triggers get the commits from now on once they are resumed. Set the options that
  // a user has named afterwards, so that they take effect.
  static DatabaseDescription of_copy(const GraphView& content, DatabaseOptions options, Denials denials,
                                     std::string source);

  // The text in which tools pass denials on: empty if there are none. set_denials_from_text() returns false if the text
  // is malformed. It makes immutable denials ordinary ones, because no user may add an immutable privilege.
  std::string denials_text() const;
  bool set_denials_from_text(std::string_view text);

  DatabaseOptions options;
  std::shared_ptr<const CatalogData> catalog;  // the schema, triggers, jobs and named routines; null if there is none
  Denials denials;
  std::string source;  // the name of the database that the denials come from; empty if that is in another cluster
};

}  // namespace graft::graph
