// The dialog that creates an index or a unique constraint on one property.
import { useState } from 'preact/hooks';
import { connections } from '../app/session';
import { nameFrom, quoted } from '../cypher/tokens';
import { Action } from '../ui/action';
import { openDialog } from '../ui/overlay';
import { names } from './names';
import type { IndexInfo } from './source';

type Kind = 'unique' | 'range' | 'text' | 'item' | 'inner';
type Entity = 'NODE' | 'RELATIONSHIP';
const kinds: { id: Kind; name: string; note: string }[] = [
  { id: 'range', name: 'Range index', note: 'Finds equal values, ranges and beginnings of text.' },
  { id: 'unique', name: 'Unique constraint', note: 'No value occurs twice. Comes with an index.' },
  { id: 'text', name: 'Text index', note: 'For long strings that are searched for parts.' },
  { id: 'item', name: 'Item index', note: 'Finds the lists that have an item, such as a tag.' },
  { id: 'inner', name: 'Inner key index', note: 'For a key inside a map. Write its path, such as meta.lang.' },
];

const statementFor = (kind: Kind, entity: Entity, token: string, key: string): string => {
  const on = entity === 'NODE' ? `FOR (n:${quoted(token)})` : `FOR ()-[n:${quoted(token)}]-()`;
  if (kind === 'unique') return `CREATE CONSTRAINT ${on} REQUIRE n.${quoted(key)} IS UNIQUE`;
  if (kind === 'item') return `CREATE INDEX ${on} ON EACH n.${quoted(key)}`;
  if (kind === 'inner') return `CREATE INDEX ${on} ON (n.${key.split('.').map(quoted).join('.')})`;
  return `CREATE ${kind === 'text' ? 'TEXT ' : ''}INDEX ${on} ON (n.${quoted(key)})`;
};

interface Props {
  database: string;
  indexes: IndexInfo[];
  done: () => void;
}

const Form = ({ database, indexes, done }: Props) => {
  const { labels, types, keys } = names.value;
  const [kind, setKind] = useState<Kind>('range');
  const [entity, setEntity] = useState<Entity>('NODE');
  const [typedToken, setToken] = useState([...labels.keys()][0] ?? '');
  const [typedKey, setKey] = useState('');
  const [token, key] = [nameFrom(typedToken), nameFrom(typedKey)];
  const [noun, tokens] = entity === 'NODE' ? ['label', labels] : ['type', types];
  // A unique constraint brings an index of its own, and so cannot be created beside a range index.
  const replaced = indexes.find(
    (index) =>
      kind === 'unique' &&
      !index.owningConstraint &&
      JSON.stringify([index.type, index.entityType, index.labelsOrTypes, index.properties]) ===
        JSON.stringify(['RANGE', entity, [token], [key]]),
  );
  const statements = [
    ...(replaced ? [`DROP INDEX ${quoted(replaced.name)}`] : []),
    statementFor(kind, entity, token, key),
  ];
  const property = kind === 'inner' ? key.replace(/\..*/, '') : key;
  const unknown = [
    token && !tokens.has(token) && `Nothing has the ${noun} “${token}” yet.`,
    property && !keys.includes(property) && `Nothing has a property called “${property}” yet.`,
  ].filter(Boolean);
  const create = async () => {
    try {
      await connections().writeTogether(
        database,
        statements.map((text) => ({ text })),
      );
    } catch (error) {
      // A duplicate that is written during the build fails it after the commit that has dropped the index. The user
      // needs the first error, which also says whether the index is gone.
      if (replaced)
        await connections()
          .write(database, replaced.createStatement.replace(/ FOR /, ' IF NOT EXISTS FOR '))
          .catch(() => {});
      throw error;
    } finally {
      done();
    }
    return 'Created';
  };
  return (
    <Action title="New index" act="Create it" statements={token && key ? statements : []} run={create}>
      <label class="field">
        For
        <select value={entity} onChange={(e) => setEntity(e.currentTarget.value as Entity)}>
          <option value="NODE">Nodes</option>
          <option value="RELATIONSHIP">Relationships</option>
        </select>
      </label>
      <div class="form two-fields">
        <label class="field">
          {entity === 'NODE' ? 'Label' : 'Type'}
          <input required list="known-tokens" value={typedToken} onInput={(e) => setToken(e.currentTarget.value)} />
        </label>
        <label class="field">
          Property
          <input
            required
            list="known-keys"
            data-autofocus
            value={typedKey}
            onInput={(e) => setKey(e.currentTarget.value)}
          />
        </label>
      </div>
      <datalist id="known-tokens">
        {[...tokens.keys()].map((name) => (
          <option key={name} value={name} />
        ))}
      </datalist>
      <datalist id="known-keys">
        {keys.map((name) => (
          <option key={name} value={name} />
        ))}
      </datalist>
      {unknown.length > 0 && (
        <p class="warn" role="status">
          {unknown.join(' ')} Check the spelling.
        </p>
      )}
      <fieldset>
        <legend>Kind</legend>
        {kinds.map((each) => (
          <label class="choice" key={each.id}>
            <input type="radio" name="kind" checked={kind === each.id} onChange={() => setKind(each.id)} />
            <span>
              <b>{each.name}</b>
              <small>{each.note}</small>
            </span>
          </label>
        ))}
      </fieldset>
    </Action>
  );
};

export const newIndex = (props: Props) => openDialog('New index', <Form {...props} />);
