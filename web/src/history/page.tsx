// The History view lists the database's commits, newest first. The user can view the graph before a commit, or undo the
// commit. All batches of a statement share one row. A filter selects commits for one undo. Further tabs compare two
// states, and list the snapshots and the dropped databases.
import { useState } from 'preact/hooks';
import { isGranted, mayChange } from '../app/rights';
import { go } from '../app/routes';
import { system } from '../bolt/connections';
import { isForbidden, type Failure } from '../bolt/errors';
import { backticked } from '../cypher/tokens';
import { NoGraph } from '../database/banner';
import { momentOf, presentOf } from '../database/name';
import { checkDatabase, database as chosen, trouble } from '../database/state';
import { Button, Tabs } from '../ui/controls';
import { useLoaded } from '../ui/load';
import { usePolling } from '../ui/polling';
import { list, number, plural } from '../ui/text';
import { lookBefore } from './before';
import { Compare } from './compare';
import { DroppedDatabases } from './dropped';
import { FilterForm, Selection } from './filter';
import { Time, Who } from './rows';
import { useSchemaChanges } from './schema-changes';
import { conditionOf, isEmpty, noFilter, readSelected } from './selection';
import { Snapshots } from './snapshots';
import {
  metadataText,
  pageSize,
  readCommits,
  readUndos,
  readWindow,
  startAfter,
  type Commit,
  type Start,
  type Window,
} from './source';
import { openUndo } from './undo';
import { statementTarget, type Target, type Undo } from './undos';

const interval = 2000; // ms between polls for newer commits

const Counts = ({ commit: { counts, schemaChanged, statement }, schema }: { commit: Commit; schema?: string[] }) => {
  const parts = ['Deleted', 'Updated', 'Created'].flatMap((verb) => {
    // Several batches may have updated the same entity, and the history has only each batch's count.
    const mayRepeat = verb === 'Updated' && (statement?.batches.length ?? 0) > 1;
    const things = ['node', 'relationship'].flatMap((noun) => {
      const count = counts[`${noun}s${verb}`];
      return count ? [mayRepeat ? `${plural(count, 'update')} of ${noun}s` : plural(count, noun)] : [];
    });
    return things.length ? [`${mayRepeat ? 'Made' : verb} ${list(things)}`] : [];
  });
  if (schemaChanged) parts.push(...(schema?.length ? schema : ['Changed the schema']));
  return (
    <>
      {parts.map((part) => (
        <div key={part} class={part.startsWith('Deleted') ? 'deleted' : ''}>
          {part}
        </div>
      ))}
      {!parts.length && <div class="note">No net change</div>}
    </>
  );
};

interface RowProps {
  database: string;
  commit: Commit;
  schema?: string[]; // the commit's changes to indexes and constraints
  undos: Map<number, Undo>; // see readUndos
  earliest: number; // see Window
  undone: () => void;
}

const batchesOf = (count: number) => (count === 1 ? '1 batch' : `${number(count)} batches`);

const undoneText = ({ txId, statement }: Commit, undos: Map<number, Undo>) => {
  const undo = undos.get(txId);
  if (!statement) return undo && `${undo.inPart ? 'Partly undone' : 'Undone'} by commit ${undo.txId}`;
  const { batches } = statement;
  const [whole, partly] = [false, true].map(
    (inPart) => batches.filter((batch) => undos.get(batch)?.inPart === inPart).length,
  );
  if (whole === batches.length) return 'Undone';
  return (
    whole + partly > 0 &&
    `${number(whole)} of ${batchesOf(batches.length)} undone${partly ? `, and ${number(partly)} partly` : ''}`
  );
};

const Row = ({ database, commit, schema, undos, earliest, undone }: RowProps) => {
  const { at, user, statement } = commit;
  const target: Target = statement ? statementTarget(statement.id, earliest) : { kind: 'commit', txId: commit.txId };
  const { kind, txId } = target;
  const last = statement?.batches.reduce((a, b) => Math.max(a, b), txId) ?? txId;
  const isIncomplete = txId <= earliest;
  const undoneNote = undoneText(commit, undos);
  const metadata = metadataText(commit.metadata);
  const undoable = Object.values(commit.counts).some(Boolean);
  return (
    <li>
      <b class="num">
        <span class="sr">{last > txId ? 'Commits ' : 'Commit '}</span>
        {last > txId ? `${txId}–${last}` : txId}
      </b>
      <Time at={at} />
      <Who user={user} />
      <div class="what">
        {!statement && commit.undoneTxId !== undefined && (
          <b>
            Undid {commit.undoneInPart && 'a part of '}commit {commit.undoneTxId}
          </b>
        )}
        {statement?.undoes && (
          <b>
            Undid {plural(statement.batches.length, 'commit')}
            {commit.undoneInPart && ', not wholly'}
          </b>
        )}
        <Counts commit={commit} schema={schema} />
        {statement && (
          <small>
            One statement in {batchesOf(statement.batches.length)}
            {isIncomplete && ', and earlier ones that the history has lost'}
          </small>
        )}
        {undoneNote && <small class="warn">{undoneNote}</small>}
        {metadata && <small title={metadata}>{metadata}</small>}
        {momentOf(chosen.value) === String(last) && (
          <small class="warn">You are looking at the state after this commit</small>
        )}
      </div>
      <div class="acts">
        {isGranted('past', database) && (
          <Button
            class="quiet"
            aria-label={`See before ${kind} ${txId}`}
            title={`The graph as it was before this ${kind}`}
            disabled={isIncomplete}
            onClick={() => lookBefore(database, target)}
          >
            See before
          </Button>
        )}
        {isGranted('past', database) && mayChange('write', database) && (
          <Button
            aria-label={`Undo ${kind} ${txId}…`}
            disabled={!undoable}
            title={undoable ? 'Shows what would change first' : 'An undo leaves indexes and constraints as they are'}
            onClick={() => openUndo({ database, target, isIncomplete, done: undone })}
          >
            Undo…
          </Button>
        )}
      </div>
    </li>
  );
};

const Refusal = ({ database, failure, retry }: { database: string; failure: Failure; retry: () => void }) => (
  <section>
    <h2>{isForbidden(failure) ? 'You may not see this history' : 'The history cannot be read'}</h2>
    <p role="alert">{failure.message}</p>
    {isForbidden(failure) && (
      <p class="note">
        An administrator can give one of your roles{' '}
        <code>
          MATCH {'{*}'} ON GRAPH {backticked(database)}
        </code>
        . None of them may be denied any of it.
      </p>
    )}
    <div class="row">
      <Button onClick={retry}>Try again</Button>
    </div>
  </section>
);

const Empty = ({ database, window }: { database: string; window: Window }) => (
  <section>
    {window.last === 0 ? (
      <div class="row">
        <p>Nothing has been committed here yet. Each commit will be listed here, and can be undone.</p>
        {mayChange('create', database) && <Button onClick={() => go('query')}>Write something</Button>}
      </div>
    ) : (
      <>
        <p>
          Its history has been purged, or has begun anew with a restore or <code>db.dropDB</code>: look under “Dropped
          databases” for what these replaced. If it is switched off, this keeps the commits of an hour:
        </p>
        <pre class="call">ALTER DATABASE {backticked(database)} SET OPTION history '1h'</pre>
      </>
    )}
  </section>
);

// Newer commits are announced instead of inserted, so that the list does not move while the user reads.
const useLastCommit = (database: string): { last: number; isKnown: boolean } => {
  const [state, setState] = useState({ last: 0, isKnown: true });
  const look = async () => {
    const window = await readWindow(database).catch(() => void checkDatabase());
    setState({ last: window?.last ?? 0, isKnown: !!window });
  };
  usePolling(look, interval, []);
  return state;
};

const Commits = ({ database }: { database: string }) => {
  // Where each page starts, from the second page to the current page.
  const [starts, setStarts] = useState<Start[]>([]);
  const [onlyDeletions, setOnlyDeletions] = useState(false);
  const [filter, setFilter] = useState(noFilter);
  const { value, failure } = useLoaded(async () => {
    const window = await readWindow(database);
    const start = starts.at(-1) ?? { before: window.last + 1, listed: [] };
    const condition = conditionOf(filter);
    if (onlyDeletions) condition.text += ' AND nodesDeleted + relationshipsDeleted > 0';
    const commits = await readCommits(database, start, window.last, condition);
    const selected = isEmpty(filter) ? undefined : await readSelected(database, filter, window.last);
    const oldest = Math.min(window.last, ...commits.map(({ txId, statement }) => statement?.id ?? txId));
    return { window, start, commits, filter, selected, undos: await readUndos(database, oldest, window.last) };
  }, [starts, onlyDeletions, filter]);
  const { last, isKnown } = useLastCommit(database);
  const newer = last - (value?.window.last ?? Infinity);
  const toNewest = () => setStarts([]);
  const retry = () => {
    setFilter(noFilter); // a failure hides the form, which then comes back empty
    toNewest();
  };
  const turnTo = (next: Start[]) => {
    setStarts(next);
    document.getElementById('main')?.scrollTo(0, 0);
  };
  const kept = value ? value.window.last - value.window.earliest : 0;
  const shown = value?.commits.slice(0, pageSize) ?? [];
  const schemaChanges = useSchemaChanges(
    database,
    shown.filter(({ statement }) => !statement),
  );
  const older = (value?.commits.length ?? 0) > pageSize;
  return (
    <>
      {!failure && (
        <div class="verdict">
          <p>
            {!value
              ? 'Reading the commits'
              : kept
                ? `“${database}” keeps its last ${kept === 1 ? 'commit' : plural(kept, 'commit')}. ` +
                  'See the graph as it was, or undo a mistake.'
                : `“${database}” has no commits to show.`}
          </p>
          {newer > 0 && <Button onClick={toNewest}>Show {plural(newer, 'newer commit')}</Button>}
        </div>
      )}
      {value && !isKnown && <p class="note">The list may be out of date, because newer commits cannot be read.</p>}
      {failure && <Refusal database={database} failure={failure} retry={retry} />}
      {value && !isGranted('past', database) && (
        <p class="note">To see an earlier state or to undo a commit, you need the privilege READ HISTORY.</p>
      )}
      {value && !kept && <Empty database={database} window={value.window} />}
      {value && kept > 0 && (
        <section aria-labelledby="commits">
          <div class="section-top">
            <h2 id="commits">Commits, newest first</h2>
            <label class="choice">
              <input
                type="checkbox"
                checked={onlyDeletions}
                onChange={(event) => {
                  setOnlyDeletions(event.currentTarget.checked);
                  toNewest();
                }}
              />
              <span>Only those that deleted</span>
            </label>
          </div>
          <FilterForm
            filter={filter}
            apply={(next) => {
              setFilter(next);
              toNewest();
            }}
          />
          {value.selected && (
            <Selection
              database={database}
              filter={value.filter}
              selected={value.selected}
              window={value.window}
              isListed={!onlyDeletions}
              undone={toNewest}
            />
          )}
          {!value.selected && !isEmpty(value.filter) && (
            <p class="note">To undo these commits together, give one text or number as the metadata value.</p>
          )}
          {shown.length ? (
            <ol class="commits">
              {shown.map((commit) => (
                <Row
                  key={commit.txId}
                  database={database}
                  commit={commit}
                  schema={schemaChanges.get(commit.txId)}
                  undos={value.undos}
                  earliest={value.window.earliest}
                  undone={toNewest}
                />
              ))}
            </ol>
          ) : (
            <p class="note">
              {starts.length
                ? 'Older commits are not kept.'
                : isEmpty(value.filter)
                  ? 'None of them deleted a node or a relationship.'
                  : 'None of them fits. Other users’ names and metadata need the privilege SHOW TRANSACTION.'}
            </p>
          )}
          {(older || starts.length > 0) && (
            <div class="row">
              <Button disabled={!starts.length} onClick={() => turnTo(starts.slice(0, -1))}>
                Newer
              </Button>
              <Button disabled={!older} onClick={() => turnTo([...starts, startAfter(value.start, shown)])}>
                Older
              </Button>
              <span class="note">Page {starts.length + 1}</span>
            </div>
          )}
        </section>
      )}
    </>
  );
};

type Part = 'commits' | 'compare' | 'snapshots' | 'dropped';

export const HistoryPage = () => {
  const database = presentOf(chosen.value);
  const noGraph = database === system || !!trouble.value;
  const [wanted, setPart] = useState<Part>('commits');
  // Without a readable graph, open the tab on which a dropped database can be brought back.
  const part = noGraph ? 'dropped' : wanted;
  const disabled = noGraph ? 'Needs a database with a graph that can be read' : undefined;
  const tabs: { id: Part; text: string; disabled?: string }[] = [
    { id: 'commits', text: 'Commits', disabled },
    { id: 'compare', text: 'Difference', disabled },
    { id: 'snapshots', text: 'Snapshots', disabled },
    { id: 'dropped', text: 'Dropped databases' },
  ];
  return (
    <main class="page history" id="main">
      <header class="verdict">
        <h1>History</h1>
        <Tabs label="Parts of the history" tabs={tabs} chosen={part} panel="part" choose={setPart} />
      </header>
      <div id="part" role="tabpanel" aria-label={tabs.find(({ id }) => id === part)?.text}>
        {part === 'commits' && <Commits key={database} database={database} />}
        {part === 'compare' && <Compare key={database} database={database} />}
        {part === 'snapshots' && <Snapshots key={database} database={database} />}
        {part === 'dropped' && <DroppedDatabases />}
      </div>
      {noGraph && (
        <section class="no-graph">
          <NoGraph />
        </section>
      )}
    </main>
  );
};
