// Graphs of typical shapes, as pairs of node numbers. The same arguments give the same graph.
type Pairs = [number, number][];

const dice = (seed: number) => (sides: number) => (seed = (seed * 48271) % 2147483647) % sides;
const times = <T>(count: number, make: (i: number) => T) => Array.from({ length: count }, (_, i) => make(i));

export const filmsAmong = (nodes: number) => Math.round(nodes / 4.5);

export const shapes = {
  // As in the movie graph, the first nodes are films. Most people appear in one film, and a few appear in many films.
  films: (nodes: number): Pairs => {
    const roll = dice(7);
    const films = filmsAmong(nodes);
    return times(nodes - films, (i) => i).flatMap((i) =>
      times(i % 19 === 0 ? 8 : i % 3 === 0 ? 3 : 1, (nth): Pairs[0] => [
        films + i,
        (i + (nth && roll(i % 19 ? 4 : films))) % films,
      ]),
    );
  },
  dense: (nodes: number): Pairs => {
    const roll = dice(11);
    return times(nodes * 10, () => [roll(nodes), roll(1 + roll(nodes))]);
  },
  star: (nodes: number): Pairs => times(nodes - 1, (i) => [0, i + 1]),
  chain: (nodes: number): Pairs => times(nodes - 1, (i) => [i, i + 1]),
  unconnected: (): Pairs => [],
};
