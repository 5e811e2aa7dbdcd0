// Connects as a user, and reads what the first view needs.
import { Connections, system, type Login } from '../bolt/connections';
import { openFirstDatabase } from '../database/state';
import { readCallables } from '../schema/names';
import { session } from './session';

// The password that every new Graft has; only compared, to advise a change.
const firstPassword = '73@TuGraph';

// newPassword: replaces one that has expired.
export const signIn = async (login: Login, newPassword?: string): Promise<void> => {
  const connections = new Connections(login);
  const password = 'password' in login ? login.password : '';
  try {
    if (newPassword) await connections.changePassword(password, newPassword);
    await connections.ask(system, 'CALL db.ping()');
    if (connections.byToken) await connections.learnUser();
    await openFirstDatabase(connections);
  } catch (error) {
    connections.close();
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
