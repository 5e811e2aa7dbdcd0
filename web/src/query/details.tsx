// Details of the selected node: its properties and its neighbours in the graph.
import { toJson, toText, type Node } from '../bolt/values';
import { expandSelected, selected } from '../graph/view';
import { Label } from '../schema/label';
import { colourOf } from '../schema/look';
import { Button, IconButton } from '../ui/controls';
import { toast } from '../ui/overlay';
import { number } from '../ui/text';
import { captionOf } from './cell';
import type { Result } from './run';

const mostNeighbours = 30; // listed for each type

const neighbours = ({ graph }: Result, id: string): [string, Node[]][] => {
  const found = new Map<string, Node[]>();
  for (const r of graph.drawn()) {
    if (r.startNodeElementId !== id && r.endNodeElementId !== id) continue;
    const out = r.startNodeElementId === id;
    const key = out ? `${r.type} →` : `← ${r.type}`;
    const other = graph.nodes.get(out ? r.endNodeElementId : r.startNodeElementId)!;
    found.set(key, [...(found.get(key) ?? []), other]);
  }
  return [...found];
};

const copy = (node: Node) =>
  navigator.clipboard?.writeText(JSON.stringify(toJson(node), null, 2)).then(
    () => toast('Copied as JSON'),
    () => toast('The browser does not allow copying here'),
  );

export const Details = ({ result }: { result: Result }) => {
  const node = selected.value ? result.graph.nodes.get(selected.value) : undefined;
  if (!node) return null;
  return (
    <aside class="details" aria-label="Details">
      <header>
        <span class="labels">
          {node.labels.map((label) => (
            <Label key={label} name={label} />
          ))}
        </span>
        <IconButton
          icon="close"
          label="Close details"
          onClick={() => {
            selected.value = null;
          }}
        />
      </header>
      <h2>{captionOf(node.labels, node.properties)}</h2>
      <dl>
        {Object.entries(node.properties).map(([key, value]) => (
          <div key={key}>
            <dt title={key}>{key}</dt>
            <dd>{toText(value)}</dd>
          </div>
        ))}
      </dl>
      {neighbours(result, node.elementId).map(([type, nodes]) => (
        <section key={type}>
          <h3>
            <code>{type}</code>
            <span>{number(nodes.length)}</span>
          </h3>
          <ul>
            {nodes.slice(0, mostNeighbours).map((other, i) => (
              <li key={i}>
                <button
                  type="button"
                  class="link"
                  data-c={colourOf(other.labels[0])}
                  onClick={() => {
                    selected.value = other.elementId;
                  }}
                >
                  {captionOf(other.labels, other.properties)}
                </button>
              </li>
            ))}
          </ul>
        </section>
      ))}
      <footer>
        <Button icon="expand" title="Adds its neighbours to the graph" onClick={expandSelected}>
          Expand
        </Button>
        <Button icon="copy" onClick={() => copy(node)}>
          Copy
        </Button>
      </footer>
    </aside>
  );
};
