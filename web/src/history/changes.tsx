// Lists changes of nodes and relationships, for the preview of an undo, a difference and a node's history.
import { useState } from 'preact/hooks';
import { toLiteral } from '../bolt/values';
import { captionOf } from '../query/cell';
import { Label } from '../schema/label';
import { Button } from '../ui/controls';
import { Folded } from '../ui/folded';
import { capital, list, number, plural } from '../ui/text';
import { differences } from './differences';
import type { Change, Count, Entity, Preview } from './source';

const longest = 120; // the maximum number of characters that are shown of a node's name
const placesAtFirst = 12; // of one entity's differences

const cut = (text: string) => (text.length > longest ? `${text.slice(0, longest)}…` : text);
const sum = (totals: Count[]) => totals.reduce((all, { count }) => all + count, 0);

// Returns a sentence for each action that occurs, such as "Deletes 2 nodes and 1 relationship."
export const summarize = (totals: Count[], verbs: Partial<Record<Change['action'], string>>): string[] =>
  Object.entries(verbs).flatMap(([action, verb]) => {
    const counts = ['node', 'relationship'].flatMap((entity) => {
      const count = sum(totals.filter((total) => total.action === action && total.entity === entity));
      return count ? [plural(count, entity)] : [];
    });
    return counts.length ? [`${verb} ${list(counts)}.`] : [];
  });

const Subject = ({ change, nodes }: { change: Change; nodes: Preview['nodes'] }) => {
  const name = (id = '') => {
    const node = nodes.get(id);
    return node && Object.keys(node.properties).length
      ? cut(captionOf(node.labels ?? [], node.properties))
      : `node ${id.split(':').at(-1)}`;
  };
  const { labels, type, start, end } = nodes.get(change.elementId) ?? change.now ?? change.then ?? {};
  if (change.entity === 'node')
    return (
      <>
        {labels?.[0] && <Label name={labels[0]} />} <b>{name(change.elementId)}</b>
      </>
    );
  return (
    <>
      <b>{name(start)}</b> <code class="note">-[:{type}]→</code> <b>{name(end)}</b>
    </>
  );
};

const Literal = ({ text }: { text?: string }) =>
  text === undefined ? (
    <i>none</i>
  ) : (
    <code>
      <Folded text={text} />
    </code>
  );

// Shows how two states differ, or the properties of the only state.
export const Values = ({ before, after }: { before: Entity | null; after: Entity | null }) => {
  const [most, setMost] = useState(placesAtFirst);
  if (!before || !after) {
    const properties = Object.entries((before ?? after)?.properties ?? {});
    return <Literal text={properties.map(([key, value]) => `${key}: ${toLiteral(value)}`).join(', ')} />;
  }
  const places = differences(before, after);
  return (
    <>
      {places.slice(0, most).map((place, at) => (
        <div key={at}>
          {place.path}: <Literal text={place.before} /> → <Literal text={place.after} />
        </div>
      ))}
      {places.length > most && (
        <Button class="quiet" onClick={() => setMost(Infinity)}>
          Show {number(places.length - most)} more
        </Button>
      )}
    </>
  );
};

const reasonOf = (conflict: string) =>
  capital(conflict.replace(/^.*? cannot be undone: |\. Undo that one first.*$/g, ''));

export const Changes = ({ preview: { changes, totals, nodes }, label }: { preview: Preview; label: string }) => (
  <div>
    <ul class="changes" tabIndex={0} aria-label={label}>
      {changes.map((change, at) => (
        <li key={at} title={change.elementId}>
          <span class={change.conflict ? 'bad' : 'note'}>{change.conflict ? 'Conflict' : capital(change.action)}</span>
          <span>
            <Subject change={change} nodes={nodes} />
          </span>
          <div>
            {change.conflict ? (
              <span class="bad">{reasonOf(change.conflict)}</span>
            ) : change.action === 'keep' ? (
              'Stays with its commit'
            ) : (
              <Values before={change.now} after={change.then} />
            )}
          </div>
        </li>
      ))}
    </ul>
    {sum(totals) > changes.length && (
      <p class="note">
        {number(changes.length)} of {plural(sum(totals), 'change')} are listed.
      </p>
    )}
  </div>
);
