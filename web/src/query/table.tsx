// The result as rows and columns. Only the visible part is in the DOM, so that a million rows scroll like ten.
import { useMemo } from 'preact/hooks';
import { isNode, isPath, isRelationship } from '../bolt/values';
import { useVirtualRows } from '../ui/virtual';
import { Cell, cellText, entityText, showWhole } from './cell';
import type { Result } from './result';

const rowHeight = 32;
const letter = 7.6; // px
const padding = 24; // px

// In px. The system's font may be wider than the estimate, so plain text is measured too.
const width = (value: unknown, ruler: CanvasRenderingContext2D): number => {
  if (isNode(value) || isRelationship(value)) return (entityText(value).length + 3) * letter;
  if (isPath(value)) return (value.length + 1) * 16 * letter;
  const text = cellText(value).slice(0, 100);
  return Math.max(text.length * letter, ruler.measureText(text).width);
};

// Based on the first and last rows: columns must not jump during scrolling.
const widths = ({ columns, rows }: Result): number[] => {
  const ruler = document.createElement('canvas').getContext('2d')!;
  const { fontSize, fontFamily } = getComputedStyle(document.body);
  ruler.font = `${fontSize} ${fontFamily}`;
  const some = [...rows.slice(0, 100), ...rows.slice(-100)];
  return columns.map((name, i) => {
    const widest = some.reduce((most, row) => Math.max(most, width(row[i], ruler)), width(name, ruler));
    return Math.round(Math.min(420, Math.max(64, widest + padding)));
  });
};

// A click that ends a selection of text opens nothing.
const open = (column: string, value: unknown) => getSelection()?.isCollapsed !== false && showWhole(column, value);

export const Table = ({ result, count }: { result: Result; count: number }) => {
  const { scroller, items, height } = useVirtualRows({ count, estimate: () => rowHeight });
  const enough = Math.min(count, 100);
  const sizes = useMemo(() => widths(result), [result.rows, enough, result.ms]);
  const numbers = useMemo(
    () => result.columns.map((_, i) => /bigint|number/.test(typeof result.rows[0]?.[i])),
    [result.rows, enough > 0],
  );
  const first = Math.max(40, String(count).length * 8 + 16);
  const style = {
    '--columns': [`${first}px`, ...sizes.slice(0, -1).map((size) => `${size}px`), '1fr'].join(' '),
    '--width': `${sizes.reduce((sum, size) => sum + size, first)}px`,
  };
  return (
    <div
      class="scroll rows"
      style={style}
      ref={scroller}
      tabIndex={0}
      role="table"
      aria-label="Rows"
      aria-rowcount={count + 1}
      aria-colcount={result.columns.length + 1}
    >
      <div class="tr head" role="row" aria-rowindex={1}>
        <span class="n" role="columnheader">
          <span class="sr">Row</span>
        </span>
        {result.columns.map((name, i) => (
          <span key={i} role="columnheader" class={numbers[i] ? 'num' : ''} title={name}>
            {name}
          </span>
        ))}
      </div>
      <div role="rowgroup" class="body" style={{ height: `${height}px` }}>
        {items.map(({ index, start }) => (
          <div
            class="tr"
            role="row"
            key={index}
            aria-rowindex={index + 2}
            style={{ transform: `translateY(${start}px)` }}
          >
            <span class="n" role="rowheader">
              {index + 1}
            </span>
            {result.rows[index]?.map((value, i) => (
              <span key={i} role="cell" class={numbers[i] ? 'num' : ''} onClick={() => open(result.columns[i], value)}>
                <Cell value={value} />
              </span>
            ))}
          </div>
        ))}
      </div>
    </div>
  );
};
