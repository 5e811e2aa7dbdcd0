// The banner that says that a past state is shown, or why the database cannot be used.
import { useEffect } from 'preact/hooks';
import { go, route } from '../app/routes';
import { connections, session } from '../app/session';
import { system } from '../bolt/connections';
import { isForbidden, readFailure, type Failure } from '../bolt/errors';
import { backticked } from '../cypher/tokens';
import { act } from '../ui/act';
import { Button } from '../ui/controls';
import { Icon } from '../ui/icons';
import { toast } from '../ui/overlay';
import { openChooser } from './chooser';
import { isPast, momentOf, presentOf, snapshotOf } from './name';
import { checkDatabase, chooseDatabase, database, trouble } from './state';

export const tell = (error: unknown) => toast(readFailure(error).message);
export const toPresent = () => chooseDatabase(connections(), presentOf(database.value)).catch(tell);
const start = () => {
  const statement = `START DATABASE ${backticked(presentOf(database.value))}`;
  return act(statement, () => connections().write(system, statement).then(checkDatabase, tell));
};

const isStopped = (failure: Failure) => failure.detail === 'DatabaseStopped';
const isDropped = (failure: Failure) => /DatabaseNotFound/.test(failure.code);

const reasonOf = (failure: Failure): string => {
  const name = presentOf(database.value);
  if (isStopped(failure)) return `The database “${name}” is stopped. Its data is kept.`;
  if (isDropped(failure)) return `The database “${name}” has been dropped.`;
  if (isForbidden(failure)) return `You have no access to “${name}”, or it has been dropped.`;
  if (snapshotOf(database.value) && /ArgumentError/.test(failure.code))
    return `The snapshot “${momentOf(database.value)}” of “${name}” has been dropped.`;
  return failure.message;
};

const whenOf = (name: string) => {
  if (snapshotOf(name)) return `in the snapshot “${momentOf(name)}”`;
  return momentOf(name) === '0' ? 'before its first commit' : `after commit ${momentOf(name)}`;
};

const Content = () => {
  const name = database.value;
  const failure = trouble.value;
  const back = isPast(name) && <Button onClick={toPresent}>Back to the present</Button>;
  if (failure)
    return (
      <div class="banner bad">
        <Icon name="alert" />
        <p>{reasonOf(failure)}</p>
        {isDropped(failure) && session.value?.admin && route.value.page !== 'history' && (
          <Button onClick={() => go('history')}>See dropped databases</Button>
        )}
        {isStopped(failure) && session.value?.admin ? (
          <Button onClick={start}>Start it</Button>
        ) : (
          back || <Button onClick={checkDatabase}>Try again</Button>
        )}
      </div>
    );
  if (!back) return null;
  return (
    <div class="banner warn">
      <Icon name="history" />
      <p>
        This is “{presentOf(name)}” as it was {whenOf(name)}. The past is read-only.
      </p>
      {back}
    </div>
  );
};

// `lost` says why the cluster's state is not known, if it is not.
export const Banner = ({ lost }: { lost: string }) => {
  const { page } = route.value;
  const shown = page !== 'access' && page !== 'cluster';
  // Another client may have stopped or dropped the database meanwhile.
  useEffect(() => {
    if (!shown) return;
    void checkDatabase();
    addEventListener('focus', checkDatabase);
    return () => removeEventListener('focus', checkDatabase);
  }, [page]);
  return (
    <section aria-label="State of the database" aria-live="polite">
      {lost && page !== 'cluster' && (
        <div class="banner bad">
          <Icon name="alert" />
          <p>Graft Browser has lost its member, and goes on asking. What you see may be out of date.</p>
        </div>
      )}
      {shown && <Content />}
    </section>
  );
};

// Shown instead of content that needs a graph.
export const NoGraph = () => (
  <>
    <p>
      {trouble.value
        ? `“${database.value}” cannot be read at the moment.`
        : '“system” holds no graph. It runs the statements about users, databases and the cluster.'}
    </p>
    <div class="row">
      <Button icon="database" onClick={openChooser}>
        Choose another database
      </Button>
    </div>
  </>
);

export const NoGraphPage = ({ title }: { title: string }) => (
  <main class="page" id="main">
    <header class="verdict">
      <h1>{title}</h1>
    </header>
    <section>
      <NoGraph />
    </section>
  </main>
);
