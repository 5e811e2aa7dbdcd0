// Lists the statements of a script that have run. A click on a statement shows its result.
import { useEffect, useRef } from 'preact/hooks';
import { oneLine } from '../cypher/tokens';
import { number, plural } from '../ui/text';
import { changesOf } from './changes';
import { phase, progress, result, revisit } from './run';

export const Progress = () => {
  const { total, done, results } = progress.value;
  const list = useRef<HTMLOListElement>(null);
  useEffect(() => list.current?.scrollTo(0, list.current.scrollHeight), [results]);
  if (total < 2) return null;
  return (
    <div class="script">
      <p class="note">
        {number(done)} of {plural(total, 'statement')} done
      </p>
      <ol ref={list} aria-label="Statements that have run">
        {results.map((one) => (
          <li key={one.from}>
            <button
              type="button"
              disabled={phase.value.name === 'running'}
              aria-current={phase.value.name === 'idle' && one.rows === result.value?.rows}
              onClick={() => revisit(one)}
            >
              <code>{oneLine(one.text.slice(0, 300))}</code>
              <small>{changesOf(one.summary?.counters.updates()) || plural(one.rows.length, 'row')}</small>
            </button>
          </li>
        ))}
      </ol>
    </div>
  );
};
