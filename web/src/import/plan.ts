// The user's choices for importing a table, and the resulting statements. Cells reach the server only as parameters.
import { quoted } from '../cypher/tokens';
import { capital, number } from '../ui/text';
import { ImportError } from './decode';
import type { Column, EndCell, Row, Table } from './table';

// Identifies one end of a relationship: the node that has the label, and whose property `key` equals the column's cell.
export interface End {
  label: string;
  key: string;
}
export interface Plan {
  renamed: Record<number, string>; // the property key of each renamed column
  skipped: number[]; // the columns that are not imported
  label: string;
  key: number | null; // the column that identifies an existing node to update
  type: string;
  ends: [End, End];
  createEnds: boolean;
  index: boolean; // whether to index the properties that identify nodes
}

export interface Script {
  indexes: string[];
  statement: string; // imports the batch in the parameter `$rows`
  namesRows?: boolean; // whether the statement may skip rows, and so returns the imported rows' numbers as `imported`
  sample: string; // a query that shows a sample of the imported data
  values: (row: Row) => unknown[]; // an element of `$rows`
}

const sampled = 200;

export const isProperty = ({ role }: Column): boolean => role === '' || role === 'ID';
export const endColumns = ({ columns }: Table): number[] =>
  ['START_ID', 'END_ID'].map((end) => columns.findIndex(({ role }) => role === end));
const hasNames = ({ rows }: Table): boolean => rows.some(({ names }) => names.length);

// `labels` lists the labels that the database already has.
export const firstPlan = (fileName: string, table: Table, labels: string[]): Plan => {
  const stem = fileName.replace(/\.\w+$/, '');
  const end = (side: number): End => {
    const { space = '', name = '', header = '' } = table.columns[endColumns(table)[side]] ?? {};
    // User 1 and movie 1 must not become one node.
    const own = table.twoKindsOfEnds ? header.replace(/[ _]?id$|^column2$/i, '') || ['start', 'end'][side] : '';
    const hint = (space || own).toLowerCase();
    const known = labels.find((label) => !hint || [hint, `${hint}s`].includes(label.toLowerCase()));
    return { label: known ?? capital(space || own || 'node'), key: name || 'id' };
  };
  return {
    renamed: {},
    skipped: [],
    label: hasNames(table) ? '' : capital(stem),
    key: null,
    type: stem.toUpperCase().replace(/[\s-]+/g, '_'),
    ends: [end(0), end(1)],
    createEnds: !labels.length,
    index: true,
  };
};

const named = (name: string, what: string): string => {
  if (!name.trim()) throw new ImportError(`${what} needs a name.`);
  return quoted(name.trim());
};

interface Property {
  column: number;
  name: string; // quoted
  value: string; // an expression
  read: (row: Row) => unknown;
}

// `offset` is the number of elements in a row's list that precede the properties.
const propertiesOf = (plan: Plan, table: Table, offset: number): Property[] => {
  const found: Property[] = [];
  table.columns.forEach((read, column) => {
    if (plan.skipped.includes(column) || !isProperty(read)) return;
    const property = plan.renamed[column] ?? read.name;
    const name = named(property, `The property of column ${column + 1}`);
    if (found.some((other) => other.name === name))
      throw new ImportError(`Two columns are called “${property}”. Rename one, or leave it out.`);
    found.push({ column, name, value: `row[${offset + found.length}]`, read: (row) => row.cells[column] });
  });
  return found;
};

const mapOf = (properties: Property[]): string =>
  properties.length ? ` {${properties.map(({ name, value }) => `${name}: ${value}`).join(', ')}}` : '';

const indexOn = (label: string, key: string): string => `CREATE INDEX IF NOT EXISTS FOR (n:${label}) ON (n.${key})`;

const forNodes = (plan: Plan, table: Table): Script => {
  const label = hasNames(table) && !plan.label.trim() && plan.key === null ? '' : `:${named(plan.label, 'The label')}`;
  const ownLabels = hasNames(table) ? ':$(row[0])' : '';
  const properties = propertiesOf(plan, table, 1);
  const values = (row: Row): unknown[] => [row.names, ...properties.map(({ read }) => read(row))];
  const sample = `MATCH (n${label})\nRETURN n\nLIMIT ${sampled}`;
  if (plan.key === null)
    return {
      indexes: [],
      statement: `UNWIND $rows AS row\nCREATE (${label}${ownLabels}${mapOf(properties)})`,
      sample,
      values,
    };
  const key = properties.find(({ column }) => column === plan.key);
  if (!key) throw new ImportError('The key is a column that is left out. Give it a type, or choose another key.');
  const keyless = table.rows.find(({ cells }) => cells[key.column] === null);
  if (keyless) throw new ImportError(`Row ${number(keyless.number)} has no value for the key. Choose another key.`);
  // An empty cell leaves an existing property unchanged.
  const updates = properties
    .filter((other) => other !== key)
    .map(({ name, value }) => `n.${name} = coalesce(${value}, n.${name})`);
  if (ownLabels) updates.push(`n${ownLabels}`);
  const set = updates.length ? `\nSET ${updates.join(', ')}` : '';
  return {
    indexes: [indexOn(label.slice(1), key.name)],
    statement: `UNWIND $rows AS row\nMERGE (n${label}${mapOf([key])})${set}`,
    sample,
    values,
  };
};

// A file does not say whether 7 is a number or a string, so both values are looked up. A new node gets the first value.
const spellings = ([text, integer]: EndCell, allWhole: boolean): unknown[] => {
  if (integer !== null) return allWhole ? [integer, text] : [text, integer];
  return text.includes('.') && String(Number(text)) === text ? [text, Number(text)] : [text];
};

const forRelationships = (plan: Plan, table: Table): Script => {
  const type = named(plan.type, 'The type');
  const columns = endColumns(table);
  const properties = propertiesOf(plan, table, 4);
  const ends = plan.ends.map((end, side) => {
    const [label, key] = [named(end.label, 'The label of each end'), named(end.key, 'The property of each end')];
    const alike = columns.filter((_, i) => plan.ends[i].label === end.label && plan.ends[i].key === end.key);
    const allWhole = table.rows.every(({ cells }) => alike.every((column) => (cells[column] as EndCell)[1] !== null));
    const cell = `row[${side + 1}]`;
    const match = `MATCH (n:${label}) WHERE n.${key} IN ${cell}`;
    return {
      index: indexOn(label, key),
      create: `CALL (row) { WITH row WHERE NOT EXISTS { ${match} } CREATE (:${label} {${key}: ${cell}[0]}) }`,
      find: `COLLECT { ${match} RETURN n LIMIT 2 }`,
      read: (row: Row) => spellings(row.cells[columns[side]] as EndCell, allWhole),
    };
  });
  const lines = [
    'UNWIND $rows AS row',
    ...(plan.createEnds ? ends.map(({ create }) => create) : []),
    `WITH row, ${ends[0].find} AS starts,`,
    `  ${ends[1].find} AS ends`,
    'WHERE size(starts) = 1 AND size(ends) = 1',
    'WITH row, starts[0] AS a, ends[0] AS b',
    `CREATE (a)-[:${hasNames(table) ? '$(row[3])' : type}${mapOf(properties)}]->(b)`,
    'RETURN row[0] AS imported',
  ];
  return {
    indexes: [...new Set(ends.map(({ index }) => index))],
    statement: lines.join('\n'),
    namesRows: true,
    sample: `MATCH (a)-[r:${quoted(table.rows[0]?.names[0] ?? plan.type.trim())}]->(b)\nRETURN a, r, b\nLIMIT ${sampled}`,
    values: (row) => [
      BigInt(row.number),
      ...ends.map(({ read }) => read(row)),
      row.names[0] ?? plan.type.trim(),
      ...properties.map(({ read }) => read(row)),
    ],
  };
};

// Throws an ImportError if any row does not fit, so that such a file is not imported in part.
export const scriptOf = (plan: Plan, table: Table): Script => {
  const script = table.kind === 'nodes' ? forNodes(plan, table) : forRelationships(plan, table);
  return plan.index ? script : { ...script, indexes: [] };
};
