#include "tools/export/nesting_option.h"

#include "graph/value/cypher_text.h"
#include "tables/answer_parts.h"

namespace graft::tools {

std::optional<NestingOption> read_nesting_option(Client& client) {
  const auto names = client.rows_with_retries("CALL db.info() YIELD name", {});
  if (!names.ok() || names->empty()) return std::nullopt;
  const std::string name = graph::cypher_name(text_of(names->front()[0]));
  const auto rows =
      client.rows_with_retries("SHOW DATABASE " + name + " YIELD options RETURN options.nestedProperties", {});
  if (!rows.ok() || rows->empty()) return std::nullopt;
  return NestingOption{name, text_of(rows->front()[0]) == "ON"};
}

}  // namespace graft::tools
