import { isNode, isPath, isRelationship, toDisplayText, toText } from '../bolt/values';
import { captionKey, colourOf } from '../schema/look';

const longest = 400; // characters of a cell; the whole value is in JSON and in exports

export const captionOf = (labels: string[], properties: Record<string, unknown>): string => {
  const key = captionKey(labels[0], properties);
  return key === undefined ? (labels[0] ?? 'node') : toText(properties[key]);
};

const cut = (text: string) => (text.length > longest ? `${text.slice(0, longest)}…` : text);

export const Cell = ({ value }: { value: unknown }) => {
  if (value === null) return <span class="note">null</span>;
  if (isNode(value)) {
    return (
      <span
        class="cell-node"
        data-c={colourOf(value.labels[0])}
        title={`:${value.labels.join(':')} ${toText(value.properties)}`}
      >
        {cut(captionOf(value.labels, value.properties))}
      </span>
    );
  }
  if (isRelationship(value)) return <code title={toText(value.properties)}>{value.type}</code>;
  if (isPath(value)) {
    return (
      <span class="cell-path">
        <Cell value={value.start} />
        {value.segments.map((step, i) => {
          const before = i === 0 ? value.start : value.segments[i - 1].end;
          const forward = step.relationship.startNodeElementId === before.elementId;
          return (
            <span key={i}>
              <span class="note" title={step.relationship.type}>
                {forward ? ' → ' : ' ← '}
              </span>
              <Cell value={step.end} />
            </span>
          );
        })}
      </span>
    );
  }
  return <>{cut(toDisplayText(value))}</>;
};
