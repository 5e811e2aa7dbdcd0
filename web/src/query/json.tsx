// The result as JSON, a row at a time; rows differ in height and are measured when they scroll into view.
import { toJsonText } from '../bolt/values';
import { useVirtualRows } from '../ui/virtual';
import type { Result } from './result';

export const rowOf = ({ columns, rows }: Result, index: number): object =>
  Object.fromEntries(columns.map((name, i) => [name, rows[index][i]]));

const sign = /("(?:[^"\\]|\\.)*")(?=:)|("(?:[^"\\]|\\.)*")|(-?\b\d[\d.eE+-]*)/g;

// A row as a part of one list: brackets before the first and after the last.
const rowText = (result: Result, index: number, count: number) => {
  const row = toJsonText(rowOf(result, index), true).replaceAll('\n', '\n ');
  return `${index === 0 ? '[' : ' '}${row}${index === count - 1 ? ']' : ','}`;
};

const Coloured = ({ text }: { text: string }) => {
  const parts = [];
  let from = 0;
  for (const match of text.matchAll(sign)) {
    parts.push(text.slice(from, match.index));
    const kind = match[1] ? 'k' : match[2] ? 'c-string' : 'c-number';
    parts.push(
      <span key={match.index} class={kind}>
        {match[0]}
      </span>,
    );
    from = match.index + match[0].length;
  }
  return (
    <>
      {parts}
      {text.slice(from)}
    </>
  );
};

export const Json = ({ result, count }: { result: Result; count: number }) => {
  const line = 20;
  const { scroller, items, height, measure } = useVirtualRows({
    count,
    estimate: () => (result.columns.length + 2) * line,
    overscan: 4,
  });
  return (
    <div class="scroll json" ref={scroller} tabIndex={0} role="region" aria-label="Rows as JSON">
      <div class="body" style={{ height: `${height}px` }}>
        {items.map(({ index, start }) => (
          <pre key={index} data-index={index} ref={measure} style={{ transform: `translateY(${start}px)` }}>
            <Coloured text={rowText(result, index, count)} />
          </pre>
        ))}
      </div>
    </div>
  );
};
