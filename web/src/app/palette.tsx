// Every action is available as a typed command.
import { useState } from 'preact/hooks';
import { addMember, transfer } from '../cluster/dialogs';
import { alive } from '../cluster/facts';
import { cluster } from '../cluster/state';
import { openChooser } from '../database/chooser';
import { database } from '../database/state';
import { openFinder } from '../graph/finder';
import { chooseFile } from '../import/open';
import { examples, runExample } from '../query/examples';
import { saved } from '../query/history';
import { editAndRun } from '../query/run';
import { Keys } from '../ui/controls';
import { closeDialog, dialogOpen, openDialog } from '../ui/overlay';
import { Picker } from '../ui/picker';
import { openManual } from './manual';
import { openPassword } from './password';
import { mayChange } from './rights';
import { go } from './routes';
import { authDisabled, hasPassword, session, signOut } from './session';
import { openShortcuts } from './shortcuts';
import { switchTheme } from './theme';

interface Command {
  group: string;
  text: string;
  keys?: string;
  run: () => void;
}

const clusterCommands = (): Command[] => {
  const state = cluster.value;
  if (!state || !session.value?.admin || state.leader === null) return [];
  return [
    ...state.members
      .filter((member) => member.voter && alive(member) && member.id !== state.leader)
      .map((member) => ({
        group: 'Cluster',
        text: `Make member ${member.id} the leader…`,
        run: () => transfer(member),
      })),
    { group: 'Cluster', text: 'Add a member…', run: addMember },
  ];
};

const commands = (): Command[] => [
  { group: 'Go to', text: 'Query', keys: 'G Q', run: () => go('query') },
  { group: 'Go to', text: 'Schema', keys: 'G S', run: () => go('schema') },
  { group: 'Go to', text: 'History: undo a commit, snapshots, copies, undrop', keys: 'G H', run: () => go('history') },
  { group: 'Go to', text: 'Performance: slow statements, index advice', keys: 'G P', run: () => go('performance') },
  { group: 'Go to', text: 'Access: users and roles', keys: 'G A', run: () => go('access') },
  { group: 'Go to', text: 'Cluster', keys: 'G C', run: () => go('cluster') },
  { group: 'Go to', text: 'Another database…', keys: 'D', run: openChooser },
  { group: 'Run', text: 'Find a node…', keys: 'F', run: openFinder },
  ...(mayChange('create', database.value) ? [{ group: 'Run', text: 'Import a CSV file…', run: chooseFile }] : []),
  ...saved.value.map((query) => ({
    group: 'Run',
    text: query.title,
    run: () => {
      go('query');
      void editAndRun(query.text);
    },
  })),
  ...examples().map((example) => ({
    group: 'Run',
    text: example.title,
    run: () => {
      go('query');
      runExample(example);
    },
  })),
  ...clusterCommands(),
  { group: 'View', text: 'Switch between light and dark', keys: 'T', run: switchTheme },
  { group: 'View', text: 'Keyboard shortcuts', keys: '?', run: openShortcuts },
  { group: 'View', text: 'Manual', run: openManual },
  ...(hasPassword() ? [{ group: 'View', text: 'Change the password…', run: openPassword }] : []),
  ...(authDisabled.value ? [] : [{ group: 'View', text: 'Sign out', run: signOut }]),
];

const Palette = () => {
  const [typed, setTyped] = useState('');
  const words = typed.toLowerCase().split(/\s+/);
  const found = commands()
    .filter((command) => words.every((word) => `${command.group} ${command.text}`.toLowerCase().includes(word)))
    .map(({ keys, run: act, ...command }) => ({
      ...command,
      aside: keys && <Keys>{keys}</Keys>,
      run: () => {
        closeDialog();
        queueMicrotask(act); // after this dialog has gone: it may open another
      },
    }));
  return (
    <Picker label="Command" placeholder="What do you want to do?" typed={typed} onType={setTyped} options={found}>
      {!found.length && <p class="note">No command has these words. Try “leader” or “dark”.</p>}
    </Picker>
  );
};

export const openPalette = () => {
  if (!dialogOpen()) openDialog('Commands', <Palette />, 'palette');
};
