// The table of statements. A click on a heading sorts the table, and a click on a row shows the statement's plan.
import { useState } from 'preact/hooks';
import { Cypher } from '../cypher/highlight';
import { Steps } from '../query/plan';
import { stepsOf } from '../query/plan-steps';
import { Icon } from '../ui/icons';
import { duration, number, plural, size } from '../ui/text';
import type { Cost, Figure } from './source';

const mostShown = 100;

// Most statements take less than a millisecond.
const time = (ms: number) => (ms < 10 ? `${ms.toFixed(2)} ms` : duration(ms));

const columns: [Figure, string, (value: number) => string][] = [
  ['totalMs', 'Total', time],
  ['calls', 'Calls', number],
  ['meanMs', 'Mean', time],
  ['p99Ms', 'p99', time],
  ['waitMs', 'Waited', (ms) => (ms ? time(ms) : '0')],
  ['rows', 'Rows', number],
  ['errors', 'Errors', number],
];

const Opened = ({ cost }: { cost: Cost }) => (
  <td colSpan={columns.length + 1}>
    {cost.waitMs > 0 && (
      <p class="note">
        The calls waited {time(cost.waitMs)} for other writers, mostly for{' '}
        {cost.blockedBy ? (
          <code>
            <Cypher text={cost.blockedBy} />
          </code>
        ) : (
          'background work or statements that you may not see.'
        )}
      </p>
    )}
    <p class="note">
      A call took at most {time(cost.maxMs)} and {size(cost.maxMemory)}; {plural(cost.conflicts, 'conflict')}.{' '}
      {cost.plan
        ? 'The plan, in the order in which it runs:'
        : 'No plan is kept: only the costliest statements have one, while it is in the plan cache.'}
    </p>
    {cost.plan && (
      <div class="plan">
        <Steps steps={stepsOf(cost.plan)} />
      </div>
    )}
  </td>
);

const Row = ({ cost }: { cost: Cost }) => {
  const [open, setOpen] = useState(false);
  return (
    <tbody>
      <tr>
        <th scope="row">
          <button type="button" aria-expanded={open} onClick={() => setOpen(!open)}>
            <Icon name="down" />
            <code>
              <Cypher text={cost.query} />
            </code>
          </button>
        </th>
        {columns.map(([figure, , text]) => (
          <td key={figure} class="num right">
            {text(cost[figure])}
          </td>
        ))}
      </tr>
      {open && (
        <tr class="opened">
          <Opened cost={cost} />
        </tr>
      )}
    </tbody>
  );
};

export const Costs = ({ costs }: { costs: Cost[] }) => {
  const [order, setOrder] = useState<Figure>('totalMs');
  const shown = [...costs].sort((a, b) => b[order] - a[order]).slice(0, mostShown);
  return (
    <>
      <div class="scroll">
        <table class="data costs">
          <thead>
            <tr>
              <th scope="col">Statement</th>
              {columns.map(([figure, title]) => (
                <th key={figure} scope="col" class="right" aria-sort={figure === order ? 'descending' : undefined}>
                  <button type="button" onClick={() => setOrder(figure)}>
                    {figure === order && <Icon name="down" />}
                    {title}
                  </button>
                </th>
              ))}
            </tr>
          </thead>
          {shown.map((cost) => (
            <Row key={cost.query} cost={cost} />
          ))}
        </table>
      </div>
      {costs.length > mostShown && (
        <p class="note">
          The first {mostShown} of {number(costs.length)}.
        </p>
      )}
    </>
  );
};
