// When a token has ended for good: back to the sign-in, with the editor's text.
import { effect, signal } from '@preact/signals';
import { isSecret } from '../cypher/tokens';
import { phase, text } from '../query/run';
import { dialogOpen } from '../ui/overlay';
import { route } from './routes';
import { session, signOut } from './session';
import { putAside, takeBack } from './storage';

export const tokenEnded = signal(false);
export const endedBefore = takeBack<boolean>('ended') === true; // that is why the page was loaded again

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
