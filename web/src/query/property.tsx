// A property in the details panel, which can be edited in place. An edit keeps the value's type.
import neo4j from 'neo4j-driver-lite';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { connections } from '../app/session';
import { readFailure } from '../bolt/errors';
import { fromInput, isNode, toJsonText, toText, type Node, type Relationship } from '../bolt/values';
import { Cypher } from '../cypher/highlight';
import { quoted } from '../cypher/tokens';
import { isPast } from '../database/name';
import { amend } from '../graph/explore';
import { Button, IconButton } from '../ui/controls';
import type { Result } from './run';

interface Props {
  result: Result;
  entity: Node | Relationship;
  name: string;
}
interface ValueType {
  title: string;
  has: (value: unknown) => boolean;
  read: (text: string) => unknown;
  convert?: string; // the Cypher function that validates and converts the result of `read`
}

const temporals = {
  date: neo4j.isDate,
  time: neo4j.isTime,
  localtime: neo4j.isLocalTime,
  datetime: neo4j.isDateTime,
  localdatetime: neo4j.isLocalDateTime,
  duration: neo4j.isDuration,
};
const survivesJson = (item: unknown) => fromInput(toJsonText(item)) === item;
const valueTypes: ValueType[] = [
  { title: 'a text', has: (value) => typeof value === 'string', read: String },
  {
    title: 'an integer',
    has: (value) => typeof value === 'bigint' && BigInt.asIntN(64, value) === value,
    read: fromInput,
  },
  { title: 'a number, such as 1.5', has: Number.isFinite, read: (text) => text.trim() && Number(text) },
  { title: 'true or false', has: (value) => typeof value === 'boolean', read: fromInput },
  {
    title: 'a list, such as ["a", "b"]',
    has: (value) => Array.isArray(value) && value.every(survivesJson),
    read: fromInput,
  },
  { title: 'a point', has: neo4j.isPoint, read: fromInput, convert: 'point' },
  ...Object.entries(temporals).map(([convert, has]) => ({ title: convert, has, read: String, convert })),
];

const Editor = ({ result, entity, name, type, close }: Props & { type: ValueType; close: () => void }) => {
  const old: unknown = entity.properties[name];
  const [text, setText] = useState(toText(old));
  const [problem, setProblem] = useState('');
  const [busy, setBusy] = useState(false);
  const field = useRef<HTMLTextAreaElement>(null);
  useLayoutEffect(() => field.current!.select(), []);
  const value = type.read(text);
  const valid = !!type.convert || type.has(value);
  // The statement compares the old value, so that another user's change is not overwritten unnoticed.
  const statement =
    `MATCH ${isNode(entity) ? '(e)' : '()-[e]->()'}\nWHERE elementId(e) = $id\n  AND e.${quoted(name)} = $old\n` +
    `SET e.${quoted(name)} = ${type.convert ? `${type.convert}($new)` : '$new'}\nRETURN e`;
  const save = async (event: Event) => {
    event.preventDefault();
    if (!valid || busy) return;
    setBusy(true);
    try {
      const [row] = await connections().write(result.source, statement, { id: entity.elementId, old, new: value });
      if (!row)
        throw new Error('Nothing was saved, because the value was changed or deleted meanwhile. Run the query again.');
      await amend(result, (graph) => graph.replacing(row.e as Node | Relationship));
      close();
    } catch (error) {
      setProblem(readFailure(error).message);
      setBusy(false);
    }
  };
  const onKey = (event: KeyboardEvent) => {
    if (event.key === 'Enter' && !event.shiftKey && !event.isComposing) void save(event);
    if (event.key === 'Escape') close();
  };
  return (
    <form onSubmit={save}>
      <textarea
        ref={field}
        aria-label={`New value of ${name}`}
        value={text}
        onInput={(event) => setText(event.currentTarget.value)}
        onKeyDown={onKey}
      />
      <pre class="call">
        <Cypher text={valid ? `${statement}\n// $new: ${toJsonText(value).slice(0, 200)}` : statement} />
      </pre>
      {(problem || !valid) && (
        <p class="form-error" role="alert">
          {valid ? problem : `The value must be ${type.title}.`}
        </p>
      )}
      <Button onClick={close}>Cancel</Button>
      <button type="submit" class="btn primary" disabled={!valid || busy}>
        Save
      </button>
    </form>
  );
};

export const Property = (props: Props) => {
  const [editing, setEditing] = useState(false);
  const { result, entity, name } = props;
  const type = !isPast(result.source) && valueTypes.find(({ has }) => has(entity.properties[name]));
  return (
    <div>
      <dt title={name}>{name}</dt>
      <dd>
        {toText(entity.properties[name])}
        {type && (
          <IconButton
            icon="edit"
            class="quiet"
            label={`Edit ${name}`}
            aria-expanded={editing}
            onClick={() => setEditing(!editing)}
          />
        )}
      </dd>
      {type && editing && (
        <dd class="edit">
          <Editor {...props} type={type} close={() => setEditing(false)} />
        </dd>
      )}
    </div>
  );
};
