#include "sim/workloads/crossing_statements.h"

#include <algorithm>
#include <cctype>
#include <map>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/check.h"

namespace graft::sim {
namespace {

using Grammar = std::map<std::string, std::vector<std::string>, std::less<>>;

// #t is the tenant. A choice that stands twice is twice as likely. $secret is for the tenant's eyes only. $hidden is
// stored under the key `hidden` alone, which its viewer may not read; so no command names the viewer or its role.
const Grammar kCrossingGrammar = {
    {"db", {"#t_a", "#t_b", "#t_c"}},
    {"name", {"#db", "#db", "#t_alias"}},
    {"graph", {"#t_a", "#t_a", "#t_a", "#name", "#shared"}},
    {"user", {"#t_owner", "#t_spare", "#t_spare", "#t_third"}},
    {"role", {"#t_owners", "#t_extra", "#t_extra", "#t_more"}},
    {"snapshot", {"s0", "s1"}},
    {"moment", {"'#snapshot'", "#n", "#id"}},
    {"n", {"1", "2", "3"}},
    {"id", {"0", "1", "2", "3", "4", "5", "6", "7", "8", "9", "11", "14"}},
    {"label", {"Item", "Item", "Extra", "Typed"}},
    {"type", {"LINK", "LINK", "TYPED"}},
    {"key", {"id", "name", "score", "hidden", "note"}},
    {"index", {"i0", "i1", "words", "near"}},
    {"value", {"#n", "0.5", "'text'", "$secret", "[1, 2]", "null"}},
    {"map", {"{}", "{id: #id}", "{id: #id, name: $secret, hidden: $hidden}", "{#key: #value}"}},
    {"vector", {"[1.0, 0.#n]"}},
    {"wait", {"", "", "", " WAIT 1 SECONDS"}},
    {"replace", {"", "OR REPLACE"}},
    {"option",
     {"maxSize '20KB'", "maxSize '1GB'", "queryMemory '1GB'", "totalQueryMemory '1GB'", "maxConcurrentTransactions 2",
      "transactionTimeout '100ms'", "queryThreads 1", "description $secret", "txLogEnrichment 'FULL'",
      "txLogEnrichment 'DIFF'", "txLogEnrichment 'OFF'", "history 0", "history '1s'",
      "history {time: '1h', size: '4KB'}", "history '1h'", "maxSnapshots 1", "expiry 'PAUSED'", "expiry 'ON'",
      "idempotencyWindow '1s'"}},
    {"privilege",
     {"ACCESS ON DATABASE #db", "ALL ON DATABASE #db", "INDEX MANAGEMENT ON DATABASE #db", "WRITE ON GRAPH #db",
      "MATCH {*} ON GRAPH #db", "READ {#key} ON GRAPH #db NODES #label", "TRAVERSE ON GRAPH #db RELATIONSHIPS #type",
      "DELETE ON GRAPH #db", "STOP ON DATABASE #db", "EXECUTE PROCEDURE apoc.create.* ON DBMS"}},

    {"command",
     {"CREATE #replace DATABASE #db#wait",
      "CREATE DATABASE #db IF NOT EXISTS OPTIONS {txLogEnrichment: 'FULL'}",
      "CREATE #replace DATABASE #db AS COPY OF #graph",
      "CREATE OR REPLACE DATABASE #db AS COPY OF #graph AT #moment",
      "DROP DATABASE #db#wait",
      "DROP DATABASE #db IF EXISTS CASCADE ALIASES DESTROY DATA",
      "UNDROP DATABASE #db",
      "UNDROP DATABASE #graph AS #db",
      "PURGE DATABASE #db",
      "STOP DATABASE #db#wait",
      "START DATABASE #db",
      "ALTER DATABASE #db SET ACCESS READ ONLY",
      "ALTER DATABASE #db SET ACCESS READ WRITE",
      "ALTER DATABASE #db SET OPTION #option",
      "ALTER DATABASE #t_a SET OPTION #option",
      "ALTER DATABASE #db REMOVE OPTION maxSize",
      "CREATE #replace ALIAS #t_alias FOR DATABASE #db",
      "ALTER ALIAS #t_alias SET DATABASE TARGET #db",
      "DROP ALIAS #t_alias FOR DATABASE",
      "CREATE #replace USER #user SET PASSWORD 'simulated' CHANGE NOT REQUIRED",
      "ALTER USER #user SET HOME DATABASE #name",
      "ALTER USER #t_spare SET STATUS SUSPENDED",
      "ALTER USER #t_third SET PASSWORD 'another #n'",
      "ALTER CURRENT USER SET PASSWORD FROM 'not the one' TO 'another #n'",
      "RENAME USER #user TO #user",
      "DROP USER #user",
      "CREATE #replace ROLE #role",
      "CREATE ROLE #role AS COPY OF #role",
      "RENAME ROLE #role TO #role",
      "DROP ROLE #role",
      "GRANT ROLE #role TO #user",
      "REVOKE ROLE #role FROM #user",
      "GRANT #privilege TO #role",
      "DENY #privilege TO #role",
      "REVOKE #privilege FROM #role",
      "#transactions TERMINATE TRANSACTIONS t YIELD message RETURN message"}},
    {"transactions", {"SHOW TRANSACTIONS YIELD transactionId AS t, username WHERE username = '#user'"}},

    {"schema",
     {"CREATE INDEX #index FOR (n:#label) ON (n.#key)", "CREATE INDEX FOR (n:#label) ON (n.id, n.#key)",
      "CREATE INDEX #index FOR ()-[r:#type]-() ON (r.#key)", "CREATE TEXT INDEX #index FOR (n:#label) ON (n.#key)",
      "CREATE FULLTEXT INDEX words FOR (n:Item|Typed) ON EACH [n.name, n.hidden]",
      "CREATE VECTOR INDEX near FOR (n:Item) ON (n.vector) OPTIONS {indexConfig: {`vector.dimensions`: 2}}",
      "CREATE INDEX ttl FOR (n:TTL) ON (n.ttl) OPTIONS {expireAfter: 0}",
      "CREATE INDEX ttl FOR (n:TTL) ON (n.ttl) OPTIONS {expireAfter: 0}",
      "CREATE INDEX FOR ()-[r:LINK]-() ON (r.ttl) OPTIONS {expireAfter: '1s'}",
      "CREATE CONSTRAINT #index FOR (n:#label) REQUIRE n.#key IS UNIQUE",
      "CREATE CONSTRAINT #index FOR (n:Extra) REQUIRE n.#key IS NOT NULL",
      "CREATE CONSTRAINT #index FOR (n:#label) REQUIRE n.#key IS :: INTEGER",
      "CREATE CONSTRAINT #index FOR ()-[r:#type]-() REQUIRE r.id IS UNIQUE", "DROP INDEX #index",
      "DROP CONSTRAINT #index", "DROP CONSTRAINT #index", "#types"}},

    {"fill",
     {"UNWIND range(0, 7) AS i MERGE (a:Item {id: i}) SET a.name = $secret, a.hidden = $hidden, a.score = i * 0.5, "
      "a.vector = [1.0, i] MERGE (b:Item {id: (i + #n) % 8}) MERGE (a)-[r:LINK]->(b) SET r.score = 1.0, "
      "r.hidden = $hidden"}},
    {"write",
     {"#fill", "CREATE (:#label #map)-[:#type #map]->(:#label #map)",
      "CREATE (:Item:Extra {id: #id, name: 'in the text: #secret'})",
      "MERGE (a:Typed {id: #id}) MERGE (b:Typed {id: #id}) CREATE (a)-[:TYPED]->(b) SET a.hidden = $hidden",
      "MATCH (n:#label) SET n.#key = #value", "MATCH (n:Item {id: #id}) SET n += #map, n:#label RETURN n",
      "MATCH (n:Item {id: #id}) REMOVE n:#label, n.#key", "MATCH (n:#label {id: #id}) DETACH DELETE n",
      "MATCH (n:#label {id: #id}) DELETE n", "MATCH ()-[r:#type]->({id: #id}) DELETE r",
      "MATCH (n:Item {id: #id})-[r]-() SET n:TTL, n.ttl = timestamp() + #n * 200, r.ttl = timestamp()",
      "MATCH (n:Item), (m) UNWIND range(1, 200) AS i WITH n, sum(i) AS total SET n.note = total",
      "UNWIND range(1, 40) AS i CREATE (:Extra {id: i, note: 'some words about ' + i})",
      "UNWIND [1, 0] AS i CREATE (:Item {id: 100 / i})",
      ("CALL db.history() YIELD txId WITH txId SKIP #n % 2 LIMIT 1 CALL db.undo(txId, #triggers) "
       "YIELD nodesReverted RETURN *"),
      "CALL db.snapshot.create('#snapshot')", "CALL db.snapshot.create('#snapshot', {keep: '1s'})",
      "CALL db.snapshot.restore('#snapshot')", "#project"}},
    {"project",
     {"CALL gds.graph.drop('projected', false) YIELD graphName WITH count(*) AS dropped "
      "CALL gds.graph.project('projected', 'Item', {LINK: {orientation: '#orientation', properties: 'score'}}, "
      "{nodeProperties: 'score'}) YIELD nodeCount AS projected RETURN projected"}},
    {"triggers", {"{afterTriggers: 'fire'}", "{afterTriggers: 'skip'}", "{}"}},
    {"orientation", {"NATURAL", "UNDIRECTED"}},
    {"types",
     {"CALL db.createVertexLabel('Typed', 'id', 'id', 'INT64', false, 'name', 'STRING', true, 'hidden', 'STRING', "
      "true)",
      "CALL db.createEdgeLabel('TYPED', '[[\"Typed\", \"Typed\"]]', 'id', 'INT64', true)"}},
    {"furnish",
     {"#types", "#types", "CALL db.snapshot.create('#snapshot')", "#schema",
      "MERGE (a:Typed {id: 1}) MERGE (b:Typed {id: 2}) MERGE (a)-[:TYPED]->(b) SET a.hidden = $hidden"}},
    {"batches",
     {"MATCH (n:#label) CALL (n) { SET n.#key = #value } IN TRANSACTIONS OF #n ROWS",
      "MATCH (n:Extra) CALL (n) { DETACH DELETE n } IN TRANSACTIONS OF 7 ROWS ON ERROR CONTINUE",
      ("CALL db.history() YIELD statementId WITH max(statementId) AS id WHERE id > 0 "
       "CALL db.undo.statement(id, #triggers) YIELD batchesUndone RETURN *")}},
    {"read",
     {"MATCH (n) OPTIONAL MATCH (n)-[r]-() RETURN n, r LIMIT 50",
      "MATCH (n:#label) WHERE n.#key IS NOT NULL RETURN n.#key AS x ORDER BY x",
      "PROFILE MATCH (n:#label) WHERE n.#key STARTS WITH '' RETURN properties(n)",
      "USE #graph AT #moment MATCH (n) RETURN n", "USE #graph MATCH p = (:Item {id: #id})-[*1..2]-() RETURN p LIMIT 20",
      "CALL db.cdc.earliest() YIELD id CALL db.cdc.query(id) YIELD event, metadata RETURN *", "CALL db.history()",
      "CALL db.history() YIELD txId WITH txId LIMIT #n CALL db.undo.preview(txId) YIELD now, `then` RETURN *",
      ("CALL db.history() YIELD statementId WITH max(statementId) AS id WHERE id > 0 "
       "CALL db.undo.statement.preview(id) YIELD now, `then` RETURN *"),
      "CALL db.index.fulltext.queryNodes('words', '*:*')", "CALL db.index.vector.queryNodes('near', 3, #vector)",
      "CALL db.stats.statements()", "CALL db.stats.indexAdvice()", "SHOW #listing YIELD *"}},
    {"listing",
     {"TRANSACTIONS", "TRANSACTIONS", "DATABASES", "DROPPED DATABASES", "ALIASES FOR DATABASE", "INDEXES",
      "CONSTRAINTS", "USERS", "ROLES", "USER PRIVILEGES", "PRIVILEGES", "SETTINGS"}},

    // Arguments of procedures.
    {"nested",
     {"MATCH (n:Item) RETURN n", "MATCH (n:Item) SET n.note = #n RETURN 0 AS n", "CREATE (:Extra {id: #id})",
      "CREATE INDEX FOR (n:Extra) ON (n.#key)", "CALL db.dropDB()", "DROP DATABASE #db", "RETURN 1 / 0"}},
    {"configuration",
     {"{writeProperty: 'note'}", "{writeProperty: 'note'}", "{writeProperty: 'note'}",
      "{writeProperty: 'note', embeddingDimension: 2}", "{writeProperty: 'note', nodeProperties: 'score'}",
      "{writeProperty: 'note', writeRelationshipType: 'FOUND'}",
      "{writeProperty: 'note', writeRelationshipType: 'FOUND', nodeProperties: 'score'}",
      "{writeProperty: 'note', writeRelationshipType: 'FOUND', sourceNode: #n}",
      "{writeRelationshipType: 'FOUND', sourceNode: #n}",
      "{writeRelationshipType: 'FOUND', sourceNode: 1, targetNode: 2}",
      "{writeRelationshipType: 'FOUND', sourceNode: 1, targetNode: 2, k: 2}",
      "{writeProperty: 'note', writeRelationshipType: 'FOUND', sourceNode: 1, targetNodes: [2]}", "{nodeFilter: '*'}",
      "{}"}},
    {"entity", {"vertex", "vertex", "edge"}},
    {"typed", {"Typed", "Typed", "TYPED", "Item"}},
    {"field", {"STRING", "INT64"}},
    {"boolean", {"true", "false"}},
    {"level", {"NONE", "READ", "WRITE", "FULL"}},
};

// The first rule that fits "procedure parameter :: TYPE" gives the argument. a, r and b are a relationship and its
// ends.
constexpr std::pair<const char*, const char*> kArgumentRules[] = {
    {"^db\\.bolt.* :: INTEGER", "0"},  // names no member: the faults change the membership
    {"Hosts ", "'127.0.0.1'"},
    {" (container|nodes) :: ANY| (node|from|startNode) :: NODE", "a"},
    {":: NODE", "b"},
    {":: LIST<NODE", "[a, b]"},
    {" rels? :: |:: RELATIONSHIP", "r"},
    {"(?i) \\w*(statement|query|cypher)\\w* :: STRING", "'#nested'"},
    {"^apoc\\.periodic\\.iterate config", "{batchSize: #n}"},
    {"^apoc\\.path\\S* config", "{maxLevel: #n}"},  // all paths would be too many
    {" conditionals ", "[#boolean, '#nested']"},
    {"^db\\.snapshot\\S* name", "'#snapshot'"},
    {"^dbms\\.graph\\S* (graph_)?name", "'#db'"},
    {"modGraph config", "{description: $secret}"},
    {" user_name ", "'#user'"},
    {" role_name ", "'#role'"},
    {" roles ", "['#role']"},
    {" access_level ", "{#db: '#level'}"},
    {"changePassword current", "'not the one'"},
    {"password :: ", "'another #n'"},
    {" graphName ", "'projected'"},
    {"^gds.* configuration ", "#configuration"},
    {" (nodeProperties|relationshipProperties) ", "['score']"},
    {"^gds.* relationshipProperty ", "'score'"},
    {"(?i) (relType|newType|relationshipType) ", "'#type'"},
    {" label_type ", "'#entity'"},
    {" label_name ", "'#typed'"},
    {"(?i)label :: STRING", "'#label'"},
    {"(?i)labels :: LIST", "['#label']"},
    {" add_field_spec_values ", "['#key', 'STRING', 'text', true]"},
    {" mod_field_specs ", "['#key', '#field', #boolean]"},
    {"createLabel extra", "'id'"},
    {"createLabel field_specs", "['id', 'INT64', false]"},
    {"createEdgeLabelByJson", "'{\"label\": \"TYPED\", \"type\": \"EDGE\", \"constraints\": []}'"},
    {"createVertexLabelByJson",
     "'{\"label\": \"Typed\", \"type\": \"VERTEX\", \"primary\": \"id\", \"properties\": [{\"name\": \"id\", \"type\": "
     "\"INT64\"}]}'"},
    {" start_spec | end_spec ", "{type: 'Typed', key: 'id'}"},
    {" providerName ", "'range-1.0'"},
    {" vectorSimilarityFunction ", "'cosine'"},
    {" timeUnit ", "'ms'"},
    {"(?i) (index|constraint)Name ", "'#index'"},
    {"(?i)(key|field_name|property|propertyName) :: STRING", "'#key'"},
    {" (keys|field_names|del_fields|properties) :: LIST", "['#key']"},
    {" values :: LIST", "[#value]"},
    {"(?i)(props|params) :: MAP", "#map"},
    {"^apoc\\.schema\\.assert ", "{#label: ['#key']}"},
    {"Metadata data|MetaData data", "{about: $secret}"},
    {":: LIST<MAP", "[#map, #map]"},
    {":: LIST<FLOAT", "#vector"},
    {":: LIST", "[]"},
    {":: MAP", "{}"},
    {":: BOOLEAN", "#boolean"},
    {" seconds :: ", "0.05"},
    {":: (INTEGER|FLOAT|NUMBER)", "#n"},
    {":: STRING", "'text'"},
    {"", "#value"},
};

std::string_view argument_for(const std::string& parameter) {
  static const auto kPatterns = [] {
    std::vector<std::unique_ptr<RE2>> patterns;
    for (const auto& [pattern, argument] : kArgumentRules) patterns.push_back(std::make_unique<RE2>(pattern));
    return patterns;
  }();
  size_t rule = 0;
  while (!RE2::PartialMatch(parameter, *kPatterns[rule])) rule++;
  return kArgumentRules[rule].second;
}

}  // namespace

std::string CrossingStatements::expand(std::string_view pattern, std::string_view tenant) {
  std::string text;
  for (size_t at = 0; at < pattern.size();) {
    const size_t mark = std::min(pattern.find('#', at), pattern.size());
    text += pattern.substr(at, mark - at);
    if (mark == pattern.size()) break;
    at = std::min(pattern.find_first_not_of("abcdefghijklmnopqrstuvwxyz", mark + 1), pattern.size());
    const std::string_view word = pattern.substr(mark + 1, at - mark - 1);
    if (word == "t") {
      text += tenant;
    } else if (word == "secret") {
      text += "#secret";  // the caller knows whether it may be told
    } else if (word == "shared") {
      // The default database, whose root has the system records too, belongs to the first tenant.
      text += tenant == kCrossingTenants[0] ? "default" : expand("#db", tenant);
    } else {
      const auto choices = kCrossingGrammar.find(word);
      GRAFT_CHECK(choices != kCrossingGrammar.end());
      text += expand(choices->second[random_.below(choices->second.size())], tenant);
    }
  }
  return text;
}

CrossingStatements::Call CrossingStatements::any_call(std::string_view tenant) {
  const graph::List* row = nullptr;
  // A backup's pin would outlast the run, and no simulated time passes in a sleep.
  while (row == nullptr || (*row)[0].as_string() == "dbms.backup.begin" || (*row)[0].as_string() == "apoc.util.sleep" ||
         ((*row)[1].as_string() == "READ" && random_.chance(0.85)))
    row = &procedures_[random_.below(procedures_.size())];
  Call call{.procedure = std::string((*row)[0].as_string()),
            .writes = (*row)[1].as_string() == "WRITE" || (*row)[1].as_string() == "SCHEMA"};

  std::vector<std::string_view> arguments;
  bool needs_entities = false;
  for (const graph::Value& input : (*row)[2].as_list()) {
    const bool optional = input.find("default") != nullptr && !call.procedure.starts_with("gds.");
    if (optional && random_.chance(0.4)) break;
    arguments.push_back(argument_for(
        fmt::format("{} {} :: {}", call.procedure, input.find("name")->as_string(), input.find("type")->as_string())));
    for (const char* entities : {"a", "b", "r", "[a, b]"}) needs_entities |= arguments.back() == entities;
  }
  std::string text = fmt::format("CALL {}({})", call.procedure, fmt::join(arguments, ", "));
  const bool projects = call.procedure.starts_with("gds.") && random_.chance(0.7);
  if (projects || needs_entities || random_.chance(0.15)) {
    std::vector<std::string> outputs;
    for (const graph::Value& output : (*row)[3].as_list())
      outputs.push_back(fmt::format("`{}` AS x{}", output.find("name")->as_string(), outputs.size()));
    text = fmt::format("{} {}{}{} RETURN *",
                       projects ? "CALL () { #project }" : "MATCH (a:Item)-[r]->(b) WITH a, r, b SKIP #id % 4 LIMIT #n",
                       text, outputs.empty() ? "" : " YIELD ", fmt::join(outputs, ", "));
  }
  call.text = expand(text, tenant);
  return call;
}

}  // namespace graft::sim
