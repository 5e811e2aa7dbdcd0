// schema
CREATE CONSTRAINT FOR (c:Customer) REQUIRE c.id IS UNIQUE;
CREATE CONSTRAINT FOR (p:Product) REQUIRE p.id IS UNIQUE;
CREATE CONSTRAINT FOR (o:Order) REQUIRE o.id IS UNIQUE;
CREATE CONSTRAINT FOR (c:Category) REQUIRE c.id IS UNIQUE;
CREATE CONSTRAINT FOR (v:Visit) REQUIRE v.key IS UNIQUE;
CREATE CONSTRAINT FOR (t:Tag) REQUIRE t.name IS UNIQUE;
CREATE INDEX FOR (c:Customer) ON (c.email);
CREATE INDEX FOR (o:Order) ON (o.day);
CREATE FULLTEXT INDEX names FOR (p:Product) ON EACH [p.name];

// files
LOAD CSV WITH HEADERS FROM 'file:///orders.csv' AS row
CALL (row) {
  MATCH (c:Customer {id: toInteger(row.customer)})
  CREATE (c)-[:PLACED]->(:Order {id: toInteger(row.id), day: date(row.day), status: row.status})
} IN TRANSACTIONS OF 2000 ROWS;
LOAD CSV WITH HEADERS FROM 'file:///lines.csv' AS row
MATCH (o:Order {id: toInteger(row.order)}), (p:Product {id: toInteger(row.product)})
CREATE (o)-[:CONTAINS {quantity: toInteger(row.quantity)}]->(p);
UNWIND range(0, $categories - 1) AS id CREATE (:Category {id: id, name: 'category ' + id});
MATCH (c:Category), (parent:Category) WHERE c.id > 0 AND parent.id = (c.id - 1) / 3 CREATE (c)-[:PART_OF]->(parent);
MATCH (p:Product) MATCH (c:Category {id: p.id % $categories}) MERGE (p)-[:IN]->(c);
CREATE INDEX FOR (p:Product) ON (p.price);
CALL db.awaitIndexes();

// batches
UNWIND $rows AS row CREATE (d:Draft) SET d = row;
UNWIND $rows AS row MERGE (v:Visit {key: 'v' + row.new}) ON CREATE SET v.city = row.city, v.seen = datetime();
UNWIND $rows AS row
MATCH (c:Customer {id: row.customer}), (p:Product {id: row.product})
MERGE (c)-[r:RATED]->(p) SET r.stars = row.amount
FOREACH (name IN [row.word, row.city] | MERGE (t:Tag {name: name}) MERGE (p)-[:TAGGED]->(t));
UNWIND $rows AS row MATCH (c:Customer {id: row.other}) SET c += {city: row.city, likes: [row.word]}, c:Active;
MATCH (d:Draft) WITH d LIMIT 300 DETACH DELETE d;
MATCH ()-[r:RATED]->() WITH r LIMIT 50 DELETE r;
