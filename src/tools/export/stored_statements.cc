#include "tools/export/stored_statements.h"

#include <fmt/format.h>

#include "base/user_text.h"

namespace graft::tools {

void warn_of_stored_statements(Client& source) {
  constexpr std::pair<const char*, const char*> kListings[] = {{"triggers", "apoc.trigger.list()"},
                                                               {"jobs", "apoc.periodic.list()"},
                                                               {"procedures and functions", "apoc.custom.list()"}};
  if (source.is_tugraph()) return;
  for (const auto& [kind, listing] : kListings) {
    const auto rows = source.rows(fmt::format("CALL {} YIELD name RETURN name", listing));
    if (!rows.ok() || rows->empty()) continue;
    std::string names;
    for (const auto& row : *rows) names += (names.empty() ? "" : ", ") + graph::to_text(row.at(0));
    fmt::print(stderr, "Warning: these {} are left out, so install them again: {}. CALL {} shows them.\n", kind,
               escape_controls(names), listing);
  }
  const auto behind =
      source.rows("CALL apoc.trigger.list() YIELD name, backlog WHERE backlog > 0 RETURN name, backlog");
  if (!behind.ok()) return;  // another product, or a user who may not list triggers
  for (const auto& row : *behind) {
    fmt::print(stderr,
               "Warning: the trigger {} has a backlog of {}, so the data may lack its changes for that many commits.\n",
               escape_controls(graph::to_text(row.at(0))), graph::to_text(row.at(1)));
  }
}

}  // namespace graft::tools
