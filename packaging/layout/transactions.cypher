// auto-commit lookup
MATCH (c:Customer {id: $customer}) RETURN c.email, c.points;

// auto-commit insert
CREATE (:Visit {key: toString($new), city: $city, at: timestamp()});

// auto-commit update
MATCH (p:Product {id: $product}) SET p.views = coalesce(p.views, 0) + 1;

// auto-commit link
MATCH (a:Customer {id: $customer}), (b:Customer {id: $other}) MERGE (a)-[:FOLLOWS]->(b);

// read a profile
MATCH (c:Customer {email: 'c' + $customer + '@example.org'}) RETURN c;
MATCH (:Customer {id: $customer})-[:PLACED]->(o) RETURN o.id, o.day, o.status ORDER BY o.day DESC LIMIT 5;

// read an order
MATCH (o:Order {id: $order})-[l:CONTAINS]->(p) RETURN o {.id, .status}, l, p.name, l.quantity * p.price AS total;

// read neighbours
MATCH (:Customer {id: $customer})-[:FOLLOWS]->()-[:FOLLOWS]->(c) WHERE c.age > 30 RETURN DISTINCT c.id;

// register
CREATE (v:Visit {key: toString($new), word: $word}) RETURN elementId(v);

// edit
MATCH (c:Customer {id: $customer}) RETURN c.city, c.age;
MATCH (c:Customer {id: $customer}) SET c.city = $city;

// give points
MATCH (c:Customer {id: $customer}) RETURN c.points;
MATCH (c:Customer {id: $customer}) SET c.points = $amount;
MATCH (c:Customer {id: $other}) SET c.points = c.points + $amount RETURN c.points;

// buy
MATCH (p:Product {id: $product}) RETURN p.price, p.stock;
MATCH (p:Product {id: $product}) SET p.stock = p.stock - $amount;
MATCH (c:Customer {id: $customer}) CREATE (c)-[:PLACED]->(:Order {id: $new, day: date(), status: 'open'});
MATCH (o:Order {id: $new}), (p:Product {id: $product}) CREATE (o)-[:CONTAINS {quantity: $amount}]->(p);

// rate once
MATCH (:Customer {id: $customer})-[r:RATED]->(:Product {id: $product}) RETURN count(r);
MATCH (c:Customer {id: $customer}), (p:Product {id: $product})
MERGE (c)-[r:RATED]->(p) ON CREATE SET r.stars = $amount ON MATCH SET r.stars = r.stars + 1;

// cancel
MATCH (o:Order {id: $order}) RETURN o.status;
MATCH (o:Order {id: $order}) DETACH DELETE o;
MATCH (c:Customer {id: $customer}) REMOVE c.likes, c:Active;
