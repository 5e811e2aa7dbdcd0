// Details of the selected node or relationship: its properties and what it connects in the graph.
import type { ComponentChildren } from 'preact';
import { isGranted } from '../app/rights';
import { toJsonText, type Node, type Relationship } from '../bolt/values';
import { presentOf } from '../database/name';
import { bundlesOf, collapse, mostExpanded, type Bundle } from '../graph/explore';
import { homeOf, ownId } from '../graph/homes';
import { selected } from '../graph/selection';
import { PathButton } from '../graph/tools';
import { expandSelected, hideSelected } from '../graph/view';
import { Revisions } from '../history/revisions';
import { Label } from '../schema/label';
import { colourOf } from '../schema/look';
import { Button, IconButton } from '../ui/controls';
import { useLoaded } from '../ui/load';
import { toast } from '../ui/overlay';
import { number } from '../ui/text';
import { captionOf } from './cell';
import { Properties } from './property';
import type { Result } from './result';

const mostNeighbours = 30; // listed for each type

// The node's bundles as the database counts them, each with the relationships that are drawn.
const relationshipsOf = ({ graph }: Result, id: string, counted: Bundle[]) => {
  const titleOf = (type: string, outgoing: boolean) => (outgoing ? `${type} →` : `← ${type}`);
  const found = new Map<string, { bundle?: Bundle; all: Relationship[] }>(
    counted.map((bundle) => [titleOf(bundle.type, bundle.outgoing), { bundle, all: [] }]),
  );
  for (const r of graph.drawn()) {
    for (const outgoing of [true, false]) {
      if ((outgoing ? r.startNodeElementId : r.endNodeElementId) !== id) continue;
      const key = titleOf(r.type, outgoing);
      if (!found.has(key)) found.set(key, { all: [] });
      found.get(key)!.all.push(r);
    }
  }
  return [...found].sort(([a], [b]) => a.localeCompare(b));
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
  result: Result;
  entity: Node | Relationship;
  kind: ComponentChildren;
  title: string;
  counts?: ComponentChildren;
  action?: ComponentChildren;
  children: ComponentChildren;
}

const Home = ({ name, source }: { name?: string; source: string }) =>
  name && name !== source ? <p class="note">In “{name}”</p> : null;

const Panel = ({ result, entity, kind, title, counts, action, children }: PanelProps) => (
  <aside class="details" aria-label="Details">
    <header>
      <span class="labels">{kind}</span>
      <IconButton icon="close" label="Close details" onClick={select(null)} />
    </header>
    <h2>{title}</h2>
    <Home name={homeOf(result.homes, entity.elementId)} source={result.source} />
    {counts}
    <Properties key={entity.elementId} result={result} entity={entity} />
    {children}
    <footer>
      {action}
      <Button icon="copy" onClick={() => copy(entity)}>
        Copy
      </Button>
    </footer>
  </aside>
);

const Counts = ({ relationships }: { relationships: ReturnType<typeof relationshipsOf> }) => (
  <ul class="bundles" aria-label="Relationships by type">
    {relationships.map(([type, { bundle, all }]) => (
      <li key={type}>
        <code>{type}</code>
        {bundle && bundle.count > all.length ? (
          <Button
            icon="plus"
            class="quiet"
            title={`Add ${Math.min(mostExpanded, bundle.count - all.length)} to the graph`}
            onClick={() => expandSelected(bundle)}
          >
            {number(all.length)} of {number(bundle.count)}
          </Button>
        ) : (
          <span>{number(all.length)}</span>
        )}
      </li>
    ))}
  </ul>
);

const NodeDetails = ({ result, node }: { result: Result; node: Node }) => {
  const counted = useLoaded(() => bundlesOf(result.homes, node.elementId), [result.homes]);
  const relationships = relationshipsOf(result, node.elementId, counted.value ?? []);
  const home = homeOf(result.homes, node.elementId);
  const isStored = !!home;
  const other = (r: Relationship) =>
    result.graph.nodes.get(r.startNodeElementId === node.elementId ? r.endNodeElementId : r.startNodeElementId)!;
  return (
    <Panel
      result={result}
      entity={node}
      kind={node.labels.map((label) => (
        <Label key={label} name={label} />
      ))}
      title={captionOf(node.labels, node.properties)}
      counts={relationships.length > 0 && <Counts relationships={relationships} />}
      action={
        <>
          {isStored && <PathButton result={result} node={node} />}
          {!isStored ? null : result.graph.expansions.has(node.elementId) ? (
            <Button title="Takes back what Expand has added" onClick={() => collapse(node.elementId)}>
              Collapse
            </Button>
          ) : (
            <Button title="Adds its neighbours to the graph" onClick={() => expandSelected()}>
              Expand
            </Button>
          )}
          <Button title="Takes it out of the picture, not out of the database" onClick={hideSelected}>
            Hide
          </Button>
        </>
      }
    >
      {home && isGranted('past', presentOf(home)) && (
        <Revisions database={presentOf(home)} elementId={ownId(node.elementId)} version={node.properties} />
      )}
      {counted.failure && <p class="note">Its relationships cannot be counted: {counted.failure.message}</p>}
      {relationships.map(
        ([type, { all }]) =>
          all.length > 0 && (
            <section key={type}>
              <h3>
                <code>{type}</code>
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
          ),
      )}
    </Panel>
  );
};

export const Details = ({ result }: { result: Result }) => {
  const { graph } = result;
  const node = graph.nodes.get(selected.value ?? '');
  if (node) return <NodeDetails key={node.elementId} result={result} node={node} />;
  const r = graph.drawn().find(({ elementId }) => elementId === selected.value);
  if (!r) return null;
  return (
    <Panel result={result} entity={r} kind="Relationship" title={r.type}>
      {Object.entries({ From: r.startNodeElementId, To: r.endNodeElementId }).map(([end, id]) => (
        <section key={end}>
          <h3>{end}</h3>
          <NodeLink node={graph.nodes.get(id)!} />
        </section>
      ))}
    </Panel>
  );
};
