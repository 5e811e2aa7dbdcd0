// Global shortcuts. Single-key shortcuts work only outside text fields, and can be disabled.
import { openChooser } from '../database/chooser';
import { openFinder } from '../graph/finder';
import { focusEditor } from '../query/editor';
import { chooseView } from '../query/page';
import type { View } from '../query/result';
import { phase, runEditor, stop } from '../query/run';
import { dialogOpen } from '../ui/overlay';
import { openPalette } from './palette';
import { go, route, type Page } from './routes';
import { session } from './session';
import { openShortcuts, singleKeys } from './shortcuts';
import { switchTheme } from './theme';

const pagesByKey: Record<string, Page> = {
  q: 'query',
  s: 'schema',
  h: 'history',
  p: 'performance',
  a: 'access',
  c: 'cluster',
};
const views: View[] = ['graph', 'table', 'json', 'plan'];
const chord = 900; // ms in which the second key has to follow G
let leading = 0;

const typingIn = (event: KeyboardEvent) => {
  const target = event.composedPath()[0] as HTMLElement; // through the editor's shadow root
  return target.isContentEditable || /^(INPUT|TEXTAREA|SELECT)$/.test(target.tagName);
};

// A form has its own meaning for Enter.
const inForm = ({ target }: KeyboardEvent) => target instanceof Element && !!target.closest('form');

const single = (key: string) => {
  if (performance.now() - leading < chord && pagesByKey[key]) {
    leading = 0;
    go(pagesByKey[key]);
  } else if (key === 'g') leading = performance.now();
  else if (key === '?') openShortcuts();
  else if (key === 'd') openChooser();
  else if (key === 'f') openFinder();
  else if (key === 't') switchTheme();
  else if (key === '/') {
    go('query');
    requestAnimationFrame(focusEditor);
  } else if (/^[1-4]$/.test(key)) chooseView(views[Number(key) - 1]);
  else return false;
  return true;
};

addEventListener('keydown', (event) => {
  if (!session.value || event.defaultPrevented) return;
  const modified = event.ctrlKey || event.metaKey;
  if (modified && event.key.toLowerCase() === 'k') {
    event.preventDefault();
    openPalette();
  } else if (dialogOpen()) return;
  else if (modified && event.key === 'Enter' && route.value.page === 'query' && !inForm(event)) {
    event.preventDefault();
    void runEditor();
  } else if (event.key === 'Escape' && phase.value.name === 'running') stop();
  else if (!modified && !event.altKey && singleKeys.value && !typingIn(event) && single(event.key.toLowerCase()))
    event.preventDefault();
});
