// Blocks the event loop between COMMIT and its answer. Prints what the server holds.
import neo4j from 'neo4j-driver';

const { GRAFT_URI, GRAFT_USER, GRAFT_PASSWORD } = process.env;
const driver = neo4j.driver(GRAFT_URI, neo4j.auth.basic(GRAFT_USER, GRAFT_PASSWORD), { userAgent: 'shop/1.0' });
const session = driver.session();
let attempts = 0;
await session.executeWrite(async (tx) => {
  await tx.run('CREATE (:Order)');
  if (++attempts === 1) setImmediate(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3500));
});
const { records } = await session.run('MATCH (n:Order) RETURN count(n) AS orders');
console.log(`${attempts} attempt, ${records[0].get('orders')} order`);
await session.close();
await driver.close();
