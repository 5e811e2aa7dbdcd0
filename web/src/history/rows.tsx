// Components shared by the lists of commits, snapshots and dropped databases.
import type { ComponentChildren } from 'preact';
import { useSearch } from '../access/fields';
import { clock, day, plural, size } from '../ui/text';
import { neededFormat, type Kept } from './kept';

export const Time = ({ at }: { at: number }) => (
  <time dateTime={new Date(at).toISOString()} title={new Date(at).toString()}>
    {day(at) !== day(Date.now()) && `${day(at)}, `}
    {clock(at, true)}
  </time>
);

export const Who = ({ user }: { user: string | null }) => (
  <span class="who" title={user === null ? 'To see other users, you need the privilege SHOW TRANSACTION' : user}>
    {user || <span class="note">{user === null ? 'another user' : 'the cluster'}</span>}
  </span>
);

export const contentOf = ({ nodes, relationships }: NonNullable<Kept['size']>) =>
  `${plural(nodes, 'node')} and ${plural(relationships, 'relationship')}`;

interface Props<T> {
  all: T[] | null; // null if the cluster's format lacks the feature
  what: string; // the noun for one entry, such as "snapshot"
  acts: (kept: T) => ComponentChildren;
}

export function KeptList<T extends Kept>({ all, what, acts }: Props<T>) {
  const { shown, field, rest } = useSearch(all ?? [], ({ name }) => name, `Find a ${what}`);
  if (!all)
    return (
      <p>
        This cluster keeps no {what}s yet: they need format {neededFormat}. Upgrade all members, and call{' '}
        <code>db.bolt.releaseFormat()</code> if the format is held.
      </p>
    );
  if (!all.length) return <p class="note">There are no {what}s.</p>;
  return (
    <>
      {field}
      {shown.length > 0 && (
        <ol class="commits named">
          {shown.map((kept) => (
            <li key={`${kept.name} ${kept.at}`}>
              <b>{kept.name}</b>
              <Time at={kept.at} />
              <Who user={kept.user} />
              <div class="what">
                {kept.size && <div>{contentOf(kept.size)}</div>}
                <small>
                  Kept until {kept.until ? <Time at={kept.until} /> : 'it is dropped'}
                  {kept.size && ` · ${size(kept.size.bytes)} of its own`}
                </small>
              </div>
              <div class="acts">{acts(kept)}</div>
            </li>
          ))}
        </ol>
      )}
      {rest}
    </>
  );
}
