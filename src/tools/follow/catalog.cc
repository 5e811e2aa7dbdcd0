#include "tools/follow/catalog.h"

#include <absl/strings/str_split.h>

#include "env/posix/terminal.h"
#include "tools/relational/postgres_schema.h"
#include "tools/relational/sql_tables.h"

namespace graft::tools::follow {
namespace {

constexpr const char* kUserTables = R"(
    WITH tables AS (
      SELECT c.*, coalesce(pg_partition_root(c.oid)::oid, c.oid) AS root, format('%I.%I', nspname, relname) AS name
      FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
      WHERE relkind IN ('r', 'p', 'f') AND nspname !~ '^pg_' AND nspname <> 'information_schema'))";

// A catalog row's xmin also reveals a change that leaves the definition as it was, such as ALTER COLUMN ... USING.
// Enums and composite types can be nested anywhere, so they count for each table that has a user-defined type.
constexpr const char* kFingerprints = R"({0}
    SELECT root, hashtextextended(string_agg(concat_ws('|', t.oid, name, relpersistence,
      (SELECT concat(string_agg(attnum || ':' || a.xmin, ',' ORDER BY attnum), CASE WHEN max(atttypid) >= 16384 THEN
          concat((SELECT sum(hashtextextended(oid || ':' || enumlabel, 0)) FROM pg_enum),
                 (SELECT sum(m.xmin::text::bigint) FROM pg_class c JOIN pg_attribute m ON m.attrelid = c.oid
                  WHERE c.relkind = 'c')) END)
       FROM pg_attribute a WHERE attrelid = t.oid AND attnum > 0),
      (SELECT sum(xmin::text::bigint) FROM pg_inherits WHERE inhrelid = t.oid),
      (SELECT sum(xmin::text::bigint) FROM pg_constraint WHERE conrelid = t.oid AND contype IN ('p', 'u', 'f')),
      (SELECT concat(p.xmin, ':', r.oid) FROM pg_publication p
       LEFT JOIN pg_publication_rel r ON (prrelid, prpubid) = (t.oid, p.oid) WHERE pubname = '{1}')
    ), ';' ORDER BY t.oid), 0), hashtextextended(string_agg(concat_ws('|',
      relreplident, relrowsecurity, relforcerowsecurity, relowner, relacl,
      (SELECT sum(xmin::text::bigint) FROM pg_index WHERE indrelid = t.oid AND indisunique AND indisvalid)
    ), ';' ORDER BY t.oid), 0)
    FROM tables t GROUP BY root)";

constexpr const char* kStamp = R"(
    SELECT sum(hashtextextended(xmin::text, 0)), txid_current_snapshot(),
      current_setting('synchronous_standby_names')
        ILIKE ANY (ARRAY['%*%', '%' || current_setting('application_name') || '%'])
    FROM (SELECT xmin FROM pg_class WHERE oid >= 16384 AND relpersistence <> 't'
          UNION ALL SELECT xmin FROM pg_constraint WHERE contype = 'f' UNION ALL SELECT xmin FROM pg_namespace
          UNION ALL SELECT xmin FROM pg_enum UNION ALL SELECT xmin FROM pg_publication_rel) c)";

constexpr const char* kRoots = R"({}
    SELECT t.oid, name, row_security_active(t.oid),
      relkind = 'p' AND current_setting('server_version_num')::int >= 130000
        AND EXISTS (SELECT FROM pg_index WHERE indrelid = t.oid AND indisprimary AND indimmediate), attname,
      (t.oid, attname) IN (SELECT pg_partition_root(partrelid)::oid, k.attname FROM pg_partitioned_table
                           JOIN pg_attribute k ON k.attrelid = partrelid AND k.attnum = ANY (partattrs::int2[]))
    FROM tables t LEFT JOIN pg_attribute ON attrelid = t.oid AND attnum > 0 AND NOT attisdropped
      AND has_column_privilege(t.oid, attnum, 'SELECT') AND has_schema_privilege(relnamespace, 'USAGE')
    WHERE root = t.oid)";

constexpr const char* kLeaves = R"({0}
    SELECT root, t.oid, name, relkind = 'r' AND relpersistence = 'p',
      name IN (SELECT format('%I.%I', schemaname, tablename) FROM pg_publication_tables WHERE pubname = '{1}'),
      pg_has_role(relowner, 'USAGE') AND coalesce(
        (SELECT pg_has_role(pubowner, 'USAGE') FROM pg_publication WHERE pubname = '{1}'),
        has_database_privilege(current_database(), 'CREATE')), attname
    FROM tables t LEFT JOIN pg_index ON indrelid = t.oid AND indisvalid AND indimmediate
        AND CASE relreplident WHEN 'd' THEN indisprimary WHEN 'i' THEN indisreplident END
      LEFT JOIN pg_attribute ON attrelid = t.oid AND attnum > 0 AND NOT attisdropped
        AND (relreplident = 'f' OR attnum = ANY ((indkey::int2[])[0:indnkeyatts - 1]))
    WHERE relkind <> 'p' ORDER BY t.oid)";

// The JSON form gives null for the columns that an older version lacks.
constexpr const char* kPublicationIsComplete = R"(
    SELECT pubinsert AND pubupdate AND pubdelete AND pubtruncate AND NOT to_jsonb(p) @> '{{"pubviaroot": true}}'
      AND NOT EXISTS (SELECT FROM pg_publication_rel r WHERE prpubid = p.oid
                      AND coalesce(to_jsonb(r) ->> 'prqual', to_jsonb(r) ->> 'prattrs') IS NOT NULL)
    FROM pg_publication p WHERE pubname = '{}')";

Status read_replicated_tables(env::SqlConnection& connection, Catalog* catalog) {
  GRAFT_TRY_ASSIGN(const auto roots, query_texts<6>(connection, fmt::format(kRoots, kUserTables)));
  for (const auto& [oid, name, has_row_security, publishes_root, column, partitions] : roots) {
    ReplicatedTable& table = catalog->tables[oid];
    table.sql_name = name;
    table.has_row_security = has_row_security == "t";
    table.publishes_root = publishes_root == "t";
    table.readable.push_back(column);
    if (partitions == "t") table.partition_columns.push_back(column);
  }
  GRAFT_TRY_ASSIGN(const auto rows,
                   query_texts<7>(connection, fmt::format(kLeaves, kUserTables, catalog->publication)));
  for (const auto& [root, oid, name, logged, published, may_publish, column] : rows) {
    std::vector<Leaf>& leaves = catalog->tables[root].leaves;
    if (leaves.empty() || leaves.back().sql_name != name)
      leaves.push_back({static_cast<uint32_t>(canonical_integer(oid).value_or(0)), name, logged == "t",
                        published == "t", may_publish == "t"});
    if (!column.empty()) leaves.back().identity.push_back(column);
  }
  return {};
}

// A snapshot reads "xmin:xmax:running,running". The stream's ids have only 32 bits, and wrap around.
bool sees_all(const std::string& snapshot, const std::vector<uint32_t>& xids) {
  std::vector<uint32_t> ids;
  for (const auto id : absl::StrSplit(snapshot, absl::ByAnyChar(":,"), absl::SkipEmpty()))
    ids.push_back(static_cast<uint32_t>(canonical_integer({id.data(), id.size()}).value_or(0)));
  return std::ranges::all_of(xids, [&](uint32_t xid) {
    return static_cast<int32_t>(xid - ids.at(1)) < 0 && std::find(ids.begin() + 2, ids.end(), xid) == ids.end();
  });
}

}  // namespace

Result<std::string> read_catalog_stamp(env::SqlConnection& connection, const std::vector<uint32_t>& xids) {
  for (int delay_ms = 1;; delay_ms = std::min(2 * delay_ms, 200)) {
    GRAFT_TRY_ASSIGN(const auto rows, query_texts<3>(connection, kStamp));
    const auto& [stamp, snapshot, is_standby] = rows.at(0);
    // If this program counts as a synchronous standby, a commit may become visible only after the graph has it.
    if (is_standby == "t" || sees_all(snapshot, xids)) return stamp;
    env::pause_for(std::chrono::milliseconds(delay_ms));
  }
}

Result<Fingerprints> read_fingerprints(env::SqlConnection& connection, const std::string& publication) {
  GRAFT_TRY_ASSIGN(const auto rows, query_texts<3>(connection, fmt::format(kFingerprints, kUserTables, publication)));
  Fingerprints fingerprints;
  for (const auto& [oid, of_rows, of_access] : rows) fingerprints[oid] = {of_rows, of_access};
  return fingerprints;
}

Result<Catalog> read_catalog(env::SqlConnection& connection, const std::string& publication) {
  Catalog catalog{.publication = publication};
  GRAFT_TRY(begin_postgres_snapshot(connection));
  GRAFT_TRY_ASSIGN(catalog.fingerprints, read_fingerprints(connection, publication));
  GRAFT_TRY_ASSIGN(catalog.schema, read_postgres_schema(connection));
  GRAFT_TRY(read_replicated_tables(connection, &catalog));
  GRAFT_TRY_ASSIGN(const auto schemas, query_texts<2>(connection, "SELECT nspname, oid FROM pg_namespace"));
  for (const auto& [name, oid] : schemas) catalog.schema_oids[name] = oid;
  GRAFT_TRY_ASSIGN(const auto complete, query_texts<1>(connection, fmt::format(kPublicationIsComplete, publication)));
  GRAFT_TRY_ASSIGN(const auto session,
                   query_texts<2>(connection, "SELECT scale(0::money::numeric), quote_ident(current_user)"));
  GRAFT_TRY(connection.execute("COMMIT"));
  catalog.money_scale = static_cast<size_t>(canonical_integer(session.at(0)[0]).value_or(2));
  catalog.user = session[0][1];
  catalog.has_publication = !complete.empty();
  if (catalog.has_publication && complete[0][0] != "t")
    return bad_input(
        "the publication hides changes, because it has options, a row filter or a column list. Run: DROP PUBLICATION "
        "{};",
        publication);
  return catalog;
}

}  // namespace graft::tools::follow
