// The dialog that finds a node by a value, and puts it into the graph.
import { useEffect, useState } from 'preact/hooks';
import { go } from '../app/routes';
import { readFailure } from '../bolt/errors';
import { toText, type Node } from '../bolt/values';
import { database } from '../database/state';
import { captionOf } from '../query/cell';
import { phase, result, run, view } from '../query/run';
import { closeDialog, openDialog, toast } from '../ui/overlay';
import { Picker, type Option } from '../ui/picker';
import { amend } from './explore';
import { homeOf } from './homes';
import { distinguishingKey, type Group, type Hit } from './matching';
import { search, type Findings } from './search';
import { found } from './selection';

const pause = 200; // the search starts this many ms after the last keystroke
const longest = 32; // characters of a caption or a value in a row

const show = async (node: Node) => {
  const shown = result.value;
  if (phase.value.name === 'running') return toast('A statement is running. Wait for it, or stop it.');
  closeDialog();
  go('query');
  found.value = node.elementId;
  if (
    shown &&
    homeOf(shown.homes, node.elementId) === database.value &&
    view.value === 'graph' &&
    phase.value.name === 'idle'
  )
    await amend(shown, (graph) => graph.including(node).replacing(node));
  else await run(`MATCH (found) WHERE elementId(found) = '${node.elementId}' RETURN found`, { show: 'graph' });
};

const noteOn = ({ groups, done, problem }: Findings): string | undefined => {
  if (!done) return 'Searching…';
  if (groups.some((group) => group.truncated)) return problem ?? 'More nodes match. Add a word to narrow them down.';
  return problem ?? (groups.length ? undefined : 'No node has such a value.');
};

const shortened = (text: string) => (text.length > longest ? `${text.slice(0, longest - 1)}…` : text);

const rowOf = ({ node, key, value }: Hit) => {
  const caption = captionOf(node.labels, node.properties);
  return { node, caption: shortened(caption), match: value === caption ? key : `${key}: ${shortened(value)}` };
};

const optionsOf = ({ labels, hits, truncated }: Group): Option[] => {
  const rows = hits.map(rowOf);
  const nodes = hits.map((hit) => hit.node);
  const ambiguous = new Set(rows.map((row) => `${row.caption}\n${row.match}`)).size < rows.length;
  const key = distinguishingKey(nodes, longest);
  const identify = (node: Node) => (key ? `${key}: ${toText(node.properties[key])}` : `node ${node.identity}`);
  return rows.map(({ node, caption, match }) => ({
    group: `${labels || 'No label'}${truncated ? ` (the first ${hits.length})` : ''}`,
    text: caption,
    aside: <small class="hit">{ambiguous ? `${match} · ${identify(node)}` : match}</small>,
    run: () => void show(node).catch((error) => toast(readFailure(error).message)),
  }));
};

const Finder = () => {
  const [typed, setTyped] = useState('');
  const [findings, setFindings] = useState<Findings>({ groups: [] });
  const text = typed.trim();
  useEffect(() => {
    const wanted = new AbortController();
    setFindings({ groups: [] });
    const timer = setTimeout(() => text && void search(database.value, text, wanted.signal, setFindings), pause);
    return () => {
      clearTimeout(timer);
      wanted.abort();
    };
  }, [text]);
  const options = findings.groups.flatMap(optionsOf);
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
