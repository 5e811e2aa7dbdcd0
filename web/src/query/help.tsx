// The answer to `:help NAME`: the entry of a clause, procedure or function, or a list of similar names.
import { WithManualLinks } from '../app/manual';
import { Cypher } from '../cypher/highlight';
import { Button } from '../ui/controls';
import type { HelpEntry } from './commands';
import { replaceText } from './draft';
import { focusEditor } from './editor';
import { run } from './run';

// The server's texts mark code with backticks.
const Prose = ({ words }: { words: string }) => (
  <>
    {words.split('`').map((part, i) => (i % 2 ? <code key={i}>{part}</code> : <WithManualLinks key={i} text={part} />))}
  </>
);

const KeyTable = ({ argument, entry }: { argument: string; entry: HelpEntry }) => (
  <table class="data">
    <thead>
      <tr>
        <th scope="col">Key of {argument}</th>
        <th scope="col">Default</th>
        <th scope="col">Meaning</th>
      </tr>
    </thead>
    <tbody>
      {entry.keys
        ?.filter((key) => key.argument === argument)
        .map((key) => (
          <tr key={key.key}>
            <th scope="row">
              <code>{key.key}</code>
            </th>
            <td>
              <code>{key.default}</code>
            </td>
            <td>
              <Prose words={key.meaning} />
            </td>
          </tr>
        ))}
    </tbody>
  </table>
);

const edit = (statement: string) => {
  replaceText(statement);
  focusEditor();
};

const Entry = ({ entry }: { entry: HelpEntry }) => (
  <article>
    <h2>
      {entry.exact ? (
        entry.name
      ) : (
        <button type="button" class="link" onClick={() => run(`:help ${entry.name}`)}>
          {entry.name}
        </button>
      )}{' '}
      <small>{entry.kind}</small>
    </h2>
    <code>{entry.signature}</code>
    <p>
      <Prose words={entry.description} />
    </p>
    {[...new Set(entry.keys?.map((key) => key.argument))].map((argument) => (
      <KeyTable key={argument} argument={argument} entry={entry} />
    ))}
    {entry.example && (
      <>
        <pre class="call">
          <Cypher text={entry.example} />
        </pre>
        <Button icon="edit" onClick={() => edit(entry.example!)}>
          Edit this example
        </Button>
      </>
    )}
  </article>
);

export const Help = ({ entries }: { entries: HelpEntry[] }) => (
  <div class="scroll help" tabIndex={0} role="region" aria-label="Help">
    {!entries[0].exact && <p class="note">Choose a name to see its whole entry:</p>}
    {entries.map((entry) => (
      <Entry key={entry.name + entry.signature} entry={entry} />
    ))}
  </div>
);
