// A text that may be long. Its beginning is shown, with a button for the rest.
import { useState } from 'preact/hooks';
import { Button } from './controls';

const longestUnfolded = 160; // characters

export const Folded = ({ text }: { text: string }) => {
  const [open, setOpen] = useState(false);
  if (text.length <= longestUnfolded) return <span class="folded">{text}</span>;
  return (
    <span class="folded">
      {open ? text : `${text.slice(0, longestUnfolded)}…`}{' '}
      <Button class="quiet" aria-expanded={open} onClick={() => setOpen(!open)}>
        {open ? 'Show less' : 'Show all'}
      </Button>
    </span>
  );
};
