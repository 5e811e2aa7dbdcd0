// The Performance view shows a database's missing indexes and its costliest statements.
import { useState } from 'preact/hooks';
import { mayChange } from '../app/rights';
import { connections, session } from '../app/session';
import { system } from '../bolt/connections';
import { isForbidden, type Failure } from '../bolt/errors';
import { cluster } from '../cluster/state';
import { Cypher } from '../cypher/highlight';
import { NoGraphPage } from '../database/banner';
import { presentOf } from '../database/name';
import { database as chosen, trouble } from '../database/state';
import { useAction } from '../ui/act';
import { Action } from '../ui/action';
import { Button } from '../ui/controls';
import { Icon } from '../ui/icons';
import { useLoaded, type Loaded } from '../ui/load';
import { openDialog, toast } from '../ui/overlay';
import { list, number, plural } from '../ui/text';
import { Costs } from './costs';
import { clearFigures, readAdvice, readCosts, type Advice } from './source';

const mostQueries = 3; // the maximum number of statements that are listed under an advised index

interface Place {
  database: string;
  refresh: () => void;
}

const Advised = ({ advice, database, refresh }: Place & { advice: Advice }) => {
  const { busy, problem, start } = useAction();
  const create = () =>
    start(advice.statement, async () => {
      await connections().write(database, advice.statement);
      toast('The index was created. Schema shows when it is ready.');
      refresh();
    });
  const { queries } = advice;
  return (
    <li>
      <div>
        <code class="advised">
          <Cypher text={advice.statement} />
        </code>
        <p class="note">
          Without it, statements read {plural(advice.scanned, 'row')} and kept {number(advice.kept)}
          {queries.length ? ':' : '.'}
        </p>
        {queries.slice(0, mostQueries).map((query) => (
          <code key={query} class="by" title={query}>
            {query}
          </code>
        ))}
        {queries.length > mostQueries && <p class="note">and {number(queries.length - mostQueries)} more</p>}
        {problem && (
          <p class="form-error" role="alert">
            {problem}
          </p>
        )}
      </div>
      {mayChange('index', database) && (
        <Button icon="plus" aria-disabled={busy || undefined} onClick={create}>
          Create index
        </Button>
      )}
    </li>
  );
};

const AdviceList = ({ value, failure, ...place }: Place & Loaded<Advice[]>) => {
  if (failure)
    return (
      <p class="note" role="status">
        {isForbidden(failure) && 'You may not see the advice. '}
        {failure.message}
      </p>
    );
  if (!value) return <p class="note">Asking the members</p>;
  if (!value.length) return <p class="note">None. One is advised when statements read many rows and keep few.</p>;
  return (
    <ul class="advice">
      {value.map((advice) => (
        <Advised key={advice.statement} advice={advice} {...place} />
      ))}
    </ul>
  );
};

const Missing = ({ rows }: { rows: { missing: number[] }[] }) => {
  // Each row names the members that did not answer. Without rows, use the cluster's health instead.
  const ids = rows.length
    ? [...new Set(rows.flatMap((row) => row.missing))]
    : (cluster.value?.members ?? []).filter((member) => member.health === 'away').map((member) => member.id);
  if (!ids.length) return null;
  return (
    <div class="banner" role="status">
      <Icon name="alert" />
      <p>
        {ids.length === 1 ? 'Member' : 'Members'} {list(ids)} gave no figures. What ran there is not counted.
      </p>
    </div>
  );
};

const reasonOf = (failure: Failure) => {
  if (failure.detail === 'StatisticsDisabled') return 'Statistics are switched off';
  return isForbidden(failure) ? 'You may not see these statistics' : 'The statistics cannot be read';
};

const openClear = ({ database, refresh }: Place) =>
  openDialog(
    'Clear the figures',
    <Action
      title={`Clear the figures of “${database}”?`}
      act="Clear the figures"
      statements={["CALL db.stats.clear('QUERIES')"]}
      run={() => clearFigures(database).finally(refresh)}
    >
      <p>All members forget its statements and the advice, for every user. Data and indexes stay.</p>
    </Action>,
  );

const Figures = ({ database }: { database: string }) => {
  const [looks, setLooks] = useState(0);
  const place = { database, refresh: () => setLooks((before) => before + 1) };
  const { value: costs, failure } = useLoaded(() => readCosts(database), [looks]);
  const advice = useLoaded(() => readAdvice(database), [looks]);
  const admin = session.value?.admin;
  return (
    <main class="page performance" id="main">
      <header class="verdict">
        <div>
          <h1>Performance</h1>
          {!failure && (
            <p>
              {costs
                ? `What ran in “${database}” since the members started, or the figures were cleared.`
                : 'Asking the members'}
            </p>
          )}
        </div>
        <div class="row">
          {admin && costs && (
            <Button class="quiet" onClick={() => openClear(place)}>
              Clear…
            </Button>
          )}
          <Button onClick={place.refresh}>Refresh</Button>
        </div>
      </header>
      {failure && (
        <section>
          <h2>{reasonOf(failure)}</h2>
          <p role="alert">{failure.message}</p>
        </section>
      )}
      {costs && (
        <>
          <Missing rows={[...costs, ...(advice.value ?? [])]} />
          <section aria-labelledby="advice">
            <h2 id="advice">Advised indexes</h2>
            <AdviceList {...advice} {...place} />
          </section>
          <section aria-labelledby="costs">
            <h2 id="costs">Costliest statements</h2>
            {costs.length ? <Costs costs={costs} /> : <p class="note">None has been counted yet.</p>}
            <p class="note">Graft Browser’s own statements are left out.</p>
            {!admin && <p class="note">Other users’ statements are listed only if you have SHOW TRANSACTION.</p>}
          </section>
        </>
      )}
    </main>
  );
};

export const PerformancePage = () => {
  const database = presentOf(chosen.value);
  if (database === system || trouble.value) return <NoGraphPage title="Performance" />;
  return <Figures key={database} database={database} />;
};
