// The database's model, as the procedure db.schema.model describes it. A count is exact, or else null.
import type { Parameters } from '../bolt/connections';

export interface Key {
  key: string;
  type: string;
  share: number; // of the entities that were read, from 0 to 1
}
// A label or a relationship type.
export interface TokenInfo {
  name: string;
  count: number | null;
  properties: Key[];
  sampled: boolean;
}
// An end is a label, '' for nodes without a label, or null for any node.
export interface Pattern {
  name: string;
  count: number | null;
  start: string | null;
  end: string | null;
}
export interface ConstraintInfo {
  name: string;
  type: string;
  entityType: string;
  labelsOrTypes: string[] | null;
  properties: string[] | null;
  propertyType?: string | null;
  enforcedLabel?: string | null;
  createStatement: string | null; // null for a part of an element type
}
export interface IndexInfo extends ConstraintInfo {
  createStatement: string;
  state: string;
  populationPercent: number;
  owningConstraint: string | null;
}
export type StoredInfo = Record<'kind' | 'name' | 'schedule' | 'state' | 'owner' | 'statement', string>;
export interface Note {
  name: string; // the kind of rows that the note is about
  text: string;
}
export interface Schema {
  labels: TokenInfo[];
  types: TokenInfo[];
  patterns: Pattern[];
  indexes: IndexInfo[];
  constraints: ConstraintInfo[];
  stored: StoredInfo[];
  notes: Note[];
  rulesHidden: boolean; // the user may not see indexes, or constraints
}

export const readSchema = async (ask: (statement: string) => Promise<Parameters[]>): Promise<Schema> => {
  const rows = (await ask('CALL db.schema.model()'))
    .map(({ kind, name, count, details }) => ({
      ...(details as object),
      kind: String(kind),
      name,
      count: count === null ? null : Number(count),
    }))
    .sort((a, b) => (b.count ?? Number.MAX_VALUE) - (a.count ?? Number.MAX_VALUE));
  const of = <T>(...kinds: string[]) => rows.filter((row) => kinds.includes(row.kind)) as T[];
  return {
    labels: of('label'),
    types: of('type'),
    patterns: of('pattern'),
    indexes: of('index'),
    constraints: of('constraint'),
    stored: of('trigger', 'job'),
    notes: of('note', 'withheld'),
    rulesHidden: of<Note>('withheld').some(({ name }) => name === 'index' || name === 'constraint'),
  };
};
