// Reads a database's snapshots, and the dropped databases.
import { connections } from '../app/session';
import { system, type Parameters } from '../bolt/connections';
import { isForbidden, readFailure } from '../bolt/errors';
import { readFormat } from '../cluster/source';
import { timeOf } from './source';

export interface Kept {
  name: string;
  at: number; // ms since 1970
  until?: number; // the expiry time; absent if the entry never expires
  user: string | null; // null: hidden from this user
  size?: { nodes: number; relationships: number; bytes: number }; // absent unless the user may read the whole graph
}
export type Snapshot = Kept & { txId: number };
export type Dropped = Kept & { id: bigint };

export const neededFormat = 4;

// If the format cannot be read, assume that it suffices: a statement that needs a newer format reports that itself.
export const hasNeededFormat = (): Promise<boolean> =>
  readFormat(connections())
    .then((format) => format >= neededFormat)
    .catch(() => true);

export const toCopy = 'the privilege CREATE DATABASE and the right to read the whole graph';
export const toRestore =
  'READ HISTORY and the rights of db.dropDB: to read and write the whole graph, and to drop its schema';

// Replaces a Forbidden error with a list of all required rights. The server names only the first missing privilege.
export const needs = (rights: string) => (error: unknown) => {
  throw isForbidden(readFailure(error)) ? new Error(`For this you need ${rights}.`) : error;
};

const keptOf = ({ name, expiresAt, nodes, relationships, bytes }: Parameters, at: unknown, user: unknown): Kept => ({
  name: String(name),
  at: timeOf(at),
  until: expiresAt ? timeOf(expiresAt) : undefined,
  user: user as string | null,
  size:
    nodes === null ? undefined : { nodes: Number(nodes), relationships: Number(relationships), bytes: Number(bytes) },
});

// The next two functions return the newest entry first, or null if the cluster's format lacks the feature.
export const readSnapshots = async (database: string): Promise<Snapshot[] | null> => {
  if (!(await hasNeededFormat())) return null;
  const rows = await connections().ask(database, 'CALL db.snapshot.list()');
  return rows.map((row) => ({ ...keptOf(row, row.createdAt, row.createdBy), txId: Number(row.txId) })).reverse();
};

export const readDropped = async (): Promise<Dropped[] | null> => {
  if (!(await hasNeededFormat())) return null;
  const rows = await connections().ask(system, 'SHOW DROPPED DATABASES YIELD *');
  return rows
    .map((row) => ({ ...keptOf(row, row.droppedAt, row.droppedBy), id: row.id as bigint }))
    .sort((a, b) => b.at - a.at);
};
