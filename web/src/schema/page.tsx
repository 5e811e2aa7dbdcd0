// Labels and types with their counts and keys, their patterns, indexes, constraints, triggers and jobs.
import { useEffect } from 'preact/hooks';
import { mayChange } from '../app/rights';
import { go } from '../app/routes';
import { connections, userSignal } from '../app/session';
import { system } from '../bolt/connections';
import { readFailure } from '../bolt/errors';
import { quoted } from '../cypher/tokens';
import { NoGraphPage } from '../database/banner';
import { isPast } from '../database/name';
import { checkDatabase, database, trouble } from '../database/state';
import { editAndRun } from '../query/run';
import { Action, Points } from '../ui/action';
import { Button, IconButton } from '../ui/controls';
import { reconnections } from '../ui/load';
import { openDialog, openMenu, toast } from '../ui/overlay';
import { list, number, plural } from '../ui/text';
import { Label } from './label';
import { typeKey } from './look';
import { refreshNames } from './names';
import { newIndex } from './new-index';
import { readSchema, type ConstraintInfo, type IndexInfo, type Pattern, type Schema, type TokenInfo } from './source';
import { StoredTable } from './stored';

// The last answer, which is shown while the next one is read.
const latest = userSignal<{ database: string; schema?: Schema; problem?: string } | null>(null);

const modelTime = 120_000; // ms. On a large graph, the model counts all entities for a user from whom some are hidden.

const refresh = async () => {
  const name = database.peek();
  if (name === system) return;
  const answer = await refreshNames(connections(), name)
    .then(() => readSchema((statement) => connections().poll(name, statement, {}, modelTime)))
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
  go('query');
  void editAndRun(statement, { show: 'graph' });
};

const labelTest = (end: string | null) => (end === null ? '' : end ? `:${quoted(end)}` : ':!%');
const End = ({ label }: { label: string | null }) => (label === null ? <span>Any node</span> : <Label name={label} />);
const countText = (count: number | null) => (count === null ? 'not counted' : number(count));

const Notes = ({ all, about }: { all: Schema; about: string[] }) => (
  <>
    {all.notes
      .filter((note) => about.includes(note.name))
      .map((note) => (
        <p class="note" key={note.text}>
          {note.text}
        </p>
      ))}
  </>
);

const PatternRow = ({ pattern, most }: { pattern: Pattern; most: number }) => (
  <li>
    <button
      type="button"
      title="Show some of them"
      onClick={() =>
        show(
          `MATCH (a${labelTest(pattern.start)})-[r:${quoted(pattern.name)}]->(b${labelTest(pattern.end)})\nRETURN a, r, b\nLIMIT 50`,
        )
      }
    >
      <span class="pattern">
        <End label={pattern.start} />
        <span class="edge">
          <code>{pattern.name}</code>
        </span>
        <End label={pattern.end} />
      </span>
      <svg class="bar" aria-hidden="true">
        <rect class="bar-bg" width="100%" height="6" rx="3" />
        <rect class="bar-fg" width={`${((pattern.count ?? 0) / most) * 100}%`} height="6" rx="3" />
      </svg>
      <b class="num">{countText(pattern.count)}</b>
    </button>
  </li>
);

const kinds: Record<string, string> = {
  RANGE: 'Range index',
  TEXT: 'Text index',
  POINT: 'Point index',
  ITEM: 'Item index',
  INNER_KEY: 'Inner key index',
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
  NODE_LABEL_EXISTENCE: 'Also labelled',
  RELATIONSHIP_SOURCE_LABEL: 'Starts at',
  RELATIONSHIP_TARGET_LABEL: 'Ends at',
  NODE_CLOSED: 'Closed',
  RELATIONSHIP_CLOSED: 'Closed',
  NODE_CONDITION: 'Condition',
  RELATIONSHIP_CONDITION: 'Condition',
  NODE_DEGREE: 'Count',
  RELATIONSHIP_UNIQUE_PAIR: 'One for each pair',
  RELATIONSHIP_ACYCLIC: 'No cycles',
};
const kindOf = (kind: string) => kinds[kind] ?? kind;

// Whether the rule concerns the combination of its properties, and not each of them.
const isComposite = ({ type, properties }: ConstraintInfo) =>
  /^RANGE$|UNIQUENESS$|_KEY$/.test(type) && (properties?.length ?? 0) > 1;

// The rule as it concerns one of its properties.
const noteOn = (rule: ConstraintInfo, key: string) => {
  const kind = kindOf(rule.type).toLowerCase();
  if (isComposite(rule)) return `${kind} together with ${list(rule.properties!.filter((other) => other !== key))}`;
  return rule.propertyType ? `${kind} ${rule.propertyType}` : kind;
};

// What a rule requires: a label, a condition or count as it was written, or something of its properties.
const Requirement = ({ rule }: { rule: ConstraintInfo }) => {
  if (rule.enforcedLabel) return <Label name={rule.enforcedLabel} />;
  const written = /_(CONDITION|DEGREE)$/.test(rule.type) && rule.createStatement?.split(' REQUIRE ').pop();
  if (written) return <code>{written}</code>;
  return (
    <>
      {list(rule.properties ?? [])}
      {isComposite(rule) && ' together'}
      {rule.propertyType && <code> :: {rule.propertyType}</code>}
    </>
  );
};

const ruleFor = ({ indexes, constraints }: Schema, entity: string, label: string, key: string) => {
  const leadsInside = (rule: ConstraintInfo) =>
    ['ITEM', 'INNER_KEY'].includes(rule.type) && rule.properties?.[0]?.startsWith(`${key}.`);
  const fits = (rule: ConstraintInfo) =>
    rule.entityType === entity &&
    rule.labelsOrTypes?.includes(label) &&
    (rule.properties?.includes(key) || leadsInside(rule));
  const found = [...constraints.filter(fits), ...indexes.filter((index) => fits(index) && !index.owningConstraint)].map(
    (rule) => noteOn(rule, key),
  );
  return [...new Set(found)].join(', ');
};

const TokenCard = ({ token, entity, all }: { token: TokenInfo; entity: 'NODE' | 'RELATIONSHIP'; all: Schema }) => (
  <article>
    <header>
      <Label name={entity === 'NODE' ? token.name : typeKey(token.name)} />
      <b>{countText(token.count)}</b>
    </header>
    <table class="data plain">
      <tbody>
        {token.properties.map((key) => (
          <tr key={key.key}>
            <th scope="row">{key.key}</th>
            <td>
              <code>{key.type}</code>
              {key.share < 1 && (
                <small>
                  {' '}
                  {token.sampled && 'about '}
                  {Math.min(99, Math.max(1, Math.round(key.share * 100)))} %
                </small>
              )}
            </td>
            <td class="right">
              {ruleFor(all, entity, token.name, key.key) || (!all.rulesHidden && <span class="note">no index</span>)}
            </td>
          </tr>
        ))}
      </tbody>
    </table>
    {!token.properties.length && <p class="note">No properties{token.sampled && ' in the sample'}</p>}
  </article>
);

const Drop = ({ statement, note }: { statement: string; note: string }) => {
  const where = database.value;
  const run = async () => {
    await connections()
      .write(where, statement)
      .finally(() => void refresh());
    return 'Dropped';
  };
  const title = statement.startsWith('DROP INDEX') ? 'Drop this index?' : 'Drop this constraint?';
  return (
    <Action title={title} act="Drop it" danger statements={[statement]} run={run}>
      <Points>{[note, 'No data is lost.']}</Points>
    </Action>
  );
};

const actions = (event: Event, rule: IndexInfo | ConstraintInfo, isIndex: boolean) => {
  const owner = isIndex ? (rule as IndexInfo).owningConstraint : null;
  const statement = `DROP ${isIndex ? 'INDEX' : 'CONSTRAINT'} ${quoted(rule.name)}`;
  const note = isIndex
    ? 'Queries that used it look at every node of the label instead.'
    : 'Writes that it forbids are allowed from then on.';
  const copy = () =>
    navigator.clipboard?.writeText(rule.createStatement ?? 'SHOW CURRENT GRAPH TYPE').then(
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
        : !mayChange('dropIndex', database.value)
          ? 'You may not drop it'
          : owner
            ? `It belongs to the constraint ${owner}`
            : rule.createStatement === null
              ? 'It belongs to the graph type'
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
      <progress max={100} value={index.populationPercent} aria-label="Built" />
      building, {Math.floor(index.populationPercent)} %
    </span>
  );
};

const Rules = ({ all }: { all: Schema }) => {
  const rows = [
    ...all.constraints.map((rule) => ({ rule, index: all.indexes.find((i) => i.owningConstraint === rule.name) })),
    ...all.indexes.filter((i) => !i.owningConstraint).map((rule) => ({ rule, index: rule })),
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
              <td>{kindOf(rule.type)}</td>
              <td>
                {rule.entityType === 'NODE'
                  ? rule.labelsOrTypes?.map((name) => <Label key={name} name={name} />)
                  : rule.labelsOrTypes && <code>{rule.labelsOrTypes.join('|')}</code>}{' '}
                <Requirement rule={rule} />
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
    let reading = false; // the model of a large graph can take longer than the interval
    const timer = setInterval(() => {
      if (reading || !latest.value?.schema?.indexes.some((i) => i.state === 'POPULATING')) return;
      reading = true;
      void refresh().finally(() => (reading = false));
    }, 2000);
    return () => clearInterval(timer);
  }, [database.value, usable, reconnections.value]);
  if (database.value === system || !usable) return <NoGraphPage title="Schema" />;
  if (!all)
    return (
      <main class="page" id="main">
        <h1>{problem ? 'The schema cannot be read' : 'Reading the schema'}</h1>
        {problem && <p>{problem}</p>}
      </main>
    );
  const most = all.patterns.reduce((high, { count }) => Math.max(high, count ?? 0), 1);
  const countWidth = all.patterns.reduce((width, { count }) => Math.max(width, countText(count).length), 1);
  const rules = all.constraints.length + all.indexes.filter((i) => !i.owningConstraint).length;
  return (
    <main class="page" id="main">
      <header class="verdict">
        <div>
          <h1>Schema</h1>
          <p>
            {plural(all.labels.length, 'label')}, {plural(all.types.length, 'relationship type')}
            {!all.rulesHidden && (rules === 1 ? ', 1 index or constraint' : `, ${rules} indexes and constraints`)}
          </p>
        </div>
        {mayChange('index', database.value) && (
          <Button
            icon="plus"
            onClick={() => newIndex({ database: database.value, indexes: all.indexes, done: refresh })}
          >
            New index
          </Button>
        )}
      </header>
      {problem && (
        <p class="form-error" role="alert">
          This schema may be out of date, because it cannot be read again. {problem}
        </p>
      )}
      <section aria-labelledby="patterns">
        <h2 id="patterns">How nodes are connected</h2>
        <Notes all={all} about={['pattern']} />
        {all.patterns.length ? (
          <ul class="patterns" style={{ '--count-width': `${countWidth + 1}ch` }}>
            {all.patterns.map((pattern, i) => (
              <PatternRow key={i} pattern={pattern} most={most} />
            ))}
          </ul>
        ) : (
          <p class="note">No relationships yet.</p>
        )}
      </section>
      <section aria-labelledby="labels">
        <h2 id="labels">Labels and their properties</h2>
        <Notes all={all} about={['label']} />
        {all.labels.length ? (
          <div class="cards">
            {all.labels.map((label) => (
              <TokenCard key={label.name} token={label} entity="NODE" all={all} />
            ))}
          </div>
        ) : (
          <div class="row">
            <p class="note">No labels yet.</p>
            {mayChange('create', database.value) && <Button onClick={() => go('query')}>Write the first nodes</Button>}
          </div>
        )}
      </section>
      {(all.types.length > 0 || all.notes.some((note) => note.name === 'type')) && (
        <section aria-labelledby="types">
          <h2 id="types">Relationship types and their properties</h2>
          <Notes all={all} about={['type']} />
          <div class="cards">
            {all.types.map((type) => (
              <TokenCard key={type.name} token={type} entity="RELATIONSHIP" all={all} />
            ))}
          </div>
        </section>
      )}
      <section aria-labelledby="rules">
        <h2 id="rules">Indexes and constraints</h2>
        {(rules > 0 || !all.rulesHidden) && <Rules all={all} />}
        {all.rulesHidden && <p class="note">To see them all you need the privileges SHOW INDEX and SHOW CONSTRAINT.</p>}
      </section>
      <section aria-labelledby="stored">
        <h2 id="stored">Triggers and jobs</h2>
        {all.stored.length ? <StoredTable stored={all.stored} /> : <p class="note">None that you may see.</p>}
        <Notes all={all} about={['trigger', 'job']} />
      </section>
    </main>
  );
};
