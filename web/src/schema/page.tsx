// Labels with their counts and keys, how they are connected, and indexes and constraints with their state.
import { signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { go } from '../app/routes';
import { connections } from '../app/session';
import { system } from '../bolt/connections';
import { readFailure } from '../bolt/errors';
import { Cypher } from '../cypher/highlight';
import { quoted } from '../cypher/tokens';
import { NoGraphPage } from '../database/banner';
import { isPast } from '../database/name';
import { checkDatabase, database, trouble } from '../database/state';
import { run, text } from '../query/run';
import { Button, IconButton } from '../ui/controls';
import { closeDialog, openDialog, openMenu, toast } from '../ui/overlay';
import { list, number, plural } from '../ui/text';
import { Label } from './label';
import { names, refreshNames } from './names';
import { newIndex } from './new-index';
import { readSchema, type ConstraintInfo, type IndexInfo, type LabelInfo, type Pattern, type Schema } from './source';

// The last answer, which is shown while the next one is read.
const latest = signal<{ database: string; schema?: Schema; problem?: string } | null>(null);

const refresh = async () => {
  const name = database.peek();
  if (name === system) return;
  const answer = await refreshNames(connections(), name)
    .then(() => readSchema((statement) => connections().ask(name, statement), names.value))
    .then(
      (schema) => ({ schema }),
      (error) => {
        void checkDatabase();
        const before = latest.peek();
        return { ...(before?.database === name && before), problem: readFailure(error).message };
      },
    );
  if (name === database.peek()) latest.value = { ...answer, database: name };
};

const show = (statement: string) => {
  text.value = statement;
  go('query');
  void run(statement, { show: 'graph' });
};

const PatternRow = ({ pattern, most }: { pattern: Pattern; most: number }) => (
  <li>
    <button
      type="button"
      title="Show some of them"
      onClick={() => show(`MATCH (a)-[r:${quoted(pattern.type)}]->(b)\nRETURN a, r, b\nLIMIT 50`)}
    >
      <span class="pattern">
        <Label name={pattern.from} />
        <span class="edge">
          <code>{pattern.type}</code>
        </span>
        <Label name={pattern.to} />
        {pattern.more > 0 && <small>and {pattern.more} more</small>}
      </span>
      <svg class="bar" aria-hidden="true">
        <rect class="bar-bg" width="100%" height="6" rx="3" />
        <rect class="bar-fg" width={`${(pattern.count / most) * 100}%`} height="6" rx="3" />
      </svg>
      <b class="num">{number(pattern.count)}</b>
    </button>
  </li>
);

const kinds: Record<string, string> = {
  RANGE: 'Range index',
  TEXT: 'Text index',
  POINT: 'Point index',
  FULLTEXT: 'Full text',
  VECTOR: 'Vector',
  LOOKUP: 'Lookup',
  UNIQUENESS: 'Unique',
  RELATIONSHIP_UNIQUENESS: 'Unique',
  NODE_PROPERTY_UNIQUENESS: 'Unique',
  NODE_KEY: 'Key',
  RELATIONSHIP_KEY: 'Key',
  NODE_PROPERTY_EXISTENCE: 'Must exist',
  RELATIONSHIP_PROPERTY_EXISTENCE: 'Must exist',
  NODE_PROPERTY_TYPE: 'Type',
  RELATIONSHIP_PROPERTY_TYPE: 'Type',
};
const kindOf = (kind: string) => kinds[kind] ?? kind;

const ruleFor = ({ indexes, constraints }: Schema, label: string, key: string) => {
  const fits = (rule: { on: string[]; keys: string[]; entity: string }) =>
    rule.entity === 'NODE' && rule.on.includes(label) && rule.keys.includes(key);
  const found = [...constraints.filter(fits), ...indexes.filter((index) => fits(index) && !index.constraint)].map(
    (rule) => kindOf(rule.kind),
  );
  return [...new Set(found)].join(', ').toLowerCase();
};

const LabelCard = ({ label, all }: { label: LabelInfo; all: Schema }) => (
  <article>
    <header>
      <Label name={label.name} />
      <b>{number(label.count)}</b>
    </header>
    <table class="data plain">
      <tbody>
        {label.keys.map((key) => (
          <tr key={key.name}>
            <th scope="row">{key.name}</th>
            <td>
              <code>{key.type}</code>
              {key.share < 0.995 && <small> {Math.max(1, Math.round(key.share * 100))} %</small>}
            </td>
            <td class="right">
              {ruleFor(all, label.name, key.name) || (!all.rulesHidden && <span class="note">no index</span>)}
            </td>
          </tr>
        ))}
      </tbody>
    </table>
    {!label.keys.length && <p class="note">No properties</p>}
  </article>
);

const Drop = ({ statement, note }: { statement: string; note: string }) => {
  const drop = async () => {
    try {
      await connections().write(database.value, statement);
      closeDialog();
      toast('Dropped');
    } catch (error) {
      toast(readFailure(error).message);
    }
    void refresh();
  };
  return (
    <>
      <h2>{statement.startsWith('DROP INDEX') ? 'Drop this index?' : 'Drop this constraint?'}</h2>
      <ul class="points">
        <li>{note}</li>
        <li>No data is lost.</li>
      </ul>
      <pre class="call">
        <Cypher text={statement} />
      </pre>
      <footer>
        <Button data-autofocus onClick={closeDialog}>
          Cancel
        </Button>
        <Button class="danger" onClick={drop}>
          Drop it
        </Button>
      </footer>
    </>
  );
};

const actions = (event: Event, rule: IndexInfo | ConstraintInfo, isIndex: boolean) => {
  const owner = isIndex ? (rule as IndexInfo).constraint : null;
  const statement = `DROP ${isIndex ? 'INDEX' : 'CONSTRAINT'} ${quoted(rule.name)}`;
  const note = isIndex
    ? 'Queries that used it look at every node of the label instead.'
    : 'Writes that it forbids are allowed from then on.';
  const copy = () =>
    navigator.clipboard?.writeText(rule.statement).then(
      () => toast('Copied'),
      () => toast('The browser does not allow copying here'),
    );
  openMenu(event, [
    { text: 'Copy its statement', run: copy },
    {
      text: 'Drop it…',
      bad: true,
      disabled: isPast(database.value)
        ? 'The past is read-only'
        : owner
          ? `It belongs to the constraint ${owner}`
          : undefined,
      run: () => openDialog('Drop', <Drop statement={statement} note={note} />, 'small'),
    },
  ]);
};

const State = ({ index }: { index: IndexInfo }) => {
  if (index.state === 'ONLINE') return <>ready</>;
  if (index.state === 'FAILED') return <span class="bad">failed</span>;
  return (
    <span class="building">
      <progress max={100} value={index.percent} aria-label="Built" />
      building, {Math.floor(index.percent)} %
    </span>
  );
};

const Rules = ({ all }: { all: Schema }) => {
  const rows = [
    ...all.constraints.map((rule) => ({ rule, index: all.indexes.find((i) => i.constraint === rule.name) })),
    ...all.indexes.filter((i) => !i.constraint).map((rule) => ({ rule, index: rule })),
  ];
  if (!rows.length)
    return (
      <p class="note">
        None yet. An index makes it quick to find nodes by a property; a constraint keeps values unique.
      </p>
    );
  return (
    <div class="scroll" tabIndex={0} role="region" aria-label="Their names and states">
      <table class="data">
        <thead>
          <tr>
            <th scope="col">Name</th>
            <th scope="col">Kind</th>
            <th scope="col">On</th>
            <th scope="col">State</th>
            <th scope="col">
              <span class="sr">Actions</span>
            </th>
          </tr>
        </thead>
        <tbody>
          {rows.map(({ rule, index }) => (
            <tr key={rule.name}>
              <th scope="row">
                <code>{rule.name}</code>
              </th>
              <td>{kindOf(rule.kind)}</td>
              <td>
                {rule.on.map((name) =>
                  rule.entity === 'NODE' ? <Label key={name} name={name} /> : <code key={name}>{name}</code>,
                )}{' '}
                {list(rule.keys)}
              </td>
              <td>{index ? <State index={index} /> : 'holds'}</td>
              <td class="right">
                <IconButton
                  icon="more"
                  class="quiet"
                  label={`Actions for ${rule.name}`}
                  aria-haspopup="menu"
                  onClick={(event) => actions(event, rule, rule === index)}
                />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
};

export const SchemaPage = () => {
  const { schema: all, problem } =
    latest.value?.database === database.value ? latest.value : { schema: undefined, problem: '' };
  const usable = !trouble.value;
  useEffect(() => {
    if (!usable) return;
    void refresh();
    const timer = setInterval(
      () => latest.value?.schema?.indexes.some((i) => i.state === 'POPULATING') && void refresh(),
      2000,
    );
    return () => clearInterval(timer);
  }, [database.value, usable]);
  if (database.value === system || !usable) return <NoGraphPage title="Schema" />;
  if (!all)
    return (
      <main class="page" id="main">
        <h1>{problem ? 'The schema cannot be read' : 'Reading the schema'}</h1>
        {problem && <p>{problem}</p>}
      </main>
    );
  const most = Math.max(1, ...all.patterns.map((pattern) => pattern.count));
  const rules = all.constraints.length + all.indexes.filter((i) => !i.constraint).length;
  return (
    <main class="page" id="main">
      <header class="verdict">
        <div>
          <h1>Schema</h1>
          <p>
            {plural(all.labels.length, 'label')}, {plural(all.patterns.length, 'relationship type')}
            {!all.rulesHidden && (rules === 1 ? ', 1 index or constraint' : `, ${rules} indexes and constraints`)}
          </p>
        </div>
        {!isPast(database.value) && (
          <Button icon="plus" onClick={() => newIndex(refresh)}>
            New index
          </Button>
        )}
      </header>
      <section aria-labelledby="patterns">
        <h2 id="patterns">How nodes are connected</h2>
        {all.patterns.length ? (
          <ul class="patterns" style={{ '--count-width': `${number(most).length + 1}ch` }}>
            {all.patterns.map((pattern) => (
              <PatternRow key={pattern.type} pattern={pattern} most={most} />
            ))}
          </ul>
        ) : (
          <p class="note">No relationships yet.</p>
        )}
      </section>
      <section aria-labelledby="labels">
        <h2 id="labels">Labels and their properties</h2>
        {all.labels.length ? (
          <div class="cards">
            {all.labels.map((label) => (
              <LabelCard key={label.name} label={label} all={all} />
            ))}
          </div>
        ) : (
          <div class="row">
            <p class="note">No labels yet.</p>
            <Button onClick={() => go('query')}>Write the first nodes</Button>
          </div>
        )}
      </section>
      <section aria-labelledby="rules">
        <h2 id="rules">Indexes and constraints</h2>
        {(rules > 0 || !all.rulesHidden) && <Rules all={all} />}
        {all.rulesHidden && <p class="note">To see them all you need the privileges SHOW INDEX and SHOW CONSTRAINT.</p>}
      </section>
    </main>
  );
};
