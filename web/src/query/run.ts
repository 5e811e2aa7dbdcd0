// Runs the statement in the editor. The last result stays until the next one has something to show.
import { batch, signal } from '@preact/signals';
import type { ResultSummary } from 'neo4j-driver-lite';
import { connections, session } from '../app/session';
import type { Mode, Parameters, Stream } from '../bolt/connections';
import { leaderIn, readFailure, type Failure } from '../bolt/errors';
import { fromInput } from '../bolt/values';
import { parametersOf } from '../cypher/tokens';
import { GraphData } from '../graph/data';
import { refreshNames } from '../schema/names';
import { say } from '../ui/overlay';
import { plural } from '../ui/text';
import { remember } from './history';

export const mostRows = 1_000_000; // held in memory; the rest is not read

export type View = 'graph' | 'table' | 'json' | 'plan';
export interface Result {
  text: string;
  parameters: Parameters;
  columns: string[];
  rows: unknown[][];
  graph: GraphData;
  address: string;
  wrote: boolean;
  cut: boolean; // there were more than mostRows
  ms?: number; // set at the end
  summary?: ResultSummary;
}
export type Phase =
  | { name: 'idle' }
  | { name: 'running'; since: number }
  | { name: 'failed'; text: string; failure: Failure; wrote: boolean }
  | { name: 'stopped' };

export const text = signal('');
export const inputs = signal<Record<string, string>>({}); // parameters as they are typed
export const phase = signal<Phase>({ name: 'idle' });
export const result = signal<Result | null>(null);
export const arrived = signal(0); // rows that the result's views know of
export const view = signal<View>('graph');

let stream: Stream | null = null;
let current = 0; // counts runs: late results of a stopped run are ignored

export const parameterValues = (statement: string): Parameters =>
  Object.fromEntries(parametersOf(statement).map((name) => [name, fromInput(inputs.value[name] ?? '')]));

// Reads run on the home member, even without a quorum; it forwards writes to the leader. The planner tells them apart.
const modeOf = async (statement: string, parameters: Parameters): Promise<Mode> => {
  const summary = await connections().explain(statement, parameters);
  const reads = summary.queryType === 'r' || /^\s*(EXPLAIN|SHOW)\b/i.test(statement);
  return reads ? 'READ' : 'WRITE';
};

export const run = async (statement = text.value, show?: View) => {
  if (!statement.trim() || !session.value) return;
  if (phase.value.name === 'running') await stop();
  const number = ++current;
  const since = performance.now();
  const started = Date.now();
  const parameters = parameterValues(statement);
  let wrote = false;
  phase.value = { name: 'running', since };
  try {
    const mode = await modeOf(statement, parameters);
    if (number !== current) return;
    wrote = mode === 'WRITE';
    const next: Result = {
      text: statement,
      parameters,
      columns: [],
      rows: [],
      graph: new GraphData(),
      address: connections().home,
      wrote,
      cut: false,
    };
    const summary = await receive(next, mode, number, show).catch((error) => {
      const leader = leaderIn(error);
      if (!leader) throw error;
      next.address = leader;
      next.wrote = wrote = true;
      return receive(next, 'WRITE', number, show);
    });
    if (number !== current) return;
    finish(next, summary, performance.now() - since, show);
    remember({ text: statement, at: started, ms: next.ms });
  } catch (error) {
    if (number !== current) return;
    const failure = readFailure(error);
    phase.value = { name: 'failed', text: statement, failure, wrote };
    say(failure.message);
    remember({ text: statement, at: started, failed: true });
  }
  if (wrote) void refreshNames(connections()).catch(() => {});
};

// Shows the result as soon as it has rows, and updates the displayed count several times a second.
const receive = async (next: Result, mode: Mode, number: number, show?: View): Promise<ResultSummary | undefined> => {
  const paint = () => {
    if (number !== current || !next.rows.length) return;
    // Lists remeasure all rows on every addition, so they are notified only after 25% growth.
    if (result.value === next && next.rows.length < arrived.value * 1.25) return;
    batch(() => {
      if (result.value !== next) present(next, show);
      arrived.value = next.rows.length;
    });
  };
  const timer = setInterval(paint, 100);
  let first = true;
  try {
    stream = connections().stream(next.address, mode, next.text, next.parameters, {
      keys: (columns) => (next.columns = columns),
      row: (values) => {
        if (next.rows.length === mostRows) {
          if (!next.cut && mode === 'READ') void stream?.stop();
          next.cut = true;
          return;
        }
        next.rows.push(values);
        for (const value of values) next.graph.add(value);
        if (first) requestAnimationFrame(paint);
        first = false;
      },
    });
    return await stream.done;
  } catch (error) {
    if (next.cut) return undefined; // ended by us
    throw error;
  } finally {
    clearInterval(timer);
  }
};

// Leaves a view that the result does not support; switches to a requested one.
const present = (next: Result, show?: View) => {
  result.value = next;
  arrived.value = next.rows.length;
  if (show) view.value = show;
  else if (next.summary?.profile) view.value = 'plan';
  else if (view.value === 'plan') view.value = 'table';
  if (view.value === 'graph' && !next.graph.nodes.size) view.value = 'table';
  else if (view.value === 'table' && isOnlyGraph(next)) view.value = 'graph';
};

const isOnlyGraph = (next: Result) =>
  next.graph.nodes.size > 0 && next.rows[0].every((value) => value !== null && typeof value === 'object');

const finish = (next: Result, summary: ResultSummary | undefined, ms: number, show?: View) => {
  next.ms = ms;
  next.summary = summary;
  batch(() => {
    if (result.value !== next || summary?.profile) present(next, summary?.plan && !next.rows.length ? 'plan' : show);
    result.value = { ...next };
    arrived.value = next.rows.length;
    phase.value = { name: 'idle' };
  });
  say(`${plural(next.rows.length, 'row')}.`);
};

export const stop = async () => {
  if (phase.value.name !== 'running') return;
  current++;
  phase.value = { name: 'stopped' };
  say('Stopped.');
  await stream?.stop().catch(() => {});
  stream = null;
};

// Adds a node's neighbours to the graph; existing nodes do not move.
export const expand = async (id: string): Promise<number> => {
  const shown = result.value;
  if (!shown) return 0;
  const rows = await connections().ask('MATCH (n)-[r]-(m) WHERE elementId(n) = $id RETURN r, m LIMIT 200', { id });
  const graph = shown.graph.copy();
  const before = graph.nodes.size;
  for (const row of rows) Object.values(row).forEach((value) => graph.add(value));
  if (result.value === shown) result.value = { ...shown, graph };
  return graph.nodes.size - before;
};
