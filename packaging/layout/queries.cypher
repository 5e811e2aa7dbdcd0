// scans and aggregates
MATCH (c:Customer) WHERE c.age >= 30 AND c.age < 60 AND c.city <> $city RETURN count(*), avg(c.age), max(c.email);
MATCH (c:Customer) RETURN c.city, c.age / 10 AS decade, count(*) AS n, sum(c.points), min(c.age) ORDER BY n DESC, decade;
MATCH (p:Product) WHERE p.name CONTAINS $word OR p.name STARTS WITH 'oak' RETURN p ORDER BY p.price DESC LIMIT 20;
MATCH (o:Order) RETURN o.day.year AS year, o.status, count(*), count(DISTINCT o.day) ORDER BY year;
MATCH ()-[l:CONTAINS]->() WHERE l.quantity IN [1, 2, $amount] RETURN l.quantity, count(l);
MATCH (n) RETURN labels(n) AS labels, count(*);
MATCH (c:Customer) RETURN c.id, c.email, c.age * 1.5 AS score ORDER BY c.city, score DESC SKIP 10 LIMIT 1500;

// ranges and searches
MATCH (o:Order) WHERE date('2022-01-01') <= o.day < date('2022-01-01') + duration({months: $amount}) RETURN count(o);
MATCH (p:Product) WHERE p.price > $amount RETURN p.id, p.price ORDER BY p.price LIMIT 50;
MATCH (c:Customer) WHERE c.id IN range($customer, $customer + 200) RETURN collect(c.email);
CALL db.index.fulltext.queryNodes('names', $word) YIELD node, score RETURN node.name, score LIMIT 10;

// joins
MATCH (c:Customer {city: $city})-[:PLACED]->(o:Order)-[l:CONTAINS]->(p:Product)-[:IN]->(k:Category)
WHERE o.status <> 'open'
RETURN k.name, sum(l.quantity * p.price) AS revenue, count(DISTINCT c) AS buyers ORDER BY revenue DESC LIMIT 10;
MATCH (:Product {id: $product})<-[:CONTAINS]-(:Order)-[:CONTAINS]->(p) RETURN p.name, count(*) AS n ORDER BY n DESC LIMIT 5;
MATCH (c:Customer) OPTIONAL MATCH (c)-[:PLACED]->(o) WHERE o.day.month = $amount
WITH c, count(o) AS orders RETURN orders, count(c) ORDER BY orders;
MATCH (a:Customer)-[:FOLLOWS]->(b)-[:FOLLOWS]->(c)<-[:FOLLOWS]-(a) RETURN count(*);
MATCH (a:Customer)-[:FOLLOWS]->()-[:FOLLOWS]->(c) WHERE a.age < 25 AND c.city = a.city RETURN count(*), count(DISTINCT c);
MATCH (c:Customer {city: $city}), (p:Product) WHERE c.age = toInteger(p.price) RETURN count(*);
MATCH (:Customer {id: $customer})-[:FOLLOWS]-(f)-[r:PLACED|RATED]->(x) RETURN type(r), f.id, x LIMIT 100;
MATCH (c:Customer)-[:FOLLOWS]->(f) WITH f, collect(c.age) AS ages WHERE size(ages) > 10
UNWIND ages AS age RETURN f.city, avg(age), percentileCont(age, 0.5), stDev(age);

// subqueries
MATCH (c:Customer) WHERE NOT (c)-[:PLACED]->() AND EXISTS { (c)<-[:FOLLOWS]-(f) WHERE f.age > 80 } RETURN count(c);
MATCH (p:Product) RETURN p.id, COUNT { (p)<-[:CONTAINS]-() } AS sold ORDER BY sold DESC, p.id LIMIT 10;
MATCH (k:Category) CALL (k) { MATCH (k)<-[:IN]-(p) RETURN p ORDER BY p.price DESC LIMIT 3 } RETURN k.name, collect(p.name);
MATCH (c:Customer {city: $city}) RETURN c {.id, friends: [(c)-[:FOLLOWS]->(f) WHERE f.age < 40 | f.email]} LIMIT 200;
MATCH (c:Customer {city: $city}) RETURN c.id AS id UNION MATCH (p:Product) WHERE p.stock < 500 RETURN p.id AS id;

// paths
MATCH (:Customer {id: $customer})-[:FOLLOWS*1..3]->(c) RETURN count(DISTINCT c);
MATCH (a:Customer {id: $customer})-[:FOLLOWS*2..4]->(c:Customer {city: $city}) WHERE c <> a RETURN count(*);
MATCH p = shortestPath((:Customer {id: $customer})-[:FOLLOWS*]-(:Customer {id: 0})) RETURN p, length(p);
MATCH p = allShortestPaths((:Customer {id: $other})-[:FOLLOWS*..6]->(:Customer {id: 1})) RETURN [n IN nodes(p) | n.id];
MATCH (p:Product)-[:IN]->()-[:PART_OF*0..]->(k:Category) RETURN k.name, count(p), max(p.price);
MATCH (:Customer {id: $customer}) ((a)-[:FOLLOWS]->(b) WHERE a.age < b.age + 20){1,3} (c) RETURN c.city, count(*);

// expressions
MATCH (p:Product)
WITH p, split(p.name, ' ') AS words, CASE WHEN p.price < 10 THEN 'low' WHEN p.price < 50 THEN 'mid' ELSE 'high' END AS class
WHERE any(word IN words WHERE word = $word) OR p.name =~ '.*l[ai].*' OR p.views IS NOT NULL
RETURN class, toUpper(head(words)), round(avg(abs(p.price - 50))), sum(reduce(n = 0, word IN words | n + size(word)));
MATCH (c:Customer) RETURN substring(c.email, 0, 2) + toString(c.age % 3) AS key, sum(toFloat(coalesce(c.points, 0)) / c.age);
