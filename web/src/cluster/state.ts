// Polls the cluster once a second while a user is signed in and the page is visible.
import { effect, signal } from '@preact/signals';
import { signInEnded } from '../app/expiry';
import { session } from '../app/session';
import { readFailure, type Failure } from '../bolt/errors';
import { toast } from '../ui/overlay';
import { addressOf, readCluster, type ClusterState } from './source';

const interval = 1000; // ms
const mostRefusals = 3; // in a row, because this page's own change of the password causes some too

export const cluster = signal<ClusterState | null>(null);
export const lost = signal(''); // why the cluster's state is not known at the moment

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
  lost.value = '';
};

// `first` is the first error that the open connection got. A refused login never says why.
const reasonOfEnd = (first: Failure): string =>
  /Forbidden/.test(first.code)
    ? 'Your sign-in has ended, because your user was suspended or dropped. Ask an administrator.'
    : 'Your sign-in has ended, because your password was changed, or your user was suspended or dropped.';

effect(() => {
  const open = session.value?.connections;
  if (!open) return;
  let ended = false;
  let timer = 0;
  let refusals: Failure[] = [];
  const look = async () => {
    if (!document.hidden) {
      try {
        const now = await readCluster(open, cluster.peek());
        refusals = [];
        if (!ended) take(now);
      } catch (error) {
        const failure = readFailure(error);
        if (/\.Security\./.test(failure.code)) {
          if (refusals.push(failure) === mostRefusals && (await open.isRefused()))
            signInEnded.value = reasonOfEnd(refusals[0]);
          else if (refusals.length > mostRefusals && !signInEnded.peek()) lost.value = failure.message;
        } else if (!ended) lost.value = /ServiceUnavailable/.test(failure.code) ? 'No member answers' : failure.message;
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
