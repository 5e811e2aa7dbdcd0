// Queries for the data of the LDBC Social Network Benchmark: see films.cypher for the rules. The first five need only
// persons, their acquaintances and their interests, which LSQB's data has too.

// social-triangles
MATCH (a:Person)-[:KNOWS]->(b:Person)-[:KNOWS]->(c:Person), (a)-[:KNOWS]->(c) RETURN count(*) AS n

// social-shared-interests
MATCH (a:Person)-[:KNOWS]->(b:Person), (a)-[:HAS_INTEREST]->(t:Tag)<-[:HAS_INTEREST]-(b) RETURN count(*) AS n

// social-interests-two-away
MATCH (a:Person)-[:KNOWS]->(:Person)-[:KNOWS]->(c:Person)-[:HAS_INTEREST]->(:Tag) RETURN count(*) AS n

// social-favourite-tags
MATCH (:Person)-[:HAS_INTEREST]->(t:Tag) RETURN t.id AS id, count(*) AS n ORDER BY n DESC, id LIMIT 20

// social-loners
MATCH (p:Person) WHERE NOT EXISTS { MATCH (p)-[:KNOWS]->(:Person)-[:HAS_INTEREST]->(:Tag) } RETURN count(*) AS n

// comments-by-browser
MATCH (c:Comment) WHERE c.length > 20
RETURN c.browserUsed AS browser, count(*) AS n, avg(c.length) AS length ORDER BY browser

// busiest-authors
MATCH (:Post)-[:HAS_CREATOR]->(p:Person) RETURN p.id AS id, count(*) AS n ORDER BY n DESC, id LIMIT 20

// likes-by-gender
MATCH (a:Person)-[:LIKES]->(:Post)-[:HAS_CREATOR]->(b:Person)
RETURN a.gender AS reader, b.gender AS author, count(*) AS n ORDER BY reader, author

// tags-of-a-country
MATCH (k:Place)<-[:IS_PART_OF]-(:Place)<-[:IS_LOCATED_IN]-(:Person)<-[:HAS_CREATOR]-(:Comment)-[:HAS_TAG]->(t:Tag)
WHERE k.name = 'India' RETURN t.id AS id, count(*) AS n ORDER BY n DESC, id LIMIT 20

// replies-to-acquaintances
MATCH (a:Person)<-[:HAS_CREATOR]-(:Comment)-[:REPLY_OF]->(:Post)-[:HAS_CREATOR]->(b:Person), (a)-[:KNOWS]->(b)
RETURN count(*) AS n

// members-times-posts
MATCH (:Person)<-[:HAS_MEMBER]-(:Forum)-[:CONTAINER_OF]->(:Post)<-[:LIKES]-(:Person) RETURN count(*) AS n

// unanswered-posts
MATCH (p:Post) WHERE NOT EXISTS { MATCH (p)<-[:REPLY_OF]-(c:Comment) WHERE c.length > 50 } RETURN count(*) AS n
