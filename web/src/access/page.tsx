// The Access view. A user who may not list users and roles sees the reason, and their own privileges.
import { connections } from '../app/session';
import { isForbidden, type Failure } from '../bolt/errors';
import { Button } from '../ui/controls';
import { useLoaded } from '../ui/load';
import { plural } from '../ui/text';
import { PrivilegeList } from './privilege-list';
import { Roles } from './roles';
import { changes, ofUser, readRoles, readUsers } from './source';
import { Users } from './users';

const Refusal = ({ what, failure }: { what: 'user' | 'role'; failure: Failure }) => (
  <section>
    <h2>{isForbidden(failure) ? `You may not see the ${what}s` : `The ${what}s cannot be read`}</h2>
    {isForbidden(failure) ? (
      <p>
        Seeing them needs the privilege <code>SHOW {what.toUpperCase()}</code>, changing them{' '}
        <code>{what.toUpperCase()} MANAGEMENT</code>. An administrator can grant these to one of your roles.
      </p>
    ) : (
      <div class="row">
        <p role="alert">{failure.message}</p>
        <Button onClick={() => changes.value++}>Try again</Button>
      </div>
    )}
  </section>
);

export const AccessPage = () => {
  const users = useLoaded(readUsers, [changes.value]);
  const roles = useLoaded(readRoles, [changes.value]);
  const ready = [users, roles].every(({ value, failure }) => value ?? failure);
  const limited = [users, roles].some(({ failure }) => failure && isForbidden(failure));
  const { user } = connections();
  return (
    <main class="page access" id="main" tabIndex={0}>
      <header class="verdict">
        <div>
          <h1>Access</h1>
          <p>
            {users.value && roles.value
              ? `${plural(users.value.length, 'user')} and ${plural(roles.value.length, 'role')}. ` +
                'A user may do what one of their roles grants and none denies.'
              : ready
                ? `You are signed in as “${user}”.`
                : 'Reading users and roles'}
          </p>
        </div>
      </header>
      {ready && (
        <>
          {users.value ? <Users users={users.value} /> : <Refusal what="user" failure={users.failure!} />}
          {roles.value ? (
            <Roles roles={roles.value} users={users.value} />
          ) : (
            <Refusal what="role" failure={roles.failure!} />
          )}
          {limited && (
            <section class="own" aria-labelledby="own">
              <h2 id="own">What you may do, and by which role</h2>
              <PrivilegeList whose={ofUser(user)} />
            </section>
          )}
        </>
      )}
    </main>
  );
};
