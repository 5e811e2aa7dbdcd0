// The nodes and relationships of a result, found wherever a row has them: in lists, maps and paths too.
import { isNode, isPath, isRelationship, type Node, type Relationship } from '../bolt/values';

export const mostNodes = 10_000; // more cannot be told apart on a screen
export const mostConnecting = 20_000;

export class GraphData {
  nodes = new Map<string, Node>();
  relationships = new Map<string, Relationship>();
  left = 0; // nodes beyond mostNodes, not held
  connecting?: Relationship[] | null; // all among the nodes. null: switched off; undefined: nobody has chosen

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
    for (const step of path.segments) {
      this.relationships.set(step.relationship.elementId, step.relationship);
      this.addNode(step.end);
    }
  }

  private addNode(node: Node) {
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
    copy.connecting = this.connecting;
    return copy;
  }
}
