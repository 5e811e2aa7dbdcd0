MATCH (payer:accounts)<-[:PAYER]-(t:transfers)-[:PAYEE]->(payee:accounts)
RETURN payer.owner, payee.owner, sum(t.amount) AS total;
