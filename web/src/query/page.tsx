// The query page: editor above, result below, lists at the side.
import { useEffect, useErrorBoundary, useReducer } from 'preact/hooks';
import { isGranted, mayChange } from '../app/rights';
import { forgetLink, go, linkTo, route } from '../app/routes';
import { connections } from '../app/session';
import { noticesOf } from '../bolt/errors';
import { nameOfMember } from '../cluster/state';
import { isCommand } from '../cypher/script';
import { isSecret } from '../cypher/secrets';
import { parametersOf } from '../cypher/tokens';
import { tell } from '../database/banner';
import { chooseDatabase, database } from '../database/state';
import { openFinder } from '../graph/finder';
import { selected } from '../graph/selection';
import { GraphView, picture } from '../graph/view';
import { chooseFile } from '../import/open';
import { nodeCount } from '../schema/names';
import { Button, IconButton, Keys, modifier, Tabs } from '../ui/controls';
import { openMenu, toast } from '../ui/overlay';
import { duration, number, plural } from '../ui/text';
import { typeOfInput } from '../bolt/values';
import { changesOf } from './changes';
import { finding, watchText } from './check';
import { Details } from './details';
import { DetailsSlot } from './details-slot';
import { correct, replaceText, selection, text } from './draft';
import { Earlier } from './earlier';
import { Editor } from './editor';
import { download, toCsv, toJsonParts } from './export';
import { FailureView, inOther } from './failure';
import { First } from './first';
import { Help } from './help';
import { history } from './history';
import { Json } from './json';
import { Notices } from './notices';
import { parameterOf, typeParameter } from './parameters';
import { Plan } from './plan';
import { Progress } from './progress';
import type { Result, View } from './result';
import { arrived, mostRows, phase, progress, result, run, runEditor, stop, view, type Phase } from './run';
import { saveQuery, Side, sideOpen, toggleSide } from './side';
import { Table } from './table';

const useClock = (on: boolean) => {
  const [, tick] = useReducer((n: number) => n + 1, 0);
  useEffect(() => {
    if (!on) return;
    const timer = setInterval(() => tick(0), 100);
    return () => clearInterval(timer);
  }, [on]);
};

const seconds = (since: number) => `${((performance.now() - since) / 1000).toFixed(1)} s`;

const Parameter = ({ name }: { name: string }) => {
  const { text: typed, value } = parameterOf(name);
  return (
    <label class="param">
      <code>${name}</code>
      <input
        value={typed}
        placeholder="value"
        title={`Sent as ${typeOfInput(value)}`}
        onInput={(event) => typeParameter(name, event.currentTarget.value)}
      />
      <small>{typeOfInput(value)}</small>
    </label>
  );
};

// The error under the text, found by the server's planner while the user types.
const Hint = () => {
  const found = finding.value;
  if (!found || phase.value.name === 'failed') return null;
  if (!found.grave && result.value?.script === text.value) return null; // the result has the same notice
  const { message, line, wrong, suggestion } = found.failure;
  const fix = () => {
    const range = selection.value;
    const selected = range && found.offset >= range.from && found.offset < range.to;
    correct({ script: text.value, range: selected ? range : undefined }, found.offset, wrong!, suggestion!);
  };
  return (
    <p class={`hint ${found.grave ? 'bad' : 'warn'}`} role="status">
      {line !== undefined && `Line ${line}: `}
      {message.replace(/`([^`]+)`/g, '“$1”')}
      {suggestion && wrong && (
        <button type="button" class="btn quiet" onClick={fix}>
          Use “{suggestion}”
        </button>
      )}
    </p>
  );
};

const EditorSection = () => {
  const running = phase.value.name === 'running';
  return (
    <section class="editor" aria-label="Editor">
      <Editor />
      <Hint />
      <div class="editor-bar">
        <IconButton
          icon="side"
          class="quiet"
          label="Names and queries"
          aria-expanded={sideOpen.value}
          onClick={toggleSide}
        />
        <IconButton icon="save" class="quiet" label="Save this query" onClick={saveQuery} />
        {mayChange('create', database.value) && (
          <IconButton icon="import" class="quiet" label="Import a CSV file" onClick={chooseFile} />
        )}
        <Button icon="search" class="quiet find-node" onClick={openFinder}>
          Find a node
        </Button>
        <div class="params">
          {parametersOf(text.value).map((name) => (
            <Parameter key={name} name={name} />
          ))}
        </div>
        <span class="note keys-note">
          <Keys>{`${modifier} ↵`}</Keys> runs
        </span>
        <div class="run">
          {running && (
            <Button icon="stop" onClick={stop}>
              Stop
            </Button>
          )}
          {/* Run stays in its place, so that a second press is a repetition, and no Stop. */}
          <Button icon="play" class="primary" onClick={runEditor}>
            {selection.value ? 'Run selection' : 'Run'}
          </Button>
        </div>
      </div>
      <Earlier />
      <Progress />
    </section>
  );
};

const sourceText = ({ source, wrote, ms }: Result) => {
  if (ms === undefined) return 'cut short';
  return wrote ? `in ${source}` : `from ${source || 'several graphs'}`;
};

const Summary = ({ shown }: { shown: Result }) => {
  const state = phase.value;
  useClock(state.name === 'running');
  if (state.name === 'running') {
    const rows = shown.ms === undefined ? `${plural(shown.rows.length, 'row')} so far, ` : '';
    return (
      <p class="sum">
        <b>
          {rows}
          {seconds(state.since)}
        </b>
        <span>
          <Keys>Esc</Keys> stops it
        </span>
      </p>
    );
  }
  const graph = view.value === 'graph';
  const size = graph
    ? `${plural(shown.graph.nodes.size, 'node')}, ${plural(shown.graph.drawn().length, 'relationship')}`
    : plural(shown.rows.length, 'row');
  const changes = changesOf(shown.summary?.counters.updates());
  return (
    <p class="sum">
      <b>{shown.cut ? `the first ${number(mostRows)} rows` : size}</b>
      {!isCommand(shown) && shown.source !== database.value && <span class="tag source">{sourceText(shown)}</span>}
      {shown.edited && !graph && (
        <span class="tag" title="Nodes and relationships show the edit. Run the query again for the other columns.">
          edited since
        </span>
      )}
      <span hidden={isCommand(shown)}>
        {changes && `${changes}, `}
        {shown.wrote ? 'written through' : 'read on'} {nameOfMember(shown.address)} in {duration(shown.ms ?? 0)}
      </span>
    </p>
  );
};

const exports = (event: Event, shown: Result) => {
  const rows = plural(shown.rows.length, 'row');
  const png = async () => {
    const blob = await picture();
    if (blob) download('graph.png', [blob], 'image/png');
  };
  const copy = () =>
    navigator.clipboard?.writeText(linkTo(shown.text, shown.database)).then(
      () => toast('Link copied'),
      () => toast('The browser does not allow copying here'),
    );
  openMenu(event, [
    { text: 'CSV', note: rows, run: () => download('result.csv', toCsv(shown), 'text/csv') },
    { text: 'JSON', note: rows, run: () => download('result.json', toJsonParts(shown), 'application/json') },
    {
      text: 'PNG',
      note: 'the graph as you see it',
      disabled: view.value === 'graph' ? undefined : 'Show the graph first',
      run: png,
    },
    '-',
    {
      text: 'Copy a link to this query',
      disabled: isSecret(shown.text) ? 'It may hold a password' : undefined,
      run: copy,
    },
  ]);
};

const deleted = ({ summary }: Result) => {
  const counts = summary?.counters.updates();
  return !!(counts?.nodesDeleted || counts?.relationshipsDeleted);
};

const openHistory = (event: Event, name: string) => {
  event.preventDefault();
  chooseDatabase(connections(), name).then(() => go('history'), tell);
};

const Content = ({ shown }: { shown: Result }) => {
  const count = arrived.value;
  if (view.value === 'plan' && !isCommand(shown)) return <Plan result={shown} />;
  if (!count)
    return (
      <div class="waiting">
        <h2>{shown.wrote ? 'Done' : 'No rows'}</h2>
        {noticesOf(shown.summary).length ? (
          <Notices shown={shown} />
        ) : (
          <p>
            {shown.wrote || isCommand(shown)
              ? 'The statement returns no rows.'
              : 'Nothing in the database fits the statement.'}
          </p>
        )}
        {deleted(shown) && isGranted('past', shown.source) && (
          <p class="note">
            Deleted by mistake?{' '}
            <a href="#/history" onClick={(event) => openHistory(event, shown.source)}>
              Find the commit and undo it
            </a>
          </p>
        )}
      </div>
    );
  if (view.value === 'json') return <Json key={shown.text} result={shown} count={count} />;
  if (shown.help) return <Help key={shown.text} entries={shown.help} />;
  if (view.value !== 'graph') return <Table key={shown.text} result={shown} count={count} />;
  // A graph is laid out once, when all of it is here.
  if (shown.ms === undefined) return <div class="graph" />;
  return <GraphView result={shown} />;
};

// A fault in one view of one result leaves the other views and the later results as they are.
const Body = ({ shown }: { shown: Result }) => {
  const [fault, reset] = useErrorBoundary();
  useEffect(() => () => reset(), [shown.rows, view.value]);
  if (!fault) return <Content shown={shown} />;
  return (
    <div class="waiting" role="alert">
      <p>This view cannot show the result: {String(fault)}. Try another view.</p>
    </div>
  );
};

export const chooseView = (next: View) => {
  if (!result.value || (next === 'graph' && result.value.graph.isEmpty())) return;
  view.value = next;
};

const ResultView = ({ shown }: { shown: Result }) => {
  const views: { id: View; text: string; disabled?: string }[] = [
    { id: 'graph', text: 'Graph', disabled: shown.graph.isEmpty() ? 'This result has no nodes' : undefined },
    { id: 'table', text: 'Table' },
    { id: 'json', text: 'JSON' },
    { id: 'plan', text: 'Plan', disabled: isCommand(shown) ? 'A command has no plan' : undefined },
  ];
  return (
    <>
      <div>
        <div class="result-bar">
          <Tabs label="Show the result as" tabs={views} chosen={view.value} panel="result-body" choose={chooseView} />
          <Summary shown={shown} />
          <Button icon="export" class="quiet" aria-haspopup="menu" onClick={(event) => exports(event, shown)}>
            Export
          </Button>
        </div>
        {shown.rows.length > 0 && <Notices shown={shown} />}
      </div>
      <div class="result-body" id="result-body" role="tabpanel" aria-label="Result">
        <Body shown={shown} />
        {view.value === 'graph' && selected.value && (
          <DetailsSlot>
            <Details result={shown} />
          </DetailsSlot>
        )}
      </div>
    </>
  );
};

const Waiting = ({ since }: { since: number }) => {
  useClock(true);
  return (
    <div class="waiting">
      <p class="big">{seconds(since)}</p>
      <p>
        Running. <Keys>Esc</Keys> stops it
      </p>
    </div>
  );
};

const Stopped = ({ script, range, where, part, isAnnounced, outcome, mayGoOn }: Phase & { name: 'stopped' }) => {
  const { total } = progress.value;
  return (
    <div class="waiting">
      <h2>Stopped</h2>
      <p role="status">
        {total > 1 && `${number(part)} of ${plural(total, 'statement')} took effect. About the one that was stopped: `}
        {outcome ?? 'The server has been told to end it. Its answer will tell what was committed.'}
      </p>
      {mayGoOn && part < total && (
        <Button icon="play" onClick={() => run(script, { range, where, first: part, isAnnounced })}>
          {part ? `Run from statement ${part + 1}` : 'Run it again'}
          {inOther(where)}
        </Button>
      )}
    </div>
  );
};

const Outcome = () => {
  const state = phase.value;
  if (state.name === 'failed') return <FailureView {...state} />;
  if (state.name === 'stopped') return <Stopped {...state} />;
  if (result.value) return <ResultView shown={result.value} />;
  if (state.name === 'running') return <Waiting since={state.since} />;
  return <First />;
};

export const QueryPage = () => {
  useEffect(watchText, []);
  useEffect(() => {
    const link = route.value;
    if (!link.text) return;
    forgetLink();
    // The statement appears only in its own database, so that it is not run in another one by mistake.
    const chosen = link.database ? chooseDatabase(connections(), link.database) : Promise.resolve();
    chosen.then(() => replaceText(link.text!), tell);
  }, [route.value]);
  // The last result, faded, while the next one has nothing to show yet.
  const stale = phase.value.name === 'running' && result.value?.ms !== undefined;
  const first = !result.value && phase.value.name === 'idle' && !history.value.length && !nodeCount.value; // nothing to list yet
  return (
    <main class="query" id="main">
      <h1 class="sr">Query</h1>
      <div class="side-slot">{sideOpen.value && !first && <Side />}</div>
      <div class="work">
        <EditorSection />
        <section class="result" aria-label="Result" data-phase={phase.value.name} data-stale={stale || undefined}>
          <Outcome />
        </section>
      </div>
    </main>
  );
};
