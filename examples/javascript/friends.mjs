// Counts a meeting of Ada with her friends, exactly once, and reads whom she knows.
import { randomUUID } from "node:crypto"
import neo4j from "neo4j-driver"

const { GRAFT_URI = "neo4j://127.0.0.2:7687", GRAFT_USER = "admin", GRAFT_PASSWORD = "73@TuGraph" } = process.env
const driver = neo4j.driver(GRAFT_URI, neo4j.auth.basic(GRAFT_USER, GRAFT_PASSWORD))
const session = driver.session({ database: "default" })

// The driver repeats this even if the answer to its commit is lost. The key makes that safe.
await session.executeWrite(tx => tx.run(
  `MERGE (p:Person {name: $name})
   WITH p UNWIND $friends AS friend
   MERGE (f:Person {name: friend}) MERGE (p)-[k:KNOWS]->(f)
   SET k.meetings = coalesce(k.meetings, 0) + 1`,
  { name: "Ada", friends: ["Grace", "Edsger"] }),
{ metadata: { "graft.idempotencyKey": randomUUID() } })

const { records } = await session.executeRead(tx => tx.run(
  "MATCH (:Person {name: $name})-[:KNOWS]->(f) RETURN f.name AS friend ORDER BY friend DESC", { name: "Ada" }))
console.log("Ada knows", records.map(record => record.get("friend")).join(", "))

await session.close()
await driver.close()
