// CodeMirror in a shadow root: there its styles are constructed sheets, which the Content-Security-Policy allows.
import {
  autocompletion,
  acceptCompletion,
  closeBrackets,
  closeCompletion,
  completionStatus,
  type CompletionContext,
} from '@codemirror/autocomplete';
import { defaultKeymap, history as undo, historyKeymap } from '@codemirror/commands';
import { EditorState, Prec, RangeSetBuilder, StateEffect, StateField } from '@codemirror/state';
import {
  Decoration,
  type DecorationSet,
  drawSelection,
  EditorView,
  keymap,
  lineNumbers,
  placeholder,
  ViewPlugin,
  type ViewUpdate,
} from '@codemirror/view';
import { effect } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { complete } from '../cypher/complete';
import type { Range } from '../cypher/script';
import { tokenize, unquoted } from '../cypher/tokens';
import { colourOf, looks } from '../schema/look';
import { names } from '../schema/names';
import { finding, type Finding } from './check';
import { replaceText, selection, text } from './draft';
import { editorTheme } from './editor-theme';
import { history } from './history';
import { phase, runEditor, stop } from './run';

const mostColoured = 200_000; // characters; larger texts stay plain
const repaint = StateEffect.define<null>();
const mark = StateEffect.define<Finding | null>();

const colour = (view: EditorView): DecorationSet => {
  const marks = new RangeSetBuilder<Decoration>();
  if (view.state.doc.length > mostColoured) return marks.finish();
  for (const token of tokenize(view.state.doc.toString())) {
    if (token.kind === 'other' || token.kind === 'name') continue;
    const attributes = token.kind === 'label' ? { 'data-c': String(colourOf(unquoted(token.text))) } : undefined;
    marks.add(token.from, token.from + token.text.length, Decoration.mark({ class: `c-${token.kind}`, attributes }));
  }
  return marks.finish();
};

const colours = ViewPlugin.fromClass(
  class {
    decorations: DecorationSet;
    constructor(view: EditorView) {
      this.decorations = colour(view);
    }
    update(update: ViewUpdate) {
      const asked = update.transactions.some((t) => t.effects.some((e) => e.is(repaint)));
      if (update.docChanged || asked) this.decorations = colour(update.view);
    }
  },
  { decorations: (plugin) => plugin.decorations },
);

const wrong = StateField.define<DecorationSet>({
  create: () => Decoration.none,
  update(marks, transaction) {
    for (const e of transaction.effects) {
      if (!e.is(mark)) continue;
      const length = transaction.state.doc.length;
      if (!e.value || e.value.offset >= length) return Decoration.none;
      const to = Math.min(length, e.value.offset + e.value.length);
      return Decoration.set(Decoration.mark({ class: e.value.grave ? 'wrong' : 'doubtful' }).range(e.value.offset, to));
    }
    return marks.map(transaction.changes);
  },
  provide: (field) => EditorView.decorations.from(field),
});

const source = (context: CompletionContext) => {
  const whole = context.state.doc.toString();
  const before = whole.slice(0, context.pos);
  const found = complete(before, whole, names.value);
  // Automatic completion offers words from the second letter, and names at once after a colon or a dot.
  const asked = context.explicit || /[:.]\w*$/.test(before);
  if (!found || (!asked && context.pos - found.from < 2)) return null;
  return { ...found, validFor: /^[\p{L}\p{N}_]*$/u };
};

// Alt and the arrow keys browse the history; the typed text is restored at the end.
const earlier = () => {
  let texts: string[] = [];
  let at = 0;
  return (step: number) => () => {
    if (text.value !== texts[at]) [texts, at] = [[text.value, ...history.value.map((entry) => entry.text)], 0];
    at = Math.max(0, Math.min(texts.length - 1, at + step));
    replaceText(texts[at]);
    return true;
  };
};

const keys = () => {
  const step = earlier();
  return Prec.highest(
    keymap.of([
      {
        key: 'Mod-Enter',
        run: (view) => {
          closeCompletion(view);
          void runEditor();
          return true;
        },
      },
      { key: 'Tab', run: acceptCompletion },
      { key: 'Alt-ArrowUp', run: step(1) },
      { key: 'Alt-ArrowDown', run: step(-1) },
      {
        key: 'Escape',
        run: (view) => {
          if (completionStatus(view.state)) return false;
          if (phase.value.name === 'running') {
            stop();
            return true;
          }
          view.contentDOM.blur();
          return true;
        },
      },
    ]),
  );
};

const selectionOf = ({ selection: { main }, doc }: EditorState): Range | undefined =>
  main.empty || main.to - main.from === doc.length ? undefined : { from: main.from, to: main.to };

const extensions = () => [
  keys(),
  undo(),
  lineNumbers(),
  drawSelection(), // it decides what runs, so it stays visible when the focus is elsewhere
  EditorView.lineWrapping,
  closeBrackets(),
  colours,
  wrong,
  editorTheme,
  autocompletion({
    override: [source],
    icons: false,
    activateOnTyping: true,
    defaultKeymap: true,
    tooltipClass: () => 'hints',
  }),
  keymap.of([...defaultKeymap, ...historyKeymap]),
  placeholder('Type a statement, or start below'),
  EditorView.contentAttributes.of({ 'aria-label': 'Cypher statement', spellcheck: 'false', autocapitalize: 'off' }),
  EditorView.updateListener.of((update) => {
    if (update.docChanged) text.value = update.state.doc.toString();
    if (update.docChanged || update.selectionSet) selection.value = selectionOf(update.state);
  }),
];

let open: EditorView | null = null;
export const focusEditor = () => open?.focus();

export const Editor = () => {
  const host = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const root = host.current!.shadowRoot ?? host.current!.attachShadow({ mode: 'open' });
    const view = new EditorView({
      state: EditorState.create({ doc: text.peek(), extensions: extensions() }),
      parent: root,
      root,
    });
    open = view;
    const ends = [
      effect(() => {
        const wanted = text.value;
        if (wanted === view.state.doc.toString()) return;
        view.dispatch({
          changes: { from: 0, to: view.state.doc.length, insert: wanted },
          selection: { anchor: wanted.length },
        });
      }),
      effect(() => {
        const wanted = selection.value;
        const { from, to } = view.state.selection.main;
        if (wanted && (wanted.from !== from || wanted.to !== to))
          view.dispatch({ selection: { anchor: wanted.from, head: wanted.to } });
      }),
      effect(() => view.dispatch({ effects: mark.of(finding.value) })),
      effect(() => {
        void looks.value;
        view.dispatch({ effects: repaint.of(null) });
      }),
    ];
    return () => {
      ends.forEach((end) => end());
      view.destroy();
      open = null;
      selection.value = undefined;
    };
  }, []);
  return <div class="code" ref={host} />;
};
