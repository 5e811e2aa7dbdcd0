// Polls the cluster once a second while a user is signed in and the page is visible.
import { effect, signal } from '@preact/signals';
import { session, signOut } from '../app/session';
import { readFailure } from '../bolt/errors';
import { toast } from '../ui/overlay';
import { addressOf, readCluster, type ClusterState } from './source';

const interval = 1000; // ms
const mostRefusals = 3; // in a row: then the password was changed elsewhere, or the user is gone

export const cluster = signal<ClusterState | null>(null);
export const lost = signal(false); // no member answers

export const nameOfMember = (address: string): string => {
  const state = cluster.value;
  const atHome = address === session.value?.connections.home;
  const id = atHome ? state?.here : state?.members.find((member) => addressOf(member) === address)?.id;
  return id === undefined ? address : `member ${id}`;
};

const take = (now: ClusterState) => {
  const before = cluster.value;
  if (before && before.here !== now.here)
    toast(`Graft Browser talks to member ${now.here} now, in place of member ${before.here}.`);
  cluster.value = now;
  lost.value = false;
};

effect(() => {
  const open = session.value?.connections;
  if (!open) return;
  let ended = false;
  let timer = 0;
  let refusals = 0;
  const look = async () => {
    if (!document.hidden) {
      try {
        const now = await readCluster(open, cluster.peek());
        refusals = 0;
        if (!ended) take(now);
      } catch (error) {
        const { code } = readFailure(error);
        if (!ended && !/TokenExpired/.test(code)) lost.value = true;
        if (/Unauthorized|CredentialsExpired/.test(code) && ++refusals === mostRefusals) signOut();
      }
    }
    if (!ended) timer = window.setTimeout(look, interval);
  };
  void look();
  return () => {
    ended = true;
    clearTimeout(timer);
  };
});
