// Asks before a statement writes that the user has not typed, and whose control has not said that it writes.
import { useLayoutEffect } from 'preact/hooks';
import { Action } from '../ui/action';
import { openDialog } from '../ui/overlay';

interface Props {
  database: string;
  statement: string;
  answer: (agrees: boolean) => void; // only the first call counts
}

const Question = ({ database, statement, answer }: Props) => {
  useLayoutEffect(() => () => answer(false), []);
  const run = async () => {
    answer(true);
    return '';
  };
  return (
    <Action
      title={`Run this in “${database}”?`}
      act="Run it and make its changes"
      danger
      statements={[statement]}
      run={run}
    >
      <p>This statement writes, or calls a procedure that may. Whatever it changes stays changed.</p>
    </Action>
  );
};

export const askConsent = (database: string, statement: string): Promise<boolean> =>
  new Promise((answer) =>
    openDialog(
      'A statement that writes',
      <Question key={answer} database={database} statement={statement} answer={answer} />,
    ),
  );
