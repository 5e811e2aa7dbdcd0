// The graph's legend: labels and types with their style controls, the meaning of colours, and hidden elements.
import { theme } from '../app/theme';
import { Label } from '../schema/label';
import { lookOf, typeIn } from '../schema/look';
import { openDialog } from '../ui/overlay';
import { number, plural } from '../ui/text';
import { readPalette } from './colours';
import { mostConnecting, type GraphData } from './data';
import { showHidden } from './explore';
import { LookDialog } from './look-dialog';
import { asStyled, stylesOf, type Scale, type Styled } from './styles';

const mostListed = 12; // the maximum number of labels, or of a property's values, in the legend

const Values = ({ scale: { title, entries } }: { scale: Scale }) => (
  <p class="values">
    <b>{title}</b>
    {entries.slice(0, mostListed).map(({ text, colour }) => (
      <span key={text} class="label" style={{ '--c': colour }}>
        {text.length > 20 ? `${text.slice(0, 19)}…` : text}
      </span>
    ))}
    {entries.length > mostListed && <b>and {number(entries.length - mostListed)} more</b>}
  </p>
);

const countsOf = (all: Iterable<Styled>): [string, number][] => {
  const counts = new Map<string, number>();
  for (const { labels } of all) counts.set(labels[0] ?? '', (counts.get(labels[0] ?? '') ?? 0) + 1);
  return [...counts].slice(0, mostListed);
};

export const Legend = ({ graph }: { graph: GraphData }) => {
  theme(); // subscribes to the theme, on which the palette depends
  const relationships = graph.drawn().map(asStyled);
  const open = (label: string) => {
    const nodes = [...graph.allNodes(), ...relationships].filter((node) => (node.labels[0] ?? '') === label);
    openDialog(
      `How ${typeIn(label) ?? (label || 'a node without a label')} looks`,
      <LookDialog label={label} nodes={nodes} />,
      'small',
    );
  };
  const scales = [graph.allNodes(), relationships].flatMap((all) => stylesOf(all, lookOf, readPalette()).scales);
  const isMixed = (label: string) =>
    scales.some(({ title }) => title === (lookOf(label).colourBy ?? lookOf(label).shadeBy));
  return (
    <div class="legend">
      {scales.map((scale, i) => (
        <Values key={i} scale={scale} />
      ))}
      {[...countsOf(graph.nodes.values()), ...countsOf(relationships)].map(([label, count]) => (
        <button
          type="button"
          key={label}
          class={isMixed(label) ? 'mixed' : undefined}
          title="Colour, caption and size"
          onClick={() => open(label)}
        >
          <Label name={label}>
            <b>{number(count)}</b>
          </Label>
        </button>
      ))}
      {graph.hidden.size > 0 && (
        <button type="button" onClick={showHidden}>
          Show {plural(graph.hidden.size, 'hidden node')}
        </button>
      )}
      {graph.connecting?.length === mostConnecting && (
        <span class="note">Only {number(mostConnecting)} of the relationships among the nodes are drawn</span>
      )}
      {graph.left > 0 && <span class="note">{number(graph.left)} more nodes are not drawn</span>}
    </div>
  );
};
