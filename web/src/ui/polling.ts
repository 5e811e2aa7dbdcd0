import { useEffect } from 'preact/hooks';

// Calls `refresh` repeatedly while the component is shown and the page is visible. `refresh` asks through
// `Connections.poll`, and must not reject. Its argument tells whether an answer is still wanted.
export const usePolling = (
  refresh: (wanted: () => boolean) => Promise<void>,
  pauseMs: number,
  inputs: unknown[],
): void =>
  useEffect(() => {
    let ended = false;
    let timer = 0;
    const look = async () => {
      if (!document.hidden) await refresh(() => !ended);
      if (!ended) timer = window.setTimeout(look, pauseMs);
    };
    void look();
    return () => {
      ended = true;
      clearTimeout(timer);
    };
  }, inputs);
