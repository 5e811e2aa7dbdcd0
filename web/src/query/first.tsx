// Before the first result: a small graph to load, and queries to begin with.
import { openManual } from '../app/manual';
import { system } from '../bolt/connections';
import { NoGraph } from '../database/banner';
import { isPast } from '../database/name';
import { database, trouble } from '../database/state';
import { chooseFile } from '../import/open';
import { counted, nodeCount } from '../schema/names';
import { Button } from '../ui/controls';
import { plural } from '../ui/text';
import { oneLine } from '../cypher/tokens';
import { appleTree, tour, type Example } from './apple-tree';
import { examples, runExample } from './examples';
import { phase, run } from './run';

const loadTree = async () => {
  await run(appleTree());
  if (phase.value.name === 'idle') runExample(tour[0]); // else there is an error to be seen
};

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
  return (
    <div class="first" tabIndex={0} role="region" aria-label="First steps">
      <div class="first-in">
        {empty ? (
          <>
            <p class="kicker">The database “{database.value}” is empty</p>
            <h2 class="h1">Start with an apple tree</h2>
            <p>
              Twenty-one apples, who their parents are, and what they are grafted on. One statement loads it, and{' '}
              <code>MATCH (n) DETACH DELETE n</code> removes it again.
            </p>
            <div class="row">
              <Button class="primary" onClick={loadTree}>
                Load the apple tree
              </Button>
              <Button onClick={chooseFile}>Import your own CSV file</Button>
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
        <Tour list={empty ? tour : examples()} disabled={empty} />
        <p>
          New to Cypher?{' '}
          <button type="button" class="link" onClick={() => run(':help clauses')}>
            See each clause with an example
          </button>
          , or read the guide in{' '}
          <button type="button" class="link" onClick={openManual}>
            the manual
          </button>
          .
        </p>
      </div>
    </div>
  );
};
