// Returns to the sign-in when the server no longer accepts the user's token or password. The editor's text is kept.
import { computed, effect, signal } from '@preact/signals';
import { isSecret } from '../cypher/tokens';
import { phase, text } from '../query/run';
import { dialogOpen } from '../ui/overlay';
import { route } from './routes';
import { session, signOut } from './session';
import { putAside, takeBack } from './storage';

export const signInEnded = signal(''); // the reason
// The user whose ended sign-in has caused this page load.
export const endedBefore = takeBack<{ user: string; reason: string }>('ended');

text.value = takeBack<string>('text') ?? text.peek();
const keepText = () => putAside('text', isSecret(text.peek()) ? '' : text.peek());

// The redirect to the identity provider and back reloads the page.
addEventListener('pagehide', () => {
  if (!session.peek() || signInEnded.peek()) keepText();
});

// The text is not for another user.
const userName = computed(() => session.value?.user);
effect(() => {
  const user = userName.value;
  if (user && endedBefore && user !== endedBefore.user) text.value = '';
});

// A running statement may finish, and an open dialog may tell how far its import came.
effect(() => {
  if (!signInEnded.value || !session.value || phase.value.name === 'running' || dialogOpen()) return;
  putAside('ended', { user: session.value.user, reason: signInEnded.value });
  history.replaceState(null, '', `#/${route.peek().page}`); // a link's statement would replace the text
  signOut();
});
