// One chart, with a line for each member and a vertical mark for each event.
import { useEffect, useRef, useState } from 'preact/hooks';
import uPlot from 'uplot';
import 'uplot/dist/uPlot.min.css';
import { theme } from '../app/theme';
import { capital, clock } from '../ui/text';
import { step, type Columns } from './activity';
import type { ClusterEvent } from './source';

interface Props {
  title: string;
  format: (value: number) => string;
  steps?: number[]; // the possible distances between the lines of the grid
  members: number[];
  columns: Columns;
  marks: ClusterEvent[];
}

const height = 130;
const token = (name: string) => getComputedStyle(document.documentElement).getPropertyValue(`--${name}`);
export const colourOf = (position: number): string => `data-${(position % 8) + 1}`;

const drawMarks = (plot: uPlot, marks: ClusterEvent[]) => {
  const { ctx, bbox } = plot;
  ctx.save();
  ctx.lineWidth = devicePixelRatio;
  for (const { at, kind } of marks) {
    const x = Math.round(plot.valToPos(at, 'x', true));
    if (x < bbox.left || x > bbox.left + bbox.width) continue;
    ctx.strokeStyle = token(kind === 'election' ? 'ink' : 'bad');
    ctx.setLineDash(kind === 'election' ? [4 * devicePixelRatio] : []);
    ctx.stroke(new Path2D(`M${x} ${bbox.top}v${bbox.height}`));
  }
  ctx.restore();
};

const optionsOf = ({ members, format, steps }: Props): uPlot.Options => {
  const axis = {
    stroke: token('ink-2'),
    font: `11px ${token('font')}`,
    grid: { stroke: token('line'), width: 1 },
    ticks: { show: false },
  };
  return {
    width: 200,
    height,
    ms: 1,
    legend: { show: false },
    cursor: { y: false, drag: { x: false }, sync: { key: 'activity' } },
    scales: { y: { range: (_plot, _least, most) => [0, most ? most * 1.1 : 1] } },
    axes: [
      {
        ...axis,
        size: 24,
        space: 70,
        values: (_plot, times) => times.map((at) => clock(at, times[1] - times[0] < 60_000)),
      },
      { ...axis, size: 62, space: 24, ...(steps && { incrs: steps }), values: (_plot, values) => values.map(format) },
    ],
    series: [{}, ...members.map((_, i) => ({ stroke: token(colourOf(i)), width: 1.5, points: { size: 3 } }))],
  };
};

export const Chart = (props: Props) => {
  const { title, format, members, columns, marks } = props;
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>(undefined);
  const shownMarks = useRef(marks);
  shownMarks.current = marks;
  const [pointed, setPointed] = useState<number | null>(null);
  useEffect(() => {
    const hooks: uPlot.Hooks.Arrays = {
      draw: [(self) => drawMarks(self, shownMarks.current)],
      setCursor: [(self) => setPointed(self.cursor.idx ?? null)],
    };
    const made = (plot.current = new uPlot({ ...optionsOf(props), hooks }, columns, box.current!));
    const observer = new ResizeObserver(([{ contentRect }]) => made.setSize({ width: contentRect.width, height }));
    observer.observe(box.current!);
    return () => {
      observer.disconnect();
      made.destroy();
    };
  }, [members.join(), theme()]);
  useEffect(() => plot.current?.setData(columns), [columns]);

  const [times, ...lines] = columns;
  // A member's newest sample may not have arrived yet.
  const values = lines
    .map((line) => (pointed === null ? line.slice(-3).findLast((value) => value !== null) : line[pointed]) ?? null)
    .map((value) => (value === null ? '–' : format(value)));
  const reach = Math.max(step, (times.length * step) / 100);
  const near = pointed === null ? [] : marks.filter(({ at }) => Math.abs(at - times[pointed]) <= reach);
  return (
    <figure class="chart">
      <figcaption>
        <b>{title}</b>
        {pointed !== null && clock(times[pointed], true)}
        {values.map((value, i) => (
          <span key={members[i]} class="line-key" style={{ '--key': `var(--${colourOf(i)})` }}>
            {value}
          </span>
        ))}
      </figcaption>
      <div
        ref={box}
        role="img"
        aria-label={`${title}: ${values.map((value, i) => `member ${members[i]} ${value}`).join(', ')}`}
        title={near.map(({ at, summary }) => `${clock(at, true)} ${capital(summary)}`).join('\n')}
      />
    </figure>
  );
};
