// What the user wants made of a table, and the statements that do it. Cells reach the server only as parameters.
import { quoted } from '../cypher/tokens';
import { number } from '../ui/text';
import { ImportError } from './decode';
import type { Row, Table } from './table';
import { typeOf, types, type TypeName } from './types';

export interface Column {
  property: string;
  type: TypeName | 'skip';
}
// The node at one end of a relationship: that with the label whose property `key` equals the column's cell.
export interface End {
  column: number;
  label: string;
  key: string;
}
export interface Plan {
  kind: 'nodes' | 'relationships';
  columns: Column[];
  label: string;
  key: number | null; // the column by which a node that exists is found, and updated
  type: string;
  ends: [End, End];
  createEnds: boolean;
  index: boolean; // on the properties by which nodes are found
}

export interface Script {
  indexes: string[];
  statement: string; // for a batch, `$rows`
  namesRows?: boolean; // it may leave rows out, and returns the numbers of the others as `imported`
  sample: string; // a query for some of what was imported
  values: (row: Row) => unknown[]; // an element of `$rows`
}

const sampled = 200;
const endNames = [/^[:_~]?(from|source|src|start)([ _]?id)?$/i, /^[:_~]?(to|target|dst|end)([ _]?id)?$/i];

// `labels` are those that the database has.
export const firstPlan = (fileName: string, { names, rows }: Table, labels: string[]): Plan => {
  const stem = fileName.replace(/\.\w+$/, '');
  const named = endNames.map((pattern) => names.findIndex((name) => pattern.test(name)));
  const hasEnds = !named.includes(-1);
  const end = (side: number): End => ({
    column: hasEnds ? named[side] : Math.min(side, names.length - 1),
    label: labels[0] ?? 'Node',
    key: 'id',
  });
  return {
    kind: hasEnds ? 'relationships' : 'nodes',
    columns: names.map((property, i) => ({ property, type: typeOf(rows.map(({ cells }) => cells[i])) })),
    label: stem.charAt(0).toUpperCase() + stem.slice(1),
    key: null,
    type: stem.toUpperCase().replace(/[\s-]+/g, '_'),
    ends: [end(0), end(1)],
    createEnds: !labels.length,
    index: true,
  };
};

export const isEnd = (plan: Plan, column: number): boolean =>
  plan.kind === 'relationships' && plan.ends.some((end) => end.column === column);

const named = (name: string, what: string): string => {
  if (!name.trim()) throw new ImportError(`${what} needs a name.`);
  return quoted(name.trim());
};

const answers = new WeakMap<Table, Map<string, unknown>>();

// The plan is checked on each keystroke, and a table may have a million rows.
const once = <T>(table: Table, question: string, answer: () => T): T => {
  const known = answers.get(table) ?? new Map<string, unknown>();
  answers.set(table, known);
  if (!known.has(question)) known.set(question, answer());
  return known.get(question) as T;
};

interface Property {
  column: number;
  name: string; // quoted
  value: string; // an expression
  read: (row: Row) => unknown;
}

// `offset`: the elements of a row's list that come before its properties.
const propertiesOf = (plan: Plan, table: Table, offset: number): Property[] => {
  const found: Property[] = [];
  plan.columns.forEach(({ property, type }, column) => {
    if (type === 'skip' || isEnd(plan, column)) return;
    const name = named(property, `The property of column ${column + 1}`);
    if (found.some((other) => other.name === name))
      throw new ImportError(`Two columns are called “${property}”. Rename one, or leave it out.`);
    const { read, convert, title } = types[type];
    const wrong = once(table, `not ${type} in ${column}`, () =>
      table.rows.find(({ cells }) => read(cells[column]) === undefined),
    );
    if (wrong)
      throw new ImportError(
        `Row ${number(wrong.number)} has “${wrong.cells[column].slice(0, 60)}” for “${property}”, which does not fit ` +
          `the type “${title}”. Choose another type.`,
      );
    const element = `row[${offset + found.length}]`;
    found.push({
      column,
      name,
      value: convert ? `${convert}(${element})` : element,
      read: (row) => read(row.cells[column]),
    });
  });
  return found;
};

const mapOf = (properties: Property[]): string =>
  properties.length ? ` {${properties.map(({ name, value }) => `${name}: ${value}`).join(', ')}}` : '';

const indexOn = (label: string, key: string): string => `CREATE INDEX IF NOT EXISTS FOR (n:${label}) ON (n.${key})`;

const forNodes = (plan: Plan, table: Table): Script => {
  const label = named(plan.label, 'The label');
  const properties = propertiesOf(plan, table, 0);
  const values = (row: Row): unknown[] => properties.map(({ read }) => read(row));
  const sample = `MATCH (n:${label})\nRETURN n\nLIMIT ${sampled}`;
  if (plan.key === null)
    return { indexes: [], statement: `UNWIND $rows AS row\nCREATE (:${label}${mapOf(properties)})`, sample, values };
  const key = properties.find(({ column }) => column === plan.key);
  if (!key) throw new ImportError('The key is a column that is left out. Give it a type, or choose another key.');
  const keyless = table.rows.find(({ cells }) => !cells[key.column].trim());
  if (keyless) throw new ImportError(`Row ${number(keyless.number)} has no value for the key. Choose another key.`);
  // An empty cell says nothing about a property, so it does not remove one.
  const updates = properties
    .filter((other) => other !== key)
    .map(({ name, value }) => `n.${name} = coalesce(${value}, n.${name})`);
  const set = updates.length ? `\nSET ${updates.join(', ')}` : '';
  return {
    indexes: [indexOn(label, key.name)],
    statement: `UNWIND $rows AS row\nMERGE (n:${label}${mapOf([key])})${set}`,
    sample,
    values,
  };
};

// A file does not say whether 7 is a number or a text, so an end is looked for as both. A new node gets the first.
const spellings = (cell: string, type: TypeName): unknown[] => {
  if (!cell.trim()) return [];
  const asNumber = typeOf([cell]) === 'integer' ? [types.integer.read(cell)] : [];
  return type === 'text' ? [cell, ...asNumber] : [types[type].read(cell), cell];
};

const forRelationships = (plan: Plan, table: Table): Script => {
  const type = named(plan.type, 'The type');
  if (plan.ends[0].column === plan.ends[1].column) throw new ImportError('Each end needs a column of its own.');
  const properties = propertiesOf(plan, table, 3);
  const ends = plan.ends.map((end, side) => {
    const [label, key] = [named(end.label, 'The label of each end'), named(end.key, 'The property of each end')];
    const alike = plan.ends.filter((other) => other.label === end.label && other.key === end.key);
    const columns = alike.map(({ column }) => column);
    const guess = once(table, `type of ${columns}`, () =>
      typeOf(table.rows.flatMap(({ cells }) => columns.map((column) => cells[column]))),
    );
    const cell = `row[${side + 1}]`;
    const match = `MATCH (n:${label}) WHERE n.${key} IN ${cell}`;
    return {
      index: indexOn(label, key),
      create: `CALL (row) { WITH row WHERE NOT EXISTS { ${match} } CREATE (:${label} {${key}: ${cell}[0]}) }`,
      find: `COLLECT { ${match} RETURN n LIMIT 2 }`,
      read: (row: Row) => spellings(row.cells[end.column], guess === 'integer' || guess === 'float' ? guess : 'text'),
    };
  });
  const lines = [
    'UNWIND $rows AS row',
    ...(plan.createEnds ? ['WITH row WHERE row[1] <> [] AND row[2] <> []', ...ends.map(({ create }) => create)] : []),
    `WITH row, ${ends[0].find} AS starts,`,
    `  ${ends[1].find} AS ends`,
    'WHERE size(starts) = 1 AND size(ends) = 1',
    'WITH row, starts[0] AS a, ends[0] AS b',
    `CREATE (a)-[:${type}${mapOf(properties)}]->(b)`,
    'RETURN row[0] AS imported',
  ];
  return {
    indexes: [...new Set(ends.map(({ index }) => index))],
    statement: lines.join('\n'),
    namesRows: true,
    sample: `MATCH (a)-[r:${type}]->(b)\nRETURN a, r, b\nLIMIT ${sampled}`,
    values: (row) => [BigInt(row.number), ...[...ends, ...properties].map(({ read }) => read(row))],
  };
};

// Throws an ImportError if any row does not fit, so that such a file is not imported in part.
export const scriptOf = (plan: Plan, table: Table): Script => {
  const script = plan.kind === 'nodes' ? forNodes(plan, table) : forRelationships(plan, table);
  return plan.index ? script : { ...script, indexes: [] };
};
