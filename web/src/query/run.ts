// Runs the statements in the editor. The last result stays until the next one has something to show.
import { batch, effect } from '@preact/signals';
import type { ResultSummary } from 'neo4j-driver-lite';
import { connections, onSignOut, session, userSignal } from '../app/session';
import type { Mode, Receiver, Stream } from '../bolt/connections';
import { consequenceOf, leaderIn, readFailure, type Failure } from '../bolt/errors';
import { inScript, isCommand, isExplained, split, type Part, type Range } from '../cypher/script';
import { isPast } from '../database/name';
import { checkDatabase, database, refreshDatabase, resolve } from '../database/state';
import { GraphData } from '../graph/data';
import { readHomes } from '../graph/homes';
import { act } from '../ui/act';
import { say, toast } from '../ui/overlay';
import { plural } from '../ui/text';
import { runCommand } from './commands';
import { askConsent } from './consent';
import { markAsRun, replaceText, selection, text } from './draft';
import { mayWrite } from './effects';
import { remember } from './history';
import { keep, kept } from './kept';
import { parameterValues, typedParameters } from './parameters';
import type { Placed, Result, Run, Script, View } from './result';

export const mostRows = 1_000_000; // held in memory; the rest is not read
const mostResults = 100; // of a script, the last ones

// `part` is the number of the script's parts that are done. A stopped write has no outcome until the server answers.
export type Phase =
  | { name: 'idle' }
  | ({ name: 'running'; since: number; part: number; isAnnounced?: boolean } & Placed)
  | ({ name: 'failed'; failure: Failure; wrote: boolean; part: number } & Placed)
  | ({ name: 'stopped'; part: number; isAnnounced?: boolean; outcome?: string; mayGoOn?: boolean } & Placed);

export const phase = userSignal<Phase>({ name: 'idle' });
export const result = userSignal<Result | null>(null);
export const arrived = userSignal(0); // rows that the result's views know of
export const view = userSignal<View>('graph');
export const progress = userSignal<Run>({ id: 0, total: 0, done: 0, results: [] });

let stream: Stream | null = null;
let underWay: { next: Result; release: () => void } | undefined; // the statement that Stop would end
const explored = new WeakMap<Result['rows'], GraphData>(); // a result's graph as the user has left it
let current = 0; // counts runs: late results of a stopped run are ignored

// Reads run on the home member, even without a quorum; it forwards writes to the leader. The planner tells them apart.
const planOf = async ({ database, text: statement, parameters }: Result): Promise<ResultSummary | undefined> =>
  isExplained(statement) || /^SHOW\b/i.test(statement)
    ? undefined
    : connections().explain(database, statement, parameters);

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
  isAnnounced?: boolean; // the user has typed the script, or its control says that it writes. Otherwise a write asks first.
}

// Runs a script's parts in order, until one fails. The script stays in its database when another one is chosen
// meanwhile; only its own `:use` moves it.
export const run = (script: string, options: Options = {}): Promise<void> => {
  const { range, first = 0, where = database.value } = options;
  // A script's commands may change the database and the parameters before a repetition arrives.
  const setting = split(script, range).some(isCommand) ? [] : [where, typedParameters()];
  const key = JSON.stringify([script.slice(range?.from, range?.to), first, setting]);
  return act(key, (release) => runParts(script, { ...options, first, where }, release));
};

// What the button and Ctrl Enter do.
export const runEditor = () => run(text.value, { range: selection.value, isAnnounced: true });

// Shows a statement of the page's own in the editor, and runs it.
export const editAndRun = (script: string, options?: Options): Promise<void> => {
  replaceText(script);
  return run(script, options);
};

// Calls `release` if nothing was written or the user has stopped it, because the run may then be repeated at once.
const runParts = async (script: string, options: Options & { first: number; where: string }, release: () => void) => {
  const { show, range, first, isAnnounced } = options;
  const parts = split(script, range);
  const asked = script.slice(range?.from, range?.to);
  if (first >= parts.length || !session.value) return release();
  if (!isAnnounced && phase.value.name === 'running' && (underWay?.next.wrote || progress.value.total > 1)) {
    toast('A write or a script is still running. Wait for it, or stop it first.');
    return release();
  }
  stop();
  const number = ++current;
  const [since, at] = [performance.now(), Date.now()];
  const note = (outcome: { ms?: number; failed?: boolean }) => {
    if (!range) markAsRun(script);
    remember({ text: asked, at, ...outcome });
  };
  let { where } = options;
  let wrote = false;
  progress.value = { ...(first ? progress.value : { id: number, results: [] }), total: parts.length, done: first };
  for (let part = first; part < parts.length && number === current; part++) {
    const next = resultOf({ script, range }, parts[part], where);
    const last = part === parts.length - 1;
    phase.value = { name: 'running', since, part, isAnnounced, script, range, where };
    underWay = { next, release: () => wrote || next.wrote || release() };
    try {
      await execute(next, number, last, options);
      if (number !== current) {
        if (next.wrote) settleStop(number, part + 1, 'It had committed before the stop reached it.', true);
        break;
      }
      where = next.database;
      record(next, part);
      if (!last) continue;
      if (next.clears) phase.value = { name: 'idle' };
      else finish(next, show);
      note({ ms: performance.now() - since });
    } catch (error) {
      const failure = inScript(readFailure(error), script, next);
      if (number !== current) {
        // The rows of a write leave the server only after a commit.
        const effect = next.rows.length ? 'partial' : (failure.effect ?? 'none');
        if (next.wrote) settleStop(number, part, consequenceOf({ ...failure, effect }, true), effect === 'none');
        break;
      }
      phase.value = { name: 'failed', script, range, where, failure, wrote: next.wrote, part };
      say(failure.message);
      void checkDatabase();
      note({ failed: true });
      break;
    } finally {
      wrote ||= next.wrote;
    }
  }
  if (!wrote || number !== current) release();
  void refreshDatabase(); // also after a read, whose result may show what other clients have written
};

const record = (next: Result, part: number) => {
  const results = next.clears ? [] : [...progress.value.results, next].slice(-mostResults);
  progress.value = { ...progress.value, done: part + 1, results };
  keep(progress.value);
  if (next.clears) [kept.value, result.value] = [[], null];
};

// A write may commit while the stop is on its way, so only the server's answer tells where the run can go on.
const settleStop = (number: number, part: number, outcome: string, mayGoOn: boolean) => {
  if (current !== number + 1 || phase.value.name !== 'stopped') return;
  phase.value = { ...phase.value, part, outcome, mayGoOn };
  progress.value = { ...progress.value, done: part };
};

// Fills `next`. `visible`: its rows are shown while they arrive.
const execute = async (next: Result, number: number, visible: boolean, { show, isAnnounced }: Options) => {
  let since = performance.now();
  let plan: ResultSummary | undefined;
  if (isCommand(next)) Object.assign(next, await runCommand(next.database, next.text));
  else {
    next.parameters = parameterValues(next.text);
    plan = await planOf(next);
    if (number === current && plan && !isAnnounced && mayWrite(plan)) {
      if (!(await askConsent(next.database, next.text))) return withdraw(number);
      since = performance.now();
    }
    if (number !== current) return;
    const mode = !plan || plan.queryType === 'r' ? 'READ' : 'WRITE';
    next.wrote = mode === 'WRITE';
    const shown = () => visible && number === current;
    next.summary = await receive(next, mode, shown, show).catch((error) => {
      const leader = leaderIn(error);
      if (!leader || number !== current) throw error;
      next.address = leader;
      next.wrote = true;
      return receive(next, 'WRITE', shown, show);
    });
  }
  const ms = performance.now() - since;
  if (!isCommand(next)) await locate(next, next.summary ?? plan); // a result that was cut has no summary
  next.ms = ms;
};

// Ends a run without a trace, so that the last result is shown again. A script that has begun says how far it came.
const withdraw = (number: number) => {
  if (number !== current) return;
  if (progress.value.done > 0) return stop();
  current++;
  phase.value = { name: 'idle' };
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
          if (!next.cut && mode === 'READ') stream?.stop();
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
    if (next.cut && mode === 'READ') return undefined; // ended by us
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

export const stop = (): void => {
  if (phase.value.name !== 'running') return;
  current++;
  const ofRead = !underWay?.next.wrote && { outcome: 'It wrote nothing.', mayGoOn: true };
  phase.value = { ...phase.value, name: 'stopped', ...ofRead };
  say('Stopped.');
  underWay?.release();
  stream?.stop();
  stream = null;
};

onSignOut(() => {
  stop();
  underWay = undefined;
});
