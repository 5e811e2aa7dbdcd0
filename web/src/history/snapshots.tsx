// The snapshots of a database: making, opening, copying, restoring and dropping them.
import { useState } from 'preact/hooks';
import { Field } from '../access/fields';
import { isGranted, type Activity } from '../app/rights';
import { go } from '../app/routes';
import { connections, session } from '../app/session';
import { tell, toPresent } from '../database/banner';
import { openCopy } from '../database/copy';
import { isPast } from '../database/name';
import { chooseDatabase, database as chosen, refreshDatabase } from '../database/state';
import { Action, Points } from '../ui/action';
import { Button, IconButton } from '../ui/controls';
import { useLoaded } from '../ui/load';
import { openDialog, openMenu } from '../ui/overlay';
import { needs, readSnapshots, toCopy, toRestore, type Snapshot } from './kept';
import { contentOf, KeptList } from './rows';

interface Props {
  database: string;
  done: () => void;
}
type OneProps = Props & { snapshot: Snapshot };

const NewSnapshot = ({ database, done }: Props) => {
  const [typed, setTyped] = useState('');
  const [time, setTime] = useState('');
  const [name, keep] = [typed.trim(), time.trim()];
  const statement = `CALL db.snapshot.create($name${keep && ', {keep: $keep}'})`;
  const run = async () => {
    await connections().write(database, statement, { name, keep }).catch(needs(toCopy));
    done();
    return `The snapshot “${name}” was made`;
  };
  return (
    <Action title={`A snapshot of “${database}”`} act="Make it" statements={name ? [statement] : []} run={run}>
      <div class="form two-fields">
        <Field label="Name" first required placeholder="before-migration" value={typed} set={setTyped} />
        <Field label="Keep for (12h, 7d)" placeholder="until it is dropped" value={time} set={setTime} />
      </div>
      <Points>
        {[
          'It keeps the present state at once, and takes disk space only for what changes later.',
          'It lies on the same disks as the database, so it is no backup.',
        ]}
      </Points>
    </Action>
  );
};

const Restore = ({ database, snapshot: { name, txId, size }, done }: OneProps) => {
  const statement = 'CALL db.snapshot.restore($name)';
  const run = async () => {
    await connections().write(database, statement, { name }).catch(needs(toRestore));
    await (isPast(chosen.value) ? toPresent() : refreshDatabase());
    done();
    return `“${database}” is as it was in “${name}”`;
  };
  return (
    <Action title={`Restore “${database}” to “${name}”?`} act="Restore it" danger statements={[statement]} run={run}>
      <Points>
        {[
          `Data and schema become as they were after commit ${txId}${size ? `: ${contentOf(size)}` : ''}.`,
          'The present state becomes a dropped database for the history’s time, unless the history is switched off.',
          'Earlier commits can no longer be undone. Open writes fail, change cursors end, and expiry is paused.',
          'Snapshots, grants, aliases and options stay.',
        ]}
      </Points>
    </Action>
  );
};

const Drop = ({ database, snapshot: { name }, done }: OneProps) => {
  const statement = 'CALL db.snapshot.drop($name)';
  const run = async () => {
    await connections().write(database, statement, { name }).catch(needs(toCopy));
    if (chosen.value === `${database}@${name}`) await toPresent();
    done();
    return `The snapshot “${name}” was dropped`;
  };
  return (
    <Action title={`Drop the snapshot “${name}”?`} act="Drop the snapshot" danger statements={[statement]} run={run}>
      <Points>{[`“${database}” and the copies of the snapshot stay as they are.`, 'This cannot be undone.']}</Points>
    </Action>
  );
};

const Acts = (props: OneProps) => {
  const { name } = props.snapshot;
  const state = `${props.database}@${name}`;
  const open = () => chooseDatabase(connections(), state).then(() => go('query'), tell);
  const may = (activity: Activity) => isGranted(activity, props.database);
  const mayRestore = may('past') && may('write') && may('dropIndex');
  const actions = (event: Event) =>
    openMenu(event, [
      may('copy') && may('past') && { text: 'Copy to a new database…', run: () => openCopy(state) },
      mayRestore && { text: 'Restore…', run: () => openDialog('Restore', <Restore {...props} />) },
      may('copy') && may('past') && '-',
      may('copy') && { text: 'Drop…', bad: true, run: () => openDialog('Drop the snapshot', <Drop {...props} />) },
    ]);
  return (
    <>
      {may('past') && (
        <Button aria-label={`Open ${name}`} title={`Reads it as the database ${state}`} onClick={open}>
          Open
        </Button>
      )}
      {(may('copy') || mayRestore) && (
        <IconButton icon="more" class="quiet" label={`Actions for ${name}`} aria-haspopup="menu" onClick={actions} />
      )}
    </>
  );
};

export const Snapshots = ({ database }: { database: string }) => {
  const [changes, setChanges] = useState(0);
  const { value: all, failure } = useLoaded(() => readSnapshots(database), [changes]);
  const props = { database, done: () => setChanges((count) => count + 1) };
  return (
    <>
      <div class="verdict">
        <p>A snapshot keeps a state of “{database}” under a name, to be read, copied or restored.</p>
        {isGranted('copy', database) && (
          <div class="row">
            <Button icon="copy" onClick={() => openCopy(database)}>
              Copy the database…
            </Button>
            <Button icon="plus" disabled={!all} onClick={() => openDialog('New snapshot', <NewSnapshot {...props} />)}>
              New snapshot…
            </Button>
          </div>
        )}
      </div>
      <section>
        {failure && <p role="alert">{failure.message}</p>}
        {all !== undefined && (
          <KeptList all={all} what="snapshot" acts={(snapshot) => <Acts {...props} snapshot={snapshot} />} />
        )}
        {all && !session.value?.admin && <p class="note">To make, copy or drop a snapshot you need {toCopy}.</p>}
      </section>
    </>
  );
};
