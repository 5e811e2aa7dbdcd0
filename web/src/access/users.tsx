// The list of users, and the dialogs that change a user.
import { useState } from 'preact/hooks';
import { NewPassword, openPassword } from '../app/password';
import { connections } from '../app/session';
import { backticked } from '../cypher/tokens';
import { Points } from '../ui/action';
import { Button, IconButton } from '../ui/controls';
import { closeDialog, openDialog, openMenu } from '../ui/overlay';
import { Change, DatabaseField, Field, RolesField, useSearch } from './fields';
import { PrivilegeList } from './privilege-list';
import { ofUser, type User } from './source';

const setPassword = (mustChange: boolean) => `SET PASSWORD $password CHANGE ${mustChange ? '' : 'NOT '}REQUIRED`;
const setHome = (home: string) => `SET HOME DATABASE ${backticked(home.trim())}`;

const roleStatements = (user: string, before: string[], after: string[]): string[] => {
  const only = (these: string[], those: string[]) =>
    these
      .filter((role) => !those.includes(role))
      .map(backticked)
      .join(', ');
  const [given, taken] = [only(after, before), only(before, after)];
  return [
    given && `GRANT ROLE ${given} TO ${backticked(user)}`,
    taken && `REVOKE ROLE ${taken} FROM ${backticked(user)}`,
  ].filter(Boolean);
};

const MustChange = ({ on, set }: { on: boolean; set: (on: boolean) => void }) => (
  <label class="choice">
    <input type="checkbox" checked={on} onChange={(e) => set(e.currentTarget.checked)} />
    <span>To be changed at the next sign-in</span>
  </label>
);

const NewUser = () => {
  const [typed, setTyped] = useState('');
  const [mustChange, setMustChange] = useState(true);
  const [home, setHomeName] = useState('');
  const [roles, setRoles] = useState<string[]>([]);
  const name = typed.trim();
  const create = `CREATE USER ${backticked(name)} ${setPassword(mustChange)}${home.trim() && ` ${setHome(home)}`}`;
  return (
    <Change
      title="New user"
      act="Create the user"
      statements={name ? [create, ...roleStatements(name, [], roles)] : []}
      done={`“${name}” can sign in`}
    >
      <div class="form two-fields">
        <Field label="Name" first required value={typed} set={setTyped} />
        <DatabaseField label="Home database" placeholder="default" value={home} set={setHomeName} />
      </div>
      <div class="password">
        <NewPassword label="Password" />
        <MustChange on={mustChange} set={setMustChange} />
      </div>
      <RolesField chosen={roles} set={setRoles} />
    </Change>
  );
};

const Roles = ({ user: { name, roles: held } }: { user: User }) => {
  const [roles, setRoles] = useState(held);
  return (
    <Change
      title={`The roles of “${name}”`}
      act="Change the roles"
      statements={roleStatements(name, held, roles)}
      done="The roles were changed"
    >
      <RolesField held={held} chosen={roles} set={setRoles} />
      {name === connections().user && held.some((role) => !roles.includes(role)) && (
        <p class="warn">These are your own roles. You may be unable to get them back.</p>
      )}
    </Change>
  );
};

const Password = ({ name }: { name: string }) => {
  const [mustChange, setMustChange] = useState(true);
  return (
    <Change
      title={`A new password for “${name}”`}
      act="Set the password"
      statements={[`ALTER USER ${backticked(name)} ${setPassword(mustChange)}`]}
      done="The password was changed"
    >
      <div class="password">
        <NewPassword first />
        <MustChange on={mustChange} set={setMustChange} />
      </div>
    </Change>
  );
};

const Home = ({ user }: { user: User }) => {
  const [home, set] = useState(user.home);
  const statement = `ALTER USER ${backticked(user.name)} ${home.trim() ? setHome(home) : 'REMOVE HOME DATABASE'}`;
  return (
    <Change
      title={`The home database of “${user.name}”`}
      act="Change it"
      statements={home.trim() === user.home ? [] : [statement]}
      done="The home database was changed"
    >
      <DatabaseField label="Home database" first placeholder="default" value={home} set={set} />
      <p class="note">Sessions that name no database work in this one.</p>
    </Change>
  );
};

const Status = ({ user: { name, suspended } }: { user: User }) => (
  <Change
    title={`${suspended ? 'Activate' : 'Suspend'} “${name}”?`}
    act={suspended ? 'Activate the user' : 'Suspend the user'}
    danger={!suspended}
    statements={[`ALTER USER ${backticked(name)} SET STATUS ${suspended ? 'ACTIVE' : 'SUSPENDED'}`]}
    done={`“${name}” is ${suspended ? 'active' : 'suspended'}`}
  >
    <Points>
      {[
        suspended
          ? 'The user can sign in again.'
          : 'The user cannot sign in, and open sessions end with their next statement.',
        'Password and roles stay as they are.',
      ]}
    </Points>
  </Change>
);

const Drop = ({ name }: { name: string }) => (
  <Change
    title={`Drop the user “${name}”?`}
    act="Drop the user"
    danger
    statements={[`DROP USER ${backticked(name)}`]}
    done={`“${name}” was dropped`}
  >
    <Points>
      {[
        'Open sessions end with their next statement. The data that the user wrote stays.',
        'This cannot be undone. Suspending can.',
      ]}
    </Points>
  </Change>
);

const Privileges = ({ name }: { name: string }) => (
  <>
    <header>
      <h2>What “{name}” may do</h2>
      <IconButton icon="close" class="quiet" label="Close" data-autofocus onClick={closeDialog} />
    </header>
    <PrivilegeList whose={ofUser(name)} />
  </>
);

const actions = (event: Event, user: User) => {
  const { name } = user;
  const own = name === connections().user ? 'You cannot do this to yourself' : undefined;
  openMenu(event, [
    { text: 'Give and take roles…', run: () => openDialog('Roles', <Roles user={user} />) },
    { text: 'Show the privileges', run: () => openDialog('Privileges', <Privileges name={name} />, 'wide') },
    // The page has to learn the new password of its own user.
    { text: 'New password…', run: own ? openPassword : () => openDialog('Password', <Password name={name} />) },
    { text: 'Home database…', run: () => openDialog('Home database', <Home user={user} />) },
    '-',
    {
      text: user.suspended ? 'Activate…' : 'Suspend…',
      disabled: own,
      run: () => openDialog('Status', <Status user={user} />),
    },
    { text: 'Drop…', bad: true, disabled: own, run: () => openDialog('Drop', <Drop name={name} />) },
  ]);
};

const Row = ({ user }: { user: User }) => (
  <tr class={user.suspended ? 'off' : ''}>
    <th scope="row">
      <bdi>{user.name}</bdi>
      {user.name === connections().user && <span class="tag">you</span>}
      {user.suspended && <span class="tag">suspended</span>}
      {user.mustChange && <span class="tag">must change password</span>}
    </th>
    <td>{user.roles.join(', ') || <span class="note">none</span>}</td>
    <td>{user.home || <span class="note">default</span>}</td>
    <td class="right">
      <IconButton
        icon="more"
        class="quiet"
        label={`Actions for ${user.name}`}
        aria-haspopup="menu"
        onClick={(event) => actions(event, user)}
      />
    </td>
  </tr>
);

export const Users = ({ users }: { users: User[] }) => {
  const { shown, field, rest } = useSearch(
    users,
    ({ name, roles, home }) => [name, ...roles, home].join(' '),
    'Find a user',
  );
  return (
    <section aria-labelledby="users">
      <div class="section-top">
        <h2 id="users">Users</h2>
        {field}
        <Button icon="plus" onClick={() => openDialog('New user', <NewUser />)}>
          New user
        </Button>
      </div>
      <table class="data users">
        <thead>
          <tr>
            <th scope="col">Name</th>
            <th scope="col">Roles</th>
            <th scope="col">Home database</th>
            <th scope="col">
              <span class="sr">Actions</span>
            </th>
          </tr>
        </thead>
        <tbody>
          {shown.map((user) => (
            <Row key={user.name} user={user} />
          ))}
        </tbody>
      </table>
      {rest}
    </section>
  );
};
