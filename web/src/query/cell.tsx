import {
  isNode,
  isPath,
  isRelationship,
  toDisplayText,
  toJsonText,
  toLiteral,
  toShownText,
  type Node,
  type Relationship,
} from '../bolt/values';
import { captionKey, colourOf } from '../schema/look';
import { uniqueKeys } from '../schema/names';
import { Button } from '../ui/controls';
import { closeDialog, openDialog } from '../ui/overlay';

const longest = 400; // characters of a cell; a click shows the whole value
const longestCaption = 120;
const longestProperty = 60;

const cut = (text: string, most = longest) => (text.length > most ? `${text.slice(0, most)}…` : text);

// On one line. A text with line ends gets quotes and escapes.
export const cellText = (value: unknown): string => {
  if (ArrayBuffer.isView(value)) return toDisplayText(value);
  return typeof value === 'string' && /[\n\r\t]/.test(value) ? toLiteral(value) : toShownText(value);
};

export const showWhole = (column: string, value: unknown) => {
  const isEntity = isNode(value) || isRelationship(value) || isPath(value);
  openDialog(
    'Value',
    <>
      <h2>{column}</h2>
      <pre class="call whole-value" tabIndex={0}>
        {isEntity ? toJsonText(value, true) : toShownText(value)}
      </pre>
      <footer>
        <Button data-autofocus onClick={closeDialog}>
          Close
        </Button>
      </footer>
    </>,
    'wide',
  );
};

export const captionOf = (labels: string[], properties: Record<string, unknown>): string => {
  const key = captionKey(labels[0], properties);
  return key === undefined ? (labels[0] ?? 'node') : cut(toDisplayText(properties[key]), longestCaption);
};

// The labels or the type, and the properties. A cell may be too narrow for all, so a node's key and caption come first.
export const entityText = (entity: Node | Relationship): string => {
  const { properties } = entity;
  const tokens = isNode(entity) ? entity.labels : [entity.type];
  const first = isNode(entity) ? [uniqueKeys.value.get(tokens[0]), captionKey(tokens[0], properties)] : [];
  const keys = Object.keys(properties);
  const pairs = [...new Set([...first.flatMap((key) => keys.filter((own) => own === key)), ...keys])].map((key) => {
    const value = properties[key];
    const text =
      typeof value === 'string' ? toLiteral(cut(value, longestProperty)) : cut(cellText(value), longestProperty);
    return `${key}: ${text}`;
  });
  const head = tokens.map((token) => `:${token}`).join('');
  return head && !pairs.length ? head : `${head} {${pairs.join(', ')}}`.trim();
};

const NodeCell = ({ node, brief }: { node: Node; brief?: boolean }) => (
  <span class="cell-node" data-c={colourOf(node.labels[0])} title={entityText(node)}>
    {brief ? captionOf(node.labels, node.properties) : cut(entityText(node))}
  </span>
);

export const Cell = ({ value }: { value: unknown }) => {
  if (value === null) return <span class="note">null</span>;
  if (isNode(value)) return <NodeCell node={value} />;
  if (isRelationship(value)) return <span title={entityText(value)}>{cut(entityText(value))}</span>;
  if (isPath(value)) {
    return (
      <span class="cell-path">
        <NodeCell brief node={value.start} />
        {value.segments.map((step, i) => {
          const before = i === 0 ? value.start : value.segments[i - 1].end;
          const forward = step.relationship.startNodeElementId === before.elementId;
          return (
            <span key={i}>
              <span class="note" title={step.relationship.type}>
                {forward ? ' → ' : ' ← '}
              </span>
              <NodeCell brief node={step.end} />
            </span>
          );
        })}
      </span>
    );
  }
  return <>{cut(cellText(value))}</>;
};
