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

// stars-and-raters
MATCH (p:Person)-[r:RATED]->(f:Film) RETURN f.genre AS genre, sum(r.stars) AS stars, count(DISTINCT p.id) AS n ORDER BY genre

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

// Queries as people type them, with functions, lists and stages. Their names begin with `typed-`: `--only typed-`.

// typed-upper-key
MATCH (p:Person) RETURN toUpper(p.tariff) AS tariff, count(*) AS n ORDER BY tariff

// typed-lower-search
MATCH (p:Person) WHERE toLower(p.homepage) CONTAINS 'example/~77' RETURN count(*) AS n

// typed-prefix-key
MATCH (p:Person) RETURN left(p.surname, 9) AS prefix, count(*) AS n, avg(p.credit) AS credit ORDER BY prefix

// typed-site-of-page
MATCH (p:Person) RETURN split(p.homepage, '.')[0] AS site, count(*) AS n ORDER BY n DESC, site LIMIT 10
// typed-site-of-page, for the peers
MATCH (p:Person) RETURN string_split(p.homepage, '.')[1] AS site, count(*) AS n ORDER BY n DESC, site LIMIT 10

// typed-text-lengths
MATCH (p:Person) WHERE substring(p.homepage, 4, 1) <> '1' RETURN size(trim(p.homepage)) AS letters, count(*) AS n ORDER BY letters
// typed-text-lengths, for the peers
MATCH (p:Person) WHERE substring(p.homepage, 5, 1) <> '1' RETURN size(trim(p.homepage)) AS letters, count(*) AS n ORDER BY letters

// typed-joined-key
MATCH (p:Person) RETURN p.tariff + '-' + toString(p.born / 10 * 10) AS cohort, count(*) AS n ORDER BY cohort
// typed-joined-key, for the peers
MATCH (p:Person) RETURN concat(p.tariff, '-', CAST(p.born / 10 * 10, 'STRING')) AS cohort, count(*) AS n ORDER BY cohort

// typed-credit-bands
MATCH (p:Person) RETURN floor(p.credit / 25.0) AS band, count(*) AS n, max(abs(p.born - 1980)) AS spread ORDER BY band

// typed-number-filter
MATCH (p:Person) WHERE sqrt(p.credit) > 4.0 AND p.id % 7 < 5
RETURN count(*) AS n, sum(ceil(coalesce(p.credit, 0.0))) AS total

// typed-names-by-year
MATCH (p:Person) RETURN p.born AS born, count(DISTINCT p.surname) AS names ORDER BY born

// typed-names-by-year-in-stages
MATCH (p:Person) WITH DISTINCT p.born AS born, p.surname AS surname RETURN born, count(*) AS names ORDER BY born

// typed-viewers-by-genre
MATCH (p:Person)-[:RATED]->(f:Film) RETURN f.genre AS genre, count(DISTINCT p.id) AS viewers ORDER BY genre

// typed-genres-of-each
MATCH (p:Person)-[:RATED]->(f:Film) WITH p, count(DISTINCT f.genre) AS genres RETURN genres, count(*) AS n ORDER BY genres

// typed-films-of-each
MATCH (p:Person)-[:RATED]->(f:Film) WITH p, collect(f.id) AS films RETURN size(films) AS rated, count(*) AS n ORDER BY rated

// typed-namesakes
MATCH (p:Person) WITH p.surname AS surname, collect(p.id) AS ids
RETURN surname, size(ids) AS n ORDER BY n DESC, surname LIMIT 10

// typed-years-of-name
MATCH (p:Person) WITH p.surname AS surname, collect(DISTINCT p.born) AS years WHERE size(years) > 20
RETURN count(*) AS n, sum(size(years)) AS total

// typed-join-by-name
MATCH (a:Person), (b:Person) WHERE a.tariff = 'staff' AND b.tariff = 'plus' AND a.surname = b.surname RETURN count(*) AS n

// typed-join-by-value
MATCH (f:Film) WHERE f.genre = 'genre3' MATCH (p:Person) WHERE p.credit = f.budget
RETURN p.tariff AS tariff, count(*) AS n ORDER BY tariff

// typed-same-age
MATCH (a:Person)-[:KNOWS]->(b:Person) WHERE abs(a.born - b.born) <= 2 AND a.tariff <> b.tariff RETURN count(*) AS n

// typed-richer-friend-of-friend
MATCH (a:Person)-[:KNOWS]->(:Person)-[:KNOWS]->(c:Person) WHERE a.tariff = 'plus' AND c.credit > a.credit
RETURN count(*) AS n

// typed-busy-towns
MATCH (p:Person)-[:BASED_IN]->(t:Town) WITH t, count(*) AS people, avg(p.credit) AS credit WHERE people > 200
RETURN toUpper(t.region) AS region, sum(people) AS people, max(credit) AS best ORDER BY region
