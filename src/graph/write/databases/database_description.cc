#include "graph/write/databases/database_description.h"

#include <algorithm>
#include <utility>

#include <absl/strings/escaping.h>

#include "graph/catalog/stored_statement.h"
#include "graph/history/commit_header.h"
#include "graph/write/maintenance/expiry.h"

namespace graft::graph {

DatabaseDescription::DatabaseDescription(DatabaseOptions options, std::shared_ptr<const CatalogData> catalog,
                                         Denials denials, std::string source)
    : options(std::move(options)),
      catalog(std::move(catalog)),
      denials(std::move(denials)),
      source(std::move(source)) {}

DatabaseDescription DatabaseDescription::of_copy(const GraphView& content, DatabaseOptions options, Denials denials,
                                                 std::string source) {
  pause_expiry(content, &options);
  const HistoryOptions history = history_options(options);
  const bool has_after_trigger =
      std::ranges::any_of(content.catalog_data().stored_statements(), [](const StoredStatementPtr& statement) {
        return statement->occasion == StoredStatement::Occasion::kAfterCommit;
      });
  if (has_after_trigger && history.keeps_records() && history.capture == Enrichment::kOff)
    options.enrichment = Enrichment::kDiff;
  return {std::move(options), std::make_shared<const CatalogData>(content.catalog_data()), std::move(denials),
          std::move(source)};
}

std::string DatabaseDescription::denials_text() const { return absl::Base64Escape(encode_denials(denials)); }

bool DatabaseDescription::set_denials_from_text(std::string_view text) {
  std::string bytes;
  std::optional<Denials> decoded =
      absl::Base64Unescape(std::string(text), &bytes) ? decode_denials(bytes) : std::nullopt;
  if (!decoded) return false;
  denials = std::move(*decoded);
  for (Denial& denial : denials) denial.privilege.immutable = false;
  return true;
}

}  // namespace graft::graph
