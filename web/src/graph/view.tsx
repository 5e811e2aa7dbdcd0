// The graph with its legend, zoom and keys: arrows go from node to node, Enter selects, E expands, X hides.
import { useEffect, useRef, useState } from 'preact/hooks';
import { theme } from '../app/theme';
import { readFailure } from '../bolt/errors';
import { captionOf } from '../query/cell';
import { distinguish } from '../schema/distinguish';
import { looks } from '../schema/look';
import { names, uniqueKeys } from '../schema/names';
import { IconButton } from '../ui/controls';
import { say, toast } from '../ui/overlay';
import { plural } from '../ui/text';
import type { Result } from '../query/result';
import type { GraphData } from './data';
import { collapse, connect, expand, hide, type Bundle, type Expansion } from './explore';
import { Legend } from './legend';
import type { GraphRenderer } from './renderer';
import { found, pathStart, selected } from './selection';
import { LayoutChoice, PathState } from './tools';

let renderer: GraphRenderer | null = null;
export const picture = () => renderer?.picture();

const reportOf = ({ nodes, relationships, isComplete }: Expansion, bundle?: Bundle): string => {
  if (!relationships) return bundle ? 'No further node' : 'All its neighbours are here already.';
  const added = `${nodes ? plural(nodes, 'node') : plural(relationships, 'relationship')} added`;
  return isComplete ? added : `${added}. It has more, which the counts in its details add.`;
};

export const expandSelected = async (bundle?: Bundle) => {
  if (!selected.value) return;
  try {
    const added = await expand(selected.value, bundle);
    if (added) toast(reportOf(added, bundle));
  } catch (error) {
    toast(readFailure(error).message);
  }
};

export const hideSelected = () => {
  hide(selected.value!);
  selected.value = null;
  document.querySelector<HTMLElement>('.stage')?.focus(); // the details are gone, and their button with them
  say('Hidden.');
};

const switchConnecting = (on: boolean) => connect(on).catch((error) => toast(readFailure(error).message));

const ways: Record<string, [number, number]> = {
  ArrowRight: [1, 0],
  ArrowLeft: [-1, 0],
  ArrowDown: [0, 1],
  ArrowUp: [0, -1],
};

const describe = (graph: GraphData, id: string) => {
  const node = graph.nodes.get(id)!;
  const degree = graph.drawn().filter((r) => r.startNodeElementId === id || r.endNodeElementId === id).length;
  return `${node.labels.join(', ')} ${captionOf(node.labels, node.properties)}, ${plural(degree, 'relationship')}`;
};

const onKey = (event: KeyboardEvent, graph: GraphData) => {
  if (event.ctrlKey || event.metaKey || event.altKey) return;
  const way = ways[event.key];
  const onNode = graph.nodes.has(selected.value ?? '');
  if (way) {
    const next = renderer?.next(selected.value, way);
    if (next) {
      selected.value = next;
      say(describe(graph, next));
    }
  } else if (event.key === 'e' && graph.expansions.has(selected.value ?? '')) collapse(selected.value!);
  else if (event.key === 'e' && onNode) void expandSelected();
  else if (event.key === 'x' && onNode) hideSelected();
  else if (event.key === 'Enter' && selected.value) document.querySelector<HTMLElement>('.details button')?.focus();
  else return;
  event.preventDefault();
  event.stopPropagation();
};

export const GraphView = ({ result }: { result: Result }) => {
  const host = useRef<HTMLDivElement>(null);
  const shown = useRef<unknown[][] | null>(null); // rows of the result that is drawn: expanding keeps them
  const [waiting, setWaiting] = useState(true);
  const [drawn, setDrawn] = useState<{ graph: GraphData; nodes: number } | null>(null);
  const [problem, setProblem] = useState('');
  const fail = (error: Error) => setProblem(`The graph cannot be drawn: ${error.message}`);
  const wasConnected = useRef(false);
  const lastLayout = useRef('');
  const { graph } = result;
  const connected = !!graph.connecting;
  // Bare nodes say little, so they start connected. Beside a returned path, further relationships would mislead.
  const bare = graph.connecting === undefined && !graph.relationships.size;
  useEffect(() => {
    if (bare) void switchConnecting(true);
  }, [graph, bare]);
  useEffect(() => {
    let mounted = true;
    const resized = new ResizeObserver(() => renderer?.resize());
    void import('./renderer')
      .then(({ GraphRenderer }) => {
        if (!mounted) return;
        renderer = new GraphRenderer(host.current!, {
          select: (id) => {
            selected.value = id;
          },
        });
        resized.observe(host.current!);
        setWaiting(false);
      })
      .catch(fail);
    return () => {
      mounted = false;
      resized.disconnect();
      renderer?.close();
      renderer = null;
    };
  }, []);
  useEffect(() => {
    if (waiting || !renderer || bare) return;
    const keep =
      shown.current === result.rows && wasConnected.current === connected && lastLayout.current === graph.layout;
    lastLayout.current = graph.layout;
    if (shown.current !== result.rows) pathStart.value = null;
    wasConnected.current = connected;
    shown.current = result.rows;
    if (!keep) selected.value = null;
    if (graph.nodes.has(found.value ?? '')) [selected.value, found.value] = [found.value, null];
    const nodes = graph.nodes.size;
    let current = true;
    setProblem('');
    distinguish(graph.allNodes(), names.peek().labels, uniqueKeys.peek());
    void renderer.show(graph, keep).then(() => {
      renderer?.select(selected.value);
      if (current) setDrawn({ graph, nodes });
    }, fail);
    return () => {
      current = false;
    };
  }, [waiting, graph, graph.nodes.size]);
  useEffect(() => renderer?.select(selected.value), [selected.value]);
  useEffect(() => renderer?.repaint(), [theme(), looks.value]);
  const label =
    `Graph of ${plural(graph.nodes.size, 'node')} and ${plural(graph.drawn().length, 'relationship')}. ` +
    'Arrow keys go from node to node, E adds the neighbours or takes them back, X hides a node.';
  return (
    <div class="graph">
      <div
        class="stage"
        ref={host}
        tabIndex={0}
        role="application"
        aria-roledescription="graph"
        aria-label={label}
        data-nodes={graph.nodes.size}
        data-drawn={(drawn?.graph === graph && drawn.nodes === graph.nodes.size) || undefined} // for tests
        onKeyDown={(event) => onKey(event, graph)}
      />
      <div class="graph-tools">
        <LayoutChoice graph={graph} />
        <label>
          <input
            type="checkbox"
            role="switch"
            checked={connected || bare}
            onChange={(event) => switchConnecting(event.currentTarget.checked)}
          />
          All relationships among these nodes
        </label>
        <PathState graph={graph} />
        {problem && (
          <p class="form-error" role="alert">
            {problem}
          </p>
        )}
      </div>
      <Legend graph={graph} />
      <div class="zoom">
        <IconButton icon="plus" label="Zoom in" onClick={() => renderer?.zoom(1.5)} />
        <IconButton icon="minus" label="Zoom out" onClick={() => renderer?.zoom(1 / 1.5)} />
        <IconButton icon="fit" label="Show all" onClick={() => renderer?.fit()} />
      </div>
    </div>
  );
};
