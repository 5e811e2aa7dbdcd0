#pragma once

// The statements that fuzzers begin with, and the database that they run on.

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include "cypher/test_database.h"
#include "cypher/test_query_mutator.h"
#include "env/posix/file_system.h"
#include "graph/write/transaction.h"
#include "testing/source_path.h"

namespace graft::cypher {

inline const char* const kFuzzSeeds[] = {
    "MATCH (a:A {x: 1})-[r:T|U*1..3 {y: $p}]->(b:B|!C) WHERE a.x > 3 AND NOT (a)--(b) OR b:D RETURN a, count(*) AS c "
    "ORDER BY c DESC SKIP 1 LIMIT 2",
    "MATCH p = shortestPath((a)-[:T*..5]-(b)) WHERE all(n IN nodes(p) WHERE n.x = 1) RETURN p",
    "MATCH (a) ((x)-[r:T]->(y) WHERE x.p < y.p){1,3} (b) RETURN [n IN x | n.name], size(r)",
    "MATCH ANY SHORTEST (a)-[:T]->+(b) RETURN DISTINCT a.x, b",
    "OPTIONAL MATCH (n) WHERE EXISTS { MATCH (n)-->(m) WHERE m.x = n.x RETURN m } RETURN n { .*, .a, k: COUNT { "
    "(n)--() } }",
    "UNWIND [1, 2.5e3, 'x\\u0041', null, true, [0x1F, 0o17]] AS x WITH x WHERE x IS NOT NULL RETURN CASE x WHEN 1 THEN "
    "'a' ELSE x END AS y UNION ALL RETURN 2 AS y",
    "CREATE (a:A {x: 1, y: $p})-[:T {z: 2}]->(b), (c:$('D')) SET a.x = 2, b += {q: 1}, c:E REMOVE a.y DETACH DELETE c",
    "MERGE (a:A {x: 1})-[r:T]-(b) ON CREATE SET r.n = 1 ON MATCH SET r.n = r.n + 1 RETURN r",
    "MATCH (n) CALL (n) { WITH n RETURN n.x AS y UNION RETURN 1 AS y } IN TRANSACTIONS OF 10 ROWS RETURN y",
    "FOREACH (x IN range(1, 3) | CREATE (:A {x: x}) FOREACH (y IN [x] | MERGE (:B {y: y})))",
    "CALL db.labels() YIELD label AS l WHERE l STARTS WITH 'A' RETURN collect(l)[0..2]",
    "RETURN [x IN range(1, 5) WHERE x % 2 = 1 | x ^ 2] AS l, reduce(s = 0, x IN [1, 2] | s + x) AS r, [(a)-->(b:X) "
    "WHERE a.x | b.y] AS q",
    "RETURN 1 < 2 <= 3 AND 'a' =~ 'b' XOR NOT false OR x IS :: LIST<INTEGER NOT NULL> | FLOAT AS t",
    "CREATE INDEX i IF NOT EXISTS FOR (n:A) ON (n.x, n.y)",
    "CREATE CONSTRAINT c FOR ()-[r:T]-() REQUIRE r.x IS NOT NULL",
    "SHOW INDEXES YIELD name, type WHERE name = 'x' RETURN count(*) AS c",
    "EXPLAIN MATCH (a:A), (b:B) WHERE a.x = b.x WITH a, b, rand() AS r ORDER BY r LIMIT 3 RETURN *",
    "LOAD CSV WITH HEADERS FROM 'file:///a.csv' AS row FIELDTERMINATOR ';' RETURN row.x /* comment */ // end",
};

inline std::vector<std::string> files_below(const std::string& directory, const std::string& ending) {
  std::vector<std::string> paths, contents;
  if (!std::filesystem::exists(directory)) return contents;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(directory)) {
    if (entry.path().string().ends_with(ending)) paths.push_back(entry.path());
  }
  std::sort(paths.begin(), paths.end());
  for (const std::string& path : paths) {
    std::ifstream in(path);
    contents.emplace_back(std::istreambuf_iterator<char>(in), std::istreambuf_iterator<char>());
  }
  return contents;
}

// All statements of the scripts in tests/cypher, and all queries of the TCK if GRAFT_TCK names its folder.
inline std::vector<std::string> statements_of_tests() {
  std::vector<std::string> texts(std::begin(kFuzzSeeds), std::end(kFuzzSeeds));
  for (const auto& file : files_below(source_path("tests/cypher"), ".test")) {
    std::istringstream in(file);
    std::string line, text;
    while (std::getline(in, line)) {
      if (!line.empty() && line[0] != '>' && line[0] != '#' && line[0] != ':') {
        text += line + "\n";
      } else if (!text.empty()) {
        texts.push_back(std::exchange(text, {}));
      }
    }
  }
  const char* tck = std::getenv("GRAFT_TCK");
  for (const auto& file : files_below(tck != nullptr ? tck : "", ".feature")) {
    for (size_t at = 0, end = 0; (at = file.find("\"\"\"", at)) != std::string::npos &&
                                 (end = file.find("\"\"\"", at + 3)) != std::string::npos;
         at = end + 3) {
      texts.push_back(file.substr(at + 3, end - at - 3));
    }
  }
  return texts;
}

// Data of each kind, under the names that most texts use.
inline const char* const kFuzzedGraph[] = {
    "CREATE CONSTRAINT u FOR (n:B) REQUIRE n.id IS UNIQUE",
    "CREATE CONSTRAINT k FOR (n:K) REQUIRE (n.x, n.y) IS NODE KEY",
    "CREATE INDEX i FOR (n:A) ON (n.x, n.y)",
    "CREATE INDEX r FOR ()-[r:T]-() ON (r.y)",
    "CREATE TEXT INDEX t FOR (n:A) ON (n.name)",
    "CREATE POINT INDEX p FOR (n:A) ON (n.at)",
    "CREATE FULLTEXT INDEX f FOR (n:A|Person) ON EACH [n.name, n.text]",
    "CREATE VECTOR INDEX v FOR (n:A) ON (n.v) OPTIONS {indexConfig: {`vector.dimensions`: 3, "
    "`vector.similarity_function`: 'cosine'}}",
    "CREATE (a:A {id: 1, x: 1, y: 'one', name: 'Anna', at: point({x: 1, y: 2}), v: [1.0, 0.0, 0.5]})-[:T {y: 2}]->(b:B "
    "{id: 1, x: 2})-[:U {x: 1.5}]->(a), (a)-[:KNOWS]->(a)",
    "UNWIND range(1, 12) AS i CREATE (n:A:Person {id: i, x: i % 4, y: i / 3.0, name: 'n' + i, text: 'some words ' + i, "
    "d: date('2020-01-01') + duration({days: i}), v: [i, 1.0, 0.0]})",
    "MATCH (a:Person), (b:Person) WHERE (a.id * 7 + b.id) % 5 = 0 CREATE (a)-[:T {y: a.id}]->(b)",
    "MATCH (a:Person), (b:B) WHERE a.id < 4 CREATE (a)-[:KNOWS {since: date()}]->(b), (b)-[:REL]->(:C {list: [1, 2, "
    "a.id]})",
};
inline const char* const kParameterTexts[QueryMutator::kParameters] = {"null",
                                                                       "true",
                                                                       "0",
                                                                       "-9223372036854775807 - 1",
                                                                       "0.0 / 0.0",
                                                                       "-1.0 / 0.0",
                                                                       "''",
                                                                       "'a'",
                                                                       "[]",
                                                                       "[1, 2.5, 'x', null, [true]]",
                                                                       "{}",
                                                                       "{x: 1, name: 'a', nested: {l: [1]}}",
                                                                       "date('2024-02-29')",
                                                                       "datetime('1900-01-01T00:00:00Z')",
                                                                       "duration('P1Y-2M3DT-4.5S')",
                                                                       "localtime('12:00')",
                                                                       "point({x: 1, y: -2.5, z: 1e300})",
                                                                       "[1.0, 0.5, -1.0]",
                                                                       "reduce(s = 'xy', i IN range(1, 12) | s + s)",
                                                                       "[{x: 1}, {x: 2, name: 'b'}, {}]"};

// A replica that replays the commits of the fuzzed database and must reach the same state.
class FuzzedFollower {
 public:
  std::string sums() { return graph::state_sums(view()).to_string(); }
  graph::GraphView view() { return graph::GraphView(store_->applied()); }
  Status apply(const graph::ChangeSetBytes& changes) {
    graph::GraphTransaction transaction(store_->fork(store_->head()), ids_, nullptr);
    GRAFT_TRY(transaction.replay(changes, false));
    store_->append_head(transaction.release_fork());
    store_->advance_applied();
    return {};
  }

 private:
  MemoryFileSystem files_;
  std::unique_ptr<storage::Store> store_ =
      storage::Store::open(files_, "db", {.map_reserve_bytes = uint64_t{1} << 30}).value();
  graph::IdAllocator ids_{graph::GraphView(store_->applied())};
};

// A database with kFuzzedGraph, and its follower.
struct FuzzedDatabase {
  FuzzedDatabase() {
    database.set_follower([this](const graph::ChangeSetBytes& changes) {
      if (!agree) return;
      Status status = follower.apply(changes);
      agree = status.ok() && follower.sums() == graph::state_sums(database.view()).to_string();
      EXPECT_TRUE(agree) << (status.ok()
                                 ? follower.sums() + " instead of " + graph::state_sums(database.view()).to_string()
                                 : status.error().message);
    });
    for (const char* text : kFuzzedGraph) {
      auto answer = database.run(text);
      EXPECT_TRUE(answer.ok()) << text << ": " << answer.error().message;
    }
    parameters.emplace_back("p", graph::Value::integer(2));
    for (int i = 0; i < QueryMutator::kParameters; ++i)
      parameters.emplace_back("p" + std::to_string(i), database.value(kParameterTexts[i]));
    database.set_limits(std::chrono::milliseconds(300), uint64_t{64} << 20);
    database.options().imports = &imports;
  }
  ~FuzzedDatabase() {
    EXPECT_EQ(graph::state_sums(database.view()), graph::recompute_state_sums(database.view()));
    EXPECT_EQ(follower.sums(), graph::recompute_state_sums(follower.view()).to_string());
  }

  InProcessDatabase database;
  FuzzedFollower follower;
  Parameters parameters;
  env::PosixFileSystem files;
  const ImportDirectory imports{&files, source_path("tests/cypher/import")};
  bool agree = true;
};

}  // namespace graft::cypher
