// The plan: explained when viewed, profiled on request.
import type { Plan as Tree, ProfiledPlan } from 'neo4j-driver-lite';
import { useEffect, useState } from 'preact/hooks';
import { connections } from '../app/session';
import { readFailure } from '../bolt/errors';
import { Button } from '../ui/controls';
import { number, plural } from '../ui/text';
import { stepsOf, type Step } from './plan-steps';
import { run, type Result } from './run';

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

const bare = (text: string) => text.replace(/^\s*(EXPLAIN|PROFILE)\s+/i, '');

export const Plan = ({ result }: { result: Result }) => {
  const own = result.summary?.profile || result.summary?.plan || null;
  const [plan, setPlan] = useState<Tree | ProfiledPlan | null>(own || null);
  const [problem, setProblem] = useState('');
  useEffect(() => {
    setPlan(own || null);
    if (own) return;
    connections()
      .explain(result.database, result.text, result.parameters)
      .then(
        (summary) =>
          summary.plan ? setPlan(summary.plan) : setProblem('This statement has no plan: it is a command.'),
        (error) => setProblem(readFailure(error).message),
      );
  }, [result.text, result.database, own]);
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
          <Button onClick={() => run(`PROFILE ${bare(result.text)}`, { show: 'plan', where: result.database })}>
            {result.wrote ? 'Run again and measure' : 'Measure it'}
          </Button>
        )}
      </div>
      <Steps steps={steps} />
    </div>
  );
};
