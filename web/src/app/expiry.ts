// Returns to the sign-in when a token has expired and cannot be renewed. The editor's text is kept.
import { effect, signal } from '@preact/signals';
import { isSecret } from '../cypher/tokens';
import { phase, text } from '../query/run';
import { dialogOpen } from '../ui/overlay';
import { route } from './routes';
import { session, signOut } from './session';
import { putAside, takeBack } from './storage';

export const tokenEnded = signal(false);
export const endedBefore = takeBack<boolean>('ended') === true; // whether an expired token caused this page load

text.value = takeBack<string>('text') ?? text.peek();
const keepText = () => putAside('text', isSecret(text.peek()) ? '' : text.peek());

// The redirect to the identity provider and back reloads the page.
addEventListener('pagehide', () => {
  if (!session.peek() || tokenEnded.peek()) keepText();
});

// A running statement may finish, and an open dialog may tell how far its import came.
effect(() => {
  if (!tokenEnded.value || !session.value || phase.value.name === 'running' || dialogOpen()) return;
  putAside('ended', true);
  history.replaceState(null, '', `#/${route.peek().page}`); // a link's statement would replace the text
  signOut();
});
