// Finds nodes by a typed value. Indexes answer first; the scans of all nodes that follow have a time limit.
import { connections } from '../app/session';
import { readFailure } from '../bolt/errors';
import { toText, type Node } from '../bolt/values';
import { quoted } from '../cypher/tokens';

export const mostFound = 20;
const mostNamedKeys = 100;
const timeout = 3000; // ms for each statement

export interface Hit {
  node: Node;
  property: string; // the property that matches best, with its value
  rank: number; // 0 for an exact match, 1 for a prefix match, 2 for a substring match
}
export interface Findings {
  hits: Hit[];
  done?: boolean;
  problem?: string;
}

const hitOf = (node: Node, lower: string): Hit => {
  const hits = Object.entries(node.properties).map(([key, value]) => {
    const text = toText(value).toLowerCase();
    const rank = [text === lower, text.startsWith(lower), text.includes(lower), true].indexOf(true);
    return { node, property: `${key}: ${toText(value)}`.slice(0, 40), rank };
  });
  return hits.sort((a, b) => a.rank - b.rank)[0];
};

const statementsFor = async (database: string): Promise<string[]> => {
  const indexes = await connections()
    .ask(database, "SHOW INDEXES WHERE type IN ['RANGE', 'TEXT'] AND entityType = 'NODE' AND state = 'ONLINE'")
    .catch(() => []); // a user who may not list indexes has only the scans
  const seeks = indexes.flatMap(({ type, labelsOrTypes, properties }) => {
    const [[label], [key, ...more]] = [labelsOrTypes, properties] as string[][];
    const tests = ['STARTS WITH $text', type === 'TEXT' ? 'CONTAINS $text' : '= $number'];
    return (more.length ? [] : tests).map(
      (test) => `MATCH (n:${quoted(label)}) WHERE n.${quoted(key)} ${test} RETURN n LIMIT ${mostFound}`,
    );
  });
  // Named keys are read column by column, which is twenty times as fast unless there are very many.
  const keys = (await connections().ask(database, 'CALL db.propertyKeys()')).map((row) => String(row.propertyKey));
  const scan = (test: string) => {
    const fits = (value: string) => `toLower(toStringOrNull(${value})) ${test} $lower`;
    const named = keys.length <= mostNamedKeys && keys.map((key) => fits(`n.${quoted(key)}`)).join(' OR ');
    return `MATCH (n) WHERE ${named || `any(key IN keys(n) WHERE ${fits('n[key]')})`} RETURN n LIMIT ${mostFound}`;
  };
  return [...(seeks.length ? [seeks.join(' UNION ALL ')] : []), scan('CONTAINS'), scan('=')];
};

// Reports the findings whenever they change, until the signal aborts the search.
export const search = async (
  database: string,
  text: string,
  signal: AbortSignal,
  report: (findings: Findings) => void,
): Promise<void> => {
  const lower = text.toLowerCase();
  const isInteger = /^-?\d+$/.test(text) && BigInt.asIntN(64, BigInt(text)) === BigInt(text);
  const parameters = { text, lower, number: isInteger ? BigInt(text) : Number(text) || null };
  const hits = new Map<string, Hit>();
  const tell = (state?: Partial<Findings>) =>
    signal.aborted ||
    report({ hits: [...hits.values()].sort((a, b) => a.rank - b.rank).slice(0, mostFound), ...state });
  const row = ([node]: unknown[]) => {
    hits.set((node as Node).elementId, hitOf(node as Node, lower));
    tell();
  };
  try {
    const statements = await statementsFor(database);
    for (const statement of statements) {
      // The last scan is needed only if longer values may have crowded out the equal ones.
      if (signal.aborted || (statement === statements.at(-1) && hits.size < mostFound)) break;
      const stream = connections().stream(
        database,
        connections().home,
        'READ',
        statement,
        parameters,
        { row },
        { timeout },
      );
      signal.onabort = () => void stream.stop().catch(() => {});
      await stream.done;
    }
    tell({ done: true });
  } catch (error) {
    const { code, message } = readFailure(error);
    const late = `Not all nodes could be searched within ${timeout / 1000} s. An index on the property finds them at once.`;
    tell({ done: true, problem: code.includes('TimedOut') ? late : message });
  }
};
