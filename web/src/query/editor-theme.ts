// The editor's styles, inside its shadow root. Colours are the page's tokens, which it inherits.
import { EditorView } from '@codemirror/view';
import { colours } from '../schema/look';

const data = Object.fromEntries(colours.map((c) => [`& [data-c="${c}"]`, { '--c': `var(--data-${c})` }]));

export const editorTheme = EditorView.theme({
  '&': { color: 'var(--ink)', backgroundColor: 'transparent', fontSize: 'var(--code-size, 14px)', maxHeight: '40vh' },
  '&.cm-focused': { outline: 'none' },
  '.cm-scroller': { fontFamily: 'var(--mono)', lineHeight: '22px', overflow: 'auto', fontVariantLigatures: 'none' },
  '.cm-content': { padding: '14px 0 10px', minHeight: '68px' },
  '.cm-cursor': { borderLeftColor: 'var(--accent)' },
  '.cm-line': { padding: '0 16px 0 12px' },
  '.cm-gutters': { backgroundColor: 'var(--surface)', color: 'var(--ink-3)', border: 'none' },
  '.cm-lineNumbers .cm-gutterElement': { minWidth: '44px', padding: '0 4px 0 0', fontSize: '12px' },
  '.cm-placeholder': { color: 'var(--ink-3)' },
  '&.cm-focused .cm-selectionBackground, .cm-selectionBackground': {
    backgroundColor: 'var(--accent-soft) !important',
  },
  ...data,
  '.c-word': { color: 'var(--accent)', fontWeight: '600' },
  '.c-string': { color: 'var(--code-string)' },
  '.c-number, .c-parameter': { color: 'var(--code-number)' },
  '.c-comment': { color: 'var(--code-comment)', fontStyle: 'italic' },
  '.c-label': { textDecoration: 'underline 2px var(--c)', textUnderlineOffset: '4px' },
  '.wrong': { textDecoration: 'underline wavy var(--bad) 1.5px', textUnderlineOffset: '4px' },
  '.doubtful': { textDecoration: 'underline wavy var(--warn) 1.5px', textUnderlineOffset: '4px' },
  '.cm-tooltip': {
    border: '1px solid var(--line)',
    borderRadius: 'var(--r2)',
    backgroundColor: 'var(--surface)',
    color: 'var(--ink)',
    boxShadow: 'var(--shadow)',
    zIndex: '6',
  },
  '.cm-tooltip.cm-tooltip-autocomplete > ul': {
    fontFamily: 'var(--font)',
    fontSize: '14px',
    minWidth: '240px',
    padding: '4px',
  },
  '.cm-tooltip.cm-tooltip-autocomplete > ul > li': {
    display: 'flex',
    gap: '16px',
    padding: '5px 10px',
    borderRadius: 'var(--r1)',
  },
  '.cm-tooltip-autocomplete ul li[aria-selected]': {
    background: 'var(--accent-soft) !important',
    color: 'var(--ink) !important',
  },
  '.cm-completionDetail': { marginLeft: 'auto', fontStyle: 'normal', fontSize: '12px', color: 'var(--ink-2)' },
  '.cm-completionMatchedText': { textDecoration: 'none', fontWeight: '600' },
  '.cm-tooltip.cm-completionInfo': {
    padding: '8px 12px',
    maxWidth: '380px',
    fontSize: '12px',
    whiteSpace: 'pre-wrap',
    fontFamily: 'var(--font)',
  },
});
