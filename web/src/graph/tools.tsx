// The controls above the graph, and the two steps to a shortest path.
import { useMemo } from 'preact/hooks';
import { readFailure } from '../bolt/errors';
import type { Node } from '../bolt/values';
import { captionOf } from '../query/cell';
import type { Result } from '../query/result';
import { Button } from '../ui/controls';
import { toast } from '../ui/overlay';
import { plural } from '../ui/text';
import { coordinatesOf } from './coordinates';
import type { GraphData } from './data';
import { clearPath, setLayout, showPath } from './explore';
import { pathStart, selected } from './selection';

export const LayoutChoice = ({ graph }: { graph: GraphData }) => {
  const nodes = [...graph.nodes.values()];
  const ways = useMemo(() => coordinatesOf(nodes), [graph]);
  const layouts = ['forces', 'levels', ...ways.keys()];
  const locate = ways.get(graph.layout);
  const lost = locate ? nodes.filter((node) => !locate(node)).length : 0;
  return (
    <label>
      Layout by
      <select
        value={layouts.includes(graph.layout) ? graph.layout : 'forces'}
        onChange={(event) => setLayout(event.currentTarget.value)}
      >
        {layouts.map((layout) => (
          <option key={layout} value={layout}>
            {layout}
          </option>
        ))}
      </select>
      {lost > 0 && `At the bottom: ${plural(lost, 'node')} without coordinates`}
    </label>
  );
};

export const PathState = ({ graph }: { graph: GraphData }) => {
  const start = pathStart.value;
  if (start)
    return (
      <p class="path" role="status">
        Path from {captionOf(start.node.labels, start.node.properties)}: click or find its other end.
        <label>
          <input
            type="checkbox"
            checked={start.directed}
            onChange={() => (pathStart.value = { ...start, directed: !start.directed })}
          />
          Only along the arrows
        </label>
        <Button class="quiet" onClick={() => (pathStart.value = null)}>
          Cancel
        </Button>
      </p>
    );
  if (!graph.path) return null;
  return (
    <p class="path" role="status">
      The shortest path has {plural((graph.path.size - 1) / 2, 'relationship')}.
      <Button class="quiet" onClick={clearPath}>
        Clear
      </Button>
    </p>
  );
};

export const PathButton = ({ result, node }: { result: Result; node: Node }) => {
  const start = pathStart.value;
  if (!start || start.node.elementId === node.elementId)
    return (
      <Button class="whole" onClick={() => (pathStart.value = { node, directed: false })}>
        Shortest path from here
      </Button>
    );
  const show = async () => {
    if (!(await showPath(result, start.node, node, start.directed))) return toast('No path joins the two nodes.');
    pathStart.value = selected.value = null;
  };
  return (
    <Button class="primary whole" onClick={() => show().catch((error) => toast(readFailure(error).message))}>
      Shortest path to here
    </Button>
  );
};
