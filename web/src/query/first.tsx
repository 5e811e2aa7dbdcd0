// Before the first result: a small graph to load, and queries to begin with.
import { ManualLink } from '../app/manual';
import { mayChange } from '../app/rights';
import { system } from '../bolt/connections';
import { NoGraph } from '../database/banner';
import { openChooser } from '../database/chooser';
import { isPast } from '../database/name';
import { database, trouble } from '../database/state';
import { chooseFile } from '../import/open';
import { counted, nodeCount } from '../schema/names';
import { act } from '../ui/act';
import { Button } from '../ui/controls';
import { plural } from '../ui/text';
import { oneLine } from '../cypher/tokens';
import { appleTree, tour } from './apple-tree';
import { examples, runExample } from './examples';
import { phase, run } from './run';
import { shop, shopTour, type Example } from './shop';

const load = (statement: string, [first]: Example[]) =>
  act('load a sample', async () => {
    const where = database.value;
    await run(statement, { isAnnounced: true });
    if (phase.value.name === 'idle') runExample(first, where); // else there is an error to be seen
  });

const Tour = ({ list, disabled }: { list: Example[]; disabled: boolean }) => (
  <ol class="tour">
    {list.map((example, i) => (
      <li key={example.title}>
        <button type="button" disabled={disabled} onClick={() => runExample(example)}>
          <span class="tour-n">{i + 1}</span>
          <span>
            <b>{example.title}</b>
            <small>{example.note}</small>
          </span>
          <code>{oneLine(example.text)}</code>
        </button>
      </li>
    ))}
  </ol>
);

export const First = () => {
  if (database.value === system || trouble.value)
    return (
      <div class="waiting">
        <NoGraph />
      </div>
    );
  if (!counted.value) return <div class="first" />;
  const empty = nodeCount.value === 0;
  if (empty && isPast(database.value))
    return (
      <div class="waiting">
        <p>The database was empty at that moment.</p>
      </div>
    );
  if (empty && !mayChange('create', database.value))
    return (
      <div class="waiting">
        <p>“{database.value}” has no nodes that you may see.</p>
        <Button icon="database" onClick={openChooser}>
          Choose another database
        </Button>
      </div>
    );
  return (
    <div class="first" tabIndex={0} role="region" aria-label="First steps">
      <div class="first-in">
        {empty ? (
          <>
            <p class="kicker">The database “{database.value}” is empty</p>
            <h2 class="h1">Start with a small shop</h2>
            <p>
              Customers, their orders and products: the graph that the manual and the help use. One statement loads it,
              and <code>MATCH (n) DETACH DELETE n</code> removes it again.
            </p>
            <div class="row">
              <Button class="primary" onClick={() => load(shop, shopTour)}>
                Load the shop
              </Button>
              <Button onClick={chooseFile}>Import your own CSV file</Button>
              <Button onClick={() => load(appleTree(), tour)}>Load the apple tree</Button>
            </div>
            <h3>Then try these five</h3>
          </>
        ) : (
          <>
            <p class="kicker">
              The database “{database.value}” has {plural(nodeCount.value, 'node')}
            </p>
            <h2 class="h1">Ask it something</h2>
            <p>Type a statement above, or begin with one of these.</p>
          </>
        )}
        <Tour list={empty ? shopTour : examples()} disabled={empty} />
        <p>
          New to Cypher?{' '}
          <button type="button" class="link" onClick={() => run(':help clauses')}>
            See each clause with an example
          </button>
          , or read <ManualLink page="cypher/">the guide in the manual</ManualLink>.
        </p>
      </div>
    </div>
  );
};
