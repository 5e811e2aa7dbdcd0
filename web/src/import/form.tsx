// The fields of an import's plan, and the first rows of the file.
import { toText } from '../bolt/values';
import { names } from '../schema/names';
import { number, plural } from '../ui/text';
import { endColumns, isProperty, type End, type Plan } from './plan';
import { controls, type Column, type EndCell, type Reading, type Row, type Table } from './table';

const delimiters: Record<string, string> = {
  ',': 'Comma',
  ';': 'Semicolon',
  '\t': 'Tab',
  '|': 'Vertical bar',
  ' ': 'Space',
};
const types: Record<string, string> = {
  string: 'Text',
  long: 'Integer',
  double: 'Float',
  decimalComma: 'Float, as 1,5',
  boolean: 'Boolean',
  date: 'Date',
  dayFirst: 'Date, as 31.01.1980',
  monthFirst: 'Date, as 01/31/1980',
  localdatetime: 'Date and time',
  datetime: 'Date, time, zone',
  list: 'List',
  skip: 'Leave it out',
};

interface ReadingProps {
  table?: Table;
  reading: Reading;
  reread: (to: Partial<Reading>) => void;
}
interface Props extends ReadingProps {
  table: Table;
  plan: Plan;
  change: (to: Partial<Plan>) => void;
}
interface FieldProps<T> {
  label: string;
  value: T;
  set: (value: T) => void;
}

export function Select<T extends string>({
  label,
  value,
  set,
  options,
}: FieldProps<T> & { options: [string, string][] }) {
  return (
    <label class="field">
      {label}
      <select value={value} onChange={(event) => set(event.currentTarget.value as T)}>
        {options.map(([id, title]) => (
          <option key={id} value={id}>
            {title}
          </option>
        ))}
      </select>
    </label>
  );
}

export const Check = ({ label, value, set }: FieldProps<boolean>) => (
  <label class="choice">
    <input type="checkbox" checked={value} onChange={(event) => set(event.currentTarget.checked)} />
    <span>{label}</span>
  </label>
);

const Name = ({ label, value, set, known }: FieldProps<string> & { known: 'labels' | 'types' | 'keys' }) => (
  <label class="field">
    {label}
    <input value={value} list={`known-${known}`} onInput={(event) => set(event.currentTarget.value)} />
  </label>
);

const KnownNames = () => {
  const { labels, types, keys } = names.value;
  return (
    <>
      {Object.entries({ labels: [...labels.keys()], types: [...types.keys()], keys }).map(([kind, all]) => (
        <datalist key={kind} id={`known-${kind}`}>
          {all.map((name) => (
            <option key={name} value={name} />
          ))}
        </datalist>
      ))}
    </>
  );
};

export const ReadingFields = ({ table, reading, reread }: ReadingProps) => {
  const detected =
    table && !reading.delimiter ? `Detected: ${delimiters[table.delimiter] ?? table.delimiter}` : 'Detect it';
  return (
    <>
      <Select
        label={controls['--delimiter']}
        value={reading.delimiter ?? ''}
        options={[['', detected], ...Object.entries(delimiters)]}
        set={(delimiter) => reread({ delimiter })}
      />
      <label class="field">
        {controls['--skip-lines']}
        <input
          inputMode="numeric"
          value={String(reading.skipLines ?? '')}
          onInput={(event) => reread({ skipLines: BigInt(event.currentTarget.value.replace(/\D/g, '')) || undefined })}
        />
      </label>
      <label class="field">
        {controls['--null']}
        <input
          value={reading.null}
          placeholder="such as NA"
          onInput={(event) => reread({ null: event.currentTarget.value })}
        />
      </label>
      <Select
        label="Each row is"
        value={reading.kind ?? table?.kind ?? ('' as const)}
        options={Object.entries({ '': 'as the header suggests', nodes: 'a node', relationships: 'a relationship' })}
        set={(kind) => reread({ kind: kind || undefined })}
      />
      <Check label={controls['--no-header']} value={!!reading.noHeader} set={(noHeader) => reread({ noHeader })} />
      <Check
        label={controls['--trust-header']}
        value={!!reading.trustHeader}
        set={(trustHeader) => reread({ trustHeader })}
      />
      <Check label={controls['--no-quotes']} value={!!reading.noQuotes} set={(noQuotes) => reread({ noQuotes })} />
    </>
  );
};

const columnsOf = ({ columns }: Table, fits: (column: Column) => boolean): [string, string][] =>
  columns.flatMap((column, i) => (fits(column) ? [[String(i), column.header || column.name]] : []));

const EndFields = ({ table, plan, change, reread, side }: Props & { side: 0 | 1 }) => {
  const columns = endColumns(table);
  const choose = (column: number) => {
    const chosen = column === columns[1 - side] ? columns.toReversed() : columns.with(side, column);
    reread({ ends: chosen.map((at) => table.columns[at].header) });
  };
  const end = plan.ends[side];
  const word = side ? 'End' : 'Start';
  const set = (to: Partial<End>) => change({ ends: plan.ends.with(side, { ...end, ...to }) as Plan['ends'] });
  return (
    <>
      <Select
        label={`${word}: column`}
        value={String(columns[side])}
        options={columnsOf(table, ({ role }) => !role || role.endsWith('_ID'))}
        set={(column) => choose(Number(column))}
      />
      <Name label={`${word}: label of the node`} known="labels" value={end.label} set={(label) => set({ label })} />
      <Name label={`${word}: its property`} known="keys" value={end.key} set={(key) => set({ key })} />
    </>
  );
};

const KeyField = ({ table, plan, change }: Props) => {
  const nodes = table.kind === 'nodes';
  const options: [string, string][] = [['none', `none: always a new ${nodes ? 'node' : 'relationship'}`]];
  if (plan.key === 'open') options.unshift(['open', 'Choose one']);
  if (!nodes) options.push(['ends', 'the type and the two ends']);
  return (
    <Select
      label={`Key, to update ${table.kind} that exist`}
      value={String(plan.key)}
      options={[...options, ...columnsOf(table, isProperty)]}
      set={(key) => change({ key: /^\d/.test(key) ? Number(key) : (key as Plan['key']) })}
    />
  );
};

export const PlanFields = (props: Props) => {
  const { table, plan, change } = props;
  const nodes = table.kind === 'nodes';
  return (
    <div class="fields">
      {nodes ? (
        <>
          <Name label="Label" known="labels" value={plan.label} set={(label) => change({ label })} />
          <KeyField {...props} />
        </>
      ) : (
        <>
          <Name label="Type" known="types" value={plan.type} set={(type) => change({ type })} />
          <KeyField {...props} />
          <Check label="Create missing nodes" value={plan.createEnds} set={(createEnds) => change({ createEnds })} />
          <EndFields {...props} side={0} />
          <EndFields {...props} side={1} />
        </>
      )}
      <KnownNames />
    </div>
  );
};

const Head = ({ table, plan, change, reading, reread, at }: Props & { at: number }) => {
  const column = table.columns[at];
  const title = column.header || column.name;
  if (!isProperty(column))
    return (
      <>
        {title} <span class="tag">{column.role.replace('_ID', '').toLowerCase()}</span>
      </>
    );
  const chosen = table.columns.map((_, i) => reading.types?.[i] ?? '');
  return (
    <div class="field">
      <span class="sr">{title}</span>
      <input
        aria-label={`Property for ${title}`}
        value={plan.renamed[at] ?? column.name}
        onInput={(event) => change({ renamed: { ...plan.renamed, [at]: event.currentTarget.value } })}
      />
      <select
        aria-label={`Type of ${title}`}
        value={chosen[at] || column.type}
        onChange={(event) => reread({ types: chosen.with(at, event.currentTarget.value) })}
      >
        {[...new Set([...Object.keys(types), column.type])].map((name) => (
          <option key={name} value={name}>
            {types[name] ?? name}
          </option>
        ))}
      </select>
    </div>
  );
};

const cellText = ({ role }: Column, cell: unknown, row: Row): string => {
  if (role === 'LABEL' || role === 'TYPE') return row.names.join(', ');
  return role.endsWith('_ID') ? (cell as EndCell)[0] : toText(cell ?? '');
};

export const Preview = (props: Props) => {
  const { columns, rows, goodRows, rowsWithoutEnd } = props.table;
  return (
    <div>
      <div class="preview scroll" tabIndex={0} role="region" aria-label="The first rows">
        <table class="data">
          <thead>
            <tr>
              {columns.map((_, at) => (
                <th key={at} scope="col">
                  <Head {...props} at={at} />
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {rows.map((row) => (
              <tr key={row.number}>
                {row.cells.map((cell, at) => (
                  <td key={at}>{cellText(columns[at], cell, row).slice(0, 200)}</td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      <p class="note">
        {goodRows > rows.length && `The first ${number(rows.length)} of `}
        {plural(Number(goodRows), 'row')}. An empty cell gives no property.
        {rowsWithoutEnd > 0 &&
          ` There is no relationship for ${plural(Number(rowsWithoutEnd), 'row')} with an empty end.`}
      </p>
    </div>
  );
};
