// The signed-in user, the server, and the user's rights.
import { signal } from '@preact/signals';
import { Connections, system, type Login } from '../bolt/connections';
import { openFirstDatabase } from '../database/state';
import { readCallables } from '../schema/names';

export interface SignedIn {
  connections: Connections;
  user: string;
  admin: boolean;
  usesFirstPassword: boolean;
}

export const session = signal<SignedIn | null>(null);
// The server lets everybody in, so there is no password to ask for or to change, and no signing out.
export const authDisabled = signal(false);
// The password that every new Graft has; only compared, to advise a change.
const firstPassword = '73@TuGraph';

// newPassword: replaces one that has expired.
export const signIn = async (login: Login, newPassword?: string) => {
  const connections = new Connections(login);
  const password = 'password' in login ? login.password : '';
  try {
    if (newPassword) await connections.changePassword(password, newPassword);
    await connections.ask(system, 'CALL db.ping()');
    if (connections.byToken) await connections.learnUser();
    await openFirstDatabase(connections);
  } catch (error) {
    void connections.close();
    throw error;
  }
  const admin = await connections.ask(system, 'CALL dbms.config.list() YIELD name RETURN count(name) AS keys').then(
    () => true,
    () => false,
  );
  session.value = {
    connections,
    user: connections.user,
    admin,
    usesFirstPassword: (newPassword ?? password) === firstPassword,
  };
  void readCallables(connections).catch(() => {});
};

export const hasPassword = () => !authDisabled.value && !session.value?.connections.byToken;

// Reloads the page, so that the next user sees none of this user's results.
export const signOut = () => location.reload();

export const connections = (): Connections => {
  if (!session.value) throw new Error('Nobody is signed in');
  return session.value.connections;
};

export const changePassword = async (current: string, next: string) => {
  await connections().changePassword(current, next);
  session.value = { ...session.value!, usesFirstPassword: false };
};
