// Adds neighbours, relationships and paths to the graph of a result, and hides nodes.
import { connections } from '../app/session';
import type { Parameters } from '../bolt/connections';
import { forEachEntity, type Node, type Path, type Relationship } from '../bolt/values';
import { quoted } from '../cypher/tokens';
import { kept } from '../query/kept';
import type { Result } from '../query/result';
import { result, setGraph } from '../query/run';
import { mostConnecting, type GraphData } from './data';
import { besideEntity, homeOf, ownId, type Homes } from './homes';

export const mostExpanded = 200; // the maximum number of relationships that one expansion adds
const timeout = 10_000; // ms

// The relationships of a node that have one type and one direction.
export interface Bundle {
  type: string;
  outgoing: boolean;
  count: number;
}

// Asks the graph that holds the node `id`, which is the parameter $id there. A virtual node has no neighbours.
const ask = async (homes: Homes, id: string, text: string, parameters: Parameters = {}) => {
  const home = homeOf(homes, id);
  if (!home) return [];
  const all = { ...parameters, id: ownId(id) };
  return besideEntity(id, (await connections().answer(home, text, all, undefined, 'READ', { timeout })).rows);
};

const among =
  'MATCH (a) WHERE elementId(a) IN $ids WITH collect(a) AS nodes ' +
  'UNWIND nodes AS a MATCH (a)-[r]->(b) WHERE b IN nodes RETURN r LIMIT $most';

const readConnecting = async (homes: Homes, graph: GraphData) => {
  const nodes = graph.allNodes().map((node) => node.elementId);
  const found: Relationship[] = [];
  for (const ids of Map.groupBy(nodes, (id) => homeOf(homes, id)).values()) {
    const most = BigInt(mostConnecting - found.length);
    for (const { r } of await ask(homes, ids[0], among, { ids: ids.map(ownId), most })) found.push(r as Relationship);
  }
  graph.connecting = found;
};

// Shows or hides all relationships among the nodes.
export const connect = async (on: boolean) => {
  const shown = result.value;
  if (!shown) return;
  const graph = shown.graph.copy();
  graph.connecting = null;
  try {
    if (on) await readConnecting(shown.homes, graph);
  } finally {
    setGraph(shown, graph);
  }
};

// Applies a change to the latest graph, so that two overlapping steps both take effect. Returns the number of new
// nodes.
export const amend = async ({ rows, homes }: Result, to: (graph: GraphData) => GraphData): Promise<number> => {
  for (let shown = result.value; shown?.rows === rows; shown = result.value) {
    const graph = to(shown.graph);
    const added = graph.nodes.size - shown.graph.nodes.size;
    if (graph.connecting && added) await readConnecting(homes, graph);
    if (result.value !== shown) continue;
    setGraph(shown, graph);
    return added;
  }
  return 0;
};

// Shows the new properties of an entity in the graph, and in the rows of all results that the page still has.
export const showEdit = async (shown: Result, entity: Node | Relationship) => {
  const isAffected = (each: Result) => homeOf(each.homes, entity.elementId) === homeOf(shown.homes, entity.elementId);
  for (const each of [shown, ...kept.value.flatMap(({ results }) => results)].filter(isAffected)) {
    forEachEntity(each.rows, (old) => {
      if (old.elementId !== entity.elementId) return;
      old.properties = entity.properties;
      each.edited = true;
    });
  }
  if (result.value?.rows === shown.rows) result.value.edited = true;
  await amend(shown, (graph) => graph.replacing(entity));
};

const stepOf = ({ type, outgoing }: Omit<Bundle, 'count'>, name = ''): string =>
  outgoing ? `-[${name}:${quoted(type)}]->` : `<-[${name}:${quoted(type)}]-`;

// With a fixed type and direction, the server counts without reading the relationships.
export const bundlesOf = async (homes: Homes, id: string): Promise<Bundle[]> => {
  const listOf = async (list: string) =>
    (await ask(homes, id, `MATCH (a) WHERE elementId(a) = $id RETURN ${list} AS list`)).flatMap((row) => row.list);
  const types = (await listOf('apoc.node.relationship.types(a)')).map(String);
  const kinds = types.flatMap((type) => [true, false].map((outgoing) => ({ type, outgoing })));
  const counts = await listOf(`[${kinds.map((kind) => `COUNT { (a)${stepOf(kind)}() }`).join(', ')}]`);
  return kinds.map((kind, i) => ({ ...kind, count: Number(counts[i]) })).filter(({ count }) => count > 0);
};

export interface Expansion {
  nodes: number;
  relationships: number;
  isComplete: boolean; // no further ones are left
}

// Adds the next page of a node's relationships that are not drawn yet, with their other ends.
export const expand = async (id: string, bundle?: Bundle): Promise<Expansion | undefined> => {
  const shown = result.value;
  if (!shown) return;
  const step = bundle ? stepOf(bundle, 'r') : '-[r]-';
  const endsOf = (r: Relationship) => [r.startNodeElementId, r.endNodeElementId];
  const known = shown.graph.drawn().filter((r) => endsOf(r).includes(id) && (!bundle || r.type === bundle.type));
  const rows = await ask(
    shown.homes,
    id,
    `MATCH (n)${step}(m) WHERE elementId(n) = $id AND NOT elementId(r) IN $known RETURN r, m LIMIT ${mostExpanded + 1}`,
    { known: known.map((r) => ownId(r.elementId)) },
  );
  const page = rows.slice(0, mostExpanded);
  const values = page.flatMap(Object.values);
  // The neighbours that are drawn belong to a whole expansion too, so that they stay when another node is collapsed.
  const drawn = bundle ? [] : known.flatMap((r) => [r, ...endsOf(r).map((end) => shown.graph.nodes.get(end))]);
  const nodes = await amend(shown, (graph) => graph.expanded(id, [...drawn, ...values]).replacing(values));
  return { nodes, relationships: page.length, isComplete: rows.length === page.length };
};

// Adds and highlights a path with the fewest relationships. Returns false if no path exists.
export const showPath = async (shown: Result, from: Node, to: Node, directed: boolean): Promise<boolean> => {
  if (homeOf(shown.homes, from.elementId) !== homeOf(shown.homes, to.elementId))
    throw new Error('The two nodes are from different databases or moments, so no path joins them.');
  const [row] = await ask(
    shown.homes,
    from.elementId,
    'MATCH (a) WHERE elementId(a) = $id MATCH (b) WHERE elementId(b) = $to ' +
      `MATCH p = shortestPath((a)-[*]-${directed ? '>' : ''}(b)) RETURN p`,
    { to: ownId(to.elementId) },
  );
  if (!row) return false;
  const steps = (row.p as Path).segments.flatMap(({ relationship, end }) => [relationship.elementId, end.elementId]);
  await amend(shown, (graph) =>
    Object.assign(graph.including(row.p).replacing(row.p), { path: new Set([from.elementId, ...steps]) }),
  );
  return true;
};

const change = (to: (graph: GraphData) => GraphData) => result.value && setGraph(result.value, to(result.value.graph));

export const collapse = (id: string) => change((graph) => graph.collapsed(id));
export const hide = (id: string) => change((graph) => graph.hiding([...graph.hidden.keys(), id]));
export const setLayout = (layout: string) => change((graph) => Object.assign(graph.copy(), { layout }));
export const clearPath = () => change((graph) => Object.assign(graph.copy(), { path: undefined }));
export const showHidden = () => change((graph) => graph.hiding([]));
