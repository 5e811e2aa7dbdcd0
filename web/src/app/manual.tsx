// Links to the manual, which the member serves beside this page. The addresses are relative, because a proxy may serve
// both under a path of its own.
import type { ComponentChildren } from 'preact';
import { addressOf, type Member } from '../cluster/source';
import { cluster } from '../cluster/state';

const folder = 'docs/';

const hostOf = (member: Member) => addressOf(member).replace(/:\d+$/, '');

// Once the application has left the member that served it, the links follow to the same port of the new member.
const manualAddress = (): string => {
  const { members = [], here } = cluster.value ?? {};
  const current = members.find(({ id }) => id === here);
  const served = members.find((member) => hostOf(member) === location.hostname);
  if (!current || !served || served.health === 'up' || hostOf(current) === location.hostname) return folder;
  const address = new URL(folder, location.href);
  address.hostname = hostOf(current);
  return address.href;
};

// `page` is a path in the manual. The link opens another tab, because leaving this page would sign the user out.
export const ManualLink = ({ page = '', children }: { page?: string; children: ComponentChildren }) => (
  <a href={manualAddress() + page} target="_blank" rel="noopener">
    {children}
  </a>
);

export const openManual = () => void window.open(manualAddress(), '_blank', 'noopener');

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
