// The dialog that copies a database, a snapshot or a moment into a new database.
import { useState } from 'preact/hooks';
import { Field } from '../access/fields';
import { connections } from '../app/session';
import { system } from '../bolt/connections';
import { hasNeededFormat, needs, toCopy } from '../history/kept';
import { Action, Points } from '../ui/action';
import { useLoaded } from '../ui/load';
import { openDialog } from '../ui/overlay';
import { isPast, snapshotOf } from './name';
import { chooseDatabase } from './state';

const statement = 'CREATE DATABASE $name AS COPY OF $source';

const Copy = ({ source, wanted }: { source: string; wanted: string }) => {
  const [typed, setTyped] = useState(wanted);
  const { value: shares = true } = useLoaded(hasNeededFormat, []);
  const name = typed.trim();
  const run = async () => {
    await connections().write(system, statement, { name, source }).catch(needs(toCopy));
    // The right to create a database is not the right to use it.
    return chooseDatabase(connections(), name).then(
      (chosen) => `You are in the copy “${chosen}”`,
      () => `“${name}” was created`,
    );
  };
  return (
    <Action title={`A copy of “${source}”`} act="Make the copy" statements={name ? [statement] : []} run={run}>
      <Field label="Name of the new database" first required value={typed} set={setTyped} />
      <Points>
        {[
          shares && (!isPast(source) || snapshotOf(source))
            ? 'It is there at once, and takes disk space only for what changes.'
            : 'It takes time in proportion to the data. Keep this page open until it is complete.',
          'It gets the data, indexes and constraints, but no options, grants, history or snapshots.',
        ]}
      </Points>
    </Action>
  );
};

export const openCopy = (source: string, wanted = '') => openDialog('Copy', <Copy source={source} wanted={wanted} />);
