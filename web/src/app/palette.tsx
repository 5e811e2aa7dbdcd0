// Every action is available as a typed command.
import { useEffect, useRef, useState } from 'preact/hooks';
import { addMember, transfer } from '../cluster/dialogs';
import { alive } from '../cluster/facts';
import { cluster } from '../cluster/state';
import { examples, runExample } from '../query/examples';
import { saved } from '../query/history';
import { run, text } from '../query/run';
import { Keys } from '../ui/controls';
import { closeDialog, dialogOpen, openDialog } from '../ui/overlay';
import { openPassword } from './password';
import { go } from './routes';
import { session, signOut } from './session';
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
        text: `Make node ${member.id} the leader…`,
        run: () => transfer(member),
      })),
    { group: 'Cluster', text: 'Add a member…', run: addMember },
  ];
};

const commands = (): Command[] => [
  { group: 'Go to', text: 'Query', keys: 'G Q', run: () => go('query') },
  { group: 'Go to', text: 'Schema', keys: 'G S', run: () => go('schema') },
  { group: 'Go to', text: 'Cluster', keys: 'G C', run: () => go('cluster') },
  ...saved.value.map((query) => ({
    group: 'Run',
    text: query.title,
    run: () => {
      go('query');
      text.value = query.text;
      void run();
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
  { group: 'View', text: 'Change the password…', run: openPassword },
  { group: 'View', text: 'Sign out', run: signOut },
];

const Palette = () => {
  const [typed, setTyped] = useState('');
  const [at, setAt] = useState(0);
  const list = useRef<HTMLDivElement>(null);
  const words = typed.toLowerCase().split(/\s+/);
  const found = commands().filter((command) =>
    words.every((word) => `${command.group} ${command.text}`.toLowerCase().includes(word)),
  );
  useEffect(
    () => list.current?.querySelector('[aria-selected=true]')?.scrollIntoView({ block: 'nearest' }),
    [at, typed],
  );
  const choose = (command: Command | undefined) => {
    if (!command) return;
    closeDialog();
    queueMicrotask(command.run); // after this dialog has gone: it may open another
  };
  const keys = (event: KeyboardEvent) => {
    if (event.key === 'ArrowDown') setAt((at + 1) % Math.max(1, found.length));
    else if (event.key === 'ArrowUp') setAt((at + found.length - 1) % Math.max(1, found.length));
    else if (event.key === 'Enter') choose(found[at]);
    else return;
    event.preventDefault();
  };
  return (
    <>
      <input
        placeholder="What do you want to do?"
        role="combobox"
        aria-expanded="true"
        aria-controls="commands"
        aria-label="Command"
        data-autofocus
        aria-activedescendant={found.length ? `command-${at}` : undefined}
        value={typed}
        onKeyDown={keys}
        onInput={(e) => {
          setTyped(e.currentTarget.value);
          setAt(0);
        }}
      />
      {found.length ? (
        <div class="palette-list" role="listbox" id="commands" aria-label="Commands" ref={list}>
          {found.map((command, i) => [
            command.group !== found[i - 1]?.group && (
              <div class="group" role="presentation" key={command.group}>
                {command.group}
              </div>
            ),
            <div
              class="option"
              role="option"
              id={`command-${i}`}
              key={command.group + command.text}
              aria-selected={i === at}
              onClick={() => choose(command)}
            >
              <span>{command.text}</span>
              {command.keys && <Keys>{command.keys}</Keys>}
            </div>,
          ])}
        </div>
      ) : (
        <p class="note" id="commands">
          No command has these words. Try “leader” or “dark”.
        </p>
      )}
    </>
  );
};

export const openPalette = () => {
  if (!dialogOpen()) openDialog('Commands', <Palette />, 'palette');
};
