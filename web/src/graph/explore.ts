// Adds neighbours, relationships and paths to the graph of a result, and hides nodes.
import { connections } from '../app/session';
import type { Parameters } from '../bolt/connections';
import type { Node, Path, Relationship } from '../bolt/values';
import { quoted } from '../cypher/tokens';
import { ownColumn } from '../performance/own';
import { result, setGraph, type Result } from '../query/run';
import { mostConnecting, type GraphData } from './data';

export const mostExpanded = 200; // the maximum number of relationships that one expansion adds
const timeout = 10_000; // ms

// The relationships of a node that have one type and one direction.
export interface Bundle {
  type: string;
  outgoing: boolean;
  count: number;
}

const ask = async (database: string, text: string, parameters: Parameters) =>
  (await connections().answer(database, text, parameters, undefined, 'READ', { timeout })).rows;

const among =
  'MATCH (a) WHERE elementId(a) IN $ids WITH collect(a) AS nodes ' +
  'UNWIND nodes AS a MATCH (a)-[r]->(b) WHERE b IN nodes RETURN r LIMIT $most';

const readConnecting = async (database: string, graph: GraphData) => {
  const ids = graph.allNodes().map((node) => node.elementId);
  const rows = await connections().ask(database, among, { ids, most: BigInt(mostConnecting) });
  graph.connecting = rows.map((row) => row.r as Relationship);
};

// Shows or hides all relationships among the nodes.
export const connect = async (on: boolean) => {
  const shown = result.value;
  if (!shown) return;
  const graph = shown.graph.copy();
  graph.connecting = null;
  try {
    if (on) await readConnecting(shown.source, graph);
  } finally {
    setGraph(shown, graph);
  }
};

// Applies a change to the latest graph, so that two overlapping steps both take effect. Returns the number of new
// nodes.
export const amend = async ({ rows, source }: Result, to: (graph: GraphData) => GraphData): Promise<number> => {
  for (let shown = result.value; shown?.rows === rows; shown = result.value) {
    const graph = to(shown.graph);
    const added = graph.nodes.size - shown.graph.nodes.size;
    if (graph.connecting && added) await readConnecting(source, graph);
    if (result.value !== shown) continue;
    setGraph(shown, graph);
    return added;
  }
  return 0;
};

const stepOf = ({ type, outgoing }: Omit<Bundle, 'count'>, name = ''): string =>
  outgoing ? `-[${name}:${quoted(type)}]->` : `<-[${name}:${quoted(type)}]-`;

// With a fixed type and direction, the server counts without reading the relationships.
export const bundlesOf = async (database: string, id: string): Promise<Bundle[]> => {
  const listOf = async (list: string) =>
    (await ask(database, `MATCH (a) WHERE elementId(a) = $id RETURN ${list} AS ${ownColumn}`, { id })).flatMap(
      (row) => row[ownColumn],
    );
  const types = (await listOf('apoc.node.relationship.types(a)')).map(String);
  const kinds = types.flatMap((type) => [true, false].map((outgoing) => ({ type, outgoing })));
  const counts = await listOf(`[${kinds.map((kind) => `COUNT { (a)${stepOf(kind)}() }`).join(', ')}]`);
  return kinds.map((kind, i) => ({ ...kind, count: Number(counts[i]) })).filter(({ count }) => count > 0);
};

// Adds a node's neighbours, and returns their number. For a bundle, each call adds the next page of relationships.
export const expand = async (id: string, bundle?: Bundle): Promise<number> => {
  const shown = result.value;
  if (!shown) return 0;
  const step = bundle ? stepOf(bundle, 'r') : '-[r]-';
  const known = shown.graph.drawn().flatMap((r) => (r.type === bundle?.type ? r.elementId : []));
  const rows = await ask(
    shown.source,
    `MATCH (n)${step}(m) WHERE elementId(n) = $id AND NOT elementId(r) IN $known RETURN r, m LIMIT ${mostExpanded}`,
    { id, known },
  );
  return amend(shown, (graph) => graph.expanded(id, rows.flatMap(Object.values)));
};

// Adds and highlights a path with the fewest relationships. Returns false if no path exists.
export const showPath = async (shown: Result, from: Node, to: Node, directed: boolean): Promise<boolean> => {
  const [row] = await ask(
    shown.source,
    'MATCH (a) WHERE elementId(a) = $from MATCH (b) WHERE elementId(b) = $to ' +
      `MATCH p = shortestPath((a)-[*]-${directed ? '>' : ''}(b)) RETURN p`,
    { from: from.elementId, to: to.elementId },
  );
  if (!row) return false;
  const steps = (row.p as Path).segments.flatMap(({ relationship, end }) => [relationship.elementId, end.elementId]);
  await amend(shown, (graph) => Object.assign(graph.including(row.p), { path: new Set([from.elementId, ...steps]) }));
  return true;
};

const change = (to: (graph: GraphData) => GraphData) => result.value && setGraph(result.value, to(result.value.graph));

export const collapse = (id: string) => change((graph) => graph.collapsed(id));
export const hide = (id: string) => change((graph) => graph.hiding([...graph.hidden.keys(), id]));
export const setLayout = (layout: string) => change((graph) => Object.assign(graph.copy(), { layout }));
export const clearPath = () => change((graph) => Object.assign(graph.copy(), { path: undefined }));
export const showHidden = () => change((graph) => graph.hiding([]));
