// What the statements of a run have given.
import type { ResultSummary } from 'neo4j-driver-lite';
import type { Parameters } from '../bolt/connections';
import type { Part, Range } from '../cypher/script';
import type { GraphData } from '../graph/data';
import type { Homes } from '../graph/homes';
import type { HelpEntry } from './commands';

export type View = 'graph' | 'table' | 'json' | 'plan';
export interface Script {
  script: string; // the editor's text
  range?: Range; // the part of it that was selected: nothing else runs
}
// With the database in which a repetition has to start, whichever one is chosen by then.
export interface Placed extends Script {
  where: string;
}
export interface Result extends Part, Script {
  database: string; // that it was sent to
  source: string; // the graph that it wrote, or else the one that it read, with its moment; '' if it read several
  homes: Homes;
  edited?: boolean; // a property has been changed since the run
  parameters: Parameters;
  columns: string[];
  rows: unknown[][];
  graph: GraphData;
  address: string;
  wrote: boolean;
  cut: boolean; // there were more than mostRows
  ms?: number; // set at the end
  summary?: ResultSummary;
  help?: HelpEntry[]; // the answer to `:help NAME`
  clears?: boolean; // it is that of `:clear`
}
export interface Run {
  id: number;
  total: number; // statements
  done: number;
  results: Result[];
}
