// Which indexes and constraints a commit created or dropped: the difference between the states before and after it.
import { useEffect, useState } from 'preact/hooks';
import { connections } from '../app/session';
import type { Parameters } from '../bolt/connections';
import type { Commit } from './source';

// To read the past, the server undoes all later commits in memory. This timeout limits the cost of a mere caption.
const timeout = 3000; // ms

type Definitions = Map<string, string>; // descriptions by CREATE statement, or by name in an element type

const describe = (noun: string, { name, type, entityType, labelsOrTypes, properties }: Parameters): string => {
  const kind = String(type)
    .replace(/^(NODE|RELATIONSHIP)_(PROPERTY_(?=EXISTENCE))?/, '')
    .replaceAll('_', ' ')
    .toLowerCase();
  const on = Array.isArray(labelsOrTypes)
    ? `${labelsOrTypes.join('|')}(${((properties ?? []) as string[]).join(', ')})`
    : `all ${String(entityType).toLowerCase()}s`;
  return `the ${kind} ${noun} “${name}” on ${on}`;
};

const readDefinitions = async (state: string): Promise<Definitions> => {
  const all = connections();
  const read = async (noun: string, statement: string) =>
    (await all.answer(state, statement, {}, all.home, 'READ', { timeout })).rows.map(
      (row) => [String(row.createStatement ?? row.name), describe(noun, row)] as const,
    );
  return new Map([
    ...(await read('constraint', 'SHOW ALL CONSTRAINTS YIELD *')),
    ...(await read('index', 'SHOW INDEXES YIELD * WHERE owningConstraint IS NULL')),
  ]);
};

const only = (verb: string, these: Definitions, others: Definitions): string[] =>
  [...these].filter(([statement]) => !others.has(statement)).map(([, description]) => `${verb} ${description}`);

// Returns the schema changes by txId, as they are loaded. After a refusal or a timeout, older commits are not tried,
// because they would fail too.
export const useSchemaChanges = (database: string, newestFirst: Commit[] = []): Map<number, string[]> => {
  const [known, setKnown] = useState(new Map<number, string[]>());
  const wanted = newestFirst.filter(({ schemaChanged }) => schemaChanged).map(({ txId }) => txId);
  useEffect(() => {
    let shown = true;
    const read = async () => {
      for (const txId of wanted.filter((id) => !known.has(id))) {
        if (!shown) return;
        const after = await readDefinitions(`${database}@${txId}`);
        const before = await readDefinitions(`${database}@${txId - 1}`);
        setKnown((all) =>
          new Map(all).set(txId, [...only('Dropped', before, after), ...only('Created', after, before)]),
        );
      }
    };
    read().catch(() => {}); // the rows go on saying that the schema changed
    return () => void (shown = false);
  }, [wanted.join()]);
  return known;
};
