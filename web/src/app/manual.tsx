// Links to the manual, which the member serves beside this page. The addresses are relative, because a proxy may serve
// both under a path of its own.
import type { ComponentChildren } from 'preact';

const folder = 'docs/';

// `page` is a path in the manual. The link opens another tab, because leaving this page would sign the user out.
export const ManualLink = ({ page = '', children }: { page?: string; children: ComponentChildren }) => (
  <a href={folder + page} target="_blank" rel="noopener">
    {children}
  </a>
);

export const openManual = () => void window.open(folder, '_blank', 'noopener');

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
