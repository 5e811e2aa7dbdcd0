#pragma once

// The parts that the readers of SQLite and PostgreSQL share.

#include <array>

#include "tables/bad_input.h"
#include "tools/relational/sql_rows.h"
#include "tools/relational/table_set.h"

namespace graft::tools {

// Quotes an identifier, or with a single quote a string.
std::string sql_quoted(std::string_view text, char quote = '"');

// Returns the expression that selects a column of the table with that alias.
std::string selected_column(const std::string& alias, const RelationalColumn& column);
SqlField mapped_field(const MappedTable& mapped, const RelationalColumn& column, bool is_key);
// Whether the converted values of a foreign key are identical exactly if the database takes them as equal.
bool is_comparable_in_graph(const ForeignKey& key, const RelationalTable& child, const MappedTable& mapped_child,
                            const RelationalTable& parent, const MappedTable& mapped_parent);

// Runs a query with a small result of N columns. Integers become text, and null becomes the empty text.
template <size_t N>
Result<std::vector<std::array<std::string, N>>> query_texts(env::SqlConnection& connection, const std::string& select) {
  GRAFT_TRY_ASSIGN(const auto cursor, connection.query(select));
  std::vector<std::array<std::string, N>> rows;
  for (std::vector<env::SqlCell> cells;;) {
    GRAFT_TRY_ASSIGN(const bool more, cursor->next(&cells));
    if (!more) return rows;
    if (cells.size() != N) return bad_input("the database sent {} columns instead of {}", cells.size(), N);
    std::ranges::transform(cells, rows.emplace_back().begin(), [](const env::SqlCell& cell) {
      return cell.kind == env::SqlCell::Kind::kInteger ? std::to_string(cell.integer) : std::string(cell.text);
    });
  }
}

// The connection must be in the transaction that has read the schema.
std::unique_ptr<TableSet> make_sql_tables(std::shared_ptr<env::SqlConnection> connection, SqlDialect dialect,
                                          RelationalSchema schema);

}  // namespace graft::tools
