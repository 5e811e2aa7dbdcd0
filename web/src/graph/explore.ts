// Adds to the graph of a result what its statement did not return, and takes out what is in the way.
import { connections } from '../app/session';
import type { Relationship } from '../bolt/values';
import { result, setGraph } from '../query/run';
import { mostConnecting, type GraphData } from './data';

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

// Adds a node's neighbours, and gives their number.
export const expand = async (id: string): Promise<number> => {
  const shown = result.value;
  if (!shown) return 0;
  const rows = await connections().ask(
    shown.source,
    'MATCH (n)-[r]-(m) WHERE elementId(n) = $id RETURN r, m LIMIT 200',
    { id },
  );
  const graph = shown.graph.expanded(id, rows);
  if (graph.connecting) await readConnecting(shown.source, graph);
  setGraph(shown, graph);
  return graph.nodes.size - shown.graph.nodes.size;
};

const change = (to: (graph: GraphData) => GraphData) => result.value && setGraph(result.value, to(result.value.graph));

export const collapse = (id: string) => change((graph) => graph.collapsed(id));
export const hide = (id: string) => change((graph) => graph.hiding([...graph.hidden.keys(), id]));
export const showHidden = () => change((graph) => graph.hiding([]));
