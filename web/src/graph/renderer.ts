// The graph on a canvas, by sigma.
import Graph from 'graphology';
import Sigma from 'sigma';
import { extremityArrow, pathCurved, pathLine } from 'sigma/rendering';
import type { EdgeDisplayData, NodeDisplayData } from 'sigma/types';
import type { Relationship } from '../bolt/values';
import { captionOf } from '../query/cell';
import { lookOf } from '../schema/look';
import { bendsOf } from './bends';
import { Captions, captionWidth, type Caption } from './captions';
import { fade, readPalette, type Palette } from './colours';
import { byCoordinates, coordinatesOf } from './coordinates';
import { withCorridor } from './corridor';
import type { GraphData } from './data';
import { frameOf, nodeScale, roomIn, zoomOf, type Disc, type Frame, type Size } from './frame';
import type { Box, Line, Places, Point } from './geometry';
import { carefulNodes, grow } from './layout';
import { cancelLayout, layOutByForces } from './layout-client';
import { byLevels } from './levels';
import { curve, distanceTo, drawAlong, drawArrow, loop } from './shapes';
import { relationshipStylesOf, stylesOf } from './styles';

const captionSize = 12;
const mostCaptioned = 100; // relationships; among more, only those of the selection show their type
const mostSpared = 1000; // nodes; among more, a caption may cover some
const reach = 6; // px between the pointer and a relationship that it hits
const mostHovered = 2000; // relationships that are searched on every move of the pointer
const captionCell = 70; // px; among more than mostSpared nodes, each such square has at most one caption
const leastCaptioned = 4; // px, the radius that a node needs there for a caption
const mostStressed = 200; // nodes and relationships of a result's paths. If there are more, none of them stands out.
const leastPathScale = 0.8; // of the nodes of a highlighted path, however small the others are

// A node on the screen.
interface Shown extends Disc {
  id: string;
  label: string;
}

interface Events {
  select: (id: string | null) => void;
}

const linesOf = (relationships: Relationship[]): Line[] =>
  relationships.map((r) => ({ from: r.startNodeElementId, to: r.endNodeElementId }));

export class GraphRenderer {
  private graph = new Graph({ multi: true });
  private sigma: Sigma;
  private palette: Palette = readPalette();
  private places: Places = {};
  private frame: Frame = { x: [0, 1], y: [0, 1] }; // what the view shows before the user moves or zooms it
  private focus?: Set<string>; // the nodes that the frame has to contain, if not all
  private scale = 1; // of nodes
  private data: GraphData | null = null; // what is drawn
  private loops: string[] = [];
  private selected: string | null = null; // a node or a relationship
  private hovered: string | null = null; // a node
  private leastScale = 0; // where the data dictates the places, two close nodes must not shrink all others
  private readonly container: HTMLElement;
  private readonly overlay: CanvasRenderingContext2D; // captions, rings and loops, above sigma's canvas

  constructor(container: HTMLElement, events: Events) {
    this.container = container;
    const curved = { ...pathCurved(), spread: undefined }; // sigma would replace the curvature of parallel relationships
    this.sigma = new Sigma(this.graph, container, {
      primitives: {
        edges: {
          paths: [pathLine(), curved],
          extremities: [extremityArrow({ lengthRatio: 8, widthRatio: 6.5 })],
          defaultHead: 'arrow',
        },
      },
      styles: {
        nodes: { x: { attribute: 'x' }, y: { attribute: 'y' }, cursor: 'pointer' },
        edges: {
          path: { attribute: 'path', defaultValue: 'straight' },
          visibility: { attribute: 'visibility', defaultValue: 'visible' },
        },
      },
      nodeReducer: (id, _look, attributes) => this.node(id, attributes),
      edgeReducer: (id, _look, attributes) => this.edge(id, attributes),
      settings: {
        allowInvalidContainer: true,
        itemSizesReference: 'screen',
        renderLabels: false,
        minCameraRatio: 0.02,
        maxCameraRatio: 8,
        minEdgeThickness: 1.35, // arrowheads grow with it
        stagePadding: 0,
        zoomToSizeRatioFunction: (ratio) => Math.max(ratio, Math.sqrt(ratio)), // nodes never grow faster than their gaps
      },
    });
    this.overlay = this.sigma.createCanvas('overlay', { afterLayer: 'stage', style: { inset: '0' } }).getContext('2d')!;
    this.sigma.resize(true); // gives the new layer its size
    this.sigma.on('afterRender', () => this.drawOverlay());
    this.sigma.on('clickNode', ({ node }) => events.select(node));
    this.sigma.on('clickStage', ({ event }) => events.select(this.relationshipAt(event)));
    const hover = (node: string | null) => {
      this.hovered = node;
      this.sigma.scheduleRender();
    };
    this.sigma.on('enterNode', ({ node }) => hover(node));
    this.sigma.on('leaveNode', () => hover(null));
    this.sigma.getMouseCaptor().on('mousemove', (event) => {
      const hit = this.hovered || (this.graph.size <= mostHovered && this.relationshipAt(event));
      container.style.cursor = hit ? 'pointer' : '';
    });
    // The wheel scrolls the page's parts everywhere else: here it zooms, as on a map.
  }

  private courseOf(id: string): Point[] {
    const [from, to] = this.graph.extremities(id).map((end) => this.sigma.getNodeDisplayData(end)!);
    const { curvature = 0, nth } = this.graph.getEdgeAttributes(id);
    const start = this.sigma.framedGraphToViewport(from);
    if (this.graph.isSelfLoop(id)) return loop(start, this.sigma.scaleSize(from.size), nth);
    return curve(start, this.sigma.framedGraphToViewport(to), curvature);
  }

  private relationshipAt(point: Point): string | null {
    let best: string | null = null;
    let least = reach;
    this.graph.forEachEdge((id) => {
      const distance = distanceTo(this.courseOf(id), point);
      if (distance < least) [least, best] = [distance, id];
    });
    return best;
  }

  // Loops and types. A type is left out where it would cover a node or a caption.
  private drawRelationships(captions: Captions) {
    const { graph, selected, sigma, overlay: context } = this;
    for (const id of this.loops) {
      const look = sigma.getEdgeDisplayData(id);
      if (look) drawArrow(context, this.courseOf(id), sigma.scaleSize(look.size), look.color);
    }
    context.font = `10px ${this.palette.font}`;
    context.fillStyle = this.palette.quiet;
    let named = graph.size <= mostCaptioned ? graph.edges() : this.fewInView();
    if (this.data?.path) named = [...this.data.path];
    if (selected) named = graph.hasNode(selected) ? graph.edges(selected) : [selected];
    const taken: Point[] = [];
    const isFree = (p: Point) => taken.every(({ x, y }) => Math.hypot(x - p.x, y - p.y) >= 10) && captions.isFree(p);
    const captionedStars = new Set<string>();
    for (const id of named.slice(0, mostCaptioned)) {
      if (!graph.hasEdge(id) || !sigma.getEdgeDisplayData(id)) continue;
      const centre = this.data?.path?.has(id) ? null : this.centreOfStar(id);
      if (centre && captionedStars.has(centre)) continue;
      const covered = drawAlong(context, this.courseOf(id), graph.getEdgeAttribute(id, 'name'), isFree);
      if (centre && covered.length) captionedStars.add(centre);
      taken.push(...covered);
    }
  }

  // The busier end of a relationship, if all relationships there have the same caption. One caption serves them all.
  private centreOfStar(id: string): string | null {
    const { graph } = this;
    const [from, to] = graph.extremities(id);
    const centre = graph.degree(from) >= graph.degree(to) ? from : to;
    const caption = graph.getEdgeAttribute(id, 'name');
    const branches = graph.degree(centre) > 2; // two relationships are a link of a chain
    return branches && graph.everyEdge(centre, (_id, { name }) => name === caption) ? centre : null;
  }

  // The relationships in the view, once the user has zoomed in so far that all of them can have captions.
  private fewInView(): string[] {
    const { graph, sigma } = this;
    if (graph.size > mostHovered) return [];
    const { width, height } = sigma.getDimensions();
    const inView = (node: string) => {
      const { x, y } = sigma.graphToViewport(graph.getNodeAttributes(node) as Point);
      return x >= 0 && x <= width && y >= 0 && y <= height;
    };
    const seen = graph.filterEdges((_id, _attributes, from, to) => inView(from) || inView(to));
    return seen.length <= mostCaptioned ? seen : [];
  }

  private isNearSelection(node: string): boolean {
    const { graph, selected } = this;
    if (!selected) return this.data?.path?.has(node) ?? true;
    if (node === selected) return true;
    if (graph.hasEdge(selected)) return graph.hasExtremity(selected, node);
    return !graph.hasNode(selected) || graph.areNeighbors(node, selected);
  }

  // What lies on a path gets its caption first, and a course that avoids other nodes.
  private isOnPath(id: string): boolean {
    const { path, onPaths } = this.data ?? {};
    return path ? path.has(id) : !!onPaths && onPaths.size <= mostStressed && onPaths.has(id);
  }

  private onScreen(id: string): Shown {
    const { sigma } = this;
    const node = sigma.getNodeDisplayData(id)!;
    const label = this.graph.getNodeAttribute(id, 'label');
    return { id, label, ...sigma.framedGraphToViewport(node), radius: sigma.scaleSize(node.size) };
  }

  // Of too many nodes for a caption each, the largest in each cell of the view.
  private largestPerCell(nodes: Shown[]): Shown[] {
    const { width, height } = this.sigma.getDimensions();
    const cells = new Map<string, Shown>();
    for (const node of nodes) {
      const { x, y, radius } = node;
      if (radius < leastCaptioned || x < 0 || x > width || y < 0 || y > height) continue;
      const cell = `${Math.floor(x / captionCell)} ${Math.floor(y / captionCell)}`;
      if (radius > (cells.get(cell)?.radius ?? 0)) cells.set(cell, node);
    }
    return [...cells.values()];
  }

  // The selected node and the node under the pointer always have their captions. So do those of a highlighted path.
  // Among the others, the nodes of paths choose first, and then larger nodes before smaller ones.
  private drawOverlay() {
    const { graph, sigma, overlay, selected, hovered } = this;
    const view = sigma.getDimensions();
    const { width, height } = sigma.getStageCanvas();
    if (overlay.canvas.width !== width || overlay.canvas.height !== height)
      Object.assign(overlay.canvas, { width, height });
    overlay.setTransform(width / view.width, 0, 0, height / view.height, 0, 0);
    overlay.clearRect(0, 0, view.width, view.height);

    const nodes = graph.mapNodes((id) => this.onScreen(id));
    const few = nodes.length <= mostSpared;
    const captions = new Captions(view, few ? nodes : []);
    const ringed = nodes.filter(({ id }) => id === selected || id === hovered);
    for (const node of ringed) if (node.id === selected) captions.force(node.id, node, node.label);
    const onPath = nodes.filter(({ id }) => this.isOnPath(id));
    const others = (few ? nodes : this.largestPerCell(nodes)).filter(({ id }) => !this.isOnPath(id));
    const claims = [...onPath, ...others.toSorted((a, b) => b.radius - a.radius)].map((node) => {
      const { id, label } = node;
      return {
        node,
        caption: this.data?.path?.has(id) ? captions.force(id, node, label) : captions.claim(id, node, label),
      };
    });
    this.drawRelationships(captions);
    for (const { node, caption } of claims)
      if (caption && !ringed.includes(node)) this.drawCaption(node, caption, captions, false);
    for (const node of ringed) this.drawCaption(node, captions.force(node.id, node, node.label), captions, true);
  }

  private drawCaption(node: Shown, caption: Caption, captions: Captions, ring: boolean) {
    const { palette, overlay: context } = this;
    if (ring) {
      context.beginPath();
      context.arc(node.x, node.y, node.radius + 4, 0, 2 * Math.PI);
      context.lineWidth = 2.5;
      context.strokeStyle = node.id === this.selected ? palette.accent : palette.line;
      context.stroke();
    }
    context.font = `${ring ? 700 : 500} ${captionSize}px ${palette.font}`;
    context.textAlign = 'center';
    context.lineJoin = 'round';
    context.lineWidth = 3.5;
    context.strokeStyle = palette.ground;
    const baseline = caption.y + captionSize / 3;
    // The font may be wider than the estimate by which the caption was placed.
    const half = context.measureText(caption.text).width / 2;
    const { x } = captions.withinView({ ...caption, half }, node);
    context.strokeText(caption.text, x, baseline);
    context.fillStyle = this.isNearSelection(node.id) ? palette.ink : fade(palette.ink, palette.ground, 0.45);
    context.fillText(caption.text, x, baseline);
    context.textAlign = 'start';
  }

  private node(id: string, data: Record<string, unknown>): Partial<NodeDisplayData> {
    const colour = data.colour as string;
    const near = this.isNearSelection(id);
    return {
      size: (data.radius as number) * (this.data?.path?.has(id) ? Math.max(leastPathScale, this.scale) : this.scale),
      color: near ? colour : fade(colour, this.palette.ground),
      zIndex: id === this.selected ? 2 : near ? 1 : 0,
    };
  }

  private edge(id: string, data: Record<string, unknown>): Partial<EdgeDisplayData> {
    const { palette, selected } = this;
    const path = this.data?.path;
    const near = selected ? id === selected || this.graph.hasExtremity(id, selected) : path?.has(id);
    const own = data.colour as string;
    const plain = own ? 1 : this.graph.size > 1000 ? 0.5 : 0.8; // many relationships overlap
    const color = near ? own || palette.ink : fade(own || palette.line, palette.ground, selected || path ? 0.3 : plain);
    return {
      color: id === selected ? palette.accent : color,
      size: (near ? 2 : own ? 1.8 : 0.4 + 1.3 * this.scale) * (data.width as number),
      zIndex: near ? 1 : 0,
    };
  }

  // Shows a result. `keep`: it is the previous one with more or fewer nodes, which stay in place.
  async show(data: GraphData, keep: boolean): Promise<void> {
    this.palette = readPalette();
    const lines = linesOf(data.drawn());
    const hasNewPath = !!data.path && data.path !== this.data?.path;
    const boxes: Box[] = [...data.nodes.values()].map((n) => ({
      id: n.elementId,
      width: Math.max(36, captionWidth(captionOf(n.labels, n.properties)) + 8),
    }));
    cancelLayout();
    const room = roomIn(this.view());
    const aspect = room.width / room.height;
    const nodes = [...data.nodes.values()];
    const locate = coordinatesOf(nodes).get(data.layout);
    const fixed =
      data.layout === 'levels' ? byLevels(boxes, lines, aspect) : locate && byCoordinates(nodes, locate, room);
    this.leastScale = fixed ? Math.min(0.6, Math.max(0.15, 4 / Math.sqrt(nodes.length))) : 0;
    if (fixed) {
      const moved = !keep || hasNewPath || this.graph.order !== nodes.length;
      this.places = fixed;
      this.fill(data);
      return moved ? this.fit(false, data.path) : this.reframe();
    }
    // A new layout makes room for a path in a small graph. In a larger one it would not, so the path gets a corridor.
    const path = boxes.length > carefulNodes ? data.path : undefined;
    const steps = [...(path ?? [])].flatMap((id) => boxes.filter((box) => box.id === id));
    const withPath = (places: Places) => (steps.length ? withCorridor(places, steps, room) : places);
    if (keep && !(hasNewPath && boxes.length <= carefulNodes)) {
      this.places = grow(this.places, boxes, lines);
      if (hasNewPath) this.places = withPath(this.places);
      this.fill(data);
      const within = (value: number, [low, high]: [number, number]) => value > low && value < high;
      if (hasNewPath) this.fit(false, data.path);
      else if (this.nodes().every(({ x, y }) => within(x, this.frame.x) && within(y, this.frame.y))) this.rescale();
      else this.fit();
      return;
    }
    let first = true;
    await layOutByForces({ boxes, lines, aspect }, (found) => {
      const places = (this.places = withPath(found));
      if (first) this.fill(data);
      else this.graph.updateEachNodeAttributes((id, node) => ({ ...node, x: places[id].x, y: -places[id].y }));
      if (first) this.fit(false, path);
      else this.reframe(); // the camera stays where the user moved it
      first = false;
    });
  }

  private fill(data: GraphData) {
    const { graph } = this;
    this.data = data;
    this.loops = [];
    this.hovered = null;
    graph.clear();
    const degrees = new Map<string, number>();
    const drawn = data.drawn();
    for (const r of drawn) {
      for (const end of [r.startNodeElementId, r.endNodeElementId]) degrees.set(end, (degrees.get(end) ?? 0) + 1);
    }
    const styles = stylesOf(data.allNodes(), lookOf, this.palette);
    for (const node of data.nodes.values()) {
      const { x, y } = this.places[node.elementId];
      graph.addNode(node.elementId, {
        x,
        y: -y,
        radius: styles.radius(node, degrees.get(node.elementId) ?? 0),
        colour: styles.colour(node),
        label: captionOf(node.labels, node.properties),
      });
    }
    const lineStyles = relationshipStylesOf(drawn, lookOf, this.palette);
    const places = Object.fromEntries([...data.nodes.keys()].map((id) => [id, this.places[id]]));
    const bends = bendsOf(places, linesOf(drawn), (at) => this.isOnPath(drawn[at].elementId));
    const loopsAt = new Map<string, number>();
    for (const [at, r] of drawn.entries()) {
      const ends = [r.startNodeElementId, r.endNodeElementId];
      const bend = bends[at] ? { path: 'curved', curvature: bends[at] } : {};
      const isLoop = ends[0] === ends[1];
      const nth = loopsAt.get(ends[0]) ?? 0;
      if (isLoop) loopsAt.set(ends[0], nth + 1);
      if (isLoop) this.loops.push(r.elementId);
      const shape = isLoop ? { visibility: 'hidden', nth } : bend;
      graph.addEdgeWithKey(r.elementId, ends[0], ends[1], { ...lineStyles.of(r), ...shape });
    }
  }

  private view(): Size {
    return { width: this.container.clientWidth || 800, height: this.container.clientHeight || 480 };
  }

  private nodes(): Disc[] {
    return this.graph.mapNodes((id, { radius }) => ({ ...this.places[id], radius }));
  }

  private rescale() {
    this.scale = Math.max(this.leastScale, nodeScale(this.nodes(), zoomOf(this.frame, this.view()), this.view()));
    this.sigma.refresh();
  }

  private reframe() {
    if (!this.graph.order) return;
    const focused = this.graph.filterNodes((id) => this.focus?.has(id) ?? false).map((id) => this.places[id]);
    const { x, y } = (this.frame = frameOf(focused.length ? focused : this.nodes(), this.view()));
    this.sigma.setCustomBBox({ x, y: [-y[1], -y[0]] });
    this.rescale();
  }

  // Brings the nodes of `focus` into view, or else all nodes.
  fit(animated = true, focus?: Set<string>) {
    this.focus = focus;
    this.reframe();
    // Unlike setState, reset ends an animation that is under way, which would move the camera off again.
    void this.sigma.getCamera().reset(animated ? {} : { duration: 0 });
  }

  zoom(by: number) {
    void this.sigma.getCamera().zoomIn({ factor: by });
  }

  select(id: string | null) {
    this.selected = id !== null && (this.graph.hasNode(id) || this.graph.hasEdge(id)) ? id : null;
    this.sigma.refresh({ skipIndexation: false });
    if (this.selected && matchMedia('(max-width: 640px)').matches) this.centre(this.selected);
  }

  // On a phone the details cover the lower part: the node is centred in the upper part, at 100% zoom.
  private centre(id: string) {
    const at = this.sigma.getNodeDisplayData(id);
    const box = this.sigma.getCustomBBox();
    if (!at || !box) return;
    const { clientWidth: width, clientHeight: height } = this.container;
    const ratio = Math.min(1, width / (box.x[1] - box.x[0]));
    const before = this.sigma.getCamera().getState();
    const at0 = this.sigma.viewportToFramedGraph({ x: 0, y: 0 });
    const lower = this.sigma.viewportToFramedGraph({ x: 0, y: height * 0.3 });
    const shift = ((lower.y - at0.y) * ratio) / before.ratio;
    void this.sigma.getCamera().animate({ x: at.x, y: at.y + shift, ratio }, { duration: 200 });
  }

  repaint() {
    this.palette = readPalette();
    if (this.data) this.fill(this.data);
    this.rescale();
  }

  resize() {
    this.sigma.resize();
    this.reframe();
  }

  // The nearest node in a direction, for the arrow keys.
  next(from: string | null, way: [number, number]): string | null {
    const me = from ? this.places[from] : undefined;
    if (!me) return this.graph.nodes()[0] ?? null;
    let best: string | null = null;
    let least = Infinity;
    for (const id of this.graph.nodes()) {
      const place = this.places[id];
      const dx = place.x - me.x;
      const dy = place.y - me.y;
      const along = dx * way[0] + dy * way[1];
      const off = Math.abs(dx * way[1]) + Math.abs(dy * way[0]);
      if (along > 4 && along + off * 2 < least) [least, best] = [along + off * 2, id];
    }
    return best;
  }

  // The graph as it is on the screen.
  picture(): Promise<Blob> {
    this.sigma.refresh(); // WebGL's canvas can be read only right after it is drawn
    const layers = [this.sigma.getStageCanvas(), this.overlay.canvas];
    const canvas = document.createElement('canvas');
    canvas.width = layers[0].width;
    canvas.height = layers[0].height;
    const context = canvas.getContext('2d')!;
    context.fillStyle = this.palette.ground;
    context.fillRect(0, 0, canvas.width, canvas.height);
    for (const layer of layers) context.drawImage(layer, 0, 0, canvas.width, canvas.height);
    return new Promise((resolve, reject) =>
      canvas.toBlob((blob) => (blob ? resolve(blob) : reject(new Error('No picture'))), 'image/png'),
    );
  }

  close() {
    cancelLayout();
    this.sigma.kill();
  }
}
