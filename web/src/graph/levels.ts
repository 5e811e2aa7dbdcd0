// The layout by levels: each node lies below its predecessors, and a tree has no crossings.
import type { Box, Line, Places } from './geometry';

const leastGap = 90; // px between two levels

interface Branch {
  box: Box;
  successors: Branch[];
  waiting: number; // predecessors that have no level yet
  level: number;
  parent?: Branch;
  childrenWidth: number;
  cursor: number; // the left edge of its next child
}

// A topological order. A cycle is entered at the node that was reached first.
const ordered = (all: Branch[]): Branch[] => {
  const order = new Set(all.filter((branch) => !branch.waiting));
  const reached = new Set<Branch>();
  const left = new Set(all);
  const enterCycle = () => order.add((reached.size ? reached : left).values().next().value!);
  if (!order.size && left.size) enterCycle();
  // The loop also visits the nodes that are appended during the loop.
  for (const branch of order) {
    left.delete(branch);
    reached.delete(branch);
    for (const next of branch.successors) {
      if (order.has(next)) continue;
      if (next.level <= branch.level) [next.level, next.parent] = [branch.level + 1, branch];
      (--next.waiting ? reached : order).add(next);
    }
    if (left.size && order.size + left.size === all.length) enterCycle();
  }
  return [...order];
};

export const byLevels = (boxes: Box[], lines: Line[], aspect: number): Places => {
  const branches = new Map<string, Branch>(
    boxes.map((box) => [box.id, { box, successors: [], waiting: 0, level: 0, childrenWidth: 0, cursor: 0 }]),
  );
  const links = lines.filter(({ from, to }) => from !== to);
  // The side with fewer roots is the top, so that REPORTS_TO and MANAGES give the same picture.
  const upwards = new Set(links.map(({ from }) => from)).size > new Set(links.map(({ to }) => to)).size;
  for (const { from, to } of links) {
    const lower = branches.get(upwards ? from : to)!;
    branches.get(upwards ? to : from)!.successors.push(lower);
    lower.waiting++;
  }
  const order = ordered([...branches.values()]);
  const roots = { childrenWidth: 0, cursor: 0 };
  const widthOf = (branch: Branch) => Math.max(branch.box.width + 12, branch.childrenWidth);
  for (const branch of order.toReversed()) (branch.parent ?? roots).childrenWidth += widthOf(branch);
  const gap = Math.max(leastGap, roots.childrenWidth / aspect / Math.max(1, ...order.map(({ level }) => level)));
  const places: Places = {};
  for (const branch of order) {
    const above = branch.parent ?? roots;
    const x = above.cursor + widthOf(branch) / 2;
    above.cursor += widthOf(branch);
    branch.cursor = x - branch.childrenWidth / 2;
    places[branch.box.id] = { x, y: branch.level * gap };
  }
  return places;
};
