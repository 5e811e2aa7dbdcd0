// Names for completion and label counts, loaded when a database is chosen and after each run.
import { signal } from '@preact/signals';
import { system, type Connections } from '../bolt/connections';
import { meet } from './look';

export interface Callable {
  name: string;
  signature: string;
  description: string;
}
export interface Names {
  labels: Map<string, number>; // how many nodes
  types: Map<string, number>; // how many relationships
  keys: string[];
  functions: Callable[];
  procedures: Callable[];
}

export const names = signal<Names>({ labels: new Map(), types: new Map(), keys: [], functions: [], procedures: [] });
export const counted = signal(false); // false until the server has answered: an empty map means nothing before
export const nodeCount = signal(0);
export const uniqueKeys = signal(new Map<string, string>()); // by label

const uniqueKeysQuestion = `SHOW CONSTRAINTS YIELD type, entityType, labelsOrTypes, properties
  WHERE entityType = 'NODE' AND type =~ '.*(UNIQUENESS|KEY)' AND size(properties) = 1
  RETURN labelsOrTypes[0] AS label, properties[0] AS key`;

const callables = async (connections: Connections, procedure: string): Promise<Callable[]> => {
  const rows = await connections.ask(system, `CALL ${procedure}() YIELD name, signature, description`);
  return rows.map((row) => row as unknown as Callable).sort((a, b) => a.name.localeCompare(b.name));
};

let owner = ''; // the database that the names are of

export const forgetNames = (database: string) => {
  owner = database;
  names.value = { ...names.peek(), labels: new Map(), types: new Map(), keys: [] };
  uniqueKeys.value = new Map();
  nodeCount.value = 0;
  counted.value = false;
};

export const refreshNames = async (connections: Connections, database: string) => {
  const [counts, keys, total, unique] = await Promise.all([
    connections.ask(database, 'CALL dbms.meta.countDetail()'),
    connections.ask(database, 'CALL db.propertyKeys()'),
    connections.ask(database, 'MATCH (n) RETURN count(n) AS nodes'),
    connections.ask(database, uniqueKeysQuestion).catch(() => []), // the user may not be allowed to list constraints
  ]);
  if (database !== owner) return;
  const pick = (nodes: boolean) =>
    new Map(
      counts.filter((row) => row.is_vertex === nodes && row.label).map((row) => [String(row.label), Number(row.count)]),
    );
  names.value = {
    ...names.value,
    labels: pick(true),
    types: pick(false),
    keys: keys.map((row) => String(row.propertyKey)),
  };
  uniqueKeys.value = new Map(unique.map((row) => [String(row.label), String(row.key)]));
  meet(names.value.labels.keys());
  nodeCount.value = Number(total[0].nodes);
  counted.value = true;
};

export const readCallables = async (connections: Connections) => {
  const [functions, procedures] = await Promise.all([
    callables(connections, 'dbms.functions'),
    callables(connections, 'dbms.procedures'),
  ]);
  names.value = { ...names.value, functions, procedures };
};
