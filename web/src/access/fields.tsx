// Components that the access page and its dialogs share. Each component handles tens of thousands of names.
import { useState } from 'preact/hooks';
import { system } from '../bolt/connections';
import { matching, readDatabases } from '../database/list';
import { Action, type ActionProps } from '../ui/action';
import { Button } from '../ui/controls';
import { useLoaded } from '../ui/load';
import { number } from '../ui/text';
import { change, everyone, readRoles } from './source';

const step = 25; // names that are shown at first, and added by each click
const fewest = 10; // a longer list has a search field

// Filters and pages a list. Returns the items to show, the search field, and the button that shows more items.
export function useSearch<T>(all: T[], textOf: (item: T) => string, label: string) {
  const [typed, setTyped] = useState('');
  const [most, setMost] = useState(step);
  const text = typed.trim().toLowerCase();
  const found = text ? all.filter((item) => textOf(item).toLowerCase().includes(text)) : all;
  return {
    shown: found.slice(0, most),
    field: (all.length > fewest || !!typed) && (
      <label class="field search">
        <span class="sr">{label}</span>
        <input
          type="search"
          placeholder={label}
          value={typed}
          onInput={(e) => setTyped(e.currentTarget.value)}
          onKeyDown={(e) => e.key === 'Enter' && e.preventDefault()}
        />
      </label>
    ),
    rest:
      found.length > most ? (
        <div class="row">
          <Button onClick={() => setMost(most + step)}>Show more</Button>
          <span class="note">
            {number(most)} of {number(found.length)}
          </span>
        </div>
      ) : (
        !found.length && !!text && <p class="note">Nothing here has “{typed.trim()}”.</p>
      ),
  };
}

type ChangeProps = Omit<ActionProps, 'run'> & { done: string; after?: () => void };

// A password is sent as a parameter, from the field that NewPassword draws.
export const Change = ({ done, after, ...action }: ChangeProps) => (
  <Action
    {...action}
    run={async (fields) => {
      await change(action.statements, fields.has('next') ? { password: fields.get('next') } : {});
      after?.();
      return done;
    }}
  />
);

interface FieldProps {
  label: string;
  value: string;
  set: (value: string) => void;
  placeholder?: string;
  required?: boolean;
  list?: string;
  first?: boolean; // has the focus when the dialog opens
}

export const Field = ({ label, set, first, ...input }: FieldProps) => (
  <label class="field">
    {label}
    <input
      {...input}
      type="text"
      autocomplete="off"
      autocapitalize="none"
      spellcheck={false}
      data-autofocus={first || undefined}
      onInput={(e) => set(e.currentTarget.value)}
    />
  </label>
);

export const DatabaseField = (props: FieldProps) => {
  const { value: all = [] } = useLoaded(readDatabases, []);
  const offered = matching(all, props.value.trim()).filter(({ name }) => name !== system);
  return (
    <>
      <Field {...props} list="known-databases" />
      <datalist id="known-databases">
        {offered.slice(0, step).map(({ name }) => (
          <option key={name} value={name} />
        ))}
      </datalist>
    </>
  );
};

const builtIn = new Map([
  [everyone, 'Every user has it'],
  ['reader', 'Reads all databases'],
  ['editor', 'Also writes, with the names that exist'],
  ['publisher', 'Also introduces labels, types and keys'],
  ['architect', 'Also manages indexes and constraints'],
  ['admin', 'Everything'],
]);
export const noteOnRole = (role: string) => builtIn.get(role);

// Lists the built-in roles first, from the least to the most privileged.
export const inOrder = (roles: string[]) => [
  ...[...builtIn.keys()].filter((role) => roles.includes(role)),
  ...roles.filter((role) => !builtIn.has(role)),
];

export const RolesField = ({
  held = [],
  chosen,
  set,
}: {
  held?: string[];
  chosen: string[];
  set: (roles: string[]) => void;
}) => {
  const { value: all = [], failure } = useLoaded(readRoles, []);
  const roles = [...new Set([...held, ...inOrder(all)])].filter((role) => role !== everyone);
  const { shown, field, rest } = useSearch(roles, String, 'Find a role');
  return (
    <fieldset class="role-choices">
      <legend>Roles</legend>
      {field}
      <div>
        {shown.map((role) => (
          <label class="choice" key={role}>
            <input
              type="checkbox"
              checked={chosen.includes(role)}
              onChange={(e) =>
                set(e.currentTarget.checked ? [...chosen, role] : chosen.filter((other) => other !== role))
              }
            />
            <span>{role}</span>
            <small>{noteOnRole(role)}</small>
          </label>
        ))}
        {rest}
      </div>
      {failure && <p class="note">To choose among all roles you need the privilege SHOW ROLE.</p>}
    </fieldset>
  );
};
