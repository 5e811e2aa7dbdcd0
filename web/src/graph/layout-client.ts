// One web worker lays out all graphs. The worker starts with the page, because the member that serves its script may
// die later.
import type { Places } from './geometry';
import type { Look, Request } from './layout-worker';

const worker = new Worker(new URL('./layout-worker.ts', import.meta.url), { type: 'module' });
const failure = new Error('The layout has failed. Reload the page.');
let newest = 0;
let loadFailed = false;
worker.addEventListener('error', (event) => (loadFailed ||= !(event instanceof ErrorEvent)));

export const cancelLayout = (): void => worker.postMessage({ id: ++newest } satisfies Request);

// Reports successively better positions, and resolves with the last ones. A cancelled layout never settles.
export const layOutByForces = (graph: Request['graph'], take: (places: Places) => void): Promise<void> =>
  new Promise((resolve, reject) => {
    if (loadFailed) return reject(failure);
    worker.onmessage = ({ data }: MessageEvent<Look>) => {
      if (data.id !== newest) return;
      take(data.places);
      if (data.last) resolve();
    };
    worker.onerror = () => reject(failure);
    worker.postMessage({ id: ++newest, graph } satisfies Request);
  });
