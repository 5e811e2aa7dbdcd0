// The signed-in user, and the state that belongs to that user.
import { batch, signal, type Signal } from '@preact/signals';
import type { Connections } from '../bolt/connections';

export interface SignedIn {
  connections: Connections;
  user: string;
  admin: boolean;
  usesFirstPassword: boolean;
}

export const session = signal<SignedIn | null>(null);
// The server lets everybody in, so there is no password to ask for or to change, and no signing out.
export const authDisabled = signal(false);

export const hasPassword = () => !authDisabled.value && !session.value?.connections.byToken;

export const connections = (): Connections => {
  if (!session.value) throw new Error('Nobody is signed in');
  return session.value.connections;
};

const cleanups: (() => void)[] = [];
export const onSignOut = (cleanUp: () => void) => void cleanups.push(cleanUp);

// A signal whose value the next user must not see. Signing out gives it its first value again.
export const userSignal = <T>(first: T): Signal<T> => {
  const state = signal(first);
  onSignOut(() => (state.value = first));
  return state;
};

// The page is not reloaded, because the member that has served it may be dead.
export const signOut = () =>
  batch(() => {
    const open = session.peek()?.connections;
    for (const cleanUp of cleanups.toReversed()) cleanUp(); // a module cleans up before those that it imports
    session.value = null;
    open?.close();
  });

export const changePassword = async (current: string, next: string) => {
  await connections().changePassword(current, next);
  session.value = { ...session.value!, usesFirstPassword: false };
};
