// The server's remarks on names that a statement uses and the database does not have.
import { noticesOf, type Failure } from '../bolt/errors';
import { inOther, Sentence } from './failure';
import { correct, progress, run, text, type Result } from './run';

export const Notices = ({ shown }: { shown: Result }) => {
  // Rerun only a single read. Any other rerun could write twice.
  const again = !shown.wrote && progress.value.total === 1;
  const fix = ({ offset = 0, wrong, suggestion }: Failure) => {
    const range = correct(shown, shown.from + offset, wrong!, suggestion!);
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
              Use “{notice.suggestion}”{again && ` and run${inOther(shown.database)}`}
            </button>
          )}
        </p>
      ))}
    </>
  );
};
