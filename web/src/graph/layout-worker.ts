import { layout, type Box, type Line, type Places } from './layout';

export interface Look {
  places: Places;
  last: boolean;
}
const often = 500; // ms between displayed frames

addEventListener('message', ({ data }: MessageEvent<{ boxes: Box[]; lines: Line[]; aspect: number }>) => {
  let places: Places = {};
  let shown = 0;
  for (places of layout(data.boxes, data.lines, data.aspect)) {
    if (performance.now() - shown < often) continue;
    shown = performance.now();
    postMessage({ places, last: false } satisfies Look);
  }
  postMessage({ places, last: true } satisfies Look);
});
