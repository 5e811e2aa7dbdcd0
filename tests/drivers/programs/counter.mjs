// Four clients raise a counter once for each key. Prints each key with the value that it got.
import neo4j from 'neo4j-driver';

const RAISE = 'MATCH (c:Counter) SET c.value = c.value + $by.step RETURN c.value AS value';
const { GRAFT_URI, GRAFT_USER, GRAFT_PASSWORD } = process.env;
const driver = neo4j.driver(GRAFT_URI, neo4j.auth.basic(GRAFT_USER, GRAFT_PASSWORD));

async function client(first) {
  const session = driver.session();
  for (let number = first; number < Number(process.argv[2]); number += 4) {
    const key = `key-${number}`;
    const { records } = await session.executeWrite((tx) => tx.run(RAISE, { by: { step: neo4j.int(1), key } }), {
      metadata: { 'graft.idempotencyKey': key },
    });
    console.log(`${key} ${records[0].get('value')}`);
  }
  await session.close();
}

await Promise.all([0, 1, 2, 3].map(client));
await driver.close();
