// Details of the selected node or relationship: its properties and what it connects in the graph.
import type { ComponentChildren } from 'preact';
import { toJsonText, toText, type Node, type Relationship } from '../bolt/values';
import { collapse } from '../graph/explore';
import { expandSelected, hideSelected, selected } from '../graph/view';
import { Label } from '../schema/label';
import { colourOf } from '../schema/look';
import { Button, IconButton } from '../ui/controls';
import { toast } from '../ui/overlay';
import { number } from '../ui/text';
import { captionOf } from './cell';
import type { Result } from './run';

const mostNeighbours = 30; // listed for each type

const relationshipsOf = ({ graph }: Result, id: string): [string, Relationship[]][] => {
  const found = new Map<string, Relationship[]>();
  for (const r of graph.drawn()) {
    if (r.startNodeElementId !== id && r.endNodeElementId !== id) continue;
    const key = r.startNodeElementId === id ? `${r.type} →` : `← ${r.type}`;
    if (!found.has(key)) found.set(key, []);
    found.get(key)!.push(r);
  }
  return [...found];
};

const copy = (entity: Node | Relationship) =>
  navigator.clipboard?.writeText(toJsonText(entity, true)).then(
    () => toast('Copied as JSON'),
    () => toast('The browser does not allow copying here'),
  );

const select = (id: string | null) => () => {
  selected.value = id;
};

const NodeLink = ({ node }: { node: Node }) => (
  <button type="button" class="link" data-c={colourOf(node.labels[0])} onClick={select(node.elementId)}>
    {captionOf(node.labels, node.properties)}
  </button>
);

interface PanelProps {
  entity: Node | Relationship;
  kind: ComponentChildren;
  title: string;
  action?: ComponentChildren;
  children: ComponentChildren;
}

const Panel = ({ entity, kind, title, action, children }: PanelProps) => (
  <aside class="details" aria-label="Details">
    <header>
      <span class="labels">{kind}</span>
      <IconButton icon="close" label="Close details" onClick={select(null)} />
    </header>
    <h2>{title}</h2>
    <dl>
      {Object.entries(entity.properties).map(([key, value]) => (
        <div key={key}>
          <dt title={key}>{key}</dt>
          <dd>{toText(value)}</dd>
        </div>
      ))}
    </dl>
    {children}
    <footer>
      {action}
      <Button icon="copy" onClick={() => copy(entity)}>
        Copy
      </Button>
    </footer>
  </aside>
);

const NodeDetails = ({ result, node }: { result: Result; node: Node }) => {
  const other = (r: Relationship) =>
    result.graph.nodes.get(r.startNodeElementId === node.elementId ? r.endNodeElementId : r.startNodeElementId)!;
  return (
    <Panel
      entity={node}
      kind={node.labels.map((label) => (
        <Label key={label} name={label} />
      ))}
      title={captionOf(node.labels, node.properties)}
      action={
        <>
          {result.graph.expansions.has(node.elementId) ? (
            <Button title="Takes back what Expand has added" onClick={() => collapse(node.elementId)}>
              Collapse
            </Button>
          ) : (
            <Button title="Adds its neighbours to the graph" onClick={expandSelected}>
              Expand
            </Button>
          )}
          <Button title="Takes it out of the picture, not out of the database" onClick={hideSelected}>
            Hide
          </Button>
        </>
      }
    >
      {relationshipsOf(result, node.elementId).map(([type, all]) => (
        <section key={type}>
          <h3>
            <code>{type}</code>
            <span>{number(all.length)}</span>
          </h3>
          <ul>
            {all.slice(0, mostNeighbours).map((r) => (
              <li key={r.elementId}>
                <NodeLink node={other(r)} />
                <IconButton icon="more" class="quiet" label="Show the relationship" onClick={select(r.elementId)} />
              </li>
            ))}
          </ul>
        </section>
      ))}
    </Panel>
  );
};

export const Details = ({ result }: { result: Result }) => {
  const { graph } = result;
  const node = graph.nodes.get(selected.value ?? '');
  if (node) return <NodeDetails result={result} node={node} />;
  const r = graph.drawn().find(({ elementId }) => elementId === selected.value);
  if (!r) return null;
  return (
    <Panel entity={r} kind="Relationship" title={r.type}>
      {Object.entries({ From: r.startNodeElementId, To: r.endNodeElementId }).map(([end, id]) => (
        <section key={end}>
          <h3>{end}</h3>
          <NodeLink node={graph.nodes.get(id)!} />
        </section>
      ))}
    </Panel>
  );
};
