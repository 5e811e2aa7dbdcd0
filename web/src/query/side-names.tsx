// The database's labels, relationship types and property keys beside the editor. A click shows some of their data.
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { quoted } from '../cypher/tokens';
import { Label } from '../schema/label';
import { names } from '../schema/names';
import { number } from '../ui/text';

const shownAtFirst = 16;

interface Chip {
  content: ComponentChildren;
  statement: string;
}
interface Props {
  show: (statement: string) => void;
}

const Chips = ({ title, chips, show }: Props & { title: string; chips: Chip[] }) => {
  const [all, setAll] = useState(false);
  if (!chips.length) return null;
  return (
    <details class="side-names" open>
      <summary>{title}</summary>
      <div>
        {(all ? chips : chips.slice(0, shownAtFirst)).map(({ content, statement }) => (
          <button type="button" key={statement} title={statement} onClick={() => show(statement)}>
            {content}
          </button>
        ))}
        {chips.length > shownAtFirst && (
          <button type="button" aria-expanded={all} onClick={() => setAll(!all)}>
            {all ? 'fewer' : `${number(chips.length - shownAtFirst)} more`}
          </button>
        )}
      </div>
    </details>
  );
};

const inUse = (counts: Map<string, number>) =>
  [...counts].filter(([, count]) => count > 0).sort(([a], [b]) => a.localeCompare(b));

const labelChip = ([name, count]: [string, number]): Chip => ({
  content: (
    <>
      <Label name={name} /> <small>{number(count)}</small>
    </>
  ),
  statement: `MATCH (n:${quoted(name)})\nRETURN n\nLIMIT 25`,
});

const typeChip = ([name, count]: [string, number]): Chip => ({
  content: (
    <>
      <code>{name}</code> <small>{number(count)}</small>
    </>
  ),
  statement: `MATCH (a)-[r:${quoted(name)}]->(b)\nRETURN a, r, b\nLIMIT 25`,
});

// The outer LIMIT spares the scan of all relationships if enough nodes have the key.
const keyChip = (name: string): Chip => ({
  content: name,
  statement: `CALL () {
  MATCH (n) WHERE n.${quoted(name)} IS NOT NULL RETURN labels(n) AS owner, n.${quoted(name)} AS value
  UNION ALL
  MATCH ()-[r]->() WHERE r.${quoted(name)} IS NOT NULL RETURN type(r) AS owner, r.${quoted(name)} AS value
}
RETURN owner, value LIMIT 25`,
});

export const SideNames = ({ show }: Props) => {
  const { labels, types, keys } = names.value;
  return (
    <>
      <Chips title="Labels" chips={inUse(labels).map(labelChip)} show={show} />
      <Chips title="Relationship types" chips={inUse(types).map(typeChip)} show={show} />
      <Chips title="Property keys" chips={[...keys].sort((a, b) => a.localeCompare(b)).map(keyChip)} show={show} />
    </>
  );
};
