// The dialog that finds a node by a value, and puts it into the graph.
import { useEffect, useState } from 'preact/hooks';
import { go } from '../app/routes';
import { readFailure } from '../bolt/errors';
import type { Node } from '../bolt/values';
import { database } from '../database/state';
import { captionOf } from '../query/cell';
import { phase, result, run, view } from '../query/run';
import { Label } from '../schema/label';
import { closeDialog, openDialog, toast } from '../ui/overlay';
import { Picker } from '../ui/picker';
import { amend } from './explore';
import { mostFound, search, type Findings } from './search';
import { found } from './selection';

const pause = 200; // the search starts this many ms after the last keystroke

const show = async (node: Node) => {
  const shown = result.value;
  if (phase.value.name === 'running') return toast('A statement is running. Wait for it, or stop it.');
  closeDialog();
  go('query');
  found.value = node.elementId;
  if (shown?.source === database.value && view.value === 'graph' && phase.value.name === 'idle')
    await amend(shown, (graph) => graph.including(node));
  else await run(`MATCH (found) WHERE elementId(found) = '${node.elementId}' RETURN found`, { show: 'graph' });
};

const noteOn = ({ hits, done, problem }: Findings): string | undefined => {
  if (!done) return 'Searching…';
  if (hits.length === mostFound) return problem ?? `These are the first ${mostFound}. Type more to narrow them down.`;
  return problem ?? (hits.length ? undefined : 'No node has such a value.');
};

const Finder = () => {
  const [typed, setTyped] = useState('');
  const [findings, setFindings] = useState<Findings>({ hits: [] });
  const text = typed.trim();
  useEffect(() => {
    const wanted = new AbortController();
    setFindings({ hits: [] });
    const timer = setTimeout(() => text && void search(database.value, text, wanted.signal, setFindings), pause);
    return () => {
      clearTimeout(timer);
      wanted.abort();
    };
  }, [text]);
  const options = findings.hits.map(({ node, property }) => ({
    text: captionOf(node.labels, node.properties).slice(0, 60),
    aside: (
      <small class="hit">
        {property} <Label name={node.labels[0] ?? ''} />
      </small>
    ),
    run: () => void show(node).catch((error) => toast(readFailure(error).message)),
  }));
  const note = text && noteOn(findings);
  return (
    <Picker
      label="Value"
      placeholder="A name, an id or any other value"
      typed={typed}
      onType={setTyped}
      options={options}
    >
      {note && (
        <p class="note" role="status">
          {note}
        </p>
      )}
    </Picker>
  );
};

export const openFinder = (): void => openDialog('Find a node', <Finder />, 'palette');
