import type { Box, Line, Places } from './geometry';
import { layout } from './layout';

export interface Request {
  id: number;
  graph?: { boxes: Box[]; lines: Line[]; aspect: number }; // without it, the request only cancels the one before
}
export interface Look {
  id: number;
  places: Places;
  last: boolean;
}
const often = 500; // ms between displayed frames
let newest = 0;

const answer = async ({ id, graph }: Request) => {
  newest = id;
  if (!graph) return;
  let places: Places = {};
  let shown = performance.now();
  for (places of layout(graph.boxes, graph.lines, graph.aspect)) {
    if (performance.now() - shown < often) continue;
    shown = performance.now();
    postMessage({ id, places, last: false } satisfies Look);
    await new Promise((resolve) => setTimeout(resolve)); // lets a newer request in
    if (newest !== id) return;
  }
  postMessage({ id, places, last: true } satisfies Look);
};

addEventListener('message', ({ data }: MessageEvent<Request>) => void answer(data).catch(reportError));
