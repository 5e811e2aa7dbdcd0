// Links to the manual, which every member serves.
import type { ComponentChildren } from 'preact';
import { system } from '../bolt/connections';
import { toast } from '../ui/overlay';
import { connections } from './session';

const folder = 'docs/'; // relative, because a proxy may serve the page and the manual under a path of its own
const patience = 1500; // ms. A browser opens a tab only shortly after a click.

// The manual beside this page. If the member that has served the page is gone, that of the member that it talks to.
const findManual = async (): Promise<string> => {
  const own = await fetch('./', { cache: 'no-store', signal: AbortSignal.timeout(patience) }).catch(() => null);
  if (own?.ok) return folder;
  const question = "CALL dbms.clientConfig() YIELD name, value WHERE name = 'graft.manual_url' RETURN value";
  const [{ value }] = await connections().poll(system, question, {}, patience);
  return String(value).replace('://:', `://${connections().home.replace(/\d+$/, '')}`);
};

// Opens another tab, because leaving this page would sign the user out.
const openPage = (page: string) =>
  void findManual().then(
    (address) => window.open(address + page, '_blank', 'noopener'),
    () => toast('The manual cannot be opened, because no member answers. Try again in a moment.'),
  );

export const openManual = () => openPage('');

// `page` is a path in the manual.
export const ManualLink = ({ page = '', children }: { page?: string; children: ComponentChildren }) => {
  const open = (event: Event) => {
    event.preventDefault();
    openPage(page);
  };
  return (
    <a href={folder + page} target="_blank" rel="noopener" onClick={open}>
      {children}
    </a>
  );
};

// A text of the server, in which the names of the manual's pages become links.
export const WithManualLinks = ({ text }: { text: string }) => (
  <>
    {text.split(/\bdocs\/((?:[\w-]+\/)*[\w-]+\.md(?:#[\w-]+)?)/).map((part, i) =>
      i % 2 ? (
        <ManualLink key={i} page={part}>
          {folder + part}
        </ManualLink>
      ) : (
        part
      ),
    )}
  </>
);
