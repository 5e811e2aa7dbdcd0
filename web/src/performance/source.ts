// Reads a database's statement statistics and index advice from all members.
import type { Plan } from 'neo4j-driver-lite';
import { connections } from '../app/session';
import type { Parameters } from '../bolt/connections';

const figures = [
  'calls',
  'errors',
  'conflicts',
  'rows',
  'totalMs',
  'meanMs',
  'p99Ms',
  'maxMs',
  'maxMemory',
  'waitMs',
] as const;
export type Figure = (typeof figures)[number];

export interface Cost extends Record<Figure, number> {
  query: string;
  plan?: Plan;
  blockedBy?: string; // the statement that this one has mostly waited for, if the user may see it
  missing: number[]; // the members that have not answered
}
export interface Advice {
  statement: string;
  queries: string[];
  scanned: number;
  kept: number;
  missing: number[];
}

// The server lists operators from the top, each after its parent.
const treeOf = (outline: Parameters[]): Plan | undefined => {
  const path: Plan[] = [];
  for (const { operator, details, depth } of outline) {
    const step: Plan = {
      operatorType: String(operator),
      arguments: { Details: String(details) },
      identifiers: [],
      children: [],
    };
    path[Number(depth) - 1]?.children.push(step);
    path[Number(depth)] = step;
  }
  return path[0];
};

const missingIn = (row: Parameters) => (row.missingMembers as bigint[]).map(Number);

export const readCosts = async (database: string): Promise<Cost[]> =>
  (await connections().ask(database, 'CALL db.stats.statements()')).map((row) => ({
    ...(Object.fromEntries(figures.map((name) => [name, Number(row[name] ?? 0)])) as Record<Figure, number>),
    query: String(row.query),
    blockedBy: row.blockedBy ? String(row.blockedBy) : undefined,
    plan: treeOf((row.plan ?? []) as Parameters[]),
    missing: missingIn(row),
  }));

export const readAdvice = async (database: string): Promise<Advice[]> =>
  (await connections().ask(database, 'CALL db.stats.indexAdvice()')).map((row) => ({
    statement: String(row.createStatement),
    queries: row.queries as string[],
    scanned: Number(row.rowsScanned),
    kept: Number(row.rowsKept),
    missing: missingIn(row),
  }));

// Works without a leader. Returns the message for the user.
export const clearFigures = async (database: string): Promise<string> => {
  const [{ success, message }] = await connections().ask(database, "CALL db.stats.clear('QUERIES')");
  return success ? 'The figures were cleared' : String(message);
};
