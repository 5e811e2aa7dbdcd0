// Polls the cluster once a second while a user is signed in and the page is visible.
import { effect } from '@preact/signals';
import { signInEnded } from '../app/expiry';
import { session, userSignal } from '../app/session';
import { rememberMembers } from '../bolt/discovery';
import { readFailure, type Failure } from '../bolt/errors';
import { reconnections } from '../ui/load';
import { toast } from '../ui/overlay';
import { addressOf, readCluster, type ClusterState } from './source';

const interval = 1000; // ms
const mostLogins = 3; // that are tried when polls fail, to find out whether the sign-in has ended

export const cluster = userSignal<ClusterState | null>(null);
export const lost = userSignal(''); // why the cluster's state is not known at the moment

export const nameOfMember = (address: string): string => {
  const state = cluster.value;
  const atHome = address === session.value?.connections.home;
  const id = atHome ? state?.here : state?.members.find((member) => addressOf(member) === address)?.id;
  return id === undefined ? address : `member ${id}`;
};

const take = (now: ClusterState) => {
  const before = cluster.value;
  const hasMoved = before && before.here !== now.here;
  if (hasMoved) toast(`Graft Browser talks to member ${now.here} now, in place of member ${before.here}.`);
  if (hasMoved || lost.value) reconnections.value++;
  rememberMembers(now.members.map(addressOf));
  cluster.value = now;
  lost.value = '';
};

// `failure` is the error that the open connection got. A refused login never says why.
const reasonOfEnd = (failure: Failure): string =>
  /Forbidden/.test(failure.code)
    ? 'Your sign-in has ended, because your user was suspended or dropped. Ask an administrator.'
    : 'Your sign-in has ended, because your password was changed, or your user was suspended or dropped.';

effect(() => {
  const open = session.value?.connections;
  if (!open) return;
  let ended = false;
  let timer = 0;
  let failures = 0; // in a row
  // The driver reports a refused login of a pooled connection as a lost connection, so any failure may be a refusal.
  const fail = async (failure: Failure) => {
    if (signInEnded.peek()) return;
    const isEarly = ++failures <= mostLogins;
    const isRefusal = /Unauthorized|CredentialsExpired/.test(failure.code);
    if (/ServiceUnavailable/.test(failure.code) && failures > 1) lost.value = 'No member answers'; // the login may take long
    const isRefused = (isEarly || isRefusal) && (await open.isRefused());
    if (ended) return;
    if (isRefused) signInEnded.value = reasonOfEnd(failure);
    else if (/ServiceUnavailable/.test(failure.code)) lost.value = 'No member answers';
    else if (!isEarly || !/\.Security\./.test(failure.code)) lost.value = failure.message;
  };
  const look = async () => {
    if (!document.hidden) {
      try {
        const now = await readCluster(open, cluster.peek());
        failures = 0;
        if (!ended) take(now);
      } catch (error) {
        if (!ended) await fail(readFailure(error));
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
