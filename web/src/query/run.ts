// Runs the statements in the editor. The last result stays until the next one has something to show.
import { batch, effect, signal } from '@preact/signals';
import type { ResultSummary } from 'neo4j-driver-lite';
import { connections, session } from '../app/session';
import type { Mode, Parameters, Receiver, Stream } from '../bolt/connections';
import { leaderIn, readFailure, type Failure } from '../bolt/errors';
import { inScript, isCommand, replaceAt, split, type Part, type Range } from '../cypher/script';
import { isPast } from '../database/name';
import { checkDatabase, database, refreshDatabase, resolve } from '../database/state';
import { GraphData } from '../graph/data';
import { readHomes, type Homes } from '../graph/homes';
import { say } from '../ui/overlay';
import { plural } from '../ui/text';
import { runCommand, type HelpEntry } from './commands';
import { remember } from './history';
import { keep, kept } from './kept';
import { parameterValues } from './parameters';

export const mostRows = 1_000_000; // held in memory; the rest is not read
const mostResults = 100; // of a script, the last ones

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
export type Phase =
  | { name: 'idle' }
  | ({ name: 'running'; since: number } & Placed)
  | ({ name: 'failed'; failure: Failure; wrote: boolean; part: number } & Placed)
  | ({ name: 'stopped' } & Placed);

export const text = signal('');
export const selection = signal<Range | undefined>(undefined); // in the editor; never all of its text
export const phase = signal<Phase>({ name: 'idle' });
export const result = signal<Result | null>(null);
export const arrived = signal(0); // rows that the result's views know of
export const view = signal<View>('graph');
export const progress = signal<Run>({ id: 0, total: 0, done: 0, results: [] });

let stream: Stream | null = null;
const explored = new WeakMap<Result['rows'], GraphData>(); // a result's graph as the user has left it
let current = 0; // counts runs: late results of a stopped run are ignored

// Reads run on the home member, even without a quorum; it forwards writes to the leader. The planner tells them apart.
const planOf = async ({ database, text: statement, parameters }: Result): Promise<ResultSummary | undefined> =>
  /^(EXPLAIN|SHOW)\b/i.test(statement) ? undefined : connections().explain(database, statement, parameters);

const resultOf = ({ script, range }: Script, part: Part, database: string): Result => ({
  ...part,
  script,
  range,
  database,
  source: database,
  homes: new Map(),
  parameters: {},
  columns: [],
  rows: [],
  graph: new GraphData(),
  address: connections().home,
  wrote: false,
  cut: false,
});

interface Options {
  show?: View;
  range?: Range;
  first?: number; // the parts before it have run already
  where?: string; // the database
}

// Runs a script's parts in order, until one fails. The script stays in its database when another one is chosen
// meanwhile; only its own `:use` moves it.
export const run = async (script = text.value, { show, range, first = 0, where = database.value }: Options = {}) => {
  const parts = split(script, range);
  const asked = script.slice(range?.from, range?.to);
  if (first >= parts.length || !session.value) return;
  if (phase.value.name === 'running') await stop();
  const number = ++current;
  const since = performance.now();
  const at = Date.now();
  phase.value = { name: 'running', since, script, range, where };
  progress.value = { ...(first ? progress.value : { id: number, results: [] }), total: parts.length, done: first };
  for (let part = first; part < parts.length && number === current; part++) {
    const next = resultOf({ script, range }, parts[part], where);
    const last = part === parts.length - 1;
    try {
      await execute(next, number, last, show);
      if (number !== current) break;
      where = next.database;
      const results = next.clears ? [] : [...progress.value.results, next].slice(-mostResults);
      progress.value = { ...progress.value, done: part + 1, results };
      keep(progress.value);
      if (next.clears) [kept.value, result.value] = [[], null];
      if (!last) continue;
      if (next.clears) phase.value = { name: 'idle' };
      else finish(next, show);
      remember({ text: asked, at, ms: performance.now() - since });
    } catch (error) {
      if (number !== current) break;
      const failure = inScript(readFailure(error), script, next);
      phase.value = { name: 'failed', script, range, where, failure, wrote: next.wrote, part };
      say(failure.message);
      void checkDatabase();
      remember({ text: asked, at, failed: true });
      break;
    }
  }
  void refreshDatabase(); // also after a read, whose result may show what other clients have written
};

// What the button and Ctrl Enter do.
export const runEditor = () => run(text.value, { range: selection.value });

// Puts a script into the editor with one name replaced. What was selected stays so, and its new range is returned.
export const correct = ({ script, range }: Script, offset: number, wrong: string, right: string): Range | undefined => {
  const { from, to } = range ?? { from: 0, to: script.length };
  const mended = replaceAt(script.slice(from, to), Math.max(0, offset - from), wrong, right);
  const moved = range && { from, to: from + mended.length };
  text.value = script.slice(0, from) + mended + script.slice(to);
  selection.value = moved;
  return moved;
};

// Fills `next`. `visible`: its rows are shown while they arrive.
const execute = async (next: Result, number: number, visible: boolean, show?: View) => {
  const since = performance.now();
  let plan: ResultSummary | undefined;
  if (isCommand(next)) Object.assign(next, await runCommand(next.database, next.text));
  else {
    next.parameters = parameterValues(next.text);
    plan = await planOf(next);
    const mode = !plan || plan.queryType === 'r' ? 'READ' : 'WRITE';
    if (number !== current) return;
    next.wrote = mode === 'WRITE';
    const shown = () => visible && number === current;
    next.summary = await receive(next, mode, shown, show).catch((error) => {
      const leader = leaderIn(error);
      if (!leader) throw error;
      next.address = leader;
      next.wrote = true;
      return receive(next, 'WRITE', shown, show);
    });
  }
  const ms = performance.now() - since;
  if (!isCommand(next)) await locate(next, next.summary ?? plan); // a result that was cut has no summary
  next.ms = ms;
};

// Takes from the server's summary which graphs the statement has used. The statement has succeeded, whatever happens here.
const locate = async (next: Result, summary?: ResultSummary) => {
  const named = summary?.database.name ?? '';
  next.source =
    isPast(named) && named !== next.database ? await resolve(connections(), named).catch(() => named) : named;
  const only = next.source && !next.wrote ? next.source : undefined;
  next.homes = await readHomes(connections(), next.graph, next.database, only).catch(() => new Map());
};

// Shows the result as soon as it has rows, and updates the displayed count several times a second.
const receive = async (
  next: Result,
  mode: Mode,
  shown: () => boolean,
  show?: View,
): Promise<ResultSummary | undefined> => {
  const paint = () => {
    if (!shown() || !next.rows.length || next.ms !== undefined) return;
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
    const receiver: Receiver = {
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
    };
    stream = connections().stream(next.database, next.address, mode, next.text, next.parameters, receiver);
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
  if (view.value === 'graph' && next.graph.isEmpty()) view.value = 'table';
  else if (view.value === 'table' && isOnlyGraph(next)) view.value = 'graph';
};

const isOnlyGraph = (next: Result) =>
  !next.graph.isEmpty() && next.rows[0].every((value) => value !== null && typeof value === 'object');

const finish = (next: Result, show?: View) => {
  const { summary } = next;
  batch(() => {
    if (result.value !== next || summary?.profile) present(next, summary?.plan && !next.rows.length ? 'plan' : show);
    result.value = { ...next };
    arrived.value = next.rows.length;
    phase.value = { name: 'idle' };
  });
  say(`${plural(next.rows.length, 'row')}.`);
};

// After a change of the database, an error of the previous one would mislead.
effect(() => {
  if (database.value && /failed|stopped/.test(phase.peek().name)) phase.value = { name: 'idle' };
});

// Shows the result of an earlier statement.
export const revisit = (earlier: Result) => finish({ ...earlier, graph: explored.get(earlier.rows) ?? earlier.graph });

// Replaces the graph of the result, unless that has changed meanwhile.
export const setGraph = (shown: Result, graph: GraphData) => {
  if (result.value !== shown) return;
  explored.set(shown.rows, graph);
  result.value = { ...shown, graph };
};

export const stop = async () => {
  if (phase.value.name !== 'running') return;
  current++;
  phase.value = { ...phase.value, name: 'stopped' };
  say('Stopped.');
  await stream?.stop().catch(() => {});
  stream = null;
};
