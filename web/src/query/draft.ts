// The editor's text. Whatever replaces a text that the user has typed and not run, puts that text under Recent first.
import { onSignOut, session, userSignal } from '../app/session';
import { replaceAt, type Range } from '../cypher/script';
import { isSecret } from '../cypher/secrets';
import { toast } from '../ui/overlay';
import { history, remember, saved } from './history';
import type { Script } from './result';

export const text = userSignal('');
export const selection = userSignal<Range | undefined>(undefined); // in the editor; never all of its text

let given = ''; // the last text that the page has put into the editor, or that the user has run as a whole

export const markAsRun = (script: string) => void (given = script);

export const keepDraft = (): void => {
  const draft = text.peek();
  const isListed = [...history.peek(), ...saved.peek()].some((entry) => entry.text === draft);
  if (!session.peek() || !draft.trim() || draft === given || isListed) return;
  const obstacle = isSecret(draft) ? 'it may hold a password' : 'the browser’s storage is full or switched off';
  toast(
    remember({ text: draft, at: Date.now(), isDraft: true })
      ? 'The editor’s earlier text is under Recent.'
      : `The editor’s earlier text is not kept, because ${obstacle}.`,
  );
};

export const replaceText = (next: string): void => {
  if (next !== text.peek()) keepDraft();
  text.value = given = next;
};

addEventListener('pagehide', keepDraft);
onSignOut(() => {
  keepDraft();
  given = '';
});

// Whether the editor still has the script up to the end of a name, and more has been typed or changed behind it.
export const hasGoneOn = (script: string, offset: number, name: string): boolean => {
  const at = script.indexOf(name, offset);
  return text.value !== script && at >= 0 && text.value.startsWith(script.slice(0, at + name.length));
};

// Puts a script into the editor with one name replaced. What was selected stays so, and its new range is returned.
export const correct = ({ script, range }: Script, offset: number, wrong: string, right: string): Range | undefined => {
  const { from, to } = range ?? { from: 0, to: script.length };
  const mended = replaceAt(script.slice(from, to), Math.max(0, offset - from), wrong, right);
  const moved = range && { from, to: from + mended.length };
  if (script !== text.peek()) keepDraft();
  text.value = script.slice(0, from) + mended + script.slice(to);
  selection.value = moved;
  return moved;
};
