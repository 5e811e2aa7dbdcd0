// A strip of the earlier results. A click shows a result again, without asking the server.
import { isCommand } from '../cypher/script';
import { oneLine } from '../cypher/tokens';
import { IconButton } from '../ui/controls';
import { plural } from '../ui/text';
import { changesOf } from './changes';
import { kept } from './kept';
import type { Run } from './result';
import { phase, progress, result, revisit } from './run';

const isShown = ({ results }: Run): boolean =>
  /idle|running/.test(phase.value.name) && results.some(({ rows }) => rows === result.value?.rows);

const Item = ({ run }: { run: Run }) => {
  const last = run.results.findLast((one) => !isCommand(one))!;
  const statement = oneLine(last.text.slice(0, 300));
  const show = () => {
    progress.value = run;
    revisit(last);
  };
  return (
    <li>
      <button
        type="button"
        title={statement}
        disabled={phase.value.name === 'running'}
        aria-current={isShown(run)}
        onClick={show}
      >
        <code>{statement}</code>
        <small>{changesOf(last.summary?.counters.updates()) || plural(last.rows.length, 'row')}</small>
      </button>
      <IconButton
        icon="close"
        class="quiet"
        label="Forget this result"
        onClick={() => (kept.value = kept.value.filter((other) => other !== run))}
      />
    </li>
  );
};

export const Earlier = () =>
  kept.value.every(isShown) ? null : (
    <ol class="earlier" aria-label="Earlier results">
      {kept.value.map((run) => (
        <Item key={run.id} run={run} />
      ))}
    </ol>
  );
