// The privileges of a role or a user, database by database.
import { isForbidden } from '../bolt/errors';
import { Points } from '../ui/action';
import { Button } from '../ui/controls';
import { Icon } from '../ui/icons';
import { useLoaded } from '../ui/load';
import { openDialog } from '../ui/overlay';
import { Change, useSearch } from './fields';
import type { Privilege } from './privileges';
import { changes, readPrivileges } from './source';

const revoke = ({ denied, role, revoke: statement }: Privilege) =>
  openDialog(
    'Revoke',
    <Change
      title={`Revoke this ${denied ? 'denial' : 'grant'} from “${role}”?`}
      act="Revoke it"
      danger
      statements={[statement]}
      done="Revoked"
    >
      <Points>
        {[
          denied
            ? 'Its users may then do this, if one of their roles grants it.'
            : 'Its users lose this, unless another of their roles grants it.',
          'It takes effect at once, also in open sessions.',
        ]}
      </Points>
    </Change>,
  );

const Item = ({ privilege, editable }: { privilege: Privilege; editable: boolean }) => (
  <li>
    <span class={privilege.denied ? 'denied' : 'note'}>{privilege.denied ? 'Denied' : 'Granted'}</span>
    <span>
      {privilege.words} <code>{privilege.text}</code>
    </span>
    {editable ? (
      <Button
        class="quiet"
        aria-label={`Revoke ${privilege.denied ? 'the denial of ' : ''}${privilege.text} on ${privilege.scope}`}
        onClick={() => revoke(privilege)}
      >
        Revoke
      </Button>
    ) : (
      <small>{privilege.role}</small>
    )}
  </li>
);

// Privileges that name no database come first, because thousands of databases may follow.
const order = (a: Privilege, b: Privilege) => Number(a.named) - Number(b.named) || a.scope.localeCompare(b.scope);

// `whose` is a result of ofRole or ofUser. A user's privileges belong to roles, and are therefore not `editable`.
export const PrivilegeList = ({ whose, editable = false }: { whose: string; editable?: boolean }) => {
  const { value: all, failure } = useLoaded(
    async () => (await readPrivileges(whose)).sort(order),
    [whose, changes.value],
  );
  const { shown, field, rest } = useSearch(
    all ?? [],
    ({ scope, words, text }) => `${scope} ${words} ${text}`,
    'Find a database or privilege',
  );
  if (failure)
    return (
      <p class="note">
        {isForbidden(failure) ? 'To see them you need the privilege SHOW PRIVILEGE.' : failure.message}
      </p>
    );
  if (!all) return <p class="note">Reading the privileges</p>;
  if (!all.length) return <p class="note">No privileges yet.</p>;
  return (
    <div class="privileges">
      {field}
      {[...new Set(shown.map(({ scope }) => scope))].map((scope) => {
        const group = shown.filter((privilege) => privilege.scope === scope);
        return (
          <div key={scope}>
            <p class="scope">
              {group[0].named && <Icon name="database" />}
              {scope}
            </p>
            <ul aria-label={scope}>
              {group.map((privilege) => (
                <Item key={privilege.revoke} privilege={privilege} editable={editable} />
              ))}
            </ul>
          </div>
        );
      })}
      {rest}
    </div>
  );
};
