#include "tools/follow/catalog.h"

#include <absl/strings/str_split.h>

#include <set>

#include "env/posix/terminal.h"
#include "tools/relational/postgres_schema.h"
#include "tools/relational/sql_tables.h"

namespace graft::tools::follow {
namespace {

// PostgreSQL's own functions for partitions and publications ignore the snapshot, and some of them lock tables.
constexpr const char* kUserTables = R"(
    WITH RECURSIVE tree(id, path, attached) AS (
      SELECT oid, ARRAY[oid], '' FROM pg_class WHERE relkind IN ('r', 'p', 'f') AND NOT relispartition
      UNION ALL SELECT inhrelid, path || inhrelid, attached || ' ' || i.xmin
      FROM tree JOIN pg_inherits i ON inhparent = id JOIN pg_class c ON c.oid = inhrelid AND relispartition
    ), tables AS (
      SELECT c.*, path, path[1] AS root, format('%I.%I', nspname, relname) AS name, p.oid AS publication, listed,
        concat_ws(':', p.xmin, listed, attached) AS membership,
        concat((SELECT sum(oid::bigint) FROM pg_constraint
                WHERE conrelid = c.oid AND contype IN ('p', 'u', 'f') AND conparentid = 0), ':',
               (SELECT sum(indexrelid::bigint) FROM pg_index
                WHERE indrelid = c.oid AND indisunique AND indisvalid AND NOT indisprimary)) AS keys
      FROM tree JOIN pg_class c ON c.oid = id JOIN pg_namespace n ON n.oid = relnamespace
        LEFT JOIN pg_publication p ON pubname = '{}',
        LATERAL (SELECT sum(oid::bigint) FROM pg_publication_rel WHERE prpubid = p.oid AND prrelid = ANY (path)) l(listed)
      WHERE nspname !~ '^pg_' AND nspname <> 'information_schema'))";

// Enums and composite types can be nested anywhere, so all of them count for a user-defined type other than an enum.
constexpr const char* kColumnType = R"(concat(atttypid,
    CASE WHEN atttypid IN ('numeric'::regtype, 'numeric[]'::regtype) AND atttypmod % 65536 = 4 THEN '(0)'
      WHEN atttypid IN ('numeric'::regtype, 'numeric[]'::regtype) AND atttypmod >> 16 NOT BETWEEN 0 AND 15 THEN '(long)' END,
    ':', CASE WHEN atttypid >= 16384 THEN coalesce(
    (SELECT sum(hashtextextended(oid || ':' || enumlabel, 0))::text FROM pg_enum WHERE enumtypid = a.atttypid),
    concat((SELECT sum(hashtextextended(oid || ':' || enumlabel, 0)) FROM pg_enum),
           (SELECT sum(m.xmin::text::bigint) FROM pg_class c JOIN pg_attribute m ON m.attrelid = c.oid
            WHERE c.relkind = 'c'))) END))";

constexpr const char* kFingerprints = R"({}
    SELECT root, sum(hashtextextended(concat_ws('|', t.oid, name, relfilenode, membership, keys, relreplident,
      relrowsecurity, relforcerowsecurity, relowner, relacl,
      (SELECT string_agg(a.xmin || ':' || {}, ',' ORDER BY attnum) FROM pg_attribute a WHERE attrelid = t.oid AND attnum > 0),
      (SELECT count(*) FROM pg_constraint WHERE conrelid = t.oid AND convalidated),
      (SELECT min(indexrelid) FROM pg_index WHERE indrelid = t.oid AND indisreplident)), 0))
    FROM tables t GROUP BY root)";

constexpr const char* kStamp = R"(
    SELECT sum(hashtextextended(xmin::text, 0)), txid_current_snapshot(),
      current_setting('synchronous_standby_names')
        ILIKE ANY (ARRAY['%*%', '%' || current_setting('application_name') || '%'])
    FROM (SELECT xmin FROM pg_class WHERE oid >= 16384 AND relpersistence <> 't'
          UNION ALL SELECT xmin FROM pg_constraint WHERE contype = 'f' UNION ALL SELECT xmin FROM pg_namespace
          UNION ALL SELECT xmin FROM pg_enum UNION ALL SELECT xmin FROM pg_publication_rel) c)";

// The privilege of a column that has been dropped since the snapshot is null.
constexpr const char* kRoots = R"({}
    SELECT t.oid, name, keys, row_security_active(t.oid),
      relkind = 'p' AND current_setting('server_version_num')::int >= 130000
        AND EXISTS (SELECT FROM pg_index WHERE indrelid = t.oid AND indisprimary AND indimmediate),
      CASE WHEN NOT attisdropped THEN attname END, {}, attgenerated, a.xmin,
      has_column_privilege(t.oid, attnum, 'SELECT') AND has_schema_privilege(relnamespace, 'USAGE'),
      (t.oid, attname) IN (SELECT root, k.attname FROM pg_partitioned_table JOIN tables ON oid = partrelid
                           JOIN pg_attribute k ON k.attrelid = partrelid AND k.attnum = ANY (partattrs::int2[]))
    FROM tables t LEFT JOIN pg_attribute a ON attrelid = t.oid AND attnum > 0 WHERE root = t.oid ORDER BY t.oid, attnum)";

constexpr const char* kLeaves = R"({}
    SELECT root, t.oid, name, relkind = 'r' AND relpersistence = 'p', puballtables OR listed IS NOT NULL {},
      pg_has_role(relowner, 'USAGE')
        AND coalesce(pg_has_role(pubowner, 'USAGE'), has_database_privilege(current_database(), 'CREATE')),
      membership, relfilenode, (p.oid, t.oid) IN (SELECT prpubid, prrelid FROM pg_publication_rel),
      attname, attgenerated, atthasmissing, relreplident = 'f' OR attnum = ANY ((indkey::int2[])[0:indnkeyatts - 1]),
      attgenerated = 'v' OR (attgenerated = 's' AND to_jsonb(p) ->> 'pubgencols' = 'n')
    FROM tables t LEFT JOIN pg_publication p ON p.oid = publication
      LEFT JOIN pg_index ON indrelid = t.oid AND indisvalid AND indimmediate
        AND CASE relreplident WHEN 'd' THEN indisprimary WHEN 'i' THEN indisreplident END
      LEFT JOIN pg_attribute ON attrelid = t.oid AND attnum > 0 AND NOT attisdropped
    WHERE relkind <> 'p' ORDER BY t.oid, attnum)";
constexpr const char* kOrPublishedSchema = R"(
    OR EXISTS (SELECT FROM pg_publication_namespace JOIN pg_class c ON c.relnamespace = pnnspid
               WHERE pnpubid = p.oid AND c.oid = ANY (path)))";

// The JSON form gives null for the columns that an older version lacks.
constexpr const char* kPublicationIsComplete = R"(
    SELECT pubinsert AND pubupdate AND pubdelete AND pubtruncate AND NOT to_jsonb(p) @> '{{"pubviaroot": true}}'
      AND NOT EXISTS (SELECT FROM pg_publication_rel r WHERE prpubid = p.oid
                      AND coalesce(to_jsonb(r) ->> 'prqual', to_jsonb(r) ->> 'prattrs') IS NOT NULL)
    FROM pg_publication p WHERE pubname = '{}')";

Status read_replicated_tables(env::SqlConnection& connection, int64_t release, Catalog* catalog) {
  const std::string tables = fmt::format(kUserTables, catalog->publication);
  GRAFT_TRY_ASSIGN(const auto roots, query_texts<11>(connection, fmt::format(kRoots, tables, kColumnType)));
  for (const auto& [oid, name, keys, has_row_security, publishes_root, column, type, generated, xmin, readable,
                    partitions] : roots) {
    ReplicatedTable& table = catalog->tables[oid];
    table.sql_name = name;
    table.has_row_security = has_row_security == "t";
    table.publishes_root = publishes_root == "t";
    table.version.stamp = keys;
    table.version.columns.push_back({column, type, generated, xmin});
    if (readable != "f") table.readable.push_back(column);
    if (partitions == "t") table.partition_columns.push_back(column);
  }
  GRAFT_TRY_ASSIGN(const auto rows,
                   query_texts<14>(connection, fmt::format(kLeaves, tables, release >= 15 ? kOrPublishedSchema : "")));
  for (const auto& [root, oid, name, logged, published, may_publish, membership, file, listed, column, generated,
                    prefilled, in_identity, hidden] : rows) {
    ReplicatedTable& table = catalog->tables[root];
    const auto id = static_cast<uint32_t>(canonical_integer(oid).value_or(0));
    if (table.version.leaves.emplace(id, membership + published).second) {
      table.leaves.push_back({id, name, logged == "t", published == "t", may_publish == "t"});
      table.version.files += ' ' + file;
      // Unless the publication lists the leaf itself, the leaf can be unlogged for a while. Only its new file tells.
      if (listed != "t") table.version.stamp += ' ' + file;
    }
    Leaf& leaf = table.leaves.back();
    if (generated.empty()) leaf.columns.push_back(column);
    if (prefilled == "t") table.prefilled.push_back(column);
    if (in_identity == "t") leaf.identity.push_back(column);
    if (in_identity == "t" && hidden == "t") leaf.hides_identity = true;
  }
  return {};
}

// PostgreSQL ignores the trailing blanks of a text that refers to a char(n). Without those blanks, the graph can
// compare the two. A column that is also compared as text has to keep them.
void trim_references_to_padded_keys(RelationalSchema* schema) {
  std::set<const RelationalColumn*> padded, exact;
  for (const RelationalTable& table : schema->tables)
    for (const ForeignKey& key : table.foreign_keys)
      for (size_t i = 0; i < key.columns.size() && schema->table(key.parent) != nullptr; ++i) {
        const RelationalColumn* own = table.column(key.columns[i]);
        const RelationalColumn* other = schema->table(key.parent)->column(key.parent_columns[i]);
        if (other != nullptr && other->equality_class == "bpchar") padded.insert(own);
        else exact.insert({own, other});
      }
  for (RelationalTable& table : schema->tables)
    for (RelationalColumn& column : table.columns) {
      if (column.equality_class != "text" || !padded.contains(&column) || exact.contains(&column)) continue;
      column.equality_class = "bpchar";
      column.padded = true;
    }
}

}  // namespace

// A snapshot reads "xmin:xmax:running,running". The stream's ids have only 32 bits, and wrap around.
bool sees_all(const std::string& snapshot, const std::vector<uint32_t>& xids) {
  std::vector<uint32_t> ids;
  for (const auto id : absl::StrSplit(snapshot, absl::ByAnyChar(":,"), absl::SkipEmpty()))
    ids.push_back(static_cast<uint32_t>(canonical_integer({id.data(), id.size()}).value_or(0)));
  return std::ranges::all_of(xids, [&](uint32_t xid) {
    return static_cast<int32_t>(xid - ids.at(1)) < 0 && std::find(ids.begin() + 2, ids.end(), xid) == ids.end();
  });
}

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
  GRAFT_TRY_ASSIGN(
      const auto rows,
      query_texts<2>(connection, fmt::format(kFingerprints, fmt::format(kUserTables, publication), kColumnType)));
  Fingerprints fingerprints;
  for (const auto& [oid, fingerprint] : rows) fingerprints[oid] = fingerprint;
  return fingerprints;
}

Result<Catalog> read_catalog(env::SqlConnection& connection, const std::string& publication) {
  Catalog catalog{.publication = publication};
  GRAFT_TRY_ASSIGN(catalog.fingerprints, read_fingerprints(connection, publication));
  GRAFT_TRY_ASSIGN(catalog.schema, read_postgres_schema(connection));
  trim_references_to_padded_keys(&catalog.schema);
  GRAFT_TRY_ASSIGN(const auto schemas, query_texts<2>(connection, "SELECT nspname, oid FROM pg_namespace"));
  for (const auto& [name, oid] : schemas) catalog.schema_oids[name] = oid;
  GRAFT_TRY_ASSIGN(const auto complete, query_texts<1>(connection, fmt::format(kPublicationIsComplete, publication)));
  GRAFT_TRY_ASSIGN(
      const auto session,
      query_texts<3>(
          connection,
          "SELECT scale(0::money::numeric), quote_ident(current_user), current_setting('server_version_num')"));
  const int64_t release = canonical_integer(session.at(0)[2]).value_or(0) / 10000;
  GRAFT_TRY(read_replicated_tables(connection, release, &catalog));
  catalog.can_publish_generated = release >= 18;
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
