// Every action that can change something goes through `act`, so that it happens once however often it is asked for.
import { useState } from 'preact/hooks';
import { readFailure } from '../bolt/errors';

const settling = 500; // ms after an answer in which a repetition still belongs to the same double click

const acting = new Map<string, symbol>();

// Runs `work`, unless the action with this key is running or has just been answered. The key includes the action's
// input, so a corrected input is no repetition. `work` calls `release` once it knows that a repetition does no harm.
export const act = async (key: string, work: (release: () => void) => Promise<unknown>): Promise<void> => {
  if (acting.has(key)) return;
  const own = Symbol();
  const release = () => void (acting.get(key) === own && acting.delete(key));
  acting.set(key, own);
  try {
    await work(release);
  } finally {
    setTimeout(release, settling);
  }
};

interface Action {
  busy: boolean;
  problem: string; // why the last attempt has failed
  start: (key: string, work: () => Promise<unknown>) => void;
}

// `act` for a control that shows that it is working, and why it has failed.
export const useAction = (): Action => {
  const [busy, setBusy] = useState(false);
  const [problem, setProblem] = useState('');
  const start: Action['start'] = (key, work) => {
    if (busy) return;
    void act(key, async () => {
      setBusy(true);
      setProblem('');
      await work().catch((error) => setProblem(readFailure(error).message));
      setBusy(false);
    });
  };
  return { busy, problem, start };
};

// The first click of a double click may put another control under the pointer, such as the button of a dialog. That
// control must not get the second click. Likewise, a key that is held down must not press what has got the focus.
export const ignoreStrayPresses = (): void => {
  const ignore = (event: Event) => {
    event.preventDefault();
    event.stopImmediatePropagation();
  };
  let first: { control?: Element | null; caption?: string | null } = {};
  const onClick = (event: MouseEvent) => {
    const control = (event.target as Element).closest('button, a, [role=option]');
    const caption = control?.textContent;
    if (event.detail < 2) first = { control, caption };
    else if (control && (control !== first.control || caption !== first.caption)) ignore(event);
  };
  const onKey = (event: KeyboardEvent) => {
    const addsLine = (event.composedPath()[0] as HTMLElement).isContentEditable && !event.ctrlKey && !event.metaKey;
    if (event.repeat && event.key === 'Enter' && !addsLine) ignore(event);
  };
  addEventListener('click', onClick, true);
  addEventListener('keydown', onKey, true);
};
