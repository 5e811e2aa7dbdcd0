// The nodes and relationships of a result, found wherever a row has them: in lists, maps and paths too.
import { forEachEntity, isNode, isPath, isRelationship, type Node, type Relationship } from '../bolt/values';

export const mostNodes = 10_000; // more cannot be told apart on a screen
export const mostConnecting = 20_000;

export class GraphData {
  nodes = new Map<string, Node>(); // without the hidden ones
  hidden = new Map<string, Node>();
  relationships = new Map<string, Relationship>();
  left = 0; // nodes beyond mostNodes, not held
  connecting?: Relationship[] | null; // all among the nodes. null: switched off; undefined: nobody has chosen
  expansions = new Map<string, unknown[]>(); // the neighbours and relationships that were added for a node
  layout = 'forces'; // or 'levels', or a title of coordinatesOf()
  path?: Set<string>; // the nodes and relationships of a highlighted path, in its order
  onPaths = new Set<string>(); // those of the paths that the statement has returned
  private unexpanded?: GraphData;

  add(value: unknown) {
    if (value === null || typeof value !== 'object') return;
    if (Array.isArray(value)) value.forEach((inner) => this.add(inner));
    else if (isNode(value)) this.addNode(value);
    else if (isRelationship(value)) this.relationships.set(value.elementId, value);
    else if (isPath(value)) this.addPath(value);
    else if (Object.getPrototypeOf(value) === Object.prototype)
      Object.values(value).forEach((inner) => this.add(inner));
  }

  private addPath(path: { start: Node; segments: { relationship: Relationship; end: Node }[] }) {
    this.addNode(path.start);
    this.onPaths.add(path.start.elementId);
    for (const step of path.segments) {
      this.onPaths.add(step.relationship.elementId).add(step.end.elementId);
      this.relationships.set(step.relationship.elementId, step.relationship);
      this.addNode(step.end);
    }
  }

  private addNode(node: Node) {
    this.hidden.delete(node.elementId);
    if (this.nodes.has(node.elementId)) return;
    if (this.nodes.size >= mostNodes) this.left++;
    else this.nodes.set(node.elementId, node);
  }

  // Relationships that can be drawn: both ends are here.
  drawn(): Relationship[] {
    const more = (this.connecting ?? []).filter((r) => !this.relationships.has(r.elementId));
    return [...this.relationships.values(), ...more].filter(
      (r) => this.nodes.has(r.startNodeElementId) && this.nodes.has(r.endNodeElementId),
    );
  }

  copy(): GraphData {
    const copy = new GraphData();
    copy.nodes = new Map(this.nodes);
    copy.relationships = new Map(this.relationships);
    copy.left = this.left;
    copy.layout = this.layout;
    copy.path = this.path;
    copy.onPaths = new Set(this.onPaths);
    copy.connecting = this.connecting;
    copy.hidden = new Map(this.hidden);
    copy.expansions = new Map(this.expansions);
    copy.unexpanded = this.unexpanded;
    return copy;
  }

  isEmpty(): boolean {
    return !this.nodes.size && !this.hidden.size;
  }

  allNodes(): Node[] {
    return [...this.nodes.values(), ...this.hidden.values()];
  }

  // A copy in which these nodes are hidden, and no others.
  hiding(ids: Iterable<string>): GraphData {
    const copy = this.copy();
    const unwanted = new Set(ids);
    [copy.nodes, copy.hidden] = [new Map(), new Map()];
    for (const node of this.allNodes())
      (unwanted.has(node.elementId) ? copy.hidden : copy.nodes).set(node.elementId, node);
    return copy;
  }

  // A copy with further nodes or paths, which no collapse takes back.
  including(value: unknown): GraphData {
    const copy = this.copy();
    copy.add(value);
    copy.unexpanded = this.unexpanded?.including(value);
    return copy;
  }

  // A copy in which the nodes and relationships of the value replace their older states.
  replacing(value: unknown): GraphData {
    const copy = this.copy();
    const fresh = new Map<string, unknown>();
    forEachEntity(value, (entity) => fresh.set(entity.elementId, entity));
    const newer = <T>(old: T): T => (fresh.get((old as Node).elementId) as T) ?? old;
    for (const all of [copy.nodes, copy.hidden, copy.relationships] as Map<string, unknown>[])
      for (const [id, entity] of fresh) if (all.has(id)) all.set(id, entity);
    for (const [id, values] of this.expansions) copy.expansions.set(id, values.map(newer));
    copy.connecting &&= copy.connecting.map(newer);
    copy.unexpanded = this.unexpanded?.replacing(value);
    return copy;
  }

  // A copy with a node's neighbours, also those that were hidden.
  expanded(id: string, values: unknown[]): GraphData {
    const copy = this.copy();
    copy.add(values);
    copy.path = undefined;
    const size = (graph: GraphData) => graph.nodes.size + graph.hidden.size + graph.relationships.size;
    if (size(copy) === size(this)) return copy; // there is nothing to collapse
    copy.unexpanded ??= this;
    copy.expansions.set(id, [...(this.expansions.get(id) ?? []), ...values]);
    return copy;
  }

  // A copy without what was added for the node, and for those nodes in turn. What another expansion has too stays.
  collapsed(id: string): GraphData {
    const copy = (this.unexpanded ?? this).hiding([]);
    copy.unexpanded = this.unexpanded;
    copy.connecting = this.connecting;
    copy.layout = this.layout;
    copy.path = undefined;
    // The iteration also reaches the nodes that it adds.
    for (const node of copy.nodes.keys()) {
      const values = node !== id && this.expansions.get(node);
      if (!values) continue;
      copy.add(values);
      copy.expansions.set(node, values);
    }
    return copy.hiding(this.hidden.keys());
  }
}
