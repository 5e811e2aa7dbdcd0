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
}

}  // namespace graft::tools
