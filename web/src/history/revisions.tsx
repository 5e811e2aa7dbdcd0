// The history of one node, in its details. It is read on request, since the server searches the whole history for it.
import { useState } from 'preact/hooks';
import { Button } from '../ui/controls';
import { useLoaded } from '../ui/load';
import { capital } from '../ui/text';
import { Values } from './changes';
import { Time, Who } from './rows';
import { metadataText, readRevisions } from './source';

const step = 10; // commits that are shown at first, and added by each click

interface Props {
  database: string;
  elementId: string;
  version: unknown; // changes when the page has edited the node
}

const Listed = ({ database, elementId, version }: Props) => {
  const [most, setMost] = useState(step);
  const { value, failure } = useLoaded(() => readRevisions(database, elementId, most + 1), [most, version]);
  if (failure) return <p class="note">Its history cannot be read: {failure.message}</p>;
  if (!value) return <p class="note">Reading its history</p>;
  if (!value.length) return <p class="note">No commit in the history has changed it.</p>;
  return (
    <>
      <ol class="revisions">
        {value.slice(0, most).map(({ txId, at, user, metadata, change, before, after }) => (
          <li key={txId}>
            <b>
              {capital(change)} in commit {txId}
            </b>
            <small>
              <Time at={at} /> by <Who user={user} />
            </small>
            {Object.keys(metadata).length > 0 && <small>{metadataText(metadata)}</small>}
            <div>
              <Values before={before} after={after} />
            </div>
          </li>
        ))}
      </ol>
      {value.length > most && <Button onClick={() => setMost(most + step)}>Older changes</Button>}
    </>
  );
};

export const Revisions = (props: Props) => {
  const [isOpen, setOpen] = useState(false);
  return (
    <section aria-label="Its history">
      <Button icon="history" class="quiet" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        Its history
      </Button>
      {isOpen && <Listed {...props} />}
    </section>
  );
};
