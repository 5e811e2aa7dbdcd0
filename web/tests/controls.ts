// Finds and presses the controls of the page. All of it runs inside the page, because a law presses hundreds of them.
import type { Page } from 'playwright-core';

export interface Press {
  caption: string;
  writes: string[];
}
export interface Controls {
  // Fills the empty fields of a form, and returns the keys of the controls that a user can press now.
  look: (input: { fresh: string; password: string; address: string }) => Promise<string[]>;
  // If the control writes, it is pressed again while its action runs, and again just after the answer.
  press: (key: string) => Promise<Press>;
}
declare global {
  const controls: Controls;
}

const install = () => {
  const roles = ['button', 'link', 'tab', 'menuitem', 'option', 'checkbox', 'radio', 'switch'];
  const withNativeRole = 'button, summary, a[href], input:is([type=checkbox], [type=radio], [type=submit])';
  const selector = [withNativeRole, ...roles.map((role) => `[role=${role}]`)].join();
  let found = new Map<string, HTMLElement>();

  const captionOf = (control: Element) =>
    control.getAttribute('aria-label') ?? (control.closest('label') ?? control).textContent!.trim();

  // The key leaves out what differs between the rows of a list, so that one row stands for all. A title of one
  // word is the name of a label. The keys of the controls that many scenes share begin with "frame".
  const keyOf = (control: Element, top: Element | null) => {
    const row = control.closest(
      'li, tr, dl > div, .side-names, .role-choices, .legend, :is(h2, p):has(> .link, a[target])',
    );
    const caption = captionOf(control);
    const place = `${row?.parentElement!.className} ${control.className}`;
    const name = row ? `${/^[A-Z][a-z]+(?=[ …])/.exec(caption)?.[0] ?? ''} in ${place}` : caption;
    const title = top?.querySelector('h2')?.textContent ?? '';
    const area = control.closest('.frame > :not(main), .side, .palette, .editor-bar') ? 'frame ' : '';
    return `${area}${title.includes(' ') ? title : ''}: ${name}`.replace(/\d+/g, '#').replace(/“.*?”/g, '“”');
  };

  const look: Controls['look'] = async ({ fresh, password, address }) => {
    const fields = document.querySelectorAll<HTMLInputElement>(
      'form :is(input[required], textarea, [placeholder=Key])',
    );
    const empty = [...fields].filter(({ value }) => !value);
    for (const field of empty) {
      const isAddress = field.closest('label')?.textContent === 'Address';
      field.value = field.autocomplete === 'current-password' ? password : isAddress ? address : fresh;
      field.dispatchEvent(new Event('input', { bubbles: true }));
      await Promise.resolve(); // Preact draws the new state
    }
    if (empty.length) await wire.rest();
    const top = document.querySelector('[role=menu], dialog[open]');
    const all = [...(top ?? document).querySelectorAll<HTMLElement>(selector)];
    const usable = all.filter((control) => control.checkVisibility() && !control.matches(':disabled'));
    found = new Map(usable.toReversed().map((control) => [keyOf(control, top), control]));
    return [...found.keys()];
  };

  const press: Controls['press'] = async (key) => {
    const control = found.get(key)!;
    const caption = captionOf(control);
    const again = () => control.isConnected && control.click();
    wire.writes = [];
    wire.onWrite = () => {
      wire.onWrite = undefined;
      wire.isFrozen = true; // so that the last press is just after the answer on a slow machine too
      setTimeout(again);
    };
    control.click();
    await wire.rest();
    if (wire.writes.length) {
      again();
      await wire.rest();
    }
    Object.assign(wire, { onWrite: undefined, isFrozen: false });
    return { caption, writes: wire.writes };
  };

  Object.assign(window, { controls: { look, press } });
};

// Takes effect with the next load of the page, which also needs `tapWire`.
export const addControls = async (page: Page): Promise<void> => void (await page.addInitScript(install));
