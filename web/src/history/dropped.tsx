// Lists the databases that were dropped, replaced or emptied, with buttons to undrop or purge each database.
import { useState } from 'preact/hooks';
import { Field } from '../access/fields';
import { connections } from '../app/session';
import { system } from '../bolt/connections';
import { isForbidden } from '../bolt/errors';
import { backticked } from '../cypher/tokens';
import { isTaken, readDatabases } from '../database/list';
import { chooseDatabase } from '../database/state';
import { Action, Points } from '../ui/action';
import { Button } from '../ui/controls';
import { useLoaded } from '../ui/load';
import { openDialog } from '../ui/overlay';
import { clock, day, size } from '../ui/text';
import { readDropped, type Dropped } from './kept';
import { contentOf, KeptList } from './rows';

interface Props {
  dropped: Dropped;
  done: () => void;
}

// Several dropped databases may have the same name, so dialogs give the time and the size.
const which = ({ at, size: counts }: Dropped) =>
  `It was dropped on ${day(at)} at ${clock(at, true)}${counts ? `, with ${contentOf(counts)}` : ''}.`;

const Undrop = ({ dropped, done }: Props) => {
  const { name, id } = dropped;
  const { value: all = [] } = useLoaded(readDatabases, []);
  const [typed, setTyped] = useState<string>();
  const taken = isTaken(all, name);
  const text = typed ?? (taken ? '' : name);
  const newName = text.trim();
  // AS is omitted for an unchanged name, because that name may be valid only under TuGraph's rules.
  const statement = `UNDROP DATABASE $name ID $id${newName === name ? '' : ' AS $newName'}`;
  const run = async () => {
    await connections().write(system, statement, { name, id, newName });
    done();
    return chooseDatabase(connections(), newName).then(
      (chosen) => `“${chosen}” is back, and you are in it`,
      () => `“${newName}” is back`,
    );
  };
  return (
    <Action title={`Bring “${name}” back?`} act="Undrop it" statements={newName ? [statement] : []} run={run}>
      <Points>{[which(dropped), 'It comes back with its options, but without grants and aliases.']}</Points>
      {taken && <p class="warn">The name “{name}” is taken. Give this one another.</p>}
      <Field label="Name" first required value={text} set={setTyped} />
      {taken && newName && (
        <p class="note">
          To put it in the place of the present one afterwards:{' '}
          <code>
            CREATE OR REPLACE DATABASE {backticked(name)} AS COPY OF {backticked(newName)}
          </code>
        </p>
      )}
    </Action>
  );
};

const Purge = ({ dropped, done }: Props) => {
  const { name, id } = dropped;
  const statement = 'PURGE DATABASE $name ID $id';
  const run = async () => {
    await connections().write(system, statement, { name, id });
    done();
    return `The dropped “${name}” was purged`;
  };
  return (
    <Action title={`Purge the dropped “${name}”?`} act="Purge it" danger statements={[statement]} run={run}>
      <Points>
        {[
          which(dropped),
          `Its data and its snapshots go now${dropped.size ? `, which frees at least ${size(dropped.size.bytes)}` : ''}.`,
          'This cannot be undone. Only a backup may still have it.',
        ]}
      </Points>
    </Action>
  );
};

const Acts = (props: Props) => {
  const { name } = props.dropped;
  return (
    <>
      <Button class="quiet" aria-label={`Purge ${name}…`} onClick={() => openDialog('Purge', <Purge {...props} />)}>
        Purge…
      </Button>
      <Button aria-label={`Undrop ${name}…`} onClick={() => openDialog('Undrop', <Undrop {...props} />)}>
        Undrop…
      </Button>
    </>
  );
};

export const DroppedDatabases = () => {
  const [changes, setChanges] = useState(0);
  const { value: all, failure } = useLoaded(readDropped, [changes]);
  const done = () => setChanges((count) => count + 1);
  return (
    <>
      <div class="verdict">
        <p>
          What a drop, a restore or <code>db.dropDB</code> removes from any database stays for its history’s time, an
          hour by default.
        </p>
      </div>
      <section>
        {failure && (
          <p role="alert">
            {isForbidden(failure)
              ? 'Only administrators can see dropped databases and bring them back.'
              : failure.message}
          </p>
        )}
        {all !== undefined && (
          <KeptList all={all} what="dropped database" acts={(dropped) => <Acts dropped={dropped} done={done} />} />
        )}
      </section>
    </>
  );
};
