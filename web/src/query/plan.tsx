// The plan: explained when viewed, profiled on request.
import { connections } from '../app/session';
import { withoutMode } from '../cypher/script';
import { Button } from '../ui/controls';
import { useLoaded } from '../ui/load';
import { number, plural } from '../ui/text';
import { mayWrite } from './effects';
import { stepsOf, type Step } from './plan-steps';
import type { Result } from './result';
import { run } from './run';

const x = (lane: number) => 8 + lane * 18;
const half = { upper: ['0', '50%'], lower: ['50%', '100%'], whole: ['0', '100%'] };

const Rail = ({ step }: { step: Step }) => (
  <svg class="rail" aria-hidden="true">
    {step.rails.map((rail, i) => (
      <line key={i} x1={x(rail.from)} x2={x(rail.to)} y1={half[rail.half][0]} y2={half[rail.half][1]} />
    ))}
    <circle cx={x(step.lane)} cy="50%" r="5" />
  </svg>
);

const Row = ({ step, total }: { step: Step; total: number }) => (
  <li>
    <Rail step={step} />
    <div class="plan-op">
      <b>{step.operator}</b>
      <code title={step.details}>{step.details}</code>
    </div>
    <div class="plan-rows">
      {step.rows === undefined ? (
        <span>{step.expected === undefined ? '' : `about ${plural(Math.round(step.expected), 'row')}`}</span>
      ) : (
        <>
          <span>{plural(step.rows, 'row')}</span>
          <small>expected {number(Math.round(step.expected ?? 0))}</small>
        </>
      )}
    </div>
    {step.ms !== undefined && (
      <>
        <svg class="bar" aria-hidden="true">
          <rect class="bar-bg" width="100%" height="6" rx="3" />
          <rect class="bar-fg" width={`${Math.max(2, (step.ms / total) * 100)}%`} height="6" rx="3" />
        </svg>
        <span class="plan-ms">{step.ms.toFixed(1)} ms</span>
      </>
    )}
  </li>
);

export const Steps = ({ steps }: { steps: Step[] }) => {
  const total = steps.reduce((sum, step) => sum + (step.ms ?? 0), 0) || 1;
  return (
    <ol>
      {steps.map((step, i) => (
        <Row key={i} step={step} total={total} />
      ))}
    </ol>
  );
};

const Explained = ({ result }: { result: Result }) => {
  const { database, text, parameters, summary: own } = result;
  const hasPlan = !!(own?.profile || own?.plan);
  const { value, failure } = useLoaded(
    async () => (hasPlan ? undefined : connections().explain(database, text, parameters)),
    [hasPlan],
  );
  const summary = hasPlan ? own : value;
  const plan = summary?.profile || summary?.plan;
  const problem = failure?.message ?? (summary && 'This statement has no plan: it is a command.');
  if (!plan)
    return (
      <div class="plan scroll">
        <p class="note" role="status">
          {problem || 'Asking for the plan'}
        </p>
      </div>
    );
  const steps = stepsOf(plan);
  const measured = steps.some((step) => step.ms !== undefined);
  return (
    <div class="plan scroll" tabIndex={0} role="region" aria-label="Plan">
      <div class="plan-head">
        <p class="note">
          {measured
            ? 'In the order in which it runs. The bar is the share of the time.'
            : 'In the order in which it runs. Rows are estimates.'}
          {'Corrected' in plan.arguments && ' An earlier plan did far more work than expected, and was replaced.'}
        </p>
        {!measured && (
          <Button onClick={() => run(`PROFILE ${withoutMode(text).trim()}`, { show: 'plan', where: database })}>
            {mayWrite(summary) ? 'Run and measure…' : 'Measure it'}
          </Button>
        )}
      </div>
      <Steps steps={steps} />
    </div>
  );
};

export const Plan = ({ result }: { result: Result }) => (
  <Explained key={`${result.database} ${result.text}`} result={result} />
);
