// The server's remarks on names that a statement uses and the database does not have.
import { noticesOf, type Failure } from '../bolt/errors';
import { database } from '../database/state';
import { Sentence } from './failure';
import { correct, progress, run, text, type Result } from './run';

export const Notices = ({ shown }: { shown: Result }) => {
  // Rerun only a single read in the current database. Any other rerun could write twice, or query another database.
  const again = !shown.wrote && progress.value.total === 1 && shown.database === database.value;
  const fix = ({ offset = 0, wrong, suggestion }: Failure) => {
    const range = correct(shown, shown.from + offset, wrong!, suggestion!);
    if (again) void run(text.value, { range });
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
              Use “{notice.suggestion}”{again && ' and run'}
            </button>
          )}
        </p>
      ))}
    </>
  );
};
