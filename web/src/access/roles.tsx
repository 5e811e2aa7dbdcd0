// The list of roles, with the users and privileges of the selected role.
import { useState } from 'preact/hooks';
import { userSignal } from '../app/session';
import { backticked } from '../cypher/tokens';
import { Points } from '../ui/action';
import { Button, IconButton } from '../ui/controls';
import { openDialog, openMenu } from '../ui/overlay';
import { list, number, plural } from '../ui/text';
import { Change, Field, inOrder, useSearch } from './fields';
import { openGrant } from './grant';
import { PrivilegeList } from './privilege-list';
import { everyone, ofRole, type User } from './source';

const mostNamed = 5; // the maximum number of a role's users that are listed by name
const chosen = userSignal('');

const NewRole = ({ model }: { model?: string }) => {
  const [typed, setTyped] = useState('');
  const name = typed.trim();
  return (
    <Change
      title={model ? `A copy of “${model}”` : 'New role'}
      act="Create the role"
      statements={name ? [`CREATE ROLE ${backticked(name)}${model ? ` AS COPY OF ${backticked(model)}` : ''}`] : []}
      done={`“${name}” was created`}
      after={() => (chosen.value = name)}
    >
      <Field label="Name" first required value={typed} set={setTyped} />
      <p class="note">Letters, digits and _.</p>
    </Change>
  );
};

const whoHas = (role: string, members?: string[]) => {
  if (role === everyone) return 'Every user has this role.';
  if (!members) return '';
  if (!members.length) return 'No user has this role. Give it in a user’s menu above.';
  const named =
    members.length > mostNamed
      ? [...members.slice(0, mostNamed), `${number(members.length - mostNamed)} more`]
      : members;
  return `${list(named)} ${members.length > 1 ? 'have' : 'has'} this role.`;
};

const Drop = ({ role, members }: { role: string; members?: string[] }) => (
  <Change
    title={`Drop the role “${role}”?`}
    act="Drop the role"
    danger
    statements={[`DROP ROLE ${backticked(role)}`]}
    done={`“${role}” was dropped`}
  >
    <Points>
      {[
        members?.length === 0
          ? 'No user has it.'
          : `What it grants and denies ends at once for ${members ? plural(members.length, 'user') : 'its users'}.`,
        'This cannot be undone.',
      ]}
    </Points>
  </Change>
);

const Role = ({ role, members }: { role: string; members?: string[] }) => {
  const actions = (event: Event) =>
    openMenu(event, [
      { text: 'Copy it…', run: () => openDialog('New role', <NewRole model={role} />) },
      {
        text: 'Drop it…',
        bad: true,
        disabled: role === everyone ? 'Every user has it' : undefined,
        run: () => openDialog('Drop', <Drop role={role} members={members} />),
      },
    ]);
  return (
    <article aria-label={`The role ${role}`}>
      <header>
        <div>
          <h3>{role}</h3>
          <small>{whoHas(role, members)}</small>
        </div>
        <Button onClick={() => openGrant(role)}>Grant or deny…</Button>
        <IconButton
          icon="more"
          class="quiet"
          label={`Actions for the role ${role}`}
          aria-haspopup="menu"
          onClick={actions}
        />
      </header>
      <PrivilegeList key={role} whose={ofRole(role)} editable />
    </article>
  );
};

// `users` is absent if the signed-in user may not list users.
export const Roles = ({ roles, users }: { roles: string[]; users?: User[] }) => {
  const all = inOrder(roles);
  const { shown, field, rest } = useSearch(all, String, 'Find a role');
  const current = all.includes(chosen.value) ? chosen.value : all[0];
  const membersOf = (role: string) =>
    users?.filter((user) => role === everyone || user.roles.includes(role)).map(({ name }) => name);
  return (
    <section aria-labelledby="roles">
      <div class="section-top">
        <h2 id="roles">Roles and their privileges</h2>
        {field}
        <Button icon="plus" onClick={() => openDialog('New role', <NewRole />)}>
          New role
        </Button>
      </div>
      <div class="roles">
        <div>
          <ul aria-label="Roles">
            {shown.map((role) => (
              <li key={role}>
                <button type="button" aria-current={role === current} onClick={() => (chosen.value = role)}>
                  <span>{role}</span>
                  {users && <small>{plural(membersOf(role)!.length, 'user')}</small>}
                </button>
              </li>
            ))}
          </ul>
          {rest}
        </div>
        <Role role={current} members={membersOf(current)} />
      </div>
    </section>
  );
};
