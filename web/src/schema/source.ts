// Data for the schema page. Counts are exact; keys and patterns are sampled, so that a large graph responds at once.
import type { Parameters } from '../bolt/connections';
import { readFailure } from '../bolt/errors';
import { quoted } from '../cypher/tokens';
import type { Names } from './names';

export interface Key {
  name: string;
  type: string;
  share: number;
} // share of the sampled nodes that have it, 0 to 1
export interface LabelInfo {
  name: string;
  count: number;
  keys: Key[];
}
export interface Pattern {
  type: string;
  count: number;
  from: string;
  to: string;
  more: number;
} // more: other pairs of labels
export interface IndexInfo {
  name: string;
  kind: string;
  entity: string;
  on: string[];
  keys: string[];
  state: string;
  percent: number;
  statement: string;
  constraint: string | null;
}
export interface ConstraintInfo {
  name: string;
  kind: string;
  entity: string;
  on: string[];
  keys: string[];
  statement: string;
}
export interface Schema {
  labels: LabelInfo[];
  patterns: Pattern[];
  indexes: IndexInfo[];
  constraints: ConstraintInfo[];
  rulesHidden: boolean; // the user may not see indexes, or constraints
}

type Ask = (statement: string) => Promise<Parameters[]>;

const sample = 200;
const mostLabels = 60; // described; the rest is only counted

const keysOf = async (ask: Ask, label: string): Promise<Key[]> => {
  const rows = await ask(`MATCH (n:${quoted(label)}) WITH n LIMIT ${sample} WITH collect(n) AS all
    UNWIND all AS n UNWIND keys(n) AS key
    RETURN key, head(collect(valueType(n[key]))) AS type, count(*) AS times, max(size(all)) AS total
    ORDER BY times DESC, key`);
  return rows.map((row) => ({
    name: String(row.key),
    type: String(row.type).replace(' NOT NULL', ''),
    share: Number(row.times) / Number(row.total),
  }));
};

const patternOf = async (ask: Ask, type: string, count: number): Promise<Pattern> => {
  const rows = await ask(`MATCH (a)-[:${quoted(type)}]->(b) WITH a, b LIMIT ${sample}
    RETURN head(labels(a)) AS from, head(labels(b)) AS to, count(*) AS times ORDER BY times DESC`);
  return {
    type,
    count,
    from: String(rows[0]?.from ?? ''),
    to: String(rows[0]?.to ?? ''),
    more: Math.max(0, rows.length - 1),
  };
};

const texts = (value: unknown): string[] => (Array.isArray(value) ? value.map(String) : []);
const base = (row: Parameters) => ({
  name: String(row.name),
  entity: String(row.entityType),
  on: texts(row.labelsOrTypes),
  keys: texts(row.properties),
  statement: String(row.createStatement ?? ''),
});

export const readSchema = async (ask: Ask, names: Names): Promise<Schema> => {
  const byCount = (all: Map<string, number>) => [...all].sort((a, b) => b[1] - a[1]);
  let rulesHidden = false;
  const unlessForbidden = (error: unknown): Parameters[] => {
    if (!/Forbidden/.test(readFailure(error).code)) throw error;
    rulesHidden = true;
    return [];
  };
  const [labels, patterns, indexes, constraints] = await Promise.all([
    Promise.all(
      byCount(names.labels).map(async ([name, count], i) => ({
        name,
        count,
        keys: i < mostLabels ? await keysOf(ask, name) : [],
      })),
    ),
    Promise.all(
      byCount(names.types)
        .filter(([, count]) => count > 0)
        .slice(0, mostLabels)
        .map(([type, count]) => patternOf(ask, type, count)),
    ),
    ask('SHOW INDEXES YIELD *').catch(unlessForbidden),
    ask('SHOW CONSTRAINTS YIELD *').catch(unlessForbidden),
  ]);
  return {
    labels,
    patterns,
    rulesHidden,
    indexes: indexes.map((row) => ({
      ...base(row),
      kind: String(row.type),
      state: String(row.state),
      percent: Number(row.populationPercent),
      constraint: row.owningConstraint ? String(row.owningConstraint) : null,
    })),
    constraints: constraints.map((row) => ({ ...base(row), kind: String(row.type) })),
  };
};
