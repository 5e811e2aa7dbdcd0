// All commits of an import get the same metadata, so that one call can undo the import.
import { connections } from '../app/session';
import { toLiteral } from '../bolt/values';
import { readWindow } from '../history/source';

export interface Tag {
  importId: string;
  after?: number; // the last commit before the import; absent if the user may not ask for it
  user?: string;
}

export const newTag = async (database: string): Promise<Tag> => {
  const bytes = crypto.getRandomValues(new Uint8Array(8));
  const importId = Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
  const [window, users] = await Promise.all([
    readWindow(database).catch(() => undefined),
    connections()
      .ask(database, 'SHOW CURRENT USER YIELD user')
      .catch(() => []),
  ]);
  return { importId, after: window?.last, user: (users.at(0)?.user as string | null) ?? undefined };
};

// With the user's name, the selection needs no right to see other users' metadata.
export const undoCall = ({ importId, after, user }: Tag): string =>
  `CALL db.undo.commits({after: ${after}, ${user ? `user: ${toLiteral(user)}, ` : ''}metadata: {importId: "${importId}"}})`;
