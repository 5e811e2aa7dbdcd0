// Returns to the sign-in when the server no longer accepts the user's token or password. The editor's text is kept.
import { effect, signal } from '@preact/signals';
import { isSecret } from '../cypher/secrets';
import { text } from '../query/draft';
import { phase } from '../query/run';
import { closeOverlays, dialogOpen } from '../ui/overlay';
import { forgetLink } from './routes';
import { onSignOut, session, signOut, userSignal } from './session';
import { putAside, takeBack } from './storage';

export const signInEnded = userSignal(''); // the reason
// The sign-in that has ended, until somebody signs in again.
export const endedBefore = signal(takeBack<{ user: string; reason: string; text: string }>('ended'));

// The redirect to the identity provider and back reloads the page.
addEventListener('pagehide', () => {
  const ended = endedBefore.peek();
  if (ended) putAside('ended', { ...ended, text: isSecret(ended.text) ? '' : ended.text });
});

// The text is not for another user.
effect(() => {
  const ended = endedBefore.peek();
  if (!session.value || !ended) return;
  if (session.value.user === ended.user) text.value = ended.text;
  endedBefore.value = null;
});

onSignOut(closeOverlays);
onSignOut(forgetLink);

// A running statement may finish, and an open dialog may tell how far its import came.
effect(() => {
  if (!signInEnded.value || !session.value || phase.value.name === 'running' || dialogOpen()) return;
  const ended = { user: session.value.user, reason: signInEnded.value, text: text.peek() };
  signOut();
  endedBefore.value = ended;
});
