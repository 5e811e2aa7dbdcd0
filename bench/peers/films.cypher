// Queries for the generated graph (dataset.py). Each orders its rows completely. Where two steps of a pattern could be
// the same relationship, a predicate excludes that, since the peers allow it and Cypher does not.

// filter-and-add
MATCH (p:Person) WHERE p.born < 1975 AND p.credit > 10.0 RETURN count(*) AS n, sum(p.credit * (2026 - p.born)) AS total

// few-groups
MATCH (p:Person) RETURN p.tariff AS tariff, count(*) AS n, min(p.born) AS first, max(p.credit) AS most ORDER BY tariff

// many-groups
MATCH (p:Person) RETURN p.surname AS surname, sum(p.born) AS total ORDER BY total DESC, surname LIMIT 20

// two-keys
MATCH (p:Person) WHERE p.tariff <> 'free'
RETURN p.tariff AS tariff, p.born AS born, avg(p.credit) AS credit ORDER BY tariff, born

// case-buckets
MATCH (p:Person)
RETURN CASE WHEN p.credit < 10.0 THEN 0 WHEN p.credit < 100.0 THEN 1 ELSE 2 END AS bucket, count(*) AS n ORDER BY bucket

// substring
MATCH (p:Person) WHERE p.homepage CONTAINS '/~12' AND p.homepage STARTS WITH 'site1' RETURN count(*) AS n

// in-list
MATCH (p:Person) WHERE p.born IN [1950, 1966, 1984, 2001] OR p.tariff = 'staff' RETURN count(*) AS n

// distinct-texts
MATCH (p:Person) RETURN count(DISTINCT p.homepage) AS pages

// richest
MATCH (p:Person) WHERE p.born > 1960 RETURN p.id AS id, p.credit AS credit ORDER BY credit DESC, id LIMIT 25

// deep-page
MATCH (p:Person) RETURN p.surname AS surname, p.id AS id ORDER BY surname, id SKIP 4000 LIMIT 5

// stars
MATCH (:Person)-[r:RATED]->(:Film) RETURN r.stars AS stars, count(*) AS n ORDER BY stars

// recent-acquaintances
MATCH (:Person)-[k:KNOWS]->(:Person) WHERE k.met >= 2020 RETURN count(*) AS n, avg(k.met) AS year

// best-known
MATCH (p:Person)<-[:KNOWS]-(:Person) RETURN p.id AS id, count(*) AS n ORDER BY n DESC, id LIMIT 20

// degree-histogram
MATCH (p:Person)-[:KNOWS]->(:Person) WITH p, count(*) AS degree RETURN degree, count(*) AS n ORDER BY degree

// credit-by-region
MATCH (t:Town)<-[:BASED_IN]-(p:Person) RETURN t.region AS region, sum(p.credit) AS credit ORDER BY region

// stars-by-genre
MATCH (:Person)-[r:RATED]->(f:Film) RETURN f.genre AS genre, avg(r.stars) AS stars, count(*) AS n ORDER BY genre

// minutes-by-region
MATCH (t:Town)<-[:BASED_IN]-(p:Person)-[r:RATED]->(f:Film) WHERE f.genre = 'genre7' AND r.stars > 2
RETURN t.region AS region, sum(f.minutes * r.stars) AS minutes ORDER BY region

// rare-end
MATCH (a:Person)-[:KNOWS]->(b:Person) WHERE a.tariff = 'free' AND b.credit > 150.0 AND a.born < b.born
RETURN count(*) AS n

// filter-in-a-branch
MATCH (t:Town)<-[:BASED_IN]-(a:Person)-[:KNOWS]->(b:Person)-[:RATED]->(f:Film) WHERE t.name = 'town11'
RETURN f.genre AS genre, count(*) AS n ORDER BY genre

// filter-at-the-start
MATCH (a:Person)-[:KNOWS]->(b:Person)-[:KNOWS]->(c:Person)-[:RATED]->(:Film) WHERE a.tariff = 'staff'
RETURN count(*) AS n

// same-town
MATCH (a:Person)-[:KNOWS]->(b:Person), (a)-[:BASED_IN]->(t:Town), (b)-[:BASED_IN]->(t) RETURN count(*) AS n

// optional-ratings
MATCH (p:Person) WHERE p.tariff = 'plus' OPTIONAL MATCH (p)-[:RATED]->(f:Film) WHERE f.minutes > 180
RETURN count(*) AS n, count(f) AS long

// known-by-nobody
MATCH (p:Person) WHERE NOT (p)<-[:KNOWS]-(:Person) RETURN count(*) AS n

// near-staff
MATCH (p:Person) WHERE EXISTS { MATCH (p)-[:KNOWS]->(:Person)-[:KNOWS]->(s:Person) WHERE s.tariff = 'staff' }
RETURN count(*) AS n

// no-long-film
MATCH (p:Person) WHERE NOT EXISTS { MATCH (p)-[:RATED]->(f:Film) WHERE f.minutes > 150 } RETURN count(*) AS n

// paths-of-two
MATCH (:Person)-[:KNOWS]->(:Person)-[:KNOWS]->(:Person) RETURN count(*) AS n

// paths-with-filters
MATCH (a:Person)-[:KNOWS]->(b:Person)-[:RATED]->(f:Film) WHERE a.born > 1970 AND f.budget < 20.0 RETURN count(*) AS n

// both-ways
MATCH (a:Person)-[:KNOWS]->(b:Person), (b)-[:KNOWS]->(a) WHERE a.born < b.born RETURN count(*) AS n

// rings-of-three
MATCH (a:Person)-[:KNOWS]->(b:Person)-[:KNOWS]->(c:Person)-[:KNOWS]->(a) RETURN count(*) AS n

// recommend
MATCH (f:Film)<-[:RATED]-(:Person)-[r:RATED]->(g:Film) WHERE f.id = 1 AND g.id <> 1 AND r.stars = 5
RETURN g.id AS id, count(*) AS n ORDER BY n DESC, id LIMIT 20

// within-six-steps
MATCH (a:Person)-[:KNOWS*1..6]->(b:Person) WHERE a.id = 42 AND b.id <> 42 RETURN count(DISTINCT b.id) AS n
