// The user's choices for importing a table, and the resulting statements. Cells reach the server only as parameters.
import { quoted } from '../cypher/tokens';
import { capital } from '../ui/text';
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
  // The column that identifies what a row updates. A relationship is also identified by its type and its ends, and by
  // those alone with 'ends'. With 'none', each row creates something. With 'open', the user has yet to choose.
  key: number | 'ends' | 'none' | 'open';
  type: string;
  ends: [End, End];
  createEnds: boolean;
  index: boolean; // whether to index the properties that identify nodes
}

// What became of a row. 'start' and 'end' name the end that fits no node or several.
export type Outcome = 'created' | 'changed' | 'unchanged' | 'start' | 'end';

export interface Script {
  checks: [query: string, problem: string][]; // each query must return a row before anything is written
  indexes: string[];
  // Imports the batch in the parameter `$rows`, and returns `row[0]` as `at` with its `outcome`. A row that it does not
  // return is created.
  statement: string;
  sample: string; // a query that shows a sample of the imported data
  values: (row: Row) => unknown[]; // an element of `$rows`, from `row[1]` on
}

const sampled = 200;

export const isProperty = ({ role }: Column): boolean => role === '' || role === 'ID';
export const endColumns = ({ columns }: Table): number[] =>
  ['START_ID', 'END_ID'].map((end) => columns.findIndex(({ role }) => role === end));
const hasNames = ({ rows }: Table): boolean => rows.some(({ names }) => names.length);

// Completes the user's choices. `labels` lists the labels that the database already has.
export const planOf = (fileName: string, table: Table, labels: string[], edits: Partial<Plan>): Plan => {
  const createEnds = edits.createEnds ?? !labels.length;
  const stem = fileName.replace(/\.\w+$/, '');
  const end = (side: number): End => {
    const { space = '', name = '', header = '' } = table.columns[endColumns(table)[side]] ?? {};
    // User 1 and movie 1 must not become one node.
    const own = table.twoKindsOfEnds ? header.replace(/[ _]?id$|^column2$/i, '') || ['start', 'end'][side] : '';
    const hint = (space || own).toLowerCase();
    const known = labels.find((label) => !hint || [hint, `${hint}s`].includes(label.toLowerCase()));
    return { label: known ?? (createEnds ? capital(space || own || 'node') : ''), key: name || 'id' };
  };
  return {
    renamed: {},
    skipped: [],
    label: hasNames(table) ? '' : capital(stem),
    key: 'none',
    type: stem.toUpperCase().replace(/[\s-]+/g, '_'),
    ends: [end(0), end(1)],
    createEnds,
    index: true,
    ...edits,
  };
};

// Returns the pattern of the nodes or relationships `n` that an earlier import with this plan would have made.
export const earlierImport = (plan: Plan, table: Table): string | undefined => {
  const isNode = table.kind === 'nodes';
  const name = (isNode ? plan.label.trim() : '') || table.rows[0]?.names[0] || (isNode ? '' : plan.type.trim());
  if (name) return isNode ? `(n:${quoted(name)})` : `()-[n:${quoted(name)}]->()`;
};

export const keyColumns = ({ key }: Plan, table: Table): number[] => {
  if (key === 'none' || key === 'open') return [];
  return [...(table.kind === 'nodes' ? [] : endColumns(table)), ...(key === 'ends' ? [] : [key])];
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

const keyOf = (plan: Plan, properties: Property[]): Property[] => {
  if (plan.key === 'open')
    throw new ImportError('The database has such data already. Choose a key to update it, or “none” to add to it.');
  const key = properties.filter(({ column }) => column === plan.key);
  if (typeof plan.key === 'number' && !key.length)
    throw new ImportError('The key is a column that is left out. Give it a type, or choose another key.');
  return key;
};

// The clauses that create or update the `n` of the pattern, and the expression of the outcome. An empty cell leaves an
// existing property unchanged.
const merging = (pattern: string, properties: Property[], ownLabels = '') => {
  const state = ownLabels ? '[labels(n), properties(n)]' : 'properties(n)';
  const updates = properties.map(({ name, value }) => `n.${name} = coalesce(${value}, n.${name})`);
  if (ownLabels) updates.push(`n${ownLabels}`);
  return {
    clauses: [
      `WITH *, COLLECT { MATCH ${pattern} RETURN ${state} } AS before`,
      `MERGE ${pattern}`,
      ...(updates.length ? [`SET ${updates.join(', ')}`] : []),
    ],
    outcome: `CASE WHEN before = [] THEN 'created' WHEN ${state} IN before THEN 'unchanged' ELSE 'changed' END`,
  };
};

const forNodes = (plan: Plan, table: Table): Script => {
  const creates = plan.key === 'none';
  const properties = propertiesOf(plan, table, 2);
  const [key] = keyOf(plan, properties);
  const label = hasNames(table) && !plan.label.trim() && creates ? '' : `:${named(plan.label, 'The label')}`;
  const ownLabels = hasNames(table) ? ':$(row[1])' : '';
  const common = {
    checks: [],
    sample: `MATCH (n${label})\nRETURN n\nLIMIT ${sampled}`,
    values: (row: Row): unknown[] => [row.names, ...properties.map(({ read }) => read(row))],
  };
  if (creates)
    return {
      ...common,
      indexes: [],
      statement: `UNWIND $rows AS row\nCREATE (${label}${ownLabels}${mapOf(properties)})`,
    };
  const { clauses, outcome } = merging(
    `(n${label}${mapOf([key])})`,
    properties.filter((other) => other !== key),
    ownLabels,
  );
  return {
    ...common,
    indexes: [indexOn(label.slice(1), key.name)],
    statement: ['UNWIND $rows AS row', ...clauses, `RETURN row[0] AS at, ${outcome} AS outcome`].join('\n'),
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
      check: [
        `MATCH (n:${label}) WHERE n.${key} IS NOT NULL RETURN 1 LIMIT 1`,
        `The ${side ? 'end' : 'start'} fits no node: none has the label “${end.label}” and the property “${end.key}”.`,
      ] as [string, string],
      index: indexOn(label, key),
      create: `CALL (row) { WITH row WHERE NOT EXISTS { ${match} } CREATE (:${label} {${key}: ${cell}[0]}) }`,
      find: `COLLECT { ${match} RETURN n LIMIT 2 }`,
      read: (row: Row) => spellings(row.cells[columns[side]] as EndCell, allWhole),
    };
  });
  const key = keyOf(plan, properties);
  const pattern = (own: Property[]) => `(a)-[n:${hasNames(table) ? '$(row[3])' : type}${mapOf(own)}]->(b)`;
  const { clauses, outcome } =
    plan.key === 'none'
      ? { clauses: [`CREATE ${pattern(properties)}`], outcome: "'created'" }
      : merging(
          pattern(key),
          properties.filter((other) => !key.includes(other)),
        );
  const lines = [
    'UNWIND $rows AS row',
    ...(plan.createEnds ? ends.map(({ create }) => create) : []),
    `WITH row, ${ends[0].find} AS starts,`,
    `  ${ends[1].find} AS ends`,
    'CALL (row, starts, ends) {',
    '  WITH starts[0] AS a, ends[0] AS b WHERE size(starts) = 1 AND size(ends) = 1',
    ...clauses.map((clause) => `  ${clause}`),
    `  RETURN collect(${outcome})[0] AS done`,
    '}',
    "RETURN row[0] AS at, coalesce(done, CASE size(starts) WHEN 1 THEN 'end' ELSE 'start' END) AS outcome",
  ];
  return {
    indexes: [...new Set(ends.map(({ index }) => index))],
    statement: lines.join('\n'),
    checks: plan.createEnds ? [] : ends.map(({ check }) => check),
    sample: `MATCH (a)-[r:${quoted(table.rows[0]?.names[0] ?? plan.type.trim())}]->(b)\nRETURN a, r, b\nLIMIT ${sampled}`,
    values: (row) => [
      ...ends.map(({ read }) => read(row)),
      row.names[0] ?? plan.type.trim(),
      ...properties.map(({ read }) => read(row)),
    ],
  };
};

// Throws an ImportError if the plan is incomplete.
export const scriptOf = (plan: Plan, table: Table): Script => {
  const script = table.kind === 'nodes' ? forNodes(plan, table) : forRelationships(plan, table);
  return plan.index ? script : { ...script, indexes: [] };
};
