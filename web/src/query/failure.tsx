// Shows an error, its position, the suggested fix and the effect on the data. The code comes last.
import { WithManualLinks } from '../app/manual';
import { consequenceOf, titleOf, type Failure } from '../bolt/errors';
import { Cypher } from '../cypher/highlight';
import { database } from '../database/state';
import { Button } from '../ui/controls';
import { Icon } from '../ui/icons';
import { lengthOfName } from './check';
import { correct, hasGoneOn, text } from './draft';
import type { Placed } from './result';
import { run } from './run';

const Place = ({
  statement,
  line,
  column,
  wrong,
}: {
  statement: string;
  line: number;
  column: number;
  wrong?: string;
}) => {
  const lines = statement.split('\n');
  const length = lengthOfName(lines[line - 1] ?? '', column - 1, wrong);
  return (
    <pre class="frame-box">
      {lines.map(
        (content, i) =>
          Math.abs(i + 1 - line) < 2 && (
            <div key={i}>
              <div>
                <i>{i + 1}</i>
                <Cypher text={content} />
              </div>
              {i + 1 === line && (
                <div class="caret" aria-hidden="true">
                  <i />
                  {' '.repeat(Math.max(0, column - 1))}
                  {'^'.repeat(length)}
                </div>
              )}
            </div>
          ),
      )}
    </pre>
  );
};

export const Sentence = ({ text: sentence }: { text: string }) => (
  <>
    {sentence
      .split(/(`[^`]+`)/)
      .map((part, i) =>
        part.startsWith('`') ? <code key={i}>{part.slice(1, -1)}</code> : <WithManualLinks key={i} text={part} />,
      )}
  </>
);

// Ends the caption of a button that runs in another database than the chosen one.
export const inOther = (where: string) => (where === database.value ? '' : ` in “${where}”`);

interface Props extends Placed {
  failure: Failure;
  wrote: boolean;
  part: number; // of a script; those before it have run
}

export const FailureView = ({ script, range, where, failure, wrote, part }: Props) => {
  const { line, column = 1, offset = 0, wrong, suggestion } = failure;
  // What the user has typed since stays in the editor, and runs only when the user says so.
  const isEdited = !!wrong && hasGoneOn(script, offset, wrong);
  const fix = () => {
    const mended = correct(isEdited ? { script: text.value } : { script, range }, offset, wrong!, suggestion!);
    if (!isEdited) void run(text.value, { range: mended, first: part, where, isAnnounced: true });
  };
  return (
    <div class="failure" role="alert">
      <h2>
        <Icon name="alert" />
        {titleOf(failure)}
      </h2>
      {line !== undefined && <Place statement={script} line={line} column={column} wrong={wrong} />}
      <p>
        <Sentence text={failure.message} />
      </p>
      {failure.hint && (
        <p>
          <b>Hint:</b> <Sentence text={failure.hint} />
        </p>
      )}
      <div class="row">
        {suggestion && wrong && (
          <Button class="primary" onClick={fix}>
            Use “{suggestion}”{!isEdited && ` and run${inOther(where)}`}
          </Button>
        )}
        <span class="note">
          {part > 0 && `The statements before it took effect. This one, number ${part + 1}: `}
          {consequenceOf(failure, wrote)}
        </span>
      </div>
      <p class="code-name">
        {[failure.code !== 'Command' && failure.code, failure.status].filter(Boolean).join(' · ')}
      </p>
    </div>
  );
};
