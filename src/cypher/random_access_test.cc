// Random queries by users with random rights must return the same results as on a copy of the graph with all hidden
// data deleted.

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <set>

#include "cypher/test_database.h"
#include "cypher/test_random_queries.h"
#include "testing/setting.h"

namespace graft::cypher {
namespace {

using graph::AccessAction;
using graph::AccessRule;
using graph::AccessRules;
using graph::EntityKind;
using graph::Value;

const std::vector<std::string> kLabels = {"A", "B", "C"}, kTypes = {"R", "S", "T"},
                               kKeys = {"id", "x", "y", "s", "w", "t", "v"};

class RandomRules {
 public:
  explicit RandomRules(uint32_t seed) : random_(seed) {}

  AccessRules next() {
    AccessRules rules;
    for (EntityKind kind : {EntityKind::kNode, EntityKind::kRelationship}) {
      const std::vector<std::string>& names = kind == EntityKind::kNode ? kLabels : kTypes;
      for (AccessAction action : {AccessAction::kTraverse, AccessAction::kRead}) {
        const bool all = below(4) != 0;
        if (all) rules.push_back({false, action, kind, "", ""});
        for (int n = below(all ? 2 : 4); n > 0; --n) rules.push_back({false, action, kind, pick(names), key(action)});
        for (int n = below(3); n > 0; --n) {
          AccessRule rule{true, action, kind, below(8) == 0 ? "" : pick(names), key(action)};
          if (!rule.name.empty() || !rule.key.empty()) rules.push_back(rule);  // otherwise nothing is left
        }
      }
    }
    return rules;
  }

 private:
  int below(int n) { return std::uniform_int_distribution<int>(0, n - 1)(random_); }
  std::string pick(const std::vector<std::string>& from) {
    return from[static_cast<size_t>(below(static_cast<int>(from.size())))];
  }
  std::string key(AccessAction action) { return action == AccessAction::kTraverse || below(3) == 0 ? "" : pick(kKeys); }

  std::mt19937 random_;
};

// The rules word for word, without numbers and short cuts.
bool allows(const AccessRules& rules, AccessAction action, EntityKind kind, const std::set<std::string>& names,
            const std::string& key = "") {
  bool granted = false;
  for (const AccessRule& rule : rules) {
    if (rule.action != action || rule.kind != kind) continue;
    if (!rule.name.empty() && !names.contains(rule.name)) continue;
    if (!rule.key.empty() && rule.key != key) continue;
    if (rule.deny) return false;
    granted = true;
  }
  return granted;
}

std::set<std::string> names_in(const Value& v) {
  if (v.type() == graph::ValueType::kString) return {std::string(v.as_string())};
  std::set<std::string> names;
  for (const Value& name : v.as_list()) names.emplace(name.as_string());
  return names;
}

void must(InProcessDatabase& database, const std::string& text, const Parameters& parameters = {}) {
  const auto answer = database.run(text, parameters);
  ASSERT_TRUE(answer.ok()) << text << ": " << answer.error().message;
}

// Deletes the hidden nodes or relationships, then the hidden properties of the others.
void delete_hidden(InProcessDatabase& database, const AccessRules& rules, EntityKind kind) {
  const bool nodes = kind == EntityKind::kNode;
  const std::string match = nodes ? "MATCH (e)" : "MATCH ()-[e]->()";
  graph::List hidden;
  std::map<std::string, graph::List> unreadable;
  const auto all = database.run(match + " RETURN id(e), " + (nodes ? "labels(e)" : "type(e)") + ", keys(e)").value();
  for (const auto& row : all.rows) {
    const std::set<std::string> names = names_in(row[1]);
    if (!allows(rules, AccessAction::kTraverse, kind, names)) hidden.push_back(row[0]);
    for (const std::string& key : names_in(row[2]))
      if (!allows(rules, AccessAction::kRead, kind, names, key)) unreadable[key].push_back(row[0]);
  }
  must(database, match + " WHERE id(e) IN $ids DETACH DELETE e", {{"ids", Value::list(std::move(hidden))}});
  for (auto& [key, ids] : unreadable)
    must(database, match + " WHERE id(e) IN $ids REMOVE e." + key, {{"ids", Value::list(std::move(ids))}});
}

// Queries about things that patterns do not reach: everything about an entity, paths, counts, searches, overviews.
class OtherQueries {
 public:
  explicit OtherQueries(uint32_t seed) : random_(seed) {}

  std::string next() {
    static const std::vector<std::string> kQueries = {
        "MATCH (n) RETURN n, labels(n) AS l, properties(n) AS p, keys(n) AS k, n:A|B AS ab",
        "MATCH (a)-[r]->(b) RETURN r, type(r) AS t, properties(r) AS p, startNode(r) = a AS s, endNode(r).id AS e",
        "MATCH (n:%l) RETURN count(n) AS n",
        "MATCH (n) RETURN count(*) AS n",
        "MATCH ()-[r]->() RETURN count(r) AS n",
        "MATCH ()-[r:%t]->() RETURN count(*) AS n",
        "MATCH ()-[r:%t|%t]-() RETURN count(*) AS n",
        "MATCH (:%l)-[r:%t]->() RETURN count(*) AS n",
        "MATCH (:%l)<-[r:%t]-() RETURN count(*) AS n",
        "MATCH (n:%l) RETURN count(n.%k) AS n, count(DISTINCT n.%k) AS d",
        "MATCH (n) WHERE id(n) = %n RETURN n, n.id AS i",
        "MATCH (n) WHERE id(n) IN [%n, %n] RETURN n, COUNT { (n)--() } AS d",
        "MATCH ()-[r]->() WHERE id(r) = %n RETURN r, r.w AS w",
        "MATCH (n) WHERE elementId(n) = '%n' RETURN n",
        "MATCH (n:%l) RETURN n.id AS i, COUNT { (n)-->() } AS o, COUNT { (n)<-[:%t]-() } AS i2, COUNT { (n)-[:%t]-() } "
        "AS b",
        "MATCH p = (a:%l)-[*1..3]->(b) RETURN length(p) AS l, [n IN nodes(p) | n.id] AS i, size(relationships(p)) AS r",
        "MATCH p = shortestPath((a:%l)-[*]-(b)) WHERE a <> b RETURN a.id AS a, b.id AS b, length(p) AS l",
        "MATCH p = shortestPath((a)-[:%t*..4]->(b:%l)) WHERE a <> b RETURN a.id AS a, b.id AS b, length(p) AS l",
        "MATCH p = allShortestPaths((a:%l)-[*..4]-(b)) WHERE a <> b RETURN a.id AS a, b.id AS b, count(p) AS l",
        "MATCH p = ANY SHORTEST (a:%l)-[:%t|%t]->+(b) RETURN a.id AS a, b.id AS b, length(p) AS l",
        "MATCH (a) ((x)-[r:%t]->(y) WHERE x.x <= y.x){1,3} (b) RETURN a.id AS a, [n IN x | n.id] AS x, b.id AS b",
        "MATCH (n) WHERE n.%k IS NULL RETURN n.id AS i",
        "MATCH (n:%l) WHERE n.x IS NOT NULL RETURN n.x AS a ORDER BY a",
        "MATCH (n:%l) RETURN max(n.x) AS hi, min(n.x) AS lo, sum(n.y) AS s",
        "MATCH ()-[r:%t]-() WHERE r.w >= %n RETURN r.w AS w, count(*) AS n",
        "MATCH (a)-[r:%t]->(b) WHERE r.w IS NOT NULL RETURN r.w AS w, a.id AS a",
        "MATCH (a:%l)-[:%t]-(b)-[:%t]-(c), (a)--(c) RETURN count(*) AS n",
        "MATCH (a)--(b)--(c)--(a) RETURN a.id AS a, count(*) AS n",
        "MATCH (n:%l) OPTIONAL MATCH (n)-[r:%t]->(m:%l) RETURN n.id AS n, m.id AS m, r.w AS w",
        "CALL db.labels()",
        "CALL db.relationshipTypes()",
        "CALL dbms.meta.count()",
        "CALL dbms.meta.countDetail() YIELD label, count WITH * WHERE count > 0 RETURN *",
        "CALL db.schema.nodeTypeProperties()",
        "CALL db.schema.relTypeProperties()",
        "CALL db.schema.visualization() YIELD nodes, relationships RETURN [n IN nodes | labels(n)] AS names, "
        "[r IN relationships | labels(startNode(r)) + type(r) + labels(endNode(r))] AS links",
        "CALL db.index.fulltext.queryNodes('text', '%w') YIELD node, score RETURN node, score",
        "CALL db.index.fulltext.queryNodes('text', 's:%w~ t:%w') YIELD node, score RETURN node, score",
        "CALL db.index.fulltext.queryNodes('text', '%w* OR \"ab bc\"') YIELD node, score RETURN node, score",
        "CALL db.index.fulltext.queryRelationships('notes', '%w') YIELD relationship, score RETURN relationship, score",
        "CALL db.index.vector.queryNodes('vectors', 3, [1.0, %n]) YIELD node, score RETURN node, score",
        "CALL algo.pagerank(3) YIELD node, pr RETURN node, round(pr, 6) AS pr",
        "MATCH (a:%l), (b) WHERE a <> b CALL algo.shortestPath(a, b) YIELD nodeCount, totalCost RETURN a.id AS a, b.id "
        "AS b, nodeCount, totalCost",
    };
    std::string text = pick(kQueries);
    for (size_t at = text.find('%'); at != std::string::npos; at = text.find('%', at)) {
      const char what = text[at + 1];
      text.replace(at, 2,
                   what == 'l'   ? pick(kLabels)
                   : what == 't' ? pick(kTypes)
                   : what == 'k' ? pick(kKeys)
                   : what == 'w' ? pick({"ab", "abc", "bc", "b", "xab"})
                                 : std::to_string(below(5)));
    }
    return text;
  }

  std::vector<std::string> graph() {
    return {"CREATE FULLTEXT INDEX text FOR (n:A|B) ON EACH [n.s, n.t]",
            "CREATE FULLTEXT INDEX notes FOR ()-[r:R|S]-() ON EACH [r.t]",
            "CREATE VECTOR INDEX vectors FOR (n:A) ON (n.v) OPTIONS {indexConfig: {`vector.dimensions`: 2, "
            "`vector.similarity_function`: 'euclidean'}}",
            "MATCH (n) SET n.v = [n.id % 5, 1.0], n.t = ['ab bc', 'abc', 'b bc ab', 'xab', 'bc'][(n.id * 7 + " +
                std::to_string(below(5)) + ") % 5]",
            "MATCH ()-[r]->() SET r.t = ['ab', 'bc ab', 'abc'][r.w % 3]"};
  }

 private:
  int below(int n) { return std::uniform_int_distribution<int>(0, n - 1)(random_); }
  std::string pick(const std::vector<std::string>& from) {
    return from[static_cast<size_t>(below(static_cast<int>(from.size())))];
  }
  std::mt19937 random_;
};

std::string to_text(const AccessRules& rules) {
  std::string text;
  for (const AccessRule& rule : rules) {
    text += std::string(rule.deny ? "DENY " : "GRANT ") + (rule.action == AccessAction::kRead ? "READ " : "TRAVERSE ") +
            (rule.kind == EntityKind::kNode ? "node " : "relationship ") + (rule.name.empty() ? "*" : rule.name) +
            (rule.key.empty() ? "" : "." + rule.key) + "\n";
  }
  return text;
}

// An index in which the user can see nothing does not exist for that user. On the copy it is empty.
bool misses_empty_index(const Result<QueryAnswer>& given, const Result<QueryAnswer>& right) {
  return !given.ok() && given.error().message.starts_with("There is no such") && right.ok() && right->rows.empty();
}

// One random graph and user.
struct Compared {
  explicit Compared(uint32_t seed)
      : options{.optimise = seed % 5 != 0, .shake = seed % 5 == 1 ? seed : 0},
        queries(seed),
        others(seed),
        rules(RandomRules(seed).next()) {
    std::vector<std::string> texts = queries.graph();
    for (const std::string& text : others.graph()) texts.push_back(text);
    for (const std::string& text : texts) {
      for (InProcessDatabase* database : {&whole, &copy}) must(*database, text);
    }
    for (EntityKind kind : {EntityKind::kNode, EntityKind::kRelationship}) delete_hidden(copy, rules, kind);
    whole.restrict(graph::ReadAccess::of(rules));
  }

  const PlannerOptions options;
  RandomQueries queries;
  OtherQueries others;
  const AccessRules rules;
  InProcessDatabase whole{options}, copy{options};
};

TEST(RandomAccess, AnswersAreThoseOfACopyWithoutWhatIsHidden) {
  const int wanted = test_setting("GRAFT_ACCESS_QUERIES", 1500), per_graph = 50;
  int asked = 0, with_rows = 0, different = 0;
  for (int seed = test_setting("GRAFT_ACCESS_SEED", 1); asked < wanted && different < 10; ++seed) {
    Compared compared(static_cast<uint32_t>(seed));
    SCOPED_TRACE("GRAFT_ACCESS_SEED=" + std::to_string(seed) + "\n" + to_text(compared.rules));
    if (seed % 3 == 0) compared.whole.begin();  // reads of an open transaction, with a read set
    for (int i = 0; i < per_graph; ++i, ++asked) {
      const std::string text = i % 2 == 0 ? compared.queries.query() : compared.others.next();
      const auto given = compared.whole.run(text), right = compared.copy.run(text);
      const bool ordered = text.find("ORDER BY a") != std::string::npos;
      const bool same = misses_empty_index(given, right) ||
                        (given.ok() == right.ok() && (given.ok() ? rows_of(*given, ordered) == rows_of(*right, ordered)
                                                                 : given.error().message == right.error().message));
      different += same ? 0 : 1;
      with_rows += right.ok() && !right->rows.empty() ? 1 : 0;
      EXPECT_TRUE(same) << text << "\n"
                        << (given.ok() ? ::testing::PrintToString(rows_of(*given, ordered)) : given.error().message)
                        << "\ninstead of\n"
                        << (right.ok() ? ::testing::PrintToString(rows_of(*right, ordered)) : right.error().message);
      if (!given.ok() && seed % 3 == 0) compared.whole.begin();  // an error ends the transaction
    }
  }
  EXPECT_GT(with_rows, asked / 3);
}

}  // namespace
}  // namespace graft::cypher
