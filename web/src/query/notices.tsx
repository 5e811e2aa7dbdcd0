// The server's remarks on names that a statement uses and the database does not have.
import { noticesOf, type Failure } from '../bolt/errors';
import { correct, hasGoneOn, text } from './draft';
import { inOther, Sentence } from './failure';
import type { Result } from './result';
import { progress, run } from './run';

export const Notices = ({ shown }: { shown: Result }) => {
  // Rerun only a single read. Any other rerun could write twice.
  const isEdited = ({ offset = 0, wrong }: Failure) => hasGoneOn(shown.script, shown.from + offset, wrong!);
  const runsAgain = (notice: Failure) => !shown.wrote && progress.value.total === 1 && !isEdited(notice);
  const fix = (notice: Failure) => {
    const { offset = 0, wrong, suggestion } = notice;
    const again = runsAgain(notice);
    const range = correct(isEdited(notice) ? { script: text.value } : shown, shown.from + offset, wrong!, suggestion!);
    if (again) void run(text.value, { range, where: shown.database });
  };
  return (
    <>
      {noticesOf(shown.summary).map((notice, i) => (
        <p key={i} class="hint warn">
          <span>
            <Sentence text={notice.message} />
          </span>
          {notice.suggestion && (
            <button type="button" class="btn quiet" onClick={() => fix(notice)}>
              Use “{notice.suggestion}”{runsAgain(notice) && ` and run${inOther(shown.database)}`}
            </button>
          )}
        </p>
      ))}
    </>
  );
};
