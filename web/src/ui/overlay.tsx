// Dialogs, menus and messages: one of each at a time, drawn by <Overlays/>.
import { signal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';

interface DialogContent {
  name: string;
  kind: string;
  content: ComponentChildren;
}
export interface MenuItem {
  text: string;
  note?: string;
  bad?: boolean;
  disabled?: string;
  run: () => void;
}

const dialog = signal<DialogContent | null>(null);
const menu = signal<{ anchor: HTMLElement; items: (MenuItem | '-')[] } | null>(null);
const message = signal<{ text: string; shown: boolean }>({ text: '', shown: false });
let timer = 0;

export const openDialog = (name: string, content: ComponentChildren, kind = '') => {
  dialog.value = { name, content, kind };
};
export const closeDialog = () => {
  dialog.value = null;
};
export const closeOverlays = () => {
  dialog.value = menu.value = null;
  clearTimeout(timer);
  say('');
};
export const dialogOpen = () => dialog.value !== null;

export const openMenu = (event: Event, items: (MenuItem | '-' | false | undefined)[]) => {
  const anchor = event.currentTarget as HTMLElement;
  menu.value = menu.value?.anchor === anchor ? null : { anchor, items: items.filter((item) => !!item) };
};

// For screen readers only.
export const say = (text: string) => {
  message.value = { text, shown: false };
};
// Shown for a few seconds and announced to screen readers.
export const toast = (text: string) => {
  message.value = { text, shown: true };
  clearTimeout(timer);
  timer = window.setTimeout(() => {
    message.value = { text, shown: false };
  }, 3200);
};

const Dialog = ({ name, kind, content }: DialogContent) => {
  const element = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const before = document.activeElement as HTMLElement | null;
    element.current!.showModal();
    element.current!.querySelector<HTMLElement>('[data-autofocus]')?.focus();
    return () => before?.isConnected && before.focus();
  }, []);
  // A stray click must not discard a form that the user has filled in, and the second one of a double click is stray.
  const isFilled = useRef(false);
  const onInput = ({ target }: Event) => (isFilled.current ||= !!(target as Element).closest('form'));
  const outside = (event: MouseEvent) =>
    event.target === element.current && event.detail < 2 && !isFilled.current && closeDialog();
  return (
    <dialog
      ref={element}
      class={`dialog ${kind}`}
      aria-label={name}
      onClose={closeDialog}
      onMouseDown={outside}
      onInput={onInput}
    >
      {content}
    </dialog>
  );
};

const Menu = ({ anchor, items }: { anchor: HTMLElement; items: (MenuItem | '-')[] }) => {
  const element = useRef<HTMLDivElement>(null);
  const close = () => {
    menu.value = null;
    anchor.focus();
  };
  useLayoutEffect(() => {
    const box = element.current!;
    const at = anchor.getBoundingClientRect();
    const up = at.bottom + box.offsetHeight + 8 > innerHeight;
    box.style.left = `${Math.max(8, Math.min(at.right - box.offsetWidth, innerWidth - box.offsetWidth - 8))}px`;
    box.style.top = `${up ? Math.max(8, at.top - box.offsetHeight - 4) : at.bottom + 4}px`;
    anchor.setAttribute('aria-expanded', 'true');
    box.querySelector<HTMLElement>('button:not(:disabled)')?.focus();
    const outside = (event: PointerEvent) => {
      const target = event.target as Node;
      if (!box.contains(target) && !anchor.contains(target)) menu.value = null;
    };
    document.addEventListener('pointerdown', outside, true);
    return () => {
      anchor.setAttribute('aria-expanded', 'false');
      document.removeEventListener('pointerdown', outside, true);
    };
  }, [anchor]);
  const keys = (event: KeyboardEvent) => {
    const all = [...element.current!.querySelectorAll<HTMLElement>('button:not(:disabled)')];
    const at = all.indexOf(document.activeElement as HTMLElement);
    if (event.key === 'ArrowDown') all[(at + 1) % all.length].focus();
    else if (event.key === 'ArrowUp') all[(at + all.length - 1) % all.length].focus();
    else if (event.key === 'Escape' || event.key === 'Tab') close();
    else return;
    event.preventDefault();
    event.stopPropagation();
  };
  return (
    <div
      ref={element}
      class="menu"
      role="menu"
      aria-label={anchor.getAttribute('aria-label') ?? 'Actions'}
      onKeyDown={keys}
    >
      {items.map((item, index) =>
        item === '-' ? (
          <hr key={index} />
        ) : (
          <button
            type="button"
            role="menuitem"
            key={index}
            class={item.bad ? 'bad' : ''}
            disabled={!!item.disabled}
            title={item.disabled}
            onClick={() => {
              close();
              item.run();
            }}
          >
            <span>{item.text}</span>
            {item.note && <small>{item.note}</small>}
          </button>
        ),
      )}
    </div>
  );
};

export const Overlays = () => {
  useEffect(() => () => clearTimeout(timer), []);
  return (
    <>
      {dialog.value && <Dialog key={dialog.value.name} {...dialog.value} />}
      {menu.value && <Menu {...menu.value} />}
      <div class={message.value.shown ? 'toast' : 'sr'} role="status" aria-live="polite">
        {message.value.text}
      </div>
    </>
  );
};
