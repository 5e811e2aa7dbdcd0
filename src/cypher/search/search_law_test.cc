// The law of search: whatever the filter of SEARCH is, and wherever it stands in the MATCH, k hits come whenever k
// entities pass, each once, in order and with its exact score. Only a walk of the derived vector index may miss a
// better hit. The law of reads (tests/generator) covers concurrent writers.

#include <gtest/gtest.h>

#include <map>
#include <random>
#include <set>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "cypher/procedures/builtin.h"
#include "cypher/search/vector_index.h"
#include "cypher/test_database.h"
#include "testing/manual_runner.h"

namespace graft::cypher {
namespace {

struct RandomSearch {
  enum Place : uint8_t { kInsideSearch, kInWhere, kInElement, kPlaces };

  bool nodes = true, fulltext = false;
  Place place = kInsideSearch;
  bool has_neighbour = false;  // the pattern also demands a document with an even id
  bool may_fail = false;       // the predicate also divides by c.z
  std::string index, query, predicate;
  size_t skip = 0, limit = 0;

  // Each search runs for two incoming rows.
  static constexpr const char* kRows = "MATCH (u:User) WHERE u.id < 2 WITH u, u.id + 1 AS one ";

  std::string text() const {
    const auto where_at = [&](Place at) {
      return at == place ? fmt::format("WHERE ({}){}", predicate, may_fail ? " AND 1 / c.z > 0" : "") : "";
    };
    const std::string doc = has_neighbour ? "(doc:Doc WHERE doc.id % 2 = 0)" : "()", own = where_at(kInElement);
    const std::string pattern = nodes ? fmt::format("{}(c {})", has_neighbour ? doc + "-[:R]->" : "", own)
                                      : fmt::format("{}-[c {}]->()", doc, own);
    return fmt::format(
        "PROFILE {} MATCH {} SEARCH c IN ({} INDEX {} FOR {} {} SKIP {} LIMIT {}) SCORE AS s {} RETURN u.id, id(c), s",
        kRows, pattern, fulltext ? "FULLTEXT" : "VECTOR", index, query, where_at(kInsideSearch), skip, limit,
        where_at(kInWhere));
  }

  // Evaluates the predicate as a value on every entity, so that no index can serve it.
  std::string brute_force() const {
    const std::string scored = fulltext
                                   ? fmt::format("CALL db.index.fulltext.query{}('{}', {}) YIELD {} AS c, score AS s",
                                                 nodes ? "Nodes" : "Relationships", nodes ? "words" : "linkWords",
                                                 query, nodes ? "node" : "relationship")
                                   : fmt::format("MATCH {} WITH *, vector.similarity.euclidean(c.v, {}) AS s",
                                                 nodes ? "(c:A|B)" : "()-[c:R]->()", query);
    const char* const neighbour =
        nodes ? " AND EXISTS { (doc:Doc)-[:R]->(c) WHERE doc.id % 2 = 0 }" : " AND startNode(c).id % 2 = 0";
    return fmt::format(
        "{} {} WITH u, c, s, collect(({}){}{}) AS passes WHERE s IS NOT NULL AND passes = [true] "
        "RETURN u.id, id(c), s, c.z = 0 ORDER BY s DESC, id(c)",
        kRows, scored, predicate, may_fail ? " AND c.z >= 0" : "", has_neighbour ? neighbour : "");
  }
};

class SearchLaw : public ::testing::Test {
 protected:
  struct Hit {
    int64_t id;
    double score;
    bool operator==(const Hit&) const = default;
  };
  using HitsByRow = std::map<int64_t, std::vector<Hit>>;

  void SetUp() override {
    const auto newest = [this] { return std::vector<graph::GraphView>{db_.view()}; };
    indexes_ = std::make_shared<VectorIndexes>(
        VectorIndexes::Services{runner_, clock_, newest, {files_, nullptr, "vectors"}, uint64_t{1} << 30});
    add_search_procedures(*db_.procedures(), indexes_);
    const std::string options = " OPTIONS {indexConfig: {`vector.similarity_function`: 'euclidean'}}";
    for (const std::string& text : std::vector<std::string>{
             "ALTER DATABASE default SET OPTION nestedProperties 'ON'",
             "CREATE VECTOR INDEX vectors FOR (c:A|B) ON c.v" + options,
             "CREATE VECTOR INDEX other FOR (c:Doc) ON c.v",
             "CREATE VECTOR INDEX linkVectors FOR ()-[c:R]-() ON c.v" + options,
             "CREATE FULLTEXT INDEX words FOR (c:A|B) ON EACH [c.s]",
             "CREATE FULLTEXT INDEX linkWords FOR ()-[c:R]-() ON EACH [c.s]",
             "UNWIND range(0, 3) AS i CREATE (:User {id: i})",
         })
      run(text);
    run("UNWIND range(0, 99) AS i MATCH (u:User {id: CASE WHEN i < 2 THEN 0 WHEN i < 40 THEN 1 ELSE 2 END}) "
        "CREATE (u)-[:READS]->(:Doc {id: i})");
    create_entities(1500);
  }

  QueryAnswer run(const std::string& text, const Parameters& parameters = {}) {
    auto answer = db_.run(text, parameters);
    EXPECT_TRUE(answer.ok()) << text << ": " << answer.error().message;
    return answer.ok() ? std::move(answer).value() : QueryAnswer();
  }
  size_t below(size_t bound) { return random_() % bound; }
  std::string one_of(std::initializer_list<const char*> texts) { return texts.begin()[below(texts.size())]; }
  std::string vector() { return fmt::format("[{}.5, {}.0, {}.25]", below(99), below(99), below(99)); }

  std::string properties() {
    return fmt::format("{{n: {}, z: {}, tags: {}, m: {{k: {}}}, s: 'w{} w{} w{}', v: {}}}", below(1000),
                       below(40) == 0 ? 0 : static_cast<int>(below(2) * 2) - 1,
                       below(9) == 0 ? one_of({"null", "'t1'", "[]", "[1.0, null]"})
                                     : fmt::format("['t{}', {}]", below(3), below(200)),
                       below(50), below(3), below(20), below(300),
                       below(30) == 0 ? one_of({"null", "[1.0, 1.0, 1.0]"}) : vector());
  }
  std::string creation(size_t count) {
    std::string rows;
    for (size_t i = 0; i < count; ++i) {
      rows += fmt::format("{}[{}, {}, {}]", i == 0 ? "" : ", ", below(100),
                          one_of({"['A']", "['A']", "['B']", "['A', 'B']", "['A', 'Hidden']", "['C']"}), properties());
    }
    return "UNWIND [" + rows +
           "] AS row MATCH (d:Doc {id: row[0]}) CREATE (d)-[r:R]->(c:$(row[1])) SET c = row[2], r = row[2]";
  }
  void create_entities(size_t count) { run(creation(count)); }
  std::string change() {
    const std::string some = fmt::format("MATCH (:Doc)-[r:R]->(c) WHERE c.n % 200 = {} ", below(200));
    if (below(3) == 0) return below(2) == 0 ? creation(12) : some + "DETACH DELETE c";
    return some + (below(3) == 0 ? one_of({"REMOVE c:A", "SET c:B"})
                                 : fmt::format("SET c = {}, r = {}", properties(), properties()));
  }
  void build() {
    indexes_->wake();
    runner_.run();
  }

  std::string predicate(bool nodes, int depth) {
    if (depth > 0 && below(2) == 0) {
      const std::string left = predicate(nodes, depth - 1);
      return below(5) == 0 ? "NOT (" + left + ")"
                           : "(" + left + one_of({" AND ", " AND ", " OR "}) + predicate(nodes, depth - 1) + ")";
    }
    if (below(3) == 0) {
      return nodes ? one_of({"EXISTS { (u)-[:READS]->(:Doc)-[:R]->(c) }", "exists((u)-[:READS]->()-->(c))",
                             "EXISTS { MATCH (d:Doc)-[r]->(c) WHERE d.id < one AND r.n > 100 }", "c:B",
                             "EXISTS { (:User {id: 0})-[*1..3]->(c) }", "COUNT { (c)<--()<--(u) } = 1",
                             "EXISTS { (d)-->(c) WHERE d.id % 7 = u.id }", "EXISTS { (u)-->(:Doc {id: 1}) }"})
                   : one_of({"EXISTS { (u)-[:READS]->()-[c]->() }", "startNode(c).id < 5 * one", "endNode(c):B"});
    }
    const std::string number = std::to_string(below(3) == 0 ? below(1000) : below(12));
    std::string test = one_of({"c.n < #", "c.n = #", "c.n >= #", "c.n IN [#, 7, one]", "c.n % 5 = u.id", "# IN c.tags",
                               "'t1' IN c.tags", "one IN c.tags", "c.m.k = #", "c.m.k > #", "c.tags IS NULL",
                               "any(t IN [#, 3, 4] WHERE t IN c.tags)", "c.v[0] > 90", "one = 1", "null", "true"});
    const size_t at = test.find('#');
    return at == std::string::npos ? test : test.replace(at, 1, number);
  }

  RandomSearch search() {
    RandomSearch s{.nodes = below(4) != 0, .fulltext = below(3) == 0, .may_fail = below(4) == 0};
    s.index = s.fulltext ? s.nodes ? "words" : "linkWords" : s.nodes ? "vectors" : "linkVectors";
    if (below(5) == 0) s.index = "$" + s.index;
    s.query = s.fulltext ? one_of({"'w1'", "'w0 w7 w250'", "'w1 AND w2'", "'w1* -w2'", "'w299'"}) : vector();
    s.predicate = predicate(s.nodes, 2);
    s.place = static_cast<RandomSearch::Place>(below(RandomSearch::kPlaces));
    s.has_neighbour = below(4) == 0;
    // A predicate that fails inside a longer pattern lets its entity pass, whatever the rest of the pattern says.
    s.may_fail = s.may_fail && !(s.has_neighbour && s.place == RandomSearch::kInElement);
    s.skip = below(4) == 0 ? below(4) : 0;
    s.limit = below(8) == 0 ? 200 : 1 + below(6);
    return s;
  }

  static std::string details_of(const PlanDescription& plan) {
    std::string text;
    for (const auto& [name, value] : plan.arguments)
      if (name == "Details") text += value.as_string();
    for (const PlanDescription& child : plan.children) text += details_of(child);
    return text;
  }

  void check(const RandomSearch& s, bool has_graph) {
    db_.options().row_by_row = true;
    const QueryAnswer all = run(s.brute_force());
    db_.options().row_by_row = false;
    HitsByRow passing, found;
    bool fails = false;
    for (const auto& row : all.rows) {
      std::vector<Hit>& hits = passing[row[0].as_integer()];
      fails |= s.may_fail && hits.size() < s.skip + s.limit && row[3].as_boolean();
      hits.push_back({row[1].as_integer(), row[2].as_float()});
    }
    Parameters names;
    for (const char* name : {"words", "linkWords", "vectors", "linkVectors"})
      names.emplace_back(name, graph::Value::string(name));
    const Result<QueryAnswer> answer = db_.run(s.text(), names);
    ++tally_[fails ? "errors" : "answers"];
    if (fails) {
      ASSERT_TRUE(!answer.ok() && answer.error().code == ErrorCode::kArithmetic);
      return;
    }
    ASSERT_TRUE(answer.ok()) << answer.error().message;
    for (const auto& row : answer->rows) found[row[0].as_integer()].push_back({row[1].as_integer(), row[2].as_float()});
    const bool was_listed = details_of(answer->profile.value_or(PlanDescription())).contains("by testing hits: 0");
    ++tally_[std::string(s.fulltext ? "texts" : "vectors") + (was_listed ? " listed" : " tested")];
    for (const int64_t row : {0, 1}) compare(s, passing[row], found[row], s.fulltext || was_listed || !has_graph);
  }

  void compare(const RandomSearch& s, const std::vector<Hit>& passing, const std::vector<Hit>& found, bool is_exact) {
    const auto at = [&](size_t rank) {
      return passing.begin() + static_cast<ptrdiff_t>(std::min(rank, passing.size()));
    };
    const std::vector<Hit> best(at(s.skip), at(s.skip + s.limit));
    ASSERT_EQ(found.size(), best.size());
    ASSERT_TRUE(!is_exact || found == best);
    auto next = passing.begin();
    for (const Hit& hit : found) {
      next = std::find(next, passing.end(), hit);
      ASSERT_TRUE(next++ != passing.end()) << hit.id << " does not pass, is out of order, or has another score";
      ++tally_[std::ranges::count(best, hit) > 0 ? "best hits" : "worse hits"];
    }
  }

  static std::shared_ptr<const graph::ReadAccess> rights(size_t choice) {
    using enum graph::AccessAction;
    constexpr auto kNode = graph::EntityKind::kNode, kRelationship = graph::EntityKind::kRelationship;
    graph::AccessRules rules{{false, kTraverse, kNode, "", ""},
                             {false, kTraverse, kRelationship, "", ""},
                             {false, kRead, kNode, "", ""},
                             {false, kRead, kRelationship, "", ""}};
    if (choice == 0) rules.push_back({true, kTraverse, kNode, "Hidden", ""});
    if (choice == 1) rules.push_back({true, kTraverse, kNode, "B", ""});
    if (choice == 2) rules.push_back({true, kTraverse, kRelationship, "READS", ""});
    for (const char* key : {"v", "s"})
      if (choice == 3) rules.push_back({true, kRead, kNode, "Hidden", key});
    for (const char* key : {"tags", "m", "n"})
      if (choice == 4) rules.push_back({true, kRead, kNode, "B", key});
    return graph::ReadAccess::of(rules);
  }

  ManualClock clock_;
  ManualRunner runner_{clock_};
  MemoryFileSystem files_;
  InProcessDatabase db_;
  std::shared_ptr<VectorIndexes> indexes_;
  std::mt19937 random_{1};
  std::map<std::string, int> tally_;
};

TEST_F(SearchLaw, GivesTheBestOfWhatPasses) {
  InProcessDatabase::Session writer(db_);
  for (uint32_t round = 0; round < 600 && !HasFailure(); ++round) {
    const bool has_graph = round >= 40;
    if (round == 40) build();
    for (const char* on : {"(c:A) ON ", "(c:B) ON ", "()-[c:R]-() ON "}) {
      for (const char* key : {"c.n", "EACH c.tags", "c.m.k"})
        if (round == 300) run(std::string("CREATE INDEX FOR ") + on + key);
    }
    // A shaken planner also forces the listing's budget.
    db_.set_planner({.optimise = round % 10 != 9, .shake = round % 2 == 0 ? 0 : round});
    db_.options().morsel_rows = round % 3 == 0 ? 64 : ExecutionOptions().morsel_rows;
    const size_t version = below(5);  // 0: with own writes; 1: one that the derived index has left behind
    if (version < 2) db_.begin();
    if (version == 0) run(change());
    ASSERT_TRUE(version != 1 || writer.run(change()).ok());
    if (version == 1 && has_graph) build();
    if (below(3) == 0) db_.restrict(rights(below(5)));
    const RandomSearch s = search();
    SCOPED_TRACE(fmt::format("round {}: {}", round, s.text()));
    check(s, has_graph);
    db_.restrict(nullptr);
    db_.rollback();
  }
  for (const char* name : {"errors", "texts listed", "texts tested", "vectors listed", "vectors tested"})
    EXPECT_GT(tally_[name], 10) << name;
  EXPECT_LE(tally_["worse hits"], tally_["best hits"] / 100);
}

TEST_F(SearchLaw, PlainWordsAreNeverOperators) {
  run("CREATE (:A {s: 'and or not tcp ip to é'})");
  for (int i = 0; i < 300; ++i) {
    std::string text, words = "nothing";
    for (size_t left = below(6); left > 0; --left) {
      const std::string word = one_of({"AND", "OR", "NOT", "TCP", "ip", "TO", "w299", "É"});
      text += one_of({"", "+", "-", "!", "(", "[", "{", "\"", "\\", "/", "*", "&&", "\n"}) + word +
              one_of({"", ":", "*", "?", "~", "^", ")", "]", "||", "\\", "\""}) + one_of({" ", "\t"});
      words += " \"" + word + '"';
    }
    const auto hits = [&](const char* query, const std::string& parameter) {
      return graph::to_text(run(fmt::format("CALL db.index.fulltext.queryNodes('words', {}) YIELD node "
                                            "WITH node ORDER BY id(node) RETURN collect(id(node))",
                                            query),
                                {{"text", graph::Value::string(parameter)}})
                                .rows.at(0)[0]);
    };
    ASSERT_EQ(hits("fulltext.plain($text)", text), hits("$text", words)) << text;
  }
}

}  // namespace
}  // namespace graft::cypher
